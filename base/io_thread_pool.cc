#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <deque>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include "base/arenas.h"
#include "base/check.h"
#include "base/mutex.h"
#include "base/thread_executor.h"

namespace catamaran {
namespace {

constexpr const char* kLaneThreadNames[kIoLanes] = {"io-write",      "io-sync", "io-read",
                                                    "io-background", "compute", "io-read"};

// A queue and the threads that take from it.
class Lane {
 public:
  void Start(const char* name, int threads, int niceness) {
    CATAMARAN_CHECK(threads > 0, "every lane needs a thread");
    for (int i = 0; i < threads; ++i) {
      threads_.emplace_back([this, name, niceness] {
        pthread_setname_np(pthread_self(), name);
        JoinNextArena();
        std::ignore = nice(niceness);  // on Linux, only of this thread; a sandbox can refuse it
        Run();
      });
    }
  }

  void Stop() {
    std::deque<Job> dropped;  // destroyed without holding the lock
    {
      MutexLock lock(&mu_);
      stopped_ = true;
      dropped.swap(queue_);
    }
    wake_.SignalAll();
    for (std::thread& thread : threads_) thread.join();
  }

  void Submit(Task work, Executor* reply_to, Task done) {
    Job job{std::move(work), reply_to, std::move(done)};
    bool wake = false;
    {
      MutexLock lock(&mu_);
      if (stopped_) return;
      queue_.push_back(std::move(job));
      wake = sleepers_ > 0;
    }
    if (wake) wake_.Signal();
  }

 private:
  struct Job {
    Task work;
    Executor* reply_to = nullptr;
    Task done;
  };

  bool Take(Job* job) {
    MutexLock lock(&mu_);
    while (queue_.empty() && !stopped_) {
      ++sleepers_;
      wake_.Wait(&mu_);
      --sleepers_;
    }
    if (stopped_) return false;
    *job = std::move(queue_.front());
    queue_.pop_front();
    return true;
  }

  void Run() {
    Job job;
    while (Take(&job)) {
      std::move(job.work)();
      job.work = nullptr;  // destroys the captured objects before `done` can run
      job.reply_to->Post(std::move(job.done));
      job = Job();
    }
  }

  Mutex mu_;
  CondVar wake_;
  std::deque<Job> queue_ ABSL_GUARDED_BY(mu_);
  int sleepers_ ABSL_GUARDED_BY(mu_) = 0;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<std::thread> threads_;  // owned by the pool's owner
};

// After a quick write that took so long, other threads do them for a while: the disk is busy,
// and a shard must not wait for it. If the disk hangs in one, the shard hangs, too: a broker whose
// event loops hang gives up its partition leadership.
constexpr Duration kQuickWriteMax = std::chrono::milliseconds(10);
constexpr Duration kNoQuickWrites = std::chrono::seconds(10);
// A write that never slept only lost the processor to other threads, and more threads would make
// that worse. It counts from this time on, since some sandboxes don't report sleeps.
constexpr Duration kPreemptedWriteMax = std::chrono::milliseconds(100);

// How often this thread has given up the processor to wait for something.
long SleepsOfThisThread() {
  rusage usage{};
  getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_nvcsw;
}

class IoThreadPool : public IoPool {
 public:
  explicit IoThreadPool(const IoPoolOptions& options) {
    for (int i = 0; i < kIoLanes; ++i) {
      const bool is_bulk = static_cast<IoLane>(i) != IoLane::kSync;
      lanes_[i].Start(kLaneThreadNames[i], options.threads[i], is_bulk ? options.bulk_niceness : 0);
    }
    quick_writes_.Start("io-quick", options.threads[static_cast<size_t>(IoLane::kWrite)], 0);
  }
  ~IoThreadPool() override {
    for (Lane& lane : lanes_) lane.Stop();
    quick_writes_.Stop();
  }

  void Submit(IoLane lane, Task job, Executor* reply_to, Task done) override {
    CATAMARAN_CHECK(reply_to != nullptr, "`done` needs an executor to run on");
    lanes_[static_cast<size_t>(lane)].Submit(std::move(job), reply_to, std::move(done));
  }
  void SubmitQuickWrite(Task job, Executor* reply_to, Task done) override {
    const MonotonicTime start = SystemClock().Now();
    if (start < lanes_until_.load(std::memory_order_relaxed)) {
      return quick_writes_.Submit(std::move(job), reply_to, std::move(done));
    }
    const long sleeps = SleepsOfThisThread();
    std::move(job)();
    job = nullptr;  // destroys the captured objects before `done` can run
    const MonotonicTime end = SystemClock().Now();
    const Duration took = end - start;
    if (took >= kPreemptedWriteMax || (took >= kQuickWriteMax && SleepsOfThisThread() != sleeps)) {
      lanes_until_.store(end + kNoQuickWrites, std::memory_order_relaxed);
    }
    reply_to->Post(std::move(done));
  }

 private:
  Lane lanes_[kIoLanes];
  // On the lane for writes, a commit of offsets would wait for megabytes of every busy partition.
  Lane quick_writes_;
  std::atomic<MonotonicTime> lanes_until_{MonotonicTime{}};  // quick writes use theirs until then
};

}  // namespace

std::unique_ptr<IoPool> MakeIoThreadPool(const IoPoolOptions& options) {
  return std::make_unique<IoThreadPool>(options);
}

}  // namespace catamaran
