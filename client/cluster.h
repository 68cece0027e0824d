// The cluster and its brokers, as Admin returns them. Plain values. cluster_service.proto and
// broker_service.proto in proto/catamaran/v1 explain them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace catamaran::client {

enum class BrokerState : uint8_t { kUnknown, kRunning, kFenced, kDraining };

struct BrokerDescription {
  BrokerId broker_id;
  std::string address;
  std::string rack;
  BrokerState state = BrokerState::kUnknown;
  int64_t broker_epoch = 0;
  std::map<std::string, std::string> listeners;  // name to "host:port"
  std::optional<DirectoryId> directory_id;       // nullopt: not known
  int32_t feature_level_min = 0;
  int32_t feature_level_max = 0;
  bool draining = false;         // also set while it is fenced
  bool stopped_cleanly = false;  // it is then fenced
  bool decommissioning = false;  // it is being removed from the cluster
};

struct ClusterDescription {
  std::string cluster_id;
  BrokerId answering_broker = kNoBroker;
  BrokerId controller = kNoBroker;
  std::vector<BrokerDescription> brokers;  // by id
  int32_t topic_count = 0;
  int32_t partition_count = 0;
  MetadataRevision revision;
  std::string version;
  int64_t request_bytes_max = 0;
  int64_t batch_bytes_max = 0;
  int32_t feature_level = 0;
  std::string grpc_version;  // of the answering broker
  std::string sizing;        // likewise: its machine, and the sizes that it derives, for people
};

// A broker with its numbers of replicas and leaders.
struct BrokerDetails {
  BrokerDescription broker;
  bool is_controller = false;
  int64_t replica_count = 0;
  int64_t in_sync_replica_count = 0;
  int64_t leader_count = 0;
  int64_t preferred_leader_count = 0;
  int64_t movable_leader_count = 0;  // partitions that another broker could lead immediately
  int64_t leaderless_replica_count = 0;
  bool is_empty = false;  // it has no replicas, and none is being moved to it
};

struct BrokerChange {
  bool changed = false;  // false: nothing had to be changed
  BrokerDetails broker;
};

// Whether a broker deletes records by age. ClockState in cluster_service.proto explains the values.
enum class ClockState : uint8_t {
  kUnknown = 0,
  kSettling = 1,
  kContradicted = 2,
  kConfirmed = 3,
  kConfirmedByOperator = 4,
};

struct BrokerClock {
  BrokerId broker = kNoBroker;
  TimestampMs time{0};
  ClockState state = ClockState::kUnknown;
  int64_t ahead_ms = 0;  // ahead of the other brokers' clocks; negative: behind
  int32_t asked_count = 0;
  int32_t agreeing_count = 0;
  int64_t settles_in_ms = 0;
  std::optional<int64_t> disk_full_in_ms;  // absent: no such forecast
};

struct ClockConfirmation {
  bool changed = false;  // false: the broker already deleted records by age
  BrokerClock clock;
};

enum class HealthStatus : uint8_t { kUnknown, kHealthy, kDegraded, kUnavailable };
enum class HealthSeverity : uint8_t { kUnknown, kInfo, kWarning, kCritical };

// Numbered as HealthFindingKind in cluster_service.proto. kUnknown: a kind of a newer version.
enum class HealthFindingKind : uint8_t {
  kUnknown = 0,
  kNoController = 1,
  kMetadataStopped = 2,
  kMetadataDiffers = 3,
  kQuorumEven = 4,
  kQuorumSmall = 5,
  kBrokerFenced = 6,
  kBrokerStopped = 7,
  kBrokerDraining = 8,
  kPartitionLost = 9,
  kPartitionAwaitsAll = 10,
  kPartitionAwaitsOne = 11,
  kPartitionBelowMinInSync = 12,
  kPartitionUnderReplicated = 13,
  kPartitionNotPreferred = 14,
  kUpgradeNotFinalized = 15,
  kStorageFull = 16,
  kStorageFailed = 17,
  kClockContradicted = 18,
  kFilesExhausted = 19,
  kDiskSlow = 20,
  kDataOutdated = 21,
  kKafkaListenerMissing = 22,
  kRecordsUnreadable = 23,
  kCommittedDataMissing = 24,
  kAddressUnreachable = 25,
  kCertificateExpiring = 26,
  kPermissionsNotEnforced = 27,
  kListenerMissing = 28,
  kDeadLettersStuck = 29,
  kSecurityOptional = 30,
  kBudgetReached = 31,
  kQueueHeldUp = 32,
  kQueueHasDeadRecords = 33,
  kTransactionOpenLong = 34,
  kTierStalled = 35,
  kTierDamaged = 36,
  kBucketContested = 37,
  kMirrorStopped = 38,
  kMirrorBehind = 39,
  kMirrorDiffers = 40,
  kSettingsDiffer = 41,
  kDataSkewed = 42,
  kNoRoomForMoves = 43,
  kJobsAtRisk = 44,
  kTableFull = 45,
  kTableKeysMisplaced = 46,
  kRecordsMissed = 47,
  kDiskFilling = 48,
};
inline constexpr HealthFindingKind kHealthFindingKindLast = HealthFindingKind::kDiskFilling;

struct PartitionHealth {
  std::string topic;
  PartitionIndex partition;
  BrokerId leader = kNoBroker;
  std::vector<BrokerId> replicas;
  std::vector<BrokerId> in_sync_replicas;
  int32_t min_in_sync_replicas = 0;
};

struct HealthFinding {
  HealthFindingKind kind = HealthFindingKind::kUnknown;
  HealthSeverity severity = HealthSeverity::kUnknown;
  std::string message;  // what is wrong and what it affects
  std::string action;   // what to do; can be empty
  int64_t count = 0;
  std::vector<BrokerId> brokers;            // some of them
  std::vector<PartitionHealth> partitions;  // examples
  std::vector<BrokerClock> clocks;          // of kClockContradicted
};

struct ClusterCounts {
  int64_t brokers_running = 0;
  int64_t brokers_fenced = 0;
  int64_t brokers_draining = 0;
  int64_t partitions = 0;
  int64_t partitions_leaderless = 0;
  int64_t partitions_below_min_in_sync = 0;
  int64_t partitions_at_min_in_sync = 0;
  int64_t partitions_under_replicated = 0;
  int64_t partitions_not_preferred = 0;
  int64_t partitions_preferred_offline = 0;
  bool operator==(const ClusterCounts&) const = default;
};

struct HealthReport {
  HealthStatus status = HealthStatus::kUnknown;
  std::vector<HealthFinding> findings;  // most severe first
  ClusterCounts counts;
  BrokerId answering_broker = kNoBroker;
  BrokerId controller = kNoBroker;
  MetadataRevision revision;
  std::string cluster_id;
};

// Numbered as in cluster_service.proto. kUnknown: a level of a newer version.
enum class CheckLevel : uint8_t { kUnknown = 0, kOk = 1, kWarning = 2, kFailure = 3 };

// What one check of the cluster found.
struct CheckResult {
  std::string check;    // such as "quorum-voters"; never renamed
  std::string subject;  // such as "broker 2"; empty: the whole cluster
  CheckLevel level = CheckLevel::kUnknown;
  std::string found;
  std::string advice;  // empty if nothing is wrong
};

enum class RestartMoment : uint8_t { kBefore, kAfter };

// Numbered as RestartObstacleKind in broker_service.proto. kUnknown: a kind of a newer version.
enum class RestartObstacleKind : uint8_t {
  kUnknown = 0,
  kNoController = 1,
  kQuorumLosesMajority = 2,
  kPartitionLosesLeader = 3,
  kPartitionBelowMinInSync = 4,
  kBrokerNotServing = 5,
  kReplicaNotInSync = 6,
};
inline constexpr RestartObstacleKind kRestartObstacleKindLast =
    RestartObstacleKind::kReplicaNotInSync;

struct RestartObstacle {
  RestartObstacleKind kind = RestartObstacleKind::kUnknown;
  std::string message;
  int64_t count = 0;                        // of partitions
  std::vector<PartitionHealth> partitions;  // examples
};

struct RestartCheck {
  bool may_go_on = false;
  std::vector<RestartObstacle> obstacles;  // most severe first
};

struct Election {
  std::string topic;                       // empty: all topics
  std::vector<PartitionIndex> partitions;  // of the topic; empty: all
  bool unclean = false;  // elect any running replica for partitions without a leader: records that
                         // it lacks are lost
};
struct ElectionResult {
  int32_t changed_count = 0;
  int32_t leaderless_count = 0;  // of the requested partitions
};

struct FeatureLevelChange {
  int32_t feature_level = 0;
  int32_t previous_feature_level = 0;
};

}  // namespace catamaran::client
