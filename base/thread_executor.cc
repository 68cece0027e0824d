#include "base/thread_executor.h"

#include <utility>

#include "base/mutex.h"
#include "base/task_loop.h"

namespace catamaran {
namespace {

class ThreadExecutor final : public TaskLoop {
 public:
  ThreadExecutor(std::string name, Clock& clock) : TaskLoop(clock) { Start(std::move(name)); }
  ~ThreadExecutor() override { Stop(); }

 private:
  void Wait(MonotonicTime until) override {
    MutexLock lock(&wake_mu_);
    if (!woken_) wake_.WaitFor(&wake_mu_, until - Now());
    woken_ = false;
  }
  void Wake() override {
    {
      MutexLock lock(&wake_mu_);
      woken_ = true;
    }
    wake_.Signal();
  }

  Mutex wake_mu_;
  CondVar wake_;
  bool woken_ ABSL_GUARDED_BY(wake_mu_) = false;
};

}  // namespace

std::unique_ptr<Executor> MakeThreadExecutor(std::string thread_name, Clock& clock) {
  return std::make_unique<ThreadExecutor>(std::move(thread_name), clock);
}

}  // namespace catamaran
