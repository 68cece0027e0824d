#include "client/cli/table/guard.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr int kDeadlineHadPassed = 1;  // the guard's exit code
constexpr int kAfterSignal = 128;

// The descriptors that the guard waits for.
struct GuardEvents {
  int link;
  int timer;
  int children;  // SIGCHLD
};

// Also reaps the orphans that the guard has adopted.
void ReapAndReport(const GuardEvents& events, pid_t first) {
  signalfd_siginfo signal_info;
  [[maybe_unused]] const ssize_t got = read(events.children, &signal_info, sizeof(signal_info));
  int status = 0;
  for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : kAfterSignal + WTERMSIG(status);
    if (pid == first) send(events.link, &code, sizeof(code), MSG_NOSIGNAL);
  }
}

// Returns when the link is closed. True: a deadline has passed.
bool WatchOver(const Descendants& processes, const GuardEvents& events) {
  for (bool has_passed = false;;) {
    pollfd waits[3] = {{events.link, POLLIN, 0},
                       {has_passed ? -1 : events.timer, POLLIN, 0},
                       {events.children, POLLIN, 0}};
    if (poll(waits, 3, -1) < 0 && errno != EINTR) return has_passed;
    if (waits[2].revents != 0) ReapAndReport(events, processes.first);
    if (waits[0].revents != 0) {
      int64_t ns = 0;
      if (read(events.link, &ns, sizeof(ns)) != sizeof(ns)) return has_passed;
      constexpr int64_t kSecondNs = 1'000'000'000;
      const itimerspec when{{0, 0}, {ns / kSecondNs, ns % kSecondNs}};
      if (timerfd_settime(events.timer, TFD_TIMER_ABSTIME, &when, nullptr) != 0) return true;
    } else if (waits[1].revents != 0) {
      has_passed = true;
      processes.Kill();
    }
  }
}

// Runs after fork(), so it neither allocates nor locks.
[[noreturn]] void RunGuard(const GuardEvents& events, absl::FunctionRef<void()> command,
                           int of_command) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const Descendants processes{.ancestor = getpid(), .session = getsid(0), .first = fork()};
  if (processes.first == 0) {
    close(events.link);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() == processes.ancestor) command();
    _exit(EXIT_FAILURE);
  }
  const int report = processes.first > 0 ? processes.first : -errno;
  // What is meant for `catamaran`, by its terminal, its group or its name, must not end the guard.
  setsid();
  prctl(PR_SET_NAME, "lock-guard");
  signal(SIGCHLD, SIG_DFL);  // if it's ignored, no exit code is kept
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO, of_command}) close(fd);
  send(events.link, &report, sizeof(report), MSG_NOSIGNAL);
  if (report < 0) _exit(0);
  const bool has_passed = WatchOver(processes, events);
  processes.Kill();
  _exit(has_passed ? kDeadlineHadPassed : 0);
}

absl::Status GuardFailed(int error) {
  return MakeFailure(absl::StatusCode::kInternal, "START_FAILED",
                     Cat("The process that guards the command can't be started: ",
                         std::strerror(error), ". The lock wasn't taken."));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Guard>> Guard::Start(absl::FunctionRef<void()> command,
                                                    int of_command) {
  if (!Descendants::CanBeSeen()) {
    return MakeFailure(absl::StatusCode::kFailedPrecondition, "START_FAILED",
                       "The command couldn't be stopped, since /proc doesn't show this process. "
                       "The lock wasn't taken.",
                       "Mount /proc.");
  }
  std::vector<int> inherited;
  Descendants{.ancestor = getpid(), .session = getsid(0), .first = getpid()}.ForEach(
      [&](const Descendants::Process& each) { inherited.push_back(each.pid); });
  sigset_t signals, before;
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  const Descriptor children(signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
  // The clock of SystemClock(), which also counts while the machine is suspended.
  const Descriptor timer(timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC));
  int ends[2];
  if (!children.is_open() || !timer.is_open() ||
      socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    return GuardFailed(errno);
  }
  Descriptor ours(ends[0]), theirs(ends[1]);
  prctl(PR_SET_CHILD_SUBREAPER, 1);  // in case the guard is killed
  sigfillset(&signals);
  pthread_sigmask(SIG_SETMASK, &signals, &before);  // they stay blocked in the guard
  const pid_t pid = fork();
  if (pid == 0) {
    close(ours.get());
    RunGuard({theirs.get(), timer.get(), children.get()}, command, of_command);
  }
  const int error = errno;
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (pid < 0) return GuardFailed(error);
  signal(SIGCHLD, SIG_DFL);
  theirs = Descriptor();
  std::unique_ptr<Guard> guard(new Guard(pid, std::move(ours)));
  guard->inherited_children_ = std::move(inherited);
  int first = -ESRCH;
  TEMP_FAILURE_RETRY(read(guard->link_.get(), &first, sizeof(first)));
  if (first < 0) return GuardFailed(-first);
  guard->processes_ = {.ancestor = pid, .session = getsid(0), .first = first};
  return guard;
}

void Guard::KillAt(MonotonicTime deadline) {
  const int64_t ns = deadline.since_start.count();
  // If that fails, the guard has ended, or keeps an earlier deadline.
  send(link_.get(), &ns, sizeof(ns), MSG_DONTWAIT | MSG_NOSIGNAL);
}

std::optional<int> Guard::TakeExitCode() {
  int code = 0;
  const ssize_t size = recv(link_.get(), &code, sizeof(code), MSG_DONTWAIT);
  if (size > 0) return code;
  if (size < 0 && errno == EAGAIN) return std::nullopt;
  // The guard was killed, and the first process with it. This process has adopted the others.
  processes_.ancestor = getpid();
  processes_.others = inherited_children_;
  processes_.Kill();
  return kAfterSignal + SIGKILL;
}

bool Guard::Dismiss() {
  if (pid_ == 0) return false;
  link_ = Descriptor();
  kill(pid_, SIGCONT);
  int status = 0;
  TEMP_FAILURE_RETRY(waitpid(pid_, &status, 0));
  pid_ = 0;
  return WIFEXITED(status) && WEXITSTATUS(status) == kDeadlineHadPassed;
}

}  // namespace catamaran::cli
