// What the services share. A service takes and returns plain values: neither the wire format of a
// front (broker/front) nor a connection gets this far.
#pragma once

#include "base/clock.h"
#include "base/executor.h"
#include "broker/metrics/metrics.h"
#include "broker/replica/driver/replica_manager.h"
#include "broker/replica/driver/topic_catalog.h"
#include "broker/service/call.h"
#include "broker/service/limits.h"
#include "broker/service/producer_ids.h"

namespace catamaran::broker {

// Everything must outlive the calls.
struct ServiceContext {
  Clock* clock = nullptr;
  IoPool* pool = nullptr;
  Executor* executor = nullptr;  // any shard's: the pool reports the end of its jobs there
  TopicCatalog* catalog = nullptr;
  ReplicaManager* replicas = nullptr;
  ProducerIds* producer_ids = nullptr;
  Counters* counters = nullptr;
  ApiLimits limits;

  // Runs `work`, which can take long and doesn't use the disk, off the calling thread.
  void RunOnPool(Task work) const {
    pool->Submit(IoLane::kCompute, std::move(work), executor, [] {});
  }
};

}  // namespace catamaran::broker
