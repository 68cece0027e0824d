// RaftNodes in the simulated world: whole nodes with their driver, over simulated stores and
// connections.
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "gtest/gtest.h"
#include "raft/driver/store_queue.h"
#include "tests/raft/driver/driver_group.h"

namespace catamaran::raft {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(DriverSim, ThreeNodesFoundAClusterAndCommit) {
  DriverGroup group(1);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitLeader());
  ASSERT_TRUE(group.AwaitProgress());
  for (int i = 0; i < 100; ++i) group.Propose(*group.Leader());
  ASSERT_TRUE(group.Await([&] { return group.acknowledged >= 101 && group.Converged(); }));
  for (auto& replica : group.replicas) {
    const RaftNodeStatus status = replica->raft->status();
    EXPECT_EQ(status.state, NodeState::kRunning);
    EXPECT_EQ(status.members.size(), 3u);
    EXPECT_EQ(status.cluster, group.at(0).raft->status().cluster);
    EXPECT_EQ(replica->noted, status.cluster);
    EXPECT_GT(status.start_counter, 0u);
  }
  group.CheckOutcomes();
}

TEST(DriverSim, TellsWhoLeads) {
  DriverGroup group(21);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitLeader());
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica& first = *group.Leader();
  for (auto& replica : group.replicas) {
    ASSERT_TRUE(group.Await([&] {
      return !replica->leaderships.empty() && replica->leaderships.back().leader.has_value();
    }));
    const Leadership& now = replica->leaderships.back();
    EXPECT_EQ(now.leads, replica.get() == &first);
    EXPECT_EQ(now.leader, first.id);
    EXPECT_EQ(now.term, first.raft->core()->term());
  }
  group.Isolate(first, true);
  ASSERT_TRUE(group.Await([&] { return !first.leaderships.back().leads; }));
  ASSERT_TRUE(group.Await([&] { return group.Leader() != nullptr && group.Leader() != &first; }));
  // The core leads first, and says so when it's served.
  ASSERT_TRUE(group.Await([&] { return group.Leader()->leaderships.back().leads; }));
  Term before;
  for (const Leadership& told : group.Leader()->leaderships) {
    EXPECT_LE(before, told.term);
    before = told.term;
  }
}

// It could go on sending heartbeats, and would never apply anything.
TEST(DriverSim, WhoseDiskHangsLeadsNoLonger) {
  DriverGroup group(23);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitLeader());
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica& first = *group.Leader();
  first.pool->Hang(true);
  group.Propose(first);
  ASSERT_TRUE(group.Await([&] { return group.Leader() != nullptr && group.Leader() != &first; },
                          2 * kStoreStalledAfter));
  EXPECT_TRUE(first.raft->storage_stalled());
  ASSERT_TRUE(group.AwaitProgress());
  first.pool->Hang(false);
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
  EXPECT_FALSE(first.raft->storage_stalled());
  group.CheckOutcomes();
}

// A voter whose disk is full or hangs answers heartbeats, and in an idle group it lacks nothing.
TEST(DriverSim, NoChangeReliesOnAVoterThatStoresNothing) {
  for (const bool hangs : {false, true}) {
    SCOPED_TRACE(hangs ? "hangs" : "full");
    DriverGroup group(24);
    group.AddFounders(3);
    group.StartAll();
    ASSERT_TRUE(group.AwaitProgress());
    ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
    SimReplica& leader = *group.Leader();
    SimReplica& sick = group.at(leader.node.value() % 3);
    SimReplica& healthy = group.at((leader.node.value() + 1) % 3);
    const auto demote = [&] {
      auto result = std::make_shared<absl::Status>(absl::UnknownError("no answer"));
      leader.raft->ChangeMembership(
          {DemoteVoter{healthy.id}},
          [result](const absl::StatusOr<LogPosition>& done) { *result = done.status(); });
      group.world.RunFor(seconds(4));
      return *result;
    };
    const auto harm = [&](bool on) { hangs ? sick.pool->Hang(on) : sick.disk->SetFull(on); };
    harm(true);
    ASSERT_EQ(ReasonOf(demote()), Reason::kNotEnoughReplicas) << group.Describe();
    const LogIndex last = leader.raft->status().last;
    EXPECT_EQ(ReasonOf(demote()), Reason::kNotEnoughReplicas);
    EXPECT_EQ(leader.raft->status().last, last) << "a repetition is rejected at once";
    ASSERT_TRUE(group.AwaitProgress());
    harm(false);
    ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
    EXPECT_TRUE(demote().ok());
  }
}

TEST(DriverSim, CarriesMessagesOfMembersOnly) {
  DriverGroup group(22);
  group.AddFounders(2);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica& to = group.at(1);
  const auto send = [&](SimReplica& from, std::string text) {
    from.executor->Post([&from, &to, text] { from.raft->Send(to.id, Buffer::Copy(text)); });
  };
  send(group.at(0), "hello");
  send(group.at(0), std::string(kUserMessageBytesMax + 1, 'x'));
  ASSERT_TRUE(group.Await([&] { return to.messages.size() == 1; }));
  EXPECT_EQ(to.messages[0], "1: hello");
  // A replica that was removed goes on for a while: it isn't heard.
  group.Leader()->raft->ChangeMembership({RemoveMember{group.at(0).id}},
                                         [](const absl::StatusOr<LogPosition>&) {});
  ASSERT_TRUE(group.Await(
      [&] { return FindMember(to.raft->core()->membership(), group.at(0).id) == nullptr; }));
  send(group.at(0), "still there");
  group.world.RunFor(seconds(5));
  EXPECT_EQ(to.messages.size(), 1u);
}

TEST(DriverSim, ASoleVoterLeadsAtOnce) {
  DriverGroup group(2);
  group.AddFounders(1);
  group.StartAll();
  ASSERT_TRUE(group.Await([&] { return group.Leader() != nullptr; }, milliseconds(200)));
  ASSERT_TRUE(group.AwaitProgress());
  group.PowerCut(group.at(0));
  group.Start(group.at(0));
  ASSERT_TRUE(group.Await([&] { return group.Leader() != nullptr; }, milliseconds(200)));
  ASSERT_TRUE(group.AwaitProgress());
  group.CheckOutcomes();
}

TEST(DriverSim, ANodeJoinsBySeedsAsALearner) {
  DriverGroup group(3);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  // It knows one node only, which may not lead.
  SimReplica& joiner = group.AddReplica(9, {}, {"h2:raft"});
  group.Start(joiner);
  ASSERT_TRUE(group.Await([&] {
    return joiner.raft->core() != nullptr && !joiner.raft->core()->membership().voters.empty() &&
           group.Converged();
  }));
  EXPECT_TRUE(IsLearner(joiner.raft->core()->membership(), joiner.id));
  EXPECT_EQ(joiner.raft->status().cluster, group.at(0).raft->status().cluster);
}

TEST(DriverSim, ASnapshotBringsALaggardUp) {
  DriverGroup group(4);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica* behind = group.Leader() == &group.at(0) ? &group.at(1) : &group.at(0);
  group.Kill(*behind);
  for (int i = 0; i < 1'000; ++i) {
    if (SimReplica* leader = group.Leader()) group.Propose(*leader);
    group.world.RunFor(milliseconds(1));
  }
  ASSERT_TRUE(group.Await([&] { return group.acknowledged > 900; }));
  EXPECT_GT(group.Leader()->machine->images(), 0);
  group.Start(*behind);
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
  EXPECT_GT(behind->machine->restores(), 0);
  group.CheckOutcomes();
}

// The core gives up a snapshot for a newer one while the disk still writes it: the place of the
// newer one must not go to an image of the follower's own. Without that rule seeds 12 and 22 fail.
TEST(DriverSim, WhatASlowDiskReceivesIsNotOverwritten) {
  for (uint64_t seed = 1; seed <= 25; ++seed) {
    DriverGroup group(seed);
    group.core.snapshot_after_entries = 2;
    group.core.snapshot_after_bytes = 100;
    group.core.entries_kept = 0;
    group.core.snapshot_chunk_bytes_max = 1 << 20;
    group.AddFounders(3);
    group.StartAll();
    ASSERT_TRUE(group.AwaitProgress());
    SimReplica& slow = group.Leader() == &group.at(0) ? group.at(1) : group.at(0);
    Random& random = group.world.random();
    bool hangs = false;
    SimReplica* isolated = nullptr;
    for (int i = 0; i < 600; ++i) {
      if (random.OneIn(8)) {
        if (isolated != nullptr) group.Isolate(*isolated, false);
        isolated = random.OneIn(3) ? nullptr : &group.at(static_cast<int>(random.Below(3)));
        if (isolated != nullptr) group.Isolate(*isolated, true);
      }
      if (random.OneIn(8)) slow.pool->Hang(hangs = !hangs);
      if (SimReplica* leader = group.Leader()) group.Propose(*leader);
      group.world.RunFor(Duration(random.Between(1'000'000, 100'000'000)));
    }
    if (isolated != nullptr) group.Isolate(*isolated, false);
    slow.pool->Hang(false);
    ASSERT_TRUE(group.Await([&] { return group.Converged(); })) << "seed " << seed;
    ASSERT_TRUE(slow.failure.ok()) << slow.failure << ", seed " << seed;
    group.CheckOutcomes();
  }
}

TEST(DriverSim, AQuorumWhoseAddressesAllChangedFormsAgainFromOneSeed) {
  DriverGroup group(5);
  group.AddFounders(5);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  for (auto& replica : group.replicas) group.PowerCut(*replica);
  for (auto& replica : group.replicas) group.Move(*replica);
  // Everybody is told where one of them is now; it's told of nobody.
  for (auto& replica : group.replicas) {
    if (replica.get() != &group.at(3)) replica->seeds = {group.at(3).host + ":raft"};
  }
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
  // The leader has written the new places into the membership.
  ASSERT_TRUE(group.Await([&] {
    for (const MemberView& view : group.Leader()->raft->status().members) {
      for (auto& replica : group.replicas) {
        if (replica->id == view.member.id &&
            view.member.endpoints != std::vector<std::string>{replica->host + ":raft"}) {
          return false;
        }
      }
    }
    return true;
  }));
  group.CheckOutcomes();
}

// A learner speaks only when it's spoken to; nobody would find it where it is now.
TEST(DriverSim, ALearnerThatMovedIsFoundAgainThoughNobodyElseHas) {
  DriverGroup group(15);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica& learner = group.AddReplica(9, {}, {"h2:raft"});
  group.Start(learner);
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
  ASSERT_TRUE(IsLearner(learner.raft->core()->membership(), learner.id));
  group.Kill(learner);
  group.Move(learner);
  learner.seeds.clear();
  group.Start(learner);
  ASSERT_TRUE(group.Await([&] { return learner.raft->status().leader.has_value(); }, seconds(10)));
  ASSERT_TRUE(group.AwaitProgress());
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
  group.CheckOutcomes();
}

// Whether or not it was told: what was removed on purpose doesn't ask to be taken in again.
TEST(DriverSim, ARemovedLearnerStaysOut) {
  for (const bool told : {true, false}) {
    SCOPED_TRACE(told);
    DriverGroup group(16);
    group.AddFounders(3);
    group.StartAll();
    ASSERT_TRUE(group.AwaitProgress());
    SimReplica& learner = group.AddReplica(9, {}, {"h1:raft", "h2:raft", "h3:raft"});
    group.Start(learner);
    ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
    // Beyond the entry of its admission, so that it knows that this was committed.
    ASSERT_TRUE(group.AwaitProgress());
    ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
    if (!told) group.Kill(learner);
    std::optional<bool> removed;
    group.Leader()->raft->ChangeMembership(
        {RemoveMember{learner.id}},
        [&](const absl::StatusOr<LogPosition>& done) { removed = done.ok(); });
    ASSERT_TRUE(group.Await([&] { return removed.has_value(); }));
    ASSERT_TRUE(*removed);
    if (!told) group.Start(learner);
    group.world.RunFor(seconds(60));
    ASSERT_NE(group.Leader(), nullptr);
    EXPECT_EQ(FindMember(group.Leader()->raft->core()->membership(), learner.id), nullptr);
  }
}

TEST(DriverSim, AWipedDirectoryNeverVotesUnderItsOldName) {
  DriverGroup group(6);
  group.automatic_quorum = true;
  group.keeper.dead_after = seconds(5);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica& wiped = group.at(1);
  const ReplicaId old = wiped.id;
  group.Kill(wiped);
  group.Wipe(wiped);
  group.Start(wiped);
  ASSERT_TRUE(group.Await([&] {
    return wiped.raft->core() != nullptr && IsLearner(wiped.raft->core()->membership(), wiped.id);
  }));
  // As a learner it has no vote; when the old directory has been silent for long enough it takes
  // its place.
  ASSERT_TRUE(group.Await([&] {
    const Membership& membership = wiped.raft->core()->membership();
    return !membership.is_joint() && IsVoter(membership, wiped.id) && !IsVoter(membership, old);
  }));
  ASSERT_TRUE(group.AwaitProgress());
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
}

// None of these leaders hears the old directory, and none leads for `dead_after`.
TEST(DriverSim, ASupersededDirectoryIsReplacedAlthoughLeadersChange) {
  DriverGroup group(6);
  std::optional<ReplicaId> registered;
  group.automatic_quorum = true;
  group.is_superseded = [&](const ReplicaId&, const ReplicaId& by) { return by == registered; };
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica& wiped = *group.Leader();
  const ReplicaId old = wiped.id;
  group.Kill(wiped);
  group.Wipe(wiped);
  group.Start(wiped);
  registered = wiped.id;
  for (int i = 0; i < 5; ++i) {
    group.world.RunFor(seconds(6));
    ASSERT_TRUE(group.AwaitProgress());
    ASSERT_TRUE(group.Leader()->raft->TransferLeadership(std::nullopt).ok());
  }
  const Membership& membership = wiped.raft->core()->membership();
  EXPECT_TRUE(IsVoter(membership, wiped.id));
  EXPECT_TRUE(WasRemoved(membership, old));
}

// The time that the leader was in office before doesn't count as silence of the new member.
TEST(DriverSim, ANewDirectoryIsNotRemovedBeforeItCanAnswer) {
  DriverGroup group(6);
  group.automatic_quorum = true;
  group.is_superseded = [&](const ReplicaId&, const ReplicaId& by) {
    return by == group.at(0).id || by == group.at(1).id || by == group.at(2).id;
  };
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  group.world.RunFor(2 * group.keeper.dead_after);
  SimReplica& leader = *group.Leader();
  const SimReplica& follower = group.at(&leader == &group.at(0) ? 1 : 0);
  SimReplica& second = group.AddReplica(follower.node.value(), {}, {leader.host + ":raft"});
  group.Start(second);
  ASSERT_TRUE(group.Await([&] { return IsLearner(leader.raft->core()->membership(), second.id); }));
  group.Isolate(second, true);
  const auto removed = [&] { return WasRemoved(leader.raft->core()->membership(), second.id); };
  EXPECT_FALSE(group.Await(removed, seconds(2)));
  EXPECT_TRUE(group.Await(removed, seconds(5)));
}

// Its second directory never got to vote; neither of the two may stay in the membership for ever.
TEST(DriverSim, ANodeThatIsWipedTwiceLeavesNothingBehind) {
  DriverGroup group(8);
  group.automatic_quorum = true;
  group.keeper.dead_after = seconds(5);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica& wiped = group.at(1);
  for (int i = 0; i < 2; ++i) {
    group.Kill(wiped);
    group.Wipe(wiped);
    group.Start(wiped);
    ASSERT_TRUE(group.Await([&] {
      return wiped.raft->core() != nullptr && IsLearner(wiped.raft->core()->membership(), wiped.id);
    }));
  }
  ASSERT_TRUE(group.Await([&] {
    const Membership& membership = wiped.raft->core()->membership();
    return !membership.is_joint() && AllIds(membership).size() == 3 &&
           IsVoter(membership, wiped.id);
  }));
}

TEST(DriverSim, ACopyOfADirectoryIsRefused) {
  DriverGroup group(7);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica& original = group.at(2);
  group.Kill(original);
  SimReplica& copy = group.Clone(original);
  group.Start(original);  // start 2
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
  group.Kill(original);
  group.Start(original);  // start 3
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
  group.Kill(original);
  group.Start(copy);  // a backup that is put back: start 2
  ASSERT_TRUE(group.Await([&] { return !copy.failure.ok(); }));
  EXPECT_EQ(ReasonOf(copy.failure), Reason::kDirectoryMismatch);
  EXPECT_EQ(copy.raft->status().state, NodeState::kFailed);
  group.Start(original);
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
}

// Two processes in the same start: the directory was copied while its node was down.
TEST(DriverSim, OfTwinsOneOnlyStays) {
  for (uint64_t seed = 70; seed < 80; ++seed) {
    DriverGroup group(seed);
    group.AddFounders(3);
    group.StartAll();
    ASSERT_TRUE(group.AwaitProgress());
    SimReplica& original = group.at(2);
    group.Kill(original);
    SimReplica& twin = group.Clone(original);
    group.Start(original);
    group.Start(twin);
    ASSERT_TRUE(group.Await([&] { return !original.failure.ok() || !twin.failure.ok(); }));
    SimReplica& stopped = original.failure.ok() ? twin : original;
    EXPECT_EQ(ReasonOf(stopped.failure), Reason::kDirectoryMismatch);
    ASSERT_TRUE(group.AwaitProgress());
  }
}

TEST(DriverSim, ANodeOfAnotherClusterIsRefused) {
  DriverGroup group(8);
  group.AddFounders(3);
  group.AddFounders(1);  // node 1 of another cluster
  group.at(3).node = BrokerId(7);
  group.at(3).id.node = BrokerId(7);
  group.at(3).founders = {{BrokerId(7), {"h4:raft"}}};
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  ASSERT_TRUE(group.Await([&] {
    return group.at(3).raft->core() != nullptr && group.at(3).raft->core()->commit() > kNoIndex;
  }));
  ClusterId ours = group.at(0).raft->status().cluster;
  EXPECT_NE(group.at(3).raft->status().cluster, ours);
  // A member of one cluster comes back where a member of the other one was.
  group.Kill(group.at(3));
  group.Kill(group.at(1));
  group.at(3).host.swap(group.at(1).host);
  group.Start(group.at(3));
  ASSERT_TRUE(group.Await([&] {
    for (int i : {0, 2}) {
      const std::string refusal = group.at(i).raft->status().last_refusal;
      if (refusal.find("wrong") != std::string::npos) return true;
    }
    return false;
  }));
  group.Start(group.at(1));
  ASSERT_TRUE(group.AwaitProgress());
}

TEST(DriverSim, AFullDiskRefusesAndResumes) {
  DriverGroup group(9);
  group.AddFounders(1);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  group.at(0).disk->SetFull(true);
  group.Propose(group.at(0));  // finds out
  ASSERT_TRUE(group.Await([&] { return group.at(0).raft->status().storage_full; }));
  const int rejected = group.rejected;
  group.Propose(group.at(0));
  ASSERT_TRUE(group.Await([&] { return group.rejected == rejected + 1; }));
  group.at(0).disk->SetFull(false);
  ASSERT_TRUE(group.AwaitProgress());
  group.CheckOutcomes();
}

TEST(DriverSim, AFailedSyncStopsTheNode) {
  DriverGroup group(10);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica& failing = *group.Leader();
  failing.disk->FailNext();
  group.Propose(failing);
  ASSERT_TRUE(group.Await([&] { return !failing.failure.ok(); }));
  EXPECT_EQ(ReasonOf(failing.failure), Reason::kStorageFailed);
  EXPECT_EQ(failing.raft->status().state, NodeState::kFailed);
  ASSERT_TRUE(group.AwaitProgress());  // the others go on
  group.Kill(failing);
  group.Start(failing);
  ASSERT_TRUE(group.Await([&] { return group.Converged(); }));
  group.CheckOutcomes();
}

TEST(DriverSim, LeadershipIsHandedOver) {
  DriverGroup group(11);
  group.AddFounders(3);
  group.StartAll();
  ASSERT_TRUE(group.AwaitProgress());
  SimReplica* before = group.Leader();
  before->executor->Post([&] { EXPECT_TRUE(before->raft->TransferLeadership(std::nullopt).ok()); });
  ASSERT_TRUE(group.Await([&] { return group.Leader() != nullptr && group.Leader() != before; },
                          milliseconds(500)));
  ASSERT_TRUE(group.AwaitProgress());
}

}  // namespace
}  // namespace catamaran::raft
