// A failover and a start after a crash read little, however large and many the logs are.
#include <list>
#include <memory>

#include "base/text.h"
#include "gtest/gtest.h"
#include "storage/log/recovery_budget.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_files.h"

namespace catamaran::storage {
namespace {

class RecoveryWorkTest : public testing::Test {
 protected:
  static constexpr BatchSpec kLarge{.value_bytes = 1 << 20};

  void SetUp() override { ASSERT_TRUE(h_.Open().ok()); }
  void CheckpointAt(Offset end, Offset high_watermark) {
    while (h_.log().end() < end) ASSERT_TRUE(h_.Append(BatchSpec()).ok());
    h_.log().damage().MoveRecoveryPoint();
    ASSERT_TRUE(h_.Maintain(high_watermark).ok());
    ASSERT_EQ(h_.log().recovery_point(), end);
  }
  void ExpectCheapTruncation(Offset end, int64_t batches_read) {
    disk_.SetFaults({.write_error = 1});
    ASSERT_EQ(h_.Truncate(end), absl::OkStatus());
    disk_.SetFaults({});
    EXPECT_EQ(h_.log().end(), end);
    EXPECT_EQ(h_.log().stats().recovered_bytes, batches_read * std::ssize(MakeBatch({})));
  }
  static int64_t BytesReadByAStart(LogHarness& h) {
    EXPECT_TRUE(h.Open().ok());
    return h.log().stats().recovered_bytes;
  }

  sim::SimFileSystem disk_{1};
  LogHarness h_{disk_, Salted()};
};

// A leader that has lost its followers takes checkpoints of records that it will have to remove.
TEST_F(RecoveryWorkTest, ATruncationBelowTheCheckpointReadsLittleAndWritesNothing) {
  CheckpointAt(Offset(100), Offset(98));
  for (const int64_t end : {110, 120, 130}) CheckpointAt(Offset(end), Offset(103));
  EXPECT_EQ(BytesReadByAStart(h_), 0);
  ExpectCheapTruncation(Offset(105), 5);
  CheckpointAt(Offset(115), Offset(106));
  ExpectCheapTruncation(Offset(107), 7);
}

TEST_F(RecoveryWorkTest, TheOlderCheckpointOutlastsACleanStop) {
  CheckpointAt(Offset(100), Offset(100));
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(h_.Append(BatchSpec()).ok());
  ASSERT_TRUE(h_.Close().ok() && h_.Open().ok());
  ExpectCheapTruncation(Offset(102), 2);
}

TEST_F(RecoveryWorkTest, ABadSectorInTheOlderCheckpointFailsNoTruncation) {
  for (const int64_t end : {10, 20}) CheckpointAt(Offset(end), Offset(10));
  ASSERT_TRUE(disk_.BreakSector("topic-3/checkpoint.older", 0));
  ExpectCheapTruncation(Offset(15), 15);
}

// Under load, the high watermark is always a little behind.
TEST_F(RecoveryWorkTest, TheOlderCheckpointFollowsTheHighWatermark) {
  for (int64_t end = 10; end <= 100; end += 10) CheckpointAt(Offset(end), Offset(end - 3));
  ExpectCheapTruncation(Offset(98), 8);
}

TEST_F(RecoveryWorkTest, AnIdleLogTakesACheckpointIfThatSavesEnough) {
  for (const BatchSpec& batch : {kLarge, BatchSpec()}) {
    const Offset before = h_.log().recovery_point();
    ASSERT_TRUE(h_.Append(batch).ok());
    h_.now = h_.now + 29'999;
    ASSERT_TRUE(h_.Maintain().ok());
    EXPECT_EQ(h_.log().recovery_point(), before);
    h_.now = h_.now + 1;
    ASSERT_TRUE(h_.Maintain().ok());
    EXPECT_EQ(h_.log().recovery_point(), Offset(1));
  }
}

TEST_F(RecoveryWorkTest, TheSecondStartDoesNotReadTheSameAgain) {
  ASSERT_TRUE(h_.Append(kLarge).ok());
  EXPECT_GT(BytesReadByAStart(h_), 1 << 20);
  ASSERT_TRUE(h_.Maintain().ok());
  EXPECT_EQ(BytesReadByAStart(h_), 0);
}

TEST_F(RecoveryWorkTest, WhatATruncationHasReadCountsForTheNextCheckpoint) {
  ASSERT_TRUE(h_.Append(kLarge).ok() && h_.Append(BatchSpec()).ok() && h_.Truncate(Offset(1)).ok());
  h_.now = h_.now + 30'000;
  ASSERT_TRUE(h_.Maintain().ok());
  EXPECT_EQ(BytesReadByAStart(h_), 0);
}

TEST_F(RecoveryWorkTest, ManyBusyLogsStayWithinOneBudget) {
  constexpr int64_t kBudgetBytes = 400'000;
  const auto budget = std::make_shared<RecoveryBudget>(kBudgetBytes);
  std::list<LogHarness> logs;
  for (int i = 0; i < 50; ++i) {
    logs.emplace_back(disk_, Salted({.recovery_budget = budget}), Cat("t", i, "-3"));
    ASSERT_TRUE(logs.back().Open().ok());
  }
  for (int round = 0; round < 30; ++round) {
    for (size_t value_bytes = 0; LogHarness & h : logs) {
      ASSERT_TRUE(h.Append(BatchSpec{.value_bytes = value_bytes}).ok() && h.Maintain().ok());
      ASSERT_LE(budget->used(), kBudgetBytes);
      value_bytes += 50;
    }
  }
  EXPECT_EQ(logs.front().log().recovery_point(), Offset(0)) << "a small log needs no checkpoint";
  const int64_t counted = budget->used();
  int64_t read = 0;
  for (LogHarness& h : logs) read += BytesReadByAStart(h);
  EXPECT_EQ(read, counted);
  logs.clear();
  EXPECT_EQ(budget->used(), 0);
}

}  // namespace
}  // namespace catamaran::storage
