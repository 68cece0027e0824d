// What the services share. A service takes and returns plain values: neither the wire format of a
// front (broker/front) nor a connection gets this far.
#pragma once

#include <atomic>
#include <functional>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "broker/metrics/metrics.h"
#include "broker/replica/driver/replica_manager.h"
#include "broker/replica/driver/topic_catalog.h"
#include "broker/security/guards.h"
#include "broker/service/admin/findings.h"
#include "broker/service/authorizer.h"
#include "broker/service/call.h"
#include "broker/service/limits.h"
#include "broker/service/producer_ids.h"

namespace catamaran::broker {

class OtherBrokers;
class QueueAdmin;
class Queues;
class Quorum;
class SchemaCache;
class SchemaWork;
class TallyCache;
class Transactions;

// Everything must outlive the calls.
struct ServiceContext {
  BrokerId self = kNoBroker;
  const Authorizer* authorizer = AllowEverything();
  Guards guards;
  metadata::MetadataService* metadata = nullptr;
  Clock* clock = nullptr;
  IoPool* pool = nullptr;
  Executor* executor = nullptr;  // any shard's: the pool reports the end of its jobs there
  TopicCatalog* catalog = nullptr;
  ReplicaManager* replicas = nullptr;
  ProducerIds* producer_ids = nullptr;
  Transactions* transactions = nullptr;
  Queues* queues = nullptr;
  QueueAdmin* queue_admin = nullptr;
  SchemaCache* schemas = nullptr;
  SchemaWork* schema_work = nullptr;
  Counters* counters = nullptr;
  ApiLimits limits;
  const std::atomic<bool>* stopping = nullptr;  // once it's true, the pool can go

  // For administration.
  metadata::TopicDefaults topic_defaults;
  // What isn't default in this broker's configuration, by the names of dynamic_config.h.
  metadata::ConfigValues own_config;
  TallyCache* tallies = nullptr;
  ClockWatch* clock_watch = nullptr;
  Quorum* quorum = nullptr;
  OtherBrokers* others = nullptr;  // null: they aren't asked
  // Both are thread-safe and quick, and can be empty. No voters: they aren't known.
  std::function<std::vector<BrokerId>()> voters;
  std::function<StorageTrouble()> own_trouble;

  // Runs `work`, which can take long and doesn't use the disk, off the calling thread.
  void RunOnPool(Task work) const {
    pool->Submit(IoLane::kCompute, std::move(work), executor, [] {});
  }
  // The same, after MetadataService::Refresh.
  void RunOnPoolWhenCurrent(absl::AnyInvocable<void(bool current)> work) const {
    metadata->Refresh([this, work = std::move(work)](bool current) mutable {
      if (stopping != nullptr && *stopping) return work(false);
      RunOnPool([current, then = std::move(work)]() mutable { then(current); });
    });
  }
};

}  // namespace catamaran::broker
