#include "client/cli/table/locked_program.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <map>

#include "client/cli/dev/process.h"
#include "client/cli/failure.h"
#include "client/cli/interrupts.h"
#include "client/cli/record/find_program.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr int kPassedSignals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH};
// poll() doesn't count the time while the machine is suspended.
constexpr Duration kProgramWaitMax = std::chrono::milliseconds(200);

// Has a byte for each signal. It's never closed, since a handler might be running.
std::atomic<int> g_signal_pipe[2] = {-1, -1};

void NoteSignal(int number) {
  const int saved_errno = errno;
  const auto byte = static_cast<unsigned char>(number);
  // If the pipe is full, its reader wakes up as well.
  [[maybe_unused]] const ssize_t written = write(g_signal_pipe[1].load(), &byte, 1);
  errno = saved_errno;
}

void CatchSignal(int number) {
  struct sigaction action {};
  action.sa_handler = NoteSignal;
  action.sa_flags = SA_RESTART;
  sigemptyset(&action.sa_mask);
  sigaction(number, &action, nullptr);
}

std::vector<std::string> EnvironmentOfLock(const std::string& table, const std::string& key,
                                           int64_t token) {
  std::map<std::string, std::string, std::less<>> ours = {
      {"CATAMARAN_TABLE", table}, {"CATAMARAN_KEY", key}, {"CATAMARAN_TOKEN", Cat(token)}};
  // That variable can have had the token of a login, which ChooseContext then finds here.
  const char* const login = std::getenv("CATAMARAN_TOKEN");
  if (login != nullptr && *login != '\0' && !ParseInt64(login).has_value())
    ours["CATAMARAN_CLIENT_TOKEN"] = login;
  std::vector<std::string> environment;
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view variable = *each;
    if (!ours.contains(variable.substr(0, variable.find('=')))) environment.emplace_back(variable);
  }
  for (const auto& [name, value] : ours) environment.push_back(Cat(name, "=", value));
  return environment;
}

}  // namespace

absl::StatusOr<std::unique_ptr<LockedProgram>> LockedProgram::Prepare(
    std::vector<std::string> words) {
  auto program = std::make_unique<LockedProgram>();
  CATAMARAN_ASSIGN_OR_RETURN(program->path_, FindProgram(words.front(), "The lock wasn't taken."));
  program->arguments_.assign(words.begin() + 1, words.end());
  CATAMARAN_ASSIGN_OR_RETURN(program->guard_, Guard::Start());
  int ends[2];
  if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) {
    return MakeFailure(
        absl::StatusCode::kInternal, "START_FAILED",
        Cat("A pipe can't be created: ", std::strerror(errno), ". The lock wasn't taken."));
  }
  g_signal_pipe[0] = ends[0];
  g_signal_pipe[1] = ends[1];
  CatchSignal(SIGCHLD);
  return program;
}

absl::Status LockedProgram::Start(const std::string& table, const std::string& key, int64_t token,
                                  MonotonicTime kill_at) {
  for (const int number : kPassedSignals) {
    struct sigaction before {};
    sigaction(number, nullptr, &before);
    if (before.sa_handler != SIG_IGN) CatchSignal(number);  // as under nohup
  }
  const absl::StatusOr<ProcessId> child =
      Spawn({.program = path_,
             .arguments = arguments_,
             .directory = ".",
             .input_fd = STDIN_FILENO,
             .environment = EnvironmentOfLock(table, key, token),
             // So it never runs unguarded, even if this process is stopped right now.
             .before_exec = [&] { guard_->KillAt(getpid(), kill_at); }});
  if (!child.ok()) {
    guard_->Dismiss();
    SetInterruptMode(InterruptMode::kExit);
    return child.status();
  }
  pid_ = child->pid;
  return absl::OkStatus();
}

void LockedProgram::Signal(int number) const {
  if (number == SIGKILL) return KillSession(pid_);
  kill(-pid_, number);
}

void LockedProgram::Wait(MonotonicTime until) const {
  const Duration left = std::clamp(until - SystemClock().Now(), Duration(0), kProgramWaitMax);
  pollfd wait{g_signal_pipe[0].load(), POLLIN, 0};
  poll(&wait, 1, static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count()));
  unsigned char numbers[64];
  const ssize_t count = read(wait.fd, numbers, sizeof(numbers));
  for (ssize_t i = 0; i < count; ++i) {
    if (numbers[i] != SIGCHLD) Signal(numbers[i]);
  }
}

void LockedProgram::Wake() { NoteSignal(SIGCHLD); }

bool LockedProgram::HasEnded() const {
  siginfo_t end{};
  return waitid(P_PID, static_cast<id_t>(pid_), &end, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         end.si_pid != 0;
}

LockedProgram::End LockedProgram::Finish() {
  Signal(SIGKILL);
  const bool is_by_guard = guard_->Dismiss();
  int status = 0;
  while (waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
  }
  SetInterruptMode(InterruptMode::kExit);
  return {WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status), is_by_guard};
}

}  // namespace catamaran::cli
