// ConfigService without gRPC: settings that take effect without a restart.
#pragma once

#include <utility>

#include "base/ids.h"
#include "broker/service/call.h"
#include "catamaran/v1/config_service.pb.h"
#include "metadata/image/config_values.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

// Thread-safe; keeps no state of its own. `service` must outlive it and the calls. Replies come on
// the caller's thread or on the metadata service's executor.
class ConfigApi {
 public:
  // `own`: the non-default values in the configuration of broker `self`, under the names of
  // metadata/image/dynamic_config.h.
  ConfigApi(metadata::MetadataService* service, BrokerId self, metadata::ConfigValues own)
      : service_(service), self_(self), own_(std::move(own)) {}

  void GetClusterConfig(const CallContext& call, v1::GetClusterConfigRequest request,
                        Reply<v1::GetClusterConfigResponse> reply);
  // kInvalidConfig, kInvalidArgument, kVersionMismatch, kUnsupportedVersion, and
  // what MetadataService::Submit answers.
  void UpdateClusterConfig(const CallContext& call, v1::UpdateClusterConfigRequest request,
                           Reply<v1::UpdateClusterConfigResponse> reply);
  // kInvalidArgument, kUnknownBroker.
  void GetBrokerConfig(const CallContext& call, v1::GetBrokerConfigRequest request,
                       Reply<v1::GetBrokerConfigResponse> reply);
  // As UpdateClusterConfig, and kUnknownBroker.
  void UpdateBrokerConfig(const CallContext& call, v1::UpdateBrokerConfigRequest request,
                          Reply<v1::UpdateBrokerConfigResponse> reply);
  // kInvalidArgument.
  void GetGroupConfig(const CallContext& call, v1::GetGroupConfigRequest request,
                      Reply<v1::GetGroupConfigResponse> reply);
  // As UpdateClusterConfig, and kLimitExceeded.
  void UpdateGroupConfig(const CallContext& call, v1::UpdateGroupConfigRequest request,
                         Reply<v1::UpdateGroupConfigResponse> reply);

 private:
  // `command` says whose settings they are.
  template <class Request, class Response>
  void Update(const CallContext& call, metadata::UpdateConfigCommand command,
              const Request& request, Reply<Response> reply);
  // `broker`: kNoBroker for the cluster.
  void Describe(const metadata::DynamicConfigs& configs, BrokerId broker,
                v1::ConfigDescription* out) const;

  metadata::MetadataService* const service_;
  const BrokerId self_;
  const metadata::ConfigValues own_;
};

}  // namespace catamaran::broker
