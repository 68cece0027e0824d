#include "metadata/controller/rebalance.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/text.h"
#include "metadata/controller/partition_moves.h"
#include "metadata/image/commands.h"

namespace catamaran::metadata {
namespace {

BrokerList With(BrokerList replicas, BrokerId old, BrokerId other) {
  std::replace(replicas.begin(), replicas.end(), old, other);
  return replicas;
}

class Planner {
 public:
  Planner(const MetadataImage& image, size_t copies_max) : book_(image), copies_left_(copies_max) {
    for (const auto& [name, topic] : image.topics()) {
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        const PartitionState& state = topic->partitions[i];
        if (state.move) continue;
        const TopicPartitionId id{topic->id, PartitionIndex(static_cast<int32_t>(i))};
        plans_.push_back({id, name, state.replicas, state.replicas});
        const size_t place = plans_.size() - 1;
        for (BrokerId broker : state.replicas) held_[broker].insert(HeldBy(broker, place));
      }
    }
    // The trash is soon gone, so it's neither worth a copy nor a reason for one.
    for (const auto& [directory, topic] : image.trash()) {
      for (const PartitionState& state : topic->partitions) book_.Note(FinalReplicas(state), {});
    }
    for (const auto& [id, broker] : book_.brokers()) {
      if (broker.usable) usable_.push_back(id);
    }
  }

  std::vector<PlannedMove> Plan() {
    for (size_t i = 0; i < plans_.size(); ++i) SpreadOverRacks(i);
    while (MoveOne()) {
    }
    LevelLeaders();
    std::erase_if(plans_, [](const PlannedMove& plan) { return plan.from == plan.to; });
    // One command has a limit: the rest is for the next one.
    if (plans_.size() > kMovesMax) {
      std::stable_partition(plans_.begin(), plans_.end(),
                            [](const PlannedMove& plan) { return plan.copies(); });
      plans_.resize(kMovesMax);
    }
    return std::move(plans_);
  }

 private:
  // Whether the broker leads other replicas there, and the partition's index in plans_.
  using Held = std::pair<bool, size_t>;
  Held HeldBy(BrokerId id, size_t place) const {
    const BrokerList& replicas = plans_[place].to;
    return {replicas.front() == id && replicas.size() > 1, place};
  }

  int64_t InRack(const BrokerList& replicas, const std::string& rack) const {
    return std::count_if(replicas.begin(), replicas.end(), [&](BrokerId id) {
      return book_.brokers().contains(id) && book_.RackOf(id) == rack;
    });
  }
  bool IsUsable(BrokerId id) const {
    return std::binary_search(usable_.begin(), usable_.end(), id);
  }
  int64_t ReplicasOf(BrokerId id) const { return book_.brokers().at(id).replicas; }
  int64_t LeadersOf(BrokerId id) const { return book_.brokers().at(id).leaders; }

  void Move(size_t place, BrokerId from, BrokerId to) {
    PlannedMove& plan = plans_[place];
    if (!plan.copies()) --copies_left_;
    const BrokerList after = With(plan.to, from, to);
    book_.Note(plan.to, after);
    held_[from].erase(HeldBy(from, place));
    plan.to = after;
    held_[to].insert(HeldBy(to, place));
    // Only this partition can have new moves.
    for (BrokerId old : after) {
      if (!IsUsable(old)) continue;
      for (BrokerId other : usable_) {
        const auto searched = searched_.find({old, other});
        if (searched == searched_.end() || !Fits(after, old, other)) continue;
        searched->second = std::min(searched->second, HeldBy(old, place));
      }
    }
  }

  // Rule 1 (rebalance.h).
  void SpreadOverRacks(size_t place) {
    while (copies_left_ > 0) {
      const BrokerList& replicas = plans_[place].to;
      // From the fullest broker of the fullest rack to the emptiest broker of the emptiest one.
      std::optional<std::tuple<int64_t, int64_t, BrokerId>> from, to;
      for (BrokerId id : usable_) {
        const std::tuple key(InRack(replicas, book_.RackOf(id)), ReplicasOf(id), id);
        if (Holds(replicas, id)) {
          if (!from || *from < key) from = key;
        } else if (!to || key < *to) {
          to = key;
        }
      }
      if (!from || !to || std::get<0>(*from) < std::get<0>(*to) + 2) return;
      Move(place, std::get<2>(*from), std::get<2>(*to));
    }
  }

  // Whether the replicas stay spread over racks as well as before if `to` replaces `from`.
  bool Fits(const BrokerList& replicas, BrokerId from, BrokerId to) const {
    if (Holds(replicas, to)) return false;
    const std::string& old_rack = book_.RackOf(from);
    const std::string& rack = book_.RackOf(to);
    return rack == old_rack || InRack(replicas, rack) < InRack(replicas, old_rack);
  }

  // Prefers a partition that `from` doesn't lead: then its leader stays.
  std::optional<size_t> FindMovable(BrokerId from, BrokerId to) {
    Held& searched = searched_[{from, to}];
    const std::set<Held>& held = held_[from];
    for (auto it = held.lower_bound(searched); it != held.end(); ++it) {
      if (!Fits(plans_[it->second].to, from, to)) continue;
      searched = *it;
      return it->second;
    }
    searched = {true, plans_.size()};
    return std::nullopt;
  }

  // Rule 2: moves a replica from a fuller broker to an emptier one. Each step reduces the sum of
  // the squares, so it ends.
  bool MoveOne() {
    if (copies_left_ == 0) return false;
    std::vector<BrokerId> by_load = usable_;
    std::stable_sort(by_load.begin(), by_load.end(),
                     [this](BrokerId a, BrokerId b) { return ReplicasOf(a) < ReplicasOf(b); });
    for (auto from = by_load.rbegin(); from != by_load.rend(); ++from) {
      for (BrokerId to : by_load) {
        if (ReplicasOf(*from) < ReplicasOf(to) + 2) break;
        const std::optional<size_t> place = FindMovable(*from, to);
        if (!place) continue;
        Move(*place, *from, to);
        return true;
      }
    }
    return false;
  }

  // Rule 3. Repeats until nothing changes: a broker that gives away a leader might take another
  // one.
  void LevelLeaders() {
    for (bool changed = true; changed;) {
      changed = false;
      for (PlannedMove& plan : plans_) {
        const BrokerId leader = plan.to.front();
        BrokerId best = leader;
        for (BrokerId id : plan.to) {
          if (IsUsable(id) && (!IsUsable(best) || LeadersOf(id) < LeadersOf(best))) best = id;
        }
        const bool better = IsUsable(leader) && LeadersOf(leader) >= LeadersOf(best) + 2;
        if (!better) continue;
        BrokerList after = plan.to;
        std::swap(*after.begin(), *std::find(after.begin(), after.end(), best));
        book_.Note(plan.to, after);
        plan.to = after;
        changed = true;
      }
    }
  }

  ReplicaBook book_;
  size_t copies_left_;
  std::vector<BrokerId> usable_;  // sorted
  std::vector<PlannedMove> plans_;
  std::map<BrokerId, std::set<Held>> held_;
  // By source and target: no partition before this one can be moved.
  std::map<std::pair<BrokerId, BrokerId>, Held> searched_;
};

}  // namespace

ReplicaBook::ReplicaBook(const MetadataImage& image) {
  for (const auto& [id, broker] : image.brokers()) {
    // No configured rack can have this name.
    const std::string rack = broker.rack.empty() ? Cat("\n", id.value()) : broker.rack;
    const bool usable = !broker.fenced && !broker.draining && !broker.decommissioning;
    brokers_[id] = {rack, usable, 0, 0};
  }
  for (const auto& [id, count] : image.replica_counts()) {
    brokers_[id].replicas = count.replicas;
    brokers_[id].leaders = count.preferred;
  }
  for (const TopicPartitionId& id : image.moving()) {
    const PartitionState& state = *image.FindPartition(id);
    Note(state.replicas, FinalReplicas(state));
  }
}

void ReplicaBook::Count(const BrokerList& replicas, int64_t change) {
  for (BrokerId id : replicas) brokers_[id].replicas += change;
  if (!replicas.empty()) brokers_[replicas.front()].leaders += change;
}

void ReplicaBook::Note(const BrokerList& before, const BrokerList& after) {
  Count(before, -1);
  Count(after, 1);
}

std::optional<BrokerList> ReplicaBook::Replace(const BrokerList& replicas,
                                               const std::function<bool(BrokerId)>& leaves) {
  BrokerList after = replicas;
  for (BrokerId& replica : after) {
    if (!leaves(replica)) continue;
    // The rack with the fewest of the remaining replicas, then its emptiest broker.
    std::optional<std::tuple<int64_t, int64_t, BrokerId>> best;
    for (const auto& [id, broker] : brokers_) {
      if (!broker.usable || Holds(after, id) || leaves(id)) continue;
      const std::string& rack = broker.rack;
      const int64_t in_rack = std::count_if(after.begin(), after.end(), [&](BrokerId other) {
        return !leaves(other) && brokers_[other].rack == rack;
      });
      const std::tuple key(in_rack, broker.replicas, id);
      if (!best || key < *best) best = key;
    }
    if (!best) return std::nullopt;
    replica = std::get<2>(*best);
  }
  Note(replicas, after);
  return after;
}

bool PlannedMove::copies() const {
  return std::any_of(to.begin(), to.end(), [this](BrokerId id) { return !Holds(from, id); });
}

std::vector<PlannedMove> PlanRebalance(const MetadataImage& image, size_t copies_max) {
  return Planner(image, copies_max).Plan();
}

}  // namespace catamaran::metadata
