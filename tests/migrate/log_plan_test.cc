// The rules that decide which batches get a seal, each on a log of a few batches.
#include "migrate/log_plan.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/migrate/plain_log.h"

namespace catamaran::migrate {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// The log has one segment, and no checkpoint.
class LogPlanTest : public testing::Test {
 protected:
  enum class Replicas : uint8_t { kOne, kSeveral };

  LogPlanTest() { EXPECT_TRUE(fs_.MakeDirectory("topic-3").ok()); }

  static std::string Batch(int64_t offset, int32_t epoch = 1, char fill = 'a', int records = 1) {
    std::string batch = storage::MakeBatch({.records = records, .fill = fill});
    PatchBaseOffset(batch.data(), Offset(offset));
    PatchLeaderEpoch(batch.data(), LeaderEpoch(epoch));
    return batch;
  }
  // What is left of a batch that was overwritten with this byte.
  static std::string Wiped(char byte) { return std::string(Batch(0).size(), byte); }
  static std::string SegmentPath(std::string_view suffix) {
    return PathOf(storage::SegmentFileName(Offset(0), suffix));
  }

  void PutSegment(const std::string& bytes) { Put(fs_, SegmentPath(storage::kLogSuffix), bytes); }
  void PutBindEntries(const std::vector<std::string>& batches) {
    std::string entries;
    for (const std::string& batch : batches) AppendBindEntry(*ParseBatchHeader(batch), &entries);
    Put(fs_, SegmentPath(kBindSuffix), entries);
  }
  // Its offsets are 0 to 2.
  void PutSealedLogWithoutHistory() {
    storage::LogHarness log(fs_, {.salt = kSalt});
    ASSERT_EQ(log.Open(), absl::OkStatus());
    ASSERT_TRUE(log.Append({.records = 3}).ok() && log.Sync().ok());
    log.Drop();
    for (std::string_view suffix : {"history", "checkpoint", "checkpoint.older"}) {
      for (const std::string& path : FilesOf(fs_, suffix)) ASSERT_TRUE(fs_.Remove(path).ok());
    }
  }

  LogPlan Plan(Replicas replicas = Replicas::kSeveral) {
    const LogOwner owner{.partition = storage::TestPartition(),
                         .has_replicas = replicas == Replicas::kSeveral,
                         .has_mark = true};
    return PlanLog(fs_, "topic-3", {.salt = kSalt, .owner = owner}).value().value();
  }
  std::vector<int64_t> OffsetsToSeal(Replicas replicas = Replicas::kSeveral) {
    const LogPlan plan = Plan(replicas);
    std::vector<int64_t> offsets;
    for (const BatchRun& run : plan.segments.at(0).runs) {
      if (!run.gets_seals()) continue;
      for (int64_t offset = run.begin.offset.value(); offset < run.end.offset.value(); ++offset)
        offsets.push_back(offset);
    }
    return offsets;
  }

  sim::SimFileSystem fs_{1};
};

TEST_F(LogPlanTest, BindingWithAWrongBitStillTellsTheEpoch) {
  constexpr uint64_t kBindingPosition = kBindEntryBytes + 12;  // in the second entry
  for (int bit = 0; bit < 32; ++bit) {
    SCOPED_TRACE(bit);
    PutBindEntries({Batch(0), Batch(1)});
    ASSERT_TRUE(fs_.FlipBit(SegmentPath(kBindSuffix),
                            kBindingPosition + static_cast<uint64_t>(bit / 8), bit % 8));
    PutSegment(Batch(0) + Batch(1));
    EXPECT_THAT(OffsetsToSeal(), ElementsAre(0, 1));
    PutSegment(Batch(0) + Batch(1, /*epoch=*/3));
    EXPECT_THAT(OffsetsToSeal(Replicas::kOne), ElementsAre(0));
  }
}

TEST_F(LogPlanTest, BatchThatALaterEpochHasReplacedGetsNoSeal) {
  PutSegment(Batch(0) + Batch(1));
  PutBindEntries({Batch(0), Batch(1, /*epoch=*/2, 'z')});
  EXPECT_THAT(OffsetsToSeal(Replicas::kOne), ElementsAre(0));
}

TEST_F(LogPlanTest, BatchWithAnothersEntryGetsASealOnlyIfItIsTheOnlyCopy) {
  PutSegment(Batch(0) + Batch(1));
  PutBindEntries({Batch(0), Batch(1, /*epoch=*/1, 'z')});
  EXPECT_THAT(OffsetsToSeal(Replicas::kSeveral), ElementsAre(0));
  EXPECT_THAT(OffsetsToSeal(Replicas::kOne), ElementsAre(0, 1));
}

TEST_F(LogPlanTest, OlderCopyIsContinuedOnlyBehindTheLastEntry) {
  PutSegment(Batch(0) + Batch(1, /*epoch=*/2));
  PutBindEntries({Batch(0, /*epoch=*/2, 'y')});
  EXPECT_THAT(OffsetsToSeal(Replicas::kOne), ElementsAre(1));
  PutBindEntries({Batch(0, /*epoch=*/2, 'y'), Batch(1, /*epoch=*/2, 'z')});
  EXPECT_THAT(OffsetsToSeal(Replicas::kOne), IsEmpty());
}

TEST_F(LogPlanTest, BatchAcrossTheFirstSealedOffsetGetsNoSeal) {
  const auto begin_seals_at = [this](int64_t offset) {
    storage::LogHistory history;
    history.key = {storage::TestPartition(), kSalt, Offset(offset)};
    history.latest_epoch = LeaderEpoch(1);
    history.epochs.Assign(LeaderEpoch(1), Offset(0));
    history.plain_start = Offset(0);
    storage::HistoryEnd end;
    Put(fs_, PathOf("history"), storage::EncodeHistory(history, &end));
  };
  const std::string wide = Batch(1, /*epoch=*/1, 'a', /*records=*/2);
  PutSegment(Batch(0) + wide);
  PutBindEntries({Batch(0), wide});
  begin_seals_at(3);
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0, 1, 2));
  begin_seals_at(2);
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0));
}

// ---- behind damage ----

TEST_F(LogPlanTest, EntryRefutesABatchBehindDamage) {
  PutSegment(Batch(0) + Wiped('x') + Wiped('x') + Batch(3));
  PutBindEntries({Batch(0), Batch(1), Batch(2)});
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0, 3));
  PutBindEntries({Batch(0), Batch(1), Batch(2), Batch(3, /*epoch=*/2, 'z')});
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0));
}

TEST_F(LogPlanTest, SuccessorConfirmsTheOffsetOfABatchBehindDamage) {
  PutBindEntries({Batch(0)});
  PutSegment(Batch(0) + Wiped('x') + Batch(2) + Batch(3));
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0, 2, 3));
  PutSegment(Batch(0) + Wiped('x') + Batch(6) + Batch(3));
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0, 3));
}

// Behind other bytes, it could be a record's value.
TEST_F(LogPlanTest, BatchWithoutASuccessorCountsOnlyBehindZeros) {
  PutBindEntries({Batch(0)});
  PutSegment(Batch(0) + Wiped('\0') + Batch(2) + Wiped('\0'));
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0, 2));
  PutSegment(Batch(0) + Wiped('x') + Batch(2) + Wiped('\0'));
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0));
}

TEST_F(LogPlanTest, DamagedBatchTellsTheOffsetOfTheLastOne) {
  std::string damaged = Batch(1);
  damaged.back() = 'x';
  PutBindEntries({Batch(0)});
  PutSegment(Batch(0) + damaged + Batch(2));
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0, 2));
  PutSegment(Batch(0) + damaged + Batch(6));
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0));
}

TEST_F(LogPlanTest, LastEntryRefutesAMovedBatchButNoEqualOne) {
  PutBindEntries({Batch(0), Batch(1), Batch(2)});
  PutSegment(Batch(0) + Wiped('\0') + Batch(2 + 4096));
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0));
  PutSegment(Batch(0) + Wiped('\0') + Wiped('\0') + Batch(3));
  EXPECT_THAT(OffsetsToSeal(), ElementsAre(0, 3));
}

// ---- a log with seals that has lost its history ----

TEST_F(LogPlanTest, SealDisputesThePlainBatchBehindIt) {
  ASSERT_NO_FATAL_FAILURE(PutSealedLogWithoutHistory());
  PutSegment(Content(fs_, SegmentPath(storage::kLogSuffix)) + Batch(3));
  EXPECT_THAT(OffsetsToSeal(Replicas::kSeveral), IsEmpty());
  EXPECT_THAT(OffsetsToSeal(Replicas::kOne), ElementsAre(3));
}

TEST_F(LogPlanTest, SealsRefuteAFormerTopicsLogStart) {
  ASSERT_NO_FATAL_FAILURE(PutSealedLogWithoutHistory());
  PutBindEntries({});  // so there is something to convert
  Put(fs_, PathOf("log-start"), storage::EncodeLogStart(Offset(2)));
  EXPECT_THAT(Plan().frames, IsEmpty());
}

TEST_F(LogPlanTest, SealsRefuteAPlainCheckpointThatWouldMoveTheLogStart) {
  WriteSample(fs_, /*closes=*/false);
  const std::string checkpoint = PathOf("checkpoint");
  Put(fs_, checkpoint, PlainFrame("checkpoint", Content(fs_, checkpoint)));
  ASSERT_TRUE(fs_.Remove(PathOf("history")).ok());
  for (const std::string& path : FilesOf(fs_, storage::kLogSuffix))
    Put(fs_, Cat(path.substr(0, path.rfind('.')), kBindSuffix), std::string(1024, '\0'));
  EXPECT_TRUE(Plan().frames.contains("checkpoint"));
  ASSERT_TRUE(fs_.Remove(PathOf("log-start")).ok());
  EXPECT_THAT(Plan().frames, IsEmpty());
}

}  // namespace
}  // namespace catamaran::migrate
