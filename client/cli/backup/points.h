// A backup's points in time. Each finished run makes one, with the run's number.
#pragma once

#include "client/cli/backup/folder.h"

namespace catamaran::cli::backup {

// The last point is the folder's manifest, and each earlier one is a former manifest. Those never
// change, so only the last one knows what was erased since. Thread-safe. The folder must outlive
// it.
class Points {
 public:
  // Fails if no run has finished.
  static absl::StatusOr<Points> Open(const Folder& folder);

  const Manifest& last() const { return last_; }
  // Oldest first. Also has those whose file is missing.
  const std::vector<int64_t>& numbers() const { return numbers_; }

  // Without the copies that the backup has forgotten. UNKNOWN_POINT, BACKUP_DAMAGED.
  absl::StatusOr<Manifest> Load(int64_t number) const;
  // How many points are from `time` or earlier. It reads only a few of them.
  absl::StatusOr<size_t> CountUpTo(TimestampMs time) const;
  // The last of those. UNKNOWN_POINT.
  absl::StatusOr<Manifest> LoadAt(TimestampMs time) const;

 private:
  Points(const Folder& folder, Manifest last) : folder_(&folder), last_(std::move(last)) {}

  const Folder* folder_;
  Manifest last_;
  std::vector<int64_t> numbers_;
};

}  // namespace catamaran::cli::backup
