// `catamarand from-kafka`: translates a server.properties (broker/config/kafka/translation.h).
#pragma once

#include <cstdio>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace catamaran::broker {

// Runs the words after "from-kafka", and prints the report to `out`. It writes both files or
// none, and replaces none. kInvalidConfig: a wrong command line, or a file that can't be
// translated.
absl::Status RunFromKafkaCommand(const std::vector<std::string>& words, std::FILE* out);

}  // namespace catamaran::broker
