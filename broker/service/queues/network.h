// Runs the queues whose partitions this broker leads, and connects them with their logs, their
// coordinators and their topics for dead letters.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "broker/queue/seams.h"
#include "broker/service/queues/peer.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

class GroupCoordinators;
class LedQueue;

// Thread-safe. It's this broker's side of QueuePeer. A queue's name chooses its shard. `context`
// and `shards` must outlive its calls.
class QueueNetwork final : public QueuePeer,
                           private QueueSeams,
                           public std::enable_shared_from_this<QueueNetwork> {
 public:
  QueueNetwork(const ServiceContext* context, const std::vector<Executor*>& shards,
               std::shared_ptr<GroupCoordinators> coordinators, std::unique_ptr<QueueLinks> links,
               Random random);

  // Answers all requests, and later ones with kShuttingDown.
  void Stop();

  // A broker that can't be called, such as kNoBroker, is replaced with this one, which refuses.
  std::shared_ptr<QueuePeer> Peer(BrokerId broker);
  Holder NewHolder();
  void CheckInvariants() const;  // only while no shard runs

  void Store(StoreQueueCommand command) override;
  void Acquire(AcquireRequest request, std::shared_ptr<CallCancellation> cancellation,
               Reply<AcquireAnswer> reply) override;
  void Settle(SettleRequest request, Reply<std::vector<absl::Status>> reply) override;
  void Inspect(std::vector<QueueInspection> inspections, Reply<QueueReports> reply) override;
  void Leave(std::string queue, Holder holder, Verdict verdict);

 private:
  // Only its executor uses the other members.
  struct Shard {
    std::shared_ptr<QueueHome> home;
    std::map<std::string, std::shared_ptr<LedQueue>> queues = {};
    bool is_stopped = false;
  };

  Shard& ShardOf(const std::string& queue);
  // Calls `work` on the queue's shard, with null if the broker is stopping.
  void WithQueue(std::string name, absl::AnyInvocable<void(LedQueue*)> work);
  void RemoveIfEmpty(const std::string& name);

  metadata::ImageRef image() const override { return context_->metadata->image(); }
  void Refresh(absl::AnyInvocable<void(bool current)> done) override;
  absl::StatusOr<metadata::TopicRef> FindLed(const TopicPartitionId& partition) override;
  void Read(const TopicPartitionId& partition, ReadCommand command) override;
  void ListOffset(const TopicPartitionId& partition, OffsetCommand command) override;
  void AskCoordinator(StoreQueueCommand command) override;
  void Bury(DeadLetters letters, absl::AnyInvocable<void(absl::Status)> reply) override;

  const ServiceContext* const context_;
  const std::shared_ptr<GroupCoordinators> coordinators_;
  const std::unique_ptr<QueueLinks> links_;
  std::vector<Shard> shards_;  // its size is fixed
  Mutex mu_;
  Random random_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
