// Current versions of gRPC and protobuf log through abseil. Only their files in this folder
// include this one, since Debian 12's abseil has no log.
#pragma once

#include "absl/log/globals.h"
#include "absl/log/initialize.h"

namespace catamaran::versions {

// From now on, abseil prints only why it ends the process. Its sinks still get all. Thread-safe.
inline void SilenceAbseilLog() {
  [[maybe_unused]] static const bool once = [] {
    absl::InitializeLog();  // until then it prints everything; a second call aborts
    absl::SetStderrThreshold(absl::LogSeverityAtLeast::kFatal);
    return true;
  }();
}

}  // namespace catamaran::versions
