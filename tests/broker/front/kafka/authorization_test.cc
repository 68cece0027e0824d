// Walks the table of APIs with a caller that isn't allowed.
#include <gmock/gmock.h>

#include <map>
#include <set>

#include "base/batch/batch.h"
#include "broker/front/kafka/apis.h"
#include "tests/broker/front/kafka/kafka_fixture.h"
#include "tests/broker/front/kafka/sim_connection.h"
#include "tests/broker/stored_state.h"

namespace catamaran::broker::kafka {
namespace {

// They use no service.
const std::set<std::string_view> kApisForEverybody = {"ApiVersions", "DescribeAcls", "CreateAcls",
                                                      "DeleteAcls"};

// Has valid requests for the topic "cars" and the group "readers".
class KafkaAuthorizationTest : public KafkaTest {
 protected:
  using Right = TestAuthorizer::Right;
  struct Case {
    int16_t version;
    std::function<void(Wire&)> request;
    // Reads the response and returns its code. Absent: it's a list without what is denied.
    std::function<std::optional<ErrorCode>(Wire&)> code;
  };

  void CreateTopicAndGroup() {
    ASSERT_TRUE(broker().CreateTopic("cars").ok());
    ASSERT_TRUE(broker().Produce("cars", "private").ok());
    id_ = *Uuid::FromBytes(broker().TopicIdOf("cars"));
    Ask(FindCoordinatorRequest{.coordinator_keys = {"readers"}});
    RunFor(std::chrono::seconds(1));
    ASSERT_EQ(Ask(Committing(0)).topics.at(0).partitions.at(0).error_code, kNone);
  }
  static OffsetCommitRequest Committing(int64_t offset) {
    return {"readers", -1, "", {}, -1, {{"cars", {{0, offset}}}}};
  }

  template <class Request, class CodeIn>
  void Add(Request request, CodeIn code_in, int16_t version = Request::kApi.version_max) {
    const auto read = [code_in](Wire& in) -> std::optional<ErrorCode> {
      typename Request::Response response;
      response.Transfer(in);
      return code_in(response);
    };
    cases_.emplace(Request::kApi.name,
                   Case{version, [request](Wire& out) mutable { request.Transfer(out); }, read});
  }

  void AddCases() {
#define CODE_OF(entry) [](const auto& response) { return response entry.error_code; }
    const auto list = [](const auto&) { return std::nullopt; };
    BatchBuilder batch({});
    batch.Add(TimestampMs(1), "key", "value");
    const Records records{{Buffer::FromString(*batch.Build())}};
    using Asked = std::vector<MetadataRequest::Topic>;
    Add(MetadataRequest{}, list);
    Add(MetadataRequest{Asked{{id_}}}, CODE_OF(.topics.at(0)));
    Add(MetadataRequest{Asked{{{}, "cars"}}, /*allow_auto_topic_creation=*/true},
        CODE_OF(.topics.at(0)));
    Add(InitProducerIdRequest{}, CODE_OF());
    Add(ProduceRequest{.acks = -1, .topic_data = {{"cars", {{0, records}}}}},
        CODE_OF(.responses.at(0).partition_responses.at(0)));
    for (int16_t version : {int16_t{12}, FetchRequest::kApi.version_max}) {
      Add(FetchRequest{.topics = {{"cars", id_, {{0}}}}},
          CODE_OF(.responses.at(0).partitions.at(0)), version);
    }
    Add(ListOffsetsRequest{.topics = {{"cars", {{0, -1, -1}}}}},
        CODE_OF(.topics.at(0).partitions.at(0)));
    Add(OffsetForLeaderEpochRequest{.topics = {{"cars", {{0}}}}},
        CODE_OF(.topics.at(0).partitions.at(0)));

    Add(FindCoordinatorRequest{.coordinator_keys = {"readers"}}, CODE_OF(.coordinators.at(0)));
    Add(JoinGroupRequest{"readers", 10'000, 10'000, "", {}, "consumer", {{"range"}}}, CODE_OF());
    Add(SyncGroupRequest{"readers", 1, "m"}, CODE_OF());
    Add(HeartbeatRequest{"readers", 1, "m"}, CODE_OF());
    Add(LeaveGroupRequest{"readers", "", {{"m"}}}, CODE_OF());
    Add(Committing(1), CODE_OF(.topics.at(0).partitions.at(0)));
    Add(OffsetFetchRequest{.groups = {{"readers"}}}, CODE_OF(.groups.at(0)));
    Add(OffsetDeleteRequest{"readers", {{"cars", {{0}}}}}, CODE_OF());
    Add(
        ConsumerGroupHeartbeatRequest{
            "readers", "m", 0, {}, {}, 9'000, std::vector<std::string>{"cars"}},
        CODE_OF());
    Add(ConsumerGroupDescribeRequest{{"readers"}}, CODE_OF(.groups.at(0)));
    Add(DescribeGroupsRequest{{"readers"}}, CODE_OF(.groups.at(0)));
    Add(ListGroupsRequest{}, list);
    Add(DeleteGroupsRequest{{"readers"}}, CODE_OF(.results.at(0)));

    Add(CreateTopicsRequest{{{"cars", 1, 1}}}, CODE_OF(.topics.at(0)));
    Add(DeleteTopicsRequest{{{{}, id_}}}, CODE_OF(.responses.at(0)));
    Add(DeleteTopicsRequest{{{"cars"}}}, CODE_OF(.responses.at(0)));
    Add(CreatePartitionsRequest{{{"cars", 3}}}, CODE_OF(.results.at(0)));
    Add(DescribeTopicPartitionsRequest{}, list);
    Add(DescribeTopicPartitionsRequest{{{"cars"}}}, CODE_OF(.topics.at(0)));
    Add(DeleteRecordsRequest{{{"cars", {{0, 1}}}}}, CODE_OF(.topics.at(0).partitions.at(0)));
    Add(ElectLeadersRequest{}, CODE_OF());
    Add(AlterPartitionReassignmentsRequest{.topics = {{"cars", {{0, Numbers{0}}}}}}, CODE_OF());
    Add(ListPartitionReassignmentsRequest{}, CODE_OF());
    Add(DescribeConfigsRequest{{{2, "cars"}}}, CODE_OF(.results.at(0)));
    Add(AlterConfigsRequest{{{2, "cars", {{"retention.ms", "9"}}}}}, CODE_OF(.responses.at(0)));
    Add(IncrementalAlterConfigsRequest{{{2, "cars", {{"retention.ms", 0, "9"}}}}},
        CODE_OF(.responses.at(0)));
    Add(DescribeClusterRequest{}, CODE_OF());
    Add(DescribeQuorumRequest{{{"__cluster_metadata", {{0}}}}},
        CODE_OF(.topics.at(0).partitions.at(0)));
    Add(DescribeLogDirsRequest{}, CODE_OF());
    Add(AlterReplicaLogDirsRequest{{{"/data", {{"cars", {0}}}}}},
        CODE_OF(.results.at(0).partitions.at(0)));
#undef CODE_OF
  }

  // `only_its_right`: the caller has every right but that of the row, on a name that exists.
  void ExpectAllRefused(bool only_its_right) {
    AddCases();
    for (const Handler& handler : Handlers()) {
      if (kApisForEverybody.contains(handler.api.name)) continue;
      SCOPED_TRACE(handler.api.name);
      EXPECT_TRUE(cases_.contains(handler.api.name)) << "Add a request to AddCases.";
      const auto kind = static_cast<size_t>(handler.resource);
      const Right needed(handler.operation, handler.resource,
                         std::array{"cars", "readers", ""}[kind]);
      broker().authorizer.denies = [=](const Right& right) {
        return !only_its_right || right == needed;
      };
      for (auto [it, end] = cases_.equal_range(handler.api.name); it != end; ++it) {
        broker().authorizer.denied.clear();
        ExpectRefused(handler.api, it->second,
                      std::array{kTopicAuthorizationFailed, kGroupAuthorizationFailed,
                                 kClusterAuthorizationFailed}[kind],
                      !only_its_right);
        EXPECT_TRUE(!only_its_right || broker().authorizer.denied.contains(needed));
      }
    }
  }

  void ExpectRefused(const Api& api, const Case& one, ErrorCode expected, bool hides_names) {
    const std::string before = StoredStateOf(broker());
    const Buffer request = EncodeRequestOf(api, 1, one.version, one.request);
    client_->Send(request);
    const std::optional<Buffer> answer = client_->Receive();
    ASSERT_TRUE(answer.has_value()) << client_->warning;
    std::optional<ErrorCode> code;
    EXPECT_TRUE(
        DecodeResponseOf(api, *answer, 1, one.version, [&](Wire& in) { code = one.code(in); }));
    EXPECT_EQ(code.value_or(expected), expected);
    for (const std::string& name :
         std::vector<std::string>{"cars", "readers", "private", "__consumer", id_.ToBytes()}) {
      const bool is_new = hides_names && request.view().find(name) == std::string::npos;
      EXPECT_FALSE(is_new && answer->view().find(name) != std::string::npos) << name;
    }
    EXPECT_EQ(StoredStateOf(broker()), before);
  }

  Uuid id_ = Uuid::FromRandom(9, 9);
  std::multimap<std::string_view, Case> cases_;
};

TEST_F(KafkaAuthorizationTest, ACallerWithoutRightsChangesAndLearnsNothing) {
  CreateTopicAndGroup();
  ExpectAllRefused(/*only_its_right=*/false);
}

TEST_F(KafkaAuthorizationTest, WhatDoesNotExistIsDeniedToo) {
  ExpectAllRefused(/*only_its_right=*/false);
}

TEST_F(KafkaAuthorizationTest, EachApiNeedsTheRightOfItsRow) {
  CreateTopicAndGroup();
  ExpectAllRefused(/*only_its_right=*/true);
}

TEST_F(KafkaAuthorizationTest, AFirstUseCreatesATopicOnlyWithTheRightToCreateIt) {
  const MetadataRequest request{std::vector<MetadataRequest::Topic>{{{}, "cars"}}, true};
  for (Operation operation : {Operation::kDescribe, Operation::kCreate}) {
    broker().authorizer.denies = [=](const Right& right) {
      return std::get<Operation>(right) == operation;
    };
    EXPECT_EQ(Ask(request).topics.at(0).error_code, kTopicAuthorizationFailed);
    EXPECT_EQ(broker().metadata().image()->FindTopic("cars"), nullptr);
  }
  broker().authorizer.denies = nullptr;
  EXPECT_EQ(Ask(request).topics.at(0).error_code, kNone);
}

TEST_F(KafkaAuthorizationTest, OffsetsNeedARightOnTheirTopic) {
  CreateTopicAndGroup();
  broker().authorizer.denies = [](const Right& right) {
    return std::get<Resource>(right) == Resource::kTopic;
  };
  EXPECT_EQ(Ask(Committing(1)).topics.at(0).partitions.at(0).error_code, kTopicAuthorizationFailed);
  EXPECT_TRUE(Ask(OffsetFetchRequest{"readers"}, 7).topics.empty());
  const OffsetFetchRequest named{"readers", std::vector{OffsetFetchRequest::Topic{"cars", {0}}}};
  EXPECT_EQ(Ask(named, 7).topics.at(0).partitions.at(0).error_code, kTopicAuthorizationFailed);
}

TEST_F(KafkaAuthorizationTest, SettingsOfBrokersAndGroupsHaveTheirOwnCodes) {
  broker().authorizer.DenyAll();
  EXPECT_EQ(
      CodesOf(Ask(DescribeConfigsRequest{{{4, "0"}, {4, "7"}, {32, "readers"}}}).results),
      Codes({kClusterAuthorizationFailed, kClusterAuthorizationFailed, kGroupAuthorizationFailed}));
}

}  // namespace
}  // namespace catamaran::broker::kafka
