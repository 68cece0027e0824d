#include "broker/replica/driver/old_read_pace.h"

#include <algorithm>

namespace catamaran::broker {
namespace {

constexpr int64_t kOldReadCreditPerByte = 2;
// Of a log while an old read of it waits. It's half of a usual read.
constexpr int64_t kGrowthPerOldReadMax = 512 << 10;
// Sending the records takes time, too, and more than a read from the page cache.
constexpr int64_t kSentBytesPerNanosecond = 2;

}  // namespace

void OldReadPace::OnWrite(MonotonicTime now, int64_t bytes) {
  yields_until_.store(now + kOldReadsYieldFor, std::memory_order_relaxed);
  written_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  if (credit_.load(std::memory_order_relaxed) >= kOldReadCreditMax) return;
  credit_.fetch_add(kOldReadCreditPerByte * bytes, std::memory_order_relaxed);
}

MonotonicTime OldReadPace::NextTurn(MonotonicTime now) const {
  if (!Yields(now)) return now;
  MutexLock lock(&mu_);
  return std::max(free_at_, now);
}

MonotonicTime OldReadPace::TurnAfterGrowth(MonotonicTime turn, int64_t bytes) {
  return turn - kOldReadWaitMax * bytes / kGrowthPerOldReadMax;
}

void OldReadPace::OnRead(MonotonicTime now, Duration took, int64_t bytes) {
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

bool OldReadPace::Yields(MonotonicTime now) const {
  return percent_ < 100 && now < yields_until_.load(std::memory_order_relaxed);
}

}  // namespace catamaran::broker
