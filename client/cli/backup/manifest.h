// What a backup has, as plain values, and their text (docs/formats.md, "Backups"). Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/ids.h"

namespace catamaran::cli::backup {

inline constexpr int64_t kBackupFormat = 2;  // the highest. A folder without fronts has 1
inline constexpr size_t kManifestBytesMax = 512 << 20;  // over a million partitions
inline constexpr char kTopicLetters[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

// Of batches, in their order. It doesn't depend on their producers and leader epochs.
struct Tally {
  int64_t records = 0;
  int64_t bytes = 0;
  uint32_t digest = 0;
  bool operator==(const Tally&) const = default;
};

struct SavedPartition {
  Offset start{0};
  Offset end{0};        // Invariant: start <= end, and the last frame ends here
  Offset log_start{0};  // the topic had deleted the records before it. Invariant: <= end
  bool has_begun = false;
  Tally tally;
  TimestampMs oldest = kNoTimestamp;  // the lowest max timestamp of a batch
  int64_t files = 0;
  int64_t file_bytes = 0;
  uint32_t checksum = 0;     // of the last file's last frame
  int64_t missed = 0;        // offsets that were deleted before a run could save them
  int64_t newly_missed = 0;  // of those, in the last run
  Offset missed_before{0};   // none of those is from here on

  // By these, the next run knows whether it can continue.
  LeaderEpoch epoch = kNoLeaderEpoch;  // just before `end`
  Offset last_batch{-1};               // the last one that has all its records
  uint32_t last_digest = 0;
  Offset tombstones_from{0};

  // Not stored. A restore has raised `start`, so the tally counts more than it brings back.
  bool is_trimmed = false;
};

// Why a copy isn't continued. Persisted by name.
enum class Ending : uint8_t { kNone, kDeleted, kRecreated, kTruncated, kTombstones, kDamaged };
std::string_view NameOf(Ending ending);  // "current" for kNone

// The settings that decide which records a topic keeps.
inline constexpr const char* kKeepingSettings[] = {"cleanup.policy", "retention.ms",
                                                   "retention.bytes", "delete.retention.ms",
                                                   "min.compaction.lag.ms"};

// Their effective values. The cluster's file has only those that the topic itself sets.
struct Keeping {
  bool compacts() const { return values.at("cleanup.policy").find("compact") != std::string::npos; }

  std::map<std::string, std::string> values;  // Invariant: has each of kKeepingSettings
};

struct Copy {
  // Of all partitions. The digest also covers their offsets.
  Tally Total() const;

  int64_t number = 0;
  std::string topic;
  Uuid topic_id;
  Ending ending = Ending::kNone;
  int64_t cluster_file = 0;  // has its settings, queues and offsets
  Keeping keeping;           // when that file was written
  TimestampMs saved_at = kNoTimestamp;
  std::string lacks;  // a sentence. Empty: it has all that the topic had at `saved_at`
  bool predates_compaction = false;  // it has records from before the topic was compacted
  std::vector<SavedPartition> partitions;
};

// A partition's first file, after a pruning has erased its oldest records. It takes the place of
// the file with its number, and the earlier ones are gone.
struct Front {
  int64_t copy = 0;
  int32_t partition = 0;
  int64_t file = 0;
  Offset start{0};  // the files have no record before it
  int64_t bytes = 0;
  uint32_t checksum = 0;           // of its last frame
  uint32_t replaced_checksum = 0;  // the same of the file that a run had written
  int64_t replaced_bytes = 0;      // of that file and the earlier ones
  int64_t erased_records = 0;
};

struct FileSum {
  int64_t bytes = 0;
  uint32_t checksum = 0;
  bool operator==(const FileSum&) const = default;
};

// One point in time.
struct Manifest {
  const Front* FrontOf(const Copy& copy, size_t partition) const;  // null: it has none
  // These leave out what is erased.
  Offset FirstOffsetOf(const Copy& copy, size_t partition) const;
  int64_t RecordsOf(const Copy& copy) const;
  int64_t FileBytesOf(const Copy& copy) const;
  bool IsComplete() const;
  void DropUnusedFileSums();

  Uuid backup_id;
  std::string cluster_id;
  int64_t run = 0;                       // from 1 on
  TimestampMs saved_at = kNoTimestamp;   // the beginning of that run
  std::vector<std::string> lacks;        // of the cluster's file, as sentences
  int64_t cluster_file = 0;              // the latest
  std::map<int64_t, FileSum> file_sums;  // Invariant: has the cluster's file of each copy
  int64_t last_copy = 0;                 // the highest number that a copy ever had
  std::vector<Copy> copies;              // by number
  int64_t feature_level = 0;             // of the cluster; 0: not known

  // Of the whole backup, so only those of the last point are stored.
  int64_t first_point = 0;         // the folder has each point from this one on
  int64_t pruned_before = 0;       // earlier points don't count, even if their files are left
  std::vector<int64_t> forgotten;  // copies that earlier points name, and whose files are gone
  std::map<std::pair<int64_t, int32_t>, Front> fronts;  // by copy and partition

  // Not stored.
  bool is_earlier = false;                  // it isn't the last point
  std::vector<std::string> removed_topics;  // somebody has removed their current copies
};

std::string WriteManifest(const Manifest& manifest);
// The message continues a sentence about the file. Unimplemented: a later version has written it.
absl::StatusOr<Manifest> ReadManifest(std::string_view text);

}  // namespace catamaran::cli::backup
