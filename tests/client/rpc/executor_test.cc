// The executor on a completion queue, and the timer that several threads set.
#include <grpc/grpc.h>

#include <functional>
#include <future>
#include <memory>
#include <vector>

#include "client/driver/shared_timer.h"
#include "client/rpc/queue_executor.h"
#include "gtest/gtest.h"

namespace catamaran::client::rpc {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

// An operation that completes while it is started: an empty batch of a call. An alarm wouldn't do,
// since current versions of gRPC ring it on another thread.
class InstantOperation : public Tag, grpc::internal::CompletionQueueTag {
 public:
  explicit InstantOperation(QueueExecutor* executor)
      : executor_(executor),
        channel_(grpc_lame_client_channel_create("nowhere", GRPC_STATUS_UNAVAILABLE, "")),
        call_(grpc_channel_create_call(channel_, nullptr, 0, executor->queue()->cq(),
                                       grpc_slice_from_static_string("/nothing"), nullptr,
                                       gpr_inf_future(GPR_CLOCK_MONOTONIC), nullptr)) {}
  ~InstantOperation() override {
    grpc_call_unref(call_);
    grpc_channel_destroy(channel_);
  }
  void Start() {
    CompletionQueueTag* const tag = this;
    ASSERT_EQ(grpc_call_start_batch(call_, nullptr, 0, tag, nullptr), GRPC_CALL_OK);
  }
  void Proceed(bool) override { on_executor_.set_value(executor_->IsCurrent()); }
  // Waits for Proceed.
  bool ProceedsOnExecutor() { return on_executor_.get_future().get(); }

 private:
  bool FinalizeResult(void** tag, bool*) override {
    *tag = static_cast<Tag*>(this);
    return true;
  }

  QueueExecutor* const executor_;
  grpc_channel* const channel_;
  grpc_call* const call_;
  std::promise<bool> on_executor_;
};

TEST(QueueExecutor, MissesNoTaskWhileItBeginsToWait) {
  QueueExecutor executor("test", SystemClock());
  executor.PostAt(kNever, [] { FAIL(); });
  for (int i = 0; i < 2'000; ++i) {
    std::packaged_task<bool()> task([&] { return executor.IsCurrent(); });
    std::future<bool> current = task.get_future();
    if (i % 2 == 0) {
      executor.Post(std::move(task));
    } else {
      executor.PostAt(SystemClock().Now(), std::move(task));
    }
    ASSERT_TRUE(current.get());
  }
  EXPECT_FALSE(executor.IsCurrent());
}

TEST(QueueExecutor, RunsTimersInOrderAndNeverEarly) {
  std::vector<int> ran;
  std::promise<void> done;
  QueueExecutor executor("test", SystemClock());
  executor.Post([&] {
    const MonotonicTime start = SystemClock().Now();
    const TimerId canceled = executor.PostAt(start, [] { FAIL(); });
    for (int delay : {9, 3, 6}) {
      const MonotonicTime when = start + milliseconds(delay);
      executor.PostAt(when, [&, when, delay] {
        EXPECT_GE(SystemClock().Now(), when);
        ran.push_back(delay);
        if (ran.size() == 3) done.set_value();
      });
    }
    EXPECT_TRUE(executor.Cancel(canceled));
    EXPECT_FALSE(executor.Cancel(canceled));
  });
  done.get_future().wait();
  EXPECT_EQ(ran, (std::vector{3, 6, 9}));
}

TEST(QueueExecutor, EndlessTasksStarveNoOperation) {
  QueueExecutor executor("test", SystemClock());
  std::function<void()> again = [&] { executor.Post(again); };
  again();
  InstantOperation operation(&executor);
  operation.Start();
  EXPECT_TRUE(operation.ProceedsOnExecutor());
  executor.Shutdown();
}

TEST(QueueExecutor, OnlyTheFirstCompletionProceedsOnTheCaller) {
  QueueExecutor executor("test", SystemClock());
  InstantOperation first(&executor);
  InstantOperation second(&executor);
  executor.StartAndProceed([] {});
  executor.StartAndProceed([&] {
    first.Start();
    second.Start();
  });
  EXPECT_FALSE(first.ProceedsOnExecutor());
  EXPECT_TRUE(second.ProceedsOnExecutor());
  executor.Shutdown();
}

TEST(QueueExecutor, DestroysTasksOnceItIsStopped) {
  QueueExecutor executor("test", SystemClock());
  auto captured = std::make_shared<int>(0);
  executor.PostAt(SystemClock().Now() + hours(1), [captured] { FAIL(); });
  executor.Shutdown();
  executor.Post([captured] { FAIL(); });
  executor.PostAt(SystemClock().Now(), [captured] { FAIL(); });
  EXPECT_EQ(captured.use_count(), 1);
}

// Has at most one timer, and runs nothing.
struct TimerRecorder : Executor {
  void Post(Task) override { FAIL(); }
  TimerId PostAt(MonotonicTime when, Task) override {
    EXPECT_EQ(std::exchange(at, when), kNever);
    wakes += current ? 0 : 1;
    return TimerId(1);
  }
  bool Cancel(TimerId) override { return std::exchange(at, kNever) != kNever; }
  bool IsCurrent() const override { return current; }

  bool current = false;
  MonotonicTime at = kNever;
  int wakes = 0;
};

TEST(SharedTimer, SteadyTrafficWakesTheExecutorOnce) {
  TimerRecorder executor;
  SharedTimer timer(&executor, [] {});
  MonotonicTime now;
  for (int request = 0; request < 100; ++request) {
    executor.current = false;
    timer.Set(now + milliseconds(5), now);
    EXPECT_LE(executor.at, now + milliseconds(5));
    executor.current = true;
    timer.Set(now + hours(1), now + milliseconds(1));
    now = now + milliseconds(2);
    EXPECT_GT(executor.at, now);
  }
  EXPECT_EQ(executor.wakes, 1);

  // After one early run, an idle core is left alone.
  now = std::exchange(executor.at, kNever);
  timer.Set(now + hours(1), now);
  EXPECT_EQ(executor.at, now + hours(1));
  timer.Set(kNever, now);
  EXPECT_EQ(executor.at, kNever);
}

TEST(SharedTimer, CanRunTwiceAtTheSameTime) {
  TimerRecorder executor;
  executor.current = true;
  SharedTimer timer(&executor, [] {});
  const MonotonicTime now;
  for (int run = 0; run < 2; ++run) {
    timer.Set(now, now);
    EXPECT_EQ(std::exchange(executor.at, kNever), now);
  }
}

}  // namespace
}  // namespace catamaran::client::rpc
