// What each broker will have when all moves have ended: replicas, preferred leaders and bytes. A
// plan of moves keeps its accounts here.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "base/ids.h"
#include "metadata/controller/cluster_sizes.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

// No move leaves a disk less free space. It's more than kFreePercentForTrash.
inline constexpr int64_t kFreePercentAfterMoves = 15;
// Partitions up to this size are leveled by their number, and larger ones by their bytes.
inline constexpr int64_t kSmallPartitionBytesMax = 1 << 20;

// The replicas of one topic on each broker.
using TopicShares = std::map<BrokerId, int64_t>;
TopicShares SharesOf(const TopicState& topic);

// A value with one owner.
class ReplicaBook {
 public:
  struct Broker {
    int32_t rack = -1;  // a broker without a rack gets its own
    bool usable = false;
    int64_t replicas = 0;
    int64_t leaders = 0;  // of them, those whose preferred leader is this broker
    int64_t bytes = 0;    // of those that aren't small
    // Its free space when all copies have arrived, and nothing has left yet. nullopt: not known.
    std::optional<int64_t> free_bytes;
    int64_t reserve_bytes = 0;
  };
  // A partition that gets other replicas.
  struct Partition {
    int64_t bytes = 0;
    BrokerList stored = {};  // the brokers whose `free_bytes` count it already
  };

  // Without sizes, it takes a step for each broker and move. With them, for each replica.
  ReplicaBook(const MetadataImage& image, const ClusterSizes& sizes);

  // Whether the broker keeps kFreePercentAfterMoves of its disk with this partition. A disk that
  // has less still takes a tiny one, or nothing could move in a cluster on one full laptop.
  bool HasRoom(BrokerId id, const Partition& partition) const;
  // Returns `replicas` with other brokers in place of those for which `leaves` is true, and counts
  // the change, also in `shares`. nullopt: there are too few brokers, or none of the best racks has
  // room.
  std::optional<BrokerList> Replace(const BrokerList& replicas,
                                    const std::function<bool(BrokerId)>& leaves,
                                    const Partition& partition, TopicShares* shares);
  // Counts a change of a partition's replicas.
  void Note(const BrokerList& before, const BrokerList& after, const Partition& partition);

  const std::map<BrokerId, Broker>& brokers() const { return brokers_; }

 private:
  void Count(const BrokerList& replicas, const Partition& partition, int64_t sign);
  void AddSizes(const MetadataImage& image, const ClusterSizes& sizes);

  std::map<BrokerId, Broker> brokers_;
};

// The brokers that have the partition or are getting it, and its size.
ReplicaBook::Partition BookEntryOf(const TopicState& topic, size_t index,
                                   const ClusterSizes& sizes);

}  // namespace catamaran::metadata
