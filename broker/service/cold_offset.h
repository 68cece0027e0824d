// Tells the offsets that only a partition's leader can serve, from the bucket.
#pragma once

#include "broker/service/access.h"

namespace catamaran::broker {

inline bool IsCold(const FoundPartition& found, Offset offset) {
  const auto index = static_cast<size_t>(found.partition.value());
  const metadata::TierRef& tier = found.topic->topic->partitions[index].tier;
  return tier && offset < tier->released;
}

}  // namespace catamaran::broker
