// Lets reads of old data yield to writes that suffer from them. A reader at full speed can take the
// disk and the processors from the acknowledgments (storage/README.md).
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>

#include "base/clock.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace catamaran::broker {

struct OldReadOptions {
  int64_t percent = 20;             // storage.old_reads_percent
  int64_t behind_bytes = 16 << 20;  // a read is old if it begins so far from the log's end
};

// No read waits longer, however many there are.
inline constexpr Duration kOldReadWaitMax = std::chrono::milliseconds(500);
// Reads yield for this long after a write,
inline constexpr Duration kOldReadsYieldFor = std::chrono::seconds(1);
// if any write has suffered within this time. Writes recover as soon as reads yield, so it's also
// how often reads try their full speed.
inline constexpr Duration kSufferingLasts = std::chrono::seconds(10);
// Writes let twice their bytes be read for free, up to so many in a row.
inline constexpr int64_t kOldReadCreditMax = 16 << 20;

// Thread-safe: shared between shards.
class OldReadPace {
 public:
  explicit OldReadPace(const OldReadOptions& options)
      : behind_bytes_(options.behind_bytes), percent_(options.percent) {}

  bool IsOld(int64_t bytes_behind) const { return bytes_behind >= behind_bytes_; }
  void SetPercent(int64_t percent) { percent_ = percent; }

  // These are for each write, so they take no lock.
  void OnWrite(MonotonicTime now, int64_t bytes);
  void OnSuffering(MonotonicTime now);
  bool HasReadSince(MonotonicTime time) const;

  // When an old read can begin. Asking costs nothing, since a waiting read is often cancelled.
  MonotonicTime NextTurn(MonotonicTime now) const;
  void OnReadBegun() { ++running_; }
  // Follows each OnReadBegun(). The next reads pay for it.
  void OnRead(MonotonicTime now, Duration took, int64_t bytes);

  // For downloads from the bucket, which have a pace of their own beside any write.
  int64_t PercentAt(MonotonicTime now) const { return IsWriting(now) ? percent_.load() : 100; }
  int64_t written_bytes() const { return written_bytes_.load(std::memory_order_relaxed); }

 private:
  bool IsWriting(MonotonicTime now) const;
  bool Yields(MonotonicTime now) const;

  const int64_t behind_bytes_;
  std::atomic<int64_t> percent_;
  std::atomic<MonotonicTime> writes_until_{MonotonicTime()};
  std::atomic<MonotonicTime> suffers_until_{MonotonicTime()};
  std::atomic<int64_t> running_{0};
  std::atomic<MonotonicTime> busy_until_{MonotonicTime()};  // with sending the last read's records
  std::atomic<int64_t> written_bytes_{0};
  std::atomic<int64_t> credit_{0};  // in bytes; lowered only under mu_
  mutable Mutex mu_;
  MonotonicTime free_at_ ABSL_GUARDED_BY(mu_);
};

// Compares the times of one kind of disk work, such as a shard's syncs, with and without old reads
// beside it. One owner.
class WriteStrain {
 public:
  // Returns whether that work suffers from old reads. So it does until its usual time is known.
  bool Add(Duration took, bool is_beside_reads);

 private:
  int alone_count_ = 0;
  Duration alone_{0};  // moving averages
  Duration beside_{0};
};

// Lets each reader of one log advance twice as fast as that log grows, whatever the pace and the
// size of its reads. So a reader that is faster than the writers catches up. A reader is recognized
// by the offset at which its last read has ended. One owner.
class LaggingReaders {
 public:
  static constexpr size_t kReadersMax = 1'024;  // further ones count as new with each read

  // All bytes that were appended.
  int64_t growth() const { return growth_; }
  void OnWrite(int64_t bytes) { growth_ += bytes; }
  // The growth from which a read at `offset` needn't wait. It stays if that read is cancelled.
  int64_t DueOf(Offset offset, int64_t bytes_max);
  void OnRead(Offset offset, int64_t due, Offset next, int64_t bytes);

 private:
  void Remember(Offset offset, int64_t due);

  int64_t growth_ = 0;
  std::multimap<Offset, int64_t> due_;
};

}  // namespace catamaran::broker
