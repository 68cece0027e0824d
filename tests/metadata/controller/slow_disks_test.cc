// Whose disk counts as slow, and what partitions do without it: rules D2, D4, D5 and D7 of
// broker/disks/README.md.
#include "metadata/controller/slow_disks.h"

#include <map>
#include <set>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;

class SlowDisksTest : public ::testing::Test {
 protected:
  void Brokers(int32_t count) {
    for (int32_t id = 1; id <= count; ++id) {
      machine_.RegisterBroker(id);
      Report(id, DiskPace::kQuick);
    }
    ASSERT_TRUE(machine_.Run(ClaimControllerCommand{BrokerId(1)}).ok());
  }
  void Report(int32_t id, DiskPace pace, Duration slow_for = seconds(5)) {
    reports_[BrokerId(id)] = {pace, pace == DiskPace::kSlow ? slow_for : Duration(0)};
  }
  std::vector<int32_t> Find() const {
    std::vector<int32_t> found;
    for (BrokerId id : FindSlowDisks(reports_, machine_.image()->brokers(), kSlowDiskGrace)) {
      found.push_back(id.value());
    }
    return found;
  }
  // As the controller does it.
  void Mark() {
    MarkSlowDisksCommand command;
    for (int32_t id : Find()) command.slow.emplace_back(id);
    const absl::StatusOr<Answer> answer = machine_.Run(command);
    ASSERT_TRUE(answer.ok()) << answer.status();
  }

  void Topic(const std::vector<int32_t>& replicas, const std::string& min_in_sync,
             const std::string& durability = "sync") {
    CreateTopicCommand command;
    command.name = "cars";
    command.assignments.emplace_back();
    for (int32_t id : replicas) command.assignments[0].emplace_back(id);
    command.configs = {{"min.insync.replicas", min_in_sync}, {"durability", durability}};
    const absl::StatusOr<Answer> answer = machine_.Run(command);
    ASSERT_TRUE(answer.ok()) << answer.status();
  }
  const PartitionState& Cars() const { return machine_.image()->FindTopic("cars")->partitions[0]; }
  int32_t Leader() const { return Cars().leader.value(); }
  std::vector<int32_t> InSync() const {
    std::vector<int32_t> ids;
    for (BrokerId id : Cars().in_sync_replicas) ids.push_back(id.value());
    return ids;
  }

  Machine machine_;
  std::map<BrokerId, DiskReport> reports_;
};

class FullDisksTest : public SlowDisksTest {
 protected:
  void MarkFull(const std::map<int32_t, Duration>& full) {
    for (auto& [id, report] : reports_) report.full_for.reset();
    for (const auto& [id, time] : full) reports_[BrokerId(id)].full_for = time;
    const auto found = FindFullDisks(reports_, machine_.image()->brokers(), kSlowDiskGrace);
    ASSERT_TRUE(machine_.Run(MarkSlowDisksCommand{{}, {found.begin(), found.end()}}).ok());
  }
};

TEST_F(FullDisksTest, AFullLeaderGivesWayAlsoOnAnAsyncTopic) {
  Brokers(3);
  Topic({1, 2, 3}, "2", "async");
  MarkFull({{1, milliseconds(900)}});
  EXPECT_EQ(Leader(), 1);
  MarkFull({{1, kSlowDiskGrace}});
  EXPECT_EQ(Leader(), 2) << "the full disk keeps its partition";
  EXPECT_THAT(InSync(), ElementsAre(2, 3));
  MarkFull({});
  EXPECT_FALSE(machine_.image()->brokers().at(BrokerId(1)).full_disk);
}

TEST_F(FullDisksTest, NothingMovesWithoutEnoughOthers) {
  Brokers(3);
  Topic({1, 2, 3}, "2");
  MarkFull({{1, kSlowDiskGrace}, {2, milliseconds(10)}});
  EXPECT_EQ(Leader(), 1);
  EXPECT_THAT(InSync(), ElementsAre(1, 2, 3));
}

TEST_F(SlowDisksTest, OneSlowDiskIsFoundAfterTheOthersHadTimeToShowTheirs) {
  Brokers(3);
  Report(2, DiskPace::kSlow, milliseconds(900));
  EXPECT_THAT(Find(), ElementsAre());
  Report(2, DiskPace::kSlow, kSlowDiskGrace);
  EXPECT_THAT(Find(), ElementsAre(2));
}

TEST_F(SlowDisksTest, WhereAllDisksAreSlowNoneIsFound) {
  Brokers(3);
  for (int32_t id = 1; id <= 3; ++id) Report(id, DiskPace::kSlow);
  EXPECT_THAT(Find(), ElementsAre());
  Report(1, DiskPace::kBusy);
  Report(3, DiskPace::kBusy);
  EXPECT_THAT(Find(), ElementsAre()) << "the others are about as slow";
}

TEST_F(SlowDisksTest, ABrokerThatIsAloneOrWithoutReportsIsLeftAlone) {
  Brokers(1);
  Report(1, DiskPace::kSlow);
  EXPECT_THAT(Find(), ElementsAre());
  Brokers(3);
  reports_.clear();  // a new controller
  Report(2, DiskPace::kSlow);
  EXPECT_THAT(Find(), ElementsAre());
}

TEST_F(SlowDisksTest, TheMarkStaysUntilTheDiskIsQuickOrMostOthersAreSlow) {
  Brokers(3);
  Topic({1, 2, 3}, "2");
  Report(2, DiskPace::kSlow);
  Mark();
  Report(1, DiskPace::kBusy);
  Report(3, DiskPace::kBusy);
  EXPECT_THAT(Find(), ElementsAre(2));
  reports_.erase(BrokerId(2));
  EXPECT_THAT(Find(), ElementsAre(2)) << "a new controller hasn't heard of it yet";
  Report(2, DiskPace::kSlow);
  Report(1, DiskPace::kSlow);
  Report(3, DiskPace::kSlow);
  EXPECT_THAT(Find(), ElementsAre());
  Report(1, DiskPace::kQuick);
  Report(3, DiskPace::kQuick);
  Report(2, DiskPace::kBusy);
  EXPECT_THAT(Find(), ElementsAre());
}

TEST_F(SlowDisksTest, AMarkedBrokerLeavesTheInSyncSetAndHandsOver) {
  Brokers(3);
  Topic({2, 3, 1}, "2");
  Report(2, DiskPace::kSlow);
  Mark();
  EXPECT_THAT(InSync(), ElementsAre(3, 1));
  EXPECT_EQ(Leader(), 3);
  EXPECT_EQ(Cars().leader_epoch, LeaderEpoch(1));
  EXPECT_TRUE(Cars().eligible_leader_replicas.empty());
  CheckRebuild(*machine_.image());
}

TEST_F(SlowDisksTest, MinInSyncReplicasStay) {
  Brokers(3);
  Topic({2, 3, 1}, "3");
  Report(2, DiskPace::kSlow);
  Mark();
  EXPECT_THAT(InSync(), ElementsAre(2, 3, 1));
  EXPECT_EQ(Leader(), 3) << "it needn't lead for that";
  EXPECT_FALSE(AnyWaitsForSlowDisk(*machine_.image(), {}));
}

TEST_F(SlowDisksTest, OfTwoSlowDisksNoneLeads) {
  Brokers(3);
  Topic({2, 3, 1}, "2");
  Report(2, DiskPace::kSlow);
  Report(3, DiskPace::kSlow);
  Mark();
  EXPECT_THAT(InSync(), ElementsAre(2, 3, 1));
  EXPECT_EQ(Leader(), 1);
}

TEST_F(SlowDisksTest, ThePreferredLeaderWaitsUntilItsDiskIsQuick) {
  Brokers(3);
  Topic({2, 3, 1}, "3");
  Report(2, DiskPace::kSlow);
  Mark();
  ASSERT_TRUE(machine_.Run(ElectLeadersCommand{}).ok());
  EXPECT_EQ(Leader(), 3);
  Report(2, DiskPace::kQuick);
  Mark();
  EXPECT_EQ(Leader(), 3) << "nothing moves for it";
  ASSERT_TRUE(machine_.Run(ElectLeadersCommand{}).ok());
  EXPECT_EQ(Leader(), 2);
}

TEST_F(SlowDisksTest, AnAsyncTopicWaitsForNoDisk) {
  Brokers(3);
  Topic({2, 3, 1}, "2", "async");
  Report(2, DiskPace::kSlow);
  Mark();
  EXPECT_THAT(InSync(), ElementsAre(2, 3, 1));
  EXPECT_EQ(Leader(), 2);
}

TEST_F(SlowDisksTest, WhatComesToWaitLaterIsFound) {
  Brokers(3);
  Report(2, DiskPace::kSlow);
  Mark();
  EXPECT_FALSE(AnyWaitsForSlowDisk(*machine_.image(), {}));
  Topic({2, 3, 1}, "2");
  EXPECT_TRUE(AnyWaitsForSlowDisk(*machine_.image(), {}));
  Mark();
  EXPECT_THAT(InSync(), ElementsAre(3, 1));
  EXPECT_FALSE(AnyWaitsForSlowDisk(*machine_.image(), {}));
}

TEST_F(SlowDisksTest, ARestartEndsTheMark) {
  Brokers(3);
  Report(2, DiskPace::kSlow);
  Mark();
  EXPECT_TRUE(machine_.image()->brokers().at(BrokerId(2)).slow_disk);
  machine_.RegisterBroker(2);
  EXPECT_FALSE(machine_.image()->brokers().at(BrokerId(2)).slow_disk);
}

TEST_F(SlowDisksTest, ADiskThatDragsIsSlowOnlyBesideQuickerOnes) {
  Brokers(3);
  reports_[BrokerId(2)] = {.pace = DiskPace::kBusy, .usual_sync = milliseconds(400), .drags = true};
  const auto others_take = [this](int64_t ms) {
    reports_[BrokerId(1)].usual_sync = reports_[BrokerId(3)].usual_sync = milliseconds(ms);
  };
  EXPECT_THAT(Find(), ElementsAre()) << "the others don't know theirs";
  others_take(60);
  EXPECT_THAT(Find(), ElementsAre());
  others_take(50);
  Mark();
  others_take(100);
  EXPECT_THAT(Find(), ElementsAre(2));
  others_take(110);
  EXPECT_THAT(Find(), ElementsAre());
  others_take(1);
  reports_[BrokerId(3)].drags = true;
  EXPECT_THAT(Find(), ElementsAre()) << "most brokers are busy, and one is idle";
  reports_[BrokerId(3)].drags = false;
  reports_[BrokerId(2)].drags = false;
  EXPECT_THAT(Find(), ElementsAre());
}

}  // namespace
}  // namespace catamaran::metadata
