// Finds and reads the files of one run of `cluster apply`.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/cli/cluster_file/parse.h"

namespace catamaran::cli::cluster_file {

inline constexpr size_t kFolderEntriesMax = 100'000;  // of all folders together

// A path is a file, "-" for standard input, or a folder. A folder stands for its files *.yaml,
// *.yml and *.json at any depth, sorted, without names that begin with a dot. A file that is
// reached twice is read once. All files together can have kFileBytesMax. FILE_NOT_READABLE.
absl::StatusOr<std::vector<Source>> ReadSources(const std::vector<std::string>& paths);

}  // namespace catamaran::cli::cluster_file
