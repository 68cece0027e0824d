// Internal parts of the scrub, which verifies stored batches by their checksums and bindings,
// repairs damaged ones from another replica, and compares two logs by their bindings alone.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "base/ids.h"
#include "storage/log/partition_log.h"
#include "storage/log/replaced_batches.h"
#include "storage/segment/binding.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// Part of one segment. Created by the shard, and run by a maintenance job.
struct ScrubWork {
  TopicPartitionId partition;
  std::shared_ptr<SegmentFiles> files;
  uint64_t segment_bytes = 0;
  uint64_t segment_batches = 0;
  Offset segment_end{0};
  // To verify: the batches in [from, to), until `bytes_max` are read.
  bool use_segment_index = false;  // of a finished segment: `begin` isn't known yet
  IndexEntry begin;
  int64_t index_interval = 0;
  Offset from{0};
  Offset to{0};
  size_t bytes_max = 0;
  ReplacedBatches replaced;
  bool skips = false;   // damage before `from`
  ScrubResult result;   // for a repair: the damaged place
  IndexEntry verified;  // the last batch that was intact
  // For a repair: whole batches, the first of which replaces the damaged one.
  std::vector<Buffer> batches;
  bool must_be_proven = false;  // see PartitionLog::RepairFrom()
  bool has_originals = false;   // no compaction has changed the batches from the damaged one on

  bool mends() const { return !batches.empty(); }
  absl::Status Run();

 private:
  absl::Status Verify();
  absl::Status VerifyFrom(const IndexEntry& at);
  // The first batch after the damage of `result` that is bound to its place, or the segment's end.
  absl::StatusOr<IndexEntry> FindIntact() const;
  Offset FindFollowing() const;
  // Moves `at` forward to the batch that contains `offset`, or to a damaged one before it.
  void WalkTo(Offset offset, IndexEntry* at) const;
  // Writes `batches`. kCorruptLog: they don't fit, since the two logs differ in more than damaged
  // bytes.
  absl::Status Mend();
  // Whether the entry's batch would be overwritten by one in [position, end).
  bool BeginsWithin(const std::optional<BindEntry>& entry, uint64_t position, uint64_t end) const;
  absl::Status Sync();
  absl::Status DropIndex();
  absl::Status CreateMissingFiles();
  // kCorruptLog if a file that has just been read has no name: it's gone once it's closed.
  absl::Status CheckNames() const;
};

// A segment's bindings.
struct BoundSegment {
  std::shared_ptr<SegmentFiles> files;
  uint64_t batches = 0;
};
// CRC-32C over the bindings of all batches that begin in [from, to), as ScrubResult::digest.
// Blocking.
absl::StatusOr<uint32_t> DigestOf(const std::vector<BoundSegment>& segments, Offset from,
                                  Offset to);

}  // namespace catamaran::storage
