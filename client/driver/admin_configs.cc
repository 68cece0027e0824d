// Admin's calls about settings of the cluster and of brokers.
#include <algorithm>
#include <utility>

#include "catamaran/v1/config_service.grpc.pb.h"
#include "client/driver/admin_impl.h"
#include "client/rpc/admin_convert.h"

namespace catamaran::client {
namespace {

template <class Request>
void FillChange(const ConfigChange& change, std::string request_id, bool validate_only,
                Request* request) {
  request->mutable_set_configs()->insert(change.set.begin(), change.set.end());
  for (const std::string& name : change.remove) request->add_remove_configs(name);
  if (change.expected_version.has_value()) request->set_expected_version(*change.expected_version);
  request->set_request_id(std::move(request_id));
  request->set_validate_only(validate_only);
}

bool IsWhole(const v1::ConfigDescription& config) {
  return std::none_of(config.settings().begin(), config.settings().end(), [](const auto& setting) {
    return setting.origin() == v1::CONFIG_ORIGIN_UNSPECIFIED;
  });
}

}  // namespace

absl::StatusOr<ConfigDescription> Admin::DescribeClusterConfig() {
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::GetClusterConfigResponse response,
      impl_->Invoke<v1::GetClusterConfigResponse>(
          Impl::Repeat::kRead, [](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.configs->GetClusterConfig(context, v1::GetClusterConfigRequest(), out);
          }));
  return rpc::FromProto(response.config());
}

absl::StatusOr<ConfigDescription> Admin::AlterClusterConfig(const ConfigChange& change,
                                                            bool validate_only) {
  v1::UpdateClusterConfigRequest request;
  FillChange(change, impl_->NewRequestId(), validate_only, &request);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::UpdateClusterConfigResponse response,
      impl_->Invoke<v1::UpdateClusterConfigResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.configs->UpdateClusterConfig(context, request, out);
          }));
  return rpc::FromProto(response.config());
}

absl::StatusOr<ConfigDescription> Admin::DescribeBrokerConfig(BrokerId broker) {
  v1::GetBrokerConfigRequest request;
  request.set_broker_id(broker.value());
  const auto get = [&](Impl::Peer& peer, grpc::ClientContext* context,
                       v1::GetBrokerConfigResponse* out) {
    return peer.configs->GetBrokerConfig(context, request, out);
  };
  CATAMARAN_ASSIGN_OR_RETURN(v1::GetBrokerConfigResponse response,
                             impl_->Invoke<v1::GetBrokerConfigResponse>(Impl::Repeat::kRead, get));
  if (IsWhole(response.config())) return rpc::FromProto(response.config());
  // The other values are in that broker's own configuration, which only it knows.
  CATAMARAN_ASSIGN_OR_RETURN(const BrokerDetails details, DescribeBroker(broker));
  const Duration wait =
      std::min(impl_->options().connect_timeout, impl_->options().request_timeout);
  absl::StatusOr<v1::GetBrokerConfigResponse> own = impl_->InvokeAt<v1::GetBrokerConfigResponse>(
      details.broker.address, SystemClock().Now() + wait, get);
  return rpc::FromProto(own.ok() ? own->config() : response.config());
}

absl::StatusOr<ConfigDescription> Admin::AlterBrokerConfig(BrokerId broker,
                                                           const ConfigChange& change,
                                                           bool validate_only) {
  v1::UpdateBrokerConfigRequest request;
  request.set_broker_id(broker.value());
  FillChange(change, impl_->NewRequestId(), validate_only, &request);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::UpdateBrokerConfigResponse response,
      impl_->Invoke<v1::UpdateBrokerConfigResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.configs->UpdateBrokerConfig(context, request, out);
          }));
  return rpc::FromProto(response.config());
}

absl::StatusOr<ConfigDescription> Admin::DescribeGroupConfig(std::string_view group) {
  v1::GetGroupConfigRequest request;
  request.set_group_id(std::string(group));
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::GetGroupConfigResponse response,
      impl_->Invoke<v1::GetGroupConfigResponse>(
          Impl::Repeat::kRead, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.configs->GetGroupConfig(context, request, out);
          }));
  return rpc::FromProto(response.config());
}

absl::StatusOr<ConfigDescription> Admin::AlterGroupConfig(std::string_view group,
                                                          const ConfigChange& change,
                                                          bool validate_only) {
  v1::UpdateGroupConfigRequest request;
  request.set_group_id(std::string(group));
  FillChange(change, impl_->NewRequestId(), validate_only, &request);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::UpdateGroupConfigResponse response,
      impl_->Invoke<v1::UpdateGroupConfigResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.configs->UpdateGroupConfig(context, request, out);
          }));
  return rpc::FromProto(response.config());
}

}  // namespace catamaran::client
