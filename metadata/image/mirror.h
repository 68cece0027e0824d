// What the metadata knows about mirrors (broker/mirror/README.md), and the commands that change it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/log_mark.h"
#include "metadata/image/config_values.h"

namespace catamaran::metadata {

inline constexpr size_t kMirrorsMax = 16;
inline constexpr size_t kMirrorBytesMax = 256 << 10;
inline constexpr size_t kSourceEpochsKept = 8;

struct Mirror {
  std::string name;                 // of the source's file
  int64_t revision = 0;             // of its last change
  std::string cluster_id;           // of the source, as Kafka's protocol spells it
  std::vector<std::string> topics;  // names and patterns
  std::vector<std::string> groups;
  int64_t bytes_per_second = 0;     // of each broker; 0: no limit
  TimestampMs from = kNoTimestamp;  // a partition's copy begins there
  bool is_paused = false;
  bool is_promoted = false;  // as a whole, so it adds no topics
  bool copies_acls = false;
  std::vector<std::string> subjects;  // names and patterns, in the source's schema registry
  // It adopts topics, but none that was promoted here after this revision. 0: it adopts none.
  int64_t adopts_since = 0;
  bool operator==(const Mirror&) const = default;
};

// Persisted, never renumber.
enum class MirrorPhase : uint8_t { kFollowing, kPromoted, kForced };

// It outlasts the promotion and the mirror.
struct TopicMirror {
  std::string mirror;  // empty: it's restored from the bucket
  std::string cluster_id;
  TopicId source_id;  // nil: the source has none
  MirrorPhase phase = MirrorPhase::kFollowing;
  TimestampMs promoted_at = kNoTimestamp;
  bool follows_deletions = false;
  ConfigValues copied;     // as the mirror has last set them here
  ConfigValues differing;  // the source's values that it hasn't set
  TimestampMs adopted_at = kNoTimestamp;
  std::string stored_name;  // of a restore: the name that the topic had

  bool is_restore() const { return mirror.empty(); }
  bool follows() const { return phase == MirrorPhase::kFollowing; }
  bool IsOf(const Mirror& one) const { return mirror == one.name && cluster_id == one.cluster_id; }
  bool operator==(const TopicMirror&) const = default;
};

// Persisted, never renumber.
enum class FeedStop : uint8_t {
  kNone,
  kDiverged,    // the source lacks records that it had
  kOvertaken,   // it has deleted records before they were copied
  kUnreadable,  // a batch is damaged, too large or too old
  kInDoubt,     // a tombstone or a marker might be gone
};

struct SourceEpoch {
  LeaderEpoch epoch{0};
  Offset start{0};
  bool operator==(const SourceEpoch&) const = default;
};

// How far a log that has records of its own has joined the source's. Persisted, never renumber.
enum class Joining : uint8_t {
  kDone,
  kComparing,  // it's adopted. `epochs` are ours, and `parted` is a bound, as the source says
  kCutting,    // its leader sets the records from `parted` on aside, and removes them
};

// What `mirror return` writes to the source.
struct ReturnState {
  int64_t producer = -1;  // the source's id for its writes. -1: it hasn't begun
  Offset end{-1};         // ours
  // Of the committed records from the promotion to `end`, as this broker has read them.
  int64_t records = 0;
  uint32_t digest = 0;
  BrokerId reader = kNoBroker;
  bool is_done = false;
  bool operator==(const ReturnState&) const = default;
};

// One partition of a mirrored topic. An offset of -1 isn't known yet.
struct FeedState {
  int64_t revision = 0;                    // of its last change, but for the next two fields
  TimestampMs complete_at = kNoTimestamp;  // the log has all that the source had then
  Offset source_end{-1};

  Offset origin{-1};  // where the copy has begun
  TimestampMs begun_at = kNoTimestamp;
  int32_t begun_leader = -1;        // the source's broker
  Offset skip_to{0};                // the origin, or the end of the last accepted loss
  std::vector<SourceEpoch> epochs;  // the latest. Each is stored before its batches
  FeedStop stop = FeedStop::kNone;
  Offset stop_from{-1};
  Offset stop_to{-1};
  bool keeps_open = false;   // the latest loss has no marker, so it aborts no transaction
  Offset trusted_before{0};  // a person has accepted the holes below it

  // The log, when the promotion ended the copy.
  Offset promoted_start{-1};
  Offset promoted_stable{-1};
  Offset promoted_end{-1};
  int32_t aborted = 0;     // its open transactions
  bool is_sealed = false;  // from then on, clients write

  Joining joining = Joining::kDone;
  // Past this offset, no batch from before this epoch of ours is the source's.
  LogMark parted;
  Offset cut_to{-1};  // what a rewind keeps of a log that has diverged

  std::string manifest;      // of a restore, as in TierState. It ends at `source_end`
  bool is_restored = false;  // the log has all of it

  ReturnState returned;

  bool can_rewind() const { return stop == FeedStop::kDiverged && cut_to >= Offset(0); }
  bool can_skip() const { return stop >= FeedStop::kOvertaken && stop_to > stop_from; }
  bool operator==(const FeedState&) const = default;
};

// `state` has the revision of the state that it replaces, or 0. kVersionMismatch, kTopicInUse,
// kLimitExceeded, kUnsupportedVersion.
struct UpdateMirrorCommand {
  Mirror state;
  bool removes = false;
};

// Creates a topic that follows, changes it, or adopts it.
struct MirrorTopicCommand {
  std::string name;
  MetadataRevision version{0};  // of the topic; 0: it's new
  int32_t partition_count = 0;  // at least
  TopicMirror state;
  ConfigValues set;
  std::vector<FeedState> feeds;  // by index, of a topic that is restored or adopted
};

// An outdated change is left out, so the sender reads the result from the image.
struct UpdateFeedsCommand {
  struct Change {
    TopicPartitionId partition;
    std::optional<LeaderEpoch> leader_epoch;  // nullopt: a person's
    FeedState state;                          // with the revision that it replaces
    bool is_note = false;                     // only `complete_at` and `source_end` count
  };
  std::vector<Change> changes;  // of different partitions
};
inline constexpr size_t kFeedChangesMax = 1'000;

// Ends the copy of these topics. kVersionMismatch: one has changed, or `is_whole` and another
// follows.
struct PromoteTopicsCommand {
  struct Topic {
    TopicId id;
    int64_t changes = 0;  // CountChanges(), unless it's forced
  };
  std::string mirror;
  std::vector<Topic> topics;
  bool is_forced = false;
  bool is_whole = false;
  TimestampMs now{0};
};

struct MirrorAnswer {
  bool has_changed = false;
};

}  // namespace catamaran::metadata
