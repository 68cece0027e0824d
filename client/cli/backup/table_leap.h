// Where a restored `write` table continues, so that its versions and tokens keep rising. Pure.
//
// Both are offsets. A copy had the end E at the time S, so at the time T neither the original nor
// an earlier restore of that copy is past E + kTableOffsetsPerMs * (T - S), plus the usual leap.
#pragma once

#include <vector>

#include "client/cli/backup/selection.h"

namespace catamaran::cli::backup {

// One thread decides the writes of a partition, and each round waits for a sync. So no partition
// keeps up a million records each second.
inline constexpr int64_t kTableOffsetsPerMs = 1'000;
// That rate gets here in two years. It's half of what a restore accepts, so the restored table can
// be saved and restored again, and far below the 2^53 that JavaScript's numbers hold.
inline constexpr Offset kTableLeapEndMax{int64_t{1} << 46};

struct TableLeap {
  enum class Doubt : uint8_t { kNone, kClockIsBehind, kTooOld };

  std::vector<Offset> ends;    // by partition. The broker's usual leap follows them
  Doubt doubt = Doubt::kNone;  // why that might not be enough
};

// "off", "read" or "write".
std::string TableSettingOf(const Source& source);

// It counts all copies that the backup has of a topic with that name, since any of them can have
// been restored before.
TableLeap PlanTableLeap(const Manifest& manifest, const Copy& copy, TimestampMs now);

}  // namespace catamaran::cli::backup
