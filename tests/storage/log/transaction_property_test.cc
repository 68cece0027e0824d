// Transactions under seeded random appends, crashes, truncation, retention and compaction, against
// a list of all that was appended (T2, T3 and X12 in docs/invariants.md).
#include <map>

#include "absl/base/config.h"
#include "base/random.h"
#include "base/text.h"
#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_files.h"
#include "tests/storage/log_harness.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::storage {
namespace {

#ifdef ABSL_HAVE_ADDRESS_SANITIZER
constexpr uint64_t kTransactionSeeds = 10;
#else
constexpr uint64_t kTransactionSeeds = 75;
#endif

// What stands at each offset. Every batch has one record.
class History {
 public:
  enum class Kind : uint8_t { kPlain, kData, kCommit, kAbort };
  struct Entry {
    Kind kind;
    ProducerPair producer;
    int64_t number = 0;  // of a marker
    std::string key = {};
    bool is_marker() const { return kind == Kind::kCommit || kind == Kind::kAbort; }
  };
  struct Producer {
    int epoch = 0;
    int32_t sequence = 0;  // the next one
    int64_t number = 0;    // the last one
    int64_t open_from = -1;
  };

  int64_t end() const { return static_cast<int64_t>(entries.size()); }
  const Entry& at(int64_t offset) const { return entries[static_cast<size_t>(offset)]; }

  Producer ProducerOf(int64_t id) const {
    Producer producer;
    for (int64_t offset = 0; offset < end(); ++offset) {
      const Entry& entry = at(offset);
      if (entry.producer.id != ProducerId(id)) continue;
      if (entry.producer.epoch.value() > producer.epoch) producer.sequence = 0;
      producer.epoch = entry.producer.epoch.value();
      producer.number = std::max(producer.number, entry.number);
      producer.sequence += entry.is_marker() ? 0 : 1;
      if (entry.is_marker()) producer.open_from = -1;
      if (entry.kind == Kind::kData && producer.open_from < 0) producer.open_from = offset;
    }
    return producer;
  }
  // The offset of the marker of the transactional record at `offset`, or end().
  int64_t MarkerFor(int64_t offset) const {
    int64_t marker = offset;
    while (marker < end() &&
           !(at(marker).is_marker() && at(marker).producer.id == at(offset).producer.id))
      ++marker;
    return marker;
  }
  int64_t LastStable(int64_t high_watermark) const {
    for (int64_t offset = 0; offset < high_watermark; ++offset) {
      if (at(offset).kind == Kind::kData && MarkerFor(offset) >= high_watermark) return offset;
    }
    return high_watermark;
  }
  // `to` must be stable.
  std::vector<int64_t> Committed(int64_t from, int64_t to) const {
    std::vector<int64_t> offsets;
    for (int64_t offset = from; offset < to; ++offset) {
      const Kind kind = at(offset).kind;
      if (kind == Kind::kPlain ||
          (kind == Kind::kData && at(MarkerFor(offset)).kind == Kind::kCommit)) {
        offsets.push_back(offset);
      }
    }
    return offsets;
  }

  std::vector<Entry> entries;
};

class TransactionStory {
 public:
  explicit TransactionStory(uint64_t seed) : random_(seed), disk_(seed + 1) {}

  void Run() {
    ASSERT_TRUE(h_.Open().ok() && twin_.Open().ok());
    for (int step = 0; step < 120 && !testing::Test::HasFailure(); ++step) {
      SCOPED_TRACE(testing::Message() << "step " << step);
      Step();
      ASSERT_FALSE(HasAside(disk_)) << "a crash needs no operator";
      if (!testing::Test::HasFailure()) Check();
    }
  }

 private:
  using Kind = History::Kind;
  static constexpr int64_t kProducers = 4;

  LogConfig RandomConfig() {
    LogConfig config = Salted();
    config.segment_bytes = random_.Between(200, 2'000);
    config.index_interval_bytes = random_.Between(1, 500);
    config.retention_bytes = random_.OneIn(3) ? random_.Between(0, 4'000) : -1;
    config.compact = random_.OneIn(2);
    config.min_cleanable_dirty_ratio = 0;
    // Markers go soon. Producers don't, since a story ends before the log looks for expired ones.
    config.delete_retention_ms = config.producer_expiry_ms = 0;
    return config;
  }

  void Step() {
    h_.now = h_.now + 10;
    const uint64_t choice = random_.Below(20);
    if (choice < 9) return Append();
    if (choice < 12) return Commit(random_.Between(high_watermark_, history_.end()));
    if (choice < 14) return Maintain();
    if (choice < 16) return Compact();
    if (choice < 17) return Truncate();
    if (choice < 19) return Restart();
    if (random_.OneIn(2)) return DropCaches();
    const int64_t before = random_.Between(0, history_.LastStable(high_watermark_));
    ASSERT_TRUE(h_.DeleteRecords(Offset(before)).ok());
  }

  // Adds a request that must be written to the history.
  StageRequest NextRequest(int64_t id, const History::Producer& producer) {
    const bool is_open = producer.open_from >= 0;
    if (random_.OneIn(is_open ? 2 : 8)) {
      if (is_open && random_.OneIn(6)) {
        history_.entries.push_back({Kind::kAbort, PairOf(id, producer.epoch)});
        return OrphanAbortOf(PairOf(id, producer.epoch), Offset(producer.open_from));
      }
      const bool commits = random_.OneIn(2);
      const ProducerPair pair = PairOf(id, producer.epoch + random_.OneIn(4));
      history_.entries.push_back(
          {commits ? Kind::kCommit : Kind::kAbort, pair, producer.number + 1});
      return MarkerOf(pair, producer.number + 1, commits);
    }
    const bool plain = !is_open && random_.OneIn(4);
    const bool new_epoch = !is_open && random_.OneIn(6);
    const ProducerPair pair = PairOf(id, producer.epoch + new_epoch);
    const std::string key = random_.OneIn(4) ? Cat("at", history_.end()) : Cat(random_.Below(4));
    history_.entries.push_back({plain ? Kind::kPlain : Kind::kData, pair, 0, key});
    return DataOf(pair, new_epoch ? 0 : producer.sequence, plain ? 0 : producer.number + 1, key,
                  random_.Below(150));
  }

  void Append() {
    std::vector<StageRequest> requests;
    for (int64_t left = random_.Between(1, 5); left > 0; --left) {
      const int64_t id = random_.Between(1, kProducers);
      const History::Producer producer = history_.ProducerOf(id);
      if (producer.number == 0 || !random_.OneIn(4)) {
        requests.push_back(NextRequest(id, producer));
        continue;
      }
      const ProducerPair pair = PairOf(id, producer.epoch);
      const int64_t ended = random_.Between(1, producer.number);
      requests.push_back(random_.OneIn(2) ? MarkerOf(pair, ended, random_.OneIn(2))
                                          : DataOf(pair, producer.sequence, ended));
    }
    if (random_.OneIn(6)) epoch_ = LeaderEpoch(epoch_.value() + 1);
    for (LogHarness* h : {&h_, &twin_}) {
      absl::Status status;
      h->Stage(requests, &status, epoch_);
      ASSERT_TRUE(status.ok()) << status;
      ASSERT_EQ(h->log().end(), Offset(history_.end())) << "other batches were written";
    }
  }

  void Commit(int64_t high_watermark) {
    ASSERT_TRUE(h_.Sync().ok());
    high_watermark_ = high_watermark;
    if (random_.OneIn(2)) h_.log().SetHighWatermark(Offset(high_watermark));
  }
  void Maintain() { ASSERT_TRUE(h_.Maintain(Offset(high_watermark_)).ok()); }
  // All is committed first, so that no truncation makes a removed marker the last one again.
  void Compact() {
    Commit(history_.end());
    ASSERT_TRUE(h_.Maintain().ok());
    const Offset end = h_.log().end();
    ASSERT_TRUE(h_.Compact(CompactionBounds{end, h_.log().LastStable(end).offset, end}).ok());
  }
  void Truncate() {
    ASSERT_TRUE(h_.Truncate(Offset(random_.Between(high_watermark_, history_.end()))).ok());
    GoBack();
  }
  void Restart() {
    if (random_.OneIn(3)) {
      ASSERT_TRUE(h_.Close().ok());
    }
    h_.Drop();
    disk_.Restart(random_.OneIn(2) ? sim::SimCrash::kPowerLoss : sim::SimCrash::kProcessOnly);
    const bool loses_checkpoints = random_.OneIn(4);
    for (const FileInfo& file : disk_.List("topic-3").value_or(std::vector<FileInfo>())) {
      const std::string path = "topic-3/" + file.name;
      if (file.name.ends_with(".aborted") && random_.OneIn(4)) disk_.FlipRandomBit(path);
      if (file.name.starts_with("checkpoint") && loses_checkpoints) {
        ASSERT_TRUE(disk_.Remove(path).ok());
      }
    }
    const absl::Status opened = h_.Open();
    ASSERT_TRUE(opened.ok()) << opened;
    GoBack();
  }
  // The log might have lost its end, and what it knew of deleted batches.
  void GoBack() {
    PartitionLog& log = h_.log();
    ASSERT_GE(log.end(), Offset(high_watermark_));
    const auto learn = [&] {
      return log.producers()
          .LearnProducers(twin_.log().producers().ProducersPast(kNoProducerId, log.end()).producers)
          .ok();
    };
    if (log.producers().lacks_producers()) {
      ASSERT_TRUE(learn());
    }
    history_.entries.resize(static_cast<size_t>(log.end().value()));
    ASSERT_TRUE(twin_.Truncate(log.end()).ok());
    if (!log.producers().lacks_producers()) return;
    // A follower would copy the twin's later batches, which are gone here. So it asks once more.
    ASSERT_TRUE(learn());
    MaintenanceJob job = log.producers().KeepProducers();
    job.Run();
    ASSERT_TRUE(log.FinishMaintenance(std::move(job)).ok());
  }

  void Check() {
    PartitionLog& log = h_.log();
    ASSERT_EQ(log.producers().EncodeProducerState(), twin_.log().producers().EncodeProducerState())
        << "X12";
    for (const int64_t at : {high_watermark_, random_.Between(high_watermark_, history_.end())}) {
      ASSERT_EQ(log.LastStable(Offset(at)).offset, Offset(history_.LastStable(at))) << "T2";
    }
    // A restarted replica begins here. Only removed records can't hold it back.
    const int64_t start = log.log_start().value();
    const int64_t known = std::max(start, log.known_high_watermark().value());
    if (!config_.compact && history_.LastStable(known) >= start) {
      ASSERT_EQ(log.LastStable(Offset(known)).offset, Offset(history_.LastStable(known))) << "T2";
    }
    const int64_t stable = history_.LastStable(high_watermark_);
    ASSERT_LE(start, stable) << "a record that isn't stable was deleted";
    CheckRead(random_.Between(start, stable), stable);
  }
  void CheckRead(int64_t from, int64_t stable) {
    const std::vector<int64_t> read =
        ReadCommitted(h_.log(), Offset(from), Offset(stable), 1 + random_.Below(1'500));
    std::vector<int64_t> expected = history_.Committed(from, stable);
    if (config_.compact) {
      std::map<std::string, int64_t> last;
      for (const int64_t offset : expected) last[history_.at(offset).key] = offset;
      std::erase_if(expected, [&](int64_t offset) {
        return last[history_.at(offset).key] != offset &&
               !std::binary_search(read.begin(), read.end(), offset);
      });
    }
    ASSERT_EQ(read, expected) << "T3";
  }

  Random random_;
  const LogConfig config_ = RandomConfig();
  sim::SimFileSystem disk_;
  LogHarness h_{disk_, config_};
  // Has the same batches, and never loses one to retention or compaction.
  sim::SimFileSystem twin_disk_{0};
  LogHarness twin_{twin_disk_};
  History history_;
  LeaderEpoch epoch_{1};
  int64_t high_watermark_ = 0;
};

TEST(TransactionPropertyTest, RandomOperations) {
  for (uint64_t seed = 1; seed <= kTransactionSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    TransactionStory(seed).Run();
  }
}

}  // namespace
}  // namespace catamaran::storage
