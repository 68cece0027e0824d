// Limits the total rate at which a broker copies reassigned partitions to their new brokers
// (KIP-73). Existing followers aren't throttled, since acknowledgements depend on them.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "base/clock.h"

namespace catamaran::broker {

// Thread-safe: shared between shards.
class CopyThrottle {
 public:
  // `own_rate` holds while the cluster sets none. 0: no limit.
  explicit CopyThrottle(int64_t own_rate = 0) : own_rate_(own_rate), rate_(own_rate) {}

  // 0: the own one. A new rate cancels the delay that was accumulated at the old rate.
  void SetRate(int64_t bytes_per_second) {
    if (bytes_per_second == 0) bytes_per_second = own_rate_;
    const int64_t before = rate_.exchange(bytes_per_second, std::memory_order_relaxed);
    if (before != bytes_per_second) free_at_.store(0, std::memory_order_relaxed);
  }

  // The earliest time of the next send. A time in the past means now.
  MonotonicTime FreeAt() const {
    if (rate_.load(std::memory_order_relaxed) == 0) return MonotonicTime();
    return MonotonicTime{Duration(free_at_.load(std::memory_order_relaxed))};
  }

  // Records that `bytes` were sent. If shards send at the same time, later sends wait longer.
  void Charge(int64_t bytes, MonotonicTime now) {
    const int64_t rate = rate_.load(std::memory_order_relaxed);
    if (rate == 0) return;
    const auto cost =
        static_cast<int64_t>(static_cast<double>(bytes) * 1e9 / static_cast<double>(rate));
    int64_t before = free_at_.load(std::memory_order_relaxed);
    int64_t after = 0;
    do {
      after = std::max(before, now.since_start.count()) + cost;
    } while (!free_at_.compare_exchange_weak(before, after, std::memory_order_relaxed));
  }

 private:
  const int64_t own_rate_;
  std::atomic<int64_t> rate_;        // bytes a second
  std::atomic<int64_t> free_at_{0};  // nanoseconds of the monotonic clock
};

}  // namespace catamaran::broker
