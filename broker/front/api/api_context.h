// What the handlers of catamaran.v1 need besides the services: random choices, calls to other
// brokers, and state that streams share.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/random.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

class RemoteCalls;  // remote_calls.h

// A seeded generator behind a lock, for handlers on any thread.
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
  std::atomic<int64_t> fetch_streams{0};  // open ones
  std::atomic<size_t> streams_begun{0};   // that have taken a shard
  std::atomic<bool> stopping{false};      // nothing is retried any more
};

// Everything must outlive the handlers and the calls.
struct ApiContext : ServiceContext {
  std::string version;  // of this program
  SharedRandom* random = nullptr;
  std::shared_ptr<NodeActivity> activity = std::make_shared<NodeActivity>();
  RemoteCalls* remote_calls = nullptr;  // null: this broker never forwards calls
  std::vector<Executor*> shards;        // empty: only `executor`
  // Whether this broker is fenced, or has had no contact with a controller for so long that it
  // would be. That is also so while the cluster has no quorum. Thread-safe.
  std::function<bool()> is_cut_off = [] { return false; };

  // Streams take the shards in turn.
  Executor* ShardForStream() const {
    return shards.empty() ? executor : shards[activity->streams_begun++ % shards.size()];
  }
};

}  // namespace catamaran::broker
