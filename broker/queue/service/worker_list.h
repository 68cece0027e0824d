// The workers that this broker serves, for those who describe their queues.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "broker/methods/call.h"
#include "broker/queue/commands.h"

namespace catamaran::broker {

// Thread-safe.
class WorkerList {
 public:
  // A stream keeps its number of unsettled deliveries in it, and is listed until it drops it.
  using Presence = std::shared_ptr<std::atomic<int32_t>>;

  explicit WorkerList(BrokerId self) : self_(self) {}

  Presence AddStream(const std::string& queue, const Caller& caller, MonotonicTime now);
  // For a Pull that waits for up to `wait`.
  void AddPull(const std::string& queue, const Caller& caller, MonotonicTime now, Duration wait);
  std::vector<QueueWorkers> Answer(const WorkersQuestion& question, MonotonicTime now);

 private:
  using Name = std::pair<std::string, std::string>;  // host and client id
  struct OfQueue {
    std::vector<std::pair<Name, std::weak_ptr<std::atomic<int32_t>>>> streams;
    std::map<Name, MonotonicTime> pullers;  // until when each one counts
  };

  // Removes the workers that are gone.
  void Sweep(MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const BrokerId self_;
  Mutex mu_;
  std::map<std::string, OfQueue> queues_ ABSL_GUARDED_BY(mu_);
  size_t pullers_ ABSL_GUARDED_BY(mu_) = 0;
  MonotonicTime sweep_at_ ABSL_GUARDED_BY(mu_);
};

// Adds the workers of another broker. A puller that calls several brokers counts once.
void AddWorkers(QueueWorkers more, QueueWorkers* all);

}  // namespace catamaran::broker
