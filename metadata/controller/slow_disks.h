// Disks that are slow without failing: which brokers have one, and what that means for partitions.
// Pure. broker/disks/README.md has the rules, D1 to D7, and why they are so.
#pragma once

#include <chrono>
#include <map>
#include <set>

#include "base/clock.h"
#include "base/ids.h"
#include "metadata/controller/disk_report.h"
#include "metadata/image/image.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::metadata {

// A disk counts as slow only when the others' had so much more time to show that they are slow, too
// (D2).
inline constexpr Duration kSlowDiskGrace = std::chrono::seconds(1);

// Which unfenced brokers have a disk that is slow while others' are quick. `reports` are the
// latest. A broker that is marked so in the image stays so until its own disk is quick again or
// most others are slow, too. `grace`: for how long a broker must have been slow to be added.
std::set<BrokerId> FindSlowDisks(const std::map<BrokerId, DiskReport>& reports,
                                 const std::map<BrokerId, BrokerInfo>& brokers, Duration grace);

// Takes brokers with slow disks out of the in-sync set where min.insync.replicas others are in
// sync, and has one of the others lead, if there is any. For topics with durability=sync only.
Election SpareSlowDisks(const Electorate& electorate, PartitionState& state);

// Whether producers wait for the topic's syncs.
bool IsSynced(const TopicState& topic);

// Whether SpareSlowDisks() would change any partition.
bool AnyWaitsForSlowDisk(const MetadataImage& image, const TopicDefaults& defaults);

}  // namespace catamaran::metadata
