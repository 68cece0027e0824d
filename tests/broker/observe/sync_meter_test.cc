#include "broker/observe/sync_meter.h"

#include <utility>

#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

// A pool whose jobs run when the test says so.
class HeldPool final : public IoPool {
 public:
  void Submit(IoLane, Task job, Executor*, Task) override { job_ = std::move(job); }
  void Run() { job_(); }

 private:
  Task job_;
};

TEST(RoundMeter, ASyncThatHangsShows) {
  Counters counters;
  HeldPool pool;
  RoundMeter meter(&pool, &SystemClock(), &counters);
  EXPECT_EQ(meter.Running(), Duration(0));
  Duration within{0};
  meter.Submit(
      IoLane::kSync,
      [&] {
        const MonotonicTime began = SystemClock().Now();
        while (SystemClock().Now() == began) continue;
        within = meter.Running();
      },
      nullptr, [] {});
  EXPECT_EQ(meter.Running(), Duration(0)) << "it waits for a thread, not for the disk";
  pool.Run();
  EXPECT_GT(within, Duration(0));
  EXPECT_EQ(meter.Running(), Duration(0));
  EXPECT_EQ(counters.Get(Counter::kLogSyncs), 1);
}

}  // namespace
}  // namespace catamaran::broker
