#include "client/cli/table/locked_program.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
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
// Nothing reports the end of the processes that outlive the first one.
constexpr Duration kLookForOthersEvery = std::chrono::milliseconds(20);
constexpr std::string_view kTokenVariable = "CATAMARAN_TOKEN=";
constexpr size_t kTokenDigitsMax = 20;
constexpr int kFromTerminal = 0x80;  // added to a signal's number

// Has a byte for each signal. It's never closed, since a handler might be running.
std::atomic<int> g_signal_pipe[2] = {-1, -1};

std::atomic<bool> g_had_ctrl_c = false;

void NoteSignal(int number) {
  const int saved_errno = errno;
  const auto byte = static_cast<unsigned char>(number);
  // If the pipe is full, its reader wakes up as well.
  [[maybe_unused]] const ssize_t written = write(g_signal_pipe[1].load(), &byte, 1);
  errno = saved_errno;
}

// The terminal signals the whole process group, except that it can hang up on a session's leader.
void OnPassedSignal(int number, siginfo_t* info, void*) {
  if (info->si_code == SI_KERNEL && number == SIGINT) g_had_ctrl_c = true;
  NoteSignal(info->si_code == SI_KERNEL && number != SIGHUP ? number | kFromTerminal : number);
}

void CatchSignal(int number) {
  struct sigaction action {};
  action.sa_sigaction = OnPassedSignal;
  action.sa_flags = SA_RESTART | SA_SIGINFO;
  sigemptyset(&action.sa_mask);
  sigaction(number, &action, nullptr);
}

// The last variable has room for the token.
std::vector<std::string> EnvironmentOfLock(const std::string& table, const std::string& key) {
  std::map<std::string, std::string, std::less<>> ours = {{"CATAMARAN_TABLE", table},
                                                          {"CATAMARAN_KEY", key}};
  // That variable can have had the token of a login, which ChooseContext then finds here.
  const char* const login = std::getenv("CATAMARAN_TOKEN");
  if (login != nullptr && *login != '\0' && !ParseInt64(login).has_value())
    ours["CATAMARAN_CLIENT_TOKEN"] = login;
  std::vector<std::string> environment;
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view variable = *each;
    const bool is_ours = ours.contains(variable.substr(0, variable.find('=')));
    if (!is_ours && !variable.starts_with(kTokenVariable)) environment.emplace_back(variable);
  }
  for (const auto& [name, value] : ours) environment.push_back(Cat(name, "=", value));
  environment.push_back(std::string(kTokenVariable).append(kTokenDigitsMax, '\0'));
  return environment;
}

// What the command's process does after fork(): it waits for the token, and becomes the command.
class Launch {
 public:
  Launch(std::string path, const LockedProgram::Options& options)
      : path_(std::move(path)),
        words_(options.words),
        variables_(EnvironmentOfLock(options.table, options.key)) {
    pthread_sigmask(SIG_SETMASK, nullptr, &blocked_);
  }

  void Run(int start) {
    int64_t token = 0;
    if (read(start, &token, sizeof(token)) != sizeof(token)) return;
    char* const digits = variables_.back().data() + kTokenVariable.size();
    std::to_chars(digits, digits + kTokenDigitsMax, token);
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) {  // one can be pending
      if (signal(number, SIG_DFL) == SIG_IGN) signal(number, SIG_IGN);
    }
    signal(SIGPIPE, SIG_DFL);
    sigprocmask(SIG_SETMASK, &blocked_, nullptr);
    execve(path_.c_str(), arguments_.data(), environment_.data());
    const int error = errno;
    send(start, &error, sizeof(error), MSG_NOSIGNAL);
  }

 private:
  std::string path_;
  std::vector<std::string> words_;
  std::vector<std::string> variables_;
  const std::vector<char*> arguments_ = PointersTo(words_);
  const std::vector<char*> environment_ = PointersTo(variables_);
  sigset_t blocked_;
};

absl::Status StartFailed(std::string_view what, int error) {
  return MakeFailure(
      absl::StatusCode::kInternal, "START_FAILED",
      Cat("\"", Printable(what), "\" can't be started: ", std::strerror(error), "."));
}

}  // namespace

absl::StatusOr<std::unique_ptr<LockedProgram>> LockedProgram::Prepare(Options options) {
  const std::string name = options.words.front();
  CATAMARAN_ASSIGN_OR_RETURN(std::string path, FindProgram(name, "The lock wasn't taken."));
  Launch launch(std::move(path), options);
  auto program = std::make_unique<LockedProgram>();
  program->options_ = std::move(options);
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return StartFailed(name, errno);
  program->start_ = Descriptor(ends[0]);
  const Descriptor theirs(ends[1]);
  CATAMARAN_ASSIGN_OR_RETURN(program->guard_,
                             Guard::Start([&] { launch.Run(theirs.get()); }, theirs.get()));
  if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return StartFailed(name, errno);
  g_signal_pipe[0] = ends[0];
  g_signal_pipe[1] = ends[1];
  return program;
}

absl::Status LockedProgram::Start(int64_t token, MonotonicTime kill_at) {
  for (const int number : kPassedSignals) {
    struct sigaction before {};
    sigaction(number, nullptr, &before);
    if (before.sa_handler != SIG_IGN) CatchSignal(number);  // as under nohup
  }
  guard_->KillAt(kill_at);  // so it never runs unguarded, even if this process is stopped right now
  int error = 0;
  if (send(start_.get(), &token, sizeof(token), MSG_NOSIGNAL) < 0) error = errno;
  if (error == 0) TEMP_FAILURE_RETRY(read(start_.get(), &error, sizeof(error)));
  if (error == 0) return absl::OkStatus();
  guard_->Dismiss();
  SetInterruptMode(InterruptMode::kExit);
  return StartFailed(options_.words.front(), error);
}

// Signals follow the search, or they could reach what a handler of an earlier one has started.
std::vector<Descendants::Process> LockedProgram::Running() const {
  std::vector<Descendants::Process> running;
  guard_->processes().ForEach([&](const Descendants::Process& each) {
    if (!each.has_ended) running.push_back(each);
  });
  return running;
}

void LockedProgram::Terminate() const {
  for (const Descendants::Process& each : Running()) kill(each.pid, SIGTERM);
}

// A process with a group of its own, as under `timeout`, gets it from its parent.
void LockedProgram::PassOn(int signal) const {
  const pid_t group = getpgid(guard_->processes().first);
  for (const Descendants::Process& each : Running()) {
    const bool has_it = (signal & kFromTerminal) != 0 && each.group == getpgrp();
    if (!has_it && (end_.has_value() || each.group == group))
      kill(each.pid, signal & ~kFromTerminal);
  }
}

void LockedProgram::Wait(MonotonicTime until) const {
  const Duration left = std::clamp(until - SystemClock().Now(), Duration(0),
                                   end_.has_value() ? kLookForOthersEvery : kProgramWaitMax);
  pollfd waits[2] = {{g_signal_pipe[0].load(), POLLIN, 0},
                     {end_.has_value() ? -1 : guard_->reports(), POLLIN, 0}};
  poll(waits, 2, static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count()));
  unsigned char numbers[64];
  const ssize_t count = read(waits[0].fd, numbers, sizeof(numbers));
  for (ssize_t i = 0; i < count; ++i) {
    if (numbers[i] != 0) PassOn(numbers[i]);
  }
}

void LockedProgram::Wake() { NoteSignal(0); }

bool LockedProgram::Advance() {
  const MonotonicTime now = SystemClock().Now();
  const std::optional<int> exit_code = guard_->TakeExitCode();
  if (!end_.has_value()) {
    if (!exit_code.has_value()) return true;
    end_ = End{.exit_code = *exit_code};
    grace_ends_ = now + options_.grace;
  }
  const std::vector<Descendants::Process> others = Running();
  if (others.empty()) return !Running().empty();  // one can have been started meanwhile
  if (now < grace_ends_) return true;
  if (end_->stopped.empty()) {
    for (const Descendants::Process& each : others) end_->stopped.emplace_back(each.name.data());
    Terminate();
    grace_ends_ = now + options_.grace;
    return true;
  }
  end_->were_killed = true;
  Kill();
  return false;
}

LockedProgram::End LockedProgram::Finish() {
  end_->is_by_guard = guard_->Dismiss();
  SetInterruptMode(InterruptMode::kExit);
  return *end_;
}

void LockedProgram::FollowInterrupt() const {
  if (!g_had_ctrl_c || end_->exit_code != static_cast<int>(ExitCode::kInterrupted)) return;
  signal(SIGINT, SIG_DFL);
  raise(SIGINT);
}

}  // namespace catamaran::cli
