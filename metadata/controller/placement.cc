#include "metadata/controller/placement.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/random.h"
#include "base/text.h"
#include "metadata/controller/placement_quotas.h"
#include "metadata/controller/replica_book.h"

namespace catamaran::metadata {
namespace {

bool IsUsable(const BrokerInfo& broker) {
  return !broker.fenced && !broker.draining && !broker.decommissioning;
}

// Chooses the replicas of one partition after the other, so that in the end every quota is met
// exactly. A broker whose remaining quota is as large as the number of remaining partitions must be
// in each of them. So must a rack with its extra replica. Every other choice leaves space for them.
// Since each choice keeps "remaining quota <= remaining partitions" true for all brokers, there's
// always one that can be chosen (Gale and Ryser's theorem on matrices of zeros and ones with given
// sums).
//
// Among these brokers, it chooses the one that is furthest behind its quota. Followers are counted
// per leader, so that each leader's followers are spread (rule 5).
class Picker {
 public:
  Picker(const std::vector<PlacementBroker>& brokers, size_t racks, int64_t factor, int64_t count,
         Random& random)
      : factor_(factor), partitions_left_(count), random_(random), racks_(racks) {
    PlacementQuotas quotas = ComputeQuotas(brokers, factor, count, kShareOfNewMax, random);
    extras_per_partition_ = quotas.extras_per_partition;
    for (size_t r = 0; r < racks; ++r) racks_[r].base = quotas.base[r];
    for (size_t i = 0; i < brokers.size(); ++i) {
      Broker& broker = brokers_.emplace_back();
      broker.rack = brokers[i].rack;
      broker.left = quotas.replicas[i];
      broker.leaders_left = quotas.leaders[i];
      broker.leader_weight = WeightOf(quotas.leaders[i]);
      broker.follower_weight = WeightOf(quotas.replicas[i] - quotas.leaders[i]);
      racks_[broker.rack].left += broker.left;
    }
  }

  // Returns indexes of brokers in the list; the preferred leader first.
  std::vector<size_t> Next() {
    Begin();
    std::vector<size_t> chosen{PickLeader()};
    Broker& leader = brokers_[chosen[0]];
    if (leader.led++ == 0) leader.followers.resize(brokers_.size());
    leader.leaders_left = std::max<int64_t>(leader.leaders_left - 1, 0);
    Take(chosen[0]);
    while (static_cast<int64_t>(chosen.size()) < factor_) {
      const size_t follower = PickFollower(leader);
      ++leader.followers[follower].all;
      ++brokers_[follower].followed;
      Take(follower);
      chosen.push_back(follower);
    }
    if (chosen.size() > 2) PutNextInLine(leader, chosen);
    --partitions_left_;
    return chosen;
  }

 private:
  struct Followed {
    int32_t all = 0;
    int32_t next_in_line = 0;
  };
  struct Broker {
    size_t rack = 0;
    int64_t left = 0;  // replicas; Invariant: <= partitions_left_ between partitions
    int64_t leaders_left = 0;
    int64_t led = 0;
    int64_t followed = 0;
    int64_t leader_weight = 0;
    int64_t follower_weight = 0;
    bool chosen = false;  // for the current partition
    bool must = false;    // must get a replica of the current partition
    std::vector<Followed> followers;
  };
  struct Rack {
    int64_t base = 0;  // replicas of each partition
    int64_t left = 0;  // of all partitions; Invariant: base * n <= left <= (base + 1) * n
    // In the current partition:
    int64_t base_room = 0;
    int64_t must_left = 0;  // brokers that must be in it but aren't yet
    bool may_take_extra = false;
    bool must_take_extra = false;
  };

  // The weight of one unit of a quota: a small quota fills quickly.
  static int64_t WeightOf(int64_t quota) {
    return (int64_t{1} << 32) / std::max<int64_t>(quota, 1);
  }

  void Begin() {
    extras_left_ = extras_per_partition_;
    extras_reserved_ = 0;
    for (Rack& rack : racks_) {
      const int64_t extra = rack.left - rack.base * partitions_left_;
      rack.base_room = rack.base;
      rack.must_left = 0;
      rack.may_take_extra = extra > 0;
      rack.must_take_extra = extra == partitions_left_;
      extras_reserved_ += rack.must_take_extra ? 1 : 0;
    }
    for (Broker& broker : brokers_) {
      broker.chosen = false;
      broker.must = broker.left == partitions_left_;
      racks_[broker.rack].must_left += broker.must ? 1 : 0;
    }
  }

  bool MayTake(const Broker& broker) const {
    if (broker.chosen || broker.left == 0) return false;
    const Rack& rack = racks_[broker.rack];
    const bool extra =
        rack.may_take_extra && (rack.must_take_extra || extras_left_ > extras_reserved_);
    const int64_t room = rack.base_room + (extra ? 1 : 0);
    return room > (broker.must ? 0 : rack.must_left);
  }

  void Take(size_t place) {
    Broker& broker = brokers_[place];
    Rack& rack = racks_[broker.rack];
    // A broker that must be in the partition has reserved space that another one of its rack can't
    // use.
    if (rack.base_room > (broker.must ? 0 : rack.must_left)) {
      --rack.base_room;
    } else {
      --extras_left_;
      if (rack.must_take_extra) --extras_reserved_;
      rack.may_take_extra = false;
    }
    if (broker.must) --rack.must_left;
    broker.chosen = true;
    --broker.left;
    --rack.left;
  }

  // The index of the broker with the lowest key among those that can be chosen. The seed decides
  // between equal ones.
  template <class KeyOf>
  size_t PickLowest(const KeyOf& key_of) {
    size_t best = brokers_.size();
    decltype(key_of(size_t{0})) best_key{};
    uint64_t equal = 0;
    for (size_t i = 0; i < brokers_.size(); ++i) {
      if (!MayTake(brokers_[i])) continue;
      const auto key = key_of(i);
      if (best < brokers_.size() && best_key < key) continue;
      equal = best < brokers_.size() && key == best_key ? equal + 1 : 1;
      if (equal > 1 && !random_.OneIn(equal)) continue;
      best = i;
      best_key = key;
    }
    CATAMARAN_CHECK(best < brokers_.size(), "quotas leave a broker for every replica");
    return best;
  }

  size_t PickLeader() {
    return PickLowest([this](size_t i) {
      const Broker& broker = brokers_[i];
      return std::tuple(broker.leaders_left == 0, (broker.led + 1) * broker.leader_weight);
    });
  }

  size_t PickFollower(const Broker& leader) {
    return PickLowest([this, &leader](size_t i) {
      const Broker& broker = brokers_[i];
      // The partitions that it still has to lead must remain.
      const bool reserved = broker.left <= broker.leaders_left;
      return std::tuple(reserved, (leader.followers[i].all + 1) * broker.follower_weight,
                        (broker.followed + 1) * broker.follower_weight);
    });
  }

  // Moves the follower that was in second place least often to the second place.
  void PutNextInLine(Broker& leader, std::vector<size_t>& chosen) {
    auto times = [&leader](size_t place) { return leader.followers[place].next_in_line; };
    auto next = std::min_element(chosen.begin() + 1, chosen.end(),
                                 [&times](size_t a, size_t b) { return times(a) < times(b); });
    ++leader.followers[*next].next_in_line;
    std::swap(*next, chosen[1]);
  }

  const int64_t factor_;
  int64_t partitions_left_;
  int64_t extras_per_partition_ = 0;
  Random& random_;
  std::vector<Broker> brokers_;
  std::vector<Rack> racks_;
  // In the current partition:
  int64_t extras_left_ = 0;
  int64_t extras_reserved_ = 0;  // for racks that must get one
};

// A broker's bytes count as so many more replicas of the cluster's mean size.
void AddBytes(const std::map<BrokerId, int64_t>& log_bytes, std::vector<BrokerLoad>* brokers) {
  int64_t bytes = 0;
  int64_t replicas = 0;
  for (const BrokerLoad& broker : *brokers) {
    if (!log_bytes.contains(broker.id)) return;
    bytes += log_bytes.at(broker.id);
    replicas += broker.replicas;
  }
  const int64_t mean = bytes / std::max<int64_t>(replicas, 1);
  if (mean <= kSmallPartitionBytesMax) return;
  for (BrokerLoad& broker : *brokers) broker.replicas += log_bytes.at(broker.id) / mean;
}

// The racks that a partition with so many replicas can be in.
size_t RacksFor(size_t factor, const std::vector<BrokerLoad>& brokers) {
  std::set<std::string> named;
  size_t racks = 0;
  for (const BrokerLoad& broker : brokers) {
    if (broker.rack.empty() || named.insert(broker.rack).second) ++racks;
  }
  return std::min(racks, factor);
}

void LeaveOutFilling(const std::vector<BrokerId>& filling, size_t factor,
                     std::vector<BrokerLoad>* brokers) {
  const auto is_filling = [&filling](const BrokerLoad& broker) {
    return std::find(filling.begin(), filling.end(), broker.id) != filling.end();
  };
  std::vector<BrokerLoad> kept;
  std::remove_copy_if(brokers->begin(), brokers->end(), std::back_inserter(kept), is_filling);
  if (kept.size() >= factor && RacksFor(factor, kept) == RacksFor(factor, *brokers))
    *brokers = std::move(kept);
}

absl::Status BadPartition(size_t partition, std::string_view what, std::string_view advice,
                          ErrorMetadata metadata) {
  metadata.insert(metadata.begin(), {"partition", Cat(partition)});
  return MakeError(Reason::kInvalidArgument,
                   Cat("The replicas given for partition ", partition, " ", what, ". ", advice),
                   std::move(metadata));
}

absl::Status CheckReplicas(const ReplicaList& replicas, size_t partition,
                           const MetadataImage& image) {
  bool usable = false;
  for (size_t i = 0; i < replicas.size(); ++i) {
    const std::string id = Cat(replicas[i].value());
    const auto broker = image.brokers().find(replicas[i]);
    if (broker == image.brokers().end()) {
      return BadPartition(partition, Cat("name broker ", id, ", which isn't registered"),
                          "List the brokers, and use their ids.", {{"broker_id", id}});
    }
    if (std::find(replicas.begin(), replicas.begin() + i, replicas[i]) != replicas.begin() + i) {
      return BadPartition(
          partition, Cat("name broker ", id, " twice"),
          "Use different brokers. A broker can have only one replica of a partition.",
          {{"broker_id", id}});
    }
    usable = usable || IsUsable(broker->second);
  }
  if (usable) return absl::OkStatus();
  return MakeError(Reason::kNotEnoughReplicas,
                   Cat("All brokers given for partition ", partition,
                       " are stopped or stopping, so the partition would have no leader. Use at "
                       "least one running broker."),
                   {{"partition", Cat(partition)}});
}

}  // namespace

std::vector<BrokerId> UsableBrokers(const MetadataImage& image) {
  std::vector<BrokerId> usable;
  for (const auto& [id, broker] : image.brokers()) {
    if (IsUsable(broker)) usable.push_back(id);
  }
  return usable;
}

std::vector<BrokerLoad> CountLoads(const MetadataImage& image) {
  std::vector<BrokerLoad> loads;
  for (const auto& [id, broker] : image.brokers()) {
    if (!IsUsable(broker)) continue;
    const auto count = image.replica_counts().find(id);
    const ReplicaCount held =
        count == image.replica_counts().end() ? ReplicaCount() : count->second;
    loads.push_back(
        {.id = id, .rack = broker.rack, .replicas = held.replicas, .leaders = held.preferred});
  }
  return loads;
}

std::vector<ReplicaList> PlaceReplicas(const std::vector<BrokerLoad>& brokers, int32_t factor,
                                       int32_t count, uint64_t seed) {
  CATAMARAN_CHECK(count >= 0, "a number of partitions");
  if (count == 0) return {};
  std::vector<PlacementBroker> places;
  std::map<std::string, size_t> rack_of;
  size_t racks = 0;
  for (const BrokerLoad& broker : brokers) {
    size_t rack = racks;
    if (!broker.rack.empty()) rack = rack_of.emplace(broker.rack, racks).first->second;
    if (rack == racks) ++racks;
    places.push_back({rack, broker.replicas, broker.leaders});
  }
  Random random(seed);
  Picker picker(places, racks, factor, count, random);
  std::vector<ReplicaList> placed(static_cast<size_t>(count));
  for (ReplicaList& replicas : placed) {
    for (size_t place : picker.Next()) replicas.push_back(brokers[place].id);
  }
  return placed;
}

bool MayBeBack(BrokerId id, const BrokerInfo& broker, const std::vector<BrokerId>& gone) {
  return !broker.decommissioning && std::find(gone.begin(), gone.end(), id) == gone.end();
}

std::vector<ReplicaList> PlaceNew(const MetadataImage& image, const ControllerLimits& limits,
                                  int32_t factor, int32_t count, uint64_t seed) {
  const std::vector<BrokerId>& gone = limits.removed_from_quorum;
  const auto wanted = static_cast<size_t>(factor);
  std::vector<BrokerLoad> usable = CountLoads(image);
  AddBytes(limits.log_bytes, &usable);
  LeaveOutFilling(limits.filling, wanted, &usable);
  const size_t present = std::min(wanted, usable.size());
  std::vector<ReplicaList> placed =
      PlaceReplicas(usable, static_cast<int32_t>(present), count, seed);
  if (present == wanted) return placed;
  std::vector<BrokerId> absent;
  for (const auto& [id, broker] : image.brokers()) {
    if (!IsUsable(broker) && MayBeBack(id, broker, gone)) absent.push_back(id);
  }
  CATAMARAN_CHECK(present + absent.size() >= wanted, "a factor that the cluster can have");
  for (size_t i = 0; i < placed.size(); ++i) {
    for (size_t k = 0; present + k < wanted; ++k) {
      placed[i].push_back(absent[(i + k) % absent.size()]);
    }
  }
  return placed;
}

absl::Status CheckAssignment(const std::vector<ReplicaList>& assignment, const MetadataImage& image,
                             int32_t first, size_t factor) {
  if (assignment.empty()) {
    return MakeError(Reason::kInvalidArgument,
                     "The assignment is empty. Set a list of brokers for each partition.");
  }
  if (factor == 0) factor = assignment[0].size();
  for (size_t i = 0; i < assignment.size(); ++i) {
    const size_t partition = static_cast<size_t>(first) + i;
    const size_t given = assignment[i].size();
    if (given == 0) {
      return BadPartition(partition, "are empty", "Use at least one broker.", {{"replicas", "0"}});
    }
    if (given != factor) {
      return BadPartition(
          partition, Cat("are a list of ", given, ", but other partitions have a list of ", factor),
          "Use the same number of replicas for all partitions of a topic.",
          {{"replicas", Cat(given)}, {"replication_factor", Cat(factor)}});
    }
    CATAMARAN_RETURN_IF_ERROR(CheckReplicas(assignment[i], partition, image));
  }
  return absl::OkStatus();
}

}  // namespace catamaran::metadata
