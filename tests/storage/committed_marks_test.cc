#include "storage/committed_marks.h"

#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

class CommittedMarksTest : public ::testing::Test {
 protected:
  static CommittedMark At(int64_t end) { return {{LeaderEpoch(7), Offset(end)}, Offset(end / 2)}; }
  absl::Status Save(int32_t partition, int64_t end) {
    return marks_.Save(disk_, {{TestPartition(partition), At(end)}},
                       [](const TopicPartitionId& id) { return id != TestPartition(9); });
  }
  CommittedMark Stored(int32_t partition) {
    CommittedMarks loaded;
    loaded.Load(disk_);
    return loaded.Find(TestPartition(partition));
  }

  sim::SimFileSystem disk_{1};
  CommittedMarks marks_;
};

TEST_F(CommittedMarksTest, TheLastIntactEntryCounts) {
  ASSERT_TRUE(Save(0, 10).ok() && Save(1, 50).ok() && Save(0, 20).ok() && Save(1, 40).ok());
  EXPECT_EQ(Stored(0), At(20));
  disk_.FlipBit(kCommittedMarksFile, 2 * 44 + 30, 0);
  EXPECT_EQ(Stored(0), At(10));
  EXPECT_EQ(Stored(1), At(40));
  EXPECT_EQ(Stored(2), CommittedMark());
}

TEST_F(CommittedMarksTest, TheFileStaysSmallAndForgetsPartitionsThatAreGone) {
  ASSERT_TRUE(Save(9, 1).ok() && Save(1, 2).ok());
  for (int64_t end = 1; end <= 30'000; ++end) ASSERT_TRUE(Save(0, end).ok());
  EXPECT_LT(disk_.Stat(kCommittedMarksFile)->size, 1u << 20);
  EXPECT_EQ(Stored(0), At(30'000));
  EXPECT_EQ(Stored(1), At(2));
  EXPECT_EQ(Stored(9), CommittedMark());
}

TEST_F(CommittedMarksTest, AfterAFailureAllAreWrittenAgain) {
  ASSERT_TRUE(Save(0, 10).ok() && disk_.Remove(kCommittedMarksFile).ok());
  EXPECT_FALSE(Save(1, 20).ok());
  ASSERT_TRUE(Save(2, 30).ok());
  EXPECT_EQ(Stored(0), At(10));
  EXPECT_EQ(Stored(1), At(20));
}

}  // namespace
}  // namespace catamaran::storage
