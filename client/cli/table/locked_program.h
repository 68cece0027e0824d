// The command of `table lock`: its environment, its start, its signals and its end.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "client/cli/table/guard.h"

namespace catamaran::cli {

// The command has this process's terminal, process group and inherited descriptors, so it runs as
// it would without the lock. There is one in a process, since it handles signals. It's used by the
// main thread, except Wake().
class LockedProgram {
 public:
  struct Options {
    std::vector<std::string> words;
    std::string table;
    std::string key;
    // Processes that outlive the first one get this time before SIGTERM, and again before SIGKILL.
    Duration grace{0};
  };
  struct End {
    int exit_code = 0;  // of the first process. As a shell has it: 128 + N after the signal N
    bool is_by_guard = false;
    std::vector<std::string> stopped;  // the names of processes that have outlived their grace
    bool were_killed = false;          // SIGTERM wasn't enough for those
  };

  // Does all that can be done without the lock. Call it before connecting. PROGRAM_NOT_FOUND.
  static absl::StatusOr<std::unique_ptr<LockedProgram>> Prepare(Options options);

  // Until Finish(), signals to this process go to the command instead.
  absl::Status Start(int64_t token, MonotonicTime kill_at);
  // Its processes are killed then, whatever becomes of this one.
  void KillAt(MonotonicTime deadline) { guard_->KillAt(deadline); }
  void Terminate() const;  // all its processes, as Kill()
  void Kill() const { guard_->processes().Kill(); }
  // Returns at `until`, after Wake(), at the command's end, or earlier. Passes signals on.
  void Wait(MonotonicTime until) const;
  static void Wake();
  // False once all its processes have ended. Stops those whose grace is over.
  bool Advance();
  End Finish();
  // If Ctrl-C has ended the command, ends this process by that signal, too. A shell ends its loop
  // or script only then.
  void FollowInterrupt() const;

 private:
  std::vector<Descendants::Process> Running() const;
  void PassOn(int signal) const;

  Options options_;
  std::unique_ptr<Guard> guard_;
  // The command's process waits here for its token. It sends an errno, or closes it by starting.
  Descriptor start_;
  std::optional<End> end_;  // from the end of the first process on
  MonotonicTime grace_ends_;
};

}  // namespace catamaran::cli
