// Compaction of one log, case by case (invariants.md P16, X1, X2, X12).
#include "storage/compaction/clean_history.h"
#include "storage/compaction/offset_map.h"
#include "storage/compaction/transaction_outcomes.h"
#include "storage/log/producer_state.h"
#include "storage/segment/cache_pool.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/compaction/compaction_model.h"
#include "tests/storage/log_files.h"

namespace catamaran::storage {
namespace {

constexpr int64_t kOneDay = 86'400'000;

LogConfig Compacted() {
  LogConfig config;
  config.segment_bytes = 700;
  config.index_interval_bytes = 100;
  config.delete_old_segments = false;
  config.compact = true;
  config.min_cleanable_dirty_ratio = 0;
  return config;
}

class CompactionTest : public testing::Test {
 protected:
  explicit CompactionTest(LogConfig config = Compacted()) : h_(disk_, Salted(config)) {
    model_.delete_retention_ms = config.delete_retention_ms;
    EXPECT_TRUE(h_.Open().ok());
  }

  Offset Append(const std::vector<KeyedRecord>& records, BatchBuilderOptions options = {}) {
    const Offset base = h_.log().end();
    const auto appended = h_.Append(MakeKeyedBatch(records, options));
    EXPECT_TRUE(appended.ok()) << appended.status();
    model_.Append(base, records, h_.now,
                  options.transactional ? options.producer_id : kNoProducerId);
    return base;
  }
  void EndTransaction(ProducerId producer, bool commits) {
    const std::string marker = MakeMarker(producer, ProducerEpoch(0), commits);
    const Offset at = h_.log().end();
    ASSERT_TRUE(h_.AppendCopies({Stamped(marker, at)}).ok());
    model_.EndTransaction(producer, commits, at);
  }
  // Enough that everything before it lies in finished segments.
  void Finish() {
    Append({{"seal" + std::to_string(h_.log().end().value()), std::string(800, 's')}});
    ASSERT_TRUE(h_.Maintain().ok());
  }
  void Compact() {
    Finish();
    const Offset end = h_.log().end();
    const Offset stable = model_.StableEnd(end);
    model_.untouched_from = std::max(model_.untouched_from, stable);
    ASSERT_TRUE(h_.Compact(CompactionBounds{end, stable, end}).ok());
    model_.Check(h_);
  }
  std::vector<int64_t> OffsetsOf(const std::string& key) {
    std::vector<int64_t> offsets;
    for (const std::string& batch : BatchesOf(h_, h_.log().log_start())) {
      for (const ReadRecord& record : RecordsOf(batch)) {
        if (record.record.key == key) offsets.push_back(record.offset.value());
      }
    }
    return offsets;
  }

  sim::SimFileSystem disk_{1};
  LogHarness h_;
  CompactionModel model_;
};

TEST_F(CompactionTest, KeepsTheLastValueOfEachKeyWhereItIs) {
  for (int i = 0; i < 30; ++i) {
    Append({{"a", "a" + std::to_string(i)}, {"b" + std::to_string(i % 3), std::to_string(i)}});
  }
  const int64_t bytes = h_.log().stats().size_bytes;
  Finish();
  EXPECT_GT(h_.log().stats().dirty_bytes, 0);
  Compact();
  EXPECT_EQ(OffsetsOf("a"), std::vector<int64_t>{58});
  EXPECT_EQ(OffsetsOf("b0"), std::vector<int64_t>{55});
  EXPECT_EQ(OffsetsOf("b2"), std::vector<int64_t>{59});
  EXPECT_LT(h_.log().stats().size_bytes, bytes);
  EXPECT_EQ(h_.log().stats().dirty_bytes, 0);
  EXPECT_FALSE(h_.log().compactor().compacting());
  // A clean start reads nothing, one after a crash only what follows the recovery point.
  ASSERT_TRUE(h_.Close().ok());
  ASSERT_TRUE(h_.Open().ok());
  EXPECT_EQ(h_.log().stats().recovered_bytes, 0);
  EXPECT_EQ(h_.log().stats().dirty_bytes, 0) << "what is done is known";
  model_.Check(h_, 100);
  // What has become small is joined.
  Compact();
  int segments = 0;
  for (const std::string& file : FilesOf(disk_)) {
    const auto name = ParseSegmentFileName(file, kLogSuffix);
    if (name.has_value() && name->base < Offset(60)) ++segments;
  }
  EXPECT_EQ(segments, 1);
}

TEST_F(CompactionTest, LeavesASegmentAloneInWhichNothingChanges) {
  for (int i = 0; i < 8; ++i) {
    Append({{"k" + std::to_string(i), std::string(500, 'v')}});
  }
  Compact();
  Append({{"other", "1"}});
  Finish();
  Compact();
  for (const std::string& file : FilesOf(disk_)) {
    const auto name = ParseSegmentFileName(file, kLogSuffix);
    EXPECT_TRUE(!name.has_value() || name->base >= Offset(8) || name->generation == 0) << file;
  }
}

TEST_F(CompactionTest, TombstonesStayTheirTime) {
  Append({{"k", "1"}});
  const Offset tombstone = Append({{"k", std::nullopt}});
  Compact();
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{tombstone.value()});
  EXPECT_EQ(h_.log().compactor().tombstones_complete_from(), Offset(0));
  h_.now = h_.now + (kOneDay - 1);
  Compact();
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{tombstone.value()});
  h_.now = h_.now + 1;
  Compact();
  EXPECT_TRUE(OffsetsOf("k").empty());
  EXPECT_EQ(h_.log().compactor().tombstones_complete_from(), tombstone + 1);
  ASSERT_TRUE(h_.Close().ok());
  ASSERT_TRUE(h_.Open().ok());
  EXPECT_EQ(h_.log().compactor().tombstones_complete_from(), tombstone + 1);
}

TEST_F(CompactionTest, TombstonesStayWhileSomebodyCopies) {
  Append({{"k", "1"}});
  const Offset tombstone = Append({{"k", std::nullopt}});
  Compact();
  h_.now = h_.now + kOneDay;
  Finish();
  const Offset end = h_.log().end();
  ASSERT_TRUE(h_.Compact(CompactionBounds{end, end, tombstone}).ok());
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{tombstone.value()});
}

TEST_F(CompactionTest, DueTombstonesStartOneRun) {
  const auto is_due = [this](Offset copied) {
    const Offset end = h_.log().end();
    auto job = h_.log().compactor().TakeCompaction(h_.now, {end, end, copied});
    if (!job.has_value()) return false;
    while (true) {
      job->Run();
      EXPECT_TRUE(h_.log().FinishMaintenance(*std::move(job)).ok());
      if (!h_.log().compactor().compacting()) return true;
      job = h_.log().compactor().TakeCompaction(h_.now, {end, end, copied});
    }
  };
  const Offset all(INT64_MAX);
  const Offset first = Append({{"first", std::nullopt}});
  Compact();
  h_.now = h_.now + 1'000;
  Append({{"second", std::nullopt}});
  Compact();
  h_.now = h_.now + 1'000;
  Append({{"kept", "1"}});
  Compact();
  LogConfig config = h_.log().config();
  config.min_cleanable_dirty_ratio = 1;
  h_.log().SetConfig(config);
  Append({{"kept", "2"}});
  Finish();

  h_.now = h_.now + (kOneDay - 2'001);
  EXPECT_FALSE(is_due(all));
  h_.now = h_.now + 1;
  EXPECT_FALSE(is_due(first)) << "a follower lacks it";
  EXPECT_TRUE(is_due(all));
  EXPECT_TRUE(OffsetsOf("first").empty());
  EXPECT_EQ(OffsetsOf("second").size(), 1u);
  EXPECT_EQ(OffsetsOf("kept").size(), 2u) << "new records wait for the ratio";
  EXPECT_FALSE(is_due(all));
  h_.now = h_.now + 1'000;
  EXPECT_TRUE(is_due(all));
  EXPECT_TRUE(OffsetsOf("second").empty());

  ASSERT_TRUE(h_.Close().ok());
  ASSERT_TRUE(h_.Open().ok());
  h_.log().SetConfig(config);
  EXPECT_TRUE(is_due(all)) << "after a start, one run looks for tombstones";
  h_.now = h_.now + kOneDay;
  EXPECT_FALSE(is_due(all)) << "no tombstone is left";
  model_.Check(h_);
}

TEST_F(CompactionTest, TransactionsCountByTheirEnd) {
  const ProducerId committer(1), aborter(2), slow(3);
  const auto in = [](ProducerId id, int32_t sequence) {
    return BatchBuilderOptions{.producer_id = id,
                               .producer_epoch = ProducerEpoch(0),
                               .base_sequence = Sequence(sequence),
                               .transactional = true};
  };
  Append({{"a", "plain"}, {"b", "plain"}, {"c", "plain"}});
  Append({{"a", "committed"}}, in(committer, 0));
  Append({{"b", "aborted"}}, in(aborter, 0));
  EndTransaction(committer, true);
  EndTransaction(aborter, false);
  Append({{"a", "later, and aborted"}}, in(committer, 1));
  EndTransaction(committer, false);
  Append({{"c", "open"}}, in(slow, 0));
  Append({{"b", "not stable"}});
  Compact();
  // Nothing was stable but what the first segment holds.
  Finish();
  EndTransaction(slow, true);
  Compact();
  EXPECT_EQ(OffsetsOf("a"), std::vector<int64_t>{3});
  EXPECT_EQ(OffsetsOf("b"), std::vector<int64_t>{10});
  EXPECT_EQ(OffsetsOf("c"), std::vector<int64_t>{9});

  // The ends of what has no records left go in time. That of a record stays, and a producer's last.
  EndTransaction(aborter, true);
  EndTransaction(committer, true);
  Compact();
  h_.now = h_.now + kOneDay;
  Compact();
  std::vector<int64_t> markers;
  for (const std::string& batch : BatchesOf(h_)) {
    const BatchHeader header = *ParseBatchHeader(batch);
    if (header.is_control()) markers.push_back(header.producer_id.value());
  }
  EXPECT_EQ(markers, (std::vector<int64_t>{committer.value(), slow.value(), aborter.value(),
                                           committer.value()}));
}

TEST_F(CompactionTest, SequencesOutliveTheirRecords) {
  const auto options = [](int32_t sequence) {
    return BatchBuilderOptions{.producer_id = ProducerId(9),
                               .producer_epoch = ProducerEpoch(2),
                               .base_sequence = Sequence(sequence)};
  };
  for (int32_t i = 0; i < 8; ++i) {
    Append({{"k", std::to_string(i)}, {"l", std::to_string(i)}}, options(2 * i));
  }
  Append({{"k", "end"}, {"l", "end"}});
  const std::string producers = h_.log().producers().EncodeProducerState();
  Compact();
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{16});
  // Also when the log is all that is left to learn them from.
  h_.Drop();
  ASSERT_TRUE(disk_.Remove("topic-3/checkpoint").ok());
  ASSERT_TRUE(h_.Open().ok());
  EXPECT_EQ(h_.log().producers().EncodeProducerState(), producers);
  const auto again = h_.Append(MakeKeyedBatch({{"k", "7"}, {"l", "7"}}, options(14)));
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_TRUE(again->duplicate);
  EXPECT_EQ(again->base_offset, Offset(14));
  model_.Check(h_);
}

TEST_F(CompactionTest, FollowersCopyACompactedLog) {
  for (int i = 0; i < 20; ++i) Append({{"k", std::to_string(i)}, {"l", std::to_string(i)}});
  Append({{"m", std::nullopt}});
  sim::SimFileSystem other(2);
  LogHarness early(other, h_.log().config());
  ASSERT_TRUE(early.Open().ok());
  std::vector<std::string> first = BatchesOf(h_);
  first.resize(5);
  ASSERT_TRUE(early.AppendCopies(first).ok());
  EXPECT_EQ(early.log().end(), Offset(10));
  EXPECT_EQ(early.log().compactor().tombstones_complete_from(), Offset(0));
  Compact();
  // The batch that has offset 10 says that nothing is left of 0 to 37.
  const std::vector<std::string> rest = BatchesOf(h_, Offset(10));
  EXPECT_EQ(ParseBatchHeader(rest[0])->base_offset, Offset(0));
  ASSERT_TRUE(early.AppendCopies(rest).ok());
  EXPECT_EQ(early.log().end(), h_.log().end());
  model_.Check(early);

  sim::SimFileSystem third(3);
  LogHarness fresh(third, h_.log().config());
  ASSERT_TRUE(fresh.Open().ok());
  ASSERT_TRUE(fresh.AppendCopies(BatchesOf(h_)).ok());
  model_.Check(fresh);
  EXPECT_EQ(fresh.log().epochs(), h_.log().epochs());
  EXPECT_GT(fresh.log().compactor().tombstones_complete_from(), Offset(30))
      << "what isn't there may have been deletions";
  fresh.Drop();
  ASSERT_TRUE(fresh.Open().ok());
  EXPECT_GT(fresh.log().compactor().tombstones_complete_from(), Offset(30));
}

TEST_F(CompactionTest, ReadsThatWerePlannedBeforeGoOn) {
  for (int i = 0; i < 20; ++i) Append({{"k", std::to_string(i)}, {"l", std::string(50, 'l')}});
  Finish();
  const size_t handles = FileHandlePool().capacity();
  FileHandlePool().SetCapacity(0);  // so that each read has to open its file
  TailPool().SetCapacity(0);
  auto read = h_.log().PlanRead(Offset(4), 100, h_.log().end());
  auto lookup = h_.log().PlanTimestampLookup(TimestampMs(1'000), h_.log().end());
  ASSERT_TRUE(read.ok());
  Compact();
  const auto result = read->Run();
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(ParseBatchHeader(result->batches_runs[0].view())->record_count, 2);
  const auto found = lookup();
  ASSERT_TRUE(found.ok()) << found.status();
  EXPECT_EQ((*found)->offset, Offset(0));
  const auto later = h_.log().PlanTimestampLookup(TimestampMs(1'000), h_.log().end())();
  EXPECT_EQ((*later)->offset, Offset(38)) << "the first that is left";
  FileHandlePool().SetCapacity(handles);
  TailPool().SetCapacity(kTailCacheBytesDefault);
}

TEST_F(CompactionTest, GoesOnWhereTheKeysDidNotFit) {
  SetOffsetMapBytesMax(24 * 12);  // nine keys
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 40; ++i) Append({{"k" + std::to_string(i), std::to_string(round)}});
  }
  Compact();
  SetOffsetMapBytesMax(kOffsetMapBytesDefault);
  for (int i = 0; i < 40; ++i) {
    EXPECT_EQ(OffsetsOf("k" + std::to_string(i)), std::vector<int64_t>{40 + i});
  }
}

TEST_F(CompactionTest, CompressedAndTimedBatches) {
  for (Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    Append({{"k", std::string(200, 'x')}, {"only" + std::to_string(int(codec)), "1"}},
           {.codec = codec});
  }
  Compact();
  const std::vector<std::string> batches = BatchesOf(h_);
  EXPECT_EQ(ParseBatchHeader(batches[0])->codec(), Codec::kGzip);
  EXPECT_EQ(ParseBatchHeader(batches[0])->max_timestamp, TimestampMs(1'000));
}

TEST_F(CompactionTest, AFullDiskEndsARunAndNothingElse) {
  for (int i = 0; i < 20; ++i) Append({{"k", std::string(100, 'v')}});
  Finish();
  disk_.SetCapacity(disk_.used_bytes() + 200);
  const Offset end = h_.log().end();
  EXPECT_EQ(ReasonOf(h_.Compact()), Reason::kStorageFull);
  EXPECT_TRUE(h_.log().health().ok());
  EXPECT_FALSE(h_.log().compactor().TakeCompaction(h_.now, {end, end, end}).has_value())
      << "not at once";
  model_.Check(h_);
  disk_.SetCapacity(sim::kSimDiskCapacityBytesDefault);
  h_.now = h_.now + 60'000;
  Compact();
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{19});
  for (const std::string& file : FilesOf(disk_)) {
    EXPECT_FALSE(file.ends_with(".tmp")) << file;
  }
}

TEST_F(CompactionTest, DamageIsToldAndNotCopied) {
  for (int i = 0; i < 20; ++i) Append({{"k", std::string(100, 'v')}});
  Finish();
  auto file = disk_.Open("topic-3/" + SegmentFileName(Offset(0), kLogSuffix), OpenMode::kReadWrite);
  ASSERT_TRUE((*file)->WriteAt(100, "w").ok());
  EXPECT_EQ(ReasonOf(h_.Compact()), Reason::kCorruptLog);
  EXPECT_TRUE(h_.log().health().ok()) << "what to do about it is for the replica to say";
  char byte = 0;
  ASSERT_EQ(*(*file)->ReadAt(100, &byte, 1), 1u);
  EXPECT_EQ(byte, 'w') << "nothing was written anew";
}

TEST_F(CompactionTest, WhatCannotBeReadToItsEndReplacesNothing) {
  Append({{"k", "old"}});
  std::string batch = MakeKeyedBatch({{"k", "new"}, {"l", "new"}});
  StoreBigEndian<int32_t>(batch.data() + 57, 3);  // one more than there are
  StoreBigEndian<uint32_t>(batch.data() + 17, Crc32c(std::string_view(batch).substr(21)));
  ASSERT_TRUE(h_.AppendCopies({Stamped(batch, h_.log().end())}).ok());
  Append({{"m", "old"}});
  Append({{"m", "new"}});
  Finish();
  ASSERT_TRUE(h_.Compact().ok());
  const std::vector<std::string> batches = BatchesOf(h_);
  const std::vector<ReadRecord> first = RecordsOf(batches[0]);
  ASSERT_EQ(first.size(), 1u);
  EXPECT_EQ(first[0].record, (KeyedRecord{"k", "old"}));
  EXPECT_EQ(Payload(batches[1]), Payload(batch));
  EXPECT_EQ(ParseBatchHeader(batches[2])->record_count, 0) << "the others are compacted";
}

TEST_F(CompactionTest, AStoppedRunLeavesNothingForLong) {
  const auto unfinished = [this] {
    const std::vector<std::string> files = FilesOf(disk_);
    return std::count_if(files.begin(), files.end(),
                         [](const std::string& file) { return file.ends_with(".tmp"); });
  };
  for (int i = 0; i < 20; ++i) Append({{"k", std::to_string(i)}, {"l", std::string(50, 'l')}});
  Finish();
  const Offset end = h_.log().end();
  auto job = h_.log().compactor().TakeCompaction(h_.now, {end, end, end});
  ASSERT_TRUE(job.has_value());
  job->Run();
  ASSERT_TRUE(h_.log().FinishMaintenance(*std::move(job)).ok());
  EXPECT_GT(unfinished(), 0);
  h_.log().compactor().StopCompaction();
  EXPECT_FALSE(h_.log().compactor().compacting());
  Compact();
  EXPECT_EQ(unfinished(), 0);
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{38});
}

TEST_F(CompactionTest, DeletedRecordsMakeRoom) {
  for (int i = 0; i < 10; ++i) Append({{"k" + std::to_string(i), std::string(60, 'v')}});
  Finish();
  ASSERT_TRUE(h_.DeleteRecords(Offset(3)).ok());
  const int64_t bytes = h_.log().stats().size_bytes;
  ASSERT_TRUE(h_.Compact().ok());
  EXPECT_LT(h_.log().stats().size_bytes, bytes - 200);
  Compact();
  EXPECT_EQ(h_.log().log_start(), Offset(3));
  EXPECT_TRUE(OffsetsOf("k2").empty());
  EXPECT_EQ(OffsetsOf("k3"), std::vector<int64_t>{3});
}

TEST_F(CompactionTest, IsDueByShareAndByAge) {
  LogConfig config = h_.log().config();
  config.min_cleanable_dirty_ratio = 0.5;
  h_.log().SetConfig(config);
  for (int i = 0; i < 20; ++i) Append({{"k" + std::to_string(i), std::string(100, 'v')}});
  Compact();
  Append({{"k1", "new"}});
  Finish();
  const Offset end = h_.log().end();
  const CompactionBounds all{end, end, end};
  EXPECT_FALSE(h_.log().compactor().TakeCompaction(h_.now, all).has_value())
      << "there is little to gain";
  config.max_compaction_lag_ms = 1'000;
  h_.log().SetConfig(config);
  EXPECT_FALSE(h_.log().compactor().TakeCompaction(h_.now + 1'000, all).has_value());
  config.min_compaction_lag_ms = 5'000;
  h_.log().SetConfig(config);
  EXPECT_FALSE(h_.log().compactor().TakeCompaction(h_.now + 1'001, all).has_value()) << "too young";
  config.min_compaction_lag_ms = 0;
  config.compact = false;
  h_.log().SetConfig(config);
  EXPECT_FALSE(h_.log().compactor().TakeCompaction(h_.now + 1'001, all).has_value());
  config.compact = true;
  h_.log().SetConfig(config);
  EXPECT_TRUE(h_.log().compactor().TakeCompaction(h_.now + 1'001, all).has_value());
}

// ---- clocks ----

TEST_F(CompactionTest, WithoutAConfirmedClockValuesGoAndDeletionsStay) {
  Append({{"k", "old"}});
  Append({{"k", std::nullopt}});
  Compact();
  h_.log().SetAging(false);
  h_.now = h_.now + 2 * kOneDay;
  Append({{"other", "1"}});
  Append({{"other", "2"}});
  Compact();
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{1});
  EXPECT_EQ(OffsetsOf("other").size(), 1u);
  // That run ended at a time that nobody knows: what it has cleaned counts from now on.
  h_.log().SetAging(true);
  Append({{"more", "1"}});
  Compact();
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>()) << "the first run was two days ago";
}

// The doubt comes when a segment without the deletion is written, and about to take over.
TEST_F(CompactionTest, ARunThatForgetsDeletionsIsGivenUpWhenTheClockIsDoubted) {
  Append({{"k", "old"}});
  Append({{"k", std::nullopt}});
  Compact();
  h_.now = h_.now + 2 * kOneDay;
  Append({{"other", "1"}});
  Finish();
  const Offset end = h_.log().end();
  auto job = h_.log().compactor().TakeCompaction(h_.now, {end, end, end});
  ASSERT_TRUE(job.has_value());
  job->Run();
  ASSERT_TRUE(h_.log().FinishMaintenance(*std::move(job)).ok());
  ASSERT_TRUE(h_.log().compactor().compacting());
  h_.log().SetAging(false);
  ASSERT_TRUE(h_.Compact().ok());
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{1});
  h_.log().SetAging(true);
  h_.now = h_.now + 60'000;
  ASSERT_TRUE(h_.Compact().ok());
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>());
}

TEST_F(CompactionTest, ARunThatEndsWithoutAConfirmedClockIsDatedLater) {
  h_.log().SetAging(false);
  const TimestampMs right = h_.now + 30 * kOneDay;
  Append({{"k", "old"}});
  Append({{"k", std::nullopt}});
  Compact();
  ASSERT_TRUE(h_.Close().ok());
  h_.now = right;
  ASSERT_TRUE(h_.Open().ok());
  for (int i = 0; i < 2; ++i) {
    Append({{"other", std::to_string(i)}});
    Compact();
    EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{1}) << "it's no month since";
  }
  h_.now = h_.now + kOneDay + 1;
  Append({{"other", "last"}});
  Compact();
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>());
}

// The clock is set while the last job of a run is under way.
TEST_F(CompactionTest, AClockThatIsSetAsARunEndsLetsNoDeletionGoEarly) {
  Append({{"k", "old"}});
  Append({{"k", std::nullopt}});
  Finish();
  const Offset end = h_.log().end();
  const int64_t step = 30 * kOneDay;
  bool set = false;
  while (auto job = h_.log().compactor().TakeCompaction(h_.now, {end, end, end})) {
    job->Run();
    if (job->compaction().run_ended) {
      set = true;
      h_.now = h_.now + step;
      h_.log().OnClockStep(h_.now, step);
    }
    ASSERT_TRUE(h_.log().FinishMaintenance(*std::move(job)).ok());
  }
  ASSERT_TRUE(set);
  Append({{"other", "1"}});
  Finish();
  ASSERT_TRUE(h_.Compact().ok());
  EXPECT_EQ(OffsetsOf("k"), std::vector<int64_t>{1});
}

}  // namespace
}  // namespace catamaran::storage
