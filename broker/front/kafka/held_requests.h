// The memory of one shard's requests that haven't begun.
//
// When these requests have used it up, those of some size aren't read further, except the oldest,
// so that one of them always ends. Clients that hold memory and send nothing are then closed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

namespace catamaran::broker::kafka {

class Session;
class SessionHome;

// A part of `home`, on its shard.
class HeldRequests {
 public:
  // Small requests are read past `bytes_max`. But at twice as much plus two of the largest, the
  // connection that has held memory for longest is closed.
  HeldRequests(SessionHome* home, size_t bytes_max) : home_(*home), bytes_max_(bytes_max) {}

  void Hold(Session* session, size_t bytes);  // from now on; can disconnect any session
  // True: the session must stop reading until ResumeReading(). Call it after Hold.
  bool Pauses(Session* session);

 private:
  struct Held {
    Session* session = nullptr;
    size_t bytes = 0;
    std::optional<size_t> checked_bytes = {};  // at the last look for stalled clients
  };

  void ResumePaused();
  void CloseStalledLater();
  void CloseStalled();

  SessionHome& home_;
  const size_t bytes_max_;
  std::map<Session*, uint64_t> held_since_;
  std::map<uint64_t, Held> held_;  // oldest first
  std::set<uint64_t> paused_;      // of held_; never its first
  size_t bytes_ = 0;               // Invariant: their sum
  bool checks_stalled_ = false;    // a timer is set
  uint64_t last_held_ = 0;
};

}  // namespace catamaran::broker::kafka
