// The command of `table lock`: its environment, its process group and its signals.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "client/cli/table/guard.h"

namespace catamaran::cli {

// There is one in a process, since it handles signals. It's used by the main thread, except Wake().
class LockedProgram {
 public:
  struct End {
    int exit_code = 0;  // as a shell has it: 128 + N after the signal N
    bool is_by_guard = false;
  };

  // Does all that can be done without the lock. Call it before connecting. PROGRAM_NOT_FOUND.
  static absl::StatusOr<std::unique_ptr<LockedProgram>> Prepare(std::vector<std::string> words);

  // Until Finish(), signals to this process go to the program's group instead.
  absl::Status Start(const std::string& table, const std::string& key, int64_t token,
                     MonotonicTime kill_at);
  // Its session is killed then, whatever becomes of this process.
  void KillAt(MonotonicTime deadline) { guard_->KillAt(pid_, deadline); }
  void Signal(int number) const;  // its group, or with SIGKILL its session
  // Returns at `until`, after Wake(), at the program's end, or earlier. Passes signals on.
  void Wait(MonotonicTime until) const;
  static void Wake();
  bool HasEnded() const;
  // Kills what is left of its session.
  End Finish();

 private:
  std::string path_;
  std::vector<std::string> arguments_;
  std::unique_ptr<Guard> guard_;
  int pid_ = 0;  // also of its group and session; it isn't reaped before Finish()
};

}  // namespace catamaran::cli
