// The command for users, ACLs and quotas. It looks only at the entries that it names, except for
// filters without a name and for the ACLs of a deleted user.
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/image/budgets.h"
#include "metadata/image/open_names.h"
#include "metadata/image/security_records.h"
#include "metadata/image/security_rules.h"

namespace catamaran::metadata {
namespace {

// The answer lists the removed ACLs, and must fit into one message between brokers.
constexpr size_t kRemovedAclBytesMax = 3 << 20;
// The controller does nothing else while it compares the filters of one command.
constexpr size_t kAclComparisonsMax = 20 * kAclsMax;
// After its token has expired, for brokers whose clocks are behind.
constexpr int64_t kLogoutKeptMs = 600'000;

absl::Status CheckRoom(size_t count, size_t max, std::string_view what) {
  if (count <= max) return absl::OkStatus();
  return MakeError(Reason::kLimitExceeded,
                   Cat("There would be ", count, " ", what, ", and the limit is ", max,
                       ". Nothing was changed. Remove some first."),
                   {{"max", Cat(max)}});
}

// Without credentials and groups, a user doesn't exist.
bool Exists(const User& user) { return !user.credentials.empty() || !user.groups.empty(); }

absl::Status ChangeUser(const UserChange& change, User& user) {
  if (change.expect == UserChange::Expect::kNew && Exists(user)) {
    return MakeError(Reason::kUserExists, Cat("User '", Shown(user.name), "' already exists."),
                     {{"user", Shown(user.name)}});
  }
  if (change.expect == UserChange::Expect::kExisting && !Exists(user)) {
    return MakeError(Reason::kUnknownUser,
                     Cat("There is no user '", Shown(user.name),
                         "'. List the users with 'catamaran user list'."),
                     {{"user", Shown(user.name)}});
  }
  for (const auto& [hash, credential] : change.credentials) {
    user.credentials.erase(hash);
    if (credential) user.credentials[hash] = *credential;
  }
  const auto first_set =
      absl::c_find_if(change.credentials, [](const auto& each) { return each.second.has_value(); });
  if (first_set != change.credentials.end()) user.newest_hash = first_set->first;
  user.groups.insert(change.add_groups.begin(), change.add_groups.end());
  for (const std::string& group : change.remove_groups) user.groups.erase(group);
  if (change.remove) user = {.name = change.name};
  if (change.expect == UserChange::Expect::kNew && !Exists(user)) {
    return MakeError(Reason::kInvalidArgument, "A new user needs a password or a group.");
  }
  return CheckRoom(user.groups.size(), kGroupsPerUserMax, "groups of one user");
}

using Principals = std::set<std::string>;

// Returns the users that it deletes. Kafka's tools delete one by removing its last credential. One
// without a password that leaves its last group isn't deleted: its certificate or token remains.
absl::StatusOr<Principals> DecideUsers(const std::vector<UserChange>& changes,
                                       const SecurityState::Users& users,
                                       std::vector<Record>* records) {
  Principals deleted;
  SecurityState::Users changed;
  for (const UserChange& change : changes) {
    const auto before = users.find(change.name);
    const auto entry = changed.try_emplace(
        change.name, before == users.end() ? User{.name = change.name} : before->second);
    CATAMARAN_RETURN_IF_ERROR(ChangeUser(change, entry.first->second));
    if (change.remove && before != users.end()) deleted.insert(Cat(kUserPrefix, change.name));
  }
  size_t count = users.size();
  for (const auto& [name, user] : changed) {
    const auto before = users.find(name);
    const bool existed = before != users.end();
    if (existed ? before->second == user : !Exists(user)) continue;
    count = count + Exists(user) - existed;
    auto* record = records->emplace_back().mutable_user();
    WriteUser(user, record);
    record->set_removed(!Exists(user));
    if (!Exists(user) && !before->second.credentials.empty())
      deleted.insert(Cat(kUserPrefix, name));
  }
  CATAMARAN_RETURN_IF_ERROR(CheckRoom(count, kUsersMax, "users"));
  return deleted;
}

absl::Status FiltersTooWide() {
  return MakeError(Reason::kLimitExceeded,
                   "The filters cover too many ACLs for one request. Nothing was changed. Send "
                   "fewer filters at a time, or narrower ones, such as one for each principal.");
}

absl::Status TooManyRights() {
  return MakeError(Reason::kLimitExceeded,
                   "A user's ACLs are deleted with it, and they are too many for one request. "
                   "Nothing was changed. Remove some of them first.");
}

// A mirror removes only its own ACLs, and keeps the source's spellings of a host apart.
bool CanRemove(const Acl& filter, const Acl& acl) {
  return filter.mirror.empty() ||
         (filter.mirror == acl.mirror && (filter.host.empty() || filter.host == acl.host));
}

// Adds what allows the `deleted` users something to `removed`, so that the next user of such a name
// doesn't inherit it. Returns the placeholders without which that would open a name.
std::set<Acl> WithdrawRights(const Principals& deleted, const MetadataImage& image,
                             std::set<Acl>* removed) {
  if (deleted.empty()) return {};
  const SecurityState::Acls& acls = *image.security()->acls;
  std::vector<const Acl*> rights;
  for (const Acl& acl : acls) {
    if (acl.effect != AclEffect::kAllow || !deleted.contains(acl.principal)) continue;
    rights.push_back(&acl);
    removed->insert(acl);
  }
  if (rights.empty() || !HasOpenNames(image)) return {};
  SecurityState::Acls left;
  absl::c_set_difference(acls, *removed, std::inserter(left, left.end()));
  std::set<Acl> placeholders;
  for (const Acl* right : rights) {
    if (LeavesOpen(*right, left)) placeholders.insert(PlaceholderOf(*right));
  }
  return placeholders;
}

// Removes first, then adds.
absl::StatusOr<SecurityAnswer> DecideAcls(const UpdateSecurityCommand& command,
                                          const Principals& deleted, const MetadataImage& image,
                                          std::vector<Record>* records) {
  const SecurityState::Acls& acls = *image.security()->acls;
  std::set<const Acl*> matched;
  size_t compared = 0;
  for (const Acl& filter : command.remove_acls) {
    compared += ForEachMatch(acls, filter, [&](const Acl& acl) {
      if (CanRemove(filter, acl)) matched.insert(&acl);
    });
    if (compared > kAclComparisonsMax) return FiltersTooWide();
  }
  std::set<Acl> removed;
  for (const Acl* acl : matched) removed.insert(*acl);
  std::set<Acl> added = WithdrawRights(deleted, image, &removed);
  size_t bytes = 0;
  for (const Acl& acl : removed) {
    auto* record = records->emplace_back().mutable_acl();
    WriteAcl(acl, record);
    record->set_removed(true);
    bytes += record->ByteSizeLong();
    if (bytes > kRemovedAclBytesMax) return deleted.empty() ? FiltersTooWide() : TooManyRights();
  }
  std::set<Acl> claimed;  // from a mirror, which then leaves them alone
  for (const Acl& acl : command.add_acls) {
    if (!acls.contains(acl) || removed.contains(acl)) {
      added.insert(acl);
    } else if (acl.mirror.empty() && !acls.find(acl)->mirror.empty() &&
               claimed.insert(acl).second) {
      WriteAcl(acl, records->emplace_back().mutable_acl());
      records->back().mutable_acl()->set_removed(true);
      WriteAcl(acl, records->emplace_back().mutable_acl());
    }
  }
  CATAMARAN_RETURN_IF_ERROR(
      CheckRoom(acls.size() - removed.size() + added.size(), kAclsMax, "ACLs"));
  for (const Acl& acl : added) WriteAcl(acl, records->emplace_back().mutable_acl());
  return SecurityAnswer{static_cast<int32_t>(added.size()), {removed.begin(), removed.end()}};
}

absl::Status DecideQuotas(const std::vector<QuotaChange>& changes,
                          const SecurityState::Quotas& quotas, std::vector<Record>* records) {
  const auto stored = [&quotas](const QuotaEntity& entity) {
    const auto found = quotas.find(entity);
    return found == quotas.end() ? QuotaLimits() : found->second;
  };
  SecurityState::Quotas changed;
  for (const QuotaChange& change : changes) {
    QuotaLimits& limits = changed.try_emplace(change.entity, stored(change.entity)).first->second;
    for (const auto& [kind, limit] : change.limits) {
      limits.erase(kind);
      if (limit) limits[kind] = *limit;
    }
  }
  size_t count = quotas.size();
  for (const auto& [entity, limits] : changed) {
    if (limits == stored(entity)) continue;
    count = count + !limits.empty() - quotas.count(entity);
    WriteQuota({entity, {limits.begin(), limits.end()}}, records->emplace_back().mutable_quota());
  }
  return CheckRoom(count, kQuotasMax, "quotas");
}

absl::Status DecideLogout(const Logout& logout, TimestampMs now, const MetadataImage& image,
                          std::vector<Record>* records) {
  const SecurityState::Logouts& logouts = *image.security()->logouts;
  if (logouts.contains(logout)) return absl::OkStatus();
  int64_t own_growth = 1;
  size_t count = logouts.size() + 1;
  for (const Logout& old : logouts) {
    if (now - old.expires < kLogoutKeptMs) continue;
    auto* record = records->emplace_back().mutable_logout();
    WriteLogout(old, record);
    record->set_removed(true);
    own_growth -= old.principal == logout.principal;
    --count;
  }
  WriteLogout(logout, records->emplace_back().mutable_logout());
  CATAMARAN_RETURN_IF_ERROR(CheckBudget(image, logout.principal, BudgetKind::kLogouts, own_growth));
  return CheckRoom(count, kLogoutsMax, "logouts of tokens that haven't expired");
}

}  // namespace

absl::StatusOr<Decision> Decide(const UpdateSecurityCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  CATAMARAN_RETURN_IF_ERROR(CheckSecurityCommand(command));
  const SecurityState& security = *image.security();
  Decision decision;
  if (security.secret.empty() && !command.secret.empty()) {
    decision.records.emplace_back().mutable_secret()->set_secret(command.secret);
  }
  if (command.logout.has_value()) {
    CATAMARAN_RETURN_IF_ERROR(DecideLogout(*command.logout, command.now, image, &decision.records));
  }
  CATAMARAN_ASSIGN_OR_RETURN(const Principals deleted,
                             DecideUsers(command.users, *security.users, &decision.records));
  CATAMARAN_RETURN_IF_ERROR(DecideQuotas(command.quotas, *security.quotas, &decision.records));
  CATAMARAN_ASSIGN_OR_RETURN(decision.answer,
                             DecideAcls(command, deleted, image, &decision.records));
  return decision;
}

}  // namespace catamaran::metadata
