// The members of a queue, and its administration.
#include "metadata/image/group_config.h"
#include "tests/broker/front/kafka/queue/shares_fixture.h"

namespace catamaran::broker::kafka {
namespace {

class KafkaShareGroupsTest : public KafkaSharesTest {
 protected:
  using Asked = std::vector<DescribeShareGroupOffsetsRequest::Topic>;

  // "t-0@3+7 ": each start, and the lag.
  std::string Starts(std::optional<Asked> topics = std::nullopt) {
    const auto group = Ask(DescribeShareGroupOffsetsRequest{{{"q", topics}}}).groups.at(0);
    EXPECT_EQ(group.error_code, kNone);
    std::string text;
    for (const auto& topic : group.topics) {
      for (const auto& each : topic.partitions) {
        EXPECT_EQ(each.error_code, kNone) << each.error_message.value_or("");
        text +=
            Cat(topic.topic_name, "-", each.partition_index, "@", each.start_offset, "+", each.lag);
        text += " ";
      }
    }
    return text;
  }
  AlterShareGroupOffsetsResponse StartAt(int64_t offset) {
    return Ask(AlterShareGroupOffsetsRequest{"q", {{"t", {{0, offset}}}}});
  }
  std::string Listed(const ListGroupsRequest& request = {}) {
    const ListGroupsResponse response = Ask(request);
    EXPECT_EQ(response.error_code, kNone);
    std::string text;
    for (const auto& [id, protocol, state, type] : response.groups) {
      text += Cat(id, ":", protocol, ":", state, ":", type, " ");
    }
    return text;
  }
  ErrorCode JoinAsConsumer(const std::string& group) {
    const std::vector<std::string> topics = {"t"};
    return Ask(ConsumerGroupHeartbeatRequest{group, "m", 0, {}, {}, 9'000, topics}).error_code;
  }
};

TEST_F(KafkaShareGroupsTest, ApiVersionsHasTheSecondVersionOfShareGroups) {
  const auto feature = Ask(ApiVersionsRequest{}).finalized_features.at(1);
  EXPECT_EQ(feature.name, "share.version");
  EXPECT_EQ(feature.max_version_level, 2);
}

TEST_F(KafkaShareGroupsTest, EverySettingOfAGroupIsValidatedAndListsGrow) {
  const auto code = [&](std::string_view name, int8_t operation, const char* value) {
    const IncrementalAlterConfigsRequest request{
        {{32, "q", {{std::string(name), operation, value}}}}};
    return Ask(request).responses.at(0).error_code;
  };
  for (const metadata::ConfigDefinition& definition : metadata::GroupConfigDefinitions()) {
    EXPECT_EQ(code(definition.name, 0, "no such value"), kInvalidConfig) << definition.name;
  }
  EXPECT_EQ(code("share.retry.backoff.ms", 2, "10"), kNone);
  EXPECT_EQ(code("share.retry.backoff.ms", 2, "20"), kNone);
  const DescribeConfigsRequest request{
      {{32, "q", std::vector<std::string>{"share.retry.backoff.ms"}}}};
  EXPECT_EQ(Ask(request).results.at(0).configs.at(0).value, "10,20");
}

TEST_F(KafkaShareGroupsTest, ShareGroupHeartbeatJoinsAssignsAndLeaves) {
  const ShareGroupHeartbeatResponse joined = Join();
  EXPECT_EQ(joined.member_id, "a");
  EXPECT_EQ(joined.heartbeat_interval_ms, 5'000);
  ASSERT_TRUE(joined.assignment.has_value());
  EXPECT_EQ(joined.assignment->topic_partitions.at(0).topic_id, topic_id_);
  EXPECT_EQ(joined.assignment->topic_partitions.at(0).partitions, (Numbers{0, 1}));

  const auto beat = [&](const char* member, int32_t epoch) {
    return Ask(ShareGroupHeartbeatRequest{"q", member, epoch});
  };
  EXPECT_EQ(beat("a", joined.member_epoch).member_epoch, joined.member_epoch);
  EXPECT_EQ(beat("a", joined.member_epoch + 9).error_code, kFencedMemberEpoch);
  EXPECT_EQ(beat("b", 1).error_code, kUnknownMemberId);
  EXPECT_EQ(beat("b", 0).error_code, kInvalidRequest) << "without topics";
  EXPECT_EQ(beat("a", -2).error_code, kInvalidRequest);
  EXPECT_EQ(Join("").error_code, kInvalidRequest);
  Join();
  EXPECT_EQ(Leave().member_epoch, -1);
}

TEST_F(KafkaShareGroupsTest, AMemberJoinsAlthoughNoTopicCanHaveTheNameOfItsOnlyOne) {
  const auto join = [&](std::vector<std::string> topics) {
    return Ask(ShareGroupHeartbeatRequest{"q", "a", 0, {}, std::move(topics)}).error_code;
  };
  EXPECT_EQ(join({}), kInvalidRequest);
  EXPECT_EQ(join({"my topic"}), kNone);
}

TEST_F(KafkaShareGroupsTest, ShareGroupDescribeShowsMembersOnce) {
  Join();
  const auto groups = Ask(ShareGroupDescribeRequest{{"q", "other", "q"}, true}).groups;
  ASSERT_EQ(CodesOf(groups), Codes({kNone, kGroupIdNotFound}));
  EXPECT_EQ(groups[0].group_state, "Stable");
  EXPECT_GT(groups[0].authorized_operations, 0);
  const ShareGroupDescribeResponse::Member& member = groups[0].members.at(0);
  EXPECT_EQ(member.client_id, kTestClientId);
  EXPECT_EQ(member.subscribed_topic_names, std::vector<std::string>{"t"});
  EXPECT_EQ(member.assignment.topic_partitions.at(0).topic_name, "t");
}

TEST_F(KafkaShareGroupsTest, ANameIsAQueueOrAConsumerGroup) {
  Join();
  EXPECT_EQ(JoinAsConsumer("q"), kGroupIdNotFound);
  EXPECT_EQ(
      Ask(JoinGroupRequest{"q", 10'000, 10'000, "", {}, "consumer", {{"range"}}}, 3).error_code,
      kInconsistentGroupProtocol);
  EXPECT_EQ(Ask(DescribeGroupsRequest{{"q"}}).groups.at(0).error_code, kGroupIdNotFound);
  EXPECT_EQ(JoinAsConsumer("g"), kNone);
  EXPECT_EQ(
      Ask(ShareGroupHeartbeatRequest{"g", "a", 0, {}, std::vector<std::string>{"t"}}).error_code,
      kGroupIdNotFound);
}

TEST_F(KafkaShareGroupsTest, ListGroupsFiltersQueuesByTypeAndState) {
  Join();
  JoinAsConsumer("g");
  EXPECT_EQ(Ask(ListGroupsRequest{}).groups.size(), 2u);
  EXPECT_EQ(Listed({{"stable"}, {"Share"}}), "q:share:Stable:share ");
  EXPECT_EQ(Ask(ListGroupsRequest{{}, {"consumer"}}).groups.size(), 1u);
  EXPECT_EQ(Listed({{"Empty"}}), "");
  Leave();
  EXPECT_EQ(Listed({{"Empty"}}), "q:share:Empty:share ");
}

TEST_F(KafkaShareGroupsTest, DeleteGroupsDeletesAQueueWithoutMembers) {
  Join();
  const auto code = [&] { return Ask(DeleteGroupsRequest{{"q"}}).results.at(0).error_code; };
  EXPECT_EQ(code(), kNonEmptyGroup);
  Leave();
  EXPECT_EQ(code(), kNone);
  EXPECT_EQ(code(), kGroupIdNotFound);
  EXPECT_EQ(Listed(), "");
}

TEST_F(KafkaShareGroupsTest, DescribeShareGroupOffsetsCountsUnfinishedRecords) {
  EXPECT_EQ(Starts(), "");
  Join();
  ProduceRecords(10);
  Fetch();
  Acknowledge({{0, 2, {kAccept}}, {3, 3, {kRelease}}, {6, 7, {kAccept}}});
  EXPECT_TRUE(Starts().starts_with("t-0@3+5 ")) << Starts();
  EXPECT_EQ(Starts(Asked{{"t", {0, 9}}, {"none", {0}}}), "t-0@3+5 t-9@-1+-1 none-0@-1+-1 ");
}

TEST_F(KafkaShareGroupsTest, AlterShareGroupOffsetsCreatesOrResetsAQueueWithoutMembers) {
  ProduceRecords(10);
  const auto response = Ask(
      AlterShareGroupOffsetsRequest{"q", {{"t", {{0, 8}, {1, -1}, {2, 0}}}, {"none", {{0, 0}}}}});
  EXPECT_EQ(CodesOf(response.responses.at(0).partitions),
            Codes({kNone, kInvalidRequest, kUnknownTopicOrPartition}));
  EXPECT_EQ(CodesOf(response.responses.at(1).partitions), Codes({kUnknownTopicOrPartition}));
  EXPECT_EQ(response.responses.at(0).topic_id, topic_id_);
  Join();
  EXPECT_EQ(Fetch(), "8-9#1 ");
  EXPECT_EQ(StartAt(0).error_code, kNonEmptyGroup);
  Leave();
  EXPECT_EQ(PartitionOf(StartAt(5)).error_code, kNone);
  EXPECT_EQ(Fetch("b"), "5-9#1 ");
}

TEST_F(KafkaShareGroupsTest, DeleteShareGroupOffsetsForgetsATopic) {
  const DeleteShareGroupOffsetsRequest request{"q", {{"t"}, {"none"}}};
  EXPECT_EQ(Ask(request).error_code, kGroupIdNotFound);
  ProduceRecords(10);
  StartAt(8);
  Join();
  EXPECT_EQ(Ask(request).error_code, kNonEmptyGroup);
  Leave();
  EXPECT_EQ(CodesOf(Ask(request).responses), Codes({kNone, kUnknownTopicOrPartition}));
  EXPECT_EQ(Starts(), "");
  EXPECT_EQ(Fetch(), "0-9#1 ");
}

}  // namespace
}  // namespace catamaran::broker::kafka
