// Admin's calls about settings of the cluster and of brokers.
#include <algorithm>
#include <utility>

#include "client/driver/admin_impl.h"
#include "client/rpc/admin_convert.h"

namespace catamaran::client {
namespace {

template <class Request>
void FillChange(const ConfigChange& change, bool validate_only, Request* request) {
  request->mutable_set_configs()->insert(change.set.begin(), change.set.end());
  for (const std::string& name : change.remove) request->add_remove_configs(name);
  if (change.expected_version.has_value()) request->set_expected_version(*change.expected_version);
  request->set_validate_only(validate_only);
}

bool IsWhole(const v1::ConfigDescription& config) {
  return std::none_of(config.settings().begin(), config.settings().end(), [](const auto& setting) {
    return setting.origin() == v1::CONFIG_ORIGIN_UNSPECIFIED;
  });
}

}  // namespace

absl::StatusOr<ConfigDescription> Admin::DescribeClusterConfig() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             Call<v1::GetClusterConfigResponse>(v1::GetClusterConfigRequest()));
  return rpc::FromProto(response.config());
}

absl::StatusOr<ConfigDescription> Admin::AlterClusterConfig(const ConfigChange& change,
                                                            bool validate_only) {
  v1::UpdateClusterConfigRequest request;
  FillChange(change, validate_only, &request);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::UpdateClusterConfigResponse>(request));
  return rpc::FromProto(response.config());
}

absl::StatusOr<ConfigDescription> Admin::DescribeBrokerConfig(BrokerId broker) {
  v1::GetBrokerConfigRequest request;
  request.set_broker_id(broker.value());
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::GetBrokerConfigResponse>(request));
  if (IsWhole(response.config())) return rpc::FromProto(response.config());
  // The other values are in that broker's own configuration, which only it knows.
  CATAMARAN_ASSIGN_OR_RETURN(const BrokerDetails details, DescribeBroker(broker));
  const Duration wait =
      std::min(impl_->options().connect_timeout, impl_->options().request_timeout);
  v1::GetBrokerConfigResponse own;
  const absl::Status asked =
      impl_->InvokeAt(details.broker.address, SystemClock().Now() + wait, request, &own);
  return rpc::FromProto(asked.ok() ? own.config() : response.config());
}

absl::StatusOr<ConfigDescription> Admin::AlterBrokerConfig(BrokerId broker,
                                                           const ConfigChange& change,
                                                           bool validate_only) {
  v1::UpdateBrokerConfigRequest request;
  request.set_broker_id(broker.value());
  FillChange(change, validate_only, &request);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::UpdateBrokerConfigResponse>(request));
  return rpc::FromProto(response.config());
}

absl::StatusOr<ConfigDescription> Admin::DescribeGroupConfig(std::string_view group) {
  v1::GetGroupConfigRequest request;
  request.set_group_id(std::string(group));
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::GetGroupConfigResponse>(request));
  return rpc::FromProto(response.config());
}

absl::StatusOr<ConfigDescription> Admin::AlterGroupConfig(std::string_view group,
                                                          const ConfigChange& change,
                                                          bool validate_only) {
  v1::UpdateGroupConfigRequest request;
  request.set_group_id(std::string(group));
  FillChange(change, validate_only, &request);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::UpdateGroupConfigResponse>(request));
  return rpc::FromProto(response.config());
}

}  // namespace catamaran::client
