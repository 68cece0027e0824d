// Admin's calls about logins, users, permissions and quotas.
#include <string>
#include <utility>

#include "client/driver/admin_impl.h"

namespace catamaran::client {
namespace {

static_assert(int{v1::ACL_RESOURCE_TRANSACTIONAL_ID} == int(AclResource::kTransactionalId));
static_assert(int{v1::ACL_PATTERN_PREFIXED} == int(AclPattern::kPrefixed));
static_assert(int{v1::ACL_EFFECT_ALLOW} == int(AclEffect::kAllow));
static_assert(int{v1::ACL_OPERATION_IDEMPOTENT_WRITE} == int(AclOperation::kIdempotentWrite));

void FillAcl(const Acl& acl, v1::Acl* out) {
  out->set_principal(acl.principal);
  out->set_operation(static_cast<v1::AclOperation>(acl.operation));
  out->set_resource(static_cast<v1::AclResource>(acl.resource));
  out->set_name(acl.name);
  out->set_pattern(static_cast<v1::AclPattern>(acl.pattern));
  out->set_effect(static_cast<v1::AclEffect>(acl.effect));
  out->set_host(acl.host);
}

template <class Response>
std::vector<Acl> AclsIn(const Response& response) {
  std::vector<Acl> acls;
  for (const v1::Acl& acl : response.acls()) {
    acls.push_back({acl.principal(), static_cast<AclOperation>(acl.operation()),
                    static_cast<AclResource>(acl.resource()), acl.name(),
                    static_cast<AclPattern>(acl.pattern()), static_cast<AclEffect>(acl.effect()),
                    acl.host()});
  }
  return acls;
}

User UserFrom(const v1::User& user) {
  return {user.name(),
          {user.groups().begin(), user.groups().end()},
          {user.mechanisms().begin(), user.mechanisms().end()}};
}

v1::UpdateUserRequest UserRequest(const UserChange& change, v1::UserExpectation expectation) {
  v1::UpdateUserRequest request;
  request.set_name(change.name);
  if (change.password.has_value()) request.set_password(*change.password);
  for (const std::string& group : change.add_groups) request.add_add_groups(group);
  for (const std::string& group : change.remove_groups) request.add_remove_groups(group);
  request.set_expectation(expectation);
  return request;
}

Quota QuotaFrom(const v1::Quota& from) {
  Quota quota{{}, {from.limits().begin(), from.limits().end()}};
  if (from.entity().has_user()) quota.entity.user = from.entity().user();
  if (from.entity().has_client_id()) quota.entity.client_id = from.entity().client_id();
  return quota;
}

}  // namespace

absl::StatusOr<Identity> Admin::Login() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::LoginResponse>(v1::LoginRequest()));
  Identity identity{response.principal(),
                    {response.groups().begin(), response.groups().end()},
                    response.token(),
                    {}};
  if (response.expires_at_ms() != 0) identity.token_expires = TimestampMs(response.expires_at_ms());
  return identity;
}

absl::StatusOr<std::vector<User>> Admin::ListUsers() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             Call<v1::ListUsersResponse>(v1::ListUsersRequest()));
  std::vector<User> users;
  for (const v1::User& user : response.users()) users.push_back(UserFrom(user));
  return users;
}

absl::StatusOr<User> Admin::CreateUser(const UserChange& user) {
  const auto request = UserRequest(user, v1::USER_EXPECTATION_NEW);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::UpdateUserResponse>(request));
  return UserFrom(response.user());
}

absl::StatusOr<User> Admin::AlterUser(const UserChange& change) {
  const auto request = UserRequest(change, v1::USER_EXPECTATION_EXISTING);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::UpdateUserResponse>(request));
  return UserFrom(response.user());
}

absl::Status Admin::DeleteUser(std::string_view name) {
  v1::DeleteUserRequest request;
  request.set_name(std::string(name));
  return Call<v1::DeleteUserResponse>(request).status();
}

absl::StatusOr<std::vector<Acl>> Admin::ListAcls(const Acl& filter) {
  v1::ListAclsRequest request;
  FillAcl(filter, request.mutable_filter());
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::ListAclsResponse>(request));
  return AclsIn(response);
}

absl::StatusOr<int32_t> Admin::CreateAcls(const std::vector<Acl>& acls) {
  v1::CreateAclsRequest request;
  for (const Acl& acl : acls) FillAcl(acl, request.add_acls());
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::CreateAclsResponse>(request));
  return response.created();
}

absl::StatusOr<std::vector<Acl>> Admin::DeleteAcls(const std::vector<Acl>& filters) {
  v1::DeleteAclsRequest request;
  for (const Acl& filter : filters) FillAcl(filter, request.add_filters());
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::DeleteAclsResponse>(request));
  return AclsIn(response);
}

absl::StatusOr<AccessAnswer> Admin::CheckAccess(const AccessQuestion& question) {
  v1::CheckAccessRequest request;
  request.set_principal(question.principal);
  request.set_operation(static_cast<v1::AclOperation>(question.operation));
  request.set_resource(static_cast<v1::AclResource>(question.resource));
  request.set_name(question.name);
  for (const std::string& group : question.groups) request.add_groups(group);
  request.set_host(question.host);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::CheckAccessResponse>(request));
  return AccessAnswer{response.allowed(), response.explanation(), AclsIn(response),
                      response.enforced()};
}

absl::StatusOr<std::vector<Quota>> Admin::ListQuotas() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             Call<v1::ListQuotasResponse>(v1::ListQuotasRequest()));
  std::vector<Quota> quotas;
  for (const v1::Quota& quota : response.quotas()) quotas.push_back(QuotaFrom(quota));
  return quotas;
}

absl::StatusOr<BudgetList> Admin::ListBudgets(std::string_view principal) {
  v1::ListBudgetsRequest request;
  request.set_principal(std::string(principal));
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::ListBudgetsResponse>(request));
  BudgetList list;
  for (const v1::Budget& each : response.budgets()) {
    list.budgets.push_back(
        {each.principal(), each.kind(), each.used(), each.limit(), BrokerId(each.broker_id())});
  }
  if (response.has_incomplete()) list.incomplete = rpc::FromProtoError(response.incomplete());
  return list;
}

absl::StatusOr<Quota> Admin::AlterQuota(const QuotaEntity& entity, const QuotaLimits& set,
                                        const std::vector<std::string>& remove) {
  v1::UpdateQuotaRequest request;
  if (entity.user.has_value()) request.mutable_entity()->set_user(*entity.user);
  if (entity.client_id.has_value()) request.mutable_entity()->set_client_id(*entity.client_id);
  request.mutable_set()->insert(set.begin(), set.end());
  for (const std::string& name : remove) request.add_remove(name);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::UpdateQuotaResponse>(request));
  return QuotaFrom(response.quota());
}

}  // namespace catamaran::client
