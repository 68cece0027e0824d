#include "broker/replica/driver/maintenance_rounds.h"

#include "base/random.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

struct Checked {
  std::optional<size_t> turn;
  int checks = 0;
};

class MaintenanceRoundsTest : public testing::Test {
 protected:
  void Add(size_t count) {
    for (size_t i = 0; i < count; ++i) rounds.Add(all.emplace_back(std::make_shared<Checked>()));
  }
  bool Step(bool idle) {
    const auto step = rounds.TakeStep();
    for (const auto& replica : step.due) {
      ++replica->checks;
      if (idle) rounds.Rest(*replica);
    }
    ++wake_ups;
    elapsed += step.steps * kMaintenanceStep;
    return step.ends_round;
  }
  void Run(Duration time, bool idle) {
    for (const Duration end = elapsed + time; elapsed < end;) Step(idle);
  }

  MaintenanceRounds<Checked> rounds;
  std::vector<std::shared_ptr<Checked>> all;
  Duration elapsed{};
  int wake_ups = 0;
};

TEST_F(MaintenanceRoundsTest, IdleReplicasOfASmallShardSkipNothing) {
  Add(90);
  Run(5 * kMaintenanceRound, /*idle=*/true);
  for (const auto& replica : all) EXPECT_EQ(replica->checks, 5);
}

TEST_F(MaintenanceRoundsTest, IdleReplicasOfALargeShardAreCheckedOnceAMinute) {
  Add(50'000);
  Run(3 * kIdleMaintenanceIntervalMax, /*idle=*/true);
  for (const auto& replica : all) ASSERT_EQ(replica->checks, 3);
}

TEST_F(MaintenanceRoundsTest, AShardWakesOnceASecondWhileNoReplicaIsDue) {
  Run(std::chrono::seconds(10), /*idle=*/true);
  EXPECT_EQ(wake_ups, 10);
  Add(3'000);
  Run(kMaintenanceRound, /*idle=*/true);
  wake_ups = 0;
  Run(std::chrono::seconds(10), /*idle=*/true);
  EXPECT_EQ(wake_ups, 10);
}

TEST_F(MaintenanceRoundsTest, AReplicaThatWakesTakesEveryTurnAgain) {
  Add(1'000);
  Run(kMaintenanceRound, /*idle=*/true);
  rounds.Wake(*all[500]);
  Run(3 * kMaintenanceRound - elapsed, /*idle=*/false);
  EXPECT_EQ(all[500]->checks, 3);
  EXPECT_EQ(all[501]->checks, 1);
}

TEST_F(MaintenanceRoundsTest, RemovalsCostNoOtherReplicaItsTurn) {
  Random random(1);
  Add(300);
  for (int round = 1; round <= 20; ++round) {
    do {
      const auto gone = all.begin() + static_cast<ptrdiff_t>(random.Next() % all.size());
      rounds.Remove(**gone);
      rounds.Wake(**gone);  // its jobs end later
      EXPECT_EQ(gone->use_count(), 1);
      all.erase(gone);
    } while (!Step(/*idle=*/false));
    for (const auto& replica : all) ASSERT_EQ(replica->checks, round);
  }
}

}  // namespace
}  // namespace catamaran::broker
