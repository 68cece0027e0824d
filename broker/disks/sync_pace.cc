#include "broker/disks/sync_pace.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace catamaran::broker {

using metadata::DiskPace;
using metadata::DiskReport;

uint64_t SyncPace::Begin(MonotonicTime now) {
  running_[++last_sync_] = now;
  return last_sync_;
}

void SyncPace::End(uint64_t sync, MonotonicTime now) {
  const auto it = running_.find(sync);
  if (it == running_.end()) return;
  const Sync ended{it->second, now};
  running_.erase(it);
  const Duration took = ended.ended - ended.begun;
  latency_ = (latency_ + took) / 2;
  if (took > limits_.busy) long_.push_back(ended);
  latest_.push_back(took);
  if (latest_.size() > kSyncsOfMedian) latest_.pop_front();
}

void SyncPace::OnRunningRead(Duration so_far, MonotonicTime now) {
  if (so_far > limits_.hung_read) long_.push_back({now - so_far, now});
}

// 0: there were too few syncs.
Duration SyncPace::Median() const {
  if (2 * latest_.size() < kSyncsOfMedian) return Duration(0);
  std::vector<Duration> times(latest_.begin(), latest_.end());
  std::sort(times.begin(), times.end());
  return std::max<Duration>(times[times.size() / 2], std::chrono::microseconds(1));
}

void SyncPace::LookAtDrag(MonotonicTime now) {
  const Duration median = Median();
  const bool is_long = median >= limits_.drag;
  contradicted_since_ = is_long == drags_ ? kNever : std::min(contradicted_since_, now);
  if (is_long != drags_ &&
      now - contradicted_since_ >= (is_long ? limits_.dragging : limits_.recovery)) {
    drags_ = is_long;
    contradicted_since_ = kNever;
  }
  if (is_long || !drags_) usual_ = median;
}

// The part of the last `window` in which a slow sync was running: one that took longer, or is
// taking longer, than the limit.
Duration SyncPace::Covered(Duration longer_than, Duration window, MonotonicTime now) const {
  std::vector<Sync> syncs(long_.begin(), long_.end());
  for (const auto& [id, begun] : running_) syncs.push_back({begun, now});
  std::sort(syncs.begin(), syncs.end(),
            [](const Sync& a, const Sync& b) { return a.begun < b.begun; });
  Duration covered{0};
  MonotonicTime at = now - window;  // everything before it is counted
  for (const Sync& sync : syncs) {
    if (sync.ended - sync.begun <= longer_than || sync.ended <= at) continue;
    covered += sync.ended - std::max(sync.begun, at);
    at = sync.ended;
  }
  return covered;
}

DiskReport SyncPace::Look(MonotonicTime now) {
  const Duration kept = std::max(limits_.window, limits_.recovery);
  while (!long_.empty() && long_.front().ended <= now - kept) long_.pop_front();
  const bool is_slow = 2 * Covered(limits_.slow, limits_.window, now) >= limits_.window;
  const bool recovers = 10 * Covered(limits_.slow, limits_.recovery, now) < limits_.recovery;
  if (is_slow && pace_ != DiskPace::kSlow) slow_since_ = now;
  if (is_slow || (pace_ == DiskPace::kSlow && !recovers)) {
    pace_ = DiskPace::kSlow;
  } else {
    const bool is_busy = 8 * Covered(limits_.busy, limits_.window, now) >= limits_.window;
    pace_ = is_busy ? DiskPace::kBusy : DiskPace::kQuick;
  }
  LookAtDrag(now);
  return ReportAt(now);
}

DiskReport SyncPace::ReportAt(MonotonicTime now) const {
  return {.pace = pace_,
          .slow_for = pace_ == DiskPace::kSlow ? now - slow_since_ : Duration(0),
          .usual_sync = usual_,
          .drags = drags_};
}

Duration SyncPace::LatencyAt(MonotonicTime now) const {
  Duration latency = latency_;
  for (const auto& [id, begun] : running_) latency = std::max(latency, now - begun);
  return latency;
}

bool SyncPace::IsSuspect(MonotonicTime now) const {
  return usual_ >= limits_.drag || Covered(limits_.slow, limits_.recovery, now) > Duration(0);
}

}  // namespace catamaran::broker
