// Where a cluster's producer ids begin.
//
// A producer of Kafka's protocol keeps its id when its address moves to another cluster, and its
// batches are accepted there. If that cluster issued the same id, one producer's batch would count
// as the other's retry. So each cluster counts from a random number that is far above the ids of
// Kafka, which begin at 0. An id that a client brings changes nothing, however large it is.
//
// All ids are below 2^53, so that JavaScript's numbers hold them.
#pragma once

#include <cstdint>

#include "base/ids.h"
#include "base/random.h"

namespace catamaran::metadata {

// For a cluster that has issued ids from 0, as versions before 0.3.0 did, and for one without ids.
inline constexpr int64_t kContinuedProducerIdsFrom = int64_t{1} << 50;
inline constexpr int64_t kFreshProducerIdsFrom = int64_t{1} << 52;

// The first id of the next block. `next`: all ids that were issued are below it.
inline ProducerId NextProducerIdBlock(ProducerId next, Random& random) {
  if (next.value() >= kContinuedProducerIdsFrom) return next;
  const int64_t from = next.value() == 0 ? kFreshProducerIdsFrom : kContinuedProducerIdsFrom;
  return ProducerId(from + static_cast<int64_t>(random.Next() % static_cast<uint64_t>(from / 2)));
}

// Whether `id` is below all that this cluster has issued.
inline bool IsBelowOwnProducerIds(ProducerId id, ProducerId next) {
  return next.value() >= kFreshProducerIdsFrom && id.value() < kFreshProducerIdsFrom;
}

}  // namespace catamaran::metadata
