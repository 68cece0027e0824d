#include "broker/runtime/grpc_pollers.h"

#include <pthread.h>

#include <atomic>
#include <thread>

#include "base/arenas.h"
#include "base/net/event_loop.h"
#include "base/versions/grpc.h"
#include "grpc/grpc.h"
#include "grpcpp/alarm.h"
#include "grpcpp/completion_queue.h"

namespace catamaran::broker {
namespace {

std::atomic<int> poller_count{1};

// Before main(), since any use of gRPC fixes its choice of threads.
[[maybe_unused]] const bool kUsesPollers = (versions::KeepGrpcOnPollingThreads(), true);

thread_local CallbackId running_callback = nullptr;

void RunCallback(void* tag, int success) {
  auto* const callback = static_cast<grpc_completion_queue_functor*>(tag);
  running_callback = tag;
  callback->functor_run(callback, success);
  running_callback = nullptr;
}

// gRPC has no call that puts an event back into its queue.
void RunCallbackOnAThreadOfGrpc(void* tag, int success) {
  auto* const alarm = new grpc::Alarm();
  alarm->Set(gpr_inf_past(GPR_CLOCK_MONOTONIC), [alarm, tag, success](bool) {
    RunCallback(tag, success);
    delete alarm;
  });
}

[[noreturn]] void RunCallbacks(grpc_completion_queue* queue) {
  pthread_setname_np(pthread_self(), kGrpcPollerName);
  JoinNextArena();
  for (;;) {
    const grpc_event event =
        grpc_completion_queue_next(queue, gpr_inf_future(GPR_CLOCK_MONOTONIC), nullptr);
    if (event.type == GRPC_OP_COMPLETE) RunCallback(event.tag, event.success);
  }
}

grpc::CompletionQueue* CallbackQueue() {
  static grpc::CompletionQueue* const queue = [] {
    auto* const made = new grpc::CompletionQueue();
    for (int i = 0; i < poller_count; ++i) std::thread(RunCallbacks, made->cq()).detach();
    return made;
  }();
  return queue;
}

}  // namespace

void SetGrpcPollers(int count) { poller_count = count; }

void StartGrpcPollers() { CallbackQueue(); }

CallbackId RunningCallback() { return running_callback; }

CallbackOnThisLoop::CallbackOnThisLoop(CallbackId own)
    : own_(EventLoop::Current() == nullptr ? nullptr : own) {
  if (own_ != nullptr) grpc_completion_queue_thread_local_cache_init(CallbackQueue()->cq());
}

// Posted, because the caller might hold a lock that the callback takes.
CallbackOnThisLoop::~CallbackOnThisLoop() {
  if (own_ == nullptr) return;
  void* tag = nullptr;
  int success = 0;
  if (grpc_completion_queue_thread_local_cache_flush(CallbackQueue()->cq(), &tag, &success) == 0) {
    return;
  }
  if (tag == own_) {
    EventLoop::Current()->Post([tag, success] { RunCallback(tag, success); });
  } else {
    RunCallbackOnAThreadOfGrpc(tag, success);
  }
}

}  // namespace catamaran::broker

grpc::CompletionQueue* grpc::CompletionQueue::CallbackAlternativeCQ() {
  return catamaran::broker::CallbackQueue();
}

void grpc::CompletionQueue::ReleaseCallbackAlternativeCQ(CompletionQueue*) {}
