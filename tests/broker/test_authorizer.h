// An authorizer whose answers a test chooses. For one thread.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <tuple>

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

 private:
  bool Allows(const Caller&, Operation operation, const NamedResource& resource) const override {
    if (!denies) return true;
    const Right right(operation, resource.kind, resource.name.value_or(""));
    if (!denies(right)) return true;
    denied.insert(right);
    return false;
  }
};

}  // namespace catamaran::broker
