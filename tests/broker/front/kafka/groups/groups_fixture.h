// Members and offsets of the group "g", whose coordinator is ready.
#pragma once

#include "tests/broker/front/kafka/kafka_fixture.h"

namespace catamaran::broker::kafka {

class KafkaGroupsTest : public KafkaTest {
 protected:
  // A classic consumer's subscription to "t".
  static inline const std::string kSubscription{"\0\0\0\0\0\1\0\1t\xff\xff\xff\xff", 13};

  KafkaGroupsTest() { AwaitCoordinator(); }

  void AwaitCoordinator() {
    Ask(FindCoordinatorRequest{.coordinator_keys = {"g"}});
    RunFor(std::chrono::seconds(1));
  }

  // ---- the classic protocol ----
  static JoinGroupRequest Joining(const std::string& member = "") {
    return {.group_id = "g",
            .session_timeout_ms = 10'000,
            .member_id = member,
            .protocol_type = "consumer",
            .protocols = {{"range", {kSubscription}}}};
  }
  std::string NewMember() { return Ask(Joining()).member_id; }
  // Returns the only member of generation 1, whose assignment is "mine".
  std::string StableMember() {
    const std::string member = Ask(Joining(NewMember())).member_id;
    const SyncGroupRequest sync{"g", 1, member, {}, {}, {}, {{member, {"mine"}}}};
    EXPECT_EQ(Ask(sync).error_code, kNone);
    return member;
  }
  ErrorCode Heartbeat(const std::string& member, int32_t generation) {
    return Ask(HeartbeatRequest{"g", generation, member}).error_code;
  }

  // ---- the consumer protocol ----
  static ConsumerGroupHeartbeatRequest Subscribing(const std::string& member) {
    return {.group_id = "g",
            .member_id = member,
            .rebalance_timeout_ms = 60'000,
            .subscribed_topic_names = std::vector<std::string>{"t"},
            .topic_partitions = std::vector<ConsumerGroupHeartbeatRequest::TopicPartition>()};
  }
  ConsumerGroupHeartbeatResponse Report(const std::string& member, int32_t epoch, Numbers owned) {
    ConsumerGroupHeartbeatRequest request{"g", member, epoch};
    request.topic_partitions.emplace().push_back({topic_id_, std::move(owned)});
    return Ask(request);
  }

  // ---- offsets of partition 0 of "t" ----
  ErrorCode Commit(int64_t offset, const std::string& member = "", int32_t generation = -1,
                   const std::string& group = "g") {
    const OffsetCommitRequest request{group, generation, member, {}, -1, {{"t", {{0, offset}}}}};
    return Ask(request).topics.at(0).partitions.at(0).error_code;
  }
  int64_t Committed() {
    OffsetFetchRequest request{"g"};
    request.topics.emplace().push_back({"t", {0}});
    const OffsetFetchResponse response = Ask(request, 7);
    EXPECT_EQ(response.error_code, kNone);
    return response.topics.at(0).partitions.at(0).committed_offset;
  }

  DescribeGroupsResponse::Group Described() {
    return Ask(DescribeGroupsRequest{{"g"}}).groups.at(0);
  }
};

}  // namespace catamaran::broker::kafka
