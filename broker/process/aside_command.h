// `catamarand aside`: looks at the committed data that a broker has set aside (storage/aside.h).
#pragma once

#include <cstdio>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace catamaran::broker {

// Runs the arguments after "aside". The broker can be running. kInvalidConfig: a wrong command
// line.
absl::Status RunAsideCommand(const std::vector<std::string>& arguments, std::FILE* out);

}  // namespace catamaran::broker
