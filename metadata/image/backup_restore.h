// How the metadata marks a topic that is restored from a backup (broker/mirror/restore/README.md).
// It's a restore whose `cluster_id` names the saved records, and whose `copied` has its terms.
// Pure.
#pragma once

#include "absl/strings/numbers.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

// Persisted, never change.
inline constexpr char kBackupPrefix[] = "backup/";
inline constexpr char kBackupReplicas[] = "replication.factor";
inline constexpr char kBackupNoLeap[] = "no.gap";

inline bool IsFromBackup(const TopicMirror& source) {
  return source.is_restore() && source.cluster_id.starts_with(kBackupPrefix);
}

// Until its restore is finished, it takes the backup's batches, and keeps all records.
inline bool AwaitsBackup(const TopicState& topic) {
  return topic.mirror && IsFromBackup(*topic.mirror) && topic.mirror->follows();
}

// Of a new topic. 0: the cluster's default.
inline int32_t ReplicationFactorOf(const TopicMirror& source) {
  int32_t factor = 0;
  const auto found = source.copied.find(kBackupReplicas);
  const bool is_set = IsFromBackup(source) && found != source.copied.end() &&
                      absl::SimpleAtoi(found->second, &factor);
  return is_set ? factor : 0;
}

// Whether the seal of a restore skips offsets.
inline bool EndsWithLeap(const TopicMirror& source) {
  return !source.copied.contains(kBackupNoLeap);
}

}  // namespace catamaran::metadata
