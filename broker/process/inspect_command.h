// `catamarand inspect-log`: checks a partition's directory, and prints its records.
#pragma once

#include <cstdio>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/ids.h"

namespace catamaran::broker {

// Runs the arguments after "inspect-log". kCorruptLog: the log is damaged, and the output has all
// that is left. kInvalidConfig: a wrong command line. `not_before`: like --from, but it never
// shows deleted records.
absl::Status RunInspectCommand(const std::vector<std::string>& arguments, std::FILE* out,
                               std::FILE* warnings, Offset not_before = Offset(0));

}  // namespace catamaran::broker
