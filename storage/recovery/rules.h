// What recovery makes of the segments that no checkpoint vouches for: a pure function from what the
// scan has found (scan.h) to what becomes of it.
//
// Invariants: up to the first hole, the batches that stay are a log that a leader once had. A batch
// that might be intact and acknowledged is never cut without being kept: as a torn end if a power
// failure explains the break before it, and otherwise aside. Whatever is cut leaves a sign of loss.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "storage/log/history_file.h"
#include "storage/segment/sparse_index.h"

namespace catamaran::storage {

// Consecutive bytes of a segment that are of one kind.
struct Stretch {
  enum class Kind : uint8_t {
    kProven,      // batches of one epoch, by their seals
    kTorn,        // zeros, or a file that ends too early, as after a power failure
    kWrong,       // other bytes
    kRival,       // batches that look whole, but can't be shown to belong here
    kUnreadable,  // a bad sector
  };
  bool has_batches() const { return kind == Kind::kProven; }

  Kind kind = Kind::kWrong;
  Offset segment{0};  // its base offset
  IndexEntry begin;
  int64_t batches = 0;  // of damage: those that look whole
  // Only of batches:
  IndexEntry last = {};  // where the last one begins
  IndexEntry end = {};
  LeaderEpoch epoch = kNoLeaderEpoch;
  LeaderEpoch epoch_before = kNoLeaderEpoch;  // as the first one's seal says
  Offset synced_end{0};                       // all before it was durable, as any of them says
};

// What is known before the scan.
struct RecoveryFacts {
  LogMark checked;                      // where the scan begins
  const LogHistory* history = nullptr;  // null: it's lost
  Offset synced_before{0};
  Offset log_start{0};
  bool ends_there = false;    // the first break from `synced_before` on ends the log
  bool has_replicas = false;  // which sync what they acknowledge, and can judge a break
};

// The table. The *anchor* is the last batch that has the history's epoch for its offset.
// clang-format off
enum class RecoveryRule : uint8_t {
  // Batches                                                            become
  kNamed,           // have the history's epoch                         part of the log
  kUnnamed,         // there is no history, or it's outdated            part of the log
  kReplaced,        // of another epoch, before the anchor              a break
  kEarlier,         // behind the anchor, of earlier epochs than named  part of the log, with a sign
  kLater,           // behind the anchor, of later ones: they can win   set aside
  kOutvoted,        // contradict the checkpoint or a neighbor          a break; set aside if last
  kDisowned,        // the next one's seal names another predecessor    a break, the last of them
  // A break before batches
  kDamagedBreak,    // isn't torn, or was synced                        a hole
  kDoubtfulBreak,   // is torn, and replicas can judge                  a hole, with a sign
  kEndingBreak,     // is torn, and none can; or they have judged       the log's end
  kBadSectorBreak,  // can't be read, and replicas can fill it          a hole
  // The bytes behind the last batch
  kNoTail,          // there are none
  kCutTail,         // are torn or wrong                                a torn end, with a sign
  kKeptTail,        // have rivals, or a damaged batch's only copy      set aside, with a sign
  // Any other break, and a tail that can't be read                     the log doesn't open
  kRefused,
};
// clang-format on

struct RecoveryPlan {
  bool Applies(RecoveryRule rule) const { return (rules >> static_cast<int>(rule) & 1) != 0; }
  bool shows_loss() const {
    return !Applies(RecoveryRule::kNoTail) || Applies(RecoveryRule::kEarlier) ||
           Applies(RecoveryRule::kDoubtfulBreak);
  }

  std::vector<Stretch> kept;       // the log's batches. The offsets between them are holes
  Offset named_before{0};          // the history names the epochs below it
  Offset doubt_from{INT64_MAX};    // a hole from here on might be the log's end
  std::optional<Stretch> refused;  // because of this, nothing must change
  uint32_t rules = 0;              // a bit for each that applies
};

// `scan` is in the order of the files.
RecoveryPlan DecideRecovery(const RecoveryFacts& facts, std::span<const Stretch> scan);

}  // namespace catamaran::storage
