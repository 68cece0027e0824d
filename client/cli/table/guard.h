// A second process, which is the parent of a command, and kills its processes if this one can't.
// Linux only.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "client/cli/doctor/local_ports.h"
#include "client/cli/table/descendants.h"

namespace catamaran::cli {

// The guard kills the command's processes at a deadline, or when this process ends. A thread
// couldn't do that after SIGSTOP or SIGKILL, and the parent-death signal reaches no grandchild. The
// command stays in this process's group and session, and only the guard leaves them. One thread.
class Guard {
 public:
  // Call it before there are connections, of which both new processes would keep copies. `command`
  // runs in the guard's child, with all signals blocked. It must neither allocate nor lock.
  // The guard keeps no copy of the descriptor `of_command`.
  static absl::StatusOr<std::unique_ptr<Guard>> Start(absl::FunctionRef<void()> command,
                                                      int of_command);
  ~Guard() { Dismiss(); }
  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;

  const Descendants& processes() const { return processes_; }
  // Replaces the last deadline. Never blocks.
  void KillAt(MonotonicTime deadline);
  // Of the command's first process, as a shell has it: 128 + N after the signal N. Never blocks.
  // The descriptor reports() is readable when there is one. It also notices the guard's death.
  std::optional<int> TakeExitCode();
  int reports() const { return link_.get(); }
  // Ends the guard, which kills what is left. True: its deadline had passed.
  bool Dismiss();

 private:
  Guard(int pid, Descriptor link) : pid_(pid), link_(std::move(link)) {}

  int pid_;  // 0: dismissed
  // Carries deadlines to the guard. The command's pid comes back, and later its exit code.
  Descriptor link_;
  Descendants processes_;
  std::vector<int> inherited_children_;  // of the program that this process was before exec()
};

}  // namespace catamaran::cli
