// What the checks of a cluster's health find. proto/catamaran/v1/cluster_service.proto says what
// each value means, and its enums have the same numbers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "broker/clocks/clock_watch.h"
#include "metadata/image/broker_list.h"

namespace catamaran::broker {

enum class HealthKind : uint8_t {
  kUnspecified,
  kNoController,
  kMetadataStopped,
  kMetadataDiffers,
  kQuorumEven,
  kQuorumSmall,
  kBrokerFenced,
  kBrokerStopped,
  kBrokerDraining,
  kPartitionLost,
  kPartitionAwaitsAll,
  kPartitionAwaitsOne,
  kPartitionBelowMinInSync,
  kPartitionUnderReplicated,
  kPartitionNotPreferred,
  kUpgradeNotFinalized,
  kStorageFull,
  kStorageFailed,
  kClockContradicted,
  kFilesExhausted,
  kDiskSlow,
  kDataOutdated,
  kKafkaListenerMissing,
  kRecordsUnreadable,
  kCommittedDataMissing,
  kAddressUnreachable,
  kCertificateExpiring,
  kPermissionsNotEnforced,
  kListenerMissing,
  kDeadLettersStuck,
  kSecurityOptional,
  kBudgetReached,
  kQueueHeldUp,
  kQueueHasDeadRecords,
  kTransactionOpenLong,
  kTierStalled,
  kTierDamaged,
  kBucketContested,
  kMirrorStopped,
  kMirrorBehind,
  kMirrorDiffers,
  kSettingsDiffer,
  kDataSkewed,
  kNoRoomForMoves,
  kJobsAtRisk,
  kTableFull,
  kTableKeysMisplaced,
  kRecordsMissed,
  kDiskFilling,
};
// Such findings leave the cluster's status as it is, since rolling restarts wait for that.
constexpr bool LeavesStatus(HealthKind kind) {
  return (kind >= HealthKind::kQueueHeldUp && kind <= HealthKind::kTransactionOpenLong) ||
         (kind >= HealthKind::kMirrorStopped && kind <= HealthKind::kSettingsDiffer) ||
         (kind >= HealthKind::kJobsAtRisk && kind <= HealthKind::kDiskFilling);
}
enum class HealthSeverity : uint8_t { kInfo = 1, kWarning, kCritical };

struct BrokerClock {
  ClockReport report;
  std::optional<Duration> disk_full_in;
};

// One partition, as an example for a finding about many.
struct PartitionHealth {
  std::string topic;
  PartitionIndex index{0};
  BrokerId leader = kNoBroker;
  metadata::BrokerList replicas;
  metadata::BrokerList in_sync_replicas;
  int32_t min_in_sync = 1;
};

struct HealthFinding {
  HealthKind kind = HealthKind::kUnspecified;
  HealthSeverity severity = HealthSeverity::kCritical;
  std::string message;
  std::string action;
  int64_t count = 0;
  std::vector<BrokerId> brokers;
  std::vector<PartitionHealth> partitions;
  std::map<BrokerId, BrokerClock> clocks;
  std::map<BrokerId, Duration> sync_times;  // of slow disks; 0: not known
};

// Problems that only the broker itself knows, and the metadata doesn't.
struct StorageTrouble {
  std::set<BrokerId> full;                  // refuse records, so as to keep some space free
  std::set<BrokerId> failed;                // couldn't sync: store nothing until they're restarted
  std::set<BrokerId> out_of_files;          // had no file descriptor left a moment ago
  std::map<BrokerId, BrokerClock> clocks;   // clocks that other brokers contradict
  std::map<BrokerId, Duration> slow_disks;  // how long a sync takes
  // Findings in each broker's own words, such as kRecordsUnreadable and kCertificateExpiring.
  std::map<HealthKind, std::map<BrokerId, HealthFinding>> losses;
  // Brokers whose data directories the controller rejects.
  std::set<BrokerId> outdated;
};

}  // namespace catamaran::broker
