// What a backup has, as plain values, and their text (docs/formats.md, "Backups"). Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/ids.h"

namespace catamaran::cli::backup {

inline constexpr int64_t kBackupFormat = 1;
inline constexpr size_t kManifestBytesMax = 512 << 20;  // over a million partitions

// Of batches, in their order. It doesn't depend on their producers and leader epochs.
struct Tally {
  int64_t records = 0;
  int64_t bytes = 0;
  uint32_t digest = 0;
  bool operator==(const Tally&) const = default;
};

struct SavedPartition {
  Offset start{0};
  Offset end{0};  // Invariant: start <= end, and the last frame ends here
  bool has_begun = false;
  Tally tally;
  TimestampMs oldest = kNoTimestamp;  // the lowest max timestamp of a batch
  int64_t files = 0;
  int64_t file_bytes = 0;
  uint32_t checksum = 0;     // of the last file's last frame
  int64_t missed = 0;        // offsets that were deleted before a run could save them
  int64_t newly_missed = 0;  // of those, in the last run

  // By these, the next run knows whether it can continue.
  LeaderEpoch epoch = kNoLeaderEpoch;  // just before `end`
  Offset last_batch{-1};               // the last one that has all its records
  uint32_t last_digest = 0;
  Offset tombstones_from{0};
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
  std::map<std::string, std::string> values;  // Invariant: has each of kKeepingSettings
};

struct Copy {
  // Of all partitions. The digest also covers their offsets.
  Tally Total() const;
  int64_t FileBytes() const;

  int64_t number = 0;
  std::string topic;
  Uuid topic_id;
  Ending ending = Ending::kNone;
  int64_t cluster_file = 0;  // has its settings, queues and offsets
  Keeping keeping;           // when that file was written
  TimestampMs saved_at = kNoTimestamp;
  std::string lacks;  // a sentence. Empty: it has all that the topic had at `saved_at`
  std::vector<SavedPartition> partitions;
};

struct FileSum {
  int64_t bytes = 0;
  uint32_t checksum = 0;
  bool operator==(const FileSum&) const = default;
};

struct Manifest {
  Uuid backup_id;
  std::string cluster_id;
  int64_t run = 0;                       // from 1 on
  TimestampMs saved_at = kNoTimestamp;   // the beginning of that run
  std::vector<std::string> lacks;        // of the cluster's file, as sentences
  int64_t cluster_file = 0;              // the latest
  std::map<int64_t, FileSum> file_sums;  // Invariant: has the cluster's file of each copy
  int64_t last_copy = 0;                 // the highest number that a copy ever had
  std::vector<Copy> copies;              // by number
};

std::string WriteManifest(const Manifest& manifest);
// The message continues a sentence about the file. Unimplemented: a later version has written it.
absl::StatusOr<Manifest> ReadManifest(std::string_view text);

}  // namespace catamaran::cli::backup
