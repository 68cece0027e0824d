#include "client/cli/record/record_program.h"

#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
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

// Unlike a pipe, a file blocks nobody if it isn't read, and is whole even if this process is
// killed.
absl::StatusOr<Descriptor> FileInMemory(std::string_view content) {
  Descriptor file(memfd_create("record", MFD_CLOEXEC));
  bool ok = file.is_open();
  for (size_t done = 0; ok && done < content.size();) {
    const ssize_t written =
        pwrite(file.get(), content.data() + done, content.size() - done, static_cast<off_t>(done));
    ok = written >= 0 || errno == EINTR;
    if (written > 0) done += static_cast<size_t>(written);
  }
  if (ok) return file;
  return MakeFailure(absl::StatusCode::kInternal, "START_FAILED",
                     Cat("The command's input can't be created: ", std::strerror(errno), "."));
}

// Doesn't reap the child, so its pid stays that of its group. False: it was killed.
bool EndsInTime(const ProcessId& child, Duration timeout, const std::function<void()>& on_tick) {
  const KillGroupAtExit kill_at_exit(child.pid);
  const MonotonicTime deadline = SystemClock().Now() + timeout;
  const std::optional<Process> process = Process::Open(child);
  for (Duration left = timeout; left > Duration(0); left = deadline - SystemClock().Now()) {
    siginfo_t end{};
    const int result =
        waitid(P_PID, static_cast<id_t>(child.pid), &end, WEXITED | WNOHANG | WNOWAIT);
    if (result != 0 || end.si_pid != 0) return true;
    on_tick();
    if (process.has_value()) {
      process->WaitForEnd(std::min(left, kTick));
    } else {  // no descriptor was left for it
      poll(nullptr, 0, static_cast<int>(kTick / std::chrono::milliseconds(1)));
    }
  }
  kill(-child.pid, SIGKILL);
  return false;
}

}  // namespace

absl::StatusOr<RecordProgram> RecordProgram::Find(std::string queue,
                                                  std::vector<std::string> words) {
  RecordProgram program;
  CATAMARAN_ASSIGN_OR_RETURN(program.path_, FindProgram(words.front(), "No record was received."));
  program.queue_ = std::move(queue);
  program.arguments_.assign(words.begin() + 1, words.end());
  signal(SIGCHLD, SIG_DFL);  // if our parent ignores it, exit codes would be lost
  return program;
}

std::vector<std::string> RecordProgram::EnvironmentFor(const client::QueueRecord& record) const {
  std::map<std::string, std::optional<std::string>, std::less<>> ours = {
      {"CATAMARAN_QUEUE", queue_},
      {"CATAMARAN_TOPIC", std::string(record.topic)},
      {"CATAMARAN_PARTITION", Cat(record.partition.value())},
      {"CATAMARAN_OFFSET", Cat(record.offset.value())},
      {"CATAMARAN_DELIVERY_COUNT", Cat(record.delivery_count)},
      {"CATAMARAN_KEY", std::nullopt}};
  if (const auto& key = record.key; key.has_value() && key->size() <= kKeyBytesMax) {
    if (key->find('\0') == key->npos && IsUtf8(*key)) ours["CATAMARAN_KEY"] = *key;
  }
  std::vector<std::string> environment;
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view variable = *each;
    if (!ours.contains(variable.substr(0, variable.find('=')))) environment.emplace_back(variable);
  }
  for (const auto& [name, value] : ours) {
    if (value.has_value()) environment.push_back(Cat(name, "=", *value));
  }
  return environment;
}

absl::StatusOr<RecordProgram::End> RecordProgram::Run(const client::QueueRecord& record,
                                                      Duration timeout,
                                                      const std::function<void()>& on_tick) const {
  CATAMARAN_ASSIGN_OR_RETURN(Descriptor input, FileInMemory(record.value.value_or("")));
  CATAMARAN_ASSIGN_OR_RETURN(const ProcessId child, Spawn({.program = path_,
                                                           .arguments = arguments_,
                                                           .directory = ".",
                                                           .input_fd = input.get(),
                                                           .environment = EnvironmentFor(record)}));
  input = Descriptor();
  const bool in_time = EndsInTime(child, timeout, on_tick);
  int status = 0;
  while (waitpid(child.pid, &status, 0) < 0) {
    if (errno != EINTR) return End{std::nullopt, "The command's exit code was lost."};
  }
  if (WIFEXITED(status)) {
    return End{WEXITSTATUS(status), Cat("The command exited with code ", WEXITSTATUS(status), ".")};
  }
  return End{std::nullopt,
             in_time ? Cat("The command was killed by signal ", WTERMSIG(status), ".")
                     : Cat("The command was killed after ", FormatDuration(timeout), ".")};
}

}  // namespace catamaran::cli
