// What a leader can commit, and what it can delete. Pure. ../README.md has the invariants.
#pragma once

#include <set>

#include "broker/replica/core/tier_messages.h"
#include "broker/tier/format.h"
#include "broker/tier/status.h"

namespace catamaran::broker::tier {

using metadata::TierState;

// kNoLeaderEpoch: the log doesn't have the record before `end`.
LeaderEpoch EpochBefore(const LedLog& log, Offset end);
// A start past the end moves the end, too.
void MoveStart(const LedLog& log, Offset start, TierState* state);
// The log's state with all changes that need no bucket.
TierState Settled(const LedLog& log, bool is_contested);

struct Upload {
  std::string after;  // the manifest that it continues
  Row leaf;
  Row head;
  bool is_dated = true;
};
// False: it no longer fits, and its object is an orphan.
bool AddUpload(const Upload& upload, TierState* state);

struct Rebuilt {
  std::vector<storage::DamagedRange> lost;
  std::set<Offset> suspects;          // one in each lost piece
  std::vector<StoredHistory> others;  // have some of the lost offsets, without a proof
  // The new manifest, if it would differ, and no person has to choose first. It ends before the
  // first damage that the disks still have.
  bool is_new = false;
  bool gives_up = false;  // it has empty batches for `lost`, and otherwise holes
  Offset start{0};
  LogMark end;
  std::optional<Row> head;
};
// False: the disks no longer have what it leaves to them.
bool Replace(const LedLog& log, const Rebuilt& rebuilt, TierState* state);

// kIfLaterIs: only the time of its arrival is unknown, so a later leaf can decide.
enum class Expiry : uint8_t { kKept, kExpired, kIfLaterIs };
Expiry ExpiryOf(const Row& leaf, int64_t bytes_after, const LedLog& log);

// The objects that an audit deletes, unless the manifest names them.
struct Sweep {
  bool Takes(const ObjectName& object, const LedLog& log) const;

  // The bounds at the audit before, so that all these objects were already useless then.
  Offset start{0};
  Offset end{0};
  bool takes_all = false;  // tiering has ended
};

}  // namespace catamaran::broker::tier
