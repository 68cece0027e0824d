// When a log that was set aside stops being a loss.
#include "broker/replica/driver/losses.h"

#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::broker {
namespace {

class AsideLossesTest : public ::testing::Test {
 protected:
  // Offsets 0 to 19 of epoch 1 are aside, and the partition's log has the first ten of them.
  void SetUp() override {
    ASSERT_TRUE(h_.Open().ok());
    Append(1);
    Append(1);
    h_.Drop();
    ASSERT_TRUE(storage::MoveLogAside(disk_, "topic-3").ok());
    ASSERT_TRUE(h_.Open().ok());
    Append(1);
  }
  void Append(int epoch) {
    ASSERT_TRUE(h_.Append({.records = 10}, LeaderEpoch(epoch)).ok());
    ASSERT_TRUE(h_.Sync().ok());
  }
  void DeleteBefore(int64_t offset) { ASSERT_TRUE(h_.DeleteRecords(Offset(offset)).ok()); }
  bool IsMissing(bool had_second_copy = true) {
    Losses losses;
    losses.LookAtAside(disk_);
    EXPECT_TRUE(losses.has_missing()) << "nothing was compared yet";
    losses.Compare(h_.log(), had_second_copy);
    return losses.has_missing();
  }
  bool StaysAside() {
    Losses losses;
    losses.LookAtAside(disk_);
    EXPECT_TRUE(losses.has_aside());
    losses.Compare(h_.log(), /*had_second_copy=*/true);
    losses.LookAtAside(disk_);
    EXPECT_EQ(storage::ListAside(disk_)->logs.size(), losses.has_aside() ? 1u : 0u);
    return losses.has_aside();
  }

  sim::SimFileSystem disk_{1};
  storage::LogHarness h_{disk_, {}};
};

TEST_F(AsideLossesTest, ALogIsRemovedIfThePartitionHasItsLastRecord) {
  Append(1);
  DeleteBefore(19);
  EXPECT_FALSE(StaysAside());
}

TEST_F(AsideLossesTest, ItStaysIfThePartitionIsShorterOrHasOtherRecords) {
  EXPECT_TRUE(StaysAside());
  Append(2);
  EXPECT_TRUE(StaysAside());
}

TEST_F(AsideLossesTest, ItStaysIfNothingIsLeftToCompare) {
  Append(2);
  DeleteBefore(20);
  EXPECT_TRUE(StaysAside());
}

TEST_F(AsideLossesTest, RecordsThatThePartitionHasDeletedSinceAreNotMissing) {
  Append(2);
  EXPECT_TRUE(IsMissing());
  DeleteBefore(20);
  EXPECT_FALSE(IsMissing());
}

TEST_F(AsideLossesTest, BytesThatAStartHasRejectedAreMissingOnlyWithoutAnotherReplica) {
  ASSERT_TRUE(storage::MarkAsRival(disk_, "aside/0/topic-3", storage::Rivalry::kOwnLog).ok());
  EXPECT_FALSE(IsMissing());
  EXPECT_TRUE(IsMissing(/*had_second_copy=*/false));
  EXPECT_TRUE(StaysAside());
}

TEST_F(AsideLossesTest, BatchesThatDifferFromTheLeadersMightBeMissing) {
  ASSERT_TRUE(storage::MarkAsRival(disk_, "aside/0/topic-3", storage::Rivalry::kLeader).ok());
  EXPECT_TRUE(IsMissing());
}

TEST_F(AsideLossesTest, ItStaysWithTheMetadataThatGaveItsEpochs) {
  Append(1);
  ASSERT_TRUE(disk_.MakeDirectory("aside/0/metadata").ok());
  EXPECT_TRUE(StaysAside());
}

}  // namespace
}  // namespace catamaran::broker
