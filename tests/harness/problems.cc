#include "tests/harness/problems.h"

#include <cstdio>
#include <cstdlib>

#include "base/mutex.h"

namespace catamaran::cluster {

std::atomic<int> problems{0};

void Problem(const std::string& text) {
  std::printf("PROBLEM: %s\n", text.c_str());
  std::fflush(stdout);
  ++problems;
}

void Skip(const std::string& reason) {
  std::printf("SKIPPED: %s\n", reason.c_str());
  std::exit(77);
}

void Pause(Duration duration) {
  Mutex mu;
  CondVar never;
  MutexLock lock(&mu);
  (void)never.WaitFor(&mu, duration);
}

bool Await(const std::function<bool()>& done, Duration patience) {
  const MonotonicTime deadline = SystemClock().Now() + patience;
  while (!done()) {
    if (SystemClock().Now() >= deadline) return false;
    Pause(std::chrono::milliseconds(5));
  }
  return true;
}

}  // namespace catamaran::cluster
