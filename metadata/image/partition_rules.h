// The rules for leaders and in-sync replicas when brokers start, stop or fail. Pure: each function
// returns the next state of one partition. The controller turns it into a record and sets its
// epochs.
//
// clang-format off
//   in sync              --fenced-->                   eligible
//   in sync or eligible  --restarted without proof-->  last known
//   any                  --directory lost-->           out
// clang-format on
//
// The first two apply only while the partition has fewer in-sync replicas than min.insync.replicas.
// Otherwise they lead to `out`, too.
//
// See M3 and P11 in docs/invariants.md, and KIP-966 (eligible leader replicas).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "base/ids.h"
#include "metadata/image/broker_list.h"
#include "metadata/image/image.h"
#include "metadata/image/topic_config.h"

namespace catamaran::metadata {

// Why a replica isn't in sync anymore.
enum class DemotionCause : uint8_t {
  kFenced,         // it still has all of its records, and might still run
  kUnproven,       // it restarted, and might have lost unsynced records
  kDirectoryLost,  // it has no records; if no replica with all acknowledged records is left, the
                   // operator decides
};

// The brokers and settings that an election depends on.
struct Electorate {
  const std::map<BrokerId, BrokerInfo>& brokers;  // their states after the change
  int32_t min_in_sync = 1;                        // MinInSync()
  bool unclean = false;                           // elect any running replica if necessary
  // The replica that has just reported that absent brokers have had the time to start.
  BrokerId has_waited = kNoBroker;
  bool is_forced = false;  // an operator asks for the unclean election: it waits for no report
};

// The result of an election.
enum class Election : uint8_t {
  kUnchanged,   // the same leader, or still none
  kChanged,     // a new leader that has all acknowledged records, or none
  kMayHaveLost  // a new leader that might lack acknowledged records
};

// The partition's replicas, without those that a reassignment is adding: they only count when they
// are in sync.
inline const BrokerList& SettledReplicas(const PartitionState& state) {
  return state.move ? state.move->origin : state.replicas;
}

// Whether an election can consider the log of `broker`, if there is no better replica.
inline bool Counts(BrokerId broker, const PartitionState& state) {
  return Holds(SettledReplicas(state), broker) || Holds(state.eligible_leader_replicas, broker) ||
         Holds(state.last_known_eligible, broker);
}

// Whether the replica on `broker` was only added for a move that has since been canceled, or has
// got another target. Even if it isn't in sync, it can have the last intact copy of a batch.
inline bool IsAbandoned(BrokerId broker, const PartitionState& state) {
  return state.move && Holds(state.replicas, broker) && !Holds(state.move->origin, broker) &&
         !Holds(state.move->target, broker);
}

// A move deletes replicas that could repair those that stay. It needn't look for damage if it has
// just copied the log, and leaves two replicas in sync. In the two other cases, it ends only when
// one that stays has verified its log.
//
// Whether the partition's move removes replicas and adds none. Nothing is copied then.
bool OnlyRemovesReplicas(const PartitionState& state);
// Whether all new replicas of its move are in sync, and the move's end would remove a replica, and
// leave only one in sync. That includes the end of a canceled move.
bool LeavesOneCopy(const PartitionState& state);

// Whether the move waits for one of the two reasons, and `broker` can end the wait.
bool MustVerifyForMove(BrokerId broker, const PartitionState& state);

// The effective min.insync.replicas of a partition: at most `replicas`, its number of settled
// replicas.
int32_t MinInSync(const TopicState& topic, const TopicDefaults& defaults, size_t replicas);
// The same in two steps, for many partitions. nullopt: neither the topic nor a default sets it.
std::optional<int32_t> ConfiguredMinInSync(const TopicState& topic, const TopicDefaults& defaults);
int32_t MinInSync(std::optional<int32_t> configured, size_t replicas);

// The number of settled replicas of the partition that has the fewest.
size_t FewestReplicas(const TopicState& topic);

// Whether `broker` lacks a listener for clients that more than half of all brokers have. Clients of
// that listener can't use the partitions that it leads.
bool LacksCommonListener(const std::map<BrokerId, BrokerInfo>& brokers, BrokerId broker);

// Removes `broker` from the sets as the table above says. It might still be the leader: call
// Elect() next.
void DemoteReplica(BrokerId broker, DemotionCause why, int32_t min_in_sync, PartitionState& state);

// Keeps the leader while it can lead. Otherwise, elects the first replica in the replica list that
// is in sync. Without one, the eligible replicas' logs are compared (log_comparison.h). If there
// are none, but all last-known ones are back and have reported their log ends, it elects the
// longest log. With `unclean`, it then elects any running replica, if possible the longest.
// Otherwise, the partition has no leader. A draining broker is elected only if no other broker can
// lead, and one with a slow disk only if all others drain. One that LacksCommonListener leads only
// if all others drain or have a full disk. Raises the leader epoch if the leader changes.
Election Elect(const Electorate& electorate, PartitionState& state);

// Reports the log end of a replica while the partition has no leader. Call Elect() next.
void ReportLogEnd(const LogEnd& log, PartitionState& state);

// Raises the partition's bounds to those that a replica knows, unless they are from before an
// unclean election.
void ReportBounds(const LogMark& committed, Offset log_start, PartitionState& state);

// The leader's log lacks committed records: another in-sync replica leads, or all logs are
// compared. Call Elect() next.
void StepDown(const LogEnd& log, PartitionState& state);

// Makes the first replica the leader if it's in sync, serves and has no slow or full disk. A broker
// that LacksCommonListener gives way to one that doesn't. Returns true if the leader changed.
bool ElectPreferred(const Electorate& electorate, PartitionState& state);

// If the leader's disk is slow, or the leader isn't in sync, elects the first in-sync replica with
// a quick disk that has room. Returns true if there was one.
bool ElectQuicker(const Electorate& electorate, PartitionState& state);

// Sets the in-sync set that the leader reports, which includes the leader. While fewer than
// min_in_sync replicas are in sync, those that left the set stay eligible. `lost` replicas aren't
// eligible: their logs are damaged and have to be copied again.
void SetInSync(BrokerList in_sync, const BrokerList& lost, int32_t min_in_sync,
               PartitionState& state);

}  // namespace catamaran::metadata
