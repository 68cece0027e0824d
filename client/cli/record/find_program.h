// Finds the program of --exec.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace catamaran::cli {

// Looks for `name` in PATH, unless it has a slash, and returns its path. NotFound
// (PROGRAM_NOT_FOUND), whose message ends with the sentence `consequence`.
absl::StatusOr<std::string> FindProgram(const std::string& name, std::string_view consequence);

}  // namespace catamaran::cli
