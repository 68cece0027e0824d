// Takes tasks to an executor from threads that can outlive it.
#pragma once

#include <utility>

#include "base/executor.h"
#include "base/mutex.h"

namespace catamaran::broker {

// Thread-safe. Without an executor, it drops the tasks.
class Mailbox {
 public:
  // Call it with null before the executor is destroyed.
  void DeliverTo(Executor* executor) {
    MutexLock lock(&mu_);
    executor_ = executor;
  }
  void Post(Task task) {
    MutexLock lock(&mu_);
    if (executor_ != nullptr) executor_->Post(std::move(task));
  }
  void PostAt(MonotonicTime when, Task task) {
    MutexLock lock(&mu_);
    if (executor_ != nullptr) executor_->PostAt(when, std::move(task));
  }

 private:
  Mutex mu_;
  Executor* executor_ ABSL_GUARDED_BY(mu_) = nullptr;
};

}  // namespace catamaran::broker
