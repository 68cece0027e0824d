// Files as one .tar.gz, in memory. Pure.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/ids.h"

namespace catamaran::cli {

inline constexpr size_t kArchivedPathBytesMax = 100;  // of POSIX's ustar, without its prefix

struct ArchivedFile {
  std::string path;  // relative, with at most kArchivedPathBytesMax bytes
  std::string content;
};

// The files have the mode 0600, no owner and the time `now`.
absl::StatusOr<std::string> MakeArchive(const std::vector<ArchivedFile>& files, TimestampMs now);

}  // namespace catamaran::cli
