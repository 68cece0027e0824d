// Compaction under seeded random operations, and under a crash at every single write, sync and
// rename, against a model of what readers must see. CATAMARAN_SIM_SECONDS is the time box.
#include <chrono>
#include <cstdlib>
#include <functional>

#include "base/clock.h"
#include "base/random.h"
#include "gtest/gtest.h"
#include "storage/compaction/offset_map.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/compaction/compaction_model.h"
#include "tests/storage/log_files.h"

namespace catamaran::storage {
namespace {

using sim::SimCrash;
using sim::SimFileSystem;

constexpr int kCompactionSeedsMin = 240;
constexpr int kCompactionSteps = 150;
constexpr int64_t kKeyProducers = 3;  // and as many again with transactions

// A producer and its transaction, as far as the log has them.
struct Writer {
  Sequence next{0};
  bool open = false;
};

class CompactionStory {
 public:
  explicit CompactionStory(uint64_t seed)
      : random_(seed), disk_(seed + 1), h_(disk_, RandomConfig(random_)) {
    model_.delete_retention_ms = h_config_.delete_retention_ms;
    if (random_.OneIn(3)) SetOffsetMapBytesMax(24 * random_.Between(4, 40));
  }
  ~CompactionStory() { SetOffsetMapBytesMax(kOffsetMapBytesDefault); }

  void Run() {
    ASSERT_TRUE(h_.Open().ok());
    for (int step = 0; step < kCompactionSteps && !testing::Test::HasFailure(); ++step) {
      SCOPED_TRACE(testing::Message() << "step " << step);
      Step();
      ASSERT_FALSE(HasAside(disk_)) << "a crash needs no operator";
    }
    if (!testing::Test::HasFailure()) CheckAll();
  }

 private:
  LogConfig RandomConfig(Random& random) {
    LogConfig config = Salted();
    config.compact = true;
    config.delete_old_segments = false;
    config.segment_bytes = random.Between(300, 3'000);
    config.index_interval_bytes = random.Between(1, 600);
    config.min_cleanable_dirty_ratio = random.OneIn(2) ? 0 : 0.4;
    config.delete_retention_ms = random.OneIn(3) ? 0 : random.Between(1, 3'000);
    config.producer_expiry_ms = 1 << 30;
    if (random.OneIn(4)) config.min_compaction_lag_ms = random.Between(0, 500);
    h_config_ = config;
    return config;
  }

  void Step() {
    h_.now = h_.now + static_cast<int64_t>(random_.Below(60));
    switch (random_.Below(21)) {
      default:
        return Append();
      case 10:
      case 11:
        return EndTransaction();
      case 12:
      case 13:
      case 14:
        return Compact();
      case 15:
        return Restart();
      case 16:
        return Crash();
      case 17:
        return CheckAll();
      case 18:
        return random_.OneIn(4) ? DeleteRecords() : Append();
      case 19:
        return random_.OneIn(3) ? FullDisk() : Truncate();
      case 20:
        return LackDescriptors();
    }
  }

  std::vector<KeyedRecord> RandomRecords() {
    std::vector<KeyedRecord> records;
    for (uint64_t i = 0, count = 1 + random_.Below(4); i < count; ++i) {
      KeyedRecord record{"key" + std::to_string(random_.Below(12)), std::nullopt};
      if (!random_.OneIn(4)) {
        record.value = std::to_string(++values_) + std::string(random_.Below(120), 'v');
      }
      records.push_back(std::move(record));
    }
    return records;
  }

  void Append() {
    if (random_.OneIn(15)) epoch_ = LeaderEpoch(epoch_.value() + 1);
    const int64_t id = static_cast<int64_t>(random_.Below(3 * kKeyProducers));
    BatchBuilderOptions options;
    if (random_.OneIn(4)) options.codec = Codec::kLz4;
    const std::vector<KeyedRecord> records = RandomRecords();
    if (id < 2 * kKeyProducers) {
      options.producer_id = ProducerId(id);
      options.producer_epoch = ProducerEpoch(0);
      options.base_sequence = writers_[id].next;
      options.transactional = id >= kKeyProducers;
    }
    const Offset base = h_.log().end();
    const auto appended = h_.Append(MakeKeyedBatch(records, options, h_.now), epoch_);
    ASSERT_TRUE(appended.ok()) << appended.status();
    ASSERT_FALSE(appended->duplicate);
    model_.Append(base, records, h_.now,
                  options.transactional ? options.producer_id : kNoProducerId);
    Remember();
  }
  void EndTransaction() {
    for (int64_t id = kKeyProducers; id < 2 * kKeyProducers; ++id) {
      if (!writers_[id].open || random_.OneIn(2)) continue;
      const bool commits = random_.OneIn(2);
      const std::string marker = MakeMarker(ProducerId(id), ProducerEpoch(0), commits);
      const Offset at = h_.log().end();
      ASSERT_TRUE(h_.AppendCopies({Stamped(marker, at, epoch_)}).ok());
      model_.EndTransaction(ProducerId(id), commits, at);
      Remember();
    }
  }
  // What the log's batches say now, by their ends: a crash takes some of them back.
  void Remember() {
    const int64_t end = h_.log().end().value();
    for (auto& [id, writer] : writers_) writer.open = false;
    for (const auto& [offset, entry] : model_.entries) {
      if (entry.transaction != kNoProducerId) writers_[entry.transaction.value()].open = true;
    }
    const auto read = h_.Read(Offset(end - 1));
    ASSERT_TRUE(read.ok()) << read.status();
    const BatchHeader last = *ParseBatchHeader(read->batches_runs[0].view());
    if (last.has_producer() && !last.is_control()) {
      writers_[last.producer_id.value()].next = AddSequence(last.last_sequence(), 1);
    }
    ends_[end] = {model_, writers_};
  }
  // The log ends earlier than it did: at the end of a batch, or at its start offset.
  void GoBack() {
    const Offset end = h_.log().end();
    const Offset untouched = std::min(model_.untouched_from, end);
    ends_.erase(ends_.upper_bound(end.value()), ends_.end());
    ASSERT_TRUE(ends_.contains(end.value()) || end == h_.log().log_start()) << end.value();
    model_ = ends_.empty() ? CompactionModel() : ends_.rbegin()->second.first;
    writers_ = ends_.empty() ? std::map<int64_t, Writer>() : ends_.rbegin()->second.second;
    model_.delete_retention_ms = h_config_.delete_retention_ms;
    model_.untouched_from = untouched;
  }

  void Compact() {
    ASSERT_TRUE(h_.Maintain().ok());
    synced_end_ = std::max(synced_end_, h_.log().recovery_point());
    const CompactionBounds bounds = RandomBounds();
    // Now and then it's left half-done.
    for (int left = random_.OneIn(3) ? static_cast<int>(random_.Below(4)) : 1'000; left > 0;
         --left) {
      auto job = h_.log().compactor().TakeCompaction(h_.now, bounds);
      if (!job.has_value()) break;
      job->Run();
      const absl::Status status = h_.log().FinishMaintenance(*std::move(job));
      ASSERT_TRUE(status.ok()) << status;
      h_.log().CheckInvariants();
    }
    model_.Check(h_);
  }
  CompactionBounds RandomBounds() {
    const int64_t end = h_.log().end().value();
    high_watermark_ = Offset(random_.Between(high_watermark_.value(), end));
    const Offset stable = model_.StableEnd(high_watermark_);
    model_.untouched_from = std::max(model_.untouched_from, stable);
    return {high_watermark_, stable, Offset(random_.OneIn(3) ? random_.Between(0, end) : end)};
  }
  void Restart() {
    ASSERT_TRUE(h_.Close().ok());
    ASSERT_TRUE(h_.Open().ok());
    synced_end_ = h_.log().end();
    EXPECT_EQ(h_.log().stats().recovered_bytes, 0);
    model_.Check(h_);
  }
  void Crash() {
    const bool power = random_.OneIn(2);
    const Offset end = h_.log().end();
    h_.Drop();
    disk_.Restart(power ? SimCrash::kPowerLoss : SimCrash::kProcessOnly);
    if (random_.OneIn(4)) disk_.Remove("topic-3/checkpoint").IgnoreError();
    const absl::Status opened = h_.Open();
    ASSERT_TRUE(opened.ok()) << opened;
    EXPECT_GE(h_.log().end(), power ? synced_end_ : end);
    synced_end_ = h_.log().end();
    GoBack();
    high_watermark_ = std::min(high_watermark_, h_.log().end());
    model_.Check(h_);
  }
  // As a follower does: never what was held by all.
  void Truncate() {
    const Offset to(random_.Between(high_watermark_.value(), h_.log().end().value()));
    if (to < h_.log().log_start()) return;
    ASSERT_TRUE(h_.Truncate(to).ok());
    synced_end_ = h_.log().end();
    high_watermark_ = std::min(high_watermark_, h_.log().end());
    GoBack();
    model_.Check(h_);
  }
  void DeleteRecords() {
    const Offset to(random_.Between(0, high_watermark_.value()));
    ASSERT_TRUE(h_.DeleteRecords(to).ok());
    model_.Check(h_);
  }
  void FullDisk() {
    ASSERT_TRUE(h_.Maintain().ok());
    synced_end_ = std::max(synced_end_, h_.log().recovery_point());
    disk_.SetCapacity(disk_.used_bytes() + random_.Below(8'000));
    const absl::Status status = h_.Compact(RandomBounds());
    EXPECT_TRUE(status.ok() || ReasonOf(status) == Reason::kStorageFull) << status;
    EXPECT_TRUE(h_.log().health().ok());
    disk_.SetCapacity(sim::kSimDiskCapacityBytesDefault);
    h_.now = h_.now + 40'000;  // it's tried again
    model_.Check(h_);
  }
  void LackDescriptors() {
    ASSERT_TRUE(h_.Maintain().ok());
    synced_end_ = std::max(synced_end_, h_.log().recovery_point());
    if (random_.OneIn(2)) DropCaches();
    const CompactionBounds bounds = RandomBounds();
    // From some step on.
    for (uint64_t left = random_.Below(6); left > 0; --left) {
      auto job = h_.log().compactor().TakeCompaction(h_.now, bounds);
      if (!job.has_value()) break;
      job->Run();
      ASSERT_TRUE(h_.log().FinishMaintenance(*std::move(job)).ok());
    }
    disk_.SetFaults({.no_descriptor = random_.OneIn(2) ? 1 : 0.1});
    h_.Compact(bounds).IgnoreError();
    disk_.SetFaults({});
    h_.now = h_.now + 40'000;  // it's tried again
    ASSERT_TRUE(h_.log().health().ok()) << h_.log().health();
    model_.Check(h_);
  }
  // A replica that copies everything now sees the same, and takes the same for a retry.
  void CheckAll() {
    model_.Check(h_, 1 + random_.Below(2'000));
    if (h_.log().log_start() > Offset(0)) return;
    SimFileSystem other(7);
    LogHarness copy(other, h_config_);
    ASSERT_TRUE(copy.Open().ok());
    const auto batches = h_.ReadBatches(Offset(0));
    ASSERT_TRUE(batches.ok());
    const absl::Status copied = batches->empty() ? absl::OkStatus() : copy.AppendCopies(*batches);
    ASSERT_TRUE(copied.ok()) << copied;
    EXPECT_EQ(copy.log().epochs(), h_.log().epochs());
    EXPECT_EQ(copy.log().producers().EncodeProducerState(),
              h_.log().producers().EncodeProducerState());
    EXPECT_GE(copy.log().compactor().tombstones_complete_from(),
              h_.log().compactor().tombstones_complete_from());
  }

  Random random_;
  SimFileSystem disk_;
  LogConfig h_config_;
  LogHarness h_;
  CompactionModel model_;
  std::map<int64_t, Writer> writers_;
  std::map<int64_t, std::pair<CompactionModel, std::map<int64_t, Writer>>> ends_;
  Offset high_watermark_{0};
  Offset synced_end_{0};
  LeaderEpoch epoch_{1};
  int64_t values_ = 0;
};

TEST(CompactionPropertyTest, RandomOperations) {
  const char* const box = std::getenv("CATAMARAN_SIM_SECONDS");
  const auto seconds = std::chrono::seconds(box != nullptr ? std::atoi(box) : 0);
  const MonotonicTime until = SystemClock().Now() + seconds;
  for (uint64_t seed = 1; seed <= kCompactionSeedsMin || SystemClock().Now() < until; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    CompactionStory(seed).Run();
    if (HasFailure()) return;
  }
}

// ---- a crash at every operation ----

// Appends, and compacts twice; the second time tombstones go. False when it was cut short.
bool Script(SimFileSystem& disk, LogHarness& h, CompactionModel* model) {
  if (!h.Open().ok()) return false;
  for (int64_t round = 0; round < 3; ++round) {
    for (int64_t i = 0; i < 8; ++i) {
      std::vector<KeyedRecord> records = {
          {"k" + std::to_string(i % 4), std::to_string(round) + std::string(90, 'v')},
          {(round < 2 ? "t" : "u") + std::to_string(i),
           round == 1 ? std::nullopt : std::optional<std::string>("1")}};
      const Offset base = h.log().end();
      model->Append(base, records, h.now);
      const LeaderEpoch epoch(static_cast<int32_t>(base.value() / 14));
      if (!h.Append(MakeKeyedBatch(records), epoch).ok()) return false;
    }
    if (!h.Sync().ok() || !h.Maintain().ok() || !h.Compact().ok()) return false;
    h.now = h.now + 10'000;
  }
  return !disk.crashed();
}

LogConfig ScriptConfig() {
  LogConfig config = Salted();
  config.compact = true;
  config.delete_old_segments = false;
  config.segment_bytes = 600;
  config.index_interval_bytes = 200;
  config.min_cleanable_dirty_ratio = 0;
  config.delete_retention_ms = 5'000;
  return config;
}

// `meanwhile`: what becomes of the disk before it's well again; `chance` differs each time.
void CrashEverywhere(SimCrash crash,
                     const std::function<void(SimFileSystem& disk, uint64_t chance)>& meanwhile) {
  SimFileSystem probe(1);
  {
    LogHarness h(probe, ScriptConfig());
    CompactionModel model;
    ASSERT_TRUE(Script(probe, h, &model));
    ASSERT_GT(h.log().compactor().tombstones_complete_from(), Offset(0)) << "no tombstone went";
  }
  const uint64_t operations = probe.operation_count();
  ASSERT_GT(operations, 150u);
  for (uint64_t at = 1; at <= operations; ++at) {
    for (uint64_t seed = 1; seed <= (crash == SimCrash::kPowerLoss ? 3 : 1); ++seed) {
      SCOPED_TRACE(testing::Message() << "operation " << at << ", seed " << seed);
      SimFileSystem disk(seed * 1'000'003 + at);
      CompactionModel model;
      TimestampMs now{0};
      {
        LogHarness h(disk, ScriptConfig());
        disk.SetCrashAfter(at);
        ASSERT_FALSE(Script(disk, h, &model));
        now = h.now;
      }
      disk.Restart(crash);
      if (meanwhile != nullptr) meanwhile(disk, at);
      LogHarness after(disk, ScriptConfig());
      after.now = now;
      const absl::Status opened = after.Open();
      ASSERT_TRUE(opened.ok()) << opened;
      ASSERT_FALSE(HasAside(disk)) << "a crash needs no operator";
      ASSERT_TRUE(after.log().damage().holes().empty());
      model.TruncateTo(after.log().end());
      model.untouched_from = after.log().end();
      model.Check(after);
      ASSERT_TRUE(after.Maintain().ok() && after.Compact().ok());
      model.Check(after);
      for (const std::string& file : FilesOf(disk)) {
        EXPECT_FALSE(file.ends_with(".log.tmp")) << file;
      }
      if (testing::Test::HasFailure()) return;
    }
  }
}

TEST(CompactionCrashTest, PowerLossAtEveryOperation) {
  CrashEverywhere(SimCrash::kPowerLoss, nullptr);
}
TEST(CompactionCrashTest, ProcessDeathAtEveryOperation) {
  CrashEverywhere(SimCrash::kProcessOnly, nullptr);
}
TEST(CompactionCrashTest, ProcessDeathThatLosesTheCheckpoint) {
  CrashEverywhere(SimCrash::kProcessOnly, [](SimFileSystem& disk, uint64_t) {
    disk.Remove("topic-3/checkpoint").IgnoreError();
  });
}
// What a start without the checkpoint removes mustn't be missed by the next one, which can read it.
TEST(CompactionCrashTest, ACheckpointThatCannotBeReadOnceAndADeathInThatStart) {
  for (SimCrash second : {SimCrash::kProcessOnly, SimCrash::kPowerLoss}) {
    CrashEverywhere(SimCrash::kProcessOnly, [second](SimFileSystem& disk, uint64_t chance) {
      disk.FailNext(sim::SimDiskOperation::kRead, 1, "topic-3/checkpoint");
      disk.SetCrashAfter(1 + chance % 25);
      LogHarness h(disk, ScriptConfig());
      (void)h.Open();
      disk.SetCrashAfter(0);
      disk.Restart(second);
    });
  }
}

}  // namespace
}  // namespace catamaran::storage
