// Which shard of a broker owns a partition. Followers compute it for their leaders, too, so it is
// part of the protocol between brokers (docs/formats.md).
#pragma once

#include <compare>
#include <cstdint>
#include <string_view>

#include "base/batch/batch.h"
#include "base/ids.h"

namespace catamaran::broker {

// By TopicState::directory(), not by id: a recreated topic can have the same directories as before,
// and one shard must close the old logs and open the new ones.
inline uint32_t ShardKey(std::string_view directory, PartitionIndex partition) {
  return static_cast<uint32_t>(Murmur2(directory)) + static_cast<uint32_t>(partition.value());
}

// One of `count` shards. By default, it owns all partitions.
struct ShardSlot {
  uint32_t index = 0;
  uint32_t count = 1;

  bool Owns(uint32_t key) const { return key % count == index; }
  auto operator<=>(const ShardSlot&) const = default;
};

}  // namespace catamaran::broker
