// Internal parts of the scrub, which verifies stored batches (scrub.cc), and repairs damaged ones
// from another replica (mend.cc).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/ids.h"
#include "storage/log/partition_log.h"
#include "storage/segment/segment.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

// Part of one segment. Created by the shard, and run by a maintenance job.
struct ScrubWork {
  SegmentView segment;
  // To verify: the batches in [from, to), until `bytes_max` are read.
  bool use_segment_index = false;  // of a finished segment: `begin` isn't known yet
  IndexEntry begin;
  Offset from{0};
  Offset to{0};
  size_t bytes_max = 0;
  bool begins_segment = false;  // `from` is its first offset that isn't deleted
  bool skips = false;           // damage before `from`
  Offset damaged_to{0};         // see LogDamage::TakeScrub()
  ScrubResult result;           // for a repair: the damaged place
  IndexEntry verified;          // the last batch that was intact
  // For a repair: whole batches, the first of which replaces the damaged one. It stops at `to`.
  BoundBatches batches;
  bool must_be_proven = false;  // see LogDamage::RepairFrom()
  bool has_originals = false;   // no compaction has changed the batches from the damaged one on
  LeaderEpoch epoch_before = kNoLeaderEpoch;  // of the batch before the damaged one

  bool mends() const { return !batches.empty(); }
  absl::Status Run();
  // The index's entry for `from`.
  IndexEntry FindBegin() const;

 private:
  absl::Status Verify();
  absl::Status NoteDamage(SegmentCursor& cursor);
  // kCorruptLog if the file that has just been read has no name: it's gone once it's closed.
  absl::Status CheckName() const;

  // Writes `batches` over the damage. kCorruptLog: they don't fit, since the two logs differ in
  // more than damaged bytes. Nothing has changed then.
  absl::Status Mend();
  absl::StatusOr<std::string> TakeFitting(const IndexEntry& intact) const;
  absl::Status CreateIfMissing(PooledFile& file) const;
};

}  // namespace catamaran::storage
