// Searches in a manifest, for offsets in [start, limit). `done` can run at once.
#pragma once

#include "broker/tier/cursor.h"

namespace catamaran::broker::tier {

using Found = std::optional<storage::OffsetAndTimestamp>;

// The first record with at least this timestamp.
void FindTime(TierContext* context, std::shared_ptr<Cursor> cursor, TimestampMs time, Offset start,
              Offset limit, Result<Found> done);
// Where the first epoch after `epoch` begins, and the epoch before that.
void FindEpochEnd(std::shared_ptr<Cursor> cursor, LeaderEpoch epoch, Offset start, Offset limit,
                  Result<Found> done);

}  // namespace catamaran::broker::tier
