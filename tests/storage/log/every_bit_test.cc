// Every reader against every single harm of one small log. Each gives the intact log's result or
// names the damage, and another replica's batches heal it.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/base/config.h"
#include "gtest/gtest.h"
#include "storage/segment/file_window.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_files.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::storage {
namespace {

#ifdef ABSL_HAVE_ADDRESS_SANITIZER
constexpr uint64_t kBitStride = 13;
#else
constexpr uint64_t kBitStride = 1;
#endif

enum class HarmTime : uint8_t {
  kWhileOpen,
  kAfterStop,   // a checkpoint covers all batches
  kAfterCrash,  // none covers any
};

struct SingleHarm {
  enum class Kind : uint8_t { kBit, kCut, kZeros, kBadBlock };

  void Apply(sim::SimFileSystem& disk) const {
    switch (kind) {
      case Kind::kBit:
        return (void)disk.FlipBit(path, from, bit);
      case Kind::kCut:
        return disk.Open(path, OpenMode::kReadWrite).value()->Truncate(from).IgnoreError();
      case Kind::kZeros:
        return (void)disk.Damage(path, from, std::string(to - from, '\0'));
      case Kind::kBadBlock:
        return (void)disk.BreakSector(path, from);
    }
  }
  bool IsNamedBy(const absl::Status& status) const {
    return ReasonOf(status) ==
           (kind == Kind::kBadBlock ? Reason::kStorageFailed : Reason::kCorruptLog);
  }

  Kind kind;
  std::string path;
  uint64_t from;  // the bytes that it touches
  uint64_t to;
  int bit = 0;
};

class EveryReaderTest : public testing::Test {
 protected:
  using Kind = SingleHarm::Kind;
  static constexpr Offset kStart{1};
  static constexpr Offset kSecondSegment{5};
  static constexpr Offset kEnd{7};

  // Each batch has one record, whose timestamp rises with its offset. The first one is deleted.
  // Then a transaction commits, and its producer's next one aborts in another leader epoch.
  void Build(size_t value_bytes) {
    config_ = Salted({.segment_ms = 1'000,
                      .delete_old_segments = false,
                      .compact = true,
                      .min_cleanable_dirty_ratio = 0,
                      .index_interval_bytes = static_cast<int64_t>(2 * value_bytes + 200),
                      .keeps_behind_breaks = true});
    sim::SimFileSystem disk(1);
    LogHarness h(disk, config_);
    ASSERT_TRUE(h.Open().ok());
    for (int32_t at = 0; at < kEnd.value(); ++at) {
      if (Offset(at) == kSecondSegment) h.now = h.now + 2 * config_.segment_ms;
      const std::string batch =
          at == 2 || at == 4
              ? MarkerOf(PairOf(1), at, /*commits=*/at == 2).bytes
              : MakeBatch({.value_bytes = value_bytes,
                           .timestamp = TimestampMs(at),
                           .producer = at == 1 || at == 3 ? ProducerId(1) : kNoProducerId,
                           .sequence = Sequence(at / 2),
                           .transactional = true});
      ASSERT_TRUE(h.Append(batch, LeaderEpoch(at < 3 ? 2 : 5)).ok() && h.Sync().ok());
    }
    batches_ = h.ReadBatches(Offset(0)).value();
    ASSERT_TRUE(h.DeleteRecords(kStart).ok());
    epochs_ = h.log().epochs();
    producers_ = h.log().producers().EncodeProducerState();
    crashed_ = ReadLogFiles(disk);
    ASSERT_TRUE(h.Maintain().ok() && h.Close().ok());
    stopped_ = ReadLogFiles(disk);
    ASSERT_EQ(stopped_.erase("topic-3/checkpoint"), 1u)
        << "it would only stand in for the clean one";
    ASSERT_TRUE(stopped_.contains(SegmentPath(0, kAbortedSuffix)));
    ASSERT_TRUE(h.Open().ok() && h.Compact().ok());
    compacted_ = h.ReadBatches(kStart).value();
    ASSERT_NE(compacted_, BatchesFrom(kStart));
  }

  // Harms each `bits`-th bit of each file, or the bytes from there on.
  void TryEach(Kind kind, uint64_t bits) {
    for (HarmTime time : {HarmTime::kWhileOpen, HarmTime::kAfterStop, HarmTime::kAfterCrash}) {
      for (const auto& [path, bytes] : time == HarmTime::kAfterCrash ? crashed_ : stopped_) {
        // An open log reads only the files of its segments, and a clean start only their sizes.
        const bool is_of_segment = path.starts_with("topic-3/0");
        if (time == HarmTime::kWhileOpen && !is_of_segment) continue;
        if (time == HarmTime::kAfterStop && is_of_segment && kind == Kind::kBit) continue;
        for (uint64_t at = 0; at < bytes.size() * 8; at += bits) {
          const uint64_t length = kind == Kind::kCut   ? bytes.size()
                                  : kind == Kind::kBit ? 1
                                                       : bits / 8;
          harm_ = {kind, path, at / 8, std::min(at / 8 + length, bytes.size()),
                   static_cast<int>(at % 8)};
          Try(time);
          ASSERT_FALSE(HasFailure()) << path << ", byte " << at / 8 << ", bit " << at % 8
                                     << ", time " << static_cast<int>(time);
        }
      }
    }
  }

 private:
  const std::string& BatchAt(Offset at) const { return batches_[static_cast<size_t>(at.value())]; }
  std::vector<std::string> BatchesFrom(Offset from) const {
    return {batches_.begin() + from.value(), batches_.end()};
  }
  std::string Joined(Offset from, Offset to) const {
    std::string bytes;
    for (; from < to; from += 1) bytes += BatchAt(from);
    return bytes;
  }
  static bool IsCommitted(Offset at) { return at == kStart || at >= kSecondSegment; }

  bool Touches(Offset at) const {
    const Offset base = at < kSecondSegment ? Offset(0) : kSecondSegment;
    const uint64_t position = Joined(base, at).size();
    return harm_.path == SegmentPath(base.value()) && position < harm_.to &&
           harm_.from < position + BatchAt(at).size();
  }

  void Try(HarmTime time) {
    sim::SimFileSystem disk(1);
    WriteLogFiles(disk, time == HarmTime::kAfterCrash ? crashed_ : stopped_);
    LogHarness h(disk, config_);
    if (time != HarmTime::kWhileOpen) harm_.Apply(disk);
    if (const absl::Status opened = h.Open(); !opened.ok()) {
      // Only a bad block that no later batch bounds.
      ASSERT_TRUE(harm_.kind == Kind::kBadBlock && harm_.IsNamedBy(opened)) << opened;
      ASSERT_TRUE(Touches(kEnd - 1)) << opened;
      return;
    }
    if (time == HarmTime::kWhileOpen) harm_.Apply(disk);
    CheckRecovery(h);
    if (HasFailure()) return;
    const bool is_damaged = CheckReads(h);
    CheckCommittedReads(h.log(), is_damaged);
    CheckSeeks(h.log(), is_damaged);
    const absl::Status compacted = time == HarmTime::kWhileOpen ? h.Compact() : absl::OkStatus();
    EXPECT_TRUE(compacted.ok() ||
                ((is_damaged || Touches(Offset(0))) && ReasonOf(compacted) == Reason::kCorruptLog))
        << compacted;
    EXPECT_EQ(ScrubAndRepair(h), is_damaged);
    const bool is_compacted = time == HarmTime::kWhileOpen && compacted.ok();
    const auto healed = h.ReadBatches(kStart);
    ASSERT_EQ(healed.status(), absl::OkStatus());
    EXPECT_TRUE(*healed == (is_compacted ? compacted_ : BatchesFrom(kStart)));
  }

  // The log says what it lacks, and gets that.
  void CheckRecovery(LogHarness& h) {
    PartitionLog& log = h.log();
    ASSERT_LE(log.log_start(), kStart);
    ASSERT_LE(log.end(), kEnd);
    // Only the broker's high watermarks show a cut between two batches.
    const bool is_traceless =
        harm_.kind == Kind::kCut && harm_.from == BatchAt(kSecondSegment).size();
    EXPECT_TRUE(log.end() == kEnd || log.damage().is_cut() || is_traceless) << "no sign of loss";
    for (Offset at = log.end(); at < kEnd; at += 1) EXPECT_TRUE(Touches(at)) << "it was intact";
    for (int tries = 0; !log.damage().holes().empty(); ++tries) {
      ASSERT_LT(tries, 3);
      const LogHole hole = log.damage().holes().front();
      for (Offset at = hole.from; at < hole.to; at += 1) EXPECT_TRUE(Touches(at)) << "it's intact";
      ASSERT_EQ(RunJob(h, log.damage()
                              .FillHole(0, Bound({Buffer::FromString(Joined(hole.from, kEnd))}))
                              .value()),
                absl::OkStatus());
      ASSERT_EQ(RunJob(h, log.damage().Reload(kStart, h.now)), absl::OkStatus());
    }
    ASSERT_TRUE(log.end() == kEnd || h.AppendCopies(BatchesFrom(log.end())).ok());
    ASSERT_TRUE(log.log_start() == kStart || h.DeleteRecords(kStart).ok());
    EXPECT_EQ(log.epochs(), epochs_);
    EXPECT_EQ(log.producers().EncodeProducerState(), producers_);
  }

  // With the survey. Returns whether any read has failed.
  bool CheckReads(LogHarness& h) {
    bool is_damaged = false;
    Offset readable = kEnd;
    for (Offset at = kEnd - 1; at >= kStart; at = at - 1) {
      const auto read = h.Read(at);
      if (read.ok()) {
        std::string bytes;
        for (const Buffer& run : read->batches_runs) bytes += run.view();
        EXPECT_TRUE(!bytes.empty() && bytes == Joined(at, read->next_offset)) << at.value();
      } else {
        is_damaged = true;
        EXPECT_TRUE(Touches(at) && harm_.IsNamedBy(read.status())) << at.value() << read.status();
        EXPECT_EQ(h.log().damage().PlanDamageSurvey(at)(), (DamagedRange{at, readable}));
      }
      if (read.ok() || at == kSecondSegment) readable = at;
    }
    return is_damaged;
  }

  void CheckCommittedReads(PartitionLog& log, bool is_damaged) {
    for (Offset at = kStart; at < kEnd;) {
      const auto read = log.PlanRead(at, 1 << 20, kEnd, /*lists_aborted=*/true)->Run();
      if (!read.ok()) {
        EXPECT_TRUE(Touches(at) && is_damaged && harm_.IsNamedBy(read.status())) << read.status();
        at += 1;
        continue;
      }
      ASSERT_GT(read->next_offset, at);
      std::vector<int64_t> offsets, committed;
      TakeCommitted(*read, at, &offsets);
      for (; at < read->next_offset; at += 1) {
        if (IsCommitted(at)) committed.push_back(at.value());
      }
      EXPECT_EQ(offsets, committed);
    }
  }

  void CheckSeeks(PartitionLog& log, bool is_damaged) {
    for (const int64_t at : {1, 3, 5, 6}) {
      const auto found = log.PlanTimestampLookup(TimestampMs(at), kEnd)();
      if (found.ok()) {
        EXPECT_EQ(found->value_or(OffsetAndTimestamp()).offset, Offset(at));
        EXPECT_EQ(found->value_or(OffsetAndTimestamp()).leader_epoch, log.EpochAt(Offset(at)));
      } else {
        EXPECT_TRUE(is_damaged && harm_.IsNamedBy(found.status())) << found.status();
      }
    }
  }

  // Returns whether it has found damage.
  bool ScrubAndRepair(LogHarness& h) {
    Offset repaired(-1);
    for (Offset from = kStart; from < kEnd && !HasFailure();) {
      MaintenanceJob job =
          h.log().damage().TakeScrub(from, kEnd, SIZE_MAX, 0, /*skips=*/true).value();
      job.Run();
      ScrubResult found = *job.scrubbed();
      EXPECT_EQ(h.log().FinishMaintenance(std::move(job)), absl::OkStatus());
      from = found.next;
      if (!found.damaged) continue;
      EXPECT_TRUE(Touches(from) && from > repaired) << from.value();
      repaired = from;
      const std::vector<Buffer> runs = {Buffer::FromString(Joined(from, kEnd))};
      EXPECT_TRUE(!found.hidden.has_value() || found.Measure(Bound(runs)));
      EXPECT_EQ(RunJob(h, h.log().damage().RepairFrom(found, Bound(runs)).value()),
                absl::OkStatus());
    }
    return repaired >= kStart;
  }

  LogConfig config_;
  LogFiles crashed_;
  LogFiles stopped_;
  std::vector<std::string> batches_;  // by offset
  std::vector<std::string> compacted_;
  std::vector<EpochStart> epochs_;
  std::string producers_;
  SingleHarm harm_ = {};
};

TEST_F(EveryReaderTest, EachBitIsFlipped) {
  ASSERT_NO_FATAL_FAILURE(Build(/*value_bytes=*/1));
  TryEach(Kind::kBit, kBitStride);
}

TEST_F(EveryReaderTest, EachFileIsCutAtEachByte) {
  ASSERT_NO_FATAL_FAILURE(Build(/*value_bytes=*/1));
  TryEach(Kind::kCut, 8 * kBitStride);
}

TEST_F(EveryReaderTest, EachSectorIsZeroed) {
  for (const size_t value_bytes : {1, 300, 1'500}) {
    ASSERT_NO_FATAL_FAILURE(Build(value_bytes));
    ASSERT_NO_FATAL_FAILURE(TryEach(Kind::kZeros, 8 * 512)) << value_bytes;
  }
}

TEST_F(EveryReaderTest, EachBlockIsUnreadable) {
  for (const size_t value_bytes : {1, 3'000, 4'000, 9'000}) {
    ASSERT_NO_FATAL_FAILURE(Build(value_bytes));
    ASSERT_NO_FATAL_FAILURE(TryEach(Kind::kBadBlock, 8 * kDiskBlockBytes)) << value_bytes;
  }
}

}  // namespace
}  // namespace catamaran::storage
