// The generations in the names of a compacted log's segments (docs/formats.md).
//
// A seal covers its file's name. So a file with another form of the same batches must have another
// name, even if the log was deleted and copied again since. Only the clock remembers that, so a
// sealed log dates its generations. Among these, an odd one marks a segment that isn't made by this
// log's compaction, but takes appends, beginning with copies of compacted batches.
#pragma once

#include <algorithm>
#include <cstdint>

#include "storage/segment/segment.h"

namespace catamaran::storage {

inline constexpr int32_t kDatedGenerationMin = 100'000'000;    // no plain log counts so far
inline constexpr int32_t kDatedGenerationMax = 2'000'000'000;  // leaves room after a wrong clock

// Otherwise it was whole when it got its name, and can have replaced several segments.
inline bool IsAppended(const SegmentName& name) {
  return name.generation == 0 ||
         (name.generation > kDatedGenerationMin && name.generation % 2 == 1);
}

// The first one above `highest` and the seconds since 2020.
inline int32_t NextDatedGeneration(int32_t highest, TimestampMs now, bool is_appended) {
  constexpr int64_t kSecondsUntil2020 = 1'577'836'800;
  const int64_t dated = std::clamp<int64_t>(now.value() / 1'000 - kSecondsUntil2020,
                                            kDatedGenerationMin, kDatedGenerationMax);
  const int32_t next = std::max(highest, static_cast<int32_t>(dated)) + 1;
  return (next % 2 == 1) == is_appended ? next : next + 1;
}

}  // namespace catamaran::storage
