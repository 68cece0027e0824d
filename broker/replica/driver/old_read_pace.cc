#include "broker/replica/driver/old_read_pace.h"

#include <algorithm>

namespace catamaran::broker {
namespace {

constexpr int64_t kOldReadCreditPerByte = 2;
// Sending the records takes time, too, and more than a read from the page cache.
constexpr int64_t kSentBytesPerNanosecond = 2;

}  // namespace

void OldReadPace::OnWrite(MonotonicTime now, int64_t bytes) {
  writes_until_.store(now + kOldReadsYieldFor, std::memory_order_relaxed);
  written_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  if (credit_.load(std::memory_order_relaxed) >= kOldReadCreditMax) return;
  credit_.fetch_add(kOldReadCreditPerByte * bytes, std::memory_order_relaxed);
}

void OldReadPace::OnSuffering(MonotonicTime now) {
  suffers_until_.store(now + kSufferingLasts, std::memory_order_relaxed);
}

bool OldReadPace::HasReadSince(MonotonicTime time) const {
  return running_.load(std::memory_order_relaxed) > 0 ||
         time < busy_until_.load(std::memory_order_relaxed);
}

MonotonicTime OldReadPace::NextTurn(MonotonicTime now) const {
  if (!Yields(now)) return now;
  MutexLock lock(&mu_);
  return std::max(free_at_, now);
}

void OldReadPace::OnRead(MonotonicTime now, Duration took, int64_t bytes) {
  const Duration sending = std::chrono::nanoseconds(bytes / kSentBytesPerNanosecond);
  busy_until_.store(now + sending, std::memory_order_relaxed);
  --running_;
  if (!Yields(now)) return;
  MutexLock lock(&mu_);
  if (credit_.load(std::memory_order_relaxed) >= bytes) {
    credit_.fetch_sub(bytes, std::memory_order_relaxed);
    return;
  }
  free_at_ = std::min(std::max(free_at_, now - took) + (took + sending) * 100 / percent_.load(),
                      now + kOldReadWaitMax);
}

bool OldReadPace::IsWriting(MonotonicTime now) const {
  return now < writes_until_.load(std::memory_order_relaxed);
}

bool OldReadPace::Yields(MonotonicTime now) const {
  return percent_ < 100 && IsWriting(now) && now < suffers_until_.load(std::memory_order_relaxed);
}

// ---- WriteStrain ----

bool WriteStrain::Add(Duration took, bool is_beside_reads) {
  // The usual time is the mean of about so many. That beside reads follows more quickly.
  constexpr int kAloneCount = 32;
  constexpr int kBesideCount = 4;
  // Work suffers if it takes a quarter longer, and so much that a producer would notice.
  constexpr Duration kUnnoticed = std::chrono::microseconds(200);
  if (is_beside_reads) {
    beside_ += (took - beside_) / kBesideCount;
  } else {
    alone_count_ = std::min(alone_count_ + 1, kAloneCount);
    alone_ += (took - alone_) / alone_count_;
  }
  if (alone_count_ < kAloneCount) return true;
  return is_beside_reads && beside_ > alone_ + std::max(alone_ / 4, kUnnoticed);
}

// ---- LaggingReaders ----

int64_t LaggingReaders::DueOf(Offset offset, int64_t bytes_max) {
  const auto known = due_.lower_bound(offset);
  if (known != due_.end() && known->first == offset) return known->second;
  const int64_t due = growth_ + std::min(bytes_max, kOldReadCreditMax) / kOldReadCreditPerByte;
  Remember(offset, due);
  return due;
}

// A read that came before it was due leaves no debt, and a pause only a bounded credit.
void LaggingReaders::OnRead(Offset offset, int64_t due, Offset next, int64_t bytes) {
  const auto known = due_.lower_bound(offset);
  if (known != due_.end() && known->first == offset) due_.erase(known);
  Remember(next,
           std::clamp(due, growth_ - kOldReadCreditMax, growth_) + bytes / kOldReadCreditPerByte);
}

// Readers that have left, or have caught up, end up at the lowest offsets.
void LaggingReaders::Remember(Offset offset, int64_t due) {
  constexpr int64_t kGrowthUntilForgotten = 64 * kOldReadCreditMax;
  while (!due_.empty() &&
         (due_.size() >= kReadersMax || due_.begin()->second < growth_ - kGrowthUntilForgotten)) {
    due_.erase(due_.begin());
  }
  due_.emplace(offset, due);
}

}  // namespace catamaran::broker
