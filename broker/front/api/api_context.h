// What the handlers of catamaran.v1 need besides the services: random choices, calls to other
// brokers, and state that streams share.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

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
  std::atomic<bool> stopping{false};      // nothing is retried any more
};

// Everything must outlive the handlers and the calls.
struct ApiContext : ServiceContext {
  std::string version;  // of this program
  SharedRandom* random = nullptr;
  std::shared_ptr<NodeActivity> activity = std::make_shared<NodeActivity>();
  RemoteCalls* remote_calls = nullptr;  // null: this broker never forwards calls
};

}  // namespace catamaran::broker
