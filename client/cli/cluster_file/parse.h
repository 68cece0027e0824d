// Reads cluster files. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/cli/cluster_file/model.h"

namespace catamaran::cli::cluster_file {

struct Source {
  std::string name;  // for messages; empty if it's the only one
  std::string text;
};

struct Parsed {
  Model model;                       // only valid without errors
  std::vector<absl::Status> errors;  // INVALID_FILE, by file and line
  std::vector<std::string> warnings;
};

// All documents of all sources make one model. Only a broker knows the names and values of
// settings.
Parsed ParseFiles(const std::vector<Source>& sources);

// One source, and its first error.
absl::StatusOr<Model> ParseFile(std::string_view text);

}  // namespace catamaran::cli::cluster_file
