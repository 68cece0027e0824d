// The two readers of the connected cars. Each is its own consumer group.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "client/client_options.h"

namespace catamaran::examples {

struct ReaderOptions {
  client::ClientOptions client;
  std::string topic;
  std::string group;
  Duration session_timeout{0};  // how soon others take over from a reader that died
  int64_t readings = 0;         // cold: how many the archive shall have in the end
  std::string archive;          // cold: the topic that keeps them
};

// SIGINT and SIGTERM end a reader from now on.
void StopOnSignals();

// Prints cars in need of attention until it's told to stop. Any number of these share the work: at
// least once, so a car may be named twice when its reader died.
absl::Status RunHot(const ReaderOptions& options);

// Copies every reading to the archive, and prints the archive's totals. Exactly once, also if a
// reader is killed, since it stores readings and offsets in one transaction.
absl::Status RunCold(const ReaderOptions& options);

}  // namespace catamaran::examples
