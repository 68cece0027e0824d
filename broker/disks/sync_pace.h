// Measures how quickly a disk syncs. A core without threads, clock or files: README.md has its
// rules, D1 to D3, D9 and D10.
//
// Owner: a DiskWatch.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>

#include "base/clock.h"
#include "metadata/controller/disk_report.h"

namespace catamaran::broker {

struct SyncPaceLimits {
  // A sync that takes longer than this is slow: it holds up writes.
  Duration slow = std::chrono::milliseconds(500);
  // A sync that takes longer than this is busy: it doesn't prove that the disk is quick.
  Duration busy = std::chrono::milliseconds(125);
  // The disk is slow if slow syncs were running for half of this time, and busy if busy syncs were
  // running for an eighth of it.
  Duration window = std::chrono::seconds(8);
  // A slow disk is quick again if slow syncs were running for less than a tenth of this time.
  Duration recovery = std::chrono::seconds(20);
  // The disk drags if its usual sync has taken this long for `dragging`, until it has been shorter
  // for `recovery`.
  Duration drag = std::chrono::milliseconds(100);
  Duration dragging = std::chrono::seconds(10);
  // A read that takes longer than this counts as a slow sync.
  Duration hung_read = std::chrono::seconds(2);
};

class SyncPace {
 public:
  static constexpr size_t kSyncsOfMedian = 15;

  explicit SyncPace(SyncPaceLimits limits) : limits_(limits) {}

  // Call them when a sync is requested and when it has ended. Several can run at a time.
  uint64_t Begin(MonotonicTime now);
  void End(uint64_t sync, MonotonicTime now);

  // The oldest running read has taken so long. Call it before each Look().
  void OnRunningRead(Duration so_far, MonotonicTime now);

  // Updates and returns the disk's state. Call it at least once a second: only this call makes a
  // disk slow, or quick again.
  metadata::DiskReport Look(MonotonicTime now);
  // The result of the last Look(), as of `now`.
  metadata::DiskReport ReportAt(MonotonicTime now) const;
  // The current duration of a sync: the mean of the last few, or a running one that takes longer.
  Duration LatencyAt(MonotonicTime now) const;
  // True after slow or dragging syncs: only further syncs can show whether the disk is still slow.
  bool IsSuspect(MonotonicTime now) const;

 private:
  struct Sync {
    MonotonicTime begun;
    MonotonicTime ended;
  };
  Duration Covered(Duration longer_than, Duration window, MonotonicTime now) const;
  Duration Median() const;
  void LookAtDrag(MonotonicTime now);

  const SyncPaceLimits limits_;
  uint64_t last_sync_ = 0;
  std::map<uint64_t, MonotonicTime> running_;
  std::deque<Sync> long_;  // busy and slow ones, in the order of their ends
  Duration latency_{0};
  metadata::DiskPace pace_ = metadata::DiskPace::kQuick;
  MonotonicTime slow_since_;  // if kSlow

  std::deque<Duration> latest_;  // the times of the last kSyncsOfMedian syncs
  Duration usual_{0};            // their median. While the disk drags, the last one that was long
  bool drags_ = false;
  MonotonicTime contradicted_since_ = kNever;  // the median has said otherwise than `drags_`
};

}  // namespace catamaran::broker
