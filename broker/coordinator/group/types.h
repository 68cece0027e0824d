// Basic types of consumer groups: plain values.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/times.h"

namespace catamaran::broker {

// A member epoch rises over the whole life of a group: when assignments change, all affected
// members get the group's next epoch. So an epoch identifies one of a member's assignments, and
// shows whether a message is older than a later join.
struct MemberEpochTag : IdTag<true> {};
using MemberEpoch = StrongId<MemberEpochTag, int32_t>;

// Partitions in ascending order, without duplicates.
using PartitionSet = std::vector<TopicPartitionId>;
PartitionSet AsPartitionSet(std::vector<TopicPartitionId> partitions);

// A partition that a member has, and the member's epoch when it got the partition.
struct Holding {
  TopicPartitionId partition;
  MemberEpoch since{0};
  bool operator==(const Holding&) const = default;
};
using Holdings = std::vector<Holding>;  // by partition, without duplicates

// Returns nullptr if the member doesn't have the partition.
const Holding* FindHolding(const Holdings& holdings, const TopicPartitionId& partition);
PartitionSet PartitionsOf(const Holdings& holdings);
bool Contains(const PartitionSet& set, const TopicPartitionId& partition);

// Persisted (GroupMemberRecord.assignor): never renumber.
enum class AssignorKind : uint8_t { kUniform = 0, kRange = 1 };
const char* AssignorName(AssignorKind assignor);

// How a member talks to the coordinator. Only Kafka's two protocols can share a group.
enum class GroupProtocol : uint8_t { kGrpc, kKafkaConsumer, kKafkaClassic };

inline constexpr Duration kSessionTimeoutDefault = std::chrono::seconds(45);
inline constexpr Duration kRebalanceTimeoutDefault = std::chrono::seconds(300);
// Kafka's clients send `max.poll.interval.ms`, which many set to the largest number.
inline constexpr Duration kKafkaRebalanceTimeoutMax = std::chrono::hours(24);

// A member's subscription and settings.
struct Subscription {
  std::vector<std::string> topics;
  std::string topic_pattern;  // RE2, validated
  std::string instance_id;
  std::string rack;
  AssignorKind assignor = AssignorKind::kUniform;
  Duration session_timeout = kSessionTimeoutDefault;
  Duration rebalance_timeout = kRebalanceTimeoutDefault;
  bool operator==(const Subscription&) const = default;
};

// A committed offset.
struct StoredOffset {
  Offset offset{0};  // of the next record to read
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::string metadata;
  TimestampMs committed_at{0};
  MemberEpoch member_epoch{0};  // of the member that committed it; 0: not a member
  int64_t sequence = 0;         // of its commit; 0: unknown
  std::optional<Offset> tombstones_from = std::nullopt;  // as the member knew it

  // By a mirror. Then `sequence` is minus OffsetCopies::stamp. Persisted.
  bool is_copied() const { return member_epoch == MemberEpoch(0) && sequence < 0; }
  bool operator==(const StoredOffset&) const = default;
};

// StoredOffset::sequence of an offset that a member has committed in a transaction. Persisted.
inline constexpr int64_t kTransactedSequence = INT64_MIN;

// An offset that is committed if its transaction commits.
struct PendingOffset {
  StoredOffset offset;
  ProducerEpoch epoch{0};
  TransactionNumber number{0};
  int64_t order = 0;  // higher than in each earlier pending offset of the partition
  bool operator==(const PendingOffset&) const = default;
};

enum class GroupPhase : uint8_t {
  kEmpty,        // no members
  kReconciling,  // members are releasing partitions, or about to get some
  kStable,       // every member has its target assignment
};

enum class ClassicPhase : uint8_t { kEmpty, kJoining, kSyncing, kStable };

// An assignor that a classic member supports, and the member's metadata for the group's leader.
struct ClassicProtocol {
  std::string name;
  std::string metadata;
  bool operator==(const ClassicProtocol&) const = default;
};

// The identity and settings in a classic member's join request.
struct ClassicProfile {
  std::string instance_id;
  std::string client_id;
  std::string client_host;
  Duration session_timeout{0};
  Duration rebalance_timeout{0};
  std::vector<ClassicProtocol> protocols;  // in order of preference
  bool operator==(const ClassicProfile&) const = default;
};

// Whether `name` has 1 to kGroupNameBytesMax bytes of UTF-8 without control characters. Kafka's
// clients can use such a name for a group, an instance or a protocol.
bool IsPrintableName(const std::string& name);

// The size limit of a classic member's protocols, and of its assignment. Both share a record.
inline constexpr int64_t kClassicPartBytesMax = 500'000;
static_assert(2 * kClassicPartBytesMax < 1 << 20, "a record fits into a batch");
inline constexpr size_t kClassicProtocolsMax = 32;
// The size limit of all members of a classic group. The leader gets their metadata in one answer.
inline constexpr int64_t kClassicGroupBytesMax = 32 << 20;

// Limits that the API fixes.
inline constexpr size_t kGroupNameBytesMax = 249;
inline constexpr size_t kMemberIdBytesMax = 64;
inline constexpr size_t kOffsetMetadataBytesMax = 4'096;
inline constexpr size_t kOffsetsPerCommitMax = 10'000;
inline constexpr size_t kSubscribedTopicsMax = 1'000;
inline constexpr size_t kMembersPerGroupMax = 5'000;
// The topics of all members' subscriptions together, except those of classic members. Bounds a
// group's size and its description.
inline constexpr size_t kSubscribedTopicsPerGroupMax = 100'000;
// The distinct patterns in a group. Each is matched against every topic of the cluster.
inline constexpr size_t kPatternsPerGroupMax = 50;
// The groups in one partition of __consumer_offsets.
inline constexpr size_t kGroupsPerCoordinatorMax = 20'000;

}  // namespace catamaran::broker
