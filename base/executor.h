// Runs tasks. Each core is owned by one serial executor (a shard), and no other thread touches it.
#pragma once

#include <cstdint>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "base/clock.h"

namespace catamaran {

using Task = absl::AnyInvocable<void()>;

struct TimerIdTag : IdTag<false> {};
using TimerId = StrongId<TimerIdTag, uint64_t>;
inline constexpr TimerId kNoTimer{0};

// A serial executor: runs one task at a time; tasks posted by one thread run in the order posted.
// Real: one thread (base/thread_executor.h). Simulated: the world's event loop (tests/sim).
// Thread-safe. A task must not block and must not throw.
class Executor {
 public:
  virtual ~Executor() = default;

  // After shutdown of the executor began, the task is destroyed without being run.
  virtual void Post(Task task) = 0;

  // Runs the task at `when` or soon after it; in the past means as soon as possible.
  virtual TimerId PostAt(MonotonicTime when, Task task) = 0;

  // True if the timer was pending and will now never run (its task is destroyed).
  virtual bool Cancel(TimerId timer) = 0;

  // True when called from a task of this executor.
  virtual bool IsCurrent() const = 0;
};

// The kind of a job on an IoPool. Each lane has its own queue, so that a slow sync never delays a
// read, and background deletion delays nothing else. Jobs of kCompute don't use the disk. kOldRead
// is for what short jobs must not wait behind: reads of old data, and large batches' own I/O.
enum class IoLane : uint8_t { kWrite, kSync, kRead, kBackground, kCompute, kOldRead };
inline constexpr int kIoLanes = 6;

// Runs blocking jobs (storage/ code over a FileSystem) off the shards. Submit and complete: `job`
// runs on some I/O thread, then `done` is posted to `reply_to`. Jobs can run in any order and at
// the same time. If you need an order, submit the next job after `done`. Thread-safe. If the pool
// shuts down first, neither job nor done is run; what they captured is destroyed. Real: a few
// threads per lane (base/io_thread_pool.h). Simulated: virtual time, where a crash of the node
// drops what has not run and fails every later file operation of a job that is running.
class IoPool {
 public:
  virtual ~IoPool() = default;
  virtual void Submit(IoLane lane, Task job, Executor* reply_to, Task done) = 0;
  // For a job that only copies a few kilobytes into the page cache. Call it from a task of
  // `reply_to`. While such jobs are quick, `job` runs before this returns, which saves two changes
  // of thread. Otherwise it runs on threads that take no large writes, or by default on the lane
  // for writes. `done` is posted in all cases.
  virtual void SubmitQuickWrite(Task job, Executor* reply_to, Task done) {
    Submit(IoLane::kWrite, std::move(job), reply_to, std::move(done));
  }
};

}  // namespace catamaran
