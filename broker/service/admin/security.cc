#include "broker/service/admin/security.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/ip_network.h"
#include "base/text.h"
#include "broker/runtime/logging.h"
#include "broker/security/acl_index.h"
#include "broker/security/authenticator.h"
#include "broker/security/scram.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "broker/service/rights.h"
#include "metadata/image/acl_networks.h"
#include "metadata/image/open_names.h"

namespace catamaran::broker {
namespace {

using metadata::SecurityAnswer;
using metadata::UpdateSecurityCommand;

AuditedChange ChangeOfUser(const metadata::UserChange& change) {
  std::vector<std::string> parts;
  for (const auto& [hash, credential] : change.credentials) {
    parts.push_back(Cat(credential ? "set " : "remove ", metadata::MechanismName(hash)));
  }
  for (const std::string& group : change.add_groups) parts.push_back(Cat("join ", group));
  for (const std::string& group : change.remove_groups) parts.push_back(Cat("leave ", group));
  const bool is_new = change.expect == metadata::UserChange::Expect::kNew;
  return {change.remove ? "delete_user" : (is_new ? "create_user" : "update_user"), "user",
          change.name, absl::StrJoin(parts, ", ")};
}

AuditedChange ChangeOfQuota(const metadata::QuotaChange& change) {
  std::vector<std::string> parts;
  for (const auto& [kind, limit] : change.limits) {
    const char* const name = metadata::kQuotaNames.at(static_cast<size_t>(kind));
    parts.push_back(limit ? Cat(name, "=", *limit) : Cat("remove ", name));
  }
  return {"update_quota", "quota", metadata::Describe(change.entity), absl::StrJoin(parts, ", ")};
}

// One for each entry.
std::vector<AuditedChange> SecurityChangesOf(const UpdateSecurityCommand& command) {
  std::vector<AuditedChange> changes;
  for (const auto& user : command.users) changes.push_back(ChangeOfUser(user));
  for (const auto& quota : command.quotas) changes.push_back(ChangeOfQuota(quota));
  for (const metadata::Acl& acl : command.add_acls) {
    changes.push_back({"create_acl", "acl", acl.name, metadata::Describe(acl)});
  }
  for (const metadata::Acl& filter : command.remove_acls) {
    changes.push_back({"delete_acls", "acl", filter.name, metadata::Describe(filter)});
  }
  if (command.logout.has_value()) changes.push_back({"logout", "user", command.logout->principal});
  return changes;
}

// `after`: the metadata without the `removed` ACLs.
void WarnOfLastAcls(const std::vector<metadata::Acl>& removed, const std::string& principal,
                    const metadata::MetadataImage& after) {
  if (!metadata::HasOpenNames(after)) return;
  const auto was_last = [&after](const metadata::Acl& acl) {
    return metadata::LeavesOpen(acl, *after.security()->acls);
  };
  const auto first = std::find_if(removed.begin(), removed.end(), was_last);
  if (first == removed.end()) return;
  Log(LogLevel::kWarning, "last_acl_removed",
      Cat("The last ACL on a name was removed. Since ", metadata::kOpenNamesName,
          " is on, everybody can now use and delete what it has covered. To close the name, add an "
          "ACL on it. 'catamaran cluster doctor' names the open topics."),
      {{"principal", Shown(principal)},
       {"acl", metadata::Describe(*first)},
       {"count", Cat(std::count_if(first, removed.end(), was_last))}});
}

// For a caller that has the right.
void SubmitSecurity(const ServiceContext& context, const Caller& caller,
                    UpdateSecurityCommand command, metadata::CommandOptions options,
                    Reply<SecurityAnswer> reply) {
  // Here too, since a text that isn't UTF-8 can't be sent to the controller.
  if (absl::Status valid = metadata::CheckSecurityCommand(command); !valid.ok()) {
    return reply(valid);
  }
  const Authenticator* const logins = context.security.authenticator;
  for (const metadata::UserChange& user : command.users) {
    const auto sets = [](const auto& credential) { return credential.second.has_value(); };
    if (logins != nullptr && logins->IsFirstAdmin(user.name) &&
        std::any_of(user.credentials.begin(), user.credentials.end(), sets)) {
      return reply(MakeError(
          Reason::kInvalidArgument,
          Cat("'", user.name,
              "' is the first administrator, whose password is in the brokers' configuration. "
              "Change security.admin_password_file on each broker, and restart it.")));
    }
  }
  if (context.security.audit != nullptr && !options.validate_only) {
    reply = Audited(context.security.audit, caller, SecurityChangesOf(command), std::move(reply));
  }
  if (context.metadata->image()->security()->secret.empty()) {
    command.secret = SecureRandomBytes(metadata::kClusterSecretBytes);
  }
  context.metadata->Submit(
      std::move(command), std::move(options),
      [&context, principal = caller.principal,
       reply = std::move(reply)](absl::StatusOr<metadata::Answer> answer) mutable {
        if (!answer.ok()) return reply(answer.status());
        SecurityAnswer& changed = std::get<SecurityAnswer>(*answer);
        WarnOfLastAcls(changed.acls_removed, principal, *context.metadata->image());
        reply(std::move(changed));
      });
}

void ChangeSecurity(const ServiceContext& context, const Caller& caller, Operation operation,
                    UpdateSecurityCommand command, metadata::CommandOptions options,
                    Reply<SecurityAnswer> reply) {
  const absl::Status allowed = context.authorizer->Authorize(caller, operation, kTheCluster);
  if (!allowed.ok()) return reply(allowed);
  SubmitSecurity(context, caller, std::move(command), std::move(options), std::move(reply));
}

// Passes an error on, or else a part of the metadata as the change has left it.
template <class Part>
Reply<SecurityAnswer> ThenPart(const ServiceContext& context, Part metadata::SecurityState::*part,
                               Reply<Part> reply) {
  return [&context, part,
          reply = std::move(reply)](const absl::StatusOr<SecurityAnswer>& answer) mutable {
    if (!answer.ok()) return reply(answer.status());
    reply((*context.metadata->image()->security()).*part);
  };
}

// The caller whom `question` is about.
absl::StatusOr<Caller> AskedAbout(const Caller& caller, const AccessQuestion& question) {
  const auto invalid = [](std::string_view text, std::string_view what) {
    return MakeError(
        Reason::kInvalidArgument,
        Cat("'", Shown(text.substr(0, metadata::kSecurityNameBytesMax)), "' isn't a valid ", what));
  };
  Caller asked = caller;
  if (!question.principal.empty() && question.principal != caller.principal) {
    if (!question.principal.starts_with(metadata::kUserPrefix) &&
        !question.principal.starts_with(metadata::kGroupPrefix)) {
      return invalid(question.principal, "principal: use User:NAME.");
    }
    asked = {.principal = question.principal, .address = caller.address};
  }
  for (const std::string& group : question.groups) {
    if (!group.starts_with(metadata::kGroupPrefix)) return invalid(group, "group: use Group:NAME.");
    asked.groups.push_back(group);
  }
  if (!question.host.empty()) {
    if (!metadata::ParseHost(question.host)) return invalid(question.host, "IP address.");
    asked.address = Cat("ip:[", question.host, "]:0");
  }
  return asked;
}

}  // namespace

absl::StatusOr<std::set<std::string>> OwnGroups(const ServiceContext& context,
                                                const Caller& caller) {
  CATAMARAN_RETURN_IF_ERROR(CheckAdmitted(*context.authorizer, caller));
  std::set<std::string> groups(caller.groups.begin(), caller.groups.end());
  std::erase_if(groups, [](const auto& each) { return !each.starts_with(metadata::kGroupPrefix); });
  if (!caller.principal.starts_with(metadata::kUserPrefix)) return groups;
  const UsersRef users = context.metadata->image()->security()->users;
  const auto user = users->find(caller.principal.substr(metadata::kUserPrefix.size()));
  if (user == users->end()) return groups;
  for (const std::string& name : user->second.groups)
    groups.insert(Cat(metadata::kGroupPrefix, name));
  return groups;
}

absl::StatusOr<UsersRef> ListUsers(const ServiceContext& context, const Caller& caller) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto image, ImageFor(context, caller, Operation::kDescribe));
  return image->security()->users;
}

void ChangeUsers(const ServiceContext& context, const Caller& caller,
                 std::vector<metadata::UserChange> changes, metadata::CommandOptions options,
                 Reply<UsersRef> reply) {
  ChangeSecurity(context, caller, Operation::kAlter, {.users = std::move(changes)},
                 std::move(options),
                 ThenPart(context, &metadata::SecurityState::users, std::move(reply)));
}

void ChangeUserWithPassword(const ServiceContext& context, const Caller& caller,
                            metadata::UserChange change, std::string password,
                            metadata::CommandOptions options, Reply<UsersRef> reply) {
  const absl::Status allowed =
      context.authorizer->Authorize(caller, Operation::kAlter, kTheCluster);
  if (!allowed.ok()) return reply(allowed);
  if (password.size() < kPasswordBytesMin || password.size() > kPasswordBytesMax) {
    return reply(
        MakeError(Reason::kInvalidArgument,
                  Cat("A password needs ", kPasswordBytesMin, " to ", kPasswordBytesMax, " bytes."),
                  {{"field", "password"}}));
  }
  context.RunOnPool([&context, caller, change = std::move(change), password = std::move(password),
                     options = std::move(options), reply = std::move(reply)]() mutable {
    for (const ScramHash hash : {ScramHash::kSha256, ScramHash::kSha512}) {
      change.credentials[hash] = CredentialFromPassword(hash, password);
    }
    SubmitSecurity(context, caller, {.users = {std::move(change)}}, std::move(options),
                   ThenPart(context, &metadata::SecurityState::users, std::move(reply)));
  });
}

absl::StatusOr<std::vector<metadata::User>> ExportPasswordHashes(const ServiceContext& context,
                                                                 const Caller& caller,
                                                                 std::string_view after) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto image, ImageFor(context, caller, Operation::kAlter));
  absl::Status allowed;
  if (!context.authorizer->Explain(caller, Operation::kAlter, kTheCluster).is_administrator) {
    allowed = MakeError(Reason::kPermissionDenied,
                        Cat(Shown(caller.principal),
                            " isn't allowed to export the hashes of passwords. Log in as the first "
                            "administrator, or as one of security.admins."));
  }
  const metadata::SecurityState::Users& all = *image->security()->users;
  std::vector<metadata::User> users;
  for (auto it = all.upper_bound(after);
       allowed.ok() && it != all.end() && users.size() < kHashedUsersPerCallMax; ++it) {
    if (!it->second.credentials.empty()) users.push_back(it->second);
  }
  if (Audit* const audit = context.security.audit) {
    audit->Record(caller, {.action = "export_password_hashes",
                           .resource = "user",
                           .detail = Cat("users: ", users.size()),
                           .outcome = allowed});
  }
  if (!allowed.ok()) return allowed;
  return users;
}

void ImportPasswordHashes(const ServiceContext& context, const Caller& caller,
                          const std::vector<metadata::User>& users,
                          metadata::CommandOptions options, Reply<std::vector<std::string>> reply) {
  const auto image = ImageFor(context, caller, Operation::kAlter);
  if (!image.ok()) return reply(image.status());
  const metadata::SecurityState::Users& stored = *(*image)->security()->users;
  UpdateSecurityCommand command;
  std::vector<std::string> changed;
  for (const metadata::User& user : users) {
    const auto before = stored.find(user.name);
    if (before != stored.end() && before->second.credentials == user.credentials) continue;
    changed.push_back(user.name);
    // One change for each hash, since the last that is set becomes the newest.
    const bool is_sha256 = user.newest_hash == ScramHash::kSha256;
    for (ScramHash hash : {is_sha256 ? ScramHash::kSha512 : ScramHash::kSha256, user.newest_hash}) {
      const auto credential = user.credentials.find(hash);
      auto& set = command.users.emplace_back(metadata::UserChange{user.name}).credentials[hash];
      if (credential != user.credentials.end()) set = credential->second;
    }
  }
  if (changed.empty()) return reply(std::move(changed));
  SubmitSecurity(context, caller, std::move(command), std::move(options),
                 [names = std::move(changed),
                  reply = std::move(reply)](const absl::StatusOr<SecurityAnswer>& answer) mutable {
                   if (!answer.ok()) return reply(answer.status());
                   reply(std::move(names));
                 });
}

absl::StatusOr<std::vector<metadata::Acl>> ListAcls(const ServiceContext& context,
                                                    const Caller& caller,
                                                    const metadata::Acl& filter) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto image, ImageFor(context, caller, Operation::kDescribe));
  CATAMARAN_RETURN_IF_ERROR(metadata::CheckAclFilter(filter));
  std::vector<metadata::Acl> acls;
  metadata::ForEachMatch(*image->security()->acls, filter,
                         [&acls](const metadata::Acl& acl) { acls.push_back(acl); });
  return acls;
}

void CreateAcls(const ServiceContext& context, const Caller& caller,
                std::vector<metadata::Acl> acls, metadata::CommandOptions options,
                Reply<SecurityAnswer> reply) {
  // A network is stored in one form. An address stays as it is, since Kafka's tools use Java's.
  for (metadata::Acl& acl : acls) {
    const std::optional<IpNetwork> network = IpNetwork::Parse(acl.host);
    if (network.has_value() && metadata::NamesNetwork(acl)) acl.host = network->ToString();
  }
  ChangeSecurity(context, caller, Operation::kAlter, {.add_acls = std::move(acls)},
                 std::move(options), std::move(reply));
}

void DeleteAcls(const ServiceContext& context, const Caller& caller,
                std::vector<metadata::Acl> filters, metadata::CommandOptions options,
                Reply<SecurityAnswer> reply) {
  ChangeSecurity(context, caller, Operation::kAlter, {.remove_acls = std::move(filters)},
                 std::move(options), std::move(reply));
}

absl::StatusOr<AccessExplanation> CheckAccess(const ServiceContext& context, const Caller& caller,
                                              const AccessQuestion& question) {
  const Authorizer& authorizer = *context.authorizer;
  const bool is_own = (question.principal.empty() || question.principal == caller.principal) &&
                      question.groups.empty() && question.host.empty();
  CATAMARAN_RETURN_IF_ERROR(is_own
                                ? CheckAdmitted(authorizer, caller)
                                : authorizer.Authorize(caller, Operation::kDescribe, kTheCluster));
  CATAMARAN_ASSIGN_OR_RETURN(const Caller asked, AskedAbout(caller, question));
  const std::optional<Operation> operation = OperationOf(question.operation);
  const std::optional<Resource> kind = ResourceOf(question.resource);
  if (!operation || !kind || (kind != Resource::kCluster && question.name.empty())) {
    return MakeError(Reason::kInvalidArgument,
                     "Ask about one operation, such as read, and about the cluster or one topic, "
                     "group or transactional id. No call needs 'all' or 'cluster-action'.");
  }
  AccessExplanation explanation = authorizer.Explain(
      asked, *operation,
      kind == Resource::kCluster ? kTheCluster : NamedResource{*kind, question.name});
  if (!authorizer.May(caller, Operation::kDescribe, kTheCluster)) explanation.acls.clear();
  return explanation;
}

void LogOut(const ServiceContext& context, const Caller& caller, Reply<SecurityAnswer> reply) {
  const metadata::Logout logout{caller.principal, caller.expires};
  SubmitSecurity(context, caller, {.logout = logout, .now = context.clock->WallNow()}, {},
                 std::move(reply));
}

absl::StatusOr<QuotasRef> ListQuotas(const ServiceContext& context, const Caller& caller) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto image,
                             ImageFor(context, caller, Operation::kDescribeConfigs));
  return image->security()->quotas;
}

void ChangeQuotas(const ServiceContext& context, const Caller& caller,
                  std::vector<metadata::QuotaChange> changes, metadata::CommandOptions options,
                  Reply<QuotasRef> reply) {
  ChangeSecurity(context, caller, Operation::kAlterConfigs, {.quotas = std::move(changes)},
                 std::move(options),
                 ThenPart(context, &metadata::SecurityState::quotas, std::move(reply)));
}

}  // namespace catamaran::broker
