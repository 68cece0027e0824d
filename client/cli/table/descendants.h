// The processes that a command has started, as /proc shows them. Linux only.
#pragma once

#include <array>
#include <span>

#include "absl/functional/function_ref.h"

namespace catamaran::cli {

// The command shares its caller's session and process group, so neither tells its processes from
// others. Their ancestor does: it's a subreaper, so it adopts the orphans among them. A daemon,
// which has left the session, isn't one of them.
//
// It neither allocates nor locks, so it works after fork().
struct Descendants {
  struct Process {
    int pid = 0;
    int parent = 0;
    int group = 0;
    bool has_ended = false;          // its first thread has, and its parent hasn't reaped it
    std::array<char, 16> name = {};  // ends with a null byte
  };

  // False: /proc is missing, or that of another namespace of pids.
  static bool CanBeSeen();
  // It can miss one that is started meanwhile.
  void ForEach(absl::FunctionRef<void(const Process&)> visit) const;
  // Sends SIGKILL until none is left. Gives up on those that this user can't kill.
  void Kill() const;

  int ancestor = 0;
  int session = 0;
  int first = 0;  // the command itself, which counts also with a session of its own
  std::span<const int> others = {};  // children of the ancestor that aren't the command's
};

}  // namespace catamaran::cli
