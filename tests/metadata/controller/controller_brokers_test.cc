// Decisions about brokers, leaders and in-sync sets.
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "gtest/gtest.h"
#include "metadata/controller/controller.h"
#include "metadata/image/partition_rules.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class ControllerBrokersTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int32_t id = 1; id <= 3; ++id) {
      machine_.RegisterBroker(id, DirectoryId{Uuid::FromRandom(9, static_cast<uint64_t>(id))});
    }
  }
  void Create(const std::string& name, int32_t partitions, int32_t factor) {
    CreateTopicCommand command = CreateTopic(name, partitions);
    command.replication_factor = factor;
    absl::StatusOr<Answer> answer = machine_.Run(command);
    ASSERT_TRUE(answer.ok()) << answer.status();
  }
  void Restart(int32_t id) {
    machine_.RegisterBroker(id, machine_.image()->brokers().at(BrokerId(id)).directory);
  }
  const TopicState& Topic(const std::string& name) { return *machine_.image()->FindTopic(name); }
  const PartitionState& First(const std::string& name) { return Topic(name).partitions[0]; }
  int LedBy(const std::string& name, int32_t id) {
    int led = 0;
    for (const PartitionState& partition : Topic(name).partitions) {
      led += partition.leader == BrokerId(id) ? 1 : 0;
    }
    return led;
  }
  AlterPartitionCommand Report(const std::string& name, const std::set<int32_t>& in_sync) {
    const PartitionState& state = First(name);
    AlterPartitionCommand command;
    command.broker = state.leader;
    command.epoch = machine_.EpochOf(state.leader.value());
    command.partition = {Topic(name).id, PartitionIndex(0)};
    command.leader_epoch = state.leader_epoch;
    command.partition_epoch = state.partition_epoch;
    for (int32_t id : in_sync) command.in_sync.push_back({BrokerId(id), machine_.EpochOf(id)});
    return command;
  }
  std::set<int32_t> InSync(const std::string& name) {
    std::set<int32_t> ids;
    for (BrokerId id : First(name).in_sync_replicas) ids.insert(id.value());
    return ids;
  }

  Machine machine_;
  Random random_{5};
};

TEST_F(ControllerBrokersTest, ARegisteredBrokerIsFencedUntilItHasSeenItself) {
  RegisterBrokerCommand command;
  command.broker = BrokerId(4);
  command.directory = DirectoryId{Uuid::FromRandom(9, 4)};
  command.incarnation = IncarnationId{Uuid::FromRandom(10, 4)};
  command.address = "h:1";
  command.endpoints = {{"peer", "h:2"}};
  command.cluster = TestCluster();
  absl::StatusOr<Answer> answer = machine_.Run(command);
  ASSERT_TRUE(answer.ok()) << answer.status();
  const int64_t epoch = std::get<BrokerAnswer>(*answer).epoch;
  const BrokerInfo& broker = machine_.image()->brokers().at(BrokerId(4));
  EXPECT_TRUE(broker.fenced);
  EXPECT_EQ(broker.endpoints, command.endpoints);

  const MetadataRevision before = machine_.image()->revision();
  EXPECT_EQ(std::get<BrokerAnswer>(*machine_.Run(command)).epoch, epoch) << "asked again";
  EXPECT_EQ(machine_.image()->revision(), before);

  const auto unfence = [&](int64_t of, int64_t revision) {
    return machine_.Run(UnfenceBrokerCommand{BrokerId(4), of, MetadataRevision(revision)});
  };
  EXPECT_EQ(ReasonIn(unfence(epoch, epoch - 1)), Reason::kFencedEpoch);
  EXPECT_EQ(ReasonIn(unfence(epoch - 1, epoch)), Reason::kFencedEpoch);
  ASSERT_TRUE(unfence(epoch, epoch).ok());
  EXPECT_FALSE(machine_.image()->brokers().at(BrokerId(4)).fenced);
}

// A topic that is made during a rolling restart is as safe as any other.
TEST_F(ControllerBrokersTest, WhoIsDownForAMomentGetsItsReplicasToo) {
  machine_.Fence(2);
  Create("a", 4, 0);
  for (const PartitionState& partition : Topic("a").partitions) {
    EXPECT_EQ(partition.replicas.size(), 3u);
    EXPECT_EQ(partition.in_sync_replicas.size(), 2u);
    EXPECT_NE(partition.leader, BrokerId(2));
  }
  Create("b", 1, 3);
  machine_.RegisterBroker(4, DirectoryId{Uuid::FromRandom(9, 4)});
  Create("c", 4, 3);
  for (const PartitionState& partition : Topic("c").partitions) {
    EXPECT_FALSE(Holds(partition.replicas, BrokerId(2))) << "there are others";
  }
}

TEST_F(ControllerBrokersTest, AFencedBrokersPartitionsAreLedByOthersAtOnce) {
  Create("a", 30, 3);
  EXPECT_EQ(MinInSync(Topic("a"), {}, 3), 2) << "from three replicas on";
  EXPECT_EQ(LedBy("a", 2), 10);
  const MetadataRevision version = Topic("a").version;
  const size_t records = machine_.records();
  machine_.Fence(2);
  EXPECT_EQ(machine_.records() - records, 31u) << "one batch: the broker and 30 partitions";
  EXPECT_EQ(LedBy("a", 2), 0);
  EXPECT_EQ(LedBy("a", 1) + LedBy("a", 3), 30);
  EXPECT_EQ(Topic("a").version, version) << "compare-and-set of its settings goes on";
  EXPECT_GT(LedBy("a", 1), 5) << "its load is spread";
  EXPECT_GT(LedBy("a", 3), 5);
  for (const PartitionState& partition : Topic("a").partitions) {
    EXPECT_EQ(partition.in_sync_replicas.size(), 2u);
    EXPECT_EQ(partition.replicas.size(), 3u);
  }
  // A second time it changes nothing, and one that was fenced leads nothing when it's back.
  const MetadataRevision before = machine_.image()->revision();
  machine_.Fence(2);
  EXPECT_EQ(machine_.image()->revision(), before);
  machine_.Unfence(2);
  EXPECT_EQ(LedBy("a", 2), 0);
}

// Its call waited at a broker that no longer was the controller.
TEST_F(ControllerBrokersTest, AnUnfenceThatComesAfterACleanStopIsRefused) {
  machine_.Fence(2, /*stopped_cleanly=*/true);
  const auto late = machine_.Run(
      UnfenceBrokerCommand{BrokerId(2), machine_.EpochOf(2), machine_.image()->revision()});
  EXPECT_EQ(ReasonIn(late), Reason::kFencedEpoch);
  EXPECT_TRUE(machine_.image()->brokers().at(BrokerId(2)).stopped_cleanly);
}

TEST_F(ControllerBrokersTest, AnAssignmentIsTakenAsGivenAndCheckedFirst) {
  const auto ids = [](std::initializer_list<int32_t> numbers) {
    std::vector<BrokerId> list;
    for (int32_t number : numbers) list.emplace_back(number);
    return list;
  };
  CreateTopicCommand command = CreateTopic("a", 0);
  command.assignments = {ids({2, 3}), ids({3, 1})};
  machine_.Fence(2);
  ASSERT_TRUE(machine_.Run(command).ok());
  ASSERT_EQ(Topic("a").partitions.size(), 2u);
  EXPECT_EQ(First("a").replicas, ids({2, 3}));
  EXPECT_EQ(First("a").in_sync_replicas, ids({3})) << "2 doesn't serve";
  EXPECT_EQ(First("a").leader, BrokerId(3));
  EXPECT_EQ(Topic("a").partitions[1].leader, BrokerId(3));

  command.name = "b";
  command.partition_count = 3;
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kInvalidArgument);
  command.partition_count = 2;
  command.replication_factor = 1;
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kInvalidArgument);
  command.replication_factor = 2;
  command.assignments[1] = ids({3, 3});
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kInvalidArgument);
  command.assignments[1] = ids({3, 9});
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kInvalidArgument);
  command.assignments[1] = ids({});
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kInvalidArgument);

  CreatePartitionsCommand more{"a", 3, {ids({1, 2})}};
  ASSERT_TRUE(machine_.Run(more).ok());
  EXPECT_EQ(Topic("a").partitions[2].leader, BrokerId(1));
  more.partition_count = 5;
  EXPECT_EQ(ReasonIn(machine_.Run(more)), Reason::kInvalidArgument) << "one list for two";
  more.partition_count = 4;
  more.assignments = {ids({1})};
  EXPECT_EQ(ReasonIn(machine_.Run(more)), Reason::kInvalidArgument) << "another factor";
}

TEST_F(ControllerBrokersTest, ADrainingLeaderGivesWayOnceAnotherReplicaIsInSync) {
  Create("a", 1, 2);
  const int32_t leader = First("a").leader.value();
  const int32_t other = First("a").replicas[1].value();
  ASSERT_TRUE(machine_.Run(Report("a", {leader})).ok());
  const DrainBrokerCommand drain{BrokerId(leader), std::nullopt, true};
  ASSERT_TRUE(machine_.Run(drain).ok());
  EXPECT_EQ(First("a").leader.value(), leader) << "nobody else is in sync";
  ASSERT_TRUE(machine_.Run(Report("a", {leader, other})).ok());
  EXPECT_EQ(First("a").leader.value(), other);
}

TEST_F(ControllerBrokersTest, ADrainingBrokerHandsOverAndGetsNothingNew) {
  Create("a", 30, 3);
  ASSERT_TRUE(machine_.Run(DrainBrokerCommand{BrokerId(1), std::nullopt, true}).ok());
  EXPECT_EQ(LedBy("a", 1), 0);
  EXPECT_EQ(First("a").in_sync_replicas.size(), 3u) << "it follows on";
  Create("b", 4, 2);
  for (const PartitionState& partition : Topic("b").partitions) {
    for (BrokerId id : partition.replicas) EXPECT_NE(id, BrokerId(1));
  }
  ASSERT_TRUE(machine_.Run(DrainBrokerCommand{BrokerId(1), std::nullopt, false}).ok());
  EXPECT_EQ(LedBy("a", 1), 0) << "it's given back by an election of preferred leaders";
  absl::StatusOr<Answer> elected = machine_.Run(ElectLeadersCommand{});
  ASSERT_TRUE(elected.ok());
  EXPECT_EQ(std::get<ElectionAnswer>(*elected).changed, 10);
  EXPECT_EQ(LedBy("a", 1), 10);

  EXPECT_EQ(ReasonIn(machine_.Run(DrainBrokerCommand{BrokerId(9), std::nullopt, true})),
            Reason::kUnknownBroker);
  const int64_t old_epoch = machine_.EpochOf(1);
  ASSERT_TRUE(machine_.Run(DrainBrokerCommand{BrokerId(1), old_epoch, true}).ok());
  Restart(1);
  EXPECT_FALSE(machine_.image()->brokers().at(BrokerId(1)).draining) << "it ends with the run";
  EXPECT_EQ(ReasonIn(machine_.Run(DrainBrokerCommand{BrokerId(1), old_epoch, true})),
            Reason::kFencedEpoch);
}

TEST_F(ControllerBrokersTest, ACleanStopKeepsTheStandingOfReplicasAndACrashDoesNot) {
  Create("a", 1, 3);
  const std::vector<BrokerId> order = First("a").replicas;
  machine_.Fence(order[0].value());
  machine_.Fence(order[1].value());
  ASSERT_EQ(First("a").eligible_leader_replicas, std::vector<BrokerId>{order[1]});
  Restart(order[1].value());
  EXPECT_EQ(First("a").eligible_leader_replicas, std::vector<BrokerId>{order[1]})
      << "what it acknowledged was on disk";
  ASSERT_TRUE(machine_.Run(UpdateTopicConfigCommand{"a", {{"durability", "async"}}, {}, {}}).ok());
  ASSERT_TRUE(machine_.Run(UpdateTopicConfigCommand{"a", {{"durability", "sync"}}, {}, {}}).ok());
  machine_.Fence(order[1].value());
  Restart(order[1].value());
  EXPECT_TRUE(First("a").eligible_leader_replicas.empty()) << "nobody knows what it lost";
  EXPECT_EQ(First("a").last_known_eligible, std::vector<BrokerId>{order[1]});

  Restart(order[0].value());
  Create("b", 1, 2);
  const std::vector<BrokerId> pair = First("b").replicas;
  machine_.Fence(pair[0].value(), /*stopped_cleanly=*/true);
  machine_.Fence(pair[1].value(), /*stopped_cleanly=*/true);
  ASSERT_EQ(First("b").eligible_leader_replicas, std::vector<BrokerId>{pair[1]});
  Restart(pair[1].value());
  machine_.ReportLog(pair[1].value(), "b");
  EXPECT_EQ(First("b").leader, pair[1]);
}

// invariants.md P11: after a loss of power of all replicas of an async topic.
TEST_F(ControllerBrokersTest, TheLongestOfThoseThatMayHaveLostSomethingLeads) {
  Create("a", 1, 3);
  ASSERT_TRUE(machine_.Run(UpdateTopicConfigCommand{"a", {{"durability", "async"}}, {}, {}}).ok());
  const std::vector<BrokerId> order = First("a").replicas;
  for (BrokerId id : order) Restart(id.value());
  ASSERT_EQ(First("a").leader, kNoBroker);
  ASSERT_EQ(First("a").last_known_eligible.size(), 2u) << "the first left while enough were there";
  const auto tell = [&](BrokerId id, int64_t epoch, int32_t last_epoch, int64_t end) {
    ReportLogEndsCommand command{id, epoch, {}};
    command.logs.push_back(
        {{Topic("a").id, PartitionIndex(0)}, LeaderEpoch(last_epoch), Offset(end)});
    command.logs.push_back(command.logs.front());  // as a broker in a hurry may say it
    return machine_.Run(command);
  };
  const int64_t epoch = machine_.EpochOf(order[1].value());
  EXPECT_EQ(ReasonIn(tell(order[1], epoch - 1, 1, 50)), Reason::kFencedEpoch);
  ASSERT_TRUE(tell(order[1], epoch, 1, 50).ok());
  EXPECT_EQ(First("a").leader, kNoBroker) << "the other may have more";
  CheckRebuild(*machine_.image());
  const MetadataRevision told = machine_.image()->revision();
  ASSERT_TRUE(tell(order[1], epoch, 1, 50).ok());
  EXPECT_EQ(machine_.image()->revision(), told) << "nothing new";
  // The first had left already; it kept what power took from the others.
  ASSERT_TRUE(tell(order[0], machine_.EpochOf(order[0].value()), 1, 70).ok());
  EXPECT_EQ(First("a").leader, kNoBroker);
  ASSERT_TRUE(tell(order[2], machine_.EpochOf(order[2].value()), 1, 60).ok());
  EXPECT_EQ(First("a").leader, order[0]);
  EXPECT_TRUE(First("a").log_ends.empty());
}

// The same after a new controller has begun, too: who comes back first counts as well.
TEST_F(ControllerBrokersTest, AfterALossOfPowerOfAllTheFirstToComeBackCounts) {
  Create("a", 1, 2);
  ASSERT_TRUE(machine_.Run(UpdateTopicConfigCommand{"a", {{"durability", "async"}}, {}, {}}).ok());
  const std::vector<BrokerId> order = First("a").replicas;
  machine_.limits.without_heartbeat = order;
  Restart(order[1].value());
  EXPECT_EQ(First("a").last_known_eligible, std::vector<BrokerId>{order[1]});
  Restart(order[0].value());
  EXPECT_EQ(First("a").leader, kNoBroker) << "nobody has told yet how long its log is";
  EXPECT_EQ(First("a").last_known_eligible.size(), 2u);
}

TEST_F(ControllerBrokersTest, AReportOfTheLeaderIsCompareAndSet) {
  Create("a", 1, 3);
  const int32_t leader = First("a").leader.value();
  std::vector<int32_t> followers;
  for (BrokerId id : First("a").replicas) {
    if (id.value() != leader) followers.push_back(id.value());
  }
  AlterPartitionCommand shrink = Report("a", {leader, followers[0]});
  ASSERT_TRUE(machine_.Run(shrink).ok());
  EXPECT_EQ(InSync("a"), (std::set<int32_t>{leader, followers[0]}));
  EXPECT_EQ(ReasonIn(machine_.Run(shrink)), Reason::kVersionMismatch) << "an old partition epoch";

  AlterPartitionCommand command = Report("a", {1, 2, 3});
  command.leader_epoch = LeaderEpoch(command.leader_epoch.value() + 1);
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kFencedEpoch);
  command = Report("a", {1, 2, 3});
  command.epoch -= 1;
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kFencedEpoch) << "another life of the leader";
  command = Report("a", {1, 2, 3});
  command.broker = BrokerId(followers[0]);
  command.epoch = machine_.EpochOf(followers[0]);
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kNotLeader);
  command = Report("a", {});
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kInvalidArgument) << "without anybody";
  command = Report("a", {1, 2, 3});
  for (AlterPartitionCommand::Member& member : command.in_sync) {
    if (member.broker == BrokerId(followers[1])) member.epoch -= 1;
  }
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kNotEnoughReplicas)
      << "another life of a follower";
  command = Report("a", {leader});
  command.partition.partition = PartitionIndex(7);
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kUnknownPartition);
  command.partition.topic = TopicId{Uuid::FromRandom(1, 1)};
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kUnknownTopic);

  const Command grow = Report("a", {1, 2, 3});
  machine_.Fence(followers[1]);
  EXPECT_EQ(ReasonIn(machine_.Run(grow)), Reason::kNotEnoughReplicas);
  machine_.Unfence(followers[1]);
  ASSERT_TRUE(machine_.Run(DrainBrokerCommand{BrokerId(followers[1]), std::nullopt, true}).ok());
  ASSERT_TRUE(machine_.Run(Report("a", {1, 2, 3})).ok()) << "it may drain for long";
  EXPECT_EQ(InSync("a"), (std::set<int32_t>{1, 2, 3}));
}

TEST_F(ControllerBrokersTest, ALeaderResignsByLeavingItselfOut) {
  Create("a", 1, 3);
  const int32_t leader = First("a").leader.value();
  std::vector<int32_t> followers;
  for (BrokerId id : First("a").replicas) {
    if (id.value() != leader) followers.push_back(id.value());
  }
  const LeaderEpoch before = First("a").leader_epoch;
  ASSERT_TRUE(machine_.Run(Report("a", {followers[0], followers[1]})).ok());
  EXPECT_EQ(InSync("a"), (std::set<int32_t>{followers[0], followers[1]}));
  EXPECT_NE(First("a").leader.value(), leader);
  EXPECT_GT(First("a").leader_epoch, before);
}

// The last one that holds everything and is there may be mended by a restart.
TEST_F(ControllerBrokersTest, ALeaderDoesNotResignForOneThatIsGone) {
  Create("a", 1, 3);
  const int32_t leader = First("a").leader.value();
  std::vector<int32_t> followers;
  for (BrokerId id : First("a").replicas) {
    if (id.value() != leader) followers.push_back(id.value());
  }
  for (int32_t id : followers) machine_.Fence(id);
  ASSERT_EQ(InSync("a"), (std::set<int32_t>{leader}));
  ASSERT_FALSE(First("a").eligible_leader_replicas.empty());
  const BrokerId eligible = First("a").eligible_leader_replicas.front();
  EXPECT_EQ(ReasonIn(machine_.Run(Report("a", {}))), Reason::kNotEnoughReplicas);
  EXPECT_EQ(First("a").leader, BrokerId(leader));
  EXPECT_EQ(InSync("a"), (std::set<int32_t>{leader}));
  machine_.Unfence(eligible.value());
  ASSERT_TRUE(machine_.Run(Report("a", {})).ok());
  for (int32_t id : {leader, eligible.value()}) machine_.ReportLog(id, "a");
  EXPECT_EQ(First("a").leader, eligible);
}

TEST_F(ControllerBrokersTest, UncleanElectionsHappenOnlyWhenAskedForOrSet) {
  Create("a", 1, 1);
  const int32_t holder = First("a").leader.value();
  machine_.RegisterBroker(holder, DirectoryId{Uuid::FromRandom(77, 77)});
  ASSERT_EQ(First("a").leader, kNoBroker) << "what it held is lost";
  absl::StatusOr<Answer> elected =
      machine_.Run(ElectLeadersCommand{"a", {PartitionIndex(0)}, false});
  ASSERT_TRUE(elected.ok());
  EXPECT_EQ(std::get<ElectionAnswer>(*elected).leaderless, 1);
  EXPECT_EQ(First("a").leader, kNoBroker);
  elected = machine_.Run(ElectLeadersCommand{"a", {PartitionIndex(0)}, true});
  ASSERT_TRUE(elected.ok());
  EXPECT_EQ(std::get<ElectionAnswer>(*elected).changed, 1);
  EXPECT_EQ(First("a").leader, BrokerId(holder));

  CreateTopicCommand loose = CreateTopic("loose");
  loose.configs["unclean.leader.election.enable"] = "true";
  ASSERT_TRUE(machine_.Run(loose).ok());
  machine_.RegisterBroker(First("loose").leader.value(), DirectoryId{Uuid::FromRandom(78, 78)});
  EXPECT_NE(First("loose").leader, kNoBroker);

  EXPECT_EQ(ReasonIn(machine_.Run(ElectLeadersCommand{"none", {}, false})), Reason::kUnknownTopic);
  EXPECT_EQ(ReasonIn(machine_.Run(ElectLeadersCommand{"a", {PartitionIndex(1)}, false})),
            Reason::kUnknownPartition);
}

TEST_F(ControllerBrokersTest, ALowerMinimumNeedsNoEligibleReplicas) {
  Create("a", 1, 3);
  const std::vector<BrokerId> order = First("a").replicas;
  machine_.Fence(order[0].value());
  machine_.Fence(order[1].value());
  ASSERT_FALSE(First("a").eligible_leader_replicas.empty());
  UpdateTopicConfigCommand update;
  update.name = "a";
  update.set["min.insync.replicas"] = "1";
  ASSERT_TRUE(machine_.Run(update).ok());
  EXPECT_TRUE(First("a").eligible_leader_replicas.empty());
}

TEST_F(ControllerBrokersTest, FeatureLevelsRiseOnlyAsFarAsAllUnderstand) {
  ASSERT_TRUE(machine_.Run(ClaimControllerCommand{BrokerId(1)}).ok());
  EXPECT_EQ(machine_.image()->feature_level(), kFeatureLevelMax);
  EXPECT_EQ(ReasonIn(machine_.Run(RaiseFeatureLevelCommand{kFeatureLevelMax + 1})),
            Reason::kUnsupportedVersion);
  absl::StatusOr<Answer> raised = machine_.Run(RaiseFeatureLevelCommand{0});
  ASSERT_TRUE(raised.ok()) << raised.status();
  EXPECT_EQ(std::get<FeatureLevelAnswer>(*raised).level, kFeatureLevelMax);
  RegisterBrokerCommand command;
  command.broker = BrokerId(4);
  command.directory = DirectoryId{Uuid::FromRandom(9, 4)};
  command.incarnation = IncarnationId{Uuid::FromRandom(10, 4)};
  command.address = "h:1";
  command.cluster = TestCluster();
  command.feature_level_min = command.feature_level_max = kFeatureLevelMax + 1;
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kUnsupportedVersion);
  // A record of a level that this version doesn't know stops the node.
  ImageBuilder builder(machine_.image());
  Record record;
  record.mutable_feature_level()->set_metadata_level(kFeatureLevelMax + 1);
  EXPECT_EQ(ReasonOf(builder.Replay(record)), Reason::kUnsupportedVersion);
}

TEST_F(ControllerBrokersTest, AnImageThatDiffersFromThePublishedHashIsNoticed) {
  Create("a", 3, 1);
  absl::StatusOr<Decision> decision =
      Handle(PublishStateHashCommand{}, {}, *machine_.image(), machine_.limits, random_);
  ASSERT_TRUE(decision.ok());
  ASSERT_EQ(decision->records.size(), 1u);
  for (const bool damaged : {false, true}) {
    std::vector<Record> records = SnapshotRecords(*machine_.image());
    if (damaged) {
      for (Record& record : records) {
        if (record.has_partition()) record.mutable_partition()->set_leader_epoch(9);
      }
    }
    absl::StatusOr<ImageRef> image = LoadSnapshot(records, machine_.image()->revision());
    ASSERT_TRUE(image.ok()) << image.status();
    ImageBuilder builder(*image);
    ASSERT_TRUE(builder.Replay(decision->records[0]).ok());
    EXPECT_EQ(builder.Build()->state_differs, damaged);
  }
}

}  // namespace
}  // namespace catamaran::metadata
