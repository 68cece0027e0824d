#include "client/cli/dev/process.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <fstream>
#include <sstream>
#include <utility>

#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr size_t kTailBytes = 16u << 10;
// After SIGKILL, only the kernel still has work to do.
constexpr Duration kKillGrace = std::chrono::seconds(5);
constexpr int kExecFailed = 127;

// Linux has these from 5.1 to 5.11 on, and the oldest C library that we build for lacks their
// names. The numbers are the same on x86-64 and arm64.
constexpr long kPidfdSendSignal = 424;
constexpr long kPidfdOpen = 434;
constexpr long kCloseRange = 436;
constexpr unsigned kCloseRangeOnExec = 1U << 2;
// For a kernel without them.
constexpr int kInheritedDescriptorsMax = 1 << 16;
constexpr int kLookForEndMs = 10;

std::string BootId() {
  std::ifstream file("/proc/sys/kernel/random/boot_id");
  std::string id;
  std::getline(file, id);
  return id;
}

// nullopt: the process doesn't exist, or it has ended and its parent hasn't read its exit code yet
// (a zombie).
std::optional<int64_t> StartTicksOf(int pid) {
  std::ifstream file(Cat("/proc/", std::to_string(pid), "/stat"));
  std::string line;
  std::getline(file, line);
  // The program's name is in parentheses and can contain any character.
  const size_t name_end = line.rfind(')');
  if (name_end == line.npos) return std::nullopt;
  std::istringstream words(line.substr(name_end + 1));
  std::string word;
  words >> word;  // field 3, the state
  if (word == "Z" || word == "X") return std::nullopt;
  constexpr int kStartTimeField = 22;  // proc(5)
  for (int field = 3; field < kStartTimeField; ++field) words >> word;
  return ParseInt64(word);
}

// The child's actions between fork and exec: nothing that allocates or locks.
struct ChildPlan {
  const char* program;
  char* const* arguments;
  char* const* environment;
  const char* directory;
  int log;  // -1: none
  int input;
  int keep;
  int report;  // gets the errno if the program can't be run
  pid_t parent;
  bool end_with_parent;
};

[[noreturn]] void RunChild(const ChildPlan& plan) {
  if (plan.end_with_parent) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != plan.parent) _exit(kExecFailed);  // the parent ended before prctl
  }
  setsid();
  signal(SIGPIPE, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  dup2(plan.input, STDIN_FILENO);
  if (plan.log >= 0) {
    dup2(plan.log, STDOUT_FILENO);
    dup2(plan.log, STDERR_FILENO);
  }
  // Closes descriptors that this process has inherited: the child must not get them.
  if (syscall(kCloseRange, STDERR_FILENO + 1, UINT_MAX, kCloseRangeOnExec) != 0) {
    for (int fd = STDERR_FILENO + 1; fd < kInheritedDescriptorsMax; ++fd) {
      fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
  }
  if (plan.keep >= 0) fcntl(plan.keep, F_SETFD, 0);
  if (chdir(plan.directory) == 0) execve(plan.program, plan.arguments, plan.environment);
  const int error = errno;
  [[maybe_unused]] ssize_t written = write(plan.report, &error, sizeof(error));
  _exit(kExecFailed);
}

absl::Status SpawnFailed(const std::string& what, int error) {
  return MakeFailure(absl::StatusCode::kInternal, "START_FAILED",
                     Cat("\"", Printable(what), "\": ", std::strerror(error), "."));
}

Descriptor OpenPidfd(int pid) { return Descriptor(static_cast<int>(syscall(kPidfdOpen, pid, 0))); }

}  // namespace

std::vector<char*> PointersTo(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

ProcessId OwnProcess() {
  const int pid = getpid();
  return {pid, StartTicksOf(pid).value_or(0), BootId()};
}

absl::StatusOr<ProcessId> Spawn(const SpawnRequest& request) {
  std::vector<std::string> words = {request.program};
  words.insert(words.end(), request.arguments.begin(), request.arguments.end());
  std::vector<std::string> variables = request.environment.value_or(std::vector<std::string>());
  const std::vector<char*> arguments = PointersTo(words);
  const std::vector<char*> environment = PointersTo(variables);
  constexpr int kLogFlags = O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC;
  const Descriptor log(request.log.empty() ? -1 : open(request.log.c_str(), kLogFlags, 0600));
  if (!request.log.empty() && !log.is_open()) return SpawnFailed(request.log, errno);
  const Descriptor null(open("/dev/null", O_RDWR | O_CLOEXEC));
  int report[2];
  if (!null.is_open() || pipe2(report, O_CLOEXEC) != 0) return SpawnFailed("/dev/null", errno);
  const Descriptor report_in(report[0]);
  Descriptor report_out(report[1]);
  const ChildPlan plan{words[0].c_str(),
                       arguments.data(),
                       request.environment.has_value() ? environment.data() : environ,
                       request.directory.c_str(),
                       log.get(),
                       request.input_fd >= 0 ? request.input_fd : null.get(),
                       request.keep_fd,
                       report_out.get(),
                       getpid(),
                       request.end_with_us};
  const pid_t pid = fork();
  if (pid < 0) return SpawnFailed("fork", errno);
  if (pid == 0) RunChild(plan);
  report_out = Descriptor();
  int error = 0;
  ssize_t size = 0;
  do {
    size = read(report_in.get(), &error, sizeof(error));
  } while (size < 0 && errno == EINTR);
  if (size > 0) {
    waitpid(pid, nullptr, 0);
    return SpawnFailed(request.program, error);
  }
  // It might have ended already. Since it's a child, its pid isn't reused before TakeEnd().
  return ProcessId{static_cast<int>(pid), StartTicksOf(pid).value_or(0), BootId()};
}

std::optional<Process> Process::Open(const ProcessId& id) {
  if (id.pid <= 0) return std::nullopt;
  Descriptor fd = OpenPidfd(id.pid);
  // Checked after opening the descriptor, so both refer to the same process.
  if (StartTicksOf(id.pid) != id.start_ticks || BootId() != id.boot_id) return std::nullopt;
  return Process(id, std::move(fd));
}

bool Process::WaitForEnd(Duration timeout) const {
  const MonotonicTime deadline = SystemClock().Now() + timeout;
  while (true) {
    const Duration left = std::max(deadline - SystemClock().Now(), Duration(0));
    if (!fd_.is_open()) {
      if (StartTicksOf(id_.pid) != id_.start_ticks) return true;
      if (left == Duration(0)) return false;
      poll(nullptr, 0, kLookForEndMs);
      continue;
    }
    pollfd wait{fd_.get(), POLLIN, 0};
    const int ready = poll(&wait, 1, static_cast<int>(left / std::chrono::milliseconds(1)));
    if (ready >= 0 || errno != EINTR) return ready > 0;
  }
}

void Process::Signal(int number) const {
  if (fd_.is_open()) {
    syscall(kPidfdSendSignal, fd_.get(), number, nullptr, 0);
  } else if (!HasEnded()) {
    kill(id_.pid, number);
  }
}

std::vector<int> EndAll(const std::vector<Process>& processes, Duration grace) {
  auto wait = [&processes](Duration timeout) {
    const MonotonicTime deadline = SystemClock().Now() + timeout;
    for (const Process& process : processes) {
      process.WaitForEnd(deadline - SystemClock().Now());
    }
  };
  for (const Process& process : processes) process.Signal(SIGTERM);
  wait(grace);
  std::vector<int> killed;
  for (const Process& process : processes) {
    if (process.HasEnded()) continue;
    process.Signal(SIGKILL);
    killed.push_back(process.id().pid);
  }
  if (!killed.empty()) wait(kKillGrace);
  return killed;
}

std::string TakeEnd(const ProcessId& child) {
  int status = 0;
  if (child.pid <= 0 || waitpid(child.pid, &status, WNOHANG) != child.pid) return "";
  if (WIFEXITED(status)) return Cat("exited with code ", std::to_string(WEXITSTATUS(status)));
  return Cat("was killed by signal ", std::to_string(WTERMSIG(status)));
}

std::vector<std::string> TailOf(const std::string& path, size_t lines_max) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  if (!file) return {};
  const std::streamoff size = file.tellg();
  const std::streamoff from = std::max<std::streamoff>(size - std::streamoff{kTailBytes}, 0);
  file.seekg(from);
  std::string bytes(static_cast<size_t>(size - from), '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<size_t>(std::max<std::streamsize>(file.gcount(), 0)));
  while (!bytes.empty() && bytes.back() == '\n') bytes.pop_back();
  if (bytes.empty()) return {};
  std::vector<std::string> lines = Split(bytes, '\n');
  if (from > 0 && lines.size() > 1) lines.erase(lines.begin());  // perhaps incomplete
  if (lines.size() > lines_max) {
    lines.erase(lines.begin(), lines.end() - static_cast<std::ptrdiff_t>(lines_max));
  }
  return lines;
}

}  // namespace catamaran::cli
