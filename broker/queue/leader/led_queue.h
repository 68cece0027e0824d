// The partitions of one queue that this broker leads. A request can wait at all of them, and their
// changes share one write at the coordinator.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/queue/leader/led_partition.h"

namespace catamaran::broker {

// Runs on QueueHome::executor. Owned by shared_ptr, which the caller of each method must hold.
class LedQueue final : public QueueOfPartition, public std::enable_shared_from_this<LedQueue> {
 public:
  // `on_empty` is called in a separate task after the queue's last partition is closed.
  LedQueue(std::shared_ptr<QueueHome> home, std::string name, std::function<void()> on_empty)
      : home_(std::move(home)), name_(std::move(name)), on_empty_(std::move(on_empty)) {}

  // To cancel the request, call PendingAcquire::Answer.
  void Acquire(std::shared_ptr<PendingAcquire> pending);
  void Settle(SettleRequest request, QueueReply<std::vector<absl::Status>> reply);
  void Leave(Holder holder, Verdict verdict);
  void Inspect(QueueInspection inspection, QueueReply<QueueReport> reply);
  // Hands over the partitions that have a new leader.
  void FollowMetadata();
  // These two end all partitions. No method must be called afterwards.
  void Close(const absl::Status& reason);
  void HandOver(const absl::Status& reason);

  void CheckInvariants() const {
    for (const auto& [id, partition] : partitions_) partition->CheckInvariants();
  }
  const std::string& name() const override { return name_; }
  size_t partition_count() const override { return partitions_.size(); }

 private:
  using PartitionRef = std::shared_ptr<LedPartition>;

  const QueueConfigRef& ConfigIn(const metadata::MetadataImage& image) override;
  void OnDue(const TopicPartitionId& partition) override;
  void OnHandOver(QueueWrite write) override;
  void OnClosed(const TopicPartitionId& partition) override;

  absl::StatusOr<PartitionRef> FindOrStart(const TopicPartitionId& id);
  void EndWaitAt(MonotonicTime when, const std::shared_ptr<PendingAcquire>& pending);
  void OnWaitEnded(const std::shared_ptr<PendingAcquire>& pending);
  void StoreSoon();
  void Store();
  void OnStored(const std::vector<PartitionRef>& loading, const std::vector<PartitionRef>& writing,
                MonotonicTime sent_at, absl::StatusOr<StoreQueueAnswer> answer);
  void StoreLastWrites();
  void StoreLast(std::vector<QueueWrite> writes, MonotonicTime until);

  const std::shared_ptr<QueueHome> home_;
  const std::string name_;
  const std::function<void()> on_empty_;
  std::shared_ptr<const metadata::DynamicConfigs> configs_;  // the source of `config_`
  QueueConfigRef config_;
  std::map<TopicPartitionId, PartitionRef> partitions_;
  // Counts the waiting requests, and the partitions of each. A request's reply subtracts both.
  struct Waiting {
    size_t requests = 0;
    size_t places = 0;
  };
  const std::shared_ptr<Waiting> waiting_ = std::make_shared<Waiting>();
  std::set<TopicPartitionId> due_;
  TopicPartitionId stored_last_ = {};
  bool is_storing_ = false;  // a call is in flight, or about to be
  RetryPause pause_;
  std::vector<QueueWrite> last_writes_;  // of partitions that were handed over in this task
};

}  // namespace catamaran::broker
