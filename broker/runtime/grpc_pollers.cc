#include "broker/runtime/grpc_pollers.h"

#include <pthread.h>

#include <algorithm>
#include <thread>

#include "grpc/grpc.h"
#include "grpcpp/completion_queue.h"

namespace catamaran::broker {
namespace {

constexpr unsigned kPollersMax = 16;

[[noreturn]] void RunCallbacks(grpc_completion_queue* queue) {
  pthread_setname_np(pthread_self(), kGrpcPollerName);
  for (;;) {
    const grpc_event event =
        grpc_completion_queue_next(queue, gpr_inf_future(GPR_CLOCK_MONOTONIC), nullptr);
    if (event.type != GRPC_OP_COMPLETE) continue;
    auto* const callback = static_cast<grpc_completion_queue_functor*>(event.tag);
    callback->functor_run(callback, event.success);
  }
}

grpc::CompletionQueue* CallbackQueue() {
  static grpc::CompletionQueue* const queue = [] {
    auto* const made = new grpc::CompletionQueue();
    const unsigned count = std::clamp(std::thread::hardware_concurrency() / 2, 1u, kPollersMax);
    for (unsigned i = 0; i < count; ++i) std::thread(RunCallbacks, made->cq()).detach();
    return made;
  }();
  return queue;
}

}  // namespace

void StartGrpcPollers() { CallbackQueue(); }

}  // namespace catamaran::broker

grpc::CompletionQueue* grpc::CompletionQueue::CallbackAlternativeCQ() {
  return catamaran::broker::CallbackQueue();
}

void grpc::CompletionQueue::ReleaseCallbackAlternativeCQ(CompletionQueue*) {}
