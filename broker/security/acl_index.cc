#include "broker/security/acl_index.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "metadata/image/open_names.h"

namespace catamaran::broker {
namespace {

using metadata::Acl;
using metadata::AclOperation;

constexpr uint16_t BitOf(Operation operation) { return 1 << static_cast<int>(operation); }

uint16_t OperationsOf(const Acl& acl) {
  if (acl.operation == AclOperation::kAll) return UINT16_MAX;
  const std::optional<Operation> operation = OperationOf(acl.operation);
  if (!operation) return 0;
  const uint16_t own = BitOf(*operation);
  if (acl.effect == metadata::AclEffect::kDeny) return own;
  constexpr uint16_t kImplyDescribe = BitOf(Operation::kRead) | BitOf(Operation::kWrite) |
                                      BitOf(Operation::kDelete) | BitOf(Operation::kAlter);
  if (own & kImplyDescribe) return own | BitOf(Operation::kDescribe);
  return operation == Operation::kAlterConfigs ? own | BitOf(Operation::kDescribeConfigs) : own;
}

}  // namespace

std::optional<Operation> OperationOf(AclOperation operation) {
  // In the order of Operation.
  constexpr AclOperation kAsked[] = {AclOperation::kRead,
                                     AclOperation::kWrite,
                                     AclOperation::kCreate,
                                     AclOperation::kDelete,
                                     AclOperation::kAlter,
                                     AclOperation::kDescribe,
                                     AclOperation::kDescribeConfigs,
                                     AclOperation::kAlterConfigs,
                                     AclOperation::kIdempotentWrite};
  static_assert(std::size(kAsked) == static_cast<size_t>(Operation::kIdempotentWrite) + 1);
  const auto found = std::find(std::begin(kAsked), std::end(kAsked), operation);
  if (found == std::end(kAsked)) return std::nullopt;
  return static_cast<Operation>(found - std::begin(kAsked));
}

std::optional<Resource> ResourceOf(metadata::AclResource resource) {
  if (resource == metadata::AclResource::kTopic) return Resource::kTopic;
  if (resource == metadata::AclResource::kGroup) return Resource::kGroup;
  if (resource == metadata::AclResource::kCluster) return Resource::kCluster;
  if (resource == metadata::AclResource::kTransactionalId) return Resource::kTransactionalId;
  return std::nullopt;
}

// What the ACLs say about one subject, one operation and one kind of resource.
class AclIndex::Question {
 public:
  enum class Says : uint8_t { kNothing, kAllow, kDeny };  // the highest wins

  Question(const AclIndex& index, const AclSubject& subject, Operation operation, Resource kind,
           std::vector<const Acl*>* applying)
      : address_(subject.address), operation_(BitOf(operation)), applying_(applying) {
    const auto& all = index.grants_[static_cast<size_t>(kind)];
    const auto add = [&](std::string_view principal) {
      if (auto it = all.find(ToAbsl(principal)); it != all.end()) grants_.push_back(&it->second);
    };
    add(metadata::kEverybody);
    for (std::string_view principal : subject.principals) add(principal);
  }

  // `is_prefix`: about all names that begin with `name`.
  Says About(std::string_view name, bool is_prefix = false) {
    Says says = Says::kNothing;
    const auto look_up = [&](const auto& rules, std::string_view key) {
      if (auto it = rules.find(ToAbsl(key)); it != rules.end()) Hear(it->second, &says);
    };
    for (const Grants* grants : grants_) {
      Hear(grants->every_name, &says);
      if (!is_prefix) look_up(grants->by_name, name);
      for (const size_t length : grants->prefix_lengths) {
        if (length > name.size()) break;
        look_up(grants->by_prefix, name.substr(0, length));
      }
    }
    return says;
  }

  // Whether an ACL allows something that no denial covers entirely.
  bool AllowsSomeName() {
    for (const Grants* grants : grants_) {
      for (const Rule& rule : grants->allowing) {
        if (!Applies(rule)) continue;
        if (applying_ != nullptr) applying_->clear();
        const bool is_prefix = rule.acl->pattern == metadata::AclPattern::kPrefixed;
        const bool is_all = !is_prefix && rule.acl->name == metadata::kWildcard;
        const std::string_view name = is_all ? std::string_view() : rule.acl->name;
        if (About(name, is_prefix || is_all) == Says::kAllow) return true;
      }
    }
    return false;
  }

 private:
  void Hear(const Rules& rules, Says* says) {
    for (const Rule& rule : rules) {
      if (!Applies(rule)) continue;
      *says = std::max(*says, rule.denies ? Says::kDeny : Says::kAllow);
      if (applying_ != nullptr) applying_->push_back(rule.acl);
    }
  }

  bool Applies(const Rule& rule) {
    if ((rule.operations & operation_) == 0) return false;
    if (!rule.hosts) return true;
    if (!std::exchange(knows_host_, true)) {
      const std::string_view host = HostOfCaller(address_);
      host_ = ParseIpAddress(host.substr(0, host.find('%')));  // without IPv6's zone
    }
    return host_ ? rule.hosts->Contains(*host_) : rule.denies;
  }

  const std::string_view address_;
  const uint16_t operation_;
  std::vector<const Acl*>* const applying_;
  absl::InlinedVector<const Grants*, 8> grants_;
  bool knows_host_ = false;  // few ACLs name a host, so the address is parsed on demand
  std::optional<IpAddress> host_;
};

AclIndex::AclIndex(std::shared_ptr<const metadata::SecurityState::Acls> acls, bool has_open_names)
    : acls_(std::move(acls)), has_open_names_(has_open_names) {
  for (const Acl& acl : *acls_) {
    const std::optional<Resource> kind = ResourceOf(acl.resource);
    if (!kind) continue;
    const Rule rule{&acl, OperationsOf(acl), acl.effect == metadata::AclEffect::kDeny,
                    IpNetwork::Parse(acl.host)};
    Grants& grants = grants_[static_cast<size_t>(*kind)][acl.principal];
    if (!rule.denies) grants.allowing.push_back(rule);
    if (acl.pattern == metadata::AclPattern::kLiteral) {
      (acl.name == metadata::kWildcard ? grants.every_name : grants.by_name[acl.name])
          .push_back(rule);
      continue;
    }
    grants.by_prefix[acl.name].push_back(rule);
    std::vector<size_t>& lengths = grants.prefix_lengths;
    const auto at = std::lower_bound(lengths.begin(), lengths.end(), acl.name.size());
    if (at == lengths.end() || *at != acl.name.size()) lengths.insert(at, acl.name.size());
  }
}

bool AclIndex::IsOpen(const NamedResource& resource) const {
  if (!has_open_names_) return false;
  using metadata::AclResource;
  // In the order of Resource.
  constexpr AclResource kKinds[] = {AclResource::kTopic, AclResource::kGroup, AclResource::kCluster,
                                    AclResource::kTransactionalId};
  const AclResource kind = kKinds[static_cast<size_t>(resource.kind)];
  return resource.name ? metadata::IsOpenName(*acls_, kind, *resource.name)
                       : metadata::IsOpenPrefix(*acls_, kind, "");
}

bool AclIndex::Allows(const AclSubject& subject, Operation operation, const NamedResource& resource,
                      std::vector<const Acl*>* deciding) const {
  using Says = Question::Says;
  const auto ask = [&](Operation what, Resource kind) {
    return Question(*this, subject, what, kind, deciding);
  };
  const auto of_cluster = [&] {
    return ask(operation, Resource::kCluster).About(metadata::kClusterResourceName) == Says::kAllow;
  };
  const auto on_some_name = [&](Operation what, Resource kind) {
    return ask(what, kind).AllowsSomeName() || IsOpen({kind, std::nullopt});
  };
  bool allowed = false;
  if (resource.kind == Resource::kCluster) {
    allowed = of_cluster() || (operation == Operation::kIdempotentWrite &&
                               on_some_name(Operation::kWrite, Resource::kTopic));
  } else if (!resource.name) {
    allowed = on_some_name(operation, resource.kind);
  } else {
    const Says says = ask(operation, resource.kind).About(*resource.name);
    const bool cluster_counts =
        resource.kind == Resource::kTopic &&
        (operation == Operation::kCreate || operation == Operation::kDelete);
    allowed = says == Says::kAllow ||
              (says == Says::kNothing && ((cluster_counts && of_cluster()) || IsOpen(resource)));
  }
  if (deciding != nullptr) {
    const auto effect = allowed ? metadata::AclEffect::kAllow : metadata::AclEffect::kDeny;
    std::erase_if(*deciding, [effect](const Acl* acl) { return acl->effect != effect; });
  }
  return allowed;
}

}  // namespace catamaran::broker
