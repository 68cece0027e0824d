// SecurityApi: logins, users, ACLs and quotas.
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/pages.h"
#include "broker/front/api/proto_convert.h"
#include "broker/security/audit.h"
#include "broker/security/authenticator.h"
#include "broker/service/admin/security.h"
#include "broker/service/invalid_field.h"

namespace catamaran::broker {
namespace {

// The numbers are the same, but "any" is 0 here. Unknown ones become one that the checks refuse.
template <class Enum>
Enum AclEnumFromProto(int number) {
  if (number == 0) return Enum::kAny;
  return static_cast<Enum>(number > 1 && number < UINT8_MAX ? number : UINT8_MAX);
}

metadata::Acl FilterFromProto(const v1::Acl& in) {
  return {.resource = AclEnumFromProto<metadata::AclResource>(in.resource()),
          .pattern = AclEnumFromProto<metadata::AclPattern>(in.pattern()),
          .name = in.name(),
          .principal = in.principal(),
          .host = in.host(),
          .operation = AclEnumFromProto<metadata::AclOperation>(in.operation()),
          .effect = AclEnumFromProto<metadata::AclEffect>(in.effect())};
}

metadata::Acl AclFromProto(const v1::Acl& in) {
  metadata::Acl acl = FilterFromProto(in);
  if (acl.pattern == metadata::AclPattern::kAny) acl.pattern = metadata::AclPattern::kLiteral;
  if (acl.effect == metadata::AclEffect::kAny) acl.effect = metadata::AclEffect::kAllow;
  if (acl.host.empty()) acl.host = metadata::kWildcard;
  if (acl.resource == metadata::AclResource::kCluster && acl.name.empty()) {
    acl.name = metadata::kClusterResourceName;
  }
  return acl;
}

void AclsToProto(const std::vector<metadata::Acl>& acls,
                 google::protobuf::RepeatedPtrField<v1::Acl>* all) {
  for (const metadata::Acl& acl : acls) {
    v1::Acl* out = all->Add();
    out->set_resource(static_cast<v1::AclResource>(acl.resource));
    out->set_pattern(static_cast<v1::AclPattern>(acl.pattern));
    out->set_name(acl.name);
    out->set_principal(acl.principal);
    out->set_host(acl.host);
    out->set_operation(static_cast<v1::AclOperation>(acl.operation));
    out->set_effect(static_cast<v1::AclEffect>(acl.effect));
  }
}

void UserToProto(const metadata::User& user, v1::User* out) {
  out->set_name(user.name);
  for (const std::string& group : user.groups) out->add_groups(group);
  for (const auto& [hash, credential] : user.credentials) {
    out->add_mechanisms(metadata::MechanismName(hash));
  }
}

void HashesToProto(const metadata::User& user, v1::UserPasswordHashes* out) {
  out->set_name(user.name);
  for (const bool is_newest : {false, true}) {
    for (const auto& [hash, credential] : user.credentials) {
      if ((hash == user.newest_hash) != is_newest) continue;
      v1::PasswordHash* const each = out->add_hashes();
      each->set_mechanism(metadata::MechanismName(hash));
      each->set_iterations(credential.iterations);
      each->set_salt(credential.salt);
      each->set_stored_key(credential.stored_key);
      each->set_server_key(credential.server_key);
    }
  }
}

absl::StatusOr<metadata::User> HashesFromProto(const v1::UserPasswordHashes& in) {
  using metadata::ScramHash;
  metadata::User user{.name = in.name()};
  bool is_valid = !in.hashes().empty();
  for (const v1::PasswordHash& each : in.hashes()) {
    const bool is_sha256 = each.mechanism() == metadata::MechanismName(ScramHash::kSha256);
    user.newest_hash = is_sha256 ? ScramHash::kSha256 : ScramHash::kSha512;
    is_valid &= each.mechanism() == metadata::MechanismName(user.newest_hash) &&
                !user.credentials.contains(user.newest_hash);
    user.credentials[user.newest_hash] = {each.iterations(), each.salt(), each.stored_key(),
                                          each.server_key()};
  }
  if (is_valid) return user;
  return InvalidField("hashes", "must have one for SCRAM-SHA-256, one for SCRAM-SHA-512, or both.");
}

void QuotaToProto(const metadata::QuotaEntity& entity, const metadata::QuotaLimits& limits,
                  v1::Quota* out) {
  if (entity.user) out->mutable_entity()->set_user(*entity.user);
  if (entity.client_id) out->mutable_entity()->set_client_id(*entity.client_id);
  for (const auto& [kind, limit] : limits) {
    (*out->mutable_limits())[metadata::kQuotaNames[static_cast<size_t>(kind)]] = limit;
  }
}

absl::StatusOr<metadata::QuotaChange> QuotaFromProto(const v1::UpdateQuotaRequest& request) {
  metadata::QuotaChange change;
  if (request.entity().has_user()) change.entity.user = request.entity().user();
  if (request.entity().has_client_id()) change.entity.client_id = request.entity().client_id();
  for (const auto& [name, limit] : request.set()) {
    CATAMARAN_ASSIGN_OR_RETURN(const metadata::QuotaKind kind, metadata::QuotaKindNamed(name));
    change.limits[kind] = limit;
  }
  for (const std::string& name : request.remove()) {
    CATAMARAN_ASSIGN_OR_RETURN(const metadata::QuotaKind kind, metadata::QuotaKindNamed(name));
    if (change.limits[kind].has_value()) {
      return InvalidField("remove", Cat("has '", name, "', which is also set. Do only one."));
    }
  }
  return change;
}

}  // namespace

void SecurityApi::Login(const CallContext& call, v1::LoginRequest, Reply<v1::LoginResponse> reply) {
  const absl::StatusOr<std::set<std::string>> groups = OwnGroups(*context_, call.caller);
  if (!groups.ok()) return reply(groups.status());
  v1::LoginResponse response;
  response.set_principal(call.caller.principal);
  for (const std::string& group : *groups) response.add_groups(group);
  const Authenticator* const authenticator = context_->security.authenticator;
  if (const auto token = authenticator ? authenticator->IssueToken(call.caller) : std::nullopt) {
    response.set_token(token->text);
    response.set_expires_at_ms(token->expires.value());
    if (Audit* const audit = context_->security.audit) {
      audit->Record(call.caller, {.action = "login", .detail = "got a token"});
    }
  }
  reply(std::move(response));
}

void SecurityApi::ListUsers(const CallContext& call, v1::ListUsersRequest,
                            Reply<v1::ListUsersResponse> reply) {
  const absl::StatusOr<UsersRef> users = broker::ListUsers(*context_, call.caller);
  if (!users.ok()) return reply(users.status());
  v1::ListUsersResponse response;
  for (const auto& [name, user] : **users) UserToProto(user, response.add_users());
  reply(std::move(response));
}

void SecurityApi::UpdateUser(const CallContext& call, v1::UpdateUserRequest request,
                             Reply<v1::UpdateUserResponse> reply) {
  if (!v1::UserExpectation_IsValid(request.expectation())) {
    return reply(InvalidField("expectation", "has a value that this version doesn't know."));
  }
  metadata::UserChange change{
      .name = request.name(),
      .expect = static_cast<metadata::UserChange::Expect>(request.expectation()),
      .add_groups = {request.add_groups().begin(), request.add_groups().end()},
      .remove_groups = {request.remove_groups().begin(), request.remove_groups().end()}};
  const auto fill = [name = request.name()](const UsersRef& users, v1::UpdateUserResponse* out) {
    const auto user = users->find(name);  // gone if the change has left it with nothing
    UserToProto(user == users->end() ? metadata::User{.name = name} : user->second,
                out->mutable_user());
  };
  Reply<UsersRef> done = Translating<UsersRef>(std::move(reply), fill);
  const metadata::CommandOptions options{.request_id = request.request_id(),
                                         .caller_deadline = call.deadline};
  if (!request.has_password()) {
    return ChangeUsers(*context_, call.caller, {std::move(change)}, options, std::move(done));
  }
  ChangeUserWithPassword(*context_, call.caller, std::move(change),
                         std::move(*request.mutable_password()), options, std::move(done));
}

void SecurityApi::DeleteUser(const CallContext& call, v1::DeleteUserRequest request,
                             Reply<v1::DeleteUserResponse> reply) {
  const metadata::UserChange change{
      .name = request.name(), .expect = metadata::UserChange::Expect::kExisting, .remove = true};
  ChangeUsers(*context_, call.caller, {change},
              {.request_id = request.request_id(), .caller_deadline = call.deadline},
              Translating<UsersRef>(std::move(reply), [](const UsersRef&, auto*) {}));
}

void SecurityApi::ExportPasswordHashes(const CallContext& call,
                                       v1::ExportPasswordHashesRequest request,
                                       Reply<v1::ExportPasswordHashesResponse> reply) {
  const std::string& token = request.page_token();
  if (!token.empty() && token[0] != 'a') return reply(InvalidPageToken());
  const auto users =
      broker::ExportPasswordHashes(*context_, call.caller, token.empty() ? token : token.substr(1));
  if (!users.ok()) return reply(users.status());
  v1::ExportPasswordHashesResponse response;
  for (const metadata::User& user : *users) HashesToProto(user, response.add_users());
  if (users->size() == kHashedUsersPerCallMax) {
    response.set_next_page_token(PageTokenAfter(users->back().name));
  }
  reply(std::move(response));
}

void SecurityApi::ImportPasswordHashes(const CallContext& call,
                                       v1::ImportPasswordHashesRequest request,
                                       Reply<v1::ImportPasswordHashesResponse> reply) {
  if (static_cast<size_t>(request.users_size()) > kHashedUsersPerCallMax) {
    return reply(InvalidField("users", Cat("can have at most ", kHashedUsersPerCallMax, ".")));
  }
  std::vector<metadata::User> users;
  for (const v1::UserPasswordHashes& each : request.users()) {
    absl::StatusOr<metadata::User> user = HashesFromProto(each);
    if (!user.ok()) return reply(user.status());
    users.push_back(*std::move(user));
  }
  const auto fill = [](const std::vector<std::string>& names,
                       v1::ImportPasswordHashesResponse* out) {
    for (const std::string& name : names) out->add_changed(name);
  };
  broker::ImportPasswordHashes(
      *context_, call.caller, users,
      {.validate_only = request.validate_only(), .caller_deadline = call.deadline},
      Translating<std::vector<std::string>>(std::move(reply), fill));
}

void SecurityApi::ListAcls(const CallContext& call, v1::ListAclsRequest request,
                           Reply<v1::ListAclsResponse> reply) {
  // A long list takes a while.
  context_->RunOnPool([context = context_, caller = call.caller,
                       filter = FilterFromProto(request.filter()),
                       reply = std::move(reply)]() mutable {
    const auto acls = broker::ListAcls(*context, caller, filter);
    if (!acls.ok()) return reply(acls.status());
    v1::ListAclsResponse response;
    AclsToProto(*acls, response.mutable_acls());
    reply(std::move(response));
  });
}

void SecurityApi::CreateAcls(const CallContext& call, v1::CreateAclsRequest request,
                             Reply<v1::CreateAclsResponse> reply) {
  std::vector<metadata::Acl> acls;
  for (const v1::Acl& acl : request.acls()) acls.push_back(AclFromProto(acl));
  const auto fill = [](const metadata::SecurityAnswer& answer, v1::CreateAclsResponse* out) {
    out->set_created(answer.acls_added);
  };
  broker::CreateAcls(*context_, call.caller, std::move(acls), {.caller_deadline = call.deadline},
                     Translating<metadata::SecurityAnswer>(std::move(reply), fill));
}

void SecurityApi::DeleteAcls(const CallContext& call, v1::DeleteAclsRequest request,
                             Reply<v1::DeleteAclsResponse> reply) {
  std::vector<metadata::Acl> filters;
  for (const v1::Acl& filter : request.filters()) filters.push_back(FilterFromProto(filter));
  const auto fill = [](const metadata::SecurityAnswer& answer, v1::DeleteAclsResponse* out) {
    AclsToProto(answer.acls_removed, out->mutable_acls());
  };
  broker::DeleteAcls(*context_, call.caller, std::move(filters), {.caller_deadline = call.deadline},
                     Translating<metadata::SecurityAnswer>(std::move(reply), fill));
}

void SecurityApi::CheckAccess(const CallContext& call, v1::CheckAccessRequest request,
                              Reply<v1::CheckAccessResponse> reply) {
  const absl::StatusOr<AccessExplanation> explanation = broker::CheckAccess(
      *context_, call.caller,
      {.principal = request.principal(),
       .groups = {request.groups().begin(), request.groups().end()},
       .host = request.host(),
       .operation = AclEnumFromProto<metadata::AclOperation>(request.operation()),
       .resource = AclEnumFromProto<metadata::AclResource>(request.resource()),
       .name = request.name()});
  if (!explanation.ok()) return reply(explanation.status());
  v1::CheckAccessResponse response;
  response.set_allowed(explanation->allowed);
  response.set_explanation(explanation->text);
  response.set_enforced(explanation->enforced);
  AclsToProto(explanation->acls, response.mutable_acls());
  reply(std::move(response));
}

void SecurityApi::ListQuotas(const CallContext& call, v1::ListQuotasRequest,
                             Reply<v1::ListQuotasResponse> reply) {
  const absl::StatusOr<QuotasRef> quotas = broker::ListQuotas(*context_, call.caller);
  if (!quotas.ok()) return reply(quotas.status());
  v1::ListQuotasResponse response;
  for (const auto& [entity, limits] : **quotas) QuotaToProto(entity, limits, response.add_quotas());
  reply(std::move(response));
}

void SecurityApi::UpdateQuota(const CallContext& call, v1::UpdateQuotaRequest request,
                              Reply<v1::UpdateQuotaResponse> reply) {
  const absl::StatusOr<metadata::QuotaChange> change = QuotaFromProto(request);
  if (!change.ok()) return reply(change.status());
  const auto fill = [entity = change->entity](const QuotasRef& all, v1::UpdateQuotaResponse* out) {
    const auto found = all->find(entity);
    QuotaToProto(entity, found == all->end() ? metadata::QuotaLimits() : found->second,
                 out->mutable_quota());
  };
  ChangeQuotas(*context_, call.caller, {*change}, {.caller_deadline = call.deadline},
               Translating<QuotasRef>(std::move(reply), fill));
}

}  // namespace catamaran::broker
