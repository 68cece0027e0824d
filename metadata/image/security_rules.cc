#include "metadata/image/security_rules.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/ip_network.h"
#include "base/text.h"
#include "base/utf8.h"

namespace catamaran::metadata {
namespace {

// By the numbers of the enums.
constexpr const char* kAclResourceWords[] = {"",      "any resource", "topic",
                                             "group", "cluster",      "transactional id"};
constexpr const char* kAclEffectWords[] = {"", "allow or deny", "deny", "allow"};
constexpr const char* kAclPatternWords[] = {"", "with any pattern for ", "matching ", "",
                                            "with prefix "};
constexpr const char* kAclOperationWords[] = {"",
                                              "any operation",
                                              "all",
                                              "read",
                                              "write",
                                              "create",
                                              "delete",
                                              "alter",
                                              "describe",
                                              "cluster-action",
                                              "describe-configs",
                                              "alter-configs",
                                              "idempotent-write"};

template <class Enum, size_t kCount>
bool HasWord(Enum value, const char* const (&)[kCount]) {
  return value >= Enum::kAny && static_cast<size_t>(value) < kCount;
}

template <class Enum, size_t kCount>
const char* WordFor(Enum value, const char* const (&words)[kCount]) {
  return HasWord(value, words) ? words[static_cast<size_t>(value)] : "?";
}

std::string_view Clipped(std::string_view text) {
  return text.substr(0, kGroupPrefix.size() + kSecurityNameBytesMax);
}

absl::Status NotValid(std::string_view text, std::string_view what, std::string_view advice) {
  return MakeError(Reason::kInvalidArgument,
                   Cat("'", Shown(Clipped(text)), "' isn't a valid ", what, ": ", advice, "."));
}

absl::Status CheckSecurityName(std::string_view name, std::string_view what) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 127; };
  if (!name.empty() && name.size() <= kSecurityNameBytesMax && IsUtf8(name) &&
      std::none_of(name.begin(), name.end(), is_control)) {
    return absl::OkStatus();
  }
  return NotValid(
      name, what,
      Cat("use 1 to ", kSecurityNameBytesMax, " bytes of UTF-8, without control characters"));
}

absl::Status CheckUserGroupName(std::string_view name) {
  if (name == kWildcard || name.starts_with(kGroupPrefix)) {
    return NotValid(name, "name of a group of users", "use a plain name, such as 'ops'");
  }
  return CheckSecurityName(name, "name of a group of users");
}

absl::Status CheckPrincipal(std::string_view principal) {
  if (principal.starts_with(kUserPrefix)) {
    return CheckSecurityName(principal.substr(kUserPrefix.size()), "user name");
  }
  if (principal.starts_with(kGroupPrefix)) {
    return CheckUserGroupName(principal.substr(kGroupPrefix.size()));
  }
  return NotValid(principal, "principal", "use User:NAME, Group:NAME, or User:* for everybody");
}

absl::Status CheckCredential(ScramHash hash, const ScramCredential& credential) {
  if (credential.iterations < kScramIterationsMin || credential.iterations > kScramIterationsMax) {
    return NotValid(Cat(credential.iterations), "number of iterations",
                    Cat("use ", kScramIterationsMin, " to ", kScramIterationsMax));
  }
  const size_t key_bytes = hash == ScramHash::kSha256 ? 32 : 64;
  if (!credential.salt.empty() && credential.salt.size() <= kScramSaltBytesMax &&
      credential.stored_key.size() == key_bytes && credential.server_key.size() == key_bytes) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kInvalidArgument,
                   Cat("The credential isn't valid: it needs a salt of 1 to ", kScramSaltBytesMax,
                       " bytes, and keys of ", key_bytes, " bytes."));
}

// Whether the pattern of `acl` covers a resource with this name.
bool Covers(const Acl& acl, std::string_view name) {
  if (acl.pattern == AclPattern::kPrefixed) return name.starts_with(acl.name);
  return acl.name == name || acl.name == kWildcard;
}

bool IsSameNetwork(std::string_view a, std::string_view b) {
  if (a == kWildcard || b == kWildcard) return false;
  const std::optional<IpNetwork> network = IpNetwork::Parse(a);
  return network.has_value() && network == IpNetwork::Parse(b);
}

}  // namespace

absl::Status CheckUserChange(const UserChange& change) {
  CATAMARAN_RETURN_IF_ERROR(CheckSecurityName(change.name, "user name"));
  if (change.name == kWildcard || change.name == "ANONYMOUS") {
    return NotValid(change.name, "user name", "it is reserved");
  }
  for (const auto& [hash, credential] : change.credentials) {
    if (hash != ScramHash::kSha256 && hash != ScramHash::kSha512) {
      return NotValid(Cat(static_cast<int>(hash)), "mechanism",
                      "use SCRAM-SHA-256 or SCRAM-SHA-512");
    }
    if (credential) CATAMARAN_RETURN_IF_ERROR(CheckCredential(hash, *credential));
  }
  if (std::max(change.add_groups.size(), change.remove_groups.size()) > kGroupsPerUserMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("A user can be in at most ", kGroupsPerUserMax, " groups."));
  }
  for (const std::string& group : change.add_groups) {
    CATAMARAN_RETURN_IF_ERROR(CheckUserGroupName(group));
  }
  for (const std::string& group : change.remove_groups) {
    CATAMARAN_RETURN_IF_ERROR(CheckUserGroupName(group));
    if (std::count(change.add_groups.begin(), change.add_groups.end(), group) == 0) continue;
    return MakeError(Reason::kInvalidArgument,
                     Cat("Group '", Shown(group), "' is both added and removed. Do only one."));
  }
  return absl::OkStatus();
}

absl::Status CheckAclFilter(const Acl& filter) {
  if (!HasWord(filter.resource, kAclResourceWords) || !HasWord(filter.pattern, kAclPatternWords) ||
      !HasWord(filter.operation, kAclOperationWords) || !HasWord(filter.effect, kAclEffectWords)) {
    return MakeError(Reason::kInvalidArgument,
                     "The ACL has an unknown type of resource, pattern, operation or effect. ACLs "
                     "are about topics, groups, the cluster and transactional ids.");
  }
  for (const std::string* text : {&filter.name, &filter.principal, &filter.host}) {
    if (!IsUtf8(*text)) return NotValid(*text, "part of an ACL", "use UTF-8");
  }
  return absl::OkStatus();
}

absl::Status CheckAcl(const Acl& acl) {
  CATAMARAN_RETURN_IF_ERROR(CheckAclFilter(acl));
  if (acl.resource == AclResource::kAny || acl.pattern < AclPattern::kLiteral ||
      acl.operation == AclOperation::kAny || acl.effect == AclEffect::kAny) {
    return MakeError(Reason::kInvalidArgument,
                     "An ACL needs a type of resource, a literal or prefixed name, an operation "
                     "and an effect. 'Any' and 'match' are only for filters.");
  }
  CATAMARAN_RETURN_IF_ERROR(CheckSecurityName(acl.name, "name of a resource"));
  if (acl.resource == AclResource::kCluster &&
      (acl.name != kClusterResourceName || acl.pattern != AclPattern::kLiteral)) {
    return NotValid(acl.name, "name of the cluster in an ACL",
                    Cat("use the literal name '", kClusterResourceName, "'"));
  }
  if (acl.host != kWildcard && !IpNetwork::Parse(acl.host)) {
    return NotValid(acl.host, "host",
                    "use an IP address, a network such as 10.0.0.0/8 or fd00::/8, or * for any");
  }
  return CheckPrincipal(acl.principal);
}

absl::Status CheckQuotaChange(const QuotaChange& change) {
  const auto& [user, client_id] = change.entity;
  if (!user && !client_id) {
    return MakeError(Reason::kInvalidArgument, "A quota needs a user, a client id, or both.");
  }
  if (user && !user->empty()) CATAMARAN_RETURN_IF_ERROR(CheckSecurityName(*user, "user name"));
  if (client_id && !client_id->empty()) {
    CATAMARAN_RETURN_IF_ERROR(CheckSecurityName(*client_id, "client id"));
  }
  for (const auto& [kind, limit] : change.limits) {
    const auto index = static_cast<size_t>(kind);
    if (index >= kQuotaNames.size()) return QuotaKindNamed(Cat(index)).status();
    if (limit && !(std::isfinite(*limit) && *limit > 0)) {
      return NotValid(Cat(*limit), kQuotaNames[index], "use a number above 0");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckSecurityCommand(const UpdateSecurityCommand& command) {
  const size_t entries = command.users.size() + command.add_acls.size() +
                         command.remove_acls.size() + command.quotas.size();
  if (entries > kSecurityChangesMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The request has ", entries, " entries, and the limit is ",
                         kSecurityChangesMax, ". Split the request."),
                     {{"max", Cat(kSecurityChangesMax)}});
  }
  if (!command.secret.empty() && command.secret.size() != kClusterSecretBytes) {
    return MakeError(Reason::kInvalidArgument, "The cluster's secret has the wrong length.");
  }
  for (const UserChange& user : command.users) CATAMARAN_RETURN_IF_ERROR(CheckUserChange(user));
  for (const Acl& acl : command.add_acls) CATAMARAN_RETURN_IF_ERROR(CheckAcl(acl));
  for (const Acl& filter : command.remove_acls) CATAMARAN_RETURN_IF_ERROR(CheckAclFilter(filter));
  for (const QuotaChange& quota : command.quotas)
    CATAMARAN_RETURN_IF_ERROR(CheckQuotaChange(quota));
  return absl::OkStatus();
}

absl::StatusOr<QuotaKind> QuotaKindNamed(std::string_view name) {
  const auto found = std::find(kQuotaNames.begin(), kQuotaNames.end(), name);
  if (found != kQuotaNames.end()) return static_cast<QuotaKind>(found - kQuotaNames.begin());
  return NotValid(name, "quota", Cat("use one of ", absl::StrJoin(kQuotaNames, ", ")));
}

bool Matches(const Acl& filter, const Acl& acl) {
  const auto same = [](auto wanted, auto is) {
    return wanted == decltype(wanted)::kAny || wanted == is;
  };
  const auto same_text = [](const std::string& wanted, const std::string& is) {
    return wanted.empty() || wanted == is;
  };
  const bool same_name =
      filter.pattern == AclPattern::kMatch
          ? filter.name.empty() || Covers(acl, filter.name)
          : same(filter.pattern, acl.pattern) && same_text(filter.name, acl.name);
  return same_name && same(filter.resource, acl.resource) &&
         same(filter.operation, acl.operation) && same(filter.effect, acl.effect) &&
         same_text(filter.principal, acl.principal) &&
         (same_text(filter.host, acl.host) || IsSameNetwork(filter.host, acl.host));
}

size_t ForEachMatch(const SecurityState::Acls& acls, const Acl& filter,
                    absl::FunctionRef<void(const Acl&)> visit) {
  if (filter.name.empty() || filter.pattern == AclPattern::kMatch) {
    for (const Acl& acl : acls) {
      if (Matches(filter, acl)) visit(acl);
    }
    return acls.size();
  }
  size_t seen = 0;
  for (const AclResource resource : {AclResource::kTopic, AclResource::kGroup,
                                     AclResource::kCluster, AclResource::kTransactionalId}) {
    for (const AclPattern pattern : {AclPattern::kLiteral, AclPattern::kPrefixed}) {
      // What it matches is adjacent, and it sorts before all that.
      const Acl range{resource, pattern, filter.name, filter.principal};
      for (auto it = acls.lower_bound(range); it != acls.end() && Matches(range, *it); ++it) {
        ++seen;
        if (Matches(filter, *it)) visit(*it);
      }
    }
  }
  return seen;
}

std::optional<HostAddress> ParseHost(std::string_view text) { return ParseIpAddress(text); }

std::string Describe(const Acl& acl) {
  std::string text = Cat(WordFor(acl.effect, kAclEffectWords), " ",
                         acl.principal.empty() ? "any principal" : Clipped(acl.principal), ": ",
                         WordFor(acl.operation, kAclOperationWords), " on ",
                         WordFor(acl.resource, kAclResourceWords));
  if (!acl.name.empty() && acl.resource != AclResource::kCluster) {
    text += Cat(" ", WordFor(acl.pattern, kAclPatternWords), "'", Clipped(acl.name), "'");
  }
  if (!acl.host.empty() && acl.host != kWildcard) text += Cat(" from ", Clipped(acl.host));
  return text;
}

std::string Describe(const QuotaEntity& entity) {
  const auto part = [](std::string_view what, const std::optional<std::string>& name) {
    if (!name) return std::string();
    return name->empty() ? Cat("default ", what) : Cat(what, " '", Clipped(*name), "'");
  };
  return Cat(part("user", entity.user), entity.user && entity.client_id ? ", " : "",
             part("client id", entity.client_id));
}

}  // namespace catamaran::metadata
