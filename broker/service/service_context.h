// What the services share. A service takes and returns plain values, and checks its caller's
// rights. Only its calls to other brokers are generated messages.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "base/mutex.h"
#include "base/random.h"
#include "broker/methods/call.h"
#include "broker/metrics/metrics.h"
#include "broker/replica/driver/replica_manager.h"
#include "broker/replica/driver/topic_catalog.h"
#include "broker/routing/router.h"
#include "broker/security/security_services.h"
#include "broker/service/admin/findings.h"
#include "broker/service/authorizer.h"
#include "broker/service/limits.h"
#include "broker/service/producer_ids.h"

namespace catamaran::broker {

class Groups;
class Mirrors;
class ObjectStore;
class QueueAdmin;
class Queues;
class Quorum;
class SchemaCache;
class SchemaWork;
class Sources;
class Tables;
class TallyCache;
class Tier;
class Transactions;

// A seeded generator behind a lock, for calls on any thread.
class SharedRandom {
 public:
  explicit SharedRandom(Random random) : random_(random) {}
  uint64_t Below(uint64_t bound) {
    MutexLock lock(&mu_);
    return random_.Below(bound);
  }

 private:
  Mutex mu_;
  Random random_ ABSL_GUARDED_BY(mu_);
};

// Shared: after a crash, a stream can outlive its node in a task that never ran.
struct NodeActivity {
  std::atomic<int64_t> fetch_streams{0};  // the streams that are open
  std::atomic<size_t> streams_begun{0};   // the streams that were given a shard
  std::atomic<bool> stopping{false};      // nothing is retried any more, and the pool can stop
};

// The objects that these fields point to must outlive the calls.
struct ServiceContext {
  BrokerId self = kNoBroker;
  const Authorizer* authorizer = AllowEverything();
  SecurityServices security;
  metadata::MetadataService* metadata = nullptr;
  Clock* clock = nullptr;
  IoPool* pool = nullptr;
  Executor* executor = nullptr;  // any shard's: the pool reports the end of its jobs there
  TopicCatalog* catalog = nullptr;
  ReplicaManager* replicas = nullptr;
  ProducerIds* producer_ids = nullptr;
  Groups* groups = nullptr;
  Transactions* transactions = nullptr;
  Queues* queues = nullptr;
  QueueAdmin* queue_admin = nullptr;
  Tables* tables = nullptr;
  SchemaCache* schemas = nullptr;
  SchemaWork* schema_work = nullptr;
  Counters* counters = nullptr;
  ApiLimits limits;
  Router router;
  SharedRandom* random = nullptr;
  std::shared_ptr<NodeActivity> activity = std::make_shared<NodeActivity>();
  std::vector<Executor*> shards;  // empty: only `executor`
  // Whether this broker is fenced, or has had no contact with a controller for so long that it
  // would be. That is also so while the cluster has no quorum. Thread-safe.
  std::function<bool()> is_cut_off = [] { return false; };

  // For administration.
  std::string version;  // of this program
  std::string sizing;   // its machine and its sizes, for people
  metadata::TopicDefaults topic_defaults;
  // What isn't default in this broker's configuration, by the names of dynamic_config.h.
  metadata::ConfigValues own_config;
  TallyCache* tallies = nullptr;
  ClockWatch* clock_watch = nullptr;
  Quorum* quorum = nullptr;
  ObjectStore* bucket = nullptr;  // null: this broker has none
  Tier* tier = nullptr;
  Sources* sources = nullptr;  // null: this broker has none
  Mirrors* mirrors = nullptr;
  // Both are thread-safe and quick, and can be empty. No voters: they aren't known.
  std::function<std::vector<BrokerId>()> voters;
  std::function<StorageTrouble()> own_trouble;

  // Streams take the shards in turn.
  Executor* ShardForStream() const {
    return shards.empty() ? executor : shards[activity->streams_begun++ % shards.size()];
  }
  // Runs `work`, which can take long and doesn't use the disk, off the calling thread.
  void RunOnPool(Task work) const {
    pool->Submit(IoLane::kCompute, std::move(work), executor, [] {});
  }
  // Like RunOnPool, after MetadataService::Refresh.
  void RunOnPoolWhenCurrent(absl::AnyInvocable<void(bool current)> work) const {
    metadata->Refresh([this, work = std::move(work)](bool current) mutable {
      if (activity->stopping) return work(false);
      RunOnPool([current, then = std::move(work)]() mutable { then(current); });
    });
  }
};

}  // namespace catamaran::broker
