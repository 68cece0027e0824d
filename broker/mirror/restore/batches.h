// What a restore appends for the stored batches (Z1 and Z2 in README.md). Pure.
#pragma once

#include "broker/tier/stored/reader.h"

namespace catamaran::broker::mirror {

// The empty batches before a later start would have over 4 MB.
inline constexpr Offset kRestoredOffsetMax{int64_t{1} << 47};

struct PlainBatches {
  void SkipTo(Offset to);

  LeaderEpoch epoch{0};
  Offset end{0};
  std::string bytes;
  Offset lost_to{0};  // the offsets that follow can't be read up to here
};

// Continues `log`, which has no bytes yet. A batch that contains `origin` is taken whole.
PlainBatches MakePlain(PlainBatches log, Offset origin, const tier::Stretch& stretch);

// Continues `log` up to `next`, with those of a backup's `batches` that it lacks. It reads each
// record. kCorruptBatch, kInvalidArgument: a batch isn't committed data, or is out of order.
// kRecordTooLarge: one is above `batch_limit`.
absl::StatusOr<PlainBatches> MakePlainOfSaved(PlainBatches log, std::string_view batches,
                                              Offset next, int64_t batch_limit);

}  // namespace catamaran::broker::mirror
