// What the metadata knows of the bucket, and the commands that change it (broker/tier/README.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/log_mark.h"
#include "metadata/image/shared_value.h"

namespace catamaran::metadata {

// The offsets that one leader has uploaded and committed. Its objects' names have `history` and
// `epoch` (broker/tier/format.h), and no other leader's do, also not in a copy of the cluster.
struct TierRun {
  uint32_t history = 0;
  LeaderEpoch epoch{0};
  Offset from{0};
  Offset to{0};
  bool operator==(const TierRun&) const = default;
};
inline constexpr size_t kTierRunsMax = 16;

// No readable record below `end` has a later timestamp than `latest`, so a look-up of a later time
// needs no bucket. The default says nothing.
struct TimeBound {
  Offset end{0};
  TimestampMs latest{0};
  bool operator==(const TimeBound&) const = default;
};

// A partition's records in the bucket. While it exists, only its changes delete records.
// Invariant: start <= released <= end(). `start` and `released` never fall.
struct TierState {
  Offset end() const { return uploaded.end; }
  bool is_empty() const { return start == end(); }
  bool is_damaged() const { return std::max(damaged_from, start) < damaged_to; }

  int64_t revision = 0;  // rises with each change, for compare-and-set
  // False until the leader knows how far replicas had deleted before. It uploads nothing till then.
  bool has_begun = false;
  Offset origin{0};      // the start when it began. Earlier objects belong to another history
  Offset start{0};       // the partition's log start offset
  Offset released{0};    // the disks can delete the records below it
  LogMark uploaded;      // its epoch can be unknown
  std::string manifest;  // where its head is (broker/tier/format.h). Invariant: empty if is_empty()
  int64_t bytes = 0;     // of the batches. After a deletion, it can be too high for a moment
  // A confirmed time after all uploads that had none. kNoTimestamp: there was none since.
  TimestampMs dated_at{0};
  // The last audit, and the bounds then. The next one deletes what was already useless then.
  TimestampMs audited_at = kNoTimestamp;
  Offset audited_start{0};
  Offset audited_end{0};
  // Offsets that the bucket has lost. There can be more of them.
  Offset damaged_from{0};
  Offset damaged_to{0};
  // The latest ones, in the order of their offsets. Invariant: none ends after end().
  std::vector<TierRun> runs;
  TimeBound released_times;  // as the last release has found them
  bool operator==(const TierState&) const = default;
};
using TierRef = SharedValue<TierState>;

inline constexpr size_t kTierManifestBytesMax = 256;
inline constexpr size_t kCatalogsMax = 4'096;
inline constexpr size_t kAbandonedCatalogsMax = 1'024;

// The cluster's use of its bucket.
struct BucketState {
  int64_t revision = 0;            // as in TierState
  uint64_t marker = 0;             // names an object that only the right bucket has
  std::vector<uint64_t> catalogs;  // that this cluster might have stored, the oldest first
  bool is_contested = false;       // the bucket had another catalog, and nobody has confirmed since
  // Catalogs of another history, against which a person has confirmed this one. The oldest first.
  std::vector<uint64_t> abandoned;
  bool operator==(const BucketState&) const = default;
};
using BucketRef = SharedValue<BucketState>;

// A leader replaces its partition's TierState. kUnknownPartition, kFencedEpoch, kVersionMismatch,
// kInvalidArgument.
struct UpdateTierCommand {
  TopicPartitionId partition;
  LeaderEpoch leader_epoch{0};
  int64_t revision = 0;            // of the state that it replaces. 0: there is none
  std::optional<TierState> state;  // nullopt removes an empty one
};

// The first one enables tiering. kVersionMismatch, kInvalidArgument.
struct UpdateBucketCommand {
  BucketState state;  // with the revision of the one that it replaces
};

struct TierAnswer {
  int64_t revision = 0;
};

}  // namespace catamaran::metadata
