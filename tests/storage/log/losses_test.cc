// What a log tells of records that are damaged, and how it keeps those that the cluster lacks.
#include "gtest/gtest.h"
#include "storage/aside.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

class LossesTest : public ::testing::Test {
 protected:
  // Ten batches of ten records, in three segments. From offset 50 on, the epoch is 2.
  void SetUp() override {
    ASSERT_TRUE(h_.Open().ok());
    for (int i = 0; i < 10; ++i) {
      ASSERT_TRUE(h_.Append({.records = 10}, LeaderEpoch(i < 5 ? 1 : 2)).ok());
    }
    ASSERT_TRUE(h_.Sync().ok());
  }
  absl::Status KeepAside(Offset from) {
    MaintenanceJob job = h_.log().KeepAside(from);
    job.Run();
    return h_.log().FinishMaintenance(std::move(job));
  }

  const uint64_t batch_bytes_ = MakeBatch({.records = 10}).size();
  sim::SimFileSystem disk_{1};
  LogHarness h_{disk_, {.segment_bytes = static_cast<int64_t>(4 * batch_bytes_)}};
};

TEST_F(LossesTest, ASurveyFindsWhereReadsSucceedAgain) {
  ASSERT_TRUE(disk_.FlipBit("topic-3/00000000000000000000.log", batch_bytes_ + 100, 0));
  DropCaches();
  EXPECT_EQ(h_.log().damage().PlanDamageSurvey(Offset(9))(), std::nullopt);
  EXPECT_EQ(h_.log().damage().PlanDamageSurvey(Offset(10))(),
            (DamagedRange{Offset(10), Offset(20)}));
  EXPECT_TRUE(h_.ReadBatches(Offset(20)).ok());
}

TEST_F(LossesTest, AScrubReadsTheFileThatWasRenamedOverAnOpenOne) {
  const auto is_damaged = [this](Offset from) {
    MaintenanceJob job = *h_.log().damage().TakeScrub(from, from + 20, 1 << 20, /*digest=*/0);
    job.Run();
    const bool found = job.scrubbed()->damaged;
    return h_.log().FinishMaintenance(std::move(job)).ok() && found;
  };
  for (const Offset base : {Offset(40), Offset(80)}) {  // a finished segment, and the last one
    ASSERT_FALSE(is_damaged(base));
    const std::string path = "topic-3/" + SegmentFileName({base}, kLogSuffix);
    const std::string older = ReadWholeFile(disk_, path, 1 << 20)->substr(0, batch_bytes_);
    ASSERT_TRUE(WriteFileAtomically(disk_, path, older).ok());
    EXPECT_TRUE(is_damaged(base));
  }
}

TEST_F(LossesTest, TheEndIsKeptThroughItsTruncationAndAPowerFailure) {
  const std::vector<std::string> end = *h_.ReadBatches(Offset(60));
  ASSERT_TRUE(KeepAside(Offset(60)).ok());
  ASSERT_TRUE(h_.Truncate(Offset(60)).ok());
  h_.Drop();
  disk_.Restart(sim::SimCrash::kPowerLoss);
  const AsideLog kept = ListAside(disk_)->logs.at(0);
  EXPECT_EQ(kept.start, Offset(60));
  LogHarness aside(disk_, {}, kept.directory);
  ASSERT_TRUE(aside.Open().ok());
  EXPECT_EQ(*aside.ReadBatches(Offset(60)), end);
  EXPECT_EQ(*ConfirmAside(disk_), "aside.confirmed.0");
  EXPECT_TRUE(ListAside(disk_)->empty());
}

TEST_F(LossesTest, AFullDiskKeepsNoHalfCopyAndFailsNoLog) {
  disk_.SetCapacity(disk_.used_bytes() + 2 * batch_bytes_);
  EXPECT_EQ(ReasonOf(KeepAside(Offset(0))), Reason::kStorageFull);
  EXPECT_TRUE(h_.log().health().ok());
  EXPECT_TRUE(ListAside(disk_)->empty());
  disk_.SetCapacity(disk_.used_bytes() + 19 * batch_bytes_);
  EXPECT_EQ(ReasonOf(KeepAside(Offset(0))), Reason::kStorageFull) << "it leaves room for others";
}

TEST_F(LossesTest, AnInterruptedCopyStaysOnlyIfTheLogHasLostItsBytesSince) {
  ASSERT_TRUE(KeepAside(Offset(0)).ok());
  ASSERT_TRUE(disk_.Remove("aside/0/topic-3/topic-id").ok());
  EXPECT_EQ(*MakePlaceAside(disk_, "topic-3"), "aside/0/topic-3");
  ASSERT_TRUE(disk_.FlipBit("topic-3/00000000000000000000.log", batch_bytes_ - 1, 0));
  DropCaches();
  EXPECT_EQ(*MakePlaceAside(disk_, "topic-3"), "aside/1/topic-3");
}

TEST_F(LossesTest, AllThatIsMovedIsComparedByItsEpochs) {
  h_.Drop();
  ASSERT_TRUE(disk_.MakeDirectory("metadata").ok());
  ASSERT_TRUE(MoveAllAside(disk_).ok());
  const Aside aside = *ListAside(disk_);
  EXPECT_TRUE(aside.has_metadata);
  ASSERT_TRUE(h_.Open().ok());
  EXPECT_EQ(FirstMissing(aside.logs.at(0), h_.log()), Offset(0));
  ASSERT_TRUE(h_.Append({.records = 30}, LeaderEpoch(1)).ok());
  EXPECT_EQ(FirstMissing(aside.logs.at(0), h_.log()), Offset(30));
  ASSERT_TRUE(h_.Append({.records = 200}, LeaderEpoch(2)).ok());  // another epoch with that number
  EXPECT_EQ(FirstMissing(aside.logs.at(0), h_.log()), Offset(30));
}

}  // namespace
}  // namespace catamaran::storage
