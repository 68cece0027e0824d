#include "client/rpc/queue_executor.h"

#include <grpc/grpc.h>

#include <utility>

namespace catamaran::client::rpc {
namespace {

gpr_timespec AtOnce() { return gpr_inf_past(GPR_CLOCK_MONOTONIC); }

}  // namespace

QueueExecutor::QueueExecutor(std::string thread_name, Clock& clock) : TaskLoop(clock) {
  Start(std::move(thread_name));
}

QueueExecutor::~QueueExecutor() { Shutdown(); }

void QueueExecutor::Shutdown() {
  if (shut_down_.exchange(true)) return;
  Stop();
  queue_.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (queue_.Next(&tag, &ok)) continue;  // the last alarm
}

// CompletionQueue::DoThenAsyncNext does the same, but polls the queue if nothing has completed. It
// could take the alarm away from the queue's thread.
void QueueExecutor::StartAndProceed(absl::FunctionRef<void()> start) {
  grpc_completion_queue_thread_local_cache_init(queue_.cq());
  start();
  void* tag = nullptr;
  int succeeded = 0;
  if (grpc_completion_queue_thread_local_cache_flush(queue_.cq(), &tag, &succeeded) == 0) return;
  bool ok = succeeded != 0;
  if (static_cast<grpc::internal::CompletionQueueTag*>(tag)->FinalizeResult(&tag, &ok)) {
    static_cast<Tag*>(tag)->Proceed(ok);
  }
}

void QueueExecutor::Wait(MonotonicTime until) {
  const Duration rest = until - Now();
  if (rest <= Duration(0)) return Poll();
  TakeNext(
      gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(rest.count(), GPR_TIMESPAN)));
}

void QueueExecutor::Poll() { TakeNext(AtOnce()); }

void QueueExecutor::Wake() {
  MutexLock lock(&alarm_mu_);
  if (!std::exchange(alarm_queued_, true)) alarm_.Set(&queue_, AtOnce(), this);
}

void QueueExecutor::TakeNext(gpr_timespec deadline) {
  void* tag = nullptr;
  bool ok = false;
  if (queue_.AsyncNext(&tag, &ok, deadline) != grpc::CompletionQueue::GOT_EVENT) return;
  if (tag != this) return static_cast<Tag*>(tag)->Proceed(ok);
  MutexLock lock(&alarm_mu_);
  alarm_queued_ = false;
}

}  // namespace catamaran::client::rpc
