#include "base/task_loop.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>

#include "base/arenas.h"
#include "base/check.h"

namespace catamaran {
namespace {

constexpr size_t kThreadNameBytesMax = 15;  // pthread_setname_np rejects longer ones
// An idle thread checks again after this time. The limit avoids an overflow of the wait.
constexpr Duration kWaitMax = std::chrono::hours(1);
// Tasks that post each other run so many rounds before the loop looks at its other events. A small
// write is a chain of fewer tasks, and needs no system call in between.
constexpr int kRoundsPerPoll = 8;

thread_local const Executor* current_executor = nullptr;

}  // namespace

void TaskLoop::Start(std::string thread_name) {
  thread_name.resize(std::min(thread_name.size(), kThreadNameBytesMax));
  thread_ = std::thread([this, name = std::move(thread_name)] {
    pthread_setname_np(pthread_self(), name.c_str());
    JoinNextArena();
    Run();
  });
}

void TaskLoop::Stop() {
  CATAMARAN_CHECK(!IsCurrent(), "an executor can't be destroyed from its own thread");
  {
    MutexLock lock(&mu_);
    stopped_ = true;
  }
  Wake();
  thread_.join();
  while (wakers_ > 0) std::this_thread::yield();
  // Destroyed without holding the lock: objects captured by a task might call Post or Cancel of
  // this executor.
  std::vector<Task> queue;
  std::map<TimerKey, Task> timers;
  MutexLock lock(&mu_);
  queue.swap(queue_);
  timers.swap(timers_);
  timer_times_.clear();
}

void TaskLoop::Post(Task task) {
  {
    MutexLock lock(&mu_);
    if (stopped_) return;  // `task` is destroyed after the lock is released
    queue_.push_back(std::move(task));
    if (!std::exchange(sleeping_, false) || IsCurrent()) return;
    ++wakers_;
  }
  Wake();
  --wakers_;
}

TimerId TaskLoop::PostAt(MonotonicTime when, Task task) {
  TimerId id = kNoTimer;
  {
    MutexLock lock(&mu_);
    id = TimerId(++last_timer_);
    if (stopped_) return id;
    const auto it = timers_.emplace(TimerKey{when, id}, std::move(task)).first;
    timer_times_[id] = when;
    if (it != timers_.begin() || !std::exchange(sleeping_, false) || IsCurrent()) return id;
    ++wakers_;
  }
  Wake();
  --wakers_;
  return id;
}

bool TaskLoop::Cancel(TimerId timer) {
  Task task;  // destroyed after the lock is released
  MutexLock lock(&mu_);
  const auto time = timer_times_.find(timer);
  if (time == timer_times_.end()) return false;
  const auto it = timers_.find(TimerKey{time->second, timer});
  task = std::move(it->second);
  timers_.erase(it);
  timer_times_.erase(time);
  return true;
}

bool TaskLoop::IsCurrent() const { return current_executor == this; }

void TaskLoop::Run() {
  current_executor = this;
  Task timer;
  std::vector<Task> tasks;
  int rounds = 0;
  while (!stopped_) {
    const MonotonicTime until = TakeWork(&timer, &tasks);
    if (!timer && tasks.empty()) {
      rounds = 0;
      Wait(until);
      continue;
    }
    // Runs at most one timer, before the tasks, so that each timer can be cancelled until it runs.
    if (timer) std::exchange(timer, nullptr)();
    for (Task& task : tasks) {
      if (stopped_) break;
      task();
      task = nullptr;  // destroys the captured objects before the next task runs
    }
    tasks.clear();
    if (++rounds == kRoundsPerPoll) {
      rounds = 0;
      Poll();
    }
  }
}

MonotonicTime TaskLoop::TakeWork(Task* timer, std::vector<Task>* tasks) {
  const MonotonicTime now = Now();
  MonotonicTime until = now + kWaitMax;
  MutexLock lock(&mu_);
  queue_.swap(*tasks);
  if (const auto first = timers_.begin(); first != timers_.end()) {
    until = std::min(until, first->first.first);
    if (until <= now) {
      *timer = std::move(first->second);
      timer_times_.erase(first->first.second);
      timers_.erase(first);
    }
  }
  sleeping_ = !*timer && tasks->empty();
  return until;
}

}  // namespace catamaran
