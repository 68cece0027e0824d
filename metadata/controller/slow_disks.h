// Disks that are slow or full without failing: which brokers have one, and what that means for
// partitions. Pure. broker/disks/README.md has the rules, D1 to D10, and why they are so.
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

// Which brokers reject writes for lack of space. Disks often fill together, so they are added only
// when one has been full for `grace`.
std::set<BrokerId> FindFullDisks(const std::map<BrokerId, DiskReport>& reports,
                                 const std::map<BrokerId, BrokerInfo>& brokers, Duration grace);

// Takes brokers with slow disks out of the in-sync set where min.insync.replicas others are in
// sync, and has one of the others lead, if there is any. For topics with durability=sync only.
Election SpareSlowDisks(const Electorate& electorate, PartitionState& state);

// The same for full disks, on any topic. Without enough others, nothing changes: no other leader
// could acknowledge a write either.
Election SpareFullDisks(const Electorate& electorate, PartitionState& state);

// Both, as far as they apply to the topic.
Election SpareDisks(const TopicState& topic, const Electorate& electorate, PartitionState& state);

// Whether producers wait for the topic's syncs.
bool IsSynced(const TopicState& topic);

// Whether SpareDisks() would change any partition.
bool AnyWaitsForSlowDisk(const MetadataImage& image, const TopicDefaults& defaults);

}  // namespace catamaran::metadata
