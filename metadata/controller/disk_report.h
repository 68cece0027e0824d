// What a broker says of its own disk in its heartbeats. broker/disks/ measures it, slow_disks.h
// judges it.
#pragma once

#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace catamaran::metadata {

// As in catamaran/internal/v1/metadata_calls.proto.
enum class DiskPace : uint8_t {
  kUnknown = 0,
  kQuick = 1,
  kBusy = 2,  // not slow, and no proof that others could be quicker
  kSlow = 3,
};

// With less free space, a broker's disk has no room for the trash.
inline constexpr uint64_t kFreePercentForTrash = 10;

// More than any broker stores. The sum of thousands still fits a number.
inline constexpr int64_t kStoredBytesMax = int64_t{1} << 50;

struct DiskReport {
  DiskPace pace = DiskPace::kUnknown;
  Duration slow_for{0};                   // of kSlow
  std::optional<Duration> full_for = {};  // set while writes are rejected for lack of space
  bool is_filling = false;                // it's full, or has less than kFreePercentForTrash left
  Duration usual_sync{0};                 // the median of the latest ones; 0: not known
  bool drags = false;                     // that has been long for a while (D9)
  int64_t log_bytes = 0;                  // of all its replicas
  bool operator==(const DiskReport&) const = default;
};

}  // namespace catamaran::metadata
