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
  TimestampMs from = kNoTimestamp;  // the copies of its first topics begin there
  bool is_paused = false;
  bool is_promoted = false;  // as a whole, so it adds no topics
  bool copies_acls = false;
  std::vector<std::string> subjects;  // names and patterns, in the source's schema registry
  // It adopts topics, but none that was promoted here after this revision. 0: it adopts none.
  int64_t adopts_since = 0;
  // With `from`: it has added the topics of its first look at the source. From feature level 20 on.
  bool has_first_topics = false;
  // It also copies `protected` and schema validation. Set if it's created at level 25 or later.
  bool copies_safeguards = false;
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
  std::string stored_name;    // of a restore: the name that the topic had
  bool ignores_from = false;  // it came after the mirror's first topics. From feature level 20 on

  bool is_restore() const { return mirror.empty(); }
  bool follows() const { return phase == MirrorPhase::kFollowing; }
  bool IsOf(const Mirror& one) const { return mirror == one.name && cluster_id == one.cluster_id; }
  bool operator==(const TopicMirror&) const = default;
};

// Why a partition waits for a person. Persisted, never renumber.
enum class FeedStop : uint8_t {
  kNone,
  kDiverged,    // the source lacks records that it had
  kOvertaken,   // the source has deleted records before they were copied
  kUnreadable,  // a batch is damaged or too large
  kInDoubt,     // a tombstone or a marker might be gone, and the feed can't find out
  kKeysDiffer,  // a comparison has shown that one is gone. From feature level 20 on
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

// Which of the source's offsets the copy takes, and from which of its histories.
struct CopyState {
  Offset origin{-1};                    // the first offset of the copy. -1: it hasn't begun
  TimestampMs begun_at = kNoTimestamp;  // when a feed first reached the source
  int32_t begun_leader = -1;            // the source's broker that led then
  // The offsets below it aren't fetched: the origin, or the end of the last accepted loss.
  Offset skip_to{0};
  // The source's latest leader epochs. Each is stored before its batches. Invariant: at most
  // kSourceEpochsKept, and their starts rise.
  std::vector<SourceEpoch> epochs;
  bool keeps_open = false;   // the latest loss has no marker, so it aborts no transaction
  Offset trusted_before{0};  // a person has accepted the source's holes below it
  bool operator==(const CopyState&) const = default;
};

// Whether the copy might have missed a tombstone or a marker, because the source's compaction
// removed it first. A comparison of the keys settles that. Stored from feature level 20 on.
struct DoubtState {
  Offset before{0};  // the holes below it are in doubt. Stored before their batches. 0: none is
  // False: the copy began below that level, so it can have doubtful holes that nobody has noted.
  bool is_tracked = false;
  bool is_open() const { return before > Offset(0); }
  bool operator==(const DoubtState&) const = default;
};

// The latest stop. Its offsets stay after a person has ended it, as the bounds of that consent.
struct StopState {
  FeedStop reason = FeedStop::kNone;
  Offset from{-1};    // the first offset that the stop is about
  Offset to{-1};      // one past the last. -1: not known
  Offset cut_to{-1};  // a rewind would keep the offsets below it. -1: no rewind is offered
  bool operator==(const StopState&) const = default;
};

// The log at the moment when a promotion ended the copy. The offsets are -1 until then.
struct SealState {
  Offset start{-1};
  Offset stable{-1};
  Offset end{-1};
  int32_t aborted = 0;   // the transactions that were open
  bool is_done = false;  // from then on, clients write. Invariant: only with an `end`
  bool operator==(const SealState&) const = default;
};

// Of an adoption or a rewind.
struct JoinState {
  Joining step = Joining::kDone;
  // Past this offset, no batch from before this epoch of ours is the source's.
  LogMark parted;
  bool operator==(const JoinState&) const = default;
};

// Of a topic that is restored from the bucket or a backup. Its records end at `source_end`.
struct RestoreState {
  std::string manifest;  // a RestoreSource (broker/tier/stored/reader.h)
  bool is_done = false;  // the log has all of them
  bool operator==(const RestoreState&) const = default;
};

// One partition of a mirrored or restored topic, with one member for each job. The partition's
// leader and a person's commands replace it as a whole, if they name its current revision.
//
// clang-format off
//   state      | shown by                | next      | by
//   -----------+-------------------------+-----------+--------------------------------------------
//   new        | copied.origin is -1     | following | the first look at the source
//   comparing  | join.step is kComparing | following | the adopted log has only what the source has
//              |                         | stopped   | it has more
//   following  | none of the others      | doubtful  | a hole that can hide a tombstone or marker
//              |                         | stopped   | see FeedStop
//   doubtful   | doubt.is_open()         | following | the keys are equal. It copies meanwhile
//              |                         | stopped   | they differ, or as while following
//   stopped    | has_stopped()           | as before | `mirror resume`
//              |                         | cutting   | `mirror rewind`, if can_rewind()
//   cutting    | join.step is kCutting   | following | the log is cut; new, if nothing is left
//   any above  |                         | sealing   | a promotion. Of a clean one: only following
//   sealing    | seal.end isn't -1       | sealed    | no transaction is open; any leap is added
//   sealed     | seal.is_done            | comparing | an adoption. Else only `returned` changes
// clang-format on
struct FeedState {
  int64_t revision = 0;  // of its last change. The next two fields can change without a new one
  TimestampMs complete_at = kNoTimestamp;  // the log has all that the source had then
  Offset source_end{-1};                   // when it was last seen. -1: never

  CopyState copied;
  DoubtState doubt;
  StopState stop;
  SealState seal;
  JoinState join;
  RestoreState restore;
  ReturnState returned;

  bool has_stopped() const { return stop.reason != FeedStop::kNone; }
  bool can_rewind() const {
    return (stop.reason == FeedStop::kDiverged || stop.reason == FeedStop::kKeysDiffer) &&
           stop.cut_to >= Offset(0);
  }
  bool can_skip() const { return stop.reason >= FeedStop::kOvertaken && stop.to > stop.from; }
  bool operator==(const FeedState&) const = default;
};

// `state` has the revision of the state that it replaces, or 0. kVersionMismatch, kTopicInUse,
// kLimitExceeded.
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
