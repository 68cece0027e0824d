#include "client/cli/table/guard.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstring>
#include <utility>

#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr int kGuardHasKilled = 1;  // its exit code

// So small that a pipe never splits it.
struct GuardOrder {
  int64_t session = 0;  // 0: none
  int64_t deadline_ns = 0;
};

// No call signals a session, so this looks at every process. opendir() would allocate, and glibc
// has getdents64() only from 2.30 on.
void KillGroupsOf(pid_t session) {
  const Descriptor all(open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  alignas(dirent64) char entries[8192];
  for (ssize_t size = 0;
       (size = syscall(SYS_getdents64, all.get(), entries, sizeof(entries))) > 0;) {
    for (ssize_t at = 0; at < size;) {
      const auto* const entry = reinterpret_cast<const dirent64*>(entries + at);
      at += entry->d_reclen;
      pid_t pid = 0;
      std::from_chars(entry->d_name, entries + at, pid);
      const pid_t group = pid > 0 && getsid(pid) == session ? getpgid(pid) : -1;
      if (group > 1) kill(-group, SIGKILL);
    }
  }
}

// Runs after fork(), so it neither allocates nor locks.
[[noreturn]] void RunGuard(int orders, int timer) {
  // What is meant for `catamaran`, by its terminal, its group or its name, must not end the guard.
  setsid();
  prctl(PR_SET_NAME, "lock-guard");
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) close(fd);
  GuardOrder order;
  while (true) {
    pollfd waits[2] = {{orders, POLLIN, 0}, {timer, POLLIN, 0}};
    if (poll(waits, 2, -1) < 0 && errno == EINTR) continue;
    if (waits[0].revents == 0 || read(orders, &order, sizeof(order)) != sizeof(order)) break;
    constexpr int64_t kSecondNs = 1'000'000'000;
    const itimerspec when{{0, 0}, {order.deadline_ns / kSecondNs, order.deadline_ns % kSecondNs}};
    if (timerfd_settime(timer, TFD_TIMER_ABSTIME, &when, nullptr) != 0) break;
  }
  if (order.session == 0) _exit(0);
  KillSession(static_cast<pid_t>(order.session));
  _exit(kGuardHasKilled);
}

absl::Status GuardFailed(int error) {
  return MakeFailure(absl::StatusCode::kInternal, "START_FAILED",
                     Cat("The process that guards the command can't be started: ",
                         std::strerror(error), ". The lock wasn't taken."));
}

}  // namespace

void KillSession(int session) {
  kill(-session, SIGKILL);
  KillGroupsOf(session);
  KillGroupsOf(session);  // a group that was made during the first search
}

absl::StatusOr<std::unique_ptr<Guard>> Guard::Start() {
  // The clock of SystemClock(), which also counts while the machine is suspended.
  const Descriptor timer(timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC));
  int ends[2];
  if (!timer.is_open() || pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return GuardFailed(errno);
  const Descriptor in(ends[0]);
  Descriptor out(ends[1]);
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);  // they stay blocked in the guard
  const pid_t pid = fork();
  if (pid == 0) {
    close(out.get());
    RunGuard(in.get(), timer.get());
  }
  const int error = errno;
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (pid < 0) return GuardFailed(error);
  return std::unique_ptr<Guard>(new Guard(pid, std::move(out)));
}

void Guard::KillAt(int session, MonotonicTime deadline) {
  const GuardOrder order{session, deadline.since_start.count()};
  // If that fails, the guard has ended, or keeps an earlier deadline.
  [[maybe_unused]] const ssize_t written = write(orders_.get(), &order, sizeof(order));
}

bool Guard::Dismiss() {
  if (pid_ == 0) return false;
  KillAt(0, MonotonicTime());
  orders_ = Descriptor();
  kill(pid_, SIGCONT);
  int status = 0;
  while (waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
  }
  pid_ = 0;
  return WIFEXITED(status) && WEXITSTATUS(status) == kGuardHasKilled;
}

}  // namespace catamaran::cli
