// Runs the queues whose partitions this broker leads, and connects them with their logs, their
// coordinators and their dead-letter topics.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "broker/queue/commands.h"
#include "broker/queue/leader/seams.h"
#include "broker/queue/service/worker_list.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

class GroupCoordinators;
class LedQueue;

// Thread-safe. A queue's name chooses its shard. Each method replies exactly once, on any thread.
// Its callers have checked all rights. `context` and `shards` must outlive its calls.
class QueueManager final : private QueueSeams, public std::enable_shared_from_this<QueueManager> {
 public:
  QueueManager(const ServiceContext* context, const std::vector<Executor*>& shards,
               std::shared_ptr<GroupCoordinators> coordinators, Random random);

  void Start();
  // Fails all pending and later requests with kShuttingDown. Calls `done` on any thread, once the
  // locks are stored for the next leaders, or after kLockHandoverTime.
  void Stop(Task done);

  Holder NewHolder();
  void CheckInvariants() const;  // only while no shard runs

  // These methods send the calls of peer_calls.h to `broker`. If `broker` isn't remote, this broker
  // serves or rejects the call.
  void Store(BrokerId broker, StoreQueueCommand command, Reply<StoreQueueAnswer> reply);
  // `cancellation` can be null.
  void Acquire(BrokerId broker, AcquireRequest request,
               std::shared_ptr<CallCancellation> cancellation, Reply<AcquireAnswer> reply);
  void Settle(BrokerId broker, SettleRequest request, Reply<std::vector<absl::Status>> reply);
  void Inspect(BrokerId broker, std::vector<QueueInspection> inspections,
               Reply<QueueReports> reply);
  void ListWorkers(BrokerId broker, WorkersQuestion question,
                   Reply<std::vector<QueueWorkers>> reply);

  void Leave(std::string queue, Holder holder, Verdict verdict);
  WorkerList& workers() { return workers_; }

 private:
  // Only the executor in `home` uses the other members.
  struct Shard {
    std::shared_ptr<QueueHome> home;
    std::map<std::string, std::shared_ptr<LedQueue>> queues = {};
    bool is_stopped = false;
  };

  const Router& router() const { return context_->router; }
  void AcquireRemotely(BrokerId leader, AcquireRequest request,
                       const std::shared_ptr<CallCancellation>& cancellation,
                       Reply<AcquireAnswer> reply);
  void AwaitHandovers(Shard& shard, MonotonicTime until, Task done);
  Shard& ShardOf(const std::string& queue);
  // Calls `work` on the queue's shard, with null if the broker is stopping.
  void WithQueue(std::string name, absl::AnyInvocable<void(LedQueue*)> work);
  void RemoveIfEmpty(const std::string& name);

  metadata::ImageRef image() const override { return context_->metadata->image(); }
  void Refresh(absl::AnyInvocable<void(bool current)> done) override;
  absl::StatusOr<metadata::TopicRef> FindLed(const TopicPartitionId& partition) override;
  int64_t RetentionOf(const TopicPartitionId& partition) override;
  bool TrustsClock(const Times& now) const override;
  void Read(const TopicPartitionId& partition, ReadCommand command) override;
  void ListOffset(const TopicPartitionId& partition, OffsetCommand command) override;
  void AskCoordinator(StoreQueueCommand command) override;
  void WriteDeadLetters(DeadLetters letters, absl::AnyInvocable<void(absl::Status)> reply) override;

  const ServiceContext* const context_;
  const std::shared_ptr<GroupCoordinators> coordinators_;
  std::vector<Shard> shards_;  // its size is fixed
  WorkerList workers_{context_->self};
  Mutex mu_;
  Random random_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
