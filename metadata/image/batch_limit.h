// The cluster's limit for the batches of all topics, and the limits that follow from it. They hold
// for new batches only: what is stored stays readable when an operator lowers the limit. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/batch/batch.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::metadata {

inline constexpr char kBatchLimitName[] = "limits.batch_bytes";
inline constexpr int64_t kBatchLimitMax = 100 << 20;

inline int64_t BatchLimitOf(const DynamicConfigs& configs) {
  return DynamicNumber(configs, kNoBroker, kBatchLimitName).value_or(kUsualBatchBytesMax);
}

// The size of a request that a broker takes, where its configuration says `configured`. It has room
// for the largest batch behind a few small ones.
inline int64_t RequestLimitFor(int64_t batch_limit, int64_t configured) {
  constexpr int64_t kRoomBytes = 4 << 20;
  return batch_limit > kUsualBatchBytesMax ? std::max(configured, batch_limit + kRoomBytes)
                                           : configured;
}

// The same for the size of a batch after decompression.
inline int64_t DecompressedLimitFor(int64_t batch_limit, int64_t configured) {
  constexpr int64_t kBytesMax = 120 << 20;  // so a copy with more headers still fits into a batch
  static_assert(kBatchLimitMax <= kBytesMax && kBytesMax < int64_t{kBatchBytesLimit});
  return batch_limit > kUsualBatchBytesMax
             ? std::max(configured, std::min(8 * batch_limit, kBytesMax))
             : configured;
}

}  // namespace catamaran::metadata
