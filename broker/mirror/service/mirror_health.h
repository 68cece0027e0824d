// How the mirrors of one broker do, for its gauges and for health.
#pragma once

#include "broker/metrics/metrics.h"
#include "broker/mirror/service/calls.h"
#include "broker/service/admin/findings.h"

namespace catamaran::broker::mirror {

class Feed;

// Health reports a lag or a problem only after it has lasted this long.
inline constexpr Duration kMirrorPatience = std::chrono::seconds(60);

// A partition that is restored from the bucket.
struct RestoreStatus {
  FeedReport report;
  std::string topic;
  bool has_stopped = false;
  Duration stalled_for{0};
};

// A summary of one broker's feeds, restores and rounds at one moment. Mirrors builds a new one each
// second on its executor, and keeps the last one under its lock, where health reads it. It's a
// plain value, with one finding for each kind of trouble.
class MirrorHealth {
 public:
  void AddFeed(const Feed& feed, bool is_paused);
  void AddRestore(const RestoreStatus& restore);
  void AddProblem(const std::string& mirror, const std::string& problem);

  void Publish(Counters* counters) const;
  void AddFindings(BrokerId self, StorageTrouble* trouble) const;

 private:
  // Counts one more case. Returns the finding if the caller must still describe a case, or null.
  HealthFinding* Count(HealthKind kind, const std::string& mirror);

  std::map<HealthKind, HealthFinding> findings_;
  int64_t lag_records_ = 0;
  int64_t lag_seconds_ = 0;
};

}  // namespace catamaran::broker::mirror
