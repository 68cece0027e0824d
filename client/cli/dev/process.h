// Starts other processes, finds them again later, stops them and waits for them. Linux only
// (pidfd).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "client/cli/doctor/local_ports.h"

namespace catamaran::cli {

// Identifies a process, also after its pid was reused. A saved ProcessId refers to the same process
// permanently, or to none.
struct ProcessId {
  int pid = 0;  // 0: none
  // When it was started, in clock ticks since the machine's boot, and the id of that boot.
  int64_t start_ticks = 0;
  std::string boot_id;

  bool operator==(const ProcessId&) const = default;
};
ProcessId OwnProcess();

struct SpawnRequest {
  std::string program;                 // a path
  std::vector<std::string> arguments;  // without the program's name
  std::string directory;               // to run in
  std::string log;                     // a new file for standard output and error; empty: ours
  int keep_fd = -1;                    // the one descriptor that it inherits; -1: none
  bool end_with_us = true;             // it is killed when this process ends for any reason
  int input_fd = -1;                   // its standard input; -1: an empty one
  std::optional<std::vector<std::string>> environment;  // "NAME=VALUE"; absent: ours
};
// Starts a process in its own session, so that Ctrl-C in a terminal doesn't reach it. Call it only
// from a thread that lives as long as the child should, because end_with_us depends on that thread.
absl::StatusOr<ProcessId> Spawn(const SpawnRequest& request);

// As execve() takes its arguments. They point into `words`.
std::vector<char*> PointersTo(std::vector<std::string>& words);

// A process that is running, or has ended since Open. Never refers to another process. Before
// Linux 5.3 there is a race: a pid could be reused between a look at its start time and a signal.
class Process {
 public:
  // nullopt: it has ended.
  static std::optional<Process> Open(const ProcessId& id);

  const ProcessId& id() const { return id_; }
  bool HasEnded() const { return WaitForEnd(Duration(0)); }
  // Waits up to `timeout` for its end, also if signals arrive. Returns whether it has ended.
  bool WaitForEnd(Duration timeout) const;
  void Signal(int number) const;

 private:
  Process(ProcessId id, Descriptor fd) : id_(std::move(id)), fd_(std::move(fd)) {}

  ProcessId id_;
  Descriptor fd_;  // a pidfd, if the kernel has them
};

// Sends SIGTERM to all, and kills those that haven't ended after `grace`. Returns the pids of the
// killed ones.
std::vector<int> EndAll(const std::vector<Process>& processes, Duration grace);

// Reaps a child process, and returns how it ended: "exited with code 4", "was killed by signal 9".
// Empty: it is still running, or isn't a child of this process.
std::string TakeEnd(const ProcessId& child);

// The last lines of a file, at most `lines_max`; empty when it can't be read.
std::vector<std::string> TailOf(const std::string& path, size_t lines_max);

}  // namespace catamaran::cli
