// Limits writes of producers to the disk space above the reserve.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>

#include "base/file_system.h"
#include "base/mutex.h"

namespace catamaran::broker {

// Free space is measured from time to time. In between, every batch is subtracted from the last
// result, so that producers can't use up the reserve however fast they write. Thread-safe.
class SpaceBudget {
 public:
  // `reserve` 0: rejects nothing until the disk itself is full.
  explicit SpaceBudget(uint64_t reserve) : reserve_(reserve) {}

  // Takes effect at the next refill.
  void SetReserve(uint64_t reserve) { reserve_.store(reserve, std::memory_order_relaxed); }

  // Returns false if `bytes` don't fit until the next refill.
  bool Take(int64_t bytes) {
    if (reserve_.load(std::memory_order_relaxed) == 0) return true;
    if (left_.load(std::memory_order_relaxed) < bytes) {
      NoteRejected(bytes);
      return false;
    }
    left_.fetch_sub(bytes, std::memory_order_relaxed);
    return true;
  }

  // The same for what can use the reserve until one of its `parts` is gone.
  bool TakeWithReserve(int64_t bytes, uint64_t parts = 2) {
    const auto part = static_cast<int64_t>(reserve_.load(std::memory_order_relaxed) / parts);
    if (part > 0 && left_.load(std::memory_order_relaxed) + part < bytes) return false;
    left_.fetch_sub(bytes, std::memory_order_relaxed);
    return true;
  }

  // So many bytes found no room, here or on the disk itself. It counts as full until they would.
  void NoteRejected(int64_t bytes) {
    MutexLock lock(&mu_);
    rejected_ = std::max(rejected_, bytes);
    full_.store(true, std::memory_order_relaxed);
  }

  // `space` was measured just now. The bytes taken since the last refill might not be written yet,
  // so they are subtracted once more: near the reserve, producers are rejected a little early.
  void Refill(const FreeSpace& space) {
    MutexLock lock(&mu_);
    space_ = space;
    const uint64_t reserve = reserve_.load(std::memory_order_relaxed);
    const int64_t taken = granted_ - left_.load(std::memory_order_relaxed);
    const int64_t room =
        static_cast<int64_t>(space.free_bytes) - static_cast<int64_t>(reserve) - taken;
    granted_ = room;
    left_.store(room, std::memory_order_relaxed);
    if (room >= rejected_) rejected_ = 0;
    full_.store(rejected_ > 0 || (reserve > 0 && room <= 0), std::memory_order_relaxed);
  }

  // A log found no room for the few bytes that record a deletion.
  void NoteMaintenanceRefused() { maintenance_refused_.store(true, std::memory_order_relaxed); }
  // Whether that happened since the last call.
  bool TakeMaintenanceRefused() { return maintenance_refused_.exchange(false); }

  // Whether produce requests are rejected, or the largest one that was would be again.
  bool full() const { return full_.load(std::memory_order_relaxed); }
  // From the last refill; zeros before the first.
  FreeSpace space() {
    MutexLock lock(&mu_);
    return space_;
  }

 private:
  static constexpr int64_t kUnknownYet = std::numeric_limits<int64_t>::max() / 2;

  std::atomic<uint64_t> reserve_;
  std::atomic<int64_t> left_{kUnknownYet};
  std::atomic<bool> full_{false};
  std::atomic<bool> maintenance_refused_{false};
  Mutex mu_;
  int64_t granted_ ABSL_GUARDED_BY(mu_) = kUnknownYet;
  int64_t rejected_ ABSL_GUARDED_BY(mu_) = 0;
  FreeSpace space_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
