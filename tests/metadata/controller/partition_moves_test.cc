// Partitions go to other brokers: by the controller's commands, step by step.
#include "metadata/controller/partition_moves.h"

#include <string>
#include <vector>

#include "base/error.h"
#include "gtest/gtest.h"
#include "tests/metadata/controller/moves_fixture.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

BrokerList Brokers(std::initializer_list<int32_t> numbers) {
  BrokerList ids;
  for (int32_t number : numbers) ids.emplace_back(number);
  return ids;
}

TEST_F(MovesTest, ADrainingLeaderStaysIfTheMoveLeavesOnlyDrainingSuccessors) {
  Create("t", {{BrokerId(5), BrokerId(1), BrokerId(2)}});
  Report("t", Brokers({5}));
  Move("t", Brokers({2, 3, 5}));
  for (const int32_t id : {3, 5}) {
    ASSERT_TRUE(machine_.Run(DrainBrokerCommand{BrokerId(id), machine_.EpochOf(id), true}).ok());
  }
  Report("t", Brokers({5, 1, 3}));
  EXPECT_EQ(At("t").replicas, Brokers({2, 3, 5}));
  EXPECT_EQ(At("t").leader, BrokerId(5));
}

TEST_F(MovesTest, AMoveThatRaisesTheMinimumWaitsUntilEnoughAreInSync) {
  machine_.limits.topic_defaults["min.insync.replicas"] = "3";
  Create("t", {{BrokerId(2), BrokerId(3)}});
  Move("t", Brokers({2, 3, 4}));
  Report("t", Brokers({2, 4}));
  EXPECT_TRUE(At("t").move);
  Report("t", Brokers({2, 3, 4}));
  EXPECT_FALSE(At("t").move);
}

// Any copy may be the one that an operator needs.
TEST(AdvanceMoveTest, NobodyGoesWhereNobodyIsKnownToHoldAnything) {
  PartitionState state;
  state.replicas = Brokers({1, 2, 3});
  state.move = PartitionMove{Brokers({1, 2, 3}), Brokers({1, 2})};
  const std::map<BrokerId, BrokerInfo> brokers;
  AdvanceMove({brokers, 1}, 1, state);
  EXPECT_TRUE(state.move);
  EXPECT_TRUE(state.replicas == Brokers({1, 2, 3}));
}

// As after an election that may have lost something: what others hold counts for nothing then, and
// is still the only other copy.
TEST(AdvanceMoveTest, ACopyThatIsThereStaysUntilEnoughOthersHaveIt) {
  std::map<BrokerId, BrokerInfo> brokers;
  for (BrokerId id : Brokers({1, 2, 3})) brokers[id].fenced = id == BrokerId(2);
  PartitionState state;
  state.replicas = Brokers({1, 2, 3});
  state.leader = BrokerId(1);
  state.in_sync_replicas = Brokers({1});
  state.move = PartitionMove{Brokers({1, 2, 3}), Brokers({1, 2})};
  AdvanceMove({brokers, 2}, 2, state);
  EXPECT_EQ(state.replicas, Brokers({1, 2, 3}));
  brokers[BrokerId(3)].fenced = true;
  AdvanceMove({brokers, 2}, 2, state);
  EXPECT_EQ(state.replicas, Brokers({1, 2})) << "one that is dead needn't be waited for";
}

// Broker 3 was being added and came into sync before the others went, and another target has
// replaced the one that it was in. Then the last one that held everything loses its directory.
TEST(AdvanceMoveTest, WhoWasInSyncStaysWhenTheLastOneIsLost) {
  std::map<BrokerId, BrokerInfo> brokers;
  for (BrokerId id : Brokers({1, 2, 3})) brokers[id].fenced = id == BrokerId(1);
  PartitionState state;
  state.replicas = Brokers({1, 2, 3});
  state.eligible_leader_replicas = Brokers({1});
  state.last_known_eligible = Brokers({3});
  state.move = PartitionMove{Brokers({1, 2}), Brokers({2})};
  DemoteReplica(BrokerId(1), DemotionCause::kDirectoryLost, 1, state);
  AdvanceMove({brokers, 1}, 1, state);
  EXPECT_EQ(state.replicas, Brokers({1, 2, 3}));
  EXPECT_TRUE(Counts(BrokerId(3), state)) << "an operator can have it lead";
}

TEST_F(MovesTest, APartitionGrowsCatchesUpAndShrinks) {
  Create("a", {{BrokerId(1), BrokerId(2), BrokerId(3)}});
  Move("a", Brokers({4, 2, 5}));
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3, 4, 5}));
  EXPECT_EQ(At("a").in_sync_replicas, Brokers({1, 2, 3})) << "who is added doesn't count yet";
  EXPECT_EQ(machine_.image()->moving().size(), 1u);
  Report("a", Brokers({1, 2, 3, 4}));
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3, 4, 5})) << "one of two has caught up";
  const LeaderEpoch before = At("a").leader_epoch;
  Report("a", Brokers({1, 2, 3, 4, 5}));
  EXPECT_EQ(At("a").replicas, Brokers({4, 2, 5}));
  EXPECT_EQ(At("a").in_sync_replicas, Brokers({2, 4, 5}));
  EXPECT_EQ(At("a").leader, BrokerId(4)) << "the old leader has gone";
  EXPECT_GT(At("a").leader_epoch, before);
  EXPECT_TRUE(machine_.image()->moving().empty());
  CheckRebuild(*machine_.image());
}

TEST_F(MovesTest, TheSameAgainChangesNothing) {
  Create("a", {{BrokerId(1)}});
  Move("a", Brokers({2}));
  const MetadataRevision before = machine_.image()->revision();
  EXPECT_EQ(std::get<MovesAnswer>(*machine_.Run(To("a", Brokers({2})))).changed, 0);
  Report("a", Brokers({1, 2}));
  Verify("a", 2);
  EXPECT_EQ(At("a").leader, BrokerId(2));
  EXPECT_GT(machine_.image()->revision(), before);
  EXPECT_EQ(std::get<MovesAnswer>(*machine_.Run(To("a", Brokers({2})))).changed, 0);
  EXPECT_EQ(std::get<MovesAnswer>(*machine_.Run(To("a", {}))).changed, 0) << "nothing to cancel";
}

TEST_F(MovesTest, AnotherOrderTakesForceAtOnce) {
  Create("a", {{BrokerId(1), BrokerId(2)}});
  Move("a", Brokers({2, 1}));
  EXPECT_EQ(At("a").replicas, Brokers({2, 1}));
  EXPECT_EQ(At("a").leader, BrokerId(1)) << "it stays until leaders are given back";
  EXPECT_FALSE(At("a").move);
}

TEST_F(MovesTest, ACancelledMoveGivesTheOldReplicasBack) {
  Create("a", {{BrokerId(1), BrokerId(2), BrokerId(3)}});
  Move("a", Brokers({4, 5, 2}));
  Report("a", Brokers({1, 2, 3, 4}));
  Move("a", {});
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3}));
  EXPECT_EQ(At("a").in_sync_replicas, Brokers({1, 2, 3}));
  EXPECT_FALSE(At("a").move);
}

// The new replica can have a batch that was damaged on the old one after the copy.
TEST_F(MovesTest, ACancelledMoveEndsWhenItsOnlyReplicaInSyncIsVerified) {
  Create("a", {{BrokerId(1)}});
  Create("b", {{BrokerId(1), BrokerId(2)}});
  Create("c", {{BrokerId(1), BrokerId(2), BrokerId(3)}});
  for (const char* name : {"a", "b", "c"}) {
    SCOPED_TRACE(name);
    const BrokerList old_replicas = At(name).replicas;
    Report(name, Brokers({1}));
    Move(name, Brokers({4}));
    Move(name, {});
    Verify(name, 4);
    EXPECT_TRUE(IsAbandoned(BrokerId(4), At(name)));
    EXPECT_TRUE(MustVerifyForMove(BrokerId(1), At(name)));
    Verify(name, 1);
    EXPECT_EQ(At(name).replicas, old_replicas);
    EXPECT_FALSE(At(name).move);
  }
}

TEST_F(MovesTest, ACancelledMoveEndsWhenASecondReplicaIsBackInSync) {
  Create("a", {{BrokerId(1), BrokerId(2)}});
  Report("a", Brokers({1}));
  Move("a", Brokers({1, 3}));
  Move("a", {});
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3}));
  Report("a", Brokers({1, 2}));
  EXPECT_EQ(At("a").replicas, Brokers({1, 2}));
  EXPECT_FALSE(At("a").move);
}

TEST_F(MovesTest, ACancelledMoveWaitsForALeaderButNotForItsNewBroker) {
  Create("a", {{BrokerId(1)}});
  Move("a", Brokers({2}));
  for (int32_t id : {1, 2}) machine_.Fence(id);
  Move("a", {});
  EXPECT_EQ(At("a").replicas, Brokers({1, 2}));
  machine_.Unfence(1);
  machine_.ReportLog(1, "a");
  ASSERT_EQ(At("a").leader, BrokerId(1));
  EXPECT_EQ(At("a").replicas, Brokers({1, 2}));
  Verify("a", 1);
  EXPECT_EQ(At("a").replicas, Brokers({1}));
  EXPECT_FALSE(At("a").move);
}

TEST_F(MovesTest, ANewTargetKeepsAPartialCopyUntilTwoOthersAreInSync) {
  Create("a", {{BrokerId(1)}});
  Move("a", Brokers({2}));
  Move("a", Brokers({3}));
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3}));
  Report("a", Brokers({1, 3}));
  EXPECT_EQ(At("a").replicas, Brokers({1, 3}));
}

// A cluster that can still have brokers of 0.5.0.
class MovesBeforeVerifiedCancelsTest : public MovesTest {
 protected:
  MovesBeforeVerifiedCancelsTest() { feature_level_ = kFeatureLevelOfVerifiedCancels - 1; }
};

TEST_F(MovesBeforeVerifiedCancelsTest, ACancelledMoveWaitsForNoVerification) {
  Create("a", {{BrokerId(1)}});
  Move("a", Brokers({2}));
  Move("a", {});
  EXPECT_EQ(At("a").replicas, Brokers({1}));
  EXPECT_FALSE(At("a").move);
}

// It sends no report, since there is nothing to compare its log with.
TEST_F(MovesBeforeVerifiedCancelsTest, TheOnlyReplicaThatACancelledMoveLeavesIsElected) {
  Create("a", {{BrokerId(1)}});
  Move("a", Brokers({1, 2}));
  machine_.Fence(1);
  machine_.Unfence(1);
  ASSERT_EQ(At("a").leader, kNoBroker) << "the election waits for its report";
  Move("a", {});
  EXPECT_EQ(At("a").replicas, Brokers({1}));
  EXPECT_EQ(At("a").leader, BrokerId(1));
  EXPECT_EQ(At("a").unclean_epoch, LeaderEpoch(0));
}

// What was copied is all that there is: it can't go before enough others are in sync.
TEST_F(MovesTest, ACancelledMoveKeepsWhoIsNeeded) {
  Create("a", {{BrokerId(1), BrokerId(2), BrokerId(3)}});
  Move("a", Brokers({4, 5}));
  Report("a", Brokers({1, 2, 3, 4}));
  machine_.Fence(2);
  machine_.Fence(3);
  EXPECT_EQ(At("a").in_sync_replicas, Brokers({1, 4}));
  Move("a", {});
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3, 4, 5}));
  Verify("a", 1);
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3, 4})) << "5 was only kept for repairs";
  EXPECT_TRUE(At("a").move);
  machine_.Unfence(2);
  Report("a", Brokers({1, 2, 4}));
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3}));
  EXPECT_FALSE(At("a").move);
}

TEST_F(MovesTest, ANewTargetReplacesTheOneBefore) {
  Create("a", {{BrokerId(1), BrokerId(2)}});
  Move("a", Brokers({3, 4}));
  Report("a", Brokers({1, 2, 3}));
  Move("a", Brokers({5, 2}));
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 5})) << "3 and 4 are wanted no more";
  Report("a", Brokers({1, 2, 5}));
  EXPECT_EQ(At("a").replicas, Brokers({5, 2}));
}

// invariants.md P14, on the way down to fewer replicas too.
TEST_F(MovesTest, NeverTakesTheInSyncSetBelowTheMinimum) {
  Create("a", {{BrokerId(1), BrokerId(2), BrokerId(3)}});
  machine_.Fence(2);
  Move("a", Brokers({1, 2}));
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3})) << "without 3 only one would be in sync";
  machine_.Unfence(2);
  Report("a", Brokers({1, 2, 3}));
  Verify("a", 3, At("a").partition_epoch);
  Verify("a", 2, At("a").partition_epoch - 1);
  EXPECT_EQ(At("a").replicas, Brokers({1, 2, 3})) << "none that stays is verified for this move";
  Verify("a", 2, At("a").partition_epoch);
  EXPECT_EQ(At("a").replicas, Brokers({1, 2}));

  Create("b", {{BrokerId(1), BrokerId(2), BrokerId(3)}});
  Move("b", Brokers({5}));
  EXPECT_EQ(At("b").replicas.size(), 4u);
  Report("b", Brokers({1, 2, 3, 5}));
  Verify("b", 5);
  EXPECT_EQ(At("b").replicas, Brokers({5})) << "one replica can't have two in sync";
  SetMinimum("b", "2");
  Move("b", Brokers({5, 4}));
  Report("b", Brokers({5, 4}));
  EXPECT_EQ(At("b").in_sync_replicas, Brokers({5, 4}));
}

// The copy can have been damaged since it was made.
TEST_F(MovesTest, AMoveToOneReplicaEndsWhenThatIsVerified) {
  Create("a", {{BrokerId(1)}});
  Move("a", Brokers({2}));
  EXPECT_FALSE(MustVerifyForMove(BrokerId(2), At("a"))) << "it isn't whole yet";
  Report("a", Brokers({1, 2}));
  Verify("a", 1);
  EXPECT_EQ(At("a").replicas, Brokers({1, 2}));
  EXPECT_TRUE(MustVerifyForMove(BrokerId(2), At("a")));
  Verify("a", 2);
  EXPECT_EQ(At("a").replicas, Brokers({2}));
}

TEST_F(MovesTest, AMoveThatLeavesOneReplicaInSyncEndsWhenThatIsVerifiedOrAnotherIsBack) {
  for (const char* name : {"a", "b"}) {
    Create(name, {{BrokerId(1), BrokerId(2)}});
    Move(name, Brokers({2, 3}));
    EXPECT_FALSE(MustVerifyForMove(BrokerId(2), At(name))) << "every waiting move would read";
    Report(name, Brokers({1, 3}));
    EXPECT_EQ(At(name).replicas, Brokers({1, 2, 3}));
  }
  Verify("a", 3);
  Report("b", Brokers({1, 2, 3}));
  for (const char* name : {"a", "b"}) EXPECT_EQ(At(name).replicas, Brokers({2, 3}));
}

TEST_F(MovesTest, AnAbandonedCopyInSyncStaysWhileOneOtherMightNeedIt) {
  for (const char* name : {"a", "b"}) {
    Create(name, {{BrokerId(1)}});
    Move(name, Brokers({2}));
    Report(name, Brokers({1, 2}));
  }
  Move("a", {});
  EXPECT_EQ(At("a").replicas, Brokers({1, 2}));
  Verify("a", 1);
  EXPECT_EQ(At("a").replicas, Brokers({1}));

  Move("b", Brokers({3}));
  EXPECT_EQ(At("b").replicas, Brokers({1, 2, 3}));
  Report("b", Brokers({1, 2, 3}));
  EXPECT_EQ(At("b").replicas, Brokers({1, 3}));
}

// With all that held records gone, an empty replica must not pass for the partition.
TEST_F(MovesTest, WhoIsBeingAddedIsNoChoiceForAnUncleanElection) {
  Create("a", {{BrokerId(1)}});
  UpdateTopicConfigCommand command;
  command.name = "a";
  command.set["unclean.leader.election.enable"] = "true";
  ASSERT_TRUE(machine_.Run(command).ok());
  Move("a", Brokers({2, 3}));
  machine_.Fence(1);
  EXPECT_EQ(At("a").leader, kNoBroker);
  machine_.Unfence(1);
  machine_.ReportLog(1, "a");
  EXPECT_EQ(At("a").leader, BrokerId(1));
}

TEST_F(MovesTest, OnlySoManyAreCopiedAtATime) {
  machine_.limits.moves_max = 2;
  Create("a", {{BrokerId(1)}, {BrokerId(1)}, {BrokerId(1)}, {BrokerId(1)}});
  for (int32_t i = 0; i < 4; ++i) Move("a", Brokers({2}), i);
  const auto copying = [this] {
    int count = 0;
    for (const PartitionState& state : machine_.image()->FindTopic("a")->partitions) {
      count += IsCopying(state) ? 1 : 0;
    }
    return count;
  };
  EXPECT_EQ(copying(), 2);
  EXPECT_EQ(At("a", 3).replicas, Brokers({1})) << "it waits for its turn";
  EXPECT_EQ(machine_.image()->moving().size(), 4u);
  const MetadataRevision before = machine_.image()->revision();
  ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  EXPECT_EQ(machine_.image()->revision(), before) << "there's no room";
  Report("a", Brokers({1, 2}), 0);
  Verify("a", 2);
  ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  EXPECT_EQ(copying(), 2);
  Move("a", {}, 3);
  EXPECT_FALSE(At("a", 3).move) << "what only waited is given up at once";
  ASSERT_TRUE(machine_.Run(DeleteTopicCommand{.name = "a", .purge = true}).ok());
  EXPECT_TRUE(machine_.image()->moving().empty());
}

TEST_F(MovesTest, WhatCantBeCopiedTakesNoRoom) {
  machine_.limits.moves_max = 2;
  Create("a", {{BrokerId(1)}, {BrokerId(1)}, {BrokerId(2)}});
  for (int32_t i = 0; i < 3; ++i) Move("a", Brokers({3}), i);
  EXPECT_FALSE(IsCopying(At("a", 2)));
  machine_.Fence(1);
  ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  EXPECT_TRUE(IsCopying(At("a", 2))) << "the others have nobody to copy from";
}

TEST_F(MovesTest, KnowsWhoseDirectoryHasTheOnlyCopy) {
  Create("a", {{BrokerId(1)}, {BrokerId(1)}});
  Create("b", {{BrokerId(1), BrokerId(2)}});
  std::vector<BrokerId> gone;
  const auto on = [&](int32_t id) { return LastCopiesOn(BrokerId(id), *machine_.image(), gone); };
  EXPECT_EQ(on(1).partitions, 2);
  EXPECT_EQ(on(1).example, "a-0");
  EXPECT_EQ(on(2).partitions, 0);
  machine_.Fence(1);
  EXPECT_EQ(on(1).partitions, 2);
  machine_.Fence(2);
  EXPECT_EQ(on(1).partitions, 2);
  EXPECT_EQ(on(2).partitions, 1) << "1 left the in-sync set of b-0 first";
  const auto removable = [&](int32_t id, uint64_t directory) {
    return CheckMayBeRemoved(BrokerId(id), DirectoryId{Uuid::FromRandom(9, directory)},
                             *machine_.image(), gone);
  };
  EXPECT_EQ(ReasonOf(removable(1, 1)), Reason::kBrokerNotEmpty);
  EXPECT_TRUE(removable(1, 77).ok()) << "another directory";
  EXPECT_TRUE(removable(3, 3).ok()) << "it holds nothing";
}

TEST_F(MovesTest, TheDirectoryThatCutLogsWaitForHasTheOnlyCopy) {
  Create("a", {{BrokerId(1), BrokerId(2)}});
  for (int32_t id : {1, 2}) machine_.Fence(id);
  machine_.Unfence(2);
  EXPECT_EQ(LastCopiesOn(BrokerId(1), *machine_.image(), {}).partitions, 0);
  machine_.ReportLog(2, "a", /*is_cut=*/true);
  EXPECT_EQ(LastCopiesOn(BrokerId(1), *machine_.image(), {}).partitions, 1);
}

// Each of two that are down has what was acknowledged: one may be given up, not both.
TEST_F(MovesTest, WhoWasRemovedHoldsNothingForTheOthers) {
  machine_.limits.topic_defaults["min.insync.replicas"] = "2";
  Create("a", {{BrokerId(1), BrokerId(2), BrokerId(3)}});
  machine_.Fence(3);
  machine_.Fence(1);
  machine_.Fence(2);
  ASSERT_EQ(At("a").leader, kNoBroker);
  const auto removable = [&](int32_t id, const std::vector<BrokerId>& gone) {
    return CheckMayBeRemoved(BrokerId(id), machine_.image()->brokers().at(BrokerId(id)).directory,
                             *machine_.image(), gone);
  };
  EXPECT_TRUE(removable(1, {}).ok());
  EXPECT_TRUE(removable(2, {}).ok());
  EXPECT_EQ(ReasonOf(removable(2, {BrokerId(1)})), Reason::kBrokerNotEmpty);
}

TEST_F(MovesTest, RefusesWhatCantBe) {
  Create("a", {{BrokerId(1), BrokerId(2)}});
  EXPECT_EQ(ReasonIn(machine_.Run(ReassignPartitionsCommand{})), Reason::kInvalidArgument);
  EXPECT_EQ(ReasonIn(machine_.Run(To("b", Brokers({1})))), Reason::kUnknownTopic);
  EXPECT_EQ(ReasonIn(machine_.Run(To("a", Brokers({1}), 1))), Reason::kUnknownPartition);
  EXPECT_EQ(ReasonIn(machine_.Run(To("a", Brokers({1}), -1))), Reason::kUnknownPartition);
  EXPECT_EQ(ReasonIn(machine_.Run(To("a", Brokers({1, 9})))), Reason::kUnknownBroker);
  EXPECT_EQ(ReasonIn(machine_.Run(To("a", Brokers({3, 3})))), Reason::kInvalidArgument);
  ReassignPartitionsCommand twice = To("a", Brokers({3}));
  twice.targets.push_back(twice.targets[0]);
  EXPECT_EQ(ReasonIn(machine_.Run(twice)), Reason::kInvalidArgument);
  ReassignPartitionsCommand other = To("a", Brokers({3}));
  other.targets[0].id = TopicId{Uuid::FromRandom(7, 7)};
  EXPECT_EQ(ReasonIn(machine_.Run(other)), Reason::kTopicIdMismatch);
  machine_.Fence(3);
  EXPECT_EQ(ReasonIn(machine_.Run(To("a", Brokers({1, 3})))), Reason::kNotEnoughReplicas);

  ReassignPartitionsCommand expecting = To("a", Brokers({4, 5}));
  expecting.targets[0].expected = Brokers({2, 1});
  EXPECT_EQ(ReasonIn(machine_.Run(expecting)), Reason::kVersionMismatch);
  expecting.targets[0].expected = Brokers({1, 2});
  ASSERT_TRUE(machine_.Run(expecting).ok());
  EXPECT_TRUE(machine_.Run(expecting).ok()) << "sent again";
  expecting.targets[0].replicas = Brokers({4});
  EXPECT_EQ(ReasonIn(machine_.Run(expecting)), Reason::kReassignmentInProgress);
}

TEST_F(MovesTest, NewPartitionsAreAsManifoldAsTheOthersWillBe) {
  Create("a", {{BrokerId(1)}});
  Move("a", Brokers({2, 3}));
  ASSERT_TRUE(machine_.Run(CreatePartitionsCommand{"a", 2, {}}).ok());
  EXPECT_EQ(At("a", 1).replicas.size(), 2u);
}

// ---- brokers that leave -------------------------------------------------------------------------

TEST_F(MovesTest, ABrokerIsEmptiedAndRemoved) {
  Create("a", {{BrokerId(1), BrokerId(2), BrokerId(3)}});
  Create("b", {{BrokerId(4), BrokerId(5)}});
  const auto advance = [this](std::vector<BrokerId> dead = {}) {
    const absl::StatusOr<Answer> answer = machine_.Run(AdvanceMovesCommand{std::move(dead)});
    ASSERT_TRUE(answer.ok()) << answer.status();
  };
  const auto remove = [this] {
    return machine_.Run(RemoveBrokerCommand{BrokerId(1), machine_.EpochOf(1)});
  };
  ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(1)}).ok());
  EXPECT_EQ(At("a").leader, BrokerId(2)) << "it hands over first";
  EXPECT_EQ(ReasonIn(remove()), Reason::kBrokerNotEmpty);
  advance();
  const BrokerList& target = At("a").move->target;
  EXPECT_FALSE(Holds(target, BrokerId(1)));
  const BrokerId added = target[0];
  EXPECT_TRUE(added == BrokerId(4) || added == BrokerId(5));

  // Neither its restart nor the end of who was to take over stops it.
  machine_.RegisterBroker(1, machine_.image()->brokers().at(BrokerId(1)).directory);
  EXPECT_TRUE(machine_.image()->brokers().at(BrokerId(1)).decommissioning);
  machine_.Fence(added.value());
  advance();
  EXPECT_TRUE(Holds(At("a").move->target, added)) << "it may come back";
  advance({added});
  const BrokerId other = added == BrokerId(4) ? BrokerId(5) : BrokerId(4);
  EXPECT_EQ(At("a").move->target[0], other);
  EXPECT_FALSE(Holds(At("a").replicas, added));
  Report("a", {BrokerId(2), BrokerId(3), other});
  EXPECT_EQ(At("a").replicas.size(), 3u);
  EXPECT_TRUE(IsEmptied(BrokerId(1), *machine_.image()));
  CheckRebuild(*machine_.image());
  ASSERT_TRUE(remove().ok());
  EXPECT_FALSE(machine_.image()->brokers().contains(BrokerId(1)));
  EXPECT_EQ(ReasonIn(machine_.Run(DecommissionBrokerCommand{BrokerId(1)})), Reason::kUnknownBroker);
}

TEST_F(MovesTest, ABrokerStaysWhereTheOthersAreTooFew) {
  Create("a", {{BrokerId(1), BrokerId(2), BrokerId(3), BrokerId(4)}});
  ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(1)}).ok());
  const absl::StatusOr<Answer> refused = machine_.Run(DecommissionBrokerCommand{BrokerId(2)});
  EXPECT_EQ(ReasonIn(refused), Reason::kReplicationUnavailable);
  EXPECT_NE(std::string(refused.status().message()).find("a-0 has 4 replicas"), std::string::npos);
  ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(1), false}).ok());
  EXPECT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(2)}).ok());
}

TEST_F(MovesTest, ADeadBrokerThatAloneHoldsRecordsStays) {
  Create("a", {{BrokerId(1)}});
  machine_.Fence(1);
  EXPECT_EQ(ReasonIn(machine_.Run(DecommissionBrokerCommand{BrokerId(1)})),
            Reason::kBrokerNotEmpty);
  machine_.Unfence(1);
  EXPECT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(1)}).ok());
}

TEST_F(MovesTest, TheClustersOwnTopicsShrinkWithIt) {
  CreateTopicCommand command;
  command.name = "__own";
  command.internal = true;
  command.assignments = {{BrokerId(1), BrokerId(2), BrokerId(3)}};
  ASSERT_TRUE(machine_.Run(command).ok());
  for (int32_t id : {4, 5}) {
    ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(id)}).ok());
  }
  ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(3)}).ok());
  ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  Verify("__own", 1, At("__own").partition_epoch);
  EXPECT_EQ(At("__own").replicas, Brokers({1, 2}));
  ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  EXPECT_EQ(machine_.image()->FindTopic("__own")->configs.at("min.insync.replicas"), "1")
      << "one may restart";
}

// Two leave together, one of whom can be replaced.
TEST_F(MovesTest, TheClustersOwnTopicsShrinkByNoMoreThanTheyMust) {
  ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(5)}).ok());
  CreateTopicCommand command;
  command.name = "__own";
  command.internal = true;
  command.assignments = {{BrokerId(1), BrokerId(3), BrokerId(4)},
                         {BrokerId(1), BrokerId(3), BrokerId(4)}};
  ASSERT_TRUE(machine_.Run(command).ok());
  for (int32_t id : {4, 3}) {
    ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(id)}).ok());
  }
  const auto minimum = [this] {
    return machine_.image()->FindTopic("__own")->configs.at("min.insync.replicas");
  };
  ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  for (int32_t partition : {0, 1}) {
    ASSERT_TRUE(At("__own", partition).move) << "its copies stay until 2 has one";
    EXPECT_EQ(At("__own", partition).move->target.size(), 2u);
    EXPECT_TRUE(Holds(At("__own", partition).move->target, BrokerId(2)));
  }
  Report("__own", Brokers({1, 2, 3, 4}), 0);
  EXPECT_EQ(At("__own", 0).replicas.size(), 2u);
  ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  EXPECT_EQ(minimum(), "2") << "the other partition's move may end only when two hold everything";
  Report("__own", Brokers({1, 2, 3, 4}), 1);
  ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  EXPECT_EQ(minimum(), "1");
}

TEST_F(MovesTest, WhoLeavesGetsNothingNew) {
  ASSERT_TRUE(machine_.Run(DecommissionBrokerCommand{BrokerId(1)}).ok());
  ASSERT_TRUE(machine_.Run(CreateTopic("a", 20)).ok());
  EXPECT_FALSE(machine_.image()->replica_counts().contains(BrokerId(1)));
  EXPECT_EQ(ReasonIn(machine_.Run(To("a", Brokers({1})))), Reason::kNotEnoughReplicas);
}

}  // namespace
}  // namespace catamaran::metadata
