// The records that this broker knows to be out of its clients' reach, for the cluster's health.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "broker/replica/core/scrubbing.h"
#include "storage/aside.h"

namespace catamaran::broker {

// Thread-safe. The shards write it.
class Losses {
 public:
  struct Kept {
    storage::AsideLog log;
    // From here on, the partition lacks the log's records. None: they weren't compared yet.
    std::optional<Offset> missing_from;

    // False only if a whole log of the partition was found to lack none. Bytes that a start has
    // rejected have no offsets to compare, but the other replicas have had all that was
    // acknowledged.
    bool might_be_missing() const { return !missing_from.has_value() || *missing_from < log.end; }
  };
  struct View {
    std::map<TopicPartitionId, Unreadable> unreadable;
    bool has_metadata_aside = false;
    std::multimap<TopicPartitionId, Kept> aside;
  };

  View view() const;
  void SetUnreadable(TopicPartitionId partition, const std::optional<Unreadable>& what);

  bool has_aside() const { return has_aside_; }
  bool has_missing() const;  // something aside that the cluster might lack
  // More was set aside. Also true at first.
  void NoteAside() { is_stale_ = true; }
  // Blocking; one call at a time. Reads what is aside, if that has changed or was confirmed.
  void LookAtAside(FileSystem& fs);
  // `log` has all that the partition has committed. `had_second_copy`: each acknowledged record was
  // synced on another disk, too.
  void Compare(const storage::PartitionLog& log, bool had_second_copy);

 private:
  std::atomic<bool> is_stale_{true};
  std::atomic<bool> has_aside_{false};
  mutable Mutex mu_;
  View view_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
