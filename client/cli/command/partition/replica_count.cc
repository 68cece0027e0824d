#include "client/cli/command/partition/replica_count.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/error.h"
#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// A partition, and the replicas that the plan gives it.
struct ReplicaChoice {
  const client::PartitionDescription* partition;
  std::vector<BrokerId> replicas;
};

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
      return std::pair(Dispensability(partition, broker), Crowding(broker, *replicas));
    };
    const auto worst = std::max_element(
        replicas->begin(), replicas->end(),
        [&](BrokerId a, BrokerId b) { return dispensability(a) < dispensability(b); });
    Count(*worst, -1);
    replicas->erase(worst);
  }

  // The first partitions have chosen without knowing what the later ones would have to. So brokers
  // pass replicas on, for as long as that makes their shares of the topic more even.
  void EvenOut(std::vector<ReplicaChoice>* choices) {
    // In sweeps, since a search that fails has read all partitions.
    for (bool has_moved = true; std::exchange(has_moved, false);) {
      for (const auto& [broker, load] : loads_) {
        while (Relieve(broker, choices)) has_moved = true;
      }
    }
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

  std::tuple<bool, bool, bool, bool> Dispensability(const client::PartitionDescription& partition,
                                                    BrokerId broker) const {
    return {!IsIn(partition.in_sync_replicas, broker), !loads_.at(broker).takes_more,
            broker != partition.leader, broker != PlannedFor(partition).front()};
  }

  // Whether `to` is as good a choice as `from`, apart from their loads.
  bool CanReplace(const ReplicaChoice& choice, BrokerId from, BrokerId to) const {
    if (IsIn(choice.replicas, to)) return false;
    const client::PartitionDescription& partition = *choice.partition;
    const bool is_equal = IsIn(PlannedFor(partition), from)
                              ? IsIn(PlannedFor(partition), to) &&
                                    Dispensability(partition, from) == Dispensability(partition, to)
                              : loads_.at(to).takes_more;
    if (!is_equal) return false;
    std::vector<BrokerId> others = choice.replicas;
    std::erase(others, from);
    return std::get<0>(Crowding(to, others)) <= std::get<0>(Crowding(from, others));
  }

  void Replace(ReplicaChoice* choice, BrokerId from, BrokerId to) {
    std::replace(choice->replicas.begin(), choice->replicas.end(), from, to);
    const std::vector<BrokerId>& order = PlannedFor(*choice->partition);
    std::stable_sort(choice->replicas.begin(), choice->replicas.end(), [&](BrokerId a, BrokerId b) {
      return std::find(order.begin(), order.end(), a) < std::find(order.begin(), order.end(), b);
    });
    Count(from, -1);
    Count(to, 1);
  }

  // Searches breadth first for a chain of replacements, each in another partition, from `busy` to
  // a broker with at least two replicas fewer. False: there is none.
  bool Relieve(BrokerId busy, std::vector<ReplicaChoice>* choices) {
    std::map<BrokerId, std::pair<BrokerId, ReplicaChoice*>> replaces = {{busy, {busy, nullptr}}};
    std::set<const ReplicaChoice*> used;
    std::vector<BrokerId> reached = {busy};
    for (size_t next = 0; next < reached.size(); ++next) {
      const BrokerId from = reached[next];
      if (loads_.at(from).of_topic + 2 <= loads_.at(busy).of_topic) {
        for (BrokerId to = from; to != busy; to = replaces.at(to).first) {
          Replace(replaces.at(to).second, replaces.at(to).first, to);
        }
        return true;
      }
      for (ReplicaChoice& choice : *choices) {
        if (!IsIn(choice.replicas, from) || used.contains(&choice)) continue;
        for (const auto& [to, load] : loads_) {
          if (replaces.contains(to) || !CanReplace(choice, from, to)) continue;
          replaces[to] = {from, &choice};
          used.insert(&choice);
          reached.push_back(to);
        }
      }
    }
    return false;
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
  std::vector<ReplicaChoice> choices;
  for (const PartitionIndex index : selected) {
    const auto& partition = topic.partitions[static_cast<size_t>(index.value())];
    choices.push_back({&partition, ReplicaLoads::PlannedFor(partition)});
    std::vector<BrokerId>& replicas = choices.back().replicas;
    while (replicas.size() > count) loads.RemoveOne(partition, &replicas);
    while (replicas.size() < count) {
      if (loads.AddOne(&replicas)) continue;
      return WithHint(MakeError(Reason::kReplicationUnavailable,
                                Cat(topic.name, "-", index.value(), " can't have ", count,
                                    " replicas, because the running brokers suffice only for ",
                                    replicas.size(), ". Nothing was changed.")),
                      "Start or add brokers. catamaran broker list shows them.");
    }
  }
  loads.EvenOut(&choices);
  std::vector<std::vector<BrokerId>> plan;
  for (ReplicaChoice& choice : choices) plan.push_back(std::move(choice.replicas));
  return plan;
}

}  // namespace catamaran::cli
