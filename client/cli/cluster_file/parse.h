// Reads a cluster file. Pure.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "client/cli/cluster_file/model.h"

namespace catamaran::cli::cluster_file {

// INVALID_FILE, with the line. Only a broker knows the names and values of settings.
absl::StatusOr<Model> ParseFile(std::string_view text);

}  // namespace catamaran::cli::cluster_file
