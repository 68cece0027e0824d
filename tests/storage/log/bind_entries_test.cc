// Appends don't sync their bind entries. Neither an old entry nor a missing one must make recovery
// give up an intact batch.
#include "absl/functional/function_ref.h"
#include "gtest/gtest.h"
#include "storage/segment/binding.h"
#include "storage/segment/segment.h"
#include "tests/storage/log_harness.h"
#include "tests/storage/other_file_system.h"

namespace catamaran::storage {
namespace {

// A disk's seed decides which unsynced bytes a power failure keeps.
constexpr uint64_t kBindEntrySeeds = 32;

// It has no room for a second segment. By then, the kernel has written the first one back.
class OneSegmentDisk : public OtherFileSystem {
 public:
  explicit OneSegmentDisk(sim::SimFileSystem* disk) : OtherFileSystem(disk, /*reliable=*/true) {}

  absl::StatusOr<std::shared_ptr<File>> Open(const std::string& path, OpenMode mode) override {
    if (!path.ends_with(kLogSuffix) || path.ends_with(SegmentFileName(Offset(0), kLogSuffix)))
      return OtherFileSystem::Open(path, mode);
    CATAMARAN_RETURN_IF_ERROR(SyncAll());
    return MakeError(Reason::kStorageFull, "The disk is full.");
  }
};

// A log of equal batches with one record each, all on the disk with their entries.
struct EqualBatches {
  EqualBatches(uint64_t seed, int count, LeaderEpoch epoch = LeaderEpoch(1)) : disk(seed) {
    EXPECT_TRUE(h.Open().ok());
    for (int i = 0; i < count; ++i) EXPECT_TRUE(h.Append(batch, epoch).ok());
    EXPECT_TRUE(h.Sync().ok() && disk.SyncAll().ok());
  }

  absl::Status Restart(sim::SimCrash crash) {
    h.Drop();
    disk.Restart(crash);
    return h.Open();
  }
  void Rot(uint64_t offset) {
    EXPECT_TRUE(disk.FlipBit(log_path, (offset + 1) * batch.size() - 3, 0));
  }

  static constexpr size_t kSegmentBytes = 1'000;
  const std::string batch = MakeBatch({});
  const std::string log_path = "topic-3/" + SegmentFileName(Offset(0), kLogSuffix);
  const std::string bind_path = "topic-3/" + SegmentFileName(Offset(0), kBindSuffix);
  sim::SimFileSystem disk;
  OneSegmentDisk fs{&disk};
  LogHarness h{fs, {.segment_bytes = kSegmentBytes, .seals = false}};
};

// The process dies at each step of `remove`, which takes the batch at offset 1 away. A producer
// sends that batch again in a later epoch, and the power fails after its sync.
void ExpectARetryToOutlast(int batches, absl::FunctionRef<void(EqualBatches&)> remove) {
  for (uint64_t step = 1;; ++step) {
    for (uint64_t seed = 0; seed < kBindEntrySeeds; ++seed) {
      SCOPED_TRACE(testing::Message() << "step " << step << ", seed " << seed);
      EqualBatches log(seed, batches);
      log.disk.SetCrashAfter(step);
      remove(log);
      if (!log.disk.crashed()) {
        EXPECT_EQ(log.h.log().end(), Offset(1));
        return;
      }
      ASSERT_EQ(log.Restart(sim::SimCrash::kProcessOnly), absl::OkStatus());
      ASSERT_TRUE(log.h.log().end() == Offset(1) || log.h.Truncate(Offset(1)).ok());
      ASSERT_TRUE(log.h.Append(log.batch, LeaderEpoch(2)).ok() && log.h.Sync().ok());
      ASSERT_EQ(log.Restart(sim::SimCrash::kPowerLoss), absl::OkStatus());
      ASSERT_EQ(log.h.log().end(), Offset(2)) << "an old entry has refuted the retry";
    }
  }
}

TEST(BindEntriesTest, NoneOutlivesATruncatedBatch) {
  ExpectARetryToOutlast(2, [](EqualBatches& log) { log.h.Truncate(Offset(1)).IgnoreError(); });
}

TEST(BindEntriesTest, NoneOutlivesAnUndoneAppend) {
  ExpectARetryToOutlast(1, [](EqualBatches& log) {
    absl::Status status;
    log.h.AppendAll({log.batch, MakeBatch({.value_bytes = EqualBatches::kSegmentBytes})}, &status);
    EXPECT_TRUE(log.disk.crashed() || ReasonOf(status) == Reason::kStorageFull) << status;
  });
}

TEST(BindEntriesTest, AWrongOneDoesNotReopenAFilledHole) {
  for (uint64_t seed = 0; seed < kBindEntrySeeds; ++seed) {
    SCOPED_TRACE(seed);
    EqualBatches log(seed, 3, LeaderEpoch(2));
    const std::vector<Buffer> intact = log.h.Read(Offset(1)).value().batches_runs;
    BatchHeader replaced = ParseBatchHeader(intact.front().view()).value();
    replaced.leader_epoch = LeaderEpoch(1);
    std::string entry;
    AppendBindEntry(MakeBindEntry(TestPartition(), replaced, Offset(0)), &entry);
    ASSERT_TRUE(log.disk.Damage(log.bind_path, kBindEntryBytes, entry));
    ASSERT_EQ(log.Restart(sim::SimCrash::kProcessOnly), absl::OkStatus());
    ASSERT_EQ(log.h.log().holes().size(), 1u);

    MaintenanceJob job = log.h.log().FillHole(0, intact).value();
    job.Run();
    ASSERT_EQ(log.h.log().FinishMaintenance(std::move(job)), absl::OkStatus());
    ASSERT_EQ(log.Restart(sim::SimCrash::kPowerLoss), absl::OkStatus());
    ASSERT_TRUE(log.h.log().holes().empty()) << "the hole is back";
    EXPECT_EQ(log.h.ReadBatches(Offset(0)).value().size(), 3u);
  }
}

TEST(BindEntriesTest, AnotherLogsFilesDoNotPassBecauseTheyBeginAlike) {
  EqualBatches log(/*seed=*/1, 3);
  const std::string first = log.h.ReadBatches(Offset(0)).value().front();
  EqualBatches other(/*seed=*/2, 1);
  ASSERT_TRUE(other.h.Append({.fill = 'x'}).ok());
  const std::vector<std::string> theirs = other.h.ReadBatches(Offset(0)).value();
  ASSERT_EQ(theirs[0], first);
  std::string entries;
  for (const std::string& batch : theirs) {
    const BatchHeader header = ParseBatchHeader(batch).value();
    AppendBindEntry(MakeBindEntry(TestPartition(4), header, Offset(0)), &entries);
  }
  ASSERT_TRUE(log.disk.Damage(log.log_path, 0, theirs[0] + theirs[1]));
  ASSERT_TRUE(log.disk.Damage(log.bind_path, 0, entries));
  log.h.Drop();
  LogHarness replica{log.fs, {.keeps_behind_breaks = true, .seals = false}};
  ASSERT_EQ(replica.Open(), absl::OkStatus());
  ASSERT_TRUE(replica.log().holes().at(0).has_foreign_file);

  MaintenanceJob job = replica.log().FillHole(0, {Buffer::Copy(first)}).value();
  job.Run();
  ASSERT_EQ(replica.log().FinishMaintenance(std::move(job)), absl::OkStatus());
  replica.Drop();
  ASSERT_EQ(replica.Open(), absl::OkStatus());
  ASSERT_EQ(replica.log().holes().size(), 1u) << "the other log's batch has passed";
  EXPECT_EQ(replica.log().holes()[0].from, Offset(1));
}

// The epoch 2 becomes 3, either in the first batch or in its entry.
TEST(BindEntriesTest, OneWithAWrongBitInItsBindingStillTellsWhichEpochIsDamaged) {
  for (const bool is_in_batch : {true, false}) {
    for (int bit = 0; bit < 32; ++bit) {
      SCOPED_TRACE(testing::Message() << "in the batch: " << is_in_batch << ", bit " << bit);
      EqualBatches log(/*seed=*/1, 1, LeaderEpoch(2));
      ASSERT_TRUE(log.h.Append(log.batch, LeaderEpoch(3)).ok() && log.h.Sync().ok());
      ASSERT_TRUE(is_in_batch ? log.disk.FlipBit(log.log_path, 15, 0)
                              : log.disk.FlipBit(log.bind_path, 11, 0));
      ASSERT_TRUE(log.disk.FlipBit(log.bind_path, 12 + bit / 8, bit % 8));
      ASSERT_EQ(log.Restart(sim::SimCrash::kProcessOnly), absl::OkStatus());
      ASSERT_EQ(log.h.log().EpochAt(Offset(0)), LeaderEpoch(2)) << "a damaged epoch was trusted";
      EXPECT_EQ(log.h.log().holes().size(), is_in_batch ? 1u : 0u);
      EXPECT_EQ(log.h.log().end(), Offset(2));
    }
  }
}

TEST(BindEntriesTest, TheLastOneDoesNotRefuteAnEqualBatchThatFollowsItsOwn) {
  EqualBatches log(/*seed=*/1, 4);
  log.Rot(1);
  log.Rot(2);
  const auto entries = log.disk.Open(log.bind_path, OpenMode::kReadWrite).value();
  ASSERT_TRUE(entries->Truncate(3 * kBindEntryBytes).ok());
  ASSERT_EQ(log.Restart(sim::SimCrash::kProcessOnly), absl::OkStatus());
  ASSERT_EQ(log.h.log().end(), Offset(4)) << "an intact batch was dropped";
  ASSERT_EQ(log.h.log().holes().size(), 1u);
  EXPECT_EQ(log.h.log().holes().front().to, Offset(3));
}

TEST(BindEntriesTest, TheLastOneRefutesItsOwnBatchAtAFarOffset) {
  EqualBatches log(/*seed=*/1, 4);
  log.Rot(2);
  ASSERT_TRUE(log.disk.FlipBit(log.log_path, 3 * log.batch.size() + 6, 4));  // adds 4,096
  ASSERT_EQ(log.Restart(sim::SimCrash::kProcessOnly), absl::OkStatus());
  EXPECT_EQ(log.h.log().end(), Offset(2)) << "a damaged offset was trusted";
}

}  // namespace
}  // namespace catamaran::storage
