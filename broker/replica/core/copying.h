// A follower's session (peer_messages.h), as its leader keeps it.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "broker/replica/core/commands.h"
#include "broker/replica/core/move_window.h"
#include "broker/replica/core/replica_limits.h"

namespace catamaran::broker {

struct Copying {
  BrokerId to = kNoBroker;
  uint64_t session = 0;
  bool started = false;      // the follower has truncated its log and waits for batches
  bool begins_anew = false;  // the follower was told to discard its whole log
  bool reading = false;      // a read from disk is in flight
  Offset next{0};            // the first offset that wasn't sent
  int64_t in_flight = 0;     // bytes. Invariant: sum of `sent`
  struct Sent {
    Offset end{0};
    int64_t bytes = 0;
    MonotonicTime at;
    ReadBudget::Place place;  // of a large batch
  };
  std::vector<Sent> sent;  // what isn't acknowledged
  // The shortest time that an acknowledgement took: a network round trip and a write.
  Duration round_trip = Duration::max();
  std::shared_ptr<ReadBudget> budget;
  ReadBudget::Place place;  // in the budget's line, while the next batch is a large one
  int64_t catch_up_window = kCatchUpWindowBytes;         // for `in_flight`, while it isn't in sync
  MoveWindow move_window;                                // in its place, if that is more
  int64_t behind = std::numeric_limits<int64_t>::max();  // unsent records at the last send
  Offset begin{0};                                       // where the session began
  // The values last sent to the follower, and when.
  Offset high_watermark{-1};
  Offset log_start{-1};
  Offset sync_before{-1};
  MonotonicTime told;
};

}  // namespace catamaran::broker
