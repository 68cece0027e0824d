#include "broker/process/stop_signals.h"

#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

constexpr int kOutlived = 3;
constexpr int kNotAllowed = 4;

// What becomes of a process that stops when another signal comes `one_wish` before it would count.
[[noreturn]] void SignalWhileStopping(int number, Duration one_wish) {
  const StopSignals signals;
  signals.EndOnNext(one_wish);
  kill(getpid(), number);
  _exit(kOutlived);
}

TEST(StopSignals, ALaterOneEndsTheProcessAndOneThatComesAtOnceDoesnt) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  for (int number : {SIGTERM, SIGINT}) {
    EXPECT_EXIT(SignalWhileStopping(number, Duration(0)), testing::KilledBySignal(number), "");
    EXPECT_EXIT(SignalWhileStopping(number, std::chrono::hours(1)),
                testing::ExitedWithCode(kOutlived), "");
  }
}

// Runs `body` as PID 1 of a namespace of its own, as in a container; its exit code.
int RunAsInit(void (*body)()) {
  const pid_t outer = fork();
  if (outer == 0) {
    if (unshare(CLONE_NEWPID) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWPID) != 0) {
      _exit(kNotAllowed);
    }
    const pid_t init = fork();
    if (init == 0) body();
    int status = 0;
    waitpid(init, &status, 0);
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : kNotAllowed);
  }
  int status = 0;
  waitpid(outer, &status, 0);
  return WEXITSTATUS(status);
}

TEST(StopSignals, ALaterOneEndsPidOneToo) {
  const int code = RunAsInit([] { SignalWhileStopping(SIGTERM, Duration(0)); });
  if (code == kNotAllowed) GTEST_SKIP() << "this machine doesn't let a test make a PID namespace";
  EXPECT_EQ(code, 128 + SIGTERM);
}

TEST(StopSignals, AreTakenOnce) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto body = [] {
    const StopSignals signals;
    const bool before = signals.IsPending();
    kill(getpid(), SIGINT);
    const bool pending = signals.IsPending();
    const int first = signals.Await(Duration(0));
    const int none = signals.Await(std::chrono::milliseconds(1));
    _exit(!before && pending && first == SIGINT && none == 0 ? 0 : 1);
  };
  EXPECT_EXIT(body(), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace catamaran::broker
