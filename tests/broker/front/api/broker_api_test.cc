// BrokerService and what ClusterService does to the cluster, over one broker in virtual time.
#include <string>

#include "base/error.h"
#include "gmock/gmock.h"
#include "tests/broker/front/api/control_fixture.h"

namespace catamaran::broker {
namespace {

using ::testing::HasSubstr;

class BrokerApiTest : public ControlApiTest {
 protected:
  // A second broker, known and not serving.
  void RegisterSecond() {
    metadata::RegisterBrokerCommand command;
    command.broker = BrokerId(5);
    command.directory = DirectoryId{Uuid::FromRandom(6, 6)};
    command.incarnation = IncarnationId{Uuid::FromRandom(7, 7)};
    command.address = "localhost:7500";
    command.endpoints = {{"peer", "localhost:7502"}};
    command.cluster = ClusterId{Uuid::FromRandom(1, 2)};
    bool registered = false;
    service_.Submit(command, {}, [&](const absl::StatusOr<metadata::Answer>& answer) {
      EXPECT_TRUE(answer.ok()) << answer.status();
      registered = true;
    });
    ASSERT_TRUE(world_.RunUntil([&] { return registered; }, kControlPatience));
  }
  absl::StatusOr<v1::DescribeBrokerResponse> Describe(int32_t id) {
    v1::DescribeBrokerRequest request;
    request.set_broker_id(id);
    return Call(brokers_, &BrokerApi::DescribeBroker, request);
  }
  template <class Request>
  static Request For(int32_t id, bool validate_only = false) {
    Request request;
    request.set_broker_id(id);
    request.set_validate_only(validate_only);
    return request;
  }
};

TEST_F(BrokerApiTest, ABrokerAndItsPart) {
  ASSERT_TRUE(Create("cars", 3).ok());
  const auto described = Describe(1);
  ASSERT_TRUE(described.ok()) << described.status();
  const v1::BrokerDescription& broker = described->broker();
  EXPECT_EQ(broker.broker().broker_id(), 1);
  EXPECT_EQ(broker.broker().state(), v1::BROKER_STATE_RUNNING);
  EXPECT_EQ(broker.broker().rack(), "r1");
  EXPECT_EQ(broker.broker().directory_id(), Uuid::FromRandom(3, 4).ToString());
  EXPECT_EQ(broker.broker().feature_level_max(), metadata::kFeatureLevelMax);
  EXPECT_TRUE(broker.is_controller());
  EXPECT_EQ(broker.replica_count(), 3);
  EXPECT_EQ(broker.in_sync_replica_count(), 3);
  EXPECT_EQ(broker.leader_count(), 3);
  EXPECT_EQ(broker.preferred_leader_count(), 3);
  EXPECT_EQ(broker.movable_leader_count(), 0);
  EXPECT_EQ(described->revision(), service_.image()->revision().value());
}

TEST_F(BrokerApiTest, UnknownAndUnnamedBrokers) {
  EXPECT_EQ(ReasonOf(Describe(9).status()), Reason::kUnknownBroker);
  EXPECT_EQ(ReasonOf(Describe(-2).status()), Reason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Call(brokers_, &BrokerApi::DescribeBroker, {}).status()),
            Reason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Call(brokers_, &BrokerApi::DrainBroker, {}).status()),
            Reason::kInvalidArgument);
  EXPECT_EQ(
      ReasonOf(Call(brokers_, &BrokerApi::DrainBroker, For<v1::DrainBrokerRequest>(9)).status()),
      Reason::kUnknownBroker);
}

TEST_F(BrokerApiTest, PagesOfBrokers) {
  RegisterSecond();
  v1::ListBrokersRequest request;
  request.set_page_size(1);
  auto page = Call(brokers_, &BrokerApi::ListBrokers, request);
  ASSERT_TRUE(page.ok()) << page.status();
  ASSERT_EQ(page->brokers_size(), 1);
  EXPECT_EQ(page->brokers(0).broker().broker_id(), 1);
  request.set_page_token(page->next_page_token());
  page = Call(brokers_, &BrokerApi::ListBrokers, request);
  ASSERT_TRUE(page.ok()) << page.status();
  ASSERT_EQ(page->brokers_size(), 1);
  const v1::Broker& second = page->brokers(0).broker();
  EXPECT_EQ(second.broker_id(), 5);
  EXPECT_EQ(second.state(), v1::BROKER_STATE_FENCED);
  ASSERT_EQ(second.listeners_size(), 1);
  EXPECT_EQ(second.listeners(0).name(), "peer");
  EXPECT_EQ(second.listeners(0).address(), "localhost:7502");
  EXPECT_EQ(page->next_page_token(), "");

  EXPECT_EQ(Call(brokers_, &BrokerApi::ListBrokers, {})->brokers_size(), 2);
  request.set_page_token("x1");
  EXPECT_EQ(ReasonOf(Call(brokers_, &BrokerApi::ListBrokers, request).status()),
            Reason::kInvalidArgument);
  request.set_page_token("");
  request.set_page_size(-1);
  EXPECT_EQ(ReasonOf(Call(brokers_, &BrokerApi::ListBrokers, request).status()),
            Reason::kInvalidArgument);
}

TEST_F(BrokerApiTest, DrainAndUndrain) {
  auto drained = Call(brokers_, &BrokerApi::DrainBroker, For<v1::DrainBrokerRequest>(1, true));
  ASSERT_TRUE(drained.ok()) << drained.status();
  EXPECT_TRUE(drained->changed());
  EXPECT_FALSE(drained->broker().broker().draining()) << "only validated";

  v1::DrainBrokerRequest drain = For<v1::DrainBrokerRequest>(1);
  drain.set_broker_epoch(drained->broker().broker().broker_epoch());
  drained = Call(brokers_, &BrokerApi::DrainBroker, drain);
  ASSERT_TRUE(drained.ok()) << drained.status();
  EXPECT_TRUE(drained->changed());
  EXPECT_EQ(drained->broker().broker().state(), v1::BROKER_STATE_DRAINING);
  drained = Call(brokers_, &BrokerApi::DrainBroker, drain);
  ASSERT_TRUE(drained.ok()) << drained.status();
  EXPECT_FALSE(drained->changed()) << "said twice is said once";

  v1::UndrainBrokerRequest undrain = For<v1::UndrainBrokerRequest>(1);
  undrain.set_broker_epoch(drain.broker_epoch() + 1);
  const auto refused = Call(brokers_, &BrokerApi::UndrainBroker, undrain);
  EXPECT_EQ(ReasonOf(refused.status()), Reason::kVersionMismatch) << refused.status();
  undrain.clear_broker_epoch();
  const auto undrained = Call(brokers_, &BrokerApi::UndrainBroker, undrain);
  ASSERT_TRUE(undrained.ok()) << undrained.status();
  EXPECT_TRUE(undrained->changed());
  EXPECT_EQ(undrained->broker().broker().state(), v1::BROKER_STATE_RUNNING);
}

TEST_F(BrokerApiTest, Health) {
  auto health = Call(cluster_, &ClusterApi::GetClusterHealth, {});
  ASSERT_TRUE(health.ok()) << health.status();
  EXPECT_EQ(health->status(), v1::CLUSTER_HEALTH_STATUS_HEALTHY) << health->DebugString();
  EXPECT_EQ(health->controller_id(), 1);
  RegisterSecond();
  health = Call(cluster_, &ClusterApi::GetClusterHealth, {});
  EXPECT_EQ(health->status(), v1::CLUSTER_HEALTH_STATUS_DEGRADED);
  ASSERT_EQ(health->findings_size(), 1) << health->DebugString();
  EXPECT_EQ(health->findings(0).kind(), v1::HEALTH_FINDING_KIND_BROKER_FENCED);
}

TEST_F(BrokerApiTest, Elections) {
  ASSERT_TRUE(Create("cars", 2).ok());
  v1::ElectLeadersRequest request;
  const auto reason = [&] {
    return ReasonOf(Call(cluster_, &ClusterApi::ElectLeaders, request).status());
  };
  EXPECT_EQ(reason(), Reason::kInvalidArgument) << "neither a topic nor all";
  request.set_all_topics(true);
  request.add_partitions(0);
  EXPECT_EQ(reason(), Reason::kInvalidArgument) << "a partition of which topic?";
  request.clear_partitions();
  request.set_topic("cars");
  EXPECT_EQ(reason(), Reason::kInvalidArgument) << "both";
  request.set_all_topics(false);
  request.add_partitions(2);
  EXPECT_EQ(reason(), Reason::kUnknownPartition);
  request.set_partitions(0, 1);
  auto elected = Call(cluster_, &ClusterApi::ElectLeaders, request);
  ASSERT_TRUE(elected.ok()) << elected.status();
  EXPECT_EQ(elected->changed_count(), 0);
  EXPECT_EQ(elected->leaderless_count(), 0);
  request.set_election_type(v1::ELECTION_TYPE_UNCLEAN);
  EXPECT_TRUE(Call(cluster_, &ClusterApi::ElectLeaders, request).ok());
  request.set_election_type(static_cast<v1::ElectionType>(7));
  EXPECT_EQ(reason(), Reason::kInvalidArgument);
  request.set_election_type(v1::ELECTION_TYPE_PREFERRED);
  request.set_topic("vans");
  EXPECT_EQ(reason(), Reason::kUnknownTopic);
}

TEST_F(BrokerApiTest, FinalizeAnUpgrade) {
  v1::FinalizeUpgradeRequest request;
  auto answer = Call(cluster_, &ClusterApi::FinalizeUpgrade, request);
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_EQ(answer->feature_level(), metadata::kFeatureLevelMax);
  EXPECT_EQ(answer->previous_feature_level(), metadata::kFeatureLevelMax);
  EXPECT_EQ(Call(cluster_, &ClusterApi::GetClusterInfo, {})->feature_level(),
            metadata::kFeatureLevelMax);
  request.set_feature_level(metadata::kFeatureLevelMax + 1);
  answer = Call(cluster_, &ClusterApi::FinalizeUpgrade, request);
  EXPECT_EQ(ReasonOf(answer.status()), Reason::kUnsupportedVersion);
  request.set_feature_level(-1);
  answer = Call(cluster_, &ClusterApi::FinalizeUpgrade, request);
  EXPECT_EQ(ReasonOf(answer.status()), Reason::kInvalidArgument);
}

}  // namespace
}  // namespace catamaran::broker
