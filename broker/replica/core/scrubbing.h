// A range of a replica's log that is being verified, and the state of its repair.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/buffer.h"
#include "base/clock.h"
#include "base/ids.h"
#include "storage/log/partition_log.h"

namespace catamaran::broker {

// Bytes that one step reads and verifies before other work gets a turn.
inline constexpr size_t kScrubStepBytes = 1 << 20;
// Bytes requested from another replica at a time. A larger batch is sent alone.
inline constexpr size_t kRepairBytes = 256 << 10;
// The interval and the number of repair requests. After the last one, the damage stays until the
// next round of the scrub, or until a read hits it.
inline constexpr Duration kRepairAgainAfter = std::chrono::seconds(1);
inline constexpr int kRepairAttemptsMax = 10;

// After a replica couldn't be verified for a move.
inline constexpr Duration kVerifyAgainAfter = std::chrono::seconds(30);

struct Scrubbing {
  Offset begin{0};
  Offset from{0};  // everything in [begin, from) is intact. Invariant: begin <= from
  Offset to{0};
  uint32_t digest = 0;                         // of [begin, from)
  std::optional<uint32_t> expected;            // what the leader has in [begin, to)
  bool urgent = false;                         // a reader waits: continue without pauses
  bool for_move = false;                       // see metadata::AwaitsVerification
  std::optional<storage::ScrubResult> damage;  // at `from`, or before it on the way there
  uint64_t request = 0;                        // the outstanding RepairRequest; 0: none
  MonotonicTime ask_again;
  int attempts = 0;             // since the last successful repair
  std::vector<Buffer> batches;  // received, not written yet
};

// Damage that no other replica could repair: from the start of the batch to where it was found.
struct LostPlace {
  Offset from{-1};
  Offset to{-1};
};

// Why a partition's readers get an error that no retry ends.
struct Unreadable {
  std::optional<storage::DamagedRange> range;  // none: the log can't be opened, or has failed
  absl::Status cause;                          // without a range
  bool operator==(const Unreadable&) const = default;
};

}  // namespace catamaran::broker
