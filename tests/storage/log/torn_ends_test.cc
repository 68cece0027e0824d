// What a survey finds without a change, and what becomes of the bytes that recovery then cuts.
#include "storage/log/torn_ends.h"

#include <set>

#include "gtest/gtest.h"
#include "storage/log/inspection.h"
#include "storage/read_only_file_system.h"
#include "storage/recovery/survey.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_files.h"
#include "tests/storage/log_harness.h"
#include "tests/storage/other_file_system.h"

namespace catamaran::storage {
namespace {

// Twelve batches of one record in two segments, of which only the first two were synced.
class TornEndTest : public ::testing::Test {
 protected:
  static constexpr BatchSpec kBatch{.value_bytes = 1'500};

  TornEndTest() {
    LogHarness h(disk_, config_);
    EXPECT_TRUE(h.Open().ok());
    for (int i = 0; i < 12; ++i) EXPECT_TRUE(h.Append(kBatch).ok() && (i > 1 || h.Sync().ok()));
  }
  void LoseASectorOf(size_t batch) {
    const size_t sector = (batch * batch_bytes_ / 512 + 1) * 512;
    ASSERT_TRUE(disk_.Damage(SegmentPath(0), sector, std::string(512, '\0')));
  }
  void ShortenTheLast() {
    const std::string last = Contents(SegmentPath(6));
    WriteLogFiles(disk_, {{SegmentPath(6), last.substr(0, last.size() - 10)}});
  }
  LogHarness Start() {
    LogHarness h(disk_, config_);
    EXPECT_EQ(h.Open(), absl::OkStatus());
    return h;
  }
  std::string Contents(const std::string& path) {
    return ReadWholeFile(disk_, path, 1 << 20).value_or("missing");
  }
  size_t TornFiles() { return ListTornFiles(disk_, "topic-3").value().size(); }
  // The offsets of the whole batches in a torn end.
  static std::vector<int64_t> OffsetsIn(FileSystem& disk, int32_t number) {
    std::vector<int64_t> offsets;
    const auto log = InspectLog(disk, "topic-3", {.torn_end = number});
    if (!log.ok()) return offsets;
    EXPECT_EQ(VisitInspectedBatches(log->ranges, Offset(0), Offset(INT64_MAX),
                                    [&](const ProvenBatch& batch, TransactionOutcome) {
                                      offsets.push_back(batch.header().base_offset.value());
                                      return absl::OkStatus();
                                    }),
              absl::OkStatus());
    return offsets;
  }
  absl::StatusOr<LogSurvey> Survey() {
    return SurveyLog(read_only_, {"topic-3", TestPartition()}, config_);
  }

  const size_t batch_bytes_ = MakeBatch(kBatch).size();
  LogConfig config_{.segment_bytes = static_cast<int64_t>(6 * batch_bytes_)};
  sim::SimFileSystem disk_{1};
  ReadOnlyFileSystem read_only_{std::make_unique<OtherFileSystem>(&disk_, /*reliable=*/true)};
};

TEST_F(TornEndTest, ASurveySaysWhetherTheLogIsSuspect) {
  EXPECT_FALSE(Survey().value().is_suspect);
  LoseASectorOf(3);
  EXPECT_TRUE(Survey().value().is_suspect);
  EXPECT_EQ(Survey().value().tail.value().end, Offset(3));
  config_.keeps_behind_breaks = true;
  const std::vector<Stretch> intact = Survey().value().tail.value().plan.kept;
  EXPECT_EQ(intact.at(0).end.offset, Offset(3));
  EXPECT_EQ(intact.at(1).begin.offset, Offset(4));
}

TEST_F(TornEndTest, ALogThatDoesNotOpenKeepsEveryFile) {
  WriteLogFiles(disk_, {{"topic-3/checkpoint", "damaged"},
                        {"topic-3/topic-id", "damaged"},
                        {SegmentPath(0, ".log.tmp"), "unfinished"}});
  ASSERT_TRUE(disk_.BreakSector(SegmentPath(6), 6 * batch_bytes_ - 1));
  const uint64_t changes = disk_.operation_count();
  EXPECT_EQ(ReasonOf(LogHarness(disk_, config_).Open()), Reason::kStorageFailed);
  EXPECT_EQ(disk_.operation_count(), changes);
}

TEST_F(TornEndTest, TheRestOfABatchIsKeptWithoutAnAlarm) {
  ShortenTheLast();
  const std::string last = Contents(SegmentPath(6));
  EXPECT_EQ(Start().log().stats().torn_end, 1);
  const size_t cut = 5 * batch_bytes_;
  EXPECT_EQ(Contents(SegmentPath(6)), last.substr(0, cut));
  EXPECT_EQ(Contents(SegmentPath(6, ".log.1.torn")), std::string(cut, '\0') + last.substr(cut));
  EXPECT_FALSE(HasAside(disk_));

  ShortenTheLast();
  EXPECT_EQ(Start().log().stats().torn_end, 2);
  EXPECT_EQ(Start().log().stats().torn_end, 0);
  EXPECT_EQ(TornFiles(), 2u);
}

TEST_F(TornEndTest, ZerosAreNotKept) {
  WriteLogFiles(disk_, {{SegmentPath(6), Contents(SegmentPath(6)) + std::string(700, '\0')},
                        {SegmentPath(13), std::string(700, '\0')}});
  EXPECT_EQ(Start().log().end(), Offset(12));
  EXPECT_EQ(TornFiles(), 0u);
}

TEST_F(TornEndTest, NothingIsKeptBeforeTheUpgradeIsFinalized) {
  config_.keeps_torn_ends = false;
  LoseASectorOf(3);
  EXPECT_EQ(Start().log().end(), Offset(3));
  EXPECT_EQ(TornFiles(), 0u);
}

TEST_F(TornEndTest, TheBatchesBehindABreakCanBeReadAfterTheLogHasGoneOn) {
  LoseASectorOf(3);
  LogHarness h = Start();
  ASSERT_EQ(h.log().end(), Offset(3));
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(h.Append(kBatch, LeaderEpoch(2)).ok());
  EXPECT_EQ(OffsetsIn(disk_, 1), (std::vector<int64_t>{4, 5, 6, 7, 8, 9, 10, 11}));
}

TEST_F(TornEndTest, ACrashDuringTheCutLosesNoneOfThem) {
  LoseASectorOf(3);
  const LogFiles files = ReadLogFiles(disk_);
  bool has_crashed = true;
  for (uint64_t operation = 1; has_crashed; ++operation) {
    sim::SimFileSystem disk(operation);
    WriteLogFiles(disk, files);
    ASSERT_TRUE(disk.SyncAll().ok());
    disk.SetCrashAfter(operation);
    has_crashed = !LogHarness(disk, config_).Open().ok();
    disk.SetCrashAfter(0);
    disk.Restart(sim::SimCrash::kPowerLoss);
    ASSERT_EQ(LogHarness(disk, config_).Open(), absl::OkStatus()) << operation;
    std::set<int64_t> kept;
    for (const int32_t number : {1, 2}) {
      for (const int64_t offset : OffsetsIn(disk, number)) kept.insert(offset);
    }
    EXPECT_EQ(kept.size(), 8u) << operation;
  }
}

TEST_F(TornEndTest, AFullDiskCostsNoIntactBatch) {
  ShortenTheLast();
  disk_.SetCapacity(disk_.used_bytes());
  EXPECT_EQ(Start().log().end(), Offset(11)) << "only an open log can free space";

  LoseASectorOf(3);
  const std::string first = Contents(SegmentPath(0));
  EXPECT_EQ(ReasonOf(LogHarness(disk_, config_).Open()), Reason::kStorageFull);
  EXPECT_EQ(Contents(SegmentPath(0)), first);
}

TEST_F(TornEndTest, ItStaysUntilTheReplicaHasProvenThatNothingIsMissing) {
  for (const bool is_proven : {false, true}) {
    ShortenTheLast();
    LogHarness h = Start();
    h.log().damage().ForgetCut(/*with_torn_end=*/is_proven);
    ASSERT_EQ(TornFiles(), is_proven ? 2u : 1u);
    ASSERT_TRUE(h.Maintain().ok());
    EXPECT_EQ(TornFiles(), 1u) << "the first, which nothing has proven";
  }
  ASSERT_TRUE(disk_.Remove("topic-3/checkpoint").ok());
  LoseASectorOf(3);
  LogHarness h = Start();
  h.log().damage().ForgetCut(/*with_torn_end=*/true);
  ASSERT_TRUE(h.Maintain().ok());
  EXPECT_EQ(OffsetsIn(disk_, 2).size(), 6u) << "intact batches stay";
}

TEST_F(TornEndTest, ItIsDeletedWithTheSegmentAfterItsOwn) {
  ShortenTheLast();
  Start();
  LogHarness h = Start();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(h.Append(kBatch).ok());
  for (const int64_t start : {12, 14}) {
    ASSERT_TRUE(h.DeleteRecords(Offset(start)).ok() && h.Maintain().ok());
    EXPECT_EQ(TornFiles(), start < 14 ? 1u : 0u);
  }
}

}  // namespace
}  // namespace catamaran::storage
