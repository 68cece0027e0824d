// What differs between Debian's protobuf 3.21 and current versions (README.md).
#pragma once

#include "google/protobuf/stubs/common.h"

#if GOOGLE_PROTOBUF_VERSION < 4'022'000
#include "google/protobuf/stubs/logging.h"
#else
#include "base/versions/abseil_log.h"
#endif

namespace catamaran::versions {

// From now on, protobuf prints nothing in this process. It complains about what users send, and
// its callers report that themselves. Thread-safe.
inline void SilenceProtobuf() {
#if GOOGLE_PROTOBUF_VERSION < 4'022'000
  [[maybe_unused]] static auto* const former = google::protobuf::SetLogHandler(nullptr);
#else
  SilenceAbseilLog();
#endif
}

// Makes JSON have the fields without presence also when they have their default value.
template <class JsonPrintOptions>
void PrintDefaults(JsonPrintOptions* options) {
#if GOOGLE_PROTOBUF_VERSION < 5'026'000
  options->always_print_primitive_fields = true;
#else
  options->always_print_fields_with_no_presence = true;
#endif
}

}  // namespace catamaran::versions
