// Periodically inspects the queues that this broker coordinates, for their metrics. An inspection
// also makes a new leader write dead letters without any worker, and reports a missed reset to it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "broker/queue/commands.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

inline constexpr Duration kQueueWatchInterval = std::chrono::seconds(15);

// Thread-safe.
class QueueWatch : public std::enable_shared_from_this<QueueWatch> {
 public:
  struct Sample {
    std::string queue;
    QueueCounts counts;
    bool is_whole = true;                 // every partition has answered
    absl::Status dead_letter_error;       // from any one partition
    std::optional<int32_t> workers = {};  // with Kafka's members. Absent: not known
    std::string held_up = {};             // catamaran.v1.QueueSummary.held_up
    std::string jobs_at_risk = {};        // likewise
  };

  // `context` and `executor` must outlive the watch. Its timer runs on `executor`.
  QueueWatch(const ServiceContext* context, Executor* executor)
      : context_(context), executor_(executor) {}

  void Start();
  void Stop();
  // The samples of the last round, sorted by queue name.
  std::vector<Sample> samples() const;

 private:
  // Continues the round that has found these samples.
  void Inspect(std::vector<Sample> found);

  const ServiceContext* const context_;
  Executor* const executor_;
  mutable Mutex mu_;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<Sample> samples_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
