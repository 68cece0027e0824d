// Random lives of several logs that share a journal, under all faults of a disk (J1 to J4 in
// storage/journal/README.md).
#include <optional>

#include "absl/base/config.h"
#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/journal/journaled_logs.h"
#include "tests/storage/log_files.h"

namespace catamaran::storage {
namespace {

#ifdef ABSL_HAVE_ADDRESS_SANITIZER
constexpr uint64_t kJournalSeeds = 60;
#else
constexpr uint64_t kJournalSeeds = 750;
#endif

class JournalTrial {
 public:
  explicit JournalTrial(uint64_t seed) : random_(seed), disk_(seed), keeps_pace_(seed % 2 == 0) {}

  void Run() {
    for (int life = 0; life < 4 && !testing::Test::HasFailure(); ++life) {
      Start();
      if (testing::Test::HasFailure()) return;
      ChooseFaults();
      for (int step = 0; step < 80 && !disk_.crashed(); ++step) Step();
      logs_.reset();
      DropCaches();
      disk_.Restart(random_.OneIn(4) ? sim::SimCrash::kProcessOnly : sim::SimCrash::kPowerLoss);
      disk_.SetFaults({});
      disk_.SetCapacity(sim::kSimDiskCapacityBytesDefault);
    }
    Start();
  }

 private:
  // Each batch has one record, and no two are equal.
  struct Expected {
    std::vector<std::string> written;  // all that the log can have
    size_t durable = 0;                // what it must have
    bool is_unknown = false;           // a change has failed: it isn't used in this life
    bool is_deleted = false;           // in part
  };

  void Start() {
    disk_.SetCrashAfter(random_.OneIn(3) ? 1 + random_.Below(12) : 0);
    if (const absl::Status replayed = ReplayJournal(disk_, 0); !replayed.ok()) {
      ASSERT_TRUE(disk_.crashed()) << replayed;
      disk_.Restart();
      return Start();
    }
    disk_.SetCrashAfter(0);
    const uint64_t file_bytes = kJournalBlockBytes << random_.Between(1, 6);
    const uint64_t seed = random_.Next();
    logs_.emplace(disk_, file_bytes, seed, /*widens=*/random_.OneIn(2));
    logs_->config.salt = kTestSalt;
    logs_->config.segment_bytes = 50'000;
    for (auto& [name, expected] : expected_) {
      if (expected.is_deleted) {
        ASSERT_TRUE(DestroyLogDirectory(logs_->journal(), name, Cause::kUnassigned).ok());
        expected = {};
      }
      LogHarness& log = (*logs_)[name];
      const absl::Status opened = log.Open();
      ASSERT_TRUE(opened.ok()) << name << ": " << opened;
      ASSERT_FALSE(HasAside(disk_)) << "a crash needs no operator";
      const auto batches = log.ReadBatches(Offset(0));
      ASSERT_TRUE(batches.ok()) << name << ": " << batches.status();
      ASSERT_GE(batches->size(), expected.durable) << "VIOLATION: synced batches are lost";
      ASSERT_LE(batches->size(), expected.written.size()) << "VIOLATION: removed batches are back";
      for (size_t i = 0; i < batches->size(); ++i) {
        ASSERT_TRUE(Payload((*batches)[i]) == expected.written[i]) << "VIOLATION: another batch";
      }
      expected.written.resize(batches->size());
      expected.durable = batches->size();
      expected.is_unknown = false;
    }
  }

  void ChooseFaults() {
    if (random_.OneIn(2)) disk_.SetCrashAfter(1 + random_.Below(400));
    if (random_.OneIn(5)) disk_.SetCapacity(disk_.used_bytes() + random_.Below(200'000));
    const auto chance = [this] { return random_.OneIn(5) ? 0.02 : 0.0; };
    disk_.SetFaults({.write_error = chance(), .sync_error = chance(), .metadata_error = chance()});
  }

  void Step() {
    auto& [name, expected] = *std::next(expected_.begin(), random_.Between(0, 3));
    if (expected.is_unknown) return;
    LogHarness& log = (*logs_)[name];
    const uint64_t choice = random_.Below(100);
    if (choice < 55) return Append(log, expected);
    if (choice < 80) return Sync();
    if (choice < 82) return DropCaches();  // closes the files
    if (choice < 88) return logs_->background.Run();
    if (choice < 91) {
      expected.is_unknown = !log.Maintain().ok();
    } else if (choice < 96) {
      const size_t end = random_.Below(expected.written.size() + 1);
      expected.durable = std::min(expected.durable, end);
      expected.is_unknown = !log.Truncate(Offset(static_cast<int64_t>(end))).ok();
      if (!expected.is_unknown) expected.written.resize(end);
    } else {
      const bool is_new = log.Delete().ok() && log.Open().ok();
      expected = {.is_unknown = !is_new, .is_deleted = !is_new};
    }
  }

  void Append(LogHarness& log, Expected& expected) {
    const size_t bytes =
        random_.OneIn(20) ? 40'000 : 1 + random_.Below(random_.OneIn(2) ? 100 : 3'000);
    const std::string batch = MakeBatch({.value_bytes = bytes, .timestamp = TimestampMs(++clock_)});
    expected.written.push_back(Payload(batch));
    if (random_.OneIn(10)) epoch_ = LeaderEpoch(epoch_.value() + 1);
    const absl::Status status = log.Append(batch, epoch_).status();
    if (ReasonOf(status) == Reason::kStorageFull) {
      expected.written.pop_back();
    } else {
      expected.is_unknown = !status.ok();
    }
  }

  void Sync() {
    std::vector<std::string> names;
    for (auto& [name, expected] : expected_) {
      if (!expected.is_unknown && random_.OneIn(4)) {  // two requests of a log in one round
        logs_->RequestSync(name);
        Append((*logs_)[name], expected);
      }
      if (!expected.is_unknown && !random_.OneIn(4)) names.push_back(name);
    }
    const bool synced = logs_->Sync(names).ok();
    if (keeps_pace_) logs_->background.Run();
    for (const std::string& name : names) {
      if (synced) expected_[name].durable = expected_[name].written.size();
    }
    for (auto& [name, expected] : expected_) expected.is_unknown |= !synced;
  }

  Random random_;
  sim::SimFileSystem disk_;
  const bool keeps_pace_;  // so that files are retired log by log
  std::optional<JournaledLogs> logs_;
  std::map<std::string, Expected> expected_ = {{"a-3", {}}, {"b-3", {}}, {"c-3", {}}, {"d-3", {}}};
  LeaderEpoch epoch_{1};
  int64_t clock_ = 1'000;
};

TEST(JournalPropertyTest, EveryLogHasWhatWasSyncedAndNothingThatWasRemoved) {
  for (uint64_t seed = 1; seed <= kJournalSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    JournalTrial(seed).Run();
  }
}

}  // namespace
}  // namespace catamaran::storage
