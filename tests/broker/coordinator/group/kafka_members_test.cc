// Rules for Kafka's members that neither the simulation nor a well-behaved client reaches.
#include "base/error.h"
#include "broker/coordinator/group/refusal.h"
#include "tests/broker/coordinator/group/kafka_members_fixture.h"

namespace catamaran::broker {
namespace {

TEST_F(KafkaMembersTest, AnInstanceIdStaysWithItsMemberAcrossALoad) {
  const auto send = [this](const std::string& id, int32_t epoch) {
    return Ask(HeartbeatCommand{.member_id = id,
                                .member_epoch = epoch,
                                .subscription = Subscription{.topics = {"t"}, .instance_id = "i"},
                                .protocol = GroupProtocol::kKafkaConsumer})
        ->status();
  };
  ASSERT_TRUE(send("a", kJoinEpoch).ok());
  Load();
  EXPECT_EQ(RefusalOf(send("b", kJoinEpoch)), Refusal::kInstanceInUse);
  ASSERT_TRUE(send("a", kLeaveForNowEpoch).ok());
  Load();
  EXPECT_TRUE(send("b", kJoinEpoch).ok());
}

TEST_F(KafkaMembersTest, TheMajorityElectsACommonProtocol) {
  const auto leader = Join("a", {{"x", ""}, {"y", "of a"}});
  Join("b", {{"z", ""}, {"y", ""}, {"x", ""}});
  const auto follower = Join("c", {{"z", ""}, {"y", ""}, {"x", ""}});
  EXPECT_EQ(RefusalOf(Join("d", {{"z", ""}})->status()), Refusal::kOtherProtocol);
  Pass(1);
  EXPECT_EQ(leader->value().protocol, "y");
  EXPECT_EQ(leader->value().members.at(0).metadata, "of a");
  EXPECT_TRUE(follower->value().members.empty());
}

TEST_F(KafkaMembersTest, ALeaderThatNeverAssignsIsRemoved) {
  Join("a");
  Join("b");
  Pass(1);
  const auto waiting = Sync("b");
  EXPECT_EQ(RefusalOf(Commit("b", 1)), Refusal::kRebalancing);
  Pass(5);
  EXPECT_EQ(RefusalOf(waiting->status()), Refusal::kRebalancing);
  EXPECT_EQ(ReasonOf(Commit("a", 1)), Reason::kUnknownMember);
}

TEST_F(KafkaMembersTest, OnlyStaticMembersStayWithoutJoining) {
  Join("a", {{"p", ""}}, "instance");
  Join("b");
  Pass(1);
  const auto last = Join("c");
  EXPECT_TRUE(Commit("b", 1).ok());
  Pass(5);
  EXPECT_EQ(last->value().leader, "c");
  EXPECT_EQ(RefusalOf(Commit("a", 1)), Refusal::kOtherGeneration);
  EXPECT_EQ(ReasonOf(Commit("b", 1)), Reason::kUnknownMember);
}

TEST_F(KafkaMembersTest, ARestartRebalancesOnlyForOtherTopics) {
  Join("a", {{"p", EncodeConsumerTopics({"t"})}}, "instance");
  Pass(1);
  Sync("a", "share");
  EXPECT_EQ(Join("b", {{"p", EncodeConsumerTopics({"t"}) + "more"}}, "instance")->value().leader,
            "a");
  EXPECT_EQ(Sync("b")->value().assignment, "share");
  EXPECT_EQ(Join("c", {{"p", EncodeConsumerTopics({"u"})}}, "instance")->value().generation, 2);
}

TEST_F(KafkaMembersTest, MemoryIsLimited) {
  Load({.classic_bytes_max = 600'000});
  const std::string large(400'000, 'x');
  EXPECT_EQ(ReasonOf(Join("a", {{"p", std::string(kClassicPartBytesMax, 'x')}})->status()),
            Reason::kLimitExceeded);
  EXPECT_TRUE(core_->groups().empty());
  Join("a", {{"p", large}});
  EXPECT_EQ(ReasonOf(Join("b", {{"p", large}})->status()), Reason::kLimitExceeded);
  Pass(1);
  EXPECT_EQ(ReasonOf(Sync("a", large)->status()), Reason::kLimitExceeded);
}

TEST_F(KafkaMembersTest, RetentionStartsWhenTheLastMemberHasGone) {
  Load({.offsets_retention = std::chrono::seconds(30)});
  Join("a");
  Pass(1);
  Sync("a");
  ASSERT_TRUE(Commit("a", 1).ok());
  Pass(60);
  EXPECT_EQ(PhaseOf(group()), GroupPhase::kEmpty);
  Pass(60);
  Load();
  EXPECT_TRUE(core_->groups().empty());
}

TEST_F(KafkaMembersTest, OffsetsOfSubscribedTopicsAreNotDeleted) {
  const auto remove = [&] { return *Ask(DeleteOffsetsCommand{.partitions = {first_}}); };
  ASSERT_TRUE(Commit("", -1).ok());
  Join("a", {{"p", "unreadable"}}, "instance");
  EXPECT_EQ(ReasonOf(remove().status()), Reason::kGroupNotEmpty);
  Join("b", {{"p", EncodeConsumerTopics({"t"})}}, "instance");
  EXPECT_EQ(remove().value().size(), 1u);
  EXPECT_FALSE(group().offsets.empty());
  Join("c", {{"p", EncodeConsumerTopics({"u"})}}, "instance");
  EXPECT_TRUE(remove().value().empty());
  EXPECT_TRUE(group().offsets.empty());
}

TEST_F(KafkaMembersTest, MembersThatAnOlderVersionAdmittedWin) {
  Join("a");
  log_.push_back(EncodeGroupRecord({GroupRecordType::kMember, "g", "grpc", {}}, MemberValue()));
  Load();
  Pass(50);
  Load();
  EXPECT_EQ(MemberCount(group()), 0u);
}

TEST_F(KafkaMembersTest, AJoinThatIsStoredInPartRevivesNoFormerEpoch) {
  const int32_t former = Beat("a").epoch.value();
  Beat("a", MemberEpoch(kLeaveEpoch));
  Beat("a");
  log_.pop_back();  // its assignment
  Load();
  EXPECT_EQ(ReasonOf(Commit("a", former)), Reason::kFencedMemberEpoch);
}

TEST_F(KafkaMembersTest, AConsumerSeesEachOfItsAssignments) {
  const HeartbeatAnswer all = Beat("a");
  Load();
  const HeartbeatAnswer none = Beat("b");
  EXPECT_EQ(group().consumers()->members.at("a").epoch, all.epoch);
  const HeartbeatAnswer half = Beat("a", all.epoch);
  ASSERT_EQ(half.assignment.value().size(), 1u);
  EXPECT_EQ(Beat("a", all.epoch, all.assignment).epoch, half.epoch) << "the answer was lost";
  Beat("a", half.epoch);
  EXPECT_TRUE(Beat("b", none.epoch).assignment.value().empty()) << "silence releases nothing";
  Beat("a", half.epoch, half.assignment);
  EXPECT_EQ(Beat("b", none.epoch).assignment.value().size(), 1u);
}

TEST_F(KafkaMembersTest, AConsumerThatJoinsAgainHasNothingToRelease) {
  const HeartbeatAnswer former = Beat("a");
  const HeartbeatAnswer none = Beat("b");
  Beat("a", Beat("a").epoch);
  EXPECT_EQ(Beat("b", none.epoch).assignment.value().size(), 1u);
  EXPECT_EQ(ReasonOf(Commit("a", former.epoch.value())), Reason::kFencedMemberEpoch);
}

TEST_F(KafkaMembersTest, AConsumerReleasesADeletedTopicBeforeItGetsTheNextOne) {
  const HeartbeatAnswer former = Beat("a");
  topics_.Delete("t");
  const TopicId next = topics_.Create("t", 2);
  core_->SetTopics(topics_.image(), {first_.topic});
  Flush();
  const HeartbeatAnswer none = Beat("a", former.epoch, former.assignment);
  EXPECT_TRUE(none.assignment.value().empty());
  EXPECT_TRUE(Beat("a", none.epoch, former.assignment).assignment.value().empty());
  EXPECT_EQ(Beat("a", none.epoch, none.assignment).assignment.value().at(1).topic, next);
}

TEST_F(KafkaMembersTest, ConsumersDecideWhereTheyStart) {
  const int32_t epoch = Beat("a").epoch.value();
  ASSERT_TRUE(Commit("a", epoch).ok());
  Load();
  EXPECT_EQ(group().offsets.size(), 1u);
  ASSERT_TRUE(Commit("a", epoch, -1).ok());
  EXPECT_TRUE(group().offsets.empty());
}

}  // namespace
}  // namespace catamaran::broker
