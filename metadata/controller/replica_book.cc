#include "metadata/controller/replica_book.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "metadata/controller/partition_moves.h"

namespace catamaran::metadata {
namespace {

int64_t WeightOf(const ReplicaBook::Partition& partition) {
  return partition.bytes > kSmallPartitionBytesMax ? partition.bytes : 0;
}

}  // namespace

TopicShares SharesOf(const TopicState& topic) {
  TopicShares shares;
  for (const PartitionState& state : topic.partitions) {
    for (BrokerId id : FinalReplicas(state)) ++shares[id];
  }
  return shares;
}

ReplicaBook::Partition BookEntryOf(const TopicState& topic, size_t index,
                                   const ClusterSizes& sizes) {
  const PartitionState& state = topic.partitions[index];
  ReplicaBook::Partition entry{sizes.Of({topic.id, PartitionIndex(static_cast<int32_t>(index))}),
                               state.replicas};
  for (BrokerId id : FinalReplicas(state)) {
    if (!Holds(entry.stored, id)) entry.stored.push_back(id);
  }
  return entry;
}

ReplicaBook::ReplicaBook(const MetadataImage& image, const ClusterSizes& sizes) {
  std::map<std::string, int32_t> racks;
  for (const auto& [id, broker] : image.brokers()) {
    const auto unused = static_cast<int32_t>(brokers_.size());
    brokers_[id] = {
        .rack = broker.rack.empty() ? unused : racks.emplace(broker.rack, unused).first->second,
        .usable = !broker.fenced && !broker.draining && !broker.decommissioning};
  }
  for (const auto& [id, count] : image.replica_counts()) {
    brokers_[id].replicas = count.replicas;
    brokers_[id].leaders = count.preferred;
  }
  for (const TopicPartitionId& id : image.moving()) {
    const PartitionState& state = *image.FindPartition(id);
    Note(state.replicas, FinalReplicas(state), {});
  }
  if (!sizes.partitions.empty()) AddSizes(image, sizes);
}

// The image says where the partitions are, since moves can have ended after the measurement.
void ReplicaBook::AddSizes(const MetadataImage& image, const ClusterSizes& sizes) {
  std::map<BrokerId, int64_t> stored;
  for (const TopicRef& topic : image.stored_topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const Partition partition = BookEntryOf(*topic, i, sizes);
      if (partition.bytes == 0) continue;
      for (BrokerId id : partition.stored) stored[id] += partition.bytes;
      for (BrokerId id : FinalReplicas(topic->partitions[i]))
        brokers_[id].bytes += WeightOf(partition);
    }
  }
  for (const auto& [id, disk] : sizes.disks) {
    brokers_[id].free_bytes = disk.free_bytes - std::max<int64_t>(stored[id] - disk.log_bytes, 0);
    brokers_[id].reserve_bytes = disk.total_bytes / 100 * kFreePercentAfterMoves;
  }
  for (BrokerId id : sizes.silent) brokers_[id].free_bytes = 0;
}

bool ReplicaBook::HasRoom(BrokerId id, const Partition& partition) const {
  constexpr int64_t kTinyBytesMax = 16 << 20;
  constexpr int64_t kTinyPartOfFree = 1'000;
  const Broker& broker = brokers_.at(id);
  if (partition.bytes == 0 || !broker.free_bytes || Holds(partition.stored, id)) return true;
  return partition.bytes <= *broker.free_bytes - broker.reserve_bytes ||
         partition.bytes <= std::min(kTinyBytesMax, *broker.free_bytes / kTinyPartOfFree);
}

void ReplicaBook::Count(const BrokerList& replicas, const Partition& partition, int64_t sign) {
  for (BrokerId id : replicas) {
    Broker& broker = brokers_[id];
    broker.replicas += sign;
    broker.bytes += sign * WeightOf(partition);
    if (broker.free_bytes && !Holds(partition.stored, id))
      *broker.free_bytes -= sign * partition.bytes;
  }
  if (!replicas.empty()) brokers_[replicas.front()].leaders += sign;
}

void ReplicaBook::Note(const BrokerList& before, const BrokerList& after,
                       const Partition& partition) {
  Count(before, partition, -1);
  Count(after, partition, 1);
}

std::optional<BrokerList> ReplicaBook::Replace(const BrokerList& replicas,
                                               const std::function<bool(BrokerId)>& leaves,
                                               const Partition& partition, TopicShares* shares) {
  BrokerList after = replicas;
  for (BrokerId& replica : after) {
    if (!leaves(replica)) continue;
    // The rack with the fewest of the remaining replicas. There, a broker with room that has the
    // least of this topic, and then the emptiest one.
    std::optional<std::tuple<int64_t, bool, int64_t, int64_t, int64_t, BrokerId>> best;
    for (const auto& [id, broker] : brokers_) {
      if (!broker.usable || Holds(after, id) || leaves(id)) continue;
      const int32_t rack = broker.rack;
      const int64_t in_rack = std::count_if(after.begin(), after.end(), [&](BrokerId other) {
        return !leaves(other) && brokers_[other].rack == rack;
      });
      const int64_t bytes = WeightOf(partition) > 0 ? broker.bytes : 0;
      const std::tuple key(in_rack, !HasRoom(id, partition), (*shares)[id], bytes, broker.replicas,
                           id);
      if (!best || key < *best) best = key;
    }
    if (!best || std::get<bool>(*best)) return std::nullopt;
    replica = std::get<BrokerId>(*best);
  }
  Note(replicas, after, partition);
  for (BrokerId id : replicas) --(*shares)[id];
  for (BrokerId id : after) ++(*shares)[id];
  return after;
}

}  // namespace catamaran::metadata
