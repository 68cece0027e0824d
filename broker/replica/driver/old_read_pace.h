// Lets reads of old data yield to writes. A reader at full speed would take the disk and the
// processors from the acknowledgments (storage/README.md).
#pragma once

#include <algorithm>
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
// Each written byte lets so many be read for free. So one reader can catch up with any writer.
inline constexpr int64_t kOldReadCreditPerByte = 2;
inline constexpr int64_t kOldReadCreditMax = 16 << 20;

// Thread-safe: shared between shards.
class OldReadPace {
 public:
  explicit OldReadPace(const OldReadOptions& options)
      : behind_bytes_(options.behind_bytes), percent_(options.percent) {}

  bool IsOld(int64_t bytes_behind) const { return bytes_behind >= behind_bytes_; }
  void SetPercent(int64_t percent) { percent_ = percent; }

  // For each write, so it takes no lock.
  void OnWrite(MonotonicTime now, int64_t bytes) {
    yields_until_.store(now + kOldReadsYieldFor, std::memory_order_relaxed);
    if (credit_.load(std::memory_order_relaxed) >= kOldReadCreditMax) return;
    credit_.fetch_add(kOldReadCreditPerByte * bytes, std::memory_order_relaxed);
  }

  // When an old read can begin. Asking costs nothing, since a waiting read is often cancelled.
  MonotonicTime NextTurn(MonotonicTime now) const {
    if (!Yields(now)) return now;
    MutexLock lock(&mu_);
    return std::max(free_at_, now);
  }

  // The next reads pay for it.
  void OnRead(MonotonicTime now, Duration took, int64_t bytes) {
    if (!Yields(now)) return;
    MutexLock lock(&mu_);
    if (credit_.load(std::memory_order_relaxed) >= bytes) {
      credit_.fetch_sub(bytes, std::memory_order_relaxed);
      return;
    }
    const Duration time = took + std::chrono::nanoseconds(bytes / kSentBytesPerNanosecond);
    free_at_ = std::min(std::max(free_at_, now - took) + time * 100 / percent_.load(),
                        now + kOldReadWaitMax);
  }

 private:
  bool Yields(MonotonicTime now) const {
    return percent_ < 100 && now < yields_until_.load(std::memory_order_relaxed);
  }

  // Sending the records takes time, too, and more than a read from the page cache.
  static constexpr int64_t kSentBytesPerNanosecond = 2;

  const int64_t behind_bytes_;
  std::atomic<int64_t> percent_;
  std::atomic<MonotonicTime> yields_until_{MonotonicTime()};
  std::atomic<int64_t> credit_{0};  // in bytes; lowered only under mu_
  mutable Mutex mu_;
  MonotonicTime free_at_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
