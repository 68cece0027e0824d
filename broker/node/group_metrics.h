// Measures the lag of the groups that this broker coordinates, now and then, in the background. It
// serves `/metrics` and health, and tells which idle groups have nothing unread and so can make
// room.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/mutex.h"
#include "broker/coordinator/group_coordinators.h"
#include "broker/front/api/activity/activity_api.h"
#include "broker/front/api/group/group_lag.h"
#include "broker/service/admin/missed_records.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

inline constexpr Duration kGroupMetricsInterval = std::chrono::seconds(15);
// Partitions that are asked for their ends in one round; groups beyond that have no lag to show.
// Groups without members take turns at half of it, so that they can't displace the others.
inline constexpr size_t kMeasuredPositionsMax = 20'000;

// Thread-safe.
class GroupMetrics : public std::enable_shared_from_this<GroupMetrics> {
 public:
  struct Sample {
    std::string group;
    int64_t members = 0;
    int64_t lag_records = 0;  // of all its partitions together; -1: there were too many to look at
    int64_t lag_ms = 0;       // of the one that is furthest behind
    int64_t missed_records = 0;  // as in MissedRecords
  };

  // All must outlive it. `executor` has its timer.
  GroupMetrics(const ServiceContext* context, std::shared_ptr<GroupCoordinators> coordinators,
               Executor* executor, std::function<void(const std::string&)> warn)
      : context_(context),
        coordinators_(std::move(coordinators)),
        executor_(executor),
        warn_(std::move(warn)) {}

  // Measures again and again, until Stop().
  void Start();
  void Stop();
  // As of the last round; by name.
  std::vector<Sample> samples() const;
  // The same for somebody who asks again and again, so the next round starts sooner.
  std::map<std::string, ActivityApi::Lag> Watch();
  void AddFindings(StorageTrouble* trouble) const;

 private:
  struct Round;
  void MeasureAt(MonotonicTime when) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Measure(uint64_t number);
  static void AddToRound(const GroupCoordinator& core, const Group& group, Round* round);
  void OnVisited(std::shared_ptr<Round> round);
  void MakeRoom(const Round& round, const std::vector<PartitionLag>& lags);
  void RereadOffsets(std::shared_ptr<Round> round, std::vector<PartitionLag> lags);
  void OnMeasured(const Round& round, const std::vector<PartitionLag>& lags);

  const ServiceContext* const context_;
  const std::shared_ptr<GroupCoordinators> coordinators_;
  Executor* const executor_;
  const std::function<void(const std::string&)> warn_;  // can be empty
  mutable Mutex mu_;
  MissedRecords missed_ ABSL_GUARDED_BY(mu_);
  size_t rounds_ ABSL_GUARDED_BY(mu_) = 0;
  size_t idle_positions_ ABSL_GUARDED_BY(mu_) = 0;  // of groups without members, in the last round
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<Sample> samples_ ABSL_GUARDED_BY(mu_);
  uint64_t planned_ ABSL_GUARDED_BY(mu_) = 0;  // the number of the only timer that counts
  // When Watch() can have the next round start. kNever: it has asked, or a round is running.
  MonotonicTime earliest_ ABSL_GUARDED_BY(mu_) = kNever;
};

}  // namespace catamaran::broker
