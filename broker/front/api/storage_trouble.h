// Problems that only the broker itself knows, and the metadata doesn't: a full, failed or slow
// disk, records that are out of reach, a lack of file descriptors, or a clock that disagrees with
// other brokers.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "base/clock.h"
#include "base/ids.h"
#include "broker/front/api/remote_calls.h"
#include "catamaran/v1/cluster_service.pb.h"

namespace catamaran::broker {

struct StorageTrouble {
  std::set<BrokerId> full;          // refuse records, so as to keep some space free
  std::set<BrokerId> failed;        // couldn't sync: store nothing until they're restarted
  std::set<BrokerId> out_of_files;  // had no file descriptor left a moment ago
  std::map<BrokerId, v1::BrokerClock> clocks;  // that others contradict
  std::map<BrokerId, v1::BrokerDisk> slow_disks;
  // RECORDS_UNREADABLE and COMMITTED_DATA_MISSING, in each broker's own words.
  std::map<v1::HealthFindingKind, std::map<BrokerId, v1::HealthFinding>> losses;
  // Brokers whose data directories the controller rejects.
  std::set<BrokerId> outdated;
};

// Asks each of `brokers` for its problems. `done` runs once, on any thread, by `deadline` or a
// little later. A broker that doesn't answer is reported without problems.
void GatherStorageTrouble(RemoteCalls& calls, const std::vector<BrokerId>& brokers,
                          MonotonicTime deadline, absl::AnyInvocable<void(StorageTrouble)> done);

}  // namespace catamaran::broker
