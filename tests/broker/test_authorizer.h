// An authorizer whose answers a test chooses. For one thread.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <tuple>

#include "base/error.h"
#include "broker/service/authorizer.h"

namespace catamaran::broker {

class TestAuthorizer final : public Authorizer {
 public:
  using Right = std::tuple<Operation, Resource, std::string>;  // the cluster's name is empty

  void DenyAll() {
    denies = [](const Right&) { return true; };
  }

  std::function<bool(const Right&)> denies;  // empty: nothing
  mutable std::set<Right> denied;
  mutable int questions_until_login_ends = -1;  // -1: it doesn't end

 private:
  absl::Status Decide(const Caller& caller, Operation operation,
                      const NamedResource& resource) const override {
    if (questions_until_login_ends == 0) return MakeError(Reason::kLoginExpired, "Expired.");
    return Allows(caller, operation, resource) ? absl::OkStatus()
                                               : Denial(caller, operation, resource);
  }
  bool Allows(const Caller&, Operation operation, const NamedResource& resource) const override {
    if (questions_until_login_ends == 0) return false;
    if (questions_until_login_ends > 0) --questions_until_login_ends;
    if (!denies) return true;
    const Right right(operation, resource.kind, resource.name.value_or(""));
    if (!denies(right)) return true;
    denied.insert(right);
    return false;
  }
};

}  // namespace catamaran::broker
