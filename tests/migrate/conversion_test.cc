#include "migrate/conversion.h"

#include <set>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "migrate/sealed_view.h"
#include "storage/aside.h"
#include "storage/log/inspection.h"
#include "tests/migrate/plain_log.h"

namespace catamaran::migrate {
namespace {

using sim::SimFileSystem;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

enum class Form : uint8_t {
  kClosed,
  kKilled,
  kLastBindsLost,  // as after a power failure
  kOnlySegments,   // and `topic-id` and `log-start`
  kSealedSince,
};
constexpr Form kForms[] = {Form::kClosed, Form::kKilled, Form::kLastBindsLost, Form::kOnlySegments,
                           Form::kSealedSince};

LogContents Store(FileSystem& fs, Form form) {
  LogContents contents = WriteSample(fs, form == Form::kClosed);
  MakePlain(fs, form == Form::kSealedSince ? std::optional(contents.epochs.back().start_offset)
                                           : std::nullopt);
  if (form == Form::kLastBindsLost) Put(fs, FilesOf(fs, ".bind").back(), "");
  if (form == Form::kOnlySegments) {
    for (std::string_view suffix : {".bind", "checkpoint", "index", ".aborted"}) {
      for (const std::string& path : FilesOf(fs, suffix)) EXPECT_TRUE(fs.Remove(path).ok());
    }
    EXPECT_TRUE(fs.SyncAll().ok());
    contents.knows_producer = false;
  }
  return contents;
}

LogContents Opened(FileSystem& fs) {
  storage::LogHarness log(fs, SmallSegments());
  const absl::Status opened = log.Open();
  EXPECT_EQ(opened, absl::OkStatus());
  return opened.ok() ? ContentsOf(log) : LogContents();
}

// The batches of a segment that have a valid seal, by their positions.
std::map<uint64_t, std::string> SealedIn(FileSystem& fs, const std::string& path) {
  using Step = storage::SegmentCursor::Step;
  const auto name = *storage::ParseSegmentFileName(path.substr(path.find('/') + 1), ".log");
  const storage::SegmentView view{
      .files = std::make_shared<storage::SegmentFiles>(fs, "topic-3", name),
      .key = {storage::TestPartition(), kSalt},
      .end = Offset(INT64_MAX),
      .bytes = fs.Stat(path)->size,
      .purpose = storage::SegmentView::Purpose::kRecovery};
  std::map<uint64_t, std::string> batches;
  storage::SegmentCursor cursor(view, view.Begin());
  for (Step step; (step = *cursor.Next()) != Step::kEnd;) {
    if (step == Step::kBatch) batches[cursor.place().position] = cursor.batch().bytes();
  }
  return batches;
}

TEST(ConversionTest, EachFormOpensWhole) {
  for (Form form : kForms) {
    SCOPED_TRACE(static_cast<int>(form));
    SimFileSystem fs(1);
    const LogContents stored = Store(fs, form);
    ASSERT_THAT(stored.batches, SizeIs(19));
    ASSERT_EQ(Convert(fs), absl::OkStatus());
    const bool has_unproven = form == Form::kLastBindsLost || form == Form::kOnlySegments;
    EXPECT_EQ(fs.Stat(PathOf("cut")).ok(), has_unproven);
    EXPECT_EQ(!FilesOf(fs, ".original").empty(), has_unproven);
    EXPECT_THAT(FilesOf(fs, ".bind"), IsEmpty());
    EXPECT_THAT(FilesOf(fs, ".tmp"), IsEmpty());
    EXPECT_FALSE(fs.Stat("aside").ok());
    EXPECT_EQ(Opened(fs), stored);
  }
}

TEST(ConversionTest, CleanStopStillSparesTheScan) {
  SimFileSystem fs(1);
  Store(fs, Form::kClosed);
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  storage::LogHarness log(fs, SmallSegments());
  ASSERT_EQ(log.Open(), absl::OkStatus());
  EXPECT_EQ(log.log().stats().recovered_bytes, 0);
}

TEST(ConversionTest, LaterStartsReadOnlyTheHistory) {
  SimFileSystem fs(1);
  Store(fs, Form::kClosed);
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  storage::LogHarness log(fs, SmallSegments());
  ASSERT_TRUE(log.Open().ok() && log.Append(storage::BatchSpec(), LeaderEpoch(6)).ok());
  const uint64_t writes = fs.operation_count();
  const uint64_t read = fs.bytes_read();
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_EQ(fs.operation_count(), writes);
  EXPECT_EQ(fs.bytes_read() - read, fs.Stat(PathOf("history"))->size);
}

TEST(ConversionTest, SealedLogWithoutItsHistoryIsLeftAlone) {
  SimFileSystem fs(1);
  WriteSample(fs, /*closes=*/false);
  for (std::string_view suffix : {"history", "checkpoint", "checkpoint.older"}) {
    for (const std::string& path : FilesOf(fs, suffix)) ASSERT_TRUE(fs.Remove(path).ok());
  }
  ASSERT_TRUE(fs.BreakSector(FilesOf(fs, ".log").front(), 0));
  fs.SetCapacity(0);
  const uint64_t writes = fs.operation_count();
  EXPECT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_EQ(fs.operation_count(), writes);
}

TEST(ConversionTest, PowerFailureAtAnyWriteOnlyRepeatsWork) {
  for (Form form : kForms) {
    bool is_cut = true;
    for (uint64_t write = 1; is_cut; ++write) {
      for (uint64_t seed = 0; seed < 4; ++seed) {
        SCOPED_TRACE(Cat("form ", static_cast<int>(form), ", write ", write, ", seed ", seed));
        SimFileSystem fs(4 * write + seed);
        const LogContents stored = Store(fs, form);
        fs.SetCrashAfter(write);
        Convert(fs).IgnoreError();
        is_cut = fs.crashed();
        ASSERT_TRUE(is_cut || write > 20);
        fs.SetCrashAfter(0);
        fs.Restart(seed == 0 ? sim::SimCrash::kProcessOnly : sim::SimCrash::kPowerLoss);
        ASSERT_EQ(Convert(fs), absl::OkStatus());
        const bool has_unproven = form == Form::kLastBindsLost || form == Form::kOnlySegments;
        ASSERT_EQ(fs.Stat(PathOf("cut")).ok(), has_unproven);
        ASSERT_EQ(!FilesOf(fs, ".original").empty(), has_unproven);
        ASSERT_FALSE(fs.Stat("aside").ok());
        ASSERT_EQ(Opened(fs), stored);
      }
    }
  }
}

// Without a bind entry and a checkpoint, nothing shows an epoch that fits between its neighbors'.
TEST(ConversionTest, HeaderWithAWrongBitGetsNoSeal) {
  enum class Proof : uint8_t { kBindEntry, kCheckpoint, kNone };
  for (Proof proof : {Proof::kBindEntry, Proof::kCheckpoint, Proof::kNone}) {
    for (size_t bit = 0; bit < 8 * kBatchHeaderBytes; ++bit) {
      SCOPED_TRACE(Cat("proof ", static_cast<int>(proof), ", bit ", bit));
      SimFileSystem fs(1);
      WriteSample(fs, /*closes=*/true);
      const std::string path = FilesOf(fs, ".log")[1];
      std::map<uint64_t, std::string> others = SealedIn(fs, path);
      const uint64_t position = std::next(others.begin(), 3)->first;
      others.erase(position);
      MakePlain(fs);
      if (proof != Proof::kBindEntry) Put(fs, FilesOf(fs, ".bind")[1], "");
      for (const std::string& name : {PathOf("checkpoint"), PathOf("checkpoint.clean")}) {
        if (proof == Proof::kNone) fs.Remove(name).IgnoreError();
      }
      ASSERT_TRUE(fs.FlipBit(path, position + bit / 8, static_cast<int>(bit % 8)));
      const std::string before = Content(fs, path);
      ASSERT_EQ(Convert(fs), absl::OkStatus());
      ASSERT_EQ(SealedIn(fs, path), others);
      const uint64_t size = others.upper_bound(position)->first - position;
      ASSERT_EQ(Content(fs, path).substr(position, size), before.substr(position, size));
    }
  }
}

TEST(ConversionTest, UnprovenBatchesKeepTheirOriginalUntilTheirSegmentGoes) {
  SimFileSystem fs(1);
  Store(fs, Form::kLastBindsLost);
  const std::string before = Content(fs, FilesOf(fs, ".log").back());
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  ASSERT_THAT(FilesOf(fs, ".original"), SizeIs(1));
  const std::string original = Content(fs, FilesOf(fs, ".original")[0]);
  EXPECT_TRUE(before.ends_with(original));
  EXPECT_TRUE(ParseBatchHeader(original).ok());
  storage::LogHarness log(fs, SmallSegments());
  ASSERT_EQ(log.Open(), absl::OkStatus());
  EXPECT_TRUE(log.log().damage().is_cut());
  ASSERT_TRUE(log.DeleteRecords(log.log().end()).ok() && log.Maintain().ok());
  EXPECT_THAT(FilesOf(fs, ".original"), IsEmpty());
}

TEST(ConversionTest, EntriesWithoutTheirBatchesLeaveASignOfLoss) {
  SimFileSystem fs(1);
  Store(fs, Form::kKilled);
  const std::string last = FilesOf(fs, ".log").back();
  const std::string bytes = Content(fs, last);
  Put(fs, last, bytes.substr(0, bytes.size() - storage::MakeBatch({}).size()));
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_TRUE(fs.Stat(PathOf("cut")).ok());
}

TEST(ConversionTest, AnotherTopicsBatchesAreRefusedAndCopiedAside) {
  for (bool has_replicas : {true, false}) {
    SimFileSystem fs(1);
    WriteSample(fs, /*closes=*/false);
    const std::string path = FilesOf(fs, ".log").back();
    const auto name = *storage::ParseSegmentFileName(path.substr(path.find('/') + 1), ".log");
    const std::string sealed = Content(fs, path);
    UnsealSegment(fs, name, Offset(INT64_MAX), storage::TestPartition(4));
    const std::string foreign_binds = Content(fs, FilesOf(fs, ".bind").back());
    Put(fs, path, sealed);
    MakePlain(fs);
    Put(fs, FilesOf(fs, ".bind").back(), foreign_binds);
    const std::string before = Content(fs, path);
    ASSERT_EQ(Convert(fs, has_replicas), absl::OkStatus());
    EXPECT_EQ(Content(fs, path), before);
    EXPECT_THAT(FilesOf(fs, ".bind"), SizeIs(1));
    EXPECT_EQ(Content(fs, "aside/0/" + path), before);
    EXPECT_TRUE(fs.Stat("aside/0/topic-3/rival").ok());
  }
}

TEST(ConversionTest, RecordThatIsABatchGetsNoSeal) {
  SimFileSystem fs(1);
  storage::LogHarness log(fs, {.salt = kSalt});
  std::string inner = storage::MakeBatch({});
  PatchBaseOffset(inner.data(), Offset(2));
  PatchLeaderEpoch(inner.data(), LeaderEpoch(1));
  BatchBuilder outer({});
  outer.Add(TimestampMs(1), "key", inner);
  ASSERT_TRUE(log.Open().ok() && log.Append(storage::BatchSpec()).ok());
  ASSERT_TRUE(log.Append(*outer.Build()).ok() && log.Append({.fill = 'z'}).ok());
  log.Drop();
  const std::string path = FilesOf(fs, ".log")[0];
  std::map<uint64_t, std::string> others = SealedIn(fs, path);
  others.erase(inner.size());
  MakePlain(fs);
  Put(fs, FilesOf(fs, ".bind")[0], "");
  ASSERT_TRUE(fs.FlipBit(path, inner.size() + kBatchHeaderBytes, 0));
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_EQ(SealedIn(fs, path), others);
}

TEST(ConversionTest, BindEntriesNameALogWhoseTopicIdIsLost) {
  SimFileSystem fs(1);
  const LogContents stored = Store(fs, Form::kKilled);
  ASSERT_TRUE(fs.Remove(PathOf("topic-id")).ok());
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_EQ(Opened(fs), stored);
}

TEST(ConversionTest, LogThatNothingNamesGetsNoSeals) {
  SimFileSystem fs(1);
  Store(fs, Form::kOnlySegments);
  ASSERT_TRUE(fs.Remove(PathOf("topic-id")).ok());
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  for (const std::string& path : FilesOf(fs, ".log")) {
    EXPECT_THAT(SealedIn(fs, path), IsEmpty());
    EXPECT_EQ(Content(fs, "aside/0/" + path), Content(fs, path));
  }
}

TEST(ConversionTest, BrokersMarkNamesALogThatNothingElseNames) {
  SimFileSystem fs(1);
  const LogContents stored = Store(fs, Form::kOnlySegments);
  ASSERT_TRUE(fs.Remove(PathOf("topic-id")).ok());
  const storage::CommittedMark mark{{LeaderEpoch(2), Offset(20)}};
  ASSERT_TRUE(storage::CommittedMarks()
                  .Save(fs, {{storage::TestPartition(), mark}}, [](auto&) { return true; })
                  .ok());
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_EQ(Opened(fs), stored);
}

TEST(ConversionTest, ConvertedLogGetsItsLostHistoryBack) {
  SimFileSystem fs(1);
  const LogContents stored = Store(fs, Form::kClosed);
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  const std::string history = Content(fs, PathOf("history"));
  ASSERT_TRUE(fs.Remove(PathOf("history")).ok());
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_EQ(Content(fs, PathOf("history")), history);
  EXPECT_EQ(Opened(fs), stored);
}

TEST(ConversionTest, RepeatCopiesNothingAsideTwice) {
  SimFileSystem fs(1);
  Store(fs, Form::kClosed);
  ASSERT_TRUE(fs.FlipBit(FilesOf(fs, ".log")[1], 15, 6));
  fs.FailNext(sim::SimDiskOperation::kRename, 1, FilesOf(fs, ".log")[0]);
  ASSERT_FALSE(Convert(fs).ok());
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_THAT(*fs.List("aside"), SizeIs(1));
  EXPECT_FALSE(fs.Stat(PathOf(kSetAsideFile)).ok());
}

TEST(ConversionTest, InterruptedCopyTakesNoRoomFromTheNextStart) {
  SimFileSystem fs(1);
  const LogContents stored = Store(fs, Form::kClosed);
  Put(fs, FilesOf(fs, ".log")[0] + ".tmp", std::string(1 << 20, 'x'));
  fs.SetCapacity(fs.used_bytes());
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_EQ(Opened(fs), stored);
}

TEST(ConversionTest, ListingLeavesAnUnconvertedLogWithDamageAlone) {
  SimFileSystem fs(1);
  Store(fs, Form::kKilled);
  ASSERT_TRUE(fs.FlipBit(FilesOf(fs, ".log")[0], kBatchHeaderBytes, 0));
  ASSERT_EQ(storage::MoveLogAside(fs, "topic-3"), absl::OkStatus());
  const uint64_t writes = fs.operation_count();
  EXPECT_FALSE(storage::ListAside(fs)->logs.at(0).damage.ok());
  EXPECT_EQ(fs.operation_count(), writes);
}

TEST(ConversionTest, FormerTopicsLogStartDeletesNothing) {
  SimFileSystem fs(1);
  const LogContents stored = Store(fs, Form::kSealedSince);
  Put(fs, PathOf("log-start"), storage::EncodeLogStart(Offset(25)));
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_EQ(Opened(fs), stored);
}

TEST(ConversionTest, LogThatWasSetAsideIsConvertedToo) {
  SimFileSystem fs(1);
  const LogContents stored = Store(fs, Form::kKilled);
  ASSERT_EQ(storage::MoveLogAside(fs, "topic-3"), absl::OkStatus());
  EXPECT_THAT(std::string(storage::ListAside(fs)->logs.at(0).damage.message()),
              HasSubstr("an earlier version's format"));
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  storage::LogHarness log(fs, SmallSegments(), "aside/0/topic-3");
  ASSERT_EQ(log.Open(), absl::OkStatus());
  EXPECT_EQ(ContentsOf(log), stored);
}

TEST(ConversionTest, WithoutRoomItSaysSoAndChangesNothing) {
  SimFileSystem fs(1);
  Store(fs, Form::kClosed);
  fs.SetCapacity(fs.used_bytes() + 4096);
  const uint64_t writes = fs.operation_count();
  const absl::Status status = Convert(fs);
  EXPECT_EQ(ReasonOf(status), Reason::kStorageFull);
  EXPECT_THAT(std::string(status.message()), HasSubstr("needs 1 MiB of free disk space"));
  EXPECT_EQ(fs.operation_count(), writes);
}

TEST(ConversionTest, LargeLogNeedsRoomForOneSegment) {
  constexpr int64_t kSegmentBytes = 20 << 20;
  SimFileSystem fs(1);
  storage::LogHarness log(fs, {.segment_bytes = kSegmentBytes, .salt = kSalt});
  ASSERT_TRUE(log.Open().ok());
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(log.Append({.value_bytes = 300'001}).ok());
  const LogContents stored = ContentsOf(log);
  ASSERT_TRUE(log.Close().ok());
  MakePlain(fs);
  fs.SetCapacity(fs.used_bytes() + kUncommittedBytesMax + (1 << 20));
  ASSERT_EQ(Convert(fs), absl::OkStatus());
  EXPECT_TRUE(Opened(fs) == stored);
}

TEST(ConversionTest, ReadErrorEndsItBeforeTheLogChanges) {
  SimFileSystem fs(1);
  Store(fs, Form::kClosed);
  ASSERT_TRUE(fs.BreakSector(FilesOf(fs, ".log")[1], 0));
  const uint64_t writes = fs.operation_count();
  EXPECT_THAT(std::string(Convert(fs).message()), HasSubstr("bad sector"));
  EXPECT_EQ(fs.operation_count(), writes);
}

TEST(ConversionTest, AnyReadOfTheViewGivesTheConvertedBytes) {
  SimFileSystem fs(1);
  Store(fs, Form::kLastBindsLost);
  const LogPlan plan = **PlanLog(fs, "topic-3", {.salt = kSalt});
  SimFileSystem converted(1);
  Store(converted, Form::kLastBindsLost);
  ASSERT_EQ(Convert(converted), absl::OkStatus());
  Random random(1);
  for (const SegmentPlan& segment : plan.segments) {
    const std::string whole = Content(converted, PathOf(SegmentFileName(segment.name, ".log")));
    const std::shared_ptr<File> view = *OpenSealed(fs, plan, segment);
    for (int i = 0; i < 2'000; ++i) {
      const size_t position = random.Next() % whole.size();
      std::string piece(1 + random.Next() % 200, '\0');
      const size_t length = piece.size();
      piece.resize(*view->ReadAt(position, piece.data(), length));
      ASSERT_EQ(piece, whole.substr(position, length));
    }
  }
}

TEST(ConversionTest, HeaderThatChangesAfterTheScanGetsNoSeal) {
  SimFileSystem fs(1);
  Store(fs, Form::kClosed);
  const LogPlan plan = **PlanLog(fs, "topic-3", {.salt = kSalt});
  ASSERT_TRUE(fs.FlipBit(FilesOf(fs, ".log")[0], 15, 6));
  char bytes[100];
  const auto got = (*OpenSealed(fs, plan, plan.segments[0]))->ReadAt(0, bytes, sizeof(bytes));
  EXPECT_EQ(ReasonOf(got.status()), Reason::kStorageFailed);
}

TEST(ConversionTest, BindEntryOfTheFormatsPage) {
  SimFileSystem fs(1);
  const unsigned char bytes[] = {0,    0,    0,    0,    0, 0, 3, 0xe8, 0, 0, 0, 7,
                                 0x6c, 0xee, 0xa2, 0xc6, 0, 0, 0, 0,    0, 0, 3, 0xde};
  Put(fs, "1.bind", std::string(std::begin(bytes), std::end(bytes)));
  const BindEntry entry = *BindFile(fs, "1.bind", sizeof(bytes)).At(0);
  const TopicPartitionId partition{
      TopicId{*Uuid::FromString("00112233-4455-4677-8899-aabbccddeeff")}, PartitionIndex(3)};
  BatchHeader batch;
  batch.base_offset = Offset(1000);
  batch.crc = 0xcc2fe0dc;
  EXPECT_TRUE(entry.IsFor(Offset(1000)) && entry.Binds(partition, batch, LeaderEpoch(7)));
  EXPECT_FALSE(entry.Binds(partition, batch, LeaderEpoch(8)));
  EXPECT_EQ(entry.synced_end, Offset(990));
}

}  // namespace
}  // namespace catamaran::migrate
