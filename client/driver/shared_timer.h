// The timer of a core that runs on its executor's thread and on other threads.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "base/executor.h"

namespace catamaran::client {

// Moving a timer forward from another thread wakes the executor, only to let it wait again. Steady
// traffic would do that for the timeout of each request. So after one such move, the executor keeps
// the timer that near, and later times of other threads are already covered. The price is one early
// run when the traffic ends.
//
// Guarded by the lock of its core.
class SharedTimer {
 public:
  // `wake` runs on the executor, and must call Set.
  SharedTimer(Executor* executor, std::function<void()> wake)
      : executor_(executor), wake_(std::move(wake)) {}

  // Runs `wake` at `when` or earlier. kNever: no run is needed.
  void Set(MonotonicTime when, MonotonicTime now) {
    if (!executor_->IsCurrent()) {
      if (when >= at_) return;
      distance_max_ = when - now;
    } else if (at_ <= now) {
      distance_max_.reset();
    } else {
      if (distance_max_.has_value()) when = std::min(when, now + *distance_max_);
      if (when == at_) return;
    }
    if (at_ != kNever) executor_->Cancel(timer_);
    at_ = when;
    if (when != kNever) timer_ = executor_->PostAt(when, wake_);
  }

 private:
  Executor* const executor_;
  const std::function<void()> wake_;
  TimerId timer_ = kNoTimer;
  MonotonicTime at_ = kNever;
  std::optional<Duration> distance_max_;
};

}  // namespace catamaran::client
