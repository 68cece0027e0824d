// Chooses the brokers for new partitions. Pure: equal arguments give an equal placement on every
// machine, so a controller's decision can be repeated from its seed.
//
// The rules, most important first:
//
// clang-format off
//   1. The replicas of a partition are on different brokers.
//   2. They are distributed over as many racks as possible, and evenly as long as the racks have
//      brokers left: no rack has two replicas more than another that has a broker left. A broker
//      without a rack counts as its own rack.
//   3. Brokers get the same number of the new replicas, as far as the racks allow, since the
//      partitions of a topic usually share its load and its growth. The rest goes to the least
//      loaded brokers.
//   4. Brokers get similar numbers of preferred leaders, including those that they already have.
//      But none gets more than kShareOfNewMax times an even share of the new ones.
//   5. The followers of one leader's partitions are distributed over all other brokers (as far as
//      rule 2 allows), and so are the second replicas in the lists. So the partitions of a failed
//      broker fail over to many others.
//   6. The seed decides the rest.
// clang-format on
//
// Thread-safe (pure).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/ids.h"
#include "metadata/image/commands.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

// The maximum default for topics without a replication factor.
inline constexpr int32_t kDefaultReplicationFactorMax = 3;

// See rule 4; an even share is the number that each broker would get if all had the same number
// before.
inline constexpr int64_t kShareOfNewMax = 2;

// A partition's brokers, the preferred leader first.
using ReplicaList = std::vector<BrokerId>;

// A broker that can get new replicas, with its load.
struct BrokerLoad {
  BrokerId id = kNoBroker;
  std::string rack;      // empty: none
  int64_t replicas = 0;  // of all topics. Rule 3 only compares them
  int64_t leaders = 0;   // those of which it is the preferred leader
};

// The brokers that can get new replicas, sorted by id: not fenced, draining or being
// decommissioned.
std::vector<BrokerId> UsableBrokers(const MetadataImage& image);

// The same brokers with their loads.
std::vector<BrokerLoad> CountLoads(const MetadataImage& image);

// A replica list for each of `count` new partitions. `brokers` are distinct;
// 1 <= factor <= brokers.size(), count >= 0. Takes about count * factor * brokers steps.
std::vector<ReplicaList> PlaceReplicas(const std::vector<BrokerLoad>& brokers, int32_t factor,
                                       int32_t count, uint64_t seed);

// Whether a broker that is down or draining can get new replicas: it isn't being decommissioned,
// and isn't in `gone` (ControllerLimits).
bool MayBeBack(BrokerId id, const BrokerInfo& broker, const std::vector<BrokerId>& gone);

// Like PlaceReplicas, for the current cluster. A broker's load also counts its bytes. A disk that
// is filling up gets nothing while the others are enough, in as many racks. If fewer than `factor`
// brokers are usable, the remaining replicas are placed on brokers that might come back, and get in
// sync then. Requires one usable broker, and `factor` brokers that are usable or might come back.
std::vector<ReplicaList> PlaceNew(const MetadataImage& image, const ControllerLimits& limits,
                                  int32_t factor, int32_t count, uint64_t seed);

// Validates a user's replica lists for new partitions, beginning with partition `first`. There must
// be at least one list. Each must have at least one broker, and all must have the same length
// (`factor`, or any if it's 0). The brokers of a list must be registered and distinct, and at least
// one must be usable. Replicas on other brokers aren't in sync at first. kInvalidArgument
// (metadata: "partition", and "broker_id" or "replicas"), kNotEnoughReplicas (no broker of a list
// is usable).
absl::Status CheckAssignment(const std::vector<ReplicaList>& assignment, const MetadataImage& image,
                             int32_t first = 0, size_t factor = 0);

}  // namespace catamaran::metadata
