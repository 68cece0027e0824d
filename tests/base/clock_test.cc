#include "base/clock.h"

#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>

#include "base/duration_text.h"
#include "base/periodic.h"
#include "gtest/gtest.h"

namespace catamaran {
namespace {

constexpr std::chrono::seconds kSuspended{1'000'000};

// For processes that are born from here on, the machine has been suspended for so long.
bool PretendSuspension() {
  constexpr int kNewTime = 0x80;  // CLONE_NEWTIME, which older C libraries don't name
  if (unshare(kNewTime) != 0) return false;
  std::FILE* const offsets = std::fopen("/proc/self/timens_offsets", "w");
  if (offsets == nullptr) return false;
  std::fprintf(offsets, "boottime %lld 0\n", static_cast<long long>(kSuspended.count()));
  return std::fclose(offsets) == 0;
}

// In a child, since a process can't leave its time namespace. Its exit status.
int RunInChild(int (*body)()) {
  const pid_t child = fork();
  if (child == 0) _exit(body());
  int status = 0;
  return waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

MonotonicTime before_suspend;
constexpr int kPassed = 0;
constexpr int kNotPermitted = 2;

TEST(ClockTest, TimeInWhichTheMachineIsSuspendedCounts) {
  before_suspend = SystemClock().Now();
  const int outcome = RunInChild([] {
    if (!PretendSuspension()) return kNotPermitted;
    return RunInChild(
        [] { return SystemClock().Now() - before_suspend >= kSuspended ? kPassed : 1; });
  });
  if (outcome == kNotPermitted) GTEST_SKIP() << "needs root and time namespaces";
  EXPECT_EQ(outcome, kPassed);
}

TEST(DurationTextTest, OneUnitThatIsLargeEnough) {
  using std::chrono::hours;
  using std::chrono::minutes;
  EXPECT_EQ(InWords(std::chrono::milliseconds(400)), "0 seconds");
  EXPECT_EQ(InWords(std::chrono::seconds(1)), "1 second");
  EXPECT_EQ(InWords(minutes(1)), "60 seconds");
  EXPECT_EQ(InWords(minutes(2)), "2 minutes");
  EXPECT_EQ(InWords(hours(47)), "47 hours");
  EXPECT_EQ(InWords(hours(-24 * 30) + std::chrono::seconds(2)), "30 days");
}

TEST(NextPeriodTest, IsTheFirstMultipleAfterNow) {
  const auto at = [](int ms) { return MonotonicTime{std::chrono::milliseconds(ms)}; };
  const Duration interval = std::chrono::milliseconds(200);
  EXPECT_EQ(NextPeriod(at(0), interval), at(200));
  EXPECT_EQ(NextPeriod(at(399), interval), at(400));
  EXPECT_EQ(NextPeriod(at(400), interval), at(600));
}

}  // namespace
}  // namespace catamaran
