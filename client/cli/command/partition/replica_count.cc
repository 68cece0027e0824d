#include "client/cli/command/partition/replica_count.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "base/error.h"
#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr int kPlanRoundsMax = 8;

// The brokers, with the replicas that they have after the changes so far.
class ReplicaLoads {
 public:
  ReplicaLoads(const client::TopicDescription& topic,
               const std::vector<client::BrokerDetails>& brokers) {
    for (const client::BrokerDetails& each : brokers) {
      const client::BrokerDescription& broker = each.broker;
      const bool runs = broker.state == client::BrokerState::kRunning ||
                        broker.state == client::BrokerState::kDraining;
      loads_[broker.broker_id] = {broker.rack, runs && !broker.decommissioning, 0,
                                  each.replica_count};
    }
    for (const client::PartitionDescription& partition : topic.partitions) {
      for (const BrokerId broker : PlannedFor(partition)) ++loads_[broker].of_topic;
    }
  }

  static const std::vector<BrokerId>& PlannedFor(const client::PartitionDescription& partition) {
    return partition.target_replicas.empty() ? partition.replicas : partition.target_replicas;
  }

  // Undoes what the next two functions did to the partition's `replicas`.
  void TakeBack(const client::PartitionDescription& partition, std::vector<BrokerId>* replicas) {
    for (const BrokerId broker : *replicas) Count(broker, -1);
    *replicas = PlannedFor(partition);
    for (const BrokerId broker : *replicas) Count(broker, 1);
  }

  // False: no broker is left.
  bool AddOne(std::vector<BrokerId>* replicas) {
    std::optional<BrokerId> best;
    for (const auto& [broker, load] : loads_) {
      if (!load.takes_more || IsIn(*replicas, broker)) continue;
      if (!best || Crowding(broker, *replicas) < Crowding(*best, *replicas)) best = broker;
    }
    if (!best.has_value()) return false;
    replicas->push_back(*best);
    Count(*best, 1);
    return true;
  }

  void RemoveOne(const client::PartitionDescription& partition, std::vector<BrokerId>* replicas) {
    const auto dispensability = [&](BrokerId broker) {
      return std::tuple(!IsIn(partition.in_sync_replicas, broker), !loads_.at(broker).takes_more,
                        broker != partition.leader, broker != replicas->front(),
                        Crowding(broker, *replicas));
    };
    const auto worst = std::max_element(
        replicas->begin(), replicas->end(),
        [&](BrokerId a, BrokerId b) { return dispensability(a) < dispensability(b); });
    Count(*worst, -1);
    replicas->erase(worst);
  }

 private:
  struct Load {
    std::string rack;
    bool takes_more = false;
    int64_t of_topic = 0;
    int64_t of_all = 0;
  };

  std::tuple<int64_t, int64_t, int64_t> Crowding(BrokerId broker,
                                                 const std::vector<BrokerId>& replicas) const {
    const Load& load = loads_.at(broker);
    int64_t in_rack = 0;  // other replicas. A broker without a rack shares none
    for (const BrokerId other : replicas) {
      in_rack += other != broker && !load.rack.empty() && loads_.at(other).rack == load.rack;
    }
    return {in_rack, load.of_topic, load.of_all};
  }

  void Count(BrokerId broker, int64_t change) {
    loads_.at(broker).of_topic += change;
    loads_.at(broker).of_all += change;
  }

  std::map<BrokerId, Load> loads_;  // Invariant: has every broker with a replica of the topic
};

}  // namespace

absl::StatusOr<std::vector<std::vector<BrokerId>>> PlanReplicaCount(
    const client::TopicDescription& topic, const std::vector<PartitionIndex>& selected,
    const std::vector<client::BrokerDetails>& brokers, size_t count) {
  ReplicaLoads loads(topic, brokers);
  std::vector<std::vector<BrokerId>> plan;
  for (const PartitionIndex index : selected) {
    plan.push_back(ReplicaLoads::PlannedFor(topic.partitions[static_cast<size_t>(index.value())]));
  }
  // The first partitions choose without knowing what the later ones will have to. So all choose
  // again, until none finds a better choice.
  for (int round = 0; round < kPlanRoundsMax; ++round) {
    const std::vector<std::vector<BrokerId>> before = plan;
    for (size_t i = 0; i < selected.size(); ++i) {
      const auto& partition = topic.partitions[static_cast<size_t>(selected[i].value())];
      std::vector<BrokerId>& replicas = plan[i];
      loads.TakeBack(partition, &replicas);
      while (replicas.size() > count) loads.RemoveOne(partition, &replicas);
      while (replicas.size() < count) {
        if (loads.AddOne(&replicas)) continue;
        return WithHint(MakeError(Reason::kReplicationUnavailable,
                                  Cat(topic.name, "-", selected[i].value(), " can't have ", count,
                                      " replicas, because the running brokers suffice only for ",
                                      replicas.size(), ". Nothing was changed.")),
                        "Start or add brokers. catamaran broker list shows them.");
      }
    }
    if (plan == before) break;
  }
  return plan;
}

}  // namespace catamaran::cli
