// A second process that kills a command's processes if this one can't. Linux only.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "client/cli/doctor/local_ports.h"

namespace catamaran::cli {

// Sends SIGKILL to all process groups of a session: `timeout` and shells with job control make
// groups of their own. Works after fork().
void KillSession(int session);

// The guard kills a session at a deadline, or when this process ends. A thread couldn't do that
// after SIGSTOP or SIGKILL, and the parent-death signal reaches no grandchild. One thread.
class Guard {
 public:
  // Call it before there are connections, of which the guard would keep copies.
  static absl::StatusOr<std::unique_ptr<Guard>> Start();
  ~Guard() { Dismiss(); }
  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;

  // Replaces the last order. Never blocks, and works after fork(). Don't reap the session's
  // leader before Dismiss(), or its number could become that of another session.
  void KillAt(int session, MonotonicTime deadline);
  // Ends the guard. True: it has killed the session.
  bool Dismiss();

 private:
  Guard(int pid, Descriptor orders) : pid_(pid), orders_(std::move(orders)) {}

  int pid_;  // 0: dismissed
  Descriptor orders_;
};

}  // namespace catamaran::cli
