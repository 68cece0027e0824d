// The empty batches that stand for records which were lost, and which a person has given up.
#pragma once

#include <string>
#include <string_view>

#include "base/batch/batch.h"

namespace catamaran {

// As MakeFillerBatch (filter.h). Its base timestamp tells readers that they miss records. Only a
// bucket has such batches, in chunks of their own, so a read returns either only them or none.
inline constexpr TimestampMs kLossTimestamp{-3};
std::string MakeLossBatch(Offset from, Offset next, LeaderEpoch epoch);

// Whether the first of `batches` is such a batch.
bool BeginsWithLoss(std::string_view batches);

}  // namespace catamaran
