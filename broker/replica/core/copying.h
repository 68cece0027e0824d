// The two ends of a follower's session (broker/replica/core/peer_messages.h), as a ReplicaCore
// keeps them.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "broker/replica/core/agreement.h"
#include "broker/replica/core/commands.h"
#include "broker/replica/core/peer_messages.h"
#include "broker/replica/core/replica_limits.h"

namespace catamaran::broker {

// The leader's state of one follower's session.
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
  };
  std::vector<Sent> sent;  // what isn't acknowledged
  // The shortest time that an acknowledgement took: a network round trip and a write.
  Duration round_trip = Duration::max();
  std::shared_ptr<ReadBudget> budget;
  int64_t catch_up_window = kCatchUpWindowBytes;         // for `in_flight`, while it isn't in sync
  int64_t behind = std::numeric_limits<int64_t>::max();  // unsent records at the last send
  Offset begin{0};                                       // where the session began
  // The values last sent to the follower, and when.
  Offset high_watermark{-1};
  Offset log_start{-1};
  Offset sync_before{-1};
  MonotonicTime told;
};

// The phases of a follower's session:
//
//   waiting --asked the leader--> asked --answered--> cutting --cut--> copying
//      ^                                               cut, and lacks producers--> learning--^
//      `---- refused, connection or session lost, damage, another epoch
enum class FollowPhase : uint8_t { kWaiting, kAsked, kCutting, kLearning, kCopying };

struct Following {
  FollowPhase phase = FollowPhase::kWaiting;
  uint64_t session = 0;
  MonotonicTime again;                    // when to ask, in kWaiting
  Agreement agreement;                    // in kCutting
  bool begins_anew = false;               // it asks again once its log is empty
  ProducerId learned_to = kNoProducerId;  // in kLearning
  bool learned = false;                   // has all producers; they must be made durable
  std::vector<CopiedBatches> copies;      // arrived and not staged
  Offset high_watermark{0};               // the leader's
  Offset log_start{0};
  Offset sync_before{0};
  Offset told_end{-1};  // the last position sent to the leader
  Offset told_synced{-1};
  Offset told_log_start{-1};
};

}  // namespace catamaran::broker
