#include "client/cli/interrupts.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>

#include "base/check.h"
#include "client/cli/failure.h"

namespace catamaran::cli {
namespace {

// A signal handler can use only these.
std::atomic<int64_t> g_interrupted_at{0};  // nanoseconds of the system's clock; 0: no signal came
std::atomic<bool> g_finish_first{false};
std::atomic<int> g_wake_pipe[2] = {-1, -1};
std::atomic<int> g_groups[KillGroupAtExit::kGroupsMax];  // 0: a free slot
static_assert(std::atomic<int64_t>::is_always_lock_free && std::atomic<int>::is_always_lock_free);

void OnSignal(int) {
  const int saved_errno = errno;
  // SetInterruptMode has already created this clock, so reading it is safe here.
  const int64_t now = SystemClock().Now().since_start.count();
  int64_t first = 0;
  const bool is_first = g_interrupted_at.compare_exchange_strong(first, now);
  if (!g_finish_first.load() || (!is_first && Duration(now - first) > kSameInterrupt)) {
    for (const std::atomic<int>& slot : g_groups) {
      if (const int group = slot.load(); group != 0) kill(-group, SIGKILL);
    }
    _exit(static_cast<int>(ExitCode::kInterrupted));
  }
  // If the pipe is full, its reader wakes up as well.
  [[maybe_unused]] ssize_t written = write(g_wake_pipe[1].load(), "!", 1);
  errno = saved_errno;
}

int PollMs(Duration timeout) {
  int64_t ms = timeout / std::chrono::milliseconds(1);
  return static_cast<int>(std::clamp<int64_t>(ms, 0, 3'600'000));
}

}  // namespace

void SetInterruptMode(InterruptMode mode) {
  SystemClock();
  if (g_wake_pipe[0].load() < 0) {
    int fds[2] = {-1, -1};
    if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) == 0) {
      g_wake_pipe[0] = fds[0];
      g_wake_pipe[1] = fds[1];
    }
  }
  g_finish_first = mode == InterruptMode::kFinish;
  struct sigaction action {};
  action.sa_handler = OnSignal;
  sigemptyset(&action.sa_mask);
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
  // SIGHUP: the terminal was closed. It stays ignored under nohup.
  struct sigaction hangup {};
  sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN) sigaction(SIGHUP, &action, nullptr);
  action.sa_handler = SIG_IGN;
  sigaction(SIGPIPE, &action, nullptr);
}

bool Interrupted() { return g_interrupted_at.load() != 0; }

KillGroupAtExit::KillGroupAtExit(int group) {
  for (int free = 0; !g_groups[slot_].compare_exchange_strong(free, group); free = 0) {
    ++slot_;
    CATAMARAN_CHECK(slot_ < kGroupsMax, "too many process groups");
  }
}

KillGroupAtExit::~KillGroupAtExit() { g_groups[slot_] = 0; }

bool WaitReadable(int fd, Duration timeout) {
  pollfd waits[2] = {{fd, POLLIN, 0}, {g_wake_pipe[0].load(), POLLIN, 0}};
  int ready = poll(waits, 2, PollMs(timeout));
  return ready > 0 && waits[0].revents != 0;
}

bool WaitWritable(int fd) {
  pollfd waits[2] = {{fd, POLLOUT, 0}, {g_wake_pipe[0].load(), POLLIN, 0}};
  while (!Interrupted()) {
    poll(waits, 2, -1);
    if (waits[0].revents != 0) return true;
  }
  return poll(waits, 1, PollMs(kStalledReaderWait)) > 0;
}

void WaitInterruptible(Duration timeout) {
  timespec wait{timeout / std::chrono::seconds(1),
                (timeout % std::chrono::seconds(1)) / std::chrono::nanoseconds(1)};
  pollfd wake{g_wake_pipe[0].load(), POLLIN, 0};
  ppoll(&wake, 1, &wait, nullptr);
}

}  // namespace catamaran::cli
