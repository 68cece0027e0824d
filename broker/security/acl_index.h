// Answers from a set of ACLs, by Kafka's rules:
// - An ACL applies to its principal, to the members of its group, or with "User:*" to everybody.
// - It applies to its name, to every name with "*", or to the names with its prefix.
// - It applies to callers from its address, from its network, or with "*" from anywhere.
// - Nothing is allowed without an ACL that allows it, and an ACL that denies it wins. The exception
//   is an open name (metadata/image/open_names.h).
// - To allow Read, Write, Delete or Alter is to allow Describe, and to allow AlterConfigs is to
//   allow DescribeConfigs. A denial implies nothing.
// - Create on the cluster allows to create topics. Unlike in Kafka, a topic's denial still wins.
// - A caller that can write to some topic can get a producer id.
//
// An answer takes a few lookups for each of the caller's principals, and one more for each length
// of that principal's prefixes. Immutable, and so thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "base/ip_network.h"
#include "broker/service/authorizer.h"
#include "metadata/image/security_rules.h"

namespace catamaran::broker {

struct AclSubject {
  absl::InlinedVector<std::string_view, 8> principals;  // the user and its groups
  // As Caller::address. If it has no IP address, a denial applies whatever its host is.
  std::string_view address;
};

// Both return nullopt for a value that no call checks.
std::optional<Operation> OperationOf(metadata::AclOperation operation);
std::optional<Resource> ResourceOf(metadata::AclResource resource);

class AclIndex {
 public:
  explicit AclIndex(std::shared_ptr<const metadata::SecurityState::Acls> acls,
                    bool has_open_names = false);

  bool has_open_names() const { return has_open_names_; }

  // For a topic or a group without a name, returns whether the operation is allowed for some name.
  // `deciding`, if not null, gets ACLs that allow the operation, or else the ACLs that deny it.
  // It gets none for an open name.
  bool Allows(const AclSubject& subject, Operation operation, const NamedResource& resource,
              std::vector<const metadata::Acl*>* deciding = nullptr) const;

 private:
  struct Rule {
    const metadata::Acl* acl;
    uint16_t operations;  // a bit for each Operation
    bool denies;
    std::optional<IpNetwork> hosts;  // nullopt: any
  };
  using Rules = absl::InlinedVector<Rule, 1>;
  // The rules of one principal for one kind of resource.
  struct Grants {
    Rules every_name;
    absl::flat_hash_map<absl::string_view, Rules> by_name;
    absl::flat_hash_map<absl::string_view, Rules> by_prefix;
    std::vector<size_t> prefix_lengths;  // sorted
    std::vector<Rule> allowing;          // in the order of the ACLs
  };
  class Question;

  // Without a name: whether some name of that kind is.
  bool IsOpen(const NamedResource& resource) const;

  const std::shared_ptr<const metadata::SecurityState::Acls> acls_;  // owns the texts
  const bool has_open_names_;
  // By Resource, then by principal.
  std::array<absl::flat_hash_map<absl::string_view, Grants>, 4> grants_;
};

}  // namespace catamaran::broker
