// The steps of moving a partition to other brokers (KIP-455). Pure: each function returns the next
// state of one partition, like those in metadata/image/partition_rules.h.
//
// clang-format off
//   waits   It has its previous replicas. Other partitions are copied first.
//   copies  It has its previous replicas and those of the target.
//   ends    In one record, when all new replicas are in sync, and enough of the target's replicas
//           are. The replicas outside the target are removed. If the leader is one of them, another
//           replica of the target becomes the leader. Without new replicas, or if only one
//           would be left in sync, one that stays must have verified its log (AwaitsVerification).
// clang-format on
//
// A new replica can't lead until it is in sync. A replica that isn't in the target stays as long as
// it is needed: a move never makes the in-sync set smaller than min.insync.replicas (P14 in
// docs/invariants.md).
//
// Canceling a move starts a move back to the previous replicas, which copies nothing. That, or
// another target, abandons the new replicas (IsAbandoned). They stay, so that they can repair the
// others, until two others are in sync or one of the target has verified its log.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "metadata/image/broker_list.h"
#include "metadata/image/image.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::metadata {

// Brokers of 0.5.0 verify no log for an abandoned replica that isn't in sync.
// From this level on, a canceled move keeps its new replicas while they might have the last intact
// copy of a batch.
inline constexpr int32_t kFeatureLevelOfVerifiedCancels = 25;

// The partition's replicas after its move, or the current ones if it has no move.
const BrokerList& FinalReplicas(const PartitionState& state);

// Whether all replicas of the target are made; false without a move.
bool IsCopying(const PartitionState& state);

// Starts a move to `target`, or back to the original replicas. During a move, replaces the previous
// target.
void SetTarget(const BrokerList& target, PartitionState& state);

// The target's brokers get replicas. Only for a partition with a move.
void BeginCopying(PartitionState& state);

// Whether the move can't end before a replica has verified its log (see MustVerifyForMove).
bool AwaitsVerification(const PartitionState& state);

// Removes the abandoned replicas that can't be elected, whatever batches they have.
void DropAbandonedReplicas(PartitionState& state);

// Ends the move if `may_end` and the replicas allow it. Otherwise removes the abandoned replicas
// that aren't needed. `electorate.min_in_sync` applies until the end, and `min_in_sync_after`
// afterwards.
void AdvanceMove(const Electorate& electorate, int32_t min_in_sync_after, PartitionState& state,
                 bool may_end = true);

// Whether the broker has no replica, and none is being moved to it.
bool IsEmptied(BrokerId broker, const MetadataImage& image);

// What would be lost with the broker's directory: partitions of which no other broker may hold what
// was acknowledged. `gone` are brokers whose directories were shut out of the quorum before, and so
// never come back.
struct LastCopies {
  int partitions = 0;
  std::string example;  // "topic-0"
};
LastCopies LastCopiesOn(BrokerId broker, const MetadataImage& image,
                        const std::vector<BrokerId>& gone);

// Whether the directory may be shut out of the quorum, and so of the cluster, for good.
// kBrokerNotEmpty when its broker runs on it and holds replicas, or has a last copy.
absl::Status CheckMayBeRemoved(BrokerId broker, DirectoryId directory, const MetadataImage& image,
                               const std::vector<BrokerId>& gone);

}  // namespace catamaran::metadata
