// Seeded random operations against a model of the log: appends of every kind, retries, syncs,
// maintenance, truncation, restarts, power cuts, full disks. CATAMARAN_SIM_SECONDS is the time box.
#include <chrono>
#include <cstdlib>
#include <optional>

#include "base/clock.h"
#include "base/random.h"
#include "gtest/gtest.h"
#include "storage/segment/cache_pool.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_files.h"
#include "tests/storage/log_harness.h"
#include "tests/storage/log_model.h"

namespace catamaran::storage {
namespace {

using sim::SimCrash;
using sim::SimFileSystem;

constexpr int kSeedsMin = 300;
constexpr int kStepsPerSeed = 120;
constexpr int kProducers = 3;

class Story {
 public:
  explicit Story(uint64_t seed)
      : random_(seed), disk_(seed + 1), h_(disk_, Salted(RandomConfig(random_))) {}

  void Run() {
    ASSERT_TRUE(h_.Open().ok());
    for (int step = 0; step < kStepsPerSeed; ++step) {
      SCOPED_TRACE(testing::Message() << "step " << step);
      Step();
      ASSERT_FALSE(HasAside(disk_)) << "a crash needs no operator";
      if (testing::Test::HasFatalFailure() || testing::Test::HasFailure()) return;
    }
    model_.CheckContent(h_, 1 + random_.Below(4'000));
  }

 private:
  static LogConfig RandomConfig(Random& random) {
    LogConfig config;
    config.segment_bytes = random.Between(300, 5'000);
    config.index_interval_bytes = random.Between(1, 1'000);
    if (random.OneIn(2)) config.retention_bytes = random.Between(0, 10'000);
    config.segment_ms = random.Between(10, 100'000);
    config.keeps_behind_breaks = random.OneIn(2);
    return config;
  }

  void Step() {
    h_.now = h_.now + static_cast<int64_t>(random_.Below(50));
    switch (random_.Below(17)) {
      default:
        return Append();
      case 8:
        return Retry();
      case 9: {
        const Offset end = h_.log().end();
        ASSERT_TRUE(h_.Sync().ok());
        model_.synced_end = end;
        return;
      }
      case 10:
        return Maintain();
      case 11:
        return Restart();
      case 12:
        return Crash();
      case 13:
        return Read();
      case 14:
        return random_.OneIn(3) ? Truncate() : Append();
      case 15:
        return random_.OneIn(3) ? DeleteRecords() : FullDisk();
      case 16:
        return random_.OneIn(2) ? LackDescriptors() : Append();
    }
  }

  std::string RandomBatch(Offset) {
    BatchSpec spec;
    spec.records = static_cast<int>(random_.Between(1, 4));
    spec.value_bytes = random_.OneIn(10) ? random_.Below(9'000) : random_.Below(200);
    spec.fill = random_.OneIn(8) ? '\0' : static_cast<char>('a' + random_.Below(26));
    spec.codec = random_.OneIn(4) ? Codec::kLz4 : Codec::kNone;
    spec.timestamp = h_.now - random_.Between(0, 1'000);
    return MakeBatch(spec);
  }
  // The next batch of a producer, after what the log holds and what this job has already.
  std::string ProducerBatch(ProducerId producer, Sequence sequence) {
    BatchSpec spec;
    spec.records = static_cast<int>(random_.Between(1, 3));
    spec.producer = producer;
    spec.sequence = sequence;
    return MakeBatch(spec);
  }
  Sequence NextSequence(ProducerId producer) const {
    Sequence next(0);
    for (const auto& [base, header] : model_.Headers()) {
      if (header.producer_id == producer) next = AddSequence(header.last_sequence(), 1);
    }
    return next;
  }

  void Append() {
    if (random_.OneIn(6)) epoch_ = LeaderEpoch(epoch_.value() + 1);
    std::vector<std::string> bytes;
    Offset next = h_.log().end();
    for (uint64_t i = 0, count = 1 + random_.Below(4); i < count; ++i) {
      const ProducerId producer(static_cast<int64_t>(random_.Below(kProducers)));
      bytes.push_back(random_.OneIn(2) ? ProducerBatch(producer, NextSequence(producer))
                                       : RandomBatch(next));
      model_.Attempt(bytes.back(), next, epoch_);
      next = model_.attempted_end;
    }
    absl::Status status;
    const auto decisions = h_.AppendAll(bytes, &status, epoch_);
    ASSERT_TRUE(status.ok()) << status;
    for (const auto& decision : decisions) ASSERT_TRUE(decision.ok()) << decision.status();
    model_.end = h_.log().end();
    ASSERT_EQ(model_.end, model_.attempted_end);
  }

  // A producer's last batch again, or one out of order.
  void Retry() {
    const ProducerId producer(static_cast<int64_t>(random_.Below(kProducers)));
    std::optional<BatchHeader> last;
    for (const auto& [base, header] : model_.Headers()) {
      if (header.producer_id == producer) last = header;
    }
    if (!last.has_value()) return;
    const Offset end = h_.log().end();
    BatchSpec spec;
    spec.producer = producer;
    spec.records = last->record_count;
    spec.sequence = last->base_sequence;
    const auto again = h_.Append(spec, epoch_);
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_TRUE(again->duplicate);
    EXPECT_EQ(again->base_offset, last->base_offset);
    EXPECT_EQ(again->last_offset, last->last_offset());
    spec.sequence = AddSequence(last->last_sequence(), 2);
    EXPECT_EQ(ReasonOf(h_.Append(spec, epoch_).status()), Reason::kOutOfOrderSequence);
    EXPECT_EQ(h_.log().end(), end);
  }

  void Maintain() {
    const Offset watermark(random_.Between(h_.log().log_start().value(), h_.log().end().value()));
    ASSERT_TRUE(h_.Maintain(watermark).ok());
    EXPECT_LE(h_.log().log_start(), std::max(watermark, model_.log_start));
    EXPECT_GE(h_.log().log_start(), model_.log_start);
    model_.log_start = model_.log_start_attempted = h_.log().log_start();
    model_.synced_end = std::max(model_.synced_end, h_.log().recovery_point());
  }
  void DeleteRecords() {
    const Offset offset(random_.Between(0, h_.log().end().value()));
    ASSERT_TRUE(h_.DeleteRecords(offset).ok());
    model_.log_start = model_.log_start_attempted = std::max(model_.log_start, offset);
    EXPECT_EQ(h_.log().log_start(), model_.log_start);
  }
  void Truncate() {
    const Offset to(random_.Between(h_.log().log_start().value(), h_.log().end().value()));
    const absl::Status truncated = h_.Truncate(to);
    ASSERT_TRUE(truncated.ok()) << truncated << " at " << to.value();
    EXPECT_LE(h_.log().end(), to);
    // The checkpoint goes with what it tells of; what is left is replayed then.
    if (!HasCheckpoint()) model_.ForgetBelow(FirstHeld(), h_.log().end(), /*remembers=*/true);
    model_.CheckRecovered(h_, h_.log().end());
  }
  bool HasCheckpoint() {
    return disk_.Open("topic-3/checkpoint", OpenMode::kRead).ok() ||
           disk_.Open("topic-3/checkpoint.older", OpenMode::kRead).ok() ||
           disk_.Open("topic-3/checkpoint.clean", OpenMode::kRead).ok();
  }
  Offset FirstHeld() {
    const auto batches = h_.ReadBatches(h_.log().log_start());
    CATAMARAN_CHECK(batches.ok(), batches.status().ToString());
    // The first segment may hold batches below the log start too.
    Offset first = h_.log().end();
    const auto listing = disk_.List("topic-3");
    if (!listing.ok()) return first;  // nothing was written yet
    for (const FileInfo& file : *listing) {
      if (auto name = ParseSegmentFileName(file.name, kLogSuffix)) {
        first = std::min(first, name->base);
      }
    }
    return first;
  }
  void Restart() {
    ASSERT_TRUE(h_.Close().ok());
    model_.synced_end = model_.end;
    ASSERT_TRUE(h_.Open().ok());
    EXPECT_EQ(h_.log().stats().recovered_bytes, 0);
    model_.CheckRecovered(h_, model_.end);
  }
  void Crash() { Crash(random_.OneIn(2)); }
  void Crash(bool power) {
    h_.Drop();
    disk_.Restart(power ? SimCrash::kPowerLoss : SimCrash::kProcessOnly);
    const absl::Status opened = h_.Open();
    ASSERT_TRUE(opened.ok()) << opened;
    if (!h_.log().damage().holes().empty()) {  // the other replicas lack these batches, too
      const LogHole gap = h_.log().damage().holes().front();
      ASSERT_TRUE(gap.might_be_end && h_.log().damage().is_cut()) << "a crash was taken for damage";
      ASSERT_TRUE(
          RunJob(h_, h_.log().damage().Reload(h_.log().log_start(), h_.now, gap.from)).ok());
    }
    // Such a truncation takes the checkpoint, and there may not have been another one since.
    if (h_.log().producers().lacks_producers())
      model_.ForgetBelow(FirstHeld(), h_.log().end(), false);
    model_.CheckRecovered(h_, power ? model_.synced_end : model_.end);
  }
  void FullDisk() {
    disk_.SetCapacity(disk_.used_bytes());
    const Offset end = h_.log().end();
    const auto appended = h_.Append(BatchSpec{.value_bytes = 20'000}, epoch_);
    EXPECT_EQ(ReasonOf(appended.status()), Reason::kStorageFull);
    EXPECT_EQ(h_.log().end(), end);
    disk_.SetCapacity(sim::kSimDiskCapacityBytesDefault);
  }
  // What is refused then has changed nothing.
  void LackDescriptors() {
    if (random_.OneIn(2)) DropCaches();
    disk_.SetFaults({.no_descriptor = random_.OneIn(2) ? 1 : 0.3});
    for (uint64_t i = 0, count = 1 + random_.Below(4); i < count; ++i) {
      random_.OneIn(2) ? TryToAppend() : (void)TryToMaintain();
    }
    disk_.SetFaults({});
    ASSERT_TRUE(h_.log().health().ok()) << h_.log().health();
    ASSERT_TRUE(TryToMaintain()) << "a start offset that was written is made good";
  }
  bool TryToMaintain() {
    model_.log_start_attempted = h_.log().end();
    const bool done = h_.Maintain().ok();
    model_.log_start = h_.log().log_start();
    if (done) model_.log_start_attempted = model_.log_start;
    model_.synced_end = std::max(model_.synced_end, h_.log().recovery_point());
    return done;
  }
  void TryToAppend() {
    std::string batch = RandomBatch(h_.log().end());
    const Offset end = h_.log().end();
    model_.Attempt(batch, end, epoch_);
    const auto appended = h_.Append(std::move(batch), epoch_);
    if (!appended.ok()) {
      EXPECT_EQ(h_.log().end(), end);
      return;
    }
    model_.end = h_.log().end();
  }
  void Read() {
    for (CachePool* pool : {&TailPool(), &IndexPool(), &FileHandlePool()}) {
      const size_t capacity = pool->capacity();
      if (random_.OneIn(2)) pool->SetCapacity(0);
      pool->SetCapacity(capacity);
    }
    const int64_t start = h_.log().log_start().value();
    const int64_t end = h_.log().end().value();
    const Offset from(random_.Between(start, end));
    auto read = h_.Read(from, random_.Below(3'000));
    ASSERT_TRUE(read.ok()) << read.status();
    if (from.value() < end) {
      ASSERT_FALSE(read->batches_runs.empty());
      const BatchHeader header = *ParseBatchHeader(read->batches_runs[0].view());
      EXPECT_LE(header.base_offset, from);
      EXPECT_GT(header.next_offset(), from);
      EXPECT_EQ(header, model_.batches.at(header.base_offset.value()).header);
    }
  }

  Random random_;
  SimFileSystem disk_;
  LogHarness h_;
  LogModel model_;
  LeaderEpoch epoch_{1};
};

TEST(PropertyTest, RandomOperations) {
  const char* const box = std::getenv("CATAMARAN_SIM_SECONDS");
  const auto seconds = std::chrono::seconds(box != nullptr ? std::atoi(box) : 0);
  const MonotonicTime until = SystemClock().Now() + seconds;
  uint64_t seed = 1;
  for (; seed <= kSeedsMin || SystemClock().Now() < until; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Story(seed).Run();
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace catamaran::storage
