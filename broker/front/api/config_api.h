// ConfigService without gRPC: settings that take effect without a restart.
#pragma once

#include "broker/front/api/api_context.h"
#include "catamaran/v1/config_service.pb.h"

namespace catamaran::broker {

// Thread-safe. `context` must outlive it and the calls.
class ConfigApi {
 public:
  explicit ConfigApi(const ApiContext* context) : context_(context) {}

  void GetClusterConfig(const CallContext& call, v1::GetClusterConfigRequest request,
                        Reply<v1::GetClusterConfigResponse> reply);
  void UpdateClusterConfig(const CallContext& call, v1::UpdateClusterConfigRequest request,
                           Reply<v1::UpdateClusterConfigResponse> reply);
  void GetBrokerConfig(const CallContext& call, v1::GetBrokerConfigRequest request,
                       Reply<v1::GetBrokerConfigResponse> reply);
  void UpdateBrokerConfig(const CallContext& call, v1::UpdateBrokerConfigRequest request,
                          Reply<v1::UpdateBrokerConfigResponse> reply);
  void GetGroupConfig(const CallContext& call, v1::GetGroupConfigRequest request,
                      Reply<v1::GetGroupConfigResponse> reply);
  void UpdateGroupConfig(const CallContext& call, v1::UpdateGroupConfigRequest request,
                         Reply<v1::UpdateGroupConfigResponse> reply);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
