// Tells /readyz whether the broker's replicas are in sync again after its start, or have had enough
// time for it. A rolling restart waits for that before it restarts the next broker.
#pragma once

#include <atomic>
#include <cstdint>

#include "base/clock.h"
#include "base/ids.h"
#include "broker/front/http/http.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// Whether the partition has a leader, and a replica on `broker` that isn't in sync.
bool IsBehind(const metadata::PartitionState& partition, BrokerId broker);

// Once passed, it stays passed: if a replica falls behind later, that's no reason to redirect
// clients to another broker.
class InSyncGate {
 public:
  // `timeout` 0: doesn't wait.
  InSyncGate(Clock* clock, Duration timeout) : clock_(clock), timeout_(timeout) {}

  // Call it with the number of partitions for which IsBehind() is true, in an image that shows this
  // run of the broker as unfenced. One thread.
  void OnImage(int64_t behind);

  // Any thread.
  bool passed() const;
  ProbeCheck Check() const;

 private:
  static constexpr int64_t kUnknown = -1;

  Clock* const clock_;
  const Duration timeout_;
  std::atomic<int64_t> behind_{kUnknown};
  std::atomic<int64_t> deadline_{0};  // nanoseconds on the monotonic clock; set before behind_
  std::atomic<bool> came_back_{false};
};

}  // namespace catamaran::broker
