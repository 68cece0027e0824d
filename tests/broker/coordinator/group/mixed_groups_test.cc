// Groups with both of Kafka's protocols: refusals, limits, and orders of events that the simulation
// rarely reaches.
#include <gmock/gmock.h>

#include "base/error.h"
#include "broker/coordinator/group/refusal.h"
#include "tests/broker/coordinator/group/consumer_bytes.h"
#include "tests/broker/coordinator/group/kafka_members_fixture.h"

namespace catamaran::broker {
namespace {

class MixedGroupsTest : public KafkaMembersTest {
 protected:
  using Indexes = consumer_bytes::Indexes;

  MixedGroupsTest() {
    topics_.Finalize();
    Load();
  }

  static ClassicJoinCommand Joining(const Indexes& owned = {}, const std::string& assignor = "p") {
    return {.protocol_type = kConsumerProtocolType,
            .profile = {.session_timeout = std::chrono::seconds(45),
                        .rebalance_timeout = std::chrono::seconds(5),
                        .protocols = {{assignor, consumer_bytes::Subscribing(owned)}}}};
  }
  // A new group, whose only member "a" has the assignment in generation 1.
  void Found(ClassicJoinCommand join = Joining(),
             const std::string& assignment = consumer_bytes::Assigning({0, 1})) {
    log_.clear();
    Load();
    join.fresh_id = "a";
    Ask(std::move(join));
    Pass(1);
    ASSERT_TRUE(Sync("a", assignment)->ok());
  }
  // Returns the generation.
  int32_t Rejoin(const Indexes& owned) {
    ClassicJoinCommand join = Joining(owned);
    join.member_id = "a";
    return Ask(std::move(join))->value().generation;
  }
  Indexes Synced(int32_t generation, const std::string& id = "a") {
    const auto answer = Ask(ClassicSyncCommand{.sender = {id, "", generation}});
    return consumer_bytes::AssignedIn(answer->value().assignment);
  }
  absl::Status Heartbeat(int32_t generation, const std::string& instance = "") {
    return Ask(ClassicHeartbeatCommand{.sender = {"a", instance, generation}})->status();
  }
  absl::StatusOr<HeartbeatAnswer> Send(const std::string& id, int32_t epoch = kJoinEpoch,
                                       const std::string& instance = "") {
    return *Ask(
        HeartbeatCommand{.member_id = id,
                         .member_epoch = epoch,
                         .subscription = Subscription{.topics = {"t"}, .instance_id = instance},
                         .protocol = GroupProtocol::kKafkaConsumer});
  }
  void ExpectNoUpgrade(const std::string& reason) {
    const absl::Status refused = Send("new").status();
    EXPECT_THAT(std::string(refused.message()), testing::HasSubstr(reason));
    EXPECT_EQ(RefusalOf(refused), Refusal::kOtherProtocol);
    EXPECT_TRUE(group().classic() != nullptr && group().classic()->IsStable());
  }
  absl::Status CommitFor(int32_t index, int32_t generation, bool in_transaction = false) {
    CommitCommand command{.member_id = "a",
                          .member_epoch = generation,
                          .offsets = {{{first_.topic, PartitionIndex(index)}, {Offset(1)}}}};
    if (in_transaction) {
      command.transaction =
          CommitTransaction{{ProducerId(1), ProducerEpoch(0)}, TransactionNumber(1), now_.mono};
    }
    const auto stored = *Ask(std::move(command));
    return stored.ok() ? stored->front() : stored.status();
  }
};

TEST_F(MixedGroupsTest, OnlyPlainConsumersAreUpgraded) {
  ClassicJoinCommand connect = Joining();
  connect.protocol_type = "connect";
  Found(std::move(connect));
  ExpectNoUpgrade("protocol type is 'connect'");
  Found(Joining({}, "stream"));
  ExpectNoUpgrade("assignor is 'stream'");
  const std::string with_data = consumer_bytes::Assigning({0, 1}, {"\0\0\0\1x", 5});
  Found(Joining({}, "own"), with_data);
  ExpectNoUpgrade("assignor 'own' sends them user data");
  Found(Joining({}, "cooperative-sticky"), with_data);
  EXPECT_TRUE(Send("new").ok());
}

TEST_F(MixedGroupsTest, AnAssignorThatSharesPartitionsIsNotUpgraded) {
  Join("a", Joining().profile.protocols);
  Join("b", Joining().profile.protocols);
  Pass(1);
  const std::string all = consumer_bytes::Assigning({0, 1});
  Ask(ClassicSyncCommand{.sender = {"a", "", 1}, .assignments = {{"a", all}, {"b", all}}});
  ExpectNoUpgrade("one partition to several members");
}

TEST_F(MixedGroupsTest, OtherMembersStayOut) {
  Found();
  EXPECT_EQ(ReasonOf(Send("a").status()), Reason::kInvalidArgument);
  ASSERT_TRUE(Send("new").ok());
  EXPECT_EQ(ReasonOf(Send("a", 1).status()), Reason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Join("new", Joining().profile.protocols)->status()), Reason::kUnknownMember);
  EXPECT_EQ(RefusalOf(Join("b", {{"p", "unreadable"}})->status()), Refusal::kOtherProtocol);
  EXPECT_EQ(RefusalOf(Join("b", Joining({}, "q").profile.protocols)->status()),
            Refusal::kOtherProtocol);
  const auto grpc = Ask(HeartbeatCommand{.member_id = "b", .subscription = Subscription{{"t"}}});
  EXPECT_EQ(RefusalOf(grpc->status()), Refusal::kOtherProtocol);
  const auto members = Ask(DescribeGroupCommand())->value().members;
  ASSERT_EQ(members.size(), 2u);
  EXPECT_TRUE(members[0].is_classic && !members[1].is_classic);
}

TEST_F(MixedGroupsTest, AJoinReleasesNothingBeforeItsSync) {
  Found();
  const MemberEpoch epoch = Send("new")->epoch;
  const int32_t generation = Rejoin({});
  Load();
  EXPECT_TRUE(Beat("new", epoch).assignment->empty());
  EXPECT_EQ(RefusalOf(Heartbeat(1)), Refusal::kRebalancing) << "if that join was a late one";
  EXPECT_EQ(Synced(generation).size(), 1u);
  EXPECT_EQ(Beat("new", epoch).assignment->size(), 1u);
}

TEST_F(MixedGroupsTest, AnEarlierGenerationCommitsOnlyForWhatItKept) {
  Found();
  Send("new").IgnoreError();
  const int32_t kept = *Synced(Rejoin({0, 1})).begin();
  EXPECT_TRUE(CommitFor(1 - kept, 1).ok()) << "it's still being revoked";
  const int32_t generation = Rejoin({kept});
  Synced(generation);
  for (const bool in_transaction : {false, true}) {
    EXPECT_TRUE(CommitFor(kept, 1, in_transaction).ok());
    EXPECT_EQ(RefusalOf(CommitFor(1 - kept, 1, in_transaction)), Refusal::kOtherGeneration);
    EXPECT_EQ(RefusalOf(CommitFor(kept, generation + 1, in_transaction)),
              Refusal::kOtherGeneration);
  }
}

TEST_F(MixedGroupsTest, AnEagerMemberKeepsNothingForItsEarlierGeneration) {
  Found();
  Send("new").IgnoreError();
  const int32_t generation = Rejoin({});
  const int32_t again = *Synced(generation).begin();
  Load();
  for (const bool in_transaction : {false, true}) {
    EXPECT_EQ(RefusalOf(CommitFor(again, 1, in_transaction)), Refusal::kOtherGeneration);
    EXPECT_TRUE(CommitFor(again, generation, in_transaction).ok());
  }
}

TEST_F(MixedGroupsTest, AnEarlierGenerationDoesNotCommitForWhatCameBack) {
  Found();
  Send("new").IgnoreError();
  const int32_t kept = *Synced(Rejoin({0, 1})).begin();
  Ask(HeartbeatCommand{.member_id = "idle",  // so the group stays mixed
                       .subscription = Subscription{.topics = {"other"}},
                       .protocol = GroupProtocol::kKafkaConsumer});
  ASSERT_TRUE(Send("new", kLeaveEpoch).ok());
  ASSERT_EQ(Synced(Rejoin({kept})).size(), 2u);
  for (const bool in_transaction : {false, true}) {
    EXPECT_TRUE(CommitFor(kept, 1, in_transaction).ok());
    EXPECT_EQ(RefusalOf(CommitFor(1 - kept, 1, in_transaction)), Refusal::kOtherGeneration);
  }
}

TEST_F(MixedGroupsTest, MetadataThatIsBehindReleasesNoReportedPartition) {
  // The new coordinator doesn't know the topic, its second partition, or that it was recreated.
  for (const int lag : {0, 1, 2}) {
    topics_ = TestTopics();
    topics_.Finalize();
    TestTopics behind = topics_;
    topics_.Create("t", 1);
    if (lag > 0) behind = topics_;
    if (lag == 2) {
      topics_.Delete("t");
      topics_.Create("t", 1);
    }
    topics_.Grow("t", 2);
    Found();
    Send("new").IgnoreError();
    std::swap(topics_, behind);
    Load();
    std::swap(topics_, behind);
    Synced(Rejoin({0, 1}));
    const GroupMember& member = group().consumers()->members.at("a");
    EXPECT_EQ(member.assigned.size() + member.revoking.size(), 2u) << lag;
    Synced(Rejoin({}));
    EXPECT_TRUE(member.revoking.empty()) << lag;
  }
}

TEST_F(MixedGroupsTest, TheWayBackKeepsEqualPartitionNumbersTogether) {
  topics_.Grow("t", 3);
  topics_.Create("u", 3);
  Load();
  ASSERT_TRUE(Send("new").ok());
  for (const char* id : {"a", "b"}) {
    ASSERT_TRUE(Join(id, {{"range", EncodeConsumerTopics({"t", "u"})}})->ok());
  }
  ASSERT_TRUE(Send("new", kLeaveEpoch).ok());
  for (const auto& [id, member] : group().consumers()->members) {
    std::map<TopicId, Indexes> by_topic;
    for (const auto& each : member.target) by_topic[each.topic].insert(each.partition.value());
    ASSERT_EQ(by_topic.size(), 2u) << id;
    EXPECT_EQ(by_topic.begin()->second, by_topic.rbegin()->second) << id;
  }
}

TEST_F(MixedGroupsTest, OnlyADowngradeNeedsMembersToJoinForTheGroupsGeneration) {
  Found();
  const auto join_idle = [this] {
    Ask(HeartbeatCommand{.member_id = "idle",
                         .subscription = Subscription{.topics = {"other"}},
                         .protocol = GroupProtocol::kKafkaConsumer});
  };
  join_idle();
  EXPECT_TRUE(Heartbeat(1).ok());
  ASSERT_TRUE(Send("idle", kLeaveEpoch).ok());
  Load();
  Pass(10);  // longer than its rebalance timeout, but it hasn't been asked yet
  EXPECT_EQ(RefusalOf(Heartbeat(1)), Refusal::kRebalancing);
  join_idle();
  EXPECT_TRUE(Heartbeat(1).ok());
  Pass(10);
  EXPECT_TRUE(Heartbeat(1).ok());
}

TEST_F(MixedGroupsTest, AMemberThatDoesNotFollowIsRemoved) {
  // It doesn't join, doesn't sync, or doesn't release.
  for (const int steps : {0, 1, 2}) {
    Found();
    Send("new").IgnoreError();
    int32_t generation = 1;
    for (int second = 0; second < 5; ++second) {
      ASSERT_EQ(MemberCount(group()), 2u);
      if (steps == 2 || (steps == 1 && second == 0)) generation = Rejoin({0, 1});
      if (steps == 2) Synced(generation);
      Heartbeat(generation).IgnoreError();
      Pass(1);
    }
    EXPECT_EQ(ReasonOf(Heartbeat(generation)), Reason::kUnknownMember) << steps;
  }
}

TEST_F(MixedGroupsTest, AStaticMemberKeepsItsPartitionsInBothDirections) {
  ClassicJoinCommand join = Joining();
  join.profile.instance_id = "i";
  Found(std::move(join));
  EXPECT_EQ(Send("new", kJoinEpoch, "i")->assignment->size(), 2u);
  EXPECT_EQ(RefusalOf(Heartbeat(1, "i")), Refusal::kFencedInstance);
  const auto commit = Ask(CommitCommand{.member_id = "a", .member_epoch = 1, .instance_id = "i"});
  EXPECT_EQ(RefusalOf(commit->status()), Refusal::kFencedInstance);
  ASSERT_TRUE(Send("new", kLeaveForNowEpoch, "i").ok());
  EXPECT_EQ(Synced(Join("b", Joining().profile.protocols, "i")->value().generation, "b").size(),
            2u);
  EXPECT_NE(group().classic(), nullptr);
}

TEST_F(MixedGroupsTest, AReplacedProcessStaysFencedAfterTheDowngrade) {
  const int32_t epoch = Send("old", kJoinEpoch, "i")->epoch.value();
  Synced(Join("a", Joining().profile.protocols, "i")->value().generation);
  ASSERT_NE(group().classic(), nullptr);
  const auto beat = [&](const std::string& instance) {
    return Ask(HeartbeatCommand{.member_id = "old",
                                .member_epoch = epoch,
                                .protocol = GroupProtocol::kKafkaConsumer,
                                .instance_id = instance})
        ->status();
  };
  EXPECT_EQ(RefusalOf(beat("i")), Refusal::kFencedInstance);
  EXPECT_EQ(ReasonOf(beat("other")), Reason::kUnknownMember);
}

TEST_F(MixedGroupsTest, EveryPrefixOfTheRecordsKeepsTheClassicMember) {
  ClassicJoinCommand join = Joining();
  join.profile.rebalance_timeout = std::chrono::milliseconds(INT32_MAX);
  Found(std::move(join));
  const size_t founded = log_.size();
  ASSERT_TRUE(Send("new").ok());
  ASSERT_TRUE(Send("new", kLeaveEpoch).ok());
  Synced(Rejoin({0, 1}));
  ASSERT_NE(group().classic(), nullptr);
  const std::vector<GroupLogRecord> all = log_;
  for (size_t size = founded; size <= all.size(); ++size) {
    log_ = all;
    log_.resize(size);
    Load();
    Load();  // after the first one has removed what is void
    EXPECT_TRUE(HasClassicMember(group(), "a")) << size;
    EXPECT_TRUE(Send("other")->assignment->empty()) << size;
    Ask(ClassicLeaveCommand{.members = {{"a"}, {"new"}, {"other"}}});
    Ask(DeleteGroupCommand());
    std::map<std::string, bool> has_value;
    for (const GroupLogRecord& record : log_) has_value[record.key] = record.value.has_value();
    EXPECT_THAT(has_value, testing::Each(testing::Pair(testing::_, false))) << size;
  }
}

TEST_F(MixedGroupsTest, AClassicMemberGetsOnlyTopicsThatItCanDescribe) {
  ASSERT_TRUE(Send("new").ok());
  ClassicJoinCommand join = Joining();
  join.fresh_id = "a";
  join.may_describe = [](std::string_view) { return false; };
  ASSERT_TRUE(Ask(std::move(join))->ok());
  EXPECT_TRUE(group().consumers()->members.at("a").target.empty());
}

TEST_F(MixedGroupsTest, AfterAFailoverTheNextJoinHidesTopicsAgain) {
  ClassicJoinCommand join = Joining();
  join.member_id = "a";
  join.may_describe = [](std::string_view) { return false; };
  Found(Joining(), consumer_bytes::Assigning({}));
  Load();
  ASSERT_TRUE(Send("new").ok());
  EXPECT_EQ(RefusalOf(Heartbeat(1)), Refusal::kRebalancing);
  EXPECT_TRUE(Synced(Ask(std::move(join))->value().generation).empty());
  EXPECT_EQ(group().consumers()->members.at("new").target.size(), 2u);
}

TEST_F(MixedGroupsTest, TheTopicsOfClassicMembersDoNotCountInTheLimitOfNames) {
  std::vector<std::string> topics;
  for (size_t i = 0; i <= kSubscribedTopicsPerGroupMax / 200; ++i) {
    topics.push_back("t" + std::to_string(i));
  }
  const std::vector<ClassicProtocol> protocols = {{"p", EncodeConsumerTopics(topics)}};
  for (int i = 0; i < 200; ++i) Join("m" + std::to_string(i), protocols);
  Pass(1);
  ASSERT_TRUE(Send("new").ok());
  EXPECT_TRUE(Join("one more", protocols)->ok());
  EXPECT_EQ(MemberCount(group()), 202u);
}

TEST_F(MixedGroupsTest, AResetRemovesClassicMembers) {
  Found();
  ASSERT_TRUE(Send("new").ok());
  ASSERT_TRUE(Ask(AlterOffsetsCommand{.fence_members = true})->ok());
  EXPECT_EQ(ReasonOf(Heartbeat(1)), Reason::kUnknownMember);
}

TEST_F(MixedGroupsTest, ClassicMembersCountInTheLimitAndInTheBudget) {
  const auto join = [this](const std::string& id, size_t bytes) {
    ClassicJoinCommand command = Joining();
    command.profile.protocols[0].metadata.append(bytes, 'x');
    command.fresh_id = id;
    command.owner = "User:loud";
    return Ask(std::move(command));
  };
  Load({.classic_bytes_max = 600'000});
  ASSERT_TRUE(Send("new").ok());
  ASSERT_TRUE(join("a", 400'000)->ok());
  EXPECT_EQ(ReasonOf(join("b", 400'000)->status()), Reason::kLimitExceeded);

  const GroupOptions options{.classic_bytes_max = 600'000};
  options.budgets->SetPercent(1);
  log_.clear();
  Load(options);
  join("a", 1'500);
  Pass(1);
  ASSERT_TRUE(Sync("a")->ok());
  EXPECT_THAT(Send("new").status().ToString(), testing::HasSubstr("has reached its budget"));
  EXPECT_TRUE(group().classic() != nullptr && group().classic()->IsStable());
}

}  // namespace
}  // namespace catamaran::broker
