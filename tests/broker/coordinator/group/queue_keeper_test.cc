// Queues in a coordinator: broker/queue/keeper/README.md.
#include <gmock/gmock.h>

#include "tests/broker/coordinator/group/queue_rig.h"

namespace catamaran::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Names = std::vector<std::string>;

constexpr Duration kNoTime{0};

class QueueKeeperTest : public testing::Test {
 protected:
  QueueKeeperTest() {
    topics_.Finalize();
    jobs_ = topics_.Create("jobs", 2);
    rig_.SetTopics(topics_.image());
  }

  TopicPartitionId Jobs(int32_t index) const { return {jobs_, PartitionIndex(index)}; }
  void Create() { ASSERT_TRUE(rig_.Ask(CreateQueueCommand{"q"}).ok()); }
  QueueDescription Describe() { return rig_.Ask(DescribeQueueCommand{"q"}).value(); }
  absl::StatusOr<QueueOutline> Reset(int64_t start) {
    return rig_.Ask(ResetQueueCommand{"q", {{Jobs(0), Offset(start)}}});
  }

  // With the next session. The log has the offsets from 10 to 100, and the queue starts at its end.
  QueueLoad LoadOf(TopicPartitionId partition, int32_t epoch = 0, int32_t count = 2) {
    return {partition, LeaderEpoch(epoch), ++session_, count, Offset(10), Offset(100)};
  }
  absl::StatusOr<LoadedQueue> Load(const QueueLoad& load, int32_t broker = 1) {
    CATAMARAN_ASSIGN_OR_RETURN(auto answer,
                               rig_.Ask(StoreQueueCommand{"q", BrokerId(broker), {load}}));
    return answer.loaded.at(0);
  }
  absl::StatusOr<LoadedQueue> Load(int32_t epoch = 0, int32_t broker = 1) {
    return Load(LoadOf(Jobs(0), epoch), broker);
  }
  absl::Status Write(const QueueWrite& write, int32_t broker = 1) {
    CATAMARAN_ASSIGN_OR_RETURN(auto answer,
                               rig_.Ask(StoreQueueCommand{"q", BrokerId(broker), {}, {write}}));
    return answer.written.at(0);
  }
  absl::Status Write(int64_t number, int64_t end, std::vector<QueuePage> pages = {}) {
    return Write({Jobs(0), session_, number, Offset(end), 0, std::move(pages)});
  }
  static QueuePage Waiting(int64_t first, int64_t end) {
    return {first / kQueuePageOffsets, {{Offset(first), Offset(end)}}};
  }

  absl::StatusOr<QueueHeartbeatAnswer> Join(const std::string& id, Names topics = {"jobs"}) {
    return rig_.Ask(QueueHeartbeatCommand{"q", id, 0, std::move(topics)});
  }
  absl::StatusOr<QueueHeartbeatAnswer> Beat(const std::string& id, int32_t epoch) {
    return rig_.Ask(QueueHeartbeatCommand{"q", id, epoch});
  }
  absl::Status JoinAsConsumer(int32_t epoch = 0) {
    return rig_.Ask(HeartbeatCommand{"q", "c", epoch, Subscription{{"jobs"}}}).status();
  }

  TestTopics topics_;
  TopicId jobs_;
  QueueRig rig_{{}, topics_.image(), kQueueRigStart};
  uint64_t session_ = 0;
};

// ---- states ----

TEST_F(QueueKeeperTest, ALoadCreatesTheStateButNotTheQueue) {
  EXPECT_EQ(ReasonOf(Load().status()), Reason::kUnknownQueue);
  EXPECT_EQ(rig_.Written(), "-0");
  Create();
  const LoadedQueue loaded = Load(3).value();
  EXPECT_EQ(rig_.Written(), "6 8");
  EXPECT_EQ(loaded.end, Offset(100));
  EXPECT_EQ(loaded.end_epoch, LeaderEpoch(3));
  EXPECT_EQ(loaded.quiet, kNoTime);
  EXPECT_THAT(Describe().outline.state_epochs,
              testing::ElementsAre(testing::Pair(Jobs(0), loaded.state_epoch)));
}

TEST_F(QueueKeeperTest, AWriteStoresOnlyThePagesThatChange) {
  Create();
  ASSERT_TRUE(Load().ok());
  ASSERT_TRUE(Write(1, 3'000, {Waiting(100, 200), {1}, Waiting(2'048, 2'050)}).ok());
  EXPECT_EQ(rig_.Written(), "9 9 8");
  ASSERT_TRUE(Write(2, 3'000, {{0}, Waiting(2'048, 2'050)}).ok());
  EXPECT_EQ(rig_.Written(), "-9 8");
  rig_.FailOver();
  EXPECT_EQ(rig_.Written(), "");
  ASSERT_TRUE(Write(3, 2'049).ok()) << "the session survives";
  EXPECT_EQ(rig_.Written(), "8 9 8");
  EXPECT_EQ(Load()->pages, std::vector{Waiting(2'048, 2'049)});
}

TEST_F(QueueKeeperTest, OldLeadersSessionsAndNumbersAreFenced) {
  Create();
  const QueueLoad first = LoadOf(Jobs(0), 5);
  ASSERT_TRUE(Load(first).ok());
  ASSERT_TRUE(Write(2, 200).ok());
  ASSERT_TRUE(Load(first).ok());
  for (const int64_t number : {1, 2}) {
    EXPECT_EQ(ReasonOf(Write(number, 300)), Reason::kFencedEpoch);
  }
  EXPECT_TRUE(Write(0, 0).ok());
  EXPECT_EQ(rig_.Written(), "-0") << "a check needs the proof, and changes nothing";
  EXPECT_EQ(ReasonOf(Load(4).status()), Reason::kFencedEpoch);
  const LoadedQueue loaded = Load(6).value();
  EXPECT_EQ(loaded.end, Offset(200));
  EXPECT_EQ(loaded.end_epoch, LeaderEpoch(5));
  for (const int64_t number : {0, 3}) {
    EXPECT_EQ(ReasonOf(Write({Jobs(0), first.session, number})), Reason::kFencedEpoch);
  }
  ASSERT_TRUE(Write(1, 200).ok());
  EXPECT_EQ(Load(7)->end_epoch, LeaderEpoch(6));
}

TEST_F(QueueKeeperTest, ALateLoadDoesNotEndALaterSessionOfItsLeader) {
  Create();
  const QueueLoad late = LoadOf(Jobs(0));
  ASSERT_TRUE(Load().ok());
  EXPECT_EQ(ReasonOf(Load(late).status()), Reason::kFencedEpoch);
  EXPECT_TRUE(Write(1, 200).ok());
  session_ = uint64_t{1} << 40;
  ASSERT_TRUE(Load().ok());
  session_ = 0;
  EXPECT_TRUE(Load().ok()) << "a leader that has forgotten the partition counts from a new start";
}

TEST_F(QueueKeeperTest, PagesThatCouldNotBeReadAgainAreRefused) {
  Create();
  ASSERT_TRUE(Load().ok());
  const auto dying = [](std::string reason) {
    return QueuePage{0, {{Offset(1), Offset(2), Fate::kDying, 1, {}, 0, std::move(reason)}}};
  };
  for (const QueuePage& page : {dying("\xff"), dying(std::string(257, 'x')), Waiting(5, 5),
                                Waiting(1'000, 1'025), Waiting(1'999, 2'001)}) {
    EXPECT_EQ(ReasonOf(Write(1, 2'000, {page})), Reason::kInternal);
  }
  EXPECT_TRUE(Write(1, 2'000, {dying(std::string(256, 'x'))}).ok());
}

TEST_F(QueueKeeperTest, ALeaderWaitsForTheLeasesOfOtherBrokers) {
  Create();
  ASSERT_TRUE(Load(0, 1).ok());
  EXPECT_EQ(Load(0, 1)->quiet, kNoTime);
  rig_.Run(seconds(10));
  ASSERT_TRUE(Write(0, 0).ok());
  rig_.Run(milliseconds(500));
  EXPECT_EQ(Load(1, 2)->quiet, kQueueLeaseAtMost - milliseconds(500));
  rig_.Run(milliseconds(500));
  EXPECT_EQ(Load(1, 2)->quiet, kQueueLeaseAtMost - seconds(1)) << "still that of broker 1";
  ASSERT_TRUE(Reset(0).ok());
  EXPECT_EQ(Load(2, 1)->quiet, kQueueLeaseAtMost);
  rig_.Run(seconds(10));
  EXPECT_FALSE(Write({Jobs(0), session_ - 1}, 2).ok());
  EXPECT_EQ(Load(2, 1)->quiet, kNoTime) << "a refusal gives no lease";
  rig_.FailOver();
  EXPECT_EQ(Load(2, 1)->quiet, kQueueLeaseAtMost);
  EXPECT_EQ(Load(LoadOf(Jobs(1)))->quiet, kNoTime);
}

TEST_F(QueueKeeperTest, AResetEndsTheSessionAndKeepsTheLeaderEpoch) {
  Create();
  const int64_t before = Load(5)->state_epoch;
  ASSERT_TRUE(Write({Jobs(0), session_, 1, Offset(200), 7, {Waiting(100, 200)}}).ok());
  ASSERT_TRUE(Reset(150).ok());
  EXPECT_EQ(rig_.Written(), "8 -9");
  for (const uint64_t session : {session_, uint64_t{0}}) {
    EXPECT_EQ(ReasonOf(Write({Jobs(0), session, 2})), Reason::kFencedEpoch);
  }
  EXPECT_EQ(ReasonOf(Load(4).status()), Reason::kFencedEpoch);
  const LoadedQueue loaded = Load(5).value();
  EXPECT_GT(loaded.state_epoch, before);
  EXPECT_EQ(loaded.end, Offset(150));
  EXPECT_EQ(loaded.end_epoch, kNoLeaderEpoch);
  EXPECT_EQ(loaded.deleted, 0);
  ASSERT_TRUE(rig_.Ask(DeleteQueueCommand{"q"}).ok());
  EXPECT_EQ(rig_.Written(), "-6 -8");
  rig_.FailOver();
  Create();
  EXPECT_GT(Load()->state_epoch, loaded.state_epoch) << "even in the same millisecond";
}

TEST_F(QueueKeeperTest, AnAnswerHasLimitedRoomButAtLeastOneState) {
  Create();
  ASSERT_TRUE(Load().ok());
  std::vector<QueuePage> pages;
  for (Offset at(0); at < Offset(8 * kQueuePageOffsets); at += 1) {
    if (at.value() % kQueuePageOffsets == 0) pages.push_back({at.value() / kQueuePageOffsets});
    pages.back().runs.push_back({at, at + 1, Fate::kDying, 1, {}, 0, std::string(256, 'x')});
  }
  ASSERT_TRUE(Write(1, 10'000, pages).ok());
  for (const int32_t first : {0, 1}) {
    const StoreQueueAnswer answer =
        rig_.Ask(StoreQueueCommand{"q", BrokerId(1), {LoadOf(Jobs(first)), LoadOf(Jobs(!first))}})
            .value();
    EXPECT_TRUE(answer.loaded.at(0).ok());
    EXPECT_EQ(ReasonOf(answer.loaded.at(1).status()), Reason::kOverloaded);
    EXPECT_EQ(rig_.Written(), "8");
  }
}

TEST_F(QueueKeeperTest, ACrowdedCoordinatorTakesWritesAndMembersButNothingNew) {
  rig_ = QueueRig({}, topics_.image(), kQueueRigStart, {.queue_bytes_max = 1'300});
  const auto is_over_memory_limit = [&] {
    return rig_.Ask(StoreQueueCommand{"q"})->is_over_memory_limit;
  };
  Create();
  ASSERT_TRUE(Load().ok());
  EXPECT_FALSE(is_over_memory_limit());
  ASSERT_TRUE(Write(1, 200, {Waiting(100, 200)}).ok());
  EXPECT_TRUE(is_over_memory_limit());
  EXPECT_EQ(ReasonOf(rig_.Ask(CreateQueueCommand{"r"}).status()), Reason::kLimitExceeded);
  EXPECT_EQ(ReasonOf(Load(LoadOf(Jobs(1))).status()), Reason::kLimitExceeded);
  EXPECT_TRUE(Join("a").ok());
  ASSERT_TRUE(Load().ok());
  EXPECT_TRUE(Write(1, 2'000, {Waiting(1'500, 2'000)}).ok());
  ASSERT_TRUE(Write(2, 2'000, {{0}, {1}}).ok());
  EXPECT_FALSE(is_over_memory_limit());
}

TEST_F(QueueKeeperTest, AQueueHasALimitedNumberOfTopicsAndPartitions) {
  const auto reset = [&](size_t topics, size_t partitions) {
    ResetQueueCommand command{.group = "q", .creates = true, .validate_only = true};
    for (size_t i = 0; i < topics * partitions; ++i) {
      const TopicId topic{Uuid::FromRandom(0, i / partitions)};
      command.starts.push_back({{topic, PartitionIndex(static_cast<int32_t>(i % partitions))}, {}});
    }
    return rig_.Ask(std::move(command)).status();
  };
  EXPECT_TRUE(reset(kTopicsPerQueueMax, kPartitionsPerQueueMax / kTopicsPerQueueMax).ok());
  EXPECT_EQ(ReasonOf(reset(kTopicsPerQueueMax + 1, 1)), Reason::kLimitExceeded);
  EXPECT_EQ(ReasonOf(reset(2, kPartitionsPerQueueMax / 2 + 1)), Reason::kLimitExceeded);
  Names many;
  while (many.size() <= kTopicsPerQueueMax) many.push_back(Cat("t", many.size()));
  EXPECT_EQ(ReasonOf(Join("a", many).status()), Reason::kLimitExceeded);
  EXPECT_TRUE(rig_.core().ListQueues("", 1, [](const std::string&) { return true; }).empty());
}

// ---- topics ----

// KAFKA-20742.
TEST_F(QueueKeeperTest, PartitionsThatAreAddedAfterAHeartbeatStartAtTheirFirstRecord) {
  ASSERT_TRUE(Join("a").ok());
  topics_.Grow("jobs", 3);
  rig_.SetTopics(topics_.image());
  rig_.FailOver();
  EXPECT_EQ(Load(LoadOf(Jobs(2), 0, 3))->end, Offset(10));
  EXPECT_EQ(Load(LoadOf(Jobs(1), 0, 3))->end, Offset(100));
}

TEST_F(QueueKeeperTest, SoDoThoseThatAreAddedAfterALoadOrAReset) {
  for (const bool resets : {false, true}) {
    Create();
    ASSERT_TRUE(resets ? Reset(0).ok() : Load().ok());
    EXPECT_EQ(Load(LoadOf(Jobs(2), 0, 3))->end, Offset(10));
    EXPECT_EQ(Load(LoadOf(Jobs(1), 0, 3))->end, Offset(100));
    ASSERT_TRUE(rig_.Ask(DeleteQueueCommand{"q"}).ok());
  }
}

TEST_F(QueueKeeperTest, ATopicThatIsNewerThanItsSubscribersStartsAtItsFirstRecord) {
  EXPECT_EQ(Join("a", {"seen", "unseen"})->interval, kHeartbeatIntervalWhileMoving);
  const TopicId seen = topics_.Create("seen", 1);
  rig_.SetTopics(topics_.image());
  EXPECT_EQ(Load(LoadOf({seen, PartitionIndex(0)}))->end, Offset(10));
  const TopicId unseen = topics_.Create("unseen", 1);
  rig_.SetImageOfNextLoad(topics_.image());
  rig_.FailOver();
  EXPECT_EQ(Load(LoadOf({unseen, PartitionIndex(0)}))->end, Offset(10));
  EXPECT_EQ(Beat("a", 1)->interval, seconds(5));
}

TEST_F(QueueKeeperTest, ADeletedTopicIsForgottenButOneThatIsNotKnownYetStays) {
  Create();
  const TopicPartitionId early{TopicId{Uuid::FromRandom(7, 7)}, PartitionIndex(0)};
  const TopicPartitionId other{topics_.Create("other", 1), PartitionIndex(0)};
  for (const TopicPartitionId& each : {early, other, Jobs(0)}) ASSERT_TRUE(Load(LoadOf(each)).ok());
  ASSERT_TRUE(Write(1, 200, {Waiting(100, 200)}).ok());
  topics_.Delete("jobs");
  rig_.SetTopics(topics_.image(), {jobs_});
  EXPECT_EQ(rig_.Written(), "6 -8 -9");
  EXPECT_EQ(ReasonOf(Load().status()), Reason::kUnknownTopic);
  ASSERT_TRUE(Reset(0).ok());
  topics_.Delete("other");
  rig_.SetImageOfNextLoad(topics_.image());
  rig_.FailOver();
  EXPECT_EQ(rig_.Written(), "6 -8");
  EXPECT_EQ(Describe().outline.topics, std::vector{early.topic});
}

// ---- members ----

// The Kafka front leaves out names that no topic can have.
TEST_F(QueueKeeperTest, AMemberWithoutTopicsJoinsAndGetsNothing) {
  EXPECT_EQ(Join("a", {})->assignment, PartitionSet());
  EXPECT_EQ(rig_.Written(), "6 7");
}

TEST_F(QueueKeeperTest, MembersOfASmallTopicHaveAllOfItAndNeverChange) {
  EXPECT_EQ(ReasonOf(Beat("a", 0).status()), Reason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Beat("a", 1).status()), Reason::kUnknownMember);
  EXPECT_EQ(Join("b")->assignment, PartitionSet({Jobs(0), Jobs(1)}));
  EXPECT_EQ(rig_.Written(), "6 7");
  EXPECT_EQ(Join("a")->assignment, PartitionSet({Jobs(0), Jobs(1)}));
  const QueueHeartbeatAnswer answer = Beat("b", 1).value();
  EXPECT_EQ(answer.epoch, MemberEpoch(1));
  EXPECT_EQ(answer.assignment, std::nullopt);
  EXPECT_EQ(rig_.Written(), "");
}

TEST_F(QueueKeeperTest, AMemberWhoseAnswerWasLostGetsItAgain) {
  ASSERT_TRUE(Join("a").ok());
  for (const int32_t partitions : {3, 4}) {
    topics_.Grow("jobs", partitions);
    rig_.SetTopics(topics_.image());
    EXPECT_EQ(Beat("a", 1)->epoch, MemberEpoch(partitions - 1));
  }
  rig_.FailOver();
  EXPECT_EQ(Beat("a", 1)->assignment->size(), 4u);
  EXPECT_EQ(rig_.Written(), "");
  for (const int32_t epoch : {2, 4}) {
    EXPECT_EQ(ReasonOf(Beat("a", epoch).status()), Reason::kFencedMemberEpoch);
    EXPECT_EQ(rig_.Written(), "-0");
  }
  EXPECT_EQ(Beat("a", -1)->epoch, MemberEpoch(0));
  rig_.FailOver();
  EXPECT_EQ(Join("a")->epoch, MemberEpoch(4));
}

TEST_F(QueueKeeperTest, MembersOfALargeTopicShareIt) {
  topics_.Grow("jobs", 100);
  rig_.SetTopics(topics_.image());
  for (const char* id : {"a", "b", "c", "d"}) ASSERT_TRUE(Join(id).ok());
  const PartitionSet last = Describe().members.at(3).assignment;
  EXPECT_EQ(last.size(), 50u);
  EXPECT_TRUE(Contains(last, Jobs(75)) && Contains(last, Jobs(24)));
  EXPECT_EQ(Beat("a", 1)->assignment->back(), Jobs(49));
}

TEST(QueueShareTest, EveryPartitionHasTwoMembers) {
  for (const int32_t partitions : {1, 32, 33, 100, 1'001}) {
    for (const size_t members : {2, 3, 7, 64, 2'000}) {
      std::vector<int> readers(static_cast<size_t>(partitions));
      for (size_t rank = 0; rank < members; ++rank) {
        const QueueShare share = ShareOf({}, partitions, rank, members);
        for (int32_t i = 0; i < share.count; ++i) ++readers.at((share.first + i) % partitions);
      }
      EXPECT_THAT(readers, testing::Each(testing::Ge(2))) << partitions << " for " << members;
    }
  }
}

TEST_F(QueueKeeperTest, ASessionDoesNotRunDuringAPauseOrAFailover) {
  topics_.Configure("q", {{"share.session.timeout.ms", "6000"}});
  rig_.SetTopics(topics_.image());
  EXPECT_EQ(Join("a")->interval, seconds(2));
  EXPECT_EQ(rig_.core().tick_interval(), kTickInterval);
  rig_.Pause(seconds(60));
  rig_.Run(seconds(4));
  rig_.FailOver();
  rig_.Run(seconds(6) + kProofInterval - kTickInterval);
  EXPECT_EQ(ReasonOf(Reset(0).status()), Reason::kGroupNotEmpty);
  EXPECT_EQ(ReasonOf(rig_.Ask(DeleteQueueCommand{"q"}).status()), Reason::kGroupNotEmpty);
  rig_.Run(kTickInterval);
  EXPECT_EQ(rig_.Written(), "6 -7");
  EXPECT_EQ(rig_.core().tick_interval(), kIdleTickInterval);
  for (int year = 0; year < 5; ++year) rig_.Pause(std::chrono::hours(24 * 365));
  EXPECT_TRUE(Reset(0).ok()) << "a queue never expires";
}

TEST_F(QueueKeeperTest, AClientsTextsAreStoredWhateverTheirBytes) {
  ASSERT_TRUE(
      rig_.Ask(QueueHeartbeatCommand{"q", "a", 0, Names{"jobs", "\xfe", "jobs"}, "r\xff", "c\xff"})
          .ok());
  rig_.FailOver();
  const QueueMember member = Describe().members.at(0);
  EXPECT_EQ(member.topics, Names({"?", "jobs"}));
  EXPECT_EQ(member.rack + member.client_id, "r?c?");
}

// ---- names ----

TEST_F(QueueKeeperTest, AQueueIsNoConsumerGroup) {
  Create();
  EXPECT_EQ(ReasonOf(rig_.Ask(CreateQueueCommand{"q"}).status()), Reason::kQueueExists);
  EXPECT_EQ(ReasonOf(JoinAsConsumer()), Reason::kWrongGroupType);
  EXPECT_EQ(ReasonOf(rig_.Ask(ClassicJoinCommand{"q"}).status()), Reason::kWrongGroupType);
  EXPECT_EQ(ReasonOf(rig_.Ask(CommitCommand{"q"}).status()), Reason::kWrongGroupType);
  EXPECT_EQ(ReasonOf(rig_.Ask(AlterOffsetsCommand{.group = "q", .validate_only = true}).status()),
            Reason::kWrongGroupType);
  for (const absl::Status& status :
       {rig_.Ask(DescribeGroupCommand{"q"}).status(), rig_.Ask(DeleteGroupCommand{"q"}).status()}) {
    EXPECT_EQ(ReasonOf(status), Reason::kUnknownGroup);
    EXPECT_THAT(status.ToString(), testing::HasSubstr("is a queue"));
  }
  EXPECT_TRUE(rig_.Ask(FetchOffsetsCommand{"q"})->empty());
  EXPECT_TRUE(rig_.core().groups().empty());
}

TEST_F(QueueKeeperTest, OnlyAVacantConsumerGroupGivesWay) {
  ASSERT_TRUE(JoinAsConsumer().ok());
  for (const absl::Status& status :
       {rig_.Ask(CreateQueueCommand{"q"}).status(), Join("a").status(), Load().status()}) {
    EXPECT_EQ(ReasonOf(status), Reason::kWrongGroupType);
  }
  ASSERT_TRUE(JoinAsConsumer(kLeaveEpoch).ok());
  EXPECT_TRUE(rig_.Ask(CreateQueueCommand{"q", /*validate_only=*/true}).ok());
  EXPECT_EQ(rig_.Written(), "-0");
  EXPECT_TRUE(Join("a").ok());
  EXPECT_EQ(rig_.Written(), "-2 6 7");
}

TEST_F(QueueKeeperTest, AListSkipsWhatItsFilterHides) {
  for (const char* name : {"a", "b", "c", "d"})
    ASSERT_TRUE(rig_.Ask(CreateQueueCommand{name}).ok());
  const auto listed = rig_.core().ListQueues("a", 1, [](const std::string& q) { return q != "b"; });
  ASSERT_EQ(listed.size(), 1u);
  EXPECT_EQ(listed[0].name, "c");
}

}  // namespace
}  // namespace catamaran::broker
