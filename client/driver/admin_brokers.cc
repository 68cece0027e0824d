// Admin's calls about brokers, leaders and the cluster's health.
#include <utility>

#include "client/driver/admin_impl.h"
#include "client/rpc/admin_convert.h"

namespace catamaran::client {
namespace {

template <class Request>
Request ForBroker(BrokerId broker, std::optional<int64_t> broker_epoch, bool validate_only) {
  Request request;
  request.set_broker_id(broker.value());
  if (broker_epoch.has_value()) request.set_broker_epoch(*broker_epoch);
  request.set_validate_only(validate_only);
  return request;
}

}  // namespace

absl::StatusOr<std::vector<BrokerDetails>> Admin::ListBrokers() {
  std::vector<BrokerDetails> brokers;
  v1::ListBrokersRequest request;
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::ListBrokersResponse>(request));
    for (const v1::BrokerDescription& broker : response.brokers()) {
      brokers.push_back(rpc::FromProto(broker));
    }
    request.set_page_token(response.next_page_token());
  } while (!request.page_token().empty());
  return brokers;
}

absl::StatusOr<BrokerDetails> Admin::DescribeBroker(BrokerId broker) {
  v1::DescribeBrokerRequest request;
  request.set_broker_id(broker.value());
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::DescribeBrokerResponse>(request));
  return rpc::FromProto(response.broker());
}

absl::StatusOr<BrokerChange> Admin::DrainBroker(BrokerId broker,
                                                std::optional<int64_t> broker_epoch,
                                                bool validate_only) {
  const auto request = ForBroker<v1::DrainBrokerRequest>(broker, broker_epoch, validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(
      const auto response,
      impl_->Invoke<v1::DrainBrokerResponse>(Impl::RepeatOf(broker_epoch.has_value()), request));
  return BrokerChange{response.changed(), rpc::FromProto(response.broker())};
}

absl::StatusOr<BrokerChange> Admin::UndrainBroker(BrokerId broker,
                                                  std::optional<int64_t> broker_epoch,
                                                  bool validate_only) {
  const auto request = ForBroker<v1::UndrainBrokerRequest>(broker, broker_epoch, validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(
      const auto response,
      impl_->Invoke<v1::UndrainBrokerResponse>(Impl::RepeatOf(broker_epoch.has_value()), request));
  return BrokerChange{response.changed(), rpc::FromProto(response.broker())};
}

absl::StatusOr<RestartCheck> Admin::CheckRestart(BrokerId broker, RestartMoment moment) {
  v1::CheckRestartRequest request;
  request.set_broker_id(broker.value());
  request.set_moment(moment == RestartMoment::kAfter ? v1::RESTART_MOMENT_AFTER
                                                     : v1::RESTART_MOMENT_BEFORE);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::CheckRestartResponse>(request));
  return rpc::FromProto(response);
}

absl::StatusOr<BrokerClock> Admin::DescribeClock(BrokerId broker) {
  v1::DescribeClockRequest request;
  request.set_broker_id(broker.value());
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::DescribeClockResponse>(request));
  return rpc::FromProto(response.clock());
}

absl::StatusOr<ClockConfirmation> Admin::ConfirmClock(BrokerId broker, bool validate_only) {
  v1::ConfirmClockRequest request;
  request.set_broker_id(broker.value());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::ConfirmClockResponse>(request));
  return ClockConfirmation{response.changed(), rpc::FromProto(response.clock())};
}

absl::StatusOr<HealthReport> Admin::CheckHealth() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             Call<v1::GetClusterHealthResponse>(v1::GetClusterHealthRequest()));
  return rpc::FromProto(response);
}

absl::StatusOr<std::vector<CheckResult>> Admin::DiagnoseCluster() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             Call<v1::DiagnoseClusterResponse>(v1::DiagnoseClusterRequest()));
  std::vector<CheckResult> results;
  for (const v1::CheckResult& result : response.results()) {
    const CheckLevel level = v1::CheckLevel_IsValid(result.level())
                                 ? static_cast<CheckLevel>(result.level())
                                 : CheckLevel::kUnknown;
    results.push_back({result.check(), result.subject(), level, result.found(), result.advice()});
  }
  return results;
}

absl::StatusOr<ElectionResult> Admin::ElectLeaders(const Election& election, bool validate_only) {
  v1::ElectLeadersRequest request;
  request.set_topic(election.topic);
  request.set_all_topics(election.topic.empty());
  for (PartitionIndex index : election.partitions) request.add_partitions(index.value());
  request.set_election_type(election.unclean ? v1::ELECTION_TYPE_UNCLEAN
                                             : v1::ELECTION_TYPE_PREFERRED);
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::ElectLeadersResponse>(request));
  return ElectionResult{response.changed_count(), response.leaderless_count()};
}

absl::StatusOr<FeatureLevelChange> Admin::FinalizeUpgrade(int32_t feature_level,
                                                          bool validate_only) {
  v1::FinalizeUpgradeRequest request;
  request.set_feature_level(feature_level);
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::FinalizeUpgradeResponse>(request));
  return FeatureLevelChange{response.feature_level(), response.previous_feature_level()};
}

}  // namespace catamaran::client
