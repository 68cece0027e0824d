// What a log's runs of batches say about each other. Pure functions; `runs` is in the order of the
// files. Proven runs are never refused here: with their seals, recovery judges them as any others.
#pragma once

#include <span>

#include "migrate/segment_plan.h"
#include "storage/log/epoch_history.h"

namespace catamaran::migrate {

// Refuses the unproven runs that a more credible neighbor contradicts: offsets must rise, and
// epochs must not fall. In doubt, a log that `has_replicas` leaves the batches to those.
void RefuseOutvoted(std::span<BatchRun* const> runs, bool has_replicas);

// Gives each run the `synced_end` that its seals will tell. By that, recovery tells damage from a
// torn end. The log is known to have been durable below `synced`.
void SpreadSyncedEnd(std::span<BatchRun* const> runs, Offset synced);

// Continues the `epochs` of the log up to `end`, as far as the runs leave no doubt about any batch.
// Such epochs would refute an unproven run of a later epoch behind that place, so it clears them
// then.
void ContinueEpochs(std::span<BatchRun* const> runs, Offset end, storage::EpochHistory* epochs);

}  // namespace catamaran::migrate
