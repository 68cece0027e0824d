// How fast one core compacts a log of 1 KiB records, beside a bare copy of the same bytes.
//   compaction_bench [directory = .] [MiB = 512]   needs twice the room; removes what it made
#include <time.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "base/check.h"
#include "base/clock.h"
#include "base/file_system.h"
#include "base/random.h"
#include "storage/log/partition_log.h"

namespace catamaran::storage {
namespace {

constexpr size_t kRecordBytes = 1'024;
constexpr int kRecordsPerBatch = 64;
constexpr double kMiB = 1 << 20;

double CpuSeconds() {
  timespec now{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) / 1e9;
}

struct Case {
  const char* name;
  Codec codec;
  uint64_t keys;  // that the records' keys are chosen from
};

// Text that compresses to about a third.
std::string MakeValue(Random& random) {
  std::string value;
  while (value.size() < kRecordBytes - 20) {
    value += "position=" + std::to_string(random.Below(100'000)) + ";";
  }
  value.resize(kRecordBytes - 20);
  return value;
}

std::unique_ptr<PartitionLog> Fill(FileSystem& fs, const Case& c, uint64_t bytes) {
  LogConfig config;
  config.segment_bytes = 64 << 20;
  config.compact = true;
  config.delete_old_segments = false;
  config.min_cleanable_dirty_ratio = 0;
  auto log =
      PartitionLog::Open(fs, {"compacted", {TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(0)}},
                         config, TimestampMs(1));
  CATAMARAN_CHECK(log.ok(), log.status().ToString());
  Random random(1);
  const std::string value = MakeValue(random);
  for (uint64_t written = 0; written < bytes;) {
    std::vector<StageRequest> requests;
    for (int i = 0; i < 64; ++i) {
      BatchBuilder builder({.codec = c.codec});
      for (int r = 0; r < kRecordsPerBatch; ++r) {
        builder.Add(TimestampMs(1), "key-" + std::to_string(random.Below(c.keys)), value);
      }
      requests.push_back({*builder.Build()});
      written += requests.back().bytes.size();
    }
    auto staged = (*log)->Stage(std::move(requests), LeaderEpoch(1), TimestampMs(1));
    staged.job->Run();
    CATAMARAN_CHECK((*log)->FinishWrite(*std::move(staged.job)).ok(), "a write failed");
  }
  return *std::move(log);
}

void Finish(PartitionLog& log, MaintenanceJob job) {
  job.Run();
  const absl::Status status = log.FinishMaintenance(std::move(job));
  CATAMARAN_CHECK(status.ok(), status.ToString());
}

void Measure(FileSystem& fs, const Case& c, uint64_t bytes) {
  auto log = Fill(fs, c, bytes);
  const Offset end = log->end();
  while (auto job = log->TakeMaintenance(TimestampMs(1), end)) Finish(*log, *std::move(job));
  const LogStats before = log->stats();
  const double cpu = CpuSeconds();
  const MonotonicTime begin = SystemClock().Now();
  while (auto job = log->compactor().TakeCompaction(TimestampMs(1), {end, end, end})) {
    Finish(*log, *std::move(job));
  }
  const double wall = std::chrono::duration<double>(SystemClock().Now() - begin).count();
  const double used = CpuSeconds() - cpu;
  const double size = static_cast<double>(before.dirty_bytes) / kMiB;
  std::printf("%-34s %8.0f %8.0f %10.0f %10.0f\n", c.name, size,
              static_cast<double>(log->stats().size_bytes) / kMiB, size / used, size / wall);
  MaintenanceJob deleted = log->Delete();
  deleted.Run();
  CATAMARAN_CHECK(deleted.status().ok(), deleted.status().ToString());
}

}  // namespace
}  // namespace catamaran::storage

int main(int argc, char** argv) {
  using namespace catamaran;           // NOLINT
  using namespace catamaran::storage;  // NOLINT
  const std::string directory = argc > 1 ? argv[1] : ".";
  const uint64_t bytes = (argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 512) << 20;
  auto fs = OpenPosixFileSystem(directory);
  CATAMARAN_CHECK(fs.ok(), fs.status().ToString());
  std::printf("%-34s %8s %8s %10s %10s\n", "1 KiB records, 64 to a batch", "MiB", "MiB left",
              "MiB/cpu-s", "MiB/s");
  for (const Case& c : {Case{"plain, each key 10 times", Codec::kNone, bytes / kRecordBytes / 10},
                        Case{"plain, few keys", Codec::kNone, 1'000},
                        Case{"plain, hardly a key twice", Codec::kNone, 1'000'000'000},
                        Case{"lz4, each key 10 times", Codec::kLz4, bytes / kRecordBytes / 10},
                        Case{"zstd, each key 10 times", Codec::kZstd, bytes / kRecordBytes / 10}}) {
    Measure(**fs, c, bytes);
  }
  return 0;
}
