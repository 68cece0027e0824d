// What this broker knows to be committed in each of its partitions, kept outside of their
// directories (docs/formats.md). So a log that is missing, shortened or an older copy gives itself
// away, and a restarted leader knows its high watermark.
//
// A mark says something about the partition, not about this broker's log. It stays true whatever
// becomes of that log, and so does an older one. That is why no acknowledgment waits for this file,
// it's synced only once a second, and damage in it is skipped.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/file_system.h"
#include "base/ids.h"
#include "base/log_mark.h"
#include "base/mutex.h"

namespace catamaran::storage {

inline constexpr char kCommittedMarksFile[] = "high-watermarks";

struct CommittedMark {
  LogMark end;
  Offset log_start{0};  // the records before it were deleted
  bool operator==(const CommittedMark&) const = default;
};

// Thread-safe. `fs` is the data directory.
class CommittedMarks {
 public:
  using Changes = std::vector<std::pair<TopicPartitionId, CommittedMark>>;

  // Blocking. A file that can't be read counts as empty.
  void Load(FileSystem& fs);
  CommittedMark Find(const TopicPartitionId& partition) const;
  // Blocking. Appends the changes. If the file has grown large or an earlier call has failed, it
  // writes all marks again whose partition `is_needed`.
  absl::Status Save(FileSystem& fs, const Changes& changes,
                    absl::FunctionRef<bool(const TopicPartitionId&)> is_needed);
  // Blocking. Makes what was saved durable.
  absl::Status Sync(FileSystem& fs);

 private:
  Mutex writing_;  // taken before mu_
  uint64_t size_ ABSL_GUARDED_BY(writing_) = 0;
  bool must_rewrite_ ABSL_GUARDED_BY(writing_) = false;
  bool is_synced_ ABSL_GUARDED_BY(writing_) = true;
  mutable Mutex mu_;  // never held while the disk works
  std::map<TopicPartitionId, CommittedMark> marks_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::storage
