#include "metadata/controller/rebalance.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <optional>
#include <tuple>
#include <utility>

#include "metadata/controller/partition_moves.h"
#include "metadata/controller/replica_book.h"
#include "metadata/image/commands.h"

namespace catamaran::metadata {
namespace {

// A choice is the best of so many, so that it takes no longer in a large cluster.
constexpr size_t kCandidatesMax = 64;
// A rule can make way for moves of an earlier one. Later passes find next to nothing.
constexpr int kPassesMax = 4;

BrokerList With(BrokerList replicas, BrokerId old, BrokerId other) {
  std::replace(replicas.begin(), replicas.end(), old, other);
  return replicas;
}

// One PlanRebalance(). A *place* is a partition's index in `entries_`.
class Planner {
 public:
  Planner(const MetadataImage& image, size_t copies_max, const ClusterSizes& sizes)
      : book_(image, sizes), copies_left_(copies_max) {
    for (const auto& [name, topic] : image.topics()) {
      const size_t first = entries_.size();
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        const PartitionState& state = topic->partitions[i];
        if (state.move) continue;
        const TopicPartitionId id{topic->id, PartitionIndex(static_cast<int32_t>(i))};
        for (BrokerId broker : state.replicas) held_[broker].places.push_back(entries_.size());
        entries_.push_back({{id, name, state.replicas, state.replicas},
                            BookEntryOf(*topic, i, sizes),
                            topics_.size()});
      }
      topics_.push_back({first, entries_.size(), SharesOf(*topic)});
    }
    // The trash is soon gone, so it's neither worth a copy nor a reason for one.
    for (const auto& [directory, topic] : image.trash()) {
      for (size_t i = 0; i < topic->partitions.size(); ++i)
        book_.Note(FinalReplicas(topic->partitions[i]), {}, BookEntryOf(*topic, i, sizes));
    }
    for (const auto& [id, broker] : book_.brokers()) {
      if (broker.usable) usable_.push_back(id);
    }
  }

  std::vector<PlannedMove> Plan() {
    for (size_t place = 0; place < entries_.size(); ++place) SpreadOverRacks(place);
    for (int pass = 0; pass < kPassesMax; ++pass) {
      const size_t before = moves_;
      for (Topic& topic : topics_) LevelTopic(topic);
      LevelBytes();
      LevelReplicas();
      if (moves_ == before) break;
    }
    LevelLeaders();
    std::vector<PlannedMove> plan;
    for (Entry& entry : entries_) {
      if (entry.move.from != entry.move.to) plan.push_back(std::move(entry.move));
    }
    // One command has a limit: the rest is for the next one.
    if (plan.size() > kMovesMax) {
      std::stable_partition(plan.begin(), plan.end(),
                            [](const PlannedMove& move) { return move.copies(); });
      plan.resize(kMovesMax);
    }
    return plan;
  }

 private:
  struct Entry {
    bool is_small() const { return size.bytes <= kSmallPartitionBytesMax; }
    // What it costs to take the replica from that broker. A planned copy just gets another target.
    int64_t CostOfMoving(BrokerId from) const { return Holds(move.from, from) ? size.bytes : 0; }

    PlannedMove move;
    ReplicaBook::Partition size;
    size_t topic = 0;  // in topics_
  };
  struct Topic {
    int64_t On(BrokerId id) const {
      const auto it = shares.find(id);
      return it == shares.end() ? 0 : it->second;
    }

    size_t first = 0;  // its places
    size_t end = 0;
    TopicShares shares;
  };
  // Places of a broker's replicas. Those that have left are removed when a search meets them.
  struct Holding {
    std::vector<size_t> places;
    size_t next = 0;  // each search continues where the last one has ended
  };
  // Of two moves, the one with the greater merit is better.
  using Merit = std::optional<std::pair<double, bool>>;

  const ReplicaBook::Broker& Account(BrokerId id) const { return book_.brokers().at(id); }
  bool IsUsable(BrokerId id) const { return Account(id).usable; }
  int64_t InRack(const BrokerList& replicas, int32_t rack) const {
    return std::count_if(replicas.begin(), replicas.end(),
                         [&](BrokerId id) { return Account(id).rack == rack; });
  }

  // Whether `to` can replace `from` under rules 1 and 2.
  bool Fits(const Entry& entry, BrokerId from, BrokerId to) const {
    const BrokerList& replicas = entry.move.to;
    if (Holds(replicas, to) || !book_.HasRoom(to, entry.size)) return false;
    const int32_t old_rack = Account(from).rack;
    const int32_t rack = Account(to).rack;
    return rack == old_rack || InRack(replicas, rack) < InRack(replicas, old_rack);
  }
  bool KeepsTopicLevel(const Entry& entry, BrokerId from, BrokerId to) const {
    return topics_[entry.topic].On(from) > topics_[entry.topic].On(to);
  }
  // A partition that `from` doesn't lead is better: then its leader stays.
  static Merit MeritOf(double merit, const Entry& entry, BrokerId from) {
    return std::pair(merit, entry.move.to.front() != from || entry.move.to.size() == 1);
  }

  void Move(size_t place, BrokerId from, BrokerId to) {
    Entry& entry = entries_[place];
    const bool copied = entry.move.copies();
    const BrokerList after = With(entry.move.to, from, to);
    book_.Note(entry.move.to, after, entry.size);
    entry.move.to = after;
    copies_left_ = copies_left_ + (copied ? 1 : 0) - (entry.move.copies() ? 1 : 0);
    --topics_[entry.topic].shares[from];
    ++topics_[entry.topic].shares[to];
    held_[to].places.push_back(place);
    ++moves_;
  }

  // The replica in `holding` that fits `to`, and has the greatest merit.
  template <class Judge>
  std::optional<size_t> FindBest(Holding& holding, BrokerId from, BrokerId to, const Judge& judge) {
    std::vector<size_t>& places = holding.places;
    std::optional<size_t> best;
    Merit best_merit;
    for (size_t left = places.size(), found = 0; left > 0 && found < kCandidatesMax; --left) {
      if (holding.next >= places.size()) holding.next = 0;
      const size_t place = places[holding.next];
      if (!Holds(entries_[place].move.to, from)) {
        places.erase(places.begin() + static_cast<ptrdiff_t>(holding.next));
        continue;
      }
      ++holding.next;
      const Merit merit = Fits(entries_[place], from, to) ? judge(entries_[place]) : std::nullopt;
      if (!merit.has_value()) continue;
      ++found;
      if (merit > best_merit) std::tie(best, best_merit) = std::pair(place, merit);
    }
    return best;
  }

  // Calls `try_move` for the fullest and the emptiest brokers for which that succeeds, until none
  // differ by `spread`. A load is a tuple: the first element counts, and the others break ties.
  // Each move must reduce the sum of the squares of the loads, so that this ends.
  template <class Load, class TryMove>
  void Level(const Load& load, int64_t spread, const TryMove& try_move) {
    const size_t count = usable_.size();
    std::vector<bool> is_stuck(count * count);
    const auto move_one = [&] {
      std::vector<std::pair<decltype(load(kNoBroker)), size_t>> by_load;
      for (size_t i = 0; i < count; ++i) by_load.emplace_back(load(usable_[i]), i);
      std::sort(by_load.begin(), by_load.end());
      for (auto from = by_load.rbegin(); from != by_load.rend(); ++from) {
        for (const auto& [to_load, to] : by_load) {
          if (std::get<0>(from->first) < std::get<0>(to_load) + spread) break;
          if (is_stuck[from->second * count + to]) continue;
          if (try_move(usable_[from->second], usable_[to])) return true;
          is_stuck[from->second * count + to] = true;
        }
      }
      return false;
    };
    while (copies_left_ > 0 && move_one()) {
    }
  }

  // Rule 2.
  void SpreadOverRacks(size_t place) {
    const Entry& entry = entries_[place];
    while (copies_left_ > 0) {
      const BrokerList& replicas = entry.move.to;
      // From the fullest broker of the fullest rack to the emptiest broker of the emptiest one.
      std::optional<std::tuple<int64_t, int64_t, int64_t, int64_t, BrokerId>> from, to;
      for (BrokerId id : usable_) {
        const ReplicaBook::Broker& broker = Account(id);
        const std::tuple key(InRack(replicas, broker.rack), topics_[entry.topic].On(id),
                             broker.bytes, broker.replicas, id);
        if (Holds(replicas, id)) {
          if (!from || *from < key) from = key;
        } else if ((!to || key < *to) && book_.HasRoom(id, entry.size)) {
          to = key;
        }
      }
      if (!from || !to || std::get<0>(*from) < std::get<0>(*to) + 2) return;
      Move(place, std::get<BrokerId>(*from), std::get<BrokerId>(*to));
    }
  }

  // Rule 3. It moves partitions of the topic's usual size, which leaves rule 4 the least to do.
  void LevelTopic(Topic& topic) {
    const auto has_two = [](const auto& share) { return share.second > 1; };
    if (topic.first == topic.end || std::none_of(topic.shares.begin(), topic.shares.end(), has_two))
      return;
    std::map<BrokerId, Holding> held;
    int64_t bytes = 0;
    for (size_t place = topic.first; place < topic.end; ++place) {
      for (BrokerId id : entries_[place].move.to) held[id].places.push_back(place);
      bytes += entries_[place].size.bytes;
    }
    const int64_t usual = bytes / static_cast<int64_t>(topic.end - topic.first);
    const auto load = [&](BrokerId id) {
      const int64_t of_all = usual > kSmallPartitionBytesMax ? Account(id).bytes : 0;
      return std::tuple(topic.On(id), of_all, Account(id).replicas);
    };
    Level(load, 2, [&](BrokerId from, BrokerId to) {
      const auto place = FindBest(held[from], from, to, [&](const Entry& entry) {
        const int64_t off = std::abs(entry.size.bytes - usual) / kSmallPartitionBytesMax;
        return MeritOf(-static_cast<double>(off), entry, from);
      });
      if (!place) return false;
      Move(*place, from, to);
      held[to].places.push_back(*place);
      return true;
    });
  }

  // Rule 4.
  void LevelBytes() {
    if (usable_.empty()) return;
    const auto add = [this](int64_t sum, BrokerId id) { return sum + Account(id).bytes; };
    const int64_t mean =
        std::accumulate(usable_.begin(), usable_.end(), int64_t{0}, add) / std::ssize(usable_);
    const int64_t spread = std::max(mean / 100 * kLevelPercent, 4 * kSmallPartitionBytesMax);
    const auto load = [this](BrokerId id) { return std::tuple(Account(id).bytes); };
    Level(load, spread, [&](BrokerId from, BrokerId to) {
      const int64_t difference = Account(from).bytes - Account(to).bytes;
      // More would take one of the two past the mean, and some of it would have to move again.
      const int64_t ideal =
          std::clamp(std::min(Account(from).bytes - mean, mean - Account(to).bytes), spread / 2,
                     difference / 2);
      const Wanted wanted{ideal, difference - difference / 4};
      return MoveBytes(from, to, wanted) || Exchange(from, to, wanted);
    });
  }

  // The bytes that one broker should pass to another.
  struct Wanted {
    double Closeness(int64_t bytes) const {
      const double ratio = static_cast<double>(bytes) / static_cast<double>(ideal);
      return ratio <= 1 ? ratio : 1 / (ratio * ratio);
    }
    int64_t ideal = 0;
    int64_t most = 0;
  };

  bool MoveBytes(BrokerId from, BrokerId to, const Wanted& wanted) {
    const auto place = FindBest(held_[from], from, to, [&](const Entry& entry) -> Merit {
      if (entry.is_small() || entry.size.bytes > wanted.most || !KeepsTopicLevel(entry, from, to))
        return std::nullopt;
      const double bonus = entry.CostOfMoving(from) == 0 ? 1 : 0;
      return MeritOf(wanted.Closeness(entry.size.bytes) + bonus, entry, from);
    });
    if (place) Move(*place, from, to);
    return place.has_value();
  }

  // A larger partition for a smaller one of the same topic.
  bool Exchange(BrokerId from, BrokerId to, const Wanted& wanted) {
    if (copies_left_ < 2) return false;
    const auto place = FindBest(held_[from], from, to, [&](const Entry& entry) -> Merit {
      const auto other = entry.is_small() ? std::nullopt : FindPartner(entry, from, to, wanted);
      return other ? MeritOf(other->first, entry, from) : std::nullopt;
    });
    if (!place) return false;
    const size_t other = FindPartner(entries_[*place], from, to, wanted)->second;
    Move(*place, from, to);
    Move(other, to, from);
    return true;
  }

  // The merit and the place of the best partition that can go the other way.
  std::optional<std::pair<double, size_t>> FindPartner(const Entry& entry, BrokerId from,
                                                       BrokerId to, const Wanted& wanted) const {
    constexpr int64_t kCopiedPerLeveledMax = 3;
    constexpr size_t kNeighborsMax = 512;
    const Topic& topic = topics_[entry.topic];
    const auto own = static_cast<size_t>(&entry - entries_.data());
    std::optional<std::pair<double, size_t>> best;
    for (size_t place = own - std::min(own - topic.first, kNeighborsMax / 2);
         place < std::min(topic.end, own + kNeighborsMax / 2); ++place) {
      const Entry& other = entries_[place];
      const int64_t leveled = entry.size.bytes - (other.is_small() ? 0 : other.size.bytes);
      const int64_t cost = entry.CostOfMoving(from) + other.CostOfMoving(to);
      if (leveled < std::min(wanted.ideal, entry.size.bytes) / 4 || leveled > wanted.most ||
          cost > kCopiedPerLeveledMax * leveled || !Holds(other.move.to, to) ||
          !Fits(other, to, from)) {
        continue;
      }
      const double merit = wanted.Closeness(leveled) * static_cast<double>(leveled) /
                           static_cast<double>(leveled + cost);
      if (!best || merit > best->first) best = {merit, place};
    }
    return best;
  }

  // Rule 5.
  void LevelReplicas() {
    const auto load = [this](BrokerId id) { return std::tuple(Account(id).replicas); };
    Level(load, 2, [&](BrokerId from, BrokerId to) {
      const auto place = FindBest(held_[from], from, to, [&](const Entry& entry) -> Merit {
        if (!entry.is_small() || !KeepsTopicLevel(entry, from, to)) return std::nullopt;
        return MeritOf(Holds(entry.move.from, from) ? 0 : 1, entry, from);
      });
      if (place) Move(*place, from, to);
      return place.has_value();
    });
  }

  // Rule 6. Repeats until nothing changes: a broker that gives away a leader might take another
  // one.
  void LevelLeaders() {
    for (bool changed = true; changed;) {
      changed = false;
      for (Entry& entry : entries_) {
        BrokerList& replicas = entry.move.to;
        const BrokerId leader = replicas.front();
        if (!IsUsable(leader)) continue;
        BrokerId best = leader;
        for (BrokerId id : replicas) {
          if (IsUsable(id) && Account(id).leaders < Account(best).leaders) best = id;
        }
        if (Account(leader).leaders < Account(best).leaders + 2) continue;
        BrokerList after = replicas;
        std::swap(*after.begin(), *std::find(after.begin(), after.end(), best));
        book_.Note(replicas, after, entry.size);
        replicas = after;
        changed = true;
      }
    }
  }

  ReplicaBook book_;
  size_t copies_left_;
  size_t moves_ = 0;              // so far
  std::vector<BrokerId> usable_;  // sorted
  std::vector<Entry> entries_;    // the partitions that aren't moving, by topic and index
  std::vector<Topic> topics_;
  std::map<BrokerId, Holding> held_;
};

}  // namespace

bool PlannedMove::copies() const {
  return std::any_of(to.begin(), to.end(), [this](BrokerId id) { return !Holds(from, id); });
}

std::vector<PlannedMove> PlanRebalance(const MetadataImage& image, size_t copies_max,
                                       const ClusterSizes& sizes) {
  return Planner(image, copies_max, sizes).Plan();
}

}  // namespace catamaran::metadata
