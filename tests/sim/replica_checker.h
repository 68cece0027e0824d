// Looks at the replicas of all brokers at once: what must hold between them (invariants.md P4, P5,
// P7, P15), and what no client may notice for a long time.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "broker/replica/core/replica_core.h"
#include "metadata/image/image.h"
#include "tests/sim/sim_broker.h"
#include "tests/sim/vandal.h"

namespace catamaran::sim {

// The first readable offset on the disk of a replica that serves.
Offset LocalStartOf(const broker::ReplicaCore& core);

class ReplicaChecker {
 public:
  using Brokers = std::vector<std::unique_ptr<SimBroker>>;

  // What doesn't hold now; empty: all does. Between two events.
  std::string Check(const Brokers& brokers, const Vandal& vandal);
  // A broker that lags behind in metadata, or a partition that isn't whole: not led, or not all
  // replicas in sync. Empty: there is none.
  static std::string Incomplete(const Brokers& brokers);
  // A log with a batch that doesn't match its checksum. Empty: there is none.
  static std::string Damaged(const Brokers& brokers);

  // What each broker has of each partition.
  static std::string DescribeAll(const Brokers& brokers);

 private:
  struct Member {
    BrokerId broker = kNoBroker;
    const broker::ReplicaCore* core = nullptr;
    bool was_harmed = false;
  };
  struct Partition {
    std::string name;
    const metadata::PartitionState* state = nullptr;
    bool always_synced = false;
    std::vector<Member> members;  // that run, in the life that the metadata know
  };
  // Where the log began when its leader was first seen to lead, by partition.
  struct Reign {
    LeaderEpoch epoch{-1};
    Offset log_start{0};
  };

  static std::string Describe(const Brokers& brokers, const TopicPartitionId& id);
  static metadata::ImageRef Newest(const Brokers& brokers);
  std::string CheckPartition(TopicPartitionId id, const Partition& partition);
  static std::string CheckHolds(const Partition& partition, const Member& leader);
  static std::string CheckSameEpochs(const Partition& partition);
  static std::string CheckSessions(const Partition& partition, const Member& leader);

  std::map<TopicPartitionId, Reign> reigns_;
};

}  // namespace catamaran::sim
