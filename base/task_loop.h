// The tasks and timers of an executor with a thread of its own. Subclasses say how the thread
// waits: for a condition variable (thread_executor.h), or for sockets, too (net/event_loop.h).
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/executor.h"
#include "base/mutex.h"

namespace catamaran {

class TaskLoop : public Executor {
 public:
  void Post(Task task) final;
  TimerId PostAt(MonotonicTime when, Task task) final;
  bool Cancel(TimerId timer) final;
  bool IsCurrent() const final;

  MonotonicTime Now() const { return clock_.Now(); }

 protected:
  explicit TaskLoop(Clock& clock) : clock_(clock) {}

  // The last step of a subclass's constructor.
  void Start(std::string thread_name);
  // The first step of its destructor: joins the thread, and destroys the tasks that haven't run.
  // Not from the loop's own thread.
  void Stop();

  // On the loop's thread. Returns at `until`, after a Wake(), or after handling an event of the
  // subclass. It can return earlier. `until` is at most an hour away.
  virtual void Wait(MonotonicTime until) = 0;
  // On the loop's thread, while tasks keep it from waiting: handles events that are ready.
  virtual void Poll() {}
  // Any other thread: ends the current Wait(), or the next one.
  virtual void Wake() = 0;

 private:
  using TimerKey = std::pair<MonotonicTime, TimerId>;  // equal times run in the order of posting

  void Run();
  // Takes all posted tasks and the first due timer. Without any, returns how long to wait.
  MonotonicTime TakeWork(Task* timer, std::vector<Task>* tasks);

  Clock& clock_;
  std::atomic<bool> stopped_{false};  // set with the lock; read without it between two tasks

  Mutex mu_;
  std::vector<Task> queue_ ABSL_GUARDED_BY(mu_);
  std::map<TimerKey, Task> timers_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<TimerId, MonotonicTime> timer_times_ ABSL_GUARDED_BY(mu_);
  uint64_t last_timer_ ABSL_GUARDED_BY(mu_) = 0;
  bool sleeping_ ABSL_GUARDED_BY(mu_) = false;  // the thread waits and hasn't been woken yet
  // Threads that are about to call Wake(). Their task might already have run, and the owner might
  // be destroying the loop.
  std::atomic<int> wakers_{0};

  std::thread thread_;
};

}  // namespace catamaran
