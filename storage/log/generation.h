// The generations in the names of a compacted log's segments (docs/formats.md).
//
// A seal covers its file's name. So a file with another form of the same batches must have another
// name, even if the log was deleted and copied again since. Only the clock remembers that, so a
// log dates its generations. Their last two bits say who has compacted a segment's batches,
// so that no crash and no lost checkpoint can separate that knowledge from them.
#pragma once

#include <algorithm>
#include <cstdint>

#include "storage/segment/segment.h"

namespace catamaran::storage {

inline constexpr int32_t kDatedGenerationMin = 100'000'000;    // converted logs have lower ones
inline constexpr int32_t kDatedGenerationMax = 2'000'000'000;  // leaves room after a wrong clock

enum class CompactedBy {
  kThisLog,  // even: compaction has written the segment
  // The others take appends, beginning with copies of compacted batches.
  kAnyone,  // 1 modulo 4: that can be another replica
  kSource,  // 3 modulo 4: a mirror has brought them like that
};

// kThisLog also for the generation 0, which no segment for compacted copies has.
inline CompactedBy CompactorOf(int32_t generation) {
  if (generation <= kDatedGenerationMin || generation % 2 == 0) return CompactedBy::kThisLog;
  return generation % 4 == 1 ? CompactedBy::kAnyone : CompactedBy::kSource;
}

// Otherwise it was whole when it got its name, and can have replaced several segments.
inline bool IsAppended(const SegmentName& name) {
  return name.generation == 0 || CompactorOf(name.generation) != CompactedBy::kThisLog;
}

// The first one above `highest` and the seconds since 2020.
inline int32_t NextDatedGeneration(int32_t highest, TimestampMs now, CompactedBy compactor) {
  constexpr int64_t kSecondsUntil2020 = 1'577'836'800;
  const int64_t dated = std::clamp<int64_t>(now.value() / 1'000 - kSecondsUntil2020,
                                            kDatedGenerationMin, kDatedGenerationMax);
  int32_t next = std::max(highest, static_cast<int32_t>(dated)) + 1;
  while (CompactorOf(next) != compactor) ++next;
  return next;
}

}  // namespace catamaran::storage
