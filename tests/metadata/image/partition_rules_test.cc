// The rules of in-sync sets and leaders, by cases and by walks over random histories.
#include "metadata/image/partition_rules.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "base/random.h"
#include "gtest/gtest.h"

namespace catamaran::metadata {
namespace {

std::vector<BrokerId> Ids(std::initializer_list<int32_t> numbers) {
  std::vector<BrokerId> ids;
  for (int32_t number : numbers) ids.emplace_back(number);
  return ids;
}

class RulesTest : public ::testing::Test {
 protected:
  void Make(int32_t replicas, int32_t min_in_sync) {
    min_in_sync_ = min_in_sync;
    for (int32_t id = 1; id <= replicas; ++id) {
      brokers_[BrokerId(id)].id = BrokerId(id);
      state_.replicas.emplace_back(id);
    }
    state_.in_sync_replicas = state_.replicas;
    state_.leader = BrokerId(1);
  }
  Election Elect(BrokerId has_waited = kNoBroker) {
    return metadata::Elect({brokers_, min_in_sync_, unclean_, has_waited}, state_);
  }
  Election Fence(int32_t id) {
    brokers_[BrokerId(id)].fenced = true;
    DemoteReplica(BrokerId(id), DemotionCause::kFenced, min_in_sync_, state_);
    return Elect();
  }
  Election RestartUnproven(int32_t id) {
    brokers_[BrokerId(id)].fenced = true;
    DemoteReplica(BrokerId(id), DemotionCause::kUnproven, min_in_sync_, state_);
    return Elect();
  }
  Election Unfence(int32_t id) {
    brokers_[BrokerId(id)].fenced = false;
    return Elect();
  }

  Election Tell(int32_t id, int32_t last_epoch, int64_t end) {
    ReportLogEnd({BrokerId(id), brokers_[BrokerId(id)].epoch, LeaderEpoch(last_epoch), Offset(end)},
                 state_);
    return Elect();
  }

  std::map<BrokerId, BrokerInfo> brokers_;
  PartitionState state_;
  int32_t min_in_sync_ = 1;
  bool unclean_ = false;
};

TEST_F(RulesTest, TheNextReplicaInSyncLeadsUnderAHigherEpoch) {
  Make(3, 2);
  EXPECT_EQ(Fence(1), Election::kChanged);
  EXPECT_EQ(state_.leader, BrokerId(2));
  EXPECT_EQ(state_.leader_epoch, LeaderEpoch(1));
  EXPECT_EQ(state_.in_sync_replicas, Ids({2, 3}));
  EXPECT_TRUE(state_.eligible_leader_replicas.empty()) << "two of two are in sync";
  EXPECT_EQ(Fence(3), Election::kUnchanged);
  EXPECT_EQ(state_.leader_epoch, LeaderEpoch(1));
  EXPECT_EQ(state_.eligible_leader_replicas, Ids({3}));
}

// KIP-966: what left while too few were in sync holds all that was acknowledged.
TEST_F(RulesTest, AnEligibleReplicaLeadsWhenNobodyIsInSync) {
  Make(3, 2);
  Fence(1);
  Fence(2);
  Fence(3);
  EXPECT_EQ(state_.leader, kNoBroker);
  EXPECT_TRUE(state_.in_sync_replicas.empty());
  EXPECT_EQ(state_.eligible_leader_replicas, Ids({2, 3}));
  EXPECT_EQ(Unfence(1), Election::kUnchanged) << "it left while enough were in sync";
  Unfence(3);
  for (int32_t id : {1, 3}) Tell(id, 0, 20);
  EXPECT_EQ(Elect(/*has_waited=*/BrokerId(3)), Election::kChanged);
  EXPECT_EQ(state_.leader, BrokerId(3));
  EXPECT_EQ(state_.in_sync_replicas, Ids({3}));
  EXPECT_EQ(state_.eligible_leader_replicas, Ids({2}));
}

TEST_F(RulesTest, WhoRestartedWithoutProofWaitsForTheOthersThatDid) {
  Make(3, 2);
  Fence(1);
  RestartUnproven(2);
  EXPECT_EQ(state_.last_known_eligible, Ids({2}));
  RestartUnproven(3);
  EXPECT_EQ(state_.last_known_eligible, Ids({2, 3}));
  EXPECT_EQ(Unfence(3), Election::kUnchanged) << "2 may hold more";
  EXPECT_EQ(Unfence(1), Election::kUnchanged);
  EXPECT_EQ(Unfence(2), Election::kUnchanged) << "which one holds more isn't known";
  EXPECT_EQ(Tell(2, 4, 100), Election::kUnchanged);
  EXPECT_EQ(Tell(1, 9, 99), Election::kUnchanged) << "it has nothing that 2 lacks";
  EXPECT_EQ(Tell(3, 5, 90), Election::kMayHaveLost);
  EXPECT_EQ(state_.in_sync_replicas, Ids({3})) << "a later epoch goes before a longer log";
  EXPECT_TRUE(state_.last_known_eligible.empty());
  EXPECT_TRUE(state_.log_ends.empty());
}

TEST_F(RulesTest, WhatWasToldBeforeAnotherRestartIsWorthNothing) {
  Make(3, 2);
  Fence(1);
  RestartUnproven(2);
  RestartUnproven(3);
  Tell(2, 4, 100);
  brokers_[BrokerId(2)].epoch = 7;
  Unfence(2);
  Unfence(3);
  EXPECT_EQ(Tell(3, 4, 50), Election::kUnchanged);
  EXPECT_EQ(Tell(2, 4, 50), Election::kMayHaveLost);
  EXPECT_EQ(state_.leader, BrokerId(2)) << "of equal ones the first";
}

TEST_F(RulesTest, ASingleCopyLeadsAgainWhateverItLost) {
  Make(1, 1);
  RestartUnproven(1);
  EXPECT_EQ(state_.leader, kNoBroker);
  EXPECT_EQ(Unfence(1), Election::kChanged);
  EXPECT_EQ(state_.leader, BrokerId(1));
  EXPECT_EQ(state_.leader_epoch, LeaderEpoch(2));
}

TEST_F(RulesTest, ALostDirectoryLeadsOnlyWhenToldTo) {
  Make(1, 1);
  brokers_[BrokerId(1)].fenced = true;
  DemoteReplica(BrokerId(1), DemotionCause::kDirectoryLost, 1, state_);
  Elect();
  EXPECT_EQ(Unfence(1), Election::kUnchanged);
  EXPECT_EQ(state_.leader, kNoBroker);
  unclean_ = true;
  EXPECT_EQ(Elect(), Election::kMayHaveLost);
  EXPECT_EQ(state_.leader, BrokerId(1));
}

TEST_F(RulesTest, WithOneOfTheLastKnownGoneForGoodTheOperatorDecides) {
  Make(3, 2);
  Fence(1);
  RestartUnproven(2);
  RestartUnproven(3);
  Unfence(1);
  brokers_[BrokerId(2)].fenced = true;
  DemoteReplica(BrokerId(2), DemotionCause::kDirectoryLost, 2, state_);
  Elect();
  EXPECT_EQ(Unfence(2), Election::kUnchanged);
  EXPECT_EQ(Unfence(3), Election::kUnchanged) << "2 may have held more";
  EXPECT_EQ(state_.leader, kNoBroker);
  Tell(1, 1, 10);
  Tell(2, -1, 0);
  Tell(3, 2, 8);
  EXPECT_EQ(state_.leader, kNoBroker);
  unclean_ = true;
  EXPECT_EQ(Elect(), Election::kMayHaveLost);
  EXPECT_EQ(state_.leader, BrokerId(3)) << "1 was away for long, and 2 has nothing";
}

// Power took all that the others had.
TEST_F(RulesTest, WhoLeftFirstLeadsIfItAloneKeptRecords) {
  Make(3, 2);
  for (int32_t id : {1, 2, 3}) RestartUnproven(id);
  ASSERT_EQ(state_.last_known_eligible, Ids({2, 3}));
  for (int32_t id : {1, 2, 3}) Unfence(id);
  Tell(1, 4, 100);
  Tell(2, -1, 0);
  EXPECT_EQ(Tell(3, -1, 0), Election::kMayHaveLost);
  EXPECT_EQ(state_.leader, BrokerId(1));
}

// The first replica, which would lead otherwise, has a new disk.
TEST_F(RulesTest, AnOperatorsElectionIsNeverWonByAnEmptyDirectory) {
  Make(3, 2);
  Fence(3);
  Fence(2);
  Fence(1);
  for (int32_t id : {1, 2}) DemoteReplica(BrokerId(id), DemotionCause::kDirectoryLost, 2, state_);
  for (int32_t id : {1, 2, 3}) Unfence(id);
  Tell(1, -1, 0);
  Tell(2, -1, 0);
  EXPECT_EQ(state_.leader, kNoBroker);
  unclean_ = true;
  const PartitionState before = state_;
  EXPECT_EQ(Elect(), Election::kMayHaveLost);
  EXPECT_EQ(state_.leader, BrokerId(3)) << "it may have something, though it can't tell yet";
  state_ = before;
  unclean_ = false;
  Tell(3, 1, 10);
  unclean_ = true;
  EXPECT_EQ(Elect(), Election::kMayHaveLost);
  EXPECT_EQ(state_.leader, BrokerId(3));
}

// What was in sync last lacks its unsynced end at the most; 1 has been away for long.
TEST_F(RulesTest, AnOperatorsElectionPrefersWhoWasInSyncLast) {
  Make(3, 2);
  Fence(1);
  RestartUnproven(2);
  RestartUnproven(3);
  Unfence(1);
  Unfence(3);
  EXPECT_EQ(state_.leader, kNoBroker) << "2 may have held more";
  unclean_ = true;
  const PartitionState before = state_;
  EXPECT_EQ(Elect(), Election::kMayHaveLost);
  EXPECT_EQ(state_.leader, BrokerId(3));

  // Both are back, and 2 can't tell what it has: it may be damaged.
  state_ = before;
  unclean_ = false;
  Unfence(2);
  Tell(3, 5, 100);
  EXPECT_EQ(state_.leader, kNoBroker);
  unclean_ = true;
  EXPECT_EQ(Elect(), Election::kMayHaveLost);
  EXPECT_EQ(state_.leader, BrokerId(3));
}

TEST_F(RulesTest, ADrainingLeaderHandsOverOnlyToWhoStays) {
  Make(3, 2);
  brokers_[BrokerId(1)].draining = true;
  EXPECT_EQ(Elect(), Election::kChanged);
  EXPECT_EQ(state_.leader, BrokerId(2));
  EXPECT_EQ(state_.in_sync_replicas, Ids({1, 2, 3})) << "it follows on";
  brokers_[BrokerId(2)].draining = brokers_[BrokerId(3)].draining = true;
  EXPECT_EQ(Elect(), Election::kUnchanged);
  EXPECT_EQ(state_.leader, BrokerId(2)) << "somebody must";
  EXPECT_EQ(Fence(2), Election::kChanged);
  EXPECT_NE(state_.leader, kNoBroker);
}

TEST_F(RulesTest, ThePreferredLeaderComesBackWhenItIsInSync) {
  Make(3, 2);
  Fence(1);
  Unfence(1);
  EXPECT_FALSE(ElectPreferred({brokers_, 2}, state_)) << "it isn't in sync";
  SetInSync(Ids({1, 2, 3}), {}, 2, state_);
  EXPECT_TRUE(ElectPreferred({brokers_, 2}, state_));
  EXPECT_EQ(state_.leader, BrokerId(1));
  EXPECT_EQ(state_.leader_epoch, LeaderEpoch(2));
  EXPECT_FALSE(ElectPreferred({brokers_, 2}, state_));
}

TEST_F(RulesTest, ALeadersReportMovesReplicasBetweenTheSets) {
  Make(3, 2);
  SetInSync(Ids({1}), {}, 2, state_);
  EXPECT_EQ(state_.eligible_leader_replicas, Ids({2, 3}));
  SetInSync(Ids({1, 3}), {}, 2, state_);
  EXPECT_TRUE(state_.eligible_leader_replicas.empty());
  EXPECT_EQ(state_.in_sync_replicas, Ids({1, 3}));
}

TEST_F(RulesTest, WhoseLogIsLostIsNotEligible) {
  Make(3, 2);
  SetInSync(Ids({1}), Ids({3}), 2, state_);
  EXPECT_EQ(state_.eligible_leader_replicas, Ids({2}));
  SetInSync(Ids({1}), Ids({2}), 2, state_);
  EXPECT_TRUE(state_.eligible_leader_replicas.empty());
  EXPECT_EQ(state_.in_sync_replicas, Ids({1}));
}

TEST(MinInSyncTest, TopicBeforeDefaultsAndNeverMoreThanReplicas) {
  TopicState topic;
  EXPECT_EQ(MinInSync(topic, {}, 2), 1);
  EXPECT_EQ(MinInSync(topic, {}, 3), 2);
  EXPECT_EQ(MinInSync(topic, {{"min.insync.replicas", "2"}}, 3), 2);
  topic.configs["min.insync.replicas"] = "3";
  EXPECT_EQ(MinInSync(topic, {{"min.insync.replicas", "2"}}, 3), 3);
  EXPECT_EQ(MinInSync(topic, {}, 2), 2);
  EXPECT_EQ(MinInSync(topic, {}, 0), 1);
}

// What each broker would hold if records were acknowledged as the rules allow. An acknowledged
// record must be at every leader that was elected without a word of warning.
struct Shadow {
  explicit Shadow(size_t replicas) : held(replicas + 1), synced(replicas + 1) {}

  std::vector<std::set<int>> held;    // by broker: in memory or on disk
  std::vector<std::set<int>> synced;  // by broker: on disk
  std::set<int> acknowledged;
  int next = 0;

  // The leader appends; with enough in sync, all of them hold it, and it's acknowledged.
  void Append(const PartitionState& state, int32_t min_in_sync) {
    if (state.leader == kNoBroker) return;
    const int record = next++;
    held[static_cast<size_t>(state.leader.value())].insert(record);
    if (state.in_sync_replicas.size() < static_cast<size_t>(min_in_sync)) return;
    for (BrokerId id : state.in_sync_replicas) held[static_cast<size_t>(id.value())].insert(record);
    acknowledged.insert(record);
  }
};

TEST_F(RulesTest, NothingAcknowledgedIsLostWithoutAWordOverRandomHistories) {
  int silent = 0;
  int told = 0;
  for (uint64_t seed = 1; seed <= 4'000; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    brokers_.clear();
    state_ = {};
    const int32_t replicas = 1 + static_cast<int32_t>(random.Below(4));
    Make(replicas, 1 + static_cast<int32_t>(random.Below(static_cast<uint64_t>(replicas))));
    Shadow shadow(static_cast<size_t>(replicas));
    bool warned = false;
    for (int step = 0; step < 60; ++step) {
      const int32_t id = 1 + static_cast<int32_t>(random.Below(static_cast<uint64_t>(replicas)));
      const auto at = static_cast<size_t>(id);
      BrokerInfo& broker = brokers_[BrokerId(id)];
      const PartitionState before = state_;
      Election outcome = Election::kUnchanged;
      switch (random.Below(6)) {
        case 0:
          if (!broker.fenced) outcome = Fence(id);
          break;
        case 1:  // a crash that loses what wasn't synced, whether or not it was fenced before
          shadow.held[at] = shadow.synced[at];
          outcome = RestartUnproven(id);
          break;
        case 2:
          outcome = Unfence(id);
          for (BrokerId known : BrokerList(state_.replicas)) {
            if (state_.leader != kNoBroker || brokers_[known].fenced) continue;
            // Each record's number is higher than all before it, as if it had an epoch of its own.
            const auto& held = shadow.held[static_cast<size_t>(known.value())];
            outcome = Tell(known.value(), held.empty() ? -1 : *held.rbegin(), std::ssize(held));
          }
          if (state_.leader == kNoBroker) outcome = Elect(/*has_waited=*/BrokerId(id));
          break;
        case 3:
          shadow.synced[at] = shadow.held[at];
          break;
        case 4: {  // a follower has caught up
          if (state_.leader == kNoBroker || broker.fenced) break;
          std::vector<BrokerId> in_sync = state_.in_sync_replicas;
          if (Holds(in_sync, BrokerId(id))) break;
          in_sync.emplace_back(id);
          shadow.held[at] = shadow.held[static_cast<size_t>(state_.leader.value())];
          SetInSync(in_sync, {}, min_in_sync_, state_);
          break;
        }
        default:
          shadow.Append(state_, min_in_sync_);
      }
      // What stands on PartitionState and invariants.md M3, M4.
      std::vector<BrokerId> all = state_.in_sync_replicas;
      for (const auto* set : {&state_.eligible_leader_replicas, &state_.last_known_eligible}) {
        all.insert(all.end(), set->begin(), set->end());
      }
      std::sort(all.begin(), all.end());
      ASSERT_EQ(std::adjacent_find(all.begin(), all.end()), all.end());
      ASSERT_TRUE(state_.leader == kNoBroker || Holds(state_.in_sync_replicas, state_.leader));
      for (BrokerId member : state_.in_sync_replicas) ASSERT_FALSE(brokers_[member].fenced);
      if (state_.in_sync_replicas.size() >= static_cast<size_t>(min_in_sync_)) {
        ASSERT_TRUE(state_.eligible_leader_replicas.empty());
        ASSERT_TRUE(state_.last_known_eligible.empty());
      }
      ASSERT_EQ(state_.leader != before.leader, state_.leader_epoch > before.leader_epoch);
      if (outcome == Election::kMayHaveLost) {
        warned = true;
        ++told;
        // What is gone is gone: the new leader's log is the truth from here on.
        shadow.acknowledged = shadow.held[static_cast<size_t>(state_.leader.value())];
      }
      if (state_.leader == before.leader || state_.leader == kNoBroker || replicas == 1) continue;
      if (outcome != Election::kMayHaveLost) ++silent;
      const std::set<int>& leader = shadow.held[static_cast<size_t>(state_.leader.value())];
      ASSERT_TRUE(std::includes(leader.begin(), leader.end(), shadow.acknowledged.begin(),
                                shadow.acknowledged.end()))
          << "step " << step << ", warned before: " << warned;
    }
  }
  EXPECT_GT(silent, 5'000);
  EXPECT_GT(told, 100);
}

TEST_F(RulesTest, ABrokerWithoutACommonListenerLeadsOnlyIfNoOtherCan) {
  for (const char* listener : {"kafka", "kafka/outside", "client/outside"}) {
    SCOPED_TRACE(listener);
    brokers_ = {};
    state_ = {};
    Make(3, 1);
    brokers_[BrokerId(3)].endpoints[listener] = "h:3";
    EXPECT_EQ(Elect(), Election::kUnchanged) << "most brokers lack it";
    brokers_[BrokerId(2)].endpoints[listener] = "h:2";
    PartitionState rebalanced = state_;
    EXPECT_TRUE(ElectPreferred({brokers_}, rebalanced));
    EXPECT_EQ(rebalanced.leader, BrokerId(2));
    EXPECT_EQ(Elect(), Election::kChanged);
    EXPECT_EQ(state_.leader, BrokerId(2));
    EXPECT_FALSE(ElectPreferred({brokers_}, state_));
    Fence(2);
    EXPECT_EQ(state_.leader, BrokerId(3));
    Fence(3);
    EXPECT_EQ(state_.leader, BrokerId(1));
    EXPECT_EQ(Elect(), Election::kUnchanged);
    EXPECT_FALSE(ElectPreferred({brokers_}, state_));
  }
}

TEST_F(RulesTest, ADrainOrAFullDiskWeighsMoreThanAListener) {
  Make(3, 1);
  for (const int32_t id : {1, 2}) brokers_[BrokerId(id)].endpoints["kafka"] = "h:1";
  brokers_[BrokerId(1)].draining = true;
  brokers_[BrokerId(2)].full_disk = true;
  Elect();
  EXPECT_EQ(state_.leader, BrokerId(3));
  EXPECT_EQ(Elect(), Election::kUnchanged);
}

}  // namespace
}  // namespace catamaran::metadata
