// The threads that run gRPC's callbacks in a broker.
//
// gRPC 1.51 starts at least two, which wake each other for every message. Each sleeps for 100 ms
// after a second without one, and a call that arrives then waits. gRPC has no setting for either,
// so a program that links this file replaces the function that starts them. It also makes current
// versions of gRPC use that function (base/versions/grpc.h).
#pragma once

namespace catamaran::broker {

inline constexpr char kGrpcPollerName[] = "grpc-poller";

// How many there will be. Without this call before the first use of gRPC, there is one.
void SetGrpcPollers(int count);
// Starts them, unless they run already. They and gRPC stay until the process ends. Thread-safe.
void StartGrpcPollers();

// Identifies one kind of callback of one call, such as that of a stream's writes.
using CallbackId = const void*;
// The gRPC callback that this thread is running. Null: none.
CallbackId RunningCallback();

// Wrap the start of a write in this. A small write ends within its start, and to wake a poller for
// its callback costs as much as the write. On an event loop, the callback `own` runs as a task of
// that loop instead, if it becomes due in this scope. So the loop must run until the server has
// shut down. No other callback runs there, since it might check a large request. On other threads,
// and if `own` is null, this has no effect.
class CallbackOnThisLoop {
 public:
  explicit CallbackOnThisLoop(CallbackId own);
  ~CallbackOnThisLoop();
  CallbackOnThisLoop(const CallbackOnThisLoop&) = delete;
  CallbackOnThisLoop& operator=(const CallbackOnThisLoop&) = delete;

 private:
  const CallbackId own_;  // null: without effect
};

}  // namespace catamaran::broker
