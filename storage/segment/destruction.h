// The only way in which bytes of a segment leave the disk. Whoever calls it must know a cause. In
// doubt there is none, and the bytes are kept: in `aside` (aside.h), or as a torn end
// (log/torn_ends.h). A repair only overwrites bytes that are no intact batch of the log.
//
// The simulated disks fail a run in which a segment shrinks or vanishes in any other way, and the
// storage simulation also checks that the cause is true. All functions are blocking.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/file_system.h"

namespace catamaran::storage {

struct SegmentFiles;

// Why nobody needs these bytes any more.
enum class Cause : uint8_t {
  kDeleted,     // they are below the log start: retention or a person has deleted their records
  kUnassigned,  // their topic was purged, or the replica has moved to another broker
  kCompacted,   // a compaction has committed a segment in their place
  kUnfinished,  // they never joined a log: of a failed write, or an unfinished compaction or copy
  // The leader has other batches there, or none. They are above what this broker knows to be
  // committed, or an unclean election has given them up.
  kReplaced,
  kElsewhere,  // the leader's log or the bucket has their committed records
  kKeptAside,  // this disk has a durable copy of them
  kNoBatch,    // they are zeros, or the remains of batches that a repair has brought back
  kTorn,       // they are a torn end that can't be kept, or needn't be (log/torn_ends.h)
};

// Removes a file, which needn't exist. Not synced.
absl::Status Destroy(FileSystem& fs, const std::string& path, Cause cause);
// Truncates a file. Not synced.
absl::Status Destroy(File& file, uint64_t from, Cause cause);
// The cause of the Destroy() that this thread is running, for a file system that watches it.
std::optional<Cause> RunningDestruction();

// Removes a segment with its indexes. Not synced.
absl::Status DestroySegment(SegmentFiles& files, Cause cause);
// Removes only the files that can be rebuilt from the segment. Not synced.
absl::Status RemoveIndexes(const SegmentFiles& files);

// Removes a partition's directory that no log has open, and syncs that. OK if it doesn't exist.
absl::Status DestroyLogDirectory(FileSystem& fs, const std::string& directory, Cause cause);
// Its two steps, not synced. The first one leaves the file `topic-id`, so that the remains after a
// crash can still be identified. It's NotFound if there is no such directory.
absl::Status EmptyLogDirectory(FileSystem& fs, const std::string& directory, Cause cause);
absl::Status RemoveEmptiedDirectory(FileSystem& fs, const std::string& directory);

}  // namespace catamaran::storage
