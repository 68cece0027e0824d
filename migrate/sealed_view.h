// A log as its plan makes it, without a change on the disk. The conversion copies the segments from
// here, and 'catamarand inspect-log' reads the whole log here.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "migrate/log_plan.h"
#include "storage/read_only_file_system.h"

namespace catamaran::migrate {

// The segment with the seals of its plan, which must outlive the file. A read fails with
// kStorageFailed if a header isn't the one that was scanned. Blocking.
absl::StatusOr<std::shared_ptr<File>> OpenSealed(FileSystem& fs, const LogPlan& log,
                                                 const SegmentPlan& segment);

// All of `fs`, with the log converted. Thread-safe. It must outlive its files.
class SealedView final : public storage::ReadOnlyFileSystem {
 public:
  SealedView(std::unique_ptr<FileSystem> fs, LogPlan plan);

  absl::StatusOr<std::shared_ptr<File>> Open(const std::string& path, OpenMode mode) override;
  absl::StatusOr<FileInfo> Stat(const std::string& path) override;

 private:
  const std::string* FindFrame(const std::string& path) const;

  LogPlan plan_;
};

}  // namespace catamaran::migrate
