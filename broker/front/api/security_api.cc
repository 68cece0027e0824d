#include "broker/front/api/security_api.h"

#include "base/error.h"

namespace catamaran::broker {

void SecurityApi::Login(const CallContext&, v1::LoginRequest, Reply<v1::LoginResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}
void SecurityApi::ListUsers(const CallContext&, v1::ListUsersRequest,
                            Reply<v1::ListUsersResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}
void SecurityApi::UpdateUser(const CallContext&, v1::UpdateUserRequest,
                             Reply<v1::UpdateUserResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}
void SecurityApi::DeleteUser(const CallContext&, v1::DeleteUserRequest,
                             Reply<v1::DeleteUserResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}
void SecurityApi::ListAcls(const CallContext&, v1::ListAclsRequest,
                           Reply<v1::ListAclsResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}
void SecurityApi::CreateAcls(const CallContext&, v1::CreateAclsRequest,
                             Reply<v1::CreateAclsResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}
void SecurityApi::DeleteAcls(const CallContext&, v1::DeleteAclsRequest,
                             Reply<v1::DeleteAclsResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}
void SecurityApi::CheckAccess(const CallContext&, v1::CheckAccessRequest,
                              Reply<v1::CheckAccessResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}
void SecurityApi::ListQuotas(const CallContext&, v1::ListQuotasRequest,
                             Reply<v1::ListQuotasResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}
void SecurityApi::UpdateQuota(const CallContext&, v1::UpdateQuotaRequest,
                              Reply<v1::UpdateQuotaResponse> reply) {
  reply(MakeError(Reason::kNotSupported, context_->version));
}

}  // namespace catamaran::broker
