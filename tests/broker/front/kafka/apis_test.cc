// The table of APIs, and what a client asks first: ApiVersions and Metadata.
#include "broker/front/kafka/apis.h"

#include "base/text.h"
#include "tests/broker/front/kafka/kafka_fixture.h"
#include "tests/broker/front/kafka/sim_connection.h"

namespace catamaran::broker::kafka {
namespace {

using KafkaDiscoveryTest = KafkaTest;

// Looks at all tests of this program, also at those that a filter leaves out.
bool HasKafkaTest(std::string_view api) {
  const ::testing::UnitTest& all = *::testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const ::testing::TestSuite& suite = *all.GetTestSuite(i);
    if (!std::string_view(suite.name()).starts_with("Kafka")) continue;
    for (int k = 0; k < suite.total_test_count(); ++k) {
      if (std::string_view(suite.GetTestInfo(k)->name()).starts_with(api)) return true;
    }
  }
  return false;
}

TEST(ApiTableTest, EveryHandlerHasATest) {
  for (const Handler& handler : Handlers()) {
    EXPECT_TRUE(HasKafkaTest(handler.api.name))
        << "Add a test whose name starts with " << handler.api.name << ": see kafka_fixture.h.";
  }
}

// Calls a handler without a session, which wouldn't pass on an answer after the broker's end.
template <class Request>
void CallHandler(const Context& context, Request request, typename Request::Response* response) {
  ParsedRequest parsed = ParseRequest(EncodeRequest(std::move(request), 0)).value();
  Call call;
  call.context = &context;
  call.version = parsed.version;
  Handler::Run run = std::move(parsed.run);
  run(call, [response, parsed = std::move(parsed)](Handler::Transfer transfer, int32_t&) {
    *response = DecodeResponse<Request>(JoinParts(EncodeResponse(parsed, transfer)), 0).value();
  });
}

TEST_F(KafkaTest, ARequestThatTheCoordinatorDropsIsNotConfirmed) {
  OffsetCommitResponse commit;
  OffsetFetchResponse fetch;
  OffsetDeleteResponse deletion;
  LeaveGroupResponse leave;
  ListGroupsResponse list;
  FindCoordinatorResponse find;
  const Context& context = client_->context();
  CallHandler(context, OffsetCommitRequest{.group_id = "g", .topics = {{"t", {{0, 1}}}}}, &commit);
  CallHandler(context, OffsetFetchRequest{.groups = {{"g"}}}, &fetch);
  CallHandler(context, OffsetDeleteRequest{"g"}, &deletion);
  CallHandler(context, LeaveGroupRequest{"g", "", {{"m"}}}, &leave);
  CallHandler(context, ListGroupsRequest{}, &list);
  CallHandler(context, FindCoordinatorRequest{.coordinator_keys = {"g"}}, &find);
  Restart();  // destroys the tasks with their callbacks
  for (const ErrorCode code :
       {commit.topics.at(0).partitions.at(0).error_code, fetch.groups.at(0).error_code,
        deletion.error_code, leave.error_code, list.error_code}) {
    EXPECT_EQ(code, kCoordinatorLoadInProgress);
  }
  EXPECT_EQ(find.coordinators.at(0).error_code, kCoordinatorNotAvailable);
}

TEST_F(KafkaDiscoveryTest, ApiVersionsListsTheTable) {
  for (const int16_t version : {0, 4}) {
    const ApiVersionsResponse response = Ask(ApiVersionsRequest{}, version);
    EXPECT_EQ(response.error_code, kNone);
    EXPECT_EQ(response.api_keys.size(), Handlers().size());
    EXPECT_EQ(response.api_keys.at(0).min_version, 0) << "Produce, for librdkafka's compression";
    EXPECT_EQ(response.api_keys.at(1).min_version, FetchRequest::kApi.version_min);
    EXPECT_EQ(response.api_keys.at(1).max_version, FetchRequest::kApi.version_max);
  }
}

TEST_F(KafkaDiscoveryTest, ApiVersionsListsTheFeaturesButNoTelemetry) {
  const ApiVersionsResponse response = Ask(ApiVersionsRequest{});
  std::string features;
  for (const auto& each : response.finalized_features) {
    features += Cat(each.name, "=", each.max_version_level, " ");
  }
  EXPECT_EQ(features,
            "transaction.version=2 share.version=2 group.version=1 "
            "eligible.leader.replicas.version=1 metadata.version=29 ");
  for (const auto& api : response.api_keys) {
    EXPECT_TRUE(api.api_key != 71 && api.api_key != 72) << "every client would call it";
  }
}

TEST_F(KafkaDiscoveryTest, ApiVersionsTellsAClientThatItHasReachedAnotherBroker) {
  const auto code = [&](std::optional<std::string> cluster, int32_t node) {
    return Ask(ApiVersionsRequest{"name", "1", std::move(cluster), node}).error_code;
  };
  const std::optional<std::string> ours = Ask(MetadataRequest{}).cluster_id;
  EXPECT_EQ(code(ours, 0), kNone);
  EXPECT_EQ(code(std::nullopt, -1), kNone);
  EXPECT_EQ(code(ours, 1), kRebootstrapRequired);
  EXPECT_EQ(code("other", 0), kRebootstrapRequired);
  EXPECT_EQ(code(ours, -1), kInvalidRequest);
  EXPECT_EQ(code(std::nullopt, 0), kInvalidRequest);
}

TEST_F(KafkaDiscoveryTest, OnlyApiVersionsAnswersAnUnknownVersion) {
  Send(ApiVersionsRequest{}, 99);
  const ApiVersionsResponse versions = Receive<ApiVersionsRequest>(0);
  EXPECT_EQ(versions.error_code, kUnsupportedVersion);
  EXPECT_EQ(versions.api_keys.size(), Handlers().size());
  Send(FetchRequest{}, 99);
  EXPECT_TRUE(client_->warning.ends_with("Version 99 of Fetch isn't supported. Use 4 to 18."));
}

TEST_F(KafkaDiscoveryTest, MetadataNamesBrokersAndLeaders) {
  const MetadataResponse all = Ask(MetadataRequest{});
  EXPECT_EQ(all.brokers.at(0).host, "sim");
  EXPECT_EQ(all.brokers.at(0).port, 9092);
  EXPECT_EQ(all.controller_id, 0);
  EXPECT_EQ(all.topics.at(0).topic_id, topic_id_);
  EXPECT_EQ(all.topics.at(0).partitions.at(1).leader_id, 0);
  EXPECT_EQ(all.topics.at(0).partitions.at(1).isr_nodes, Numbers{0});

  MetadataRequest request{std::vector<MetadataRequest::Topic>()};
  EXPECT_EQ(Ask(request, 0).topics.size(), 1u) << "in version 0, an empty list means all";
  EXPECT_EQ(Ask(request, 1).topics.size(), 0u);
  *request.topics = {{topic_id_}, {Uuid::FromRandom(9, 9)}};
  const auto by_id = Ask(request).topics;
  EXPECT_EQ(CodesOf(by_id), Codes({kNone, kUnknownTopicId}));
  EXPECT_EQ(by_id.at(0).name, "t");
}

TEST_F(KafkaDiscoveryTest, MetadataOfSomeTopicsKeepsACrashedBrokerForAMoment) {
  const BrokerId other(1);
  const MetadataRequest some{std::vector{MetadataRequest::Topic{topic_id_}}};
  AddBroker();
  const int64_t epoch = broker().metadata().image()->brokers().at(other).epoch;
  ASSERT_TRUE(broker().Submit(metadata::FenceBrokerCommand{other, epoch}).ok());
  EXPECT_EQ(Ask(some).brokers.size(), 1u);
  const ServiceContext& service = *client_->context().service;
  service.catalog->NoteLostLeader(other, service.clock->Now());
  EXPECT_EQ(Ask(some).brokers.size(), 2u);
  EXPECT_EQ(Ask(MetadataRequest{}).brokers.size(), 1u);
  broker().world.RunFor(std::chrono::seconds(4));
  EXPECT_EQ(Ask(some).brokers.size(), 1u);
}

TEST_F(KafkaDiscoveryTest, MetadataHasNoLeaderWithoutAListenerForKafka) {
  broker().endpoints.clear();
  Restart();
  const MetadataResponse all = Ask(MetadataRequest{});
  EXPECT_TRUE(all.brokers.empty());
  EXPECT_EQ(all.topics.at(0).partitions.at(0).error_code, kLeaderNotAvailable);
}

TEST_F(KafkaDiscoveryTest, MetadataCreatesTopicsOnlyIfClientAndBrokerAllowIt) {
  const auto describe = [&](const std::string& name, bool create) {
    return Ask(MetadataRequest{std::vector{MetadataRequest::Topic{{}, name}}, create}).topics.at(0);
  };
  EXPECT_EQ(describe("new", false).error_code, kUnknownTopicOrPartition);
  EXPECT_EQ(describe("a b", true).error_code, kInvalidTopic);
  EXPECT_EQ(describe("__catamaran_x", true).error_code, kInvalidTopic);
  EXPECT_EQ(describe("__cluster_metadata", true).error_code, kInvalidTopic);
  EXPECT_EQ(describe("__consumer_offsets", true).error_code, kUnknownTopicOrPartition);
  EXPECT_EQ(describe("__transaction_state", true).error_code, kUnknownTopicOrPartition);
  EXPECT_EQ(describe("new", true).partitions.at(0).leader_id, 0);
  ASSERT_TRUE(broker().DeleteTopic("new").ok());
  EXPECT_EQ(describe("new", true).error_code, kUnknownTopicOrPartition) << "it's in the trash";
  client_->config.kafka_auto_create_topics = false;
  EXPECT_EQ(describe("other", true).error_code, kUnknownTopicOrPartition);
}

}  // namespace
}  // namespace catamaran::broker::kafka
