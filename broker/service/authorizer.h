// Decides whether a caller can do an operation. Every service asks the authorizer first.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "broker/methods/call.h"
#include "broker/methods/methods.h"
#include "metadata/image/security.h"

namespace catamaran::broker {

struct NamedResource {
  Resource kind;
  // Absent: the cluster, or any topic. The latter stands for an id that no topic has.
  std::optional<std::string_view> name;
};
inline constexpr NamedResource kTheCluster = {Resource::kCluster, std::nullopt};
inline NamedResource TopicNamed(std::string_view name) { return {Resource::kTopic, name}; }
inline NamedResource GroupNamed(std::string_view name) { return {Resource::kGroup, name}; }
inline NamedResource TransactionalIdNamed(std::string_view name) {
  return {Resource::kTransactionalId, name};
}

// The error for a caller that isn't allowed: kPermissionDenied.
absl::Status Denial(const Caller& caller, Operation operation, const NamedResource& resource);
// The kind of resource in a denial. A denial from another broker counts as one for the cluster.
Resource DeniedKind(const absl::Status& denial);

struct AccessExplanation {
  bool allowed = true;
  bool enforced = false;
  std::string text;
  std::vector<metadata::Acl> acls;  // the ACLs that decide the result
  bool is_administrator = false;
};

// Thread-safe. It's asked for every batch and every read, so it must be quick and never block.
class Authorizer {
 public:
  virtual ~Authorizer() = default;

  absl::Status Authorize(const Caller& caller, Operation operation,
                         const NamedResource& resource) const {
    return caller.is_broker ? absl::OkStatus() : Decide(caller, operation, resource);
  }
  // For lists, which leave out what is denied. A broker that asks for itself can do everything.
  bool May(const Caller& caller, Operation operation, const NamedResource& resource) const {
    return caller.is_broker || Allows(caller, operation, resource);
  }

  // What the ACLs say, and why, whether they are enforced or not.
  virtual AccessExplanation Explain(const Caller& caller, Operation operation,
                                    const NamedResource& resource) const;

 private:
  // Unlike Allows, it can count and audit a denial.
  virtual absl::Status Decide(const Caller& caller, Operation operation,
                              const NamedResource& resource) const;
  virtual bool Allows(const Caller& caller, Operation operation,
                      const NamedResource& resource) const = 0;
};

const Authorizer* AllowEverything();

}  // namespace catamaran::broker
