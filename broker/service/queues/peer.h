// What one broker asks another about queues. It asks itself in the same way.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/queue/commands.h"
#include "broker/replica/driver/topic_catalog.h"
#include "broker/service/call.h"

namespace catamaran::broker {

// Thread-safe. Each method replies exactly once, on any thread, perhaps after this object's end.
// The callers have checked all rights.
class QueuePeer {
 public:
  virtual ~QueuePeer() = default;

  // ---- of a coordinator ----
  virtual void Store(StoreQueueCommand command) = 0;

  // ---- of a leader ----
  // `cancellation` can be null.
  virtual void Acquire(AcquireRequest request, std::shared_ptr<CallCancellation> cancellation,
                       Reply<AcquireAnswer> reply) = 0;
  virtual void Settle(SettleRequest request, Reply<std::vector<absl::Status>> reply) = 0;
  virtual void Inspect(std::vector<QueueInspection> inspections, Reply<QueueReports> reply) = 0;
};

// How this broker reaches the others. Thread-safe.
class QueueLinks {
 public:
  virtual ~QueueLinks() = default;

  // Null: this broker can't call others.
  virtual std::shared_ptr<QueuePeer> Reach(BrokerId broker) = 0;
  // Appends valid batches at the partition's leader, and waits until they are synced.
  virtual void Append(CatalogTopicRef topic, PartitionIndex partition,
                      std::vector<std::string> batches,
                      absl::AnyInvocable<void(absl::Status)> reply) = 0;
};

}  // namespace catamaran::broker
