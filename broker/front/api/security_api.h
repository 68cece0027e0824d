// SecurityService without gRPC: logins, users, ACLs and quotas.
#pragma once

#include "broker/front/api/api_context.h"
#include "catamaran/v1/security_service.pb.h"

namespace catamaran::broker {

// Thread-safe. `context` must outlive it and the calls.
class SecurityApi {
 public:
  explicit SecurityApi(const ApiContext* context) : context_(context) {}

  void Login(const CallContext& call, v1::LoginRequest request, Reply<v1::LoginResponse> reply);
  void ListUsers(const CallContext& call, v1::ListUsersRequest request,
                 Reply<v1::ListUsersResponse> reply);
  void UpdateUser(const CallContext& call, v1::UpdateUserRequest request,
                  Reply<v1::UpdateUserResponse> reply);
  void DeleteUser(const CallContext& call, v1::DeleteUserRequest request,
                  Reply<v1::DeleteUserResponse> reply);
  void ListAcls(const CallContext& call, v1::ListAclsRequest request,
                Reply<v1::ListAclsResponse> reply);
  void CreateAcls(const CallContext& call, v1::CreateAclsRequest request,
                  Reply<v1::CreateAclsResponse> reply);
  void DeleteAcls(const CallContext& call, v1::DeleteAclsRequest request,
                  Reply<v1::DeleteAclsResponse> reply);
  void CheckAccess(const CallContext& call, v1::CheckAccessRequest request,
                   Reply<v1::CheckAccessResponse> reply);
  void ListQuotas(const CallContext& call, v1::ListQuotasRequest request,
                  Reply<v1::ListQuotasResponse> reply);
  void UpdateQuota(const CallContext& call, v1::UpdateQuotaRequest request,
                   Reply<v1::UpdateQuotaResponse> reply);
  void ListBudgets(const CallContext& call, v1::ListBudgetsRequest request,
                   Reply<v1::ListBudgetsResponse> reply);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
