// Decides what becomes of a log when no other replica has given the batch that it lacks: whether it
// waits, goes on without the batch, ends there, or is copied again. Nothing else ends a damaged
// log. Pure, so that the explorer (tests/broker/replica/core) can try it in every order of events.
//
// Invariants:
// - A leader's log never ends at a batch that is known to be committed.
// - A replica that hasn't answered counts as one that has the batch. Only a clean candidate that
//   lacks it, or an operator, can overrule that.
// - What a ruling takes out of a log is kept, unless another log has it or nobody acknowledged it.
#pragma once

#include <cstdint>
#include <span>

#include "base/ids.h"

namespace catamaran::broker {

// Another replica, and what it has said about the batch.
struct Witness {
  enum class Copy : uint8_t {
    kSilent,     // it hasn't answered
    kNone,       // its log ends before the batch, or has one that a leader has replaced
    kUnproven,   // it has a batch at that offset, but nothing shows whether that is the same one
    kOffered,    // the same, and it hasn't set that batch aside yet. So it counts as silent
    kDamaged,    // it had the batch, and can't read it either
    kOtherForm,  // it has compacted or deleted records there, so its batches don't fit
  };

  Copy copy = Copy::kSilent;
  bool is_candidate = false;  // in sync or eligible, so it has had all committed records
  bool is_clean = false;      // it shows no sign of having lost any since
  bool is_excused = false;    // a move is still adding it, so a torn write doesn't wait long for it
  Offset shares{0};           // up to here, it has had this log's records
};

// The offsets that a log can't read, and what its replica knows about them.
struct DamageFacts {
  bool leads = false;  // otherwise the only witness is the leader, who speaks for all
  Offset from{0};
  Offset to{0};
  bool looks_torn = false;     // a power failure can leave this in writes that weren't synced
  bool follows_loss = false;   // the log has a batch before it that no replica has
  Offset committed{0};         // all records below it are known to be committed
  Offset acknowledged{0};      // of a leader: no record from here on can have been acknowledged
  bool has_waited = false;     // long enough for a running replica to answer
  bool accepts_loss = false;   // an unclean election has: of what only absent replicas have
  bool must_keep_log = false;  // no better one could take its place
};

struct Ruling {
  enum class Kind : uint8_t {
    kWait,       // for more answers, or for an operator
    kLost,       // the log stays as it is, and readers get an error there
    kEndLog,     // at the damage. A leader then steps down, so that the logs are compared again
    kGiveUpLog,  // a leader resigns, and the log is copied again
  };

  Kind kind = Kind::kWait;
  bool sets_aside = false;     // what the log loses might be the last copy of acknowledged records
  bool needs_consent = false;  // the leader must first verify that it has them
  bool operator==(const Ruling&) const = default;
};

Ruling RuleOn(const DamageFacts& damage, std::span<const Witness> witnesses);

}  // namespace catamaran::broker
