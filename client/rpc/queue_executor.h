// An executor whose thread waits on a gRPC completion queue. So the thread that reads an answer
// from the network also runs the tasks that follow from it.
#pragma once

#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>

#include <atomic>
#include <string>

#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "base/task_loop.h"

namespace catamaran::client::rpc {

// An operation on the completion queue. Proceed must not block. It runs on the queue's thread, or
// on a thread that calls StartAndProceed.
class Tag {
 public:
  virtual ~Tag() = default;
  virtual void Proceed(bool ok) = 0;
};

// Thread-safe. gRPC waits in whole milliseconds, so a timer can run up to 2 ms late.
class QueueExecutor final : public TaskLoop {
 public:
  QueueExecutor(std::string thread_name, Clock& clock);
  ~QueueExecutor() override;

  // Joins the thread, and destroys the tasks that haven't run. All operations on the queue
  // must have completed. Must not be called from the executor's thread. Idempotent.
  void Shutdown();

  // The tags of its operations are of the type Tag*.
  grpc::CompletionQueue* queue() { return &queue_; }
  // Calls `start`, which starts an operation and must not use this executor. The first operation
  // that gRPC completes meanwhile proceeds on the caller's thread after `start` has returned, and
  // the queue's thread isn't woken for it. Usually that is a write which fitted into its socket.
  void StartAndProceed(absl::FunctionRef<void()> start);

 private:
  void Wait(MonotonicTime until) override;
  void Poll() override;
  void Wake() override;
  // Lets at most one operation proceed.
  void TakeNext(gpr_timespec deadline);

  grpc::CompletionQueue queue_;
  std::atomic<bool> shut_down_{false};

  Mutex alarm_mu_;
  grpc::Alarm alarm_ ABSL_GUARDED_BY(alarm_mu_);  // wakes the thread; its tag is `this`
  bool alarm_queued_ ABSL_GUARDED_BY(alarm_mu_) = false;
};

}  // namespace catamaran::client::rpc
