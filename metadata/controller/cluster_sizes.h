// How large the partitions are, and how much room the disks have. The metadata has neither, so a
// broker asks all others when it plans moves.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "absl/container/flat_hash_map.h"
#include "base/ids.h"

namespace catamaran::metadata {

// A value that can be a little out of date.
struct ClusterSizes {
  struct Disk {
    int64_t total_bytes = 0;
    int64_t free_bytes = 0;
    int64_t log_bytes = 0;  // of the replicas that it has listed
  };

  int64_t Of(const TopicPartitionId& partition) const {
    const auto it = partitions.find(partition);
    return it == partitions.end() ? 0 : it->second;
  }

  // The size of each one's largest replica. Empty ones can be missing. Never iterated.
  absl::flat_hash_map<TopicPartitionId, int64_t> partitions;
  std::map<BrokerId, Disk> disks;  // a broker without an entry counts as having room
  std::set<BrokerId> silent;       // were asked in vain, and count as having none
};

}  // namespace catamaran::metadata
