// Which link leads to the leader of a partition, from what the leader has registered.
#pragma once

#include <compare>
#include <string>
#include <string_view>

#include "base/text.h"
#include "broker/replica/core/shard_slot.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// Names of endpoints in a registration. A broker with four shards has the address of the first as
// "shards-4", too.
inline constexpr char kReplicationEndpoint[] = "replication";
inline constexpr std::string_view kShardsEndpointPrefix = "shards-";
inline std::string ShardsEndpoint(size_t shards) { return Cat(kShardsEndpointPrefix, shards); }

struct Route {
  BrokerId leader = kNoBroker;
  ShardSlot lane;
  auto operator<=>(const Route&) const = default;
};

// For the partition with this ShardKey(). A leader whose registration names no shards, because
// version 0.1.0 stored it, counts as having one until it registers again.
inline Route RouteTo(const metadata::MetadataImage& image, BrokerId leader, uint32_t key) {
  const auto broker = image.brokers().find(leader);
  if (broker == image.brokers().end()) return {leader};
  const auto& endpoints = broker->second.endpoints;
  const auto it = endpoints.lower_bound(std::string(kShardsEndpointPrefix));
  if (it == endpoints.end() || !it->first.starts_with(kShardsEndpointPrefix)) return {leader};
  const std::string_view number = std::string_view(it->first).substr(kShardsEndpointPrefix.size());
  const uint32_t count = ParseNumber<uint32_t>(number).value_or(0);
  if (count == 0) return {leader};
  return {leader, {key % count, count}};
}

// Where a shard listens. With the count, so that a follower with older metadata finds no listener.
inline std::string EndpointOfShard(std::string_view address, ShardSlot shard) {
  return Cat(address, "/", shard.index, "-of-", shard.count);
}

}  // namespace catamaran::broker
