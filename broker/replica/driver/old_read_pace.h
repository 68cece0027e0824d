// Lets reads of old data yield to writes. A reader at full speed would take the disk and the
// processors from the acknowledgments (storage/README.md).
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "base/clock.h"
#include "base/mutex.h"

namespace catamaran::broker {

struct OldReadOptions {
  int64_t percent = 20;             // storage.old_reads_percent
  int64_t behind_bytes = 16 << 20;  // a read is old if it begins so far from the log's end
};

// No read waits longer, however many there are.
inline constexpr Duration kOldReadWaitMax = std::chrono::milliseconds(500);
// Reads yield for this long after a write.
inline constexpr Duration kOldReadsYieldFor = std::chrono::seconds(1);
// Writes let twice their bytes be read for free, up to so many in a row.
inline constexpr int64_t kOldReadCreditMax = 16 << 20;

// Thread-safe: shared between shards.
class OldReadPace {
 public:
  explicit OldReadPace(const OldReadOptions& options)
      : behind_bytes_(options.behind_bytes), percent_(options.percent) {}

  bool IsOld(int64_t bytes_behind) const { return bytes_behind >= behind_bytes_; }
  void SetPercent(int64_t percent) { percent_ = percent; }

  // For each write, so it takes no lock.
  void OnWrite(MonotonicTime now, int64_t bytes);
  // When an old read can begin. Asking costs nothing, since a waiting read is often cancelled.
  MonotonicTime NextTurn(MonotonicTime now) const;
  // A read's turn comes sooner while its log grows, so that the reader doesn't fall further behind.
  static MonotonicTime TurnAfterGrowth(MonotonicTime turn, int64_t bytes);
  // The next reads pay for it.
  void OnRead(MonotonicTime now, Duration took, int64_t bytes);

  // For downloads from the bucket, which have a pace of their own.
  int64_t PercentAt(MonotonicTime now) const { return Yields(now) ? percent_.load() : 100; }
  int64_t written_bytes() const { return written_bytes_.load(std::memory_order_relaxed); }

 private:
  bool Yields(MonotonicTime now) const;

  const int64_t behind_bytes_;
  std::atomic<int64_t> percent_;
  std::atomic<MonotonicTime> yields_until_{MonotonicTime()};
  std::atomic<int64_t> written_bytes_{0};
  std::atomic<int64_t> credit_{0};  // in bytes; lowered only under mu_
  mutable Mutex mu_;
  MonotonicTime free_at_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
