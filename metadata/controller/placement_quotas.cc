#include "metadata/controller/placement_quotas.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/check.h"

namespace catamaran::metadata {
namespace {

// The amount of water in a vessel when its level is `level`.
struct Vessel {
  int64_t load = 0;
  int64_t cap = 0;
  int64_t least = 0;  // it takes so much at any level
  int64_t At(int64_t level) const { return std::clamp<int64_t>(level - load, least, cap); }
};

// The vessels of a rack. Together they take at least `low` and at most `high`.
struct Rack {
  std::vector<size_t> brokers;
  int64_t low = 0;
  int64_t high = 0;
};

int64_t Sum(const std::vector<int64_t>& values) {
  return std::accumulate(values.begin(), values.end(), int64_t{0});
}

// The numbers 0 to n - 1, shuffled.
std::vector<size_t> RandomOrder(size_t n, Random& random) {
  std::vector<size_t> order(n);
  std::iota(order.begin(), order.end(), size_t{0});
  for (size_t i = n; i > 1; --i) std::swap(order[i - 1], order[random.Below(i)]);
  return order;
}

// Distributes `amount`: each of `n` takes at(i, level), which never falls with the level. low_level
// and high_level enclose the solution. The remainder is distributed in random order.
template <class At>
std::vector<int64_t> Pour(size_t n, const At& at, int64_t low_level, int64_t high_level,
                          int64_t amount, Random& random) {
  auto shares_at = [&](int64_t level) {
    std::vector<int64_t> shares(n);
    for (size_t i = 0; i < n; ++i) shares[i] = at(i, level);
    return shares;
  };
  CATAMARAN_CHECK(Sum(shares_at(low_level)) <= amount && amount <= Sum(shares_at(high_level)),
                  "the level lies between the bounds");
  while (high_level - low_level > 1) {
    const int64_t middle = low_level + (high_level - low_level) / 2;
    (Sum(shares_at(middle)) <= amount ? low_level : high_level) = middle;
  }
  std::vector<int64_t> shares = shares_at(low_level);
  int64_t left = amount - Sum(shares);
  const std::vector<size_t> order = RandomOrder(n, random);
  while (left > 0) {
    for (size_t i : order) {
      if (left == 0 || shares[i] >= at(i, high_level)) continue;
      ++shares[i];
      --left;
    }
  }
  return shares;
}

std::vector<int64_t> PourInto(const std::vector<Vessel>& vessels, int64_t amount, Random& random) {
  auto by_load = [](const Vessel& a, const Vessel& b) { return a.load < b.load; };
  const auto [low, high] = std::minmax_element(vessels.begin(), vessels.end(), by_load);
  auto at = [&vessels](size_t i, int64_t level) { return vessels[i].At(level); };
  return Pour(vessels.size(), at, low->load, high->load + amount, amount, random);
}

int64_t RackAt(const Rack& rack, const std::vector<Vessel>& vessels, int64_t level) {
  int64_t sum = 0;
  for (size_t broker : rack.brokers) sum += vessels[broker].At(level);
  return std::clamp(sum, rack.low, rack.high);
}

// Rule 2 of metadata/controller/placement.h: in each round, every rack with a free broker takes one
// replica; in the last round not all racks do.
std::vector<Rack> MakeRacks(const std::vector<PlacementBroker>& brokers, int64_t factor,
                            int64_t count, PlacementQuotas& quotas) {
  std::vector<Rack> racks;
  for (size_t i = 0; i < brokers.size(); ++i) {
    if (brokers[i].rack >= racks.size()) racks.resize(brokers[i].rack + 1);
    racks[brokers[i].rack].brokers.push_back(i);
  }
  auto after_rounds = [&racks](int64_t rounds) {
    int64_t sum = 0;
    for (const Rack& rack : racks) {
      sum += std::min(rounds, static_cast<int64_t>(rack.brokers.size()));
    }
    return sum;
  };
  int64_t rounds = 0;
  while (rounds < factor && after_rounds(rounds + 1) <= factor) ++rounds;
  for (Rack& rack : racks) {
    const auto size = static_cast<int64_t>(rack.brokers.size());
    const int64_t base = std::min(rounds, size);
    quotas.base.push_back(base);
    rack.low = count * base;
    rack.high = count * (base + (size > rounds ? 1 : 0));
  }
  quotas.extras_per_partition = factor - after_rounds(rounds);
  return racks;
}

// Vessels that share `amount` evenly. Only the remainder goes by their loads.
void MakeEven(int64_t amount, std::vector<Vessel>* vessels) {
  const int64_t least = amount / std::ssize(*vessels);
  const int64_t most = least + (amount % std::ssize(*vessels) > 0 ? 1 : 0);
  for (Vessel& vessel : *vessels) vessel = {vessel.load, most, least};
}

// Rule 3.
std::vector<int64_t> ShareReplicas(const std::vector<PlacementBroker>& brokers,
                                   const std::vector<Rack>& racks, int64_t amount, int64_t count,
                                   Random& random) {
  std::vector<Vessel> vessels;
  for (const PlacementBroker& broker : brokers) vessels.push_back({broker.replicas});
  MakeEven(amount, &vessels);
  auto at = [&](size_t rack, int64_t level) { return RackAt(racks[rack], vessels, level); };
  int64_t low = vessels[0].load;
  int64_t high = low;
  for (const Vessel& vessel : vessels) {
    low = std::min(low, vessel.load);
    high = std::max(high, vessel.load);
  }
  high += amount;
  const auto sum_at = [&](int64_t level) {
    int64_t sum = 0;
    for (size_t rack = 0; rack < racks.size(); ++rack) sum += at(rack, level);
    return sum;
  };
  // The racks allow no even shares. Then the loads must not make them more uneven.
  if (sum_at(low) > amount || sum_at(high) < amount) {
    for (Vessel& vessel : vessels) vessel = {.load = low, .cap = count};
  }
  const std::vector<int64_t> by_rack = Pour(racks.size(), at, low, high, amount, random);

  std::vector<int64_t> shares(brokers.size());
  for (size_t r = 0; r < racks.size(); ++r) {
    std::vector<Vessel> inside;
    for (size_t broker : racks[r].brokers) inside.push_back({brokers[broker].replicas});
    MakeEven(by_rack[r], &inside);
    const std::vector<int64_t> poured = PourInto(inside, by_rack[r], random);
    for (size_t i = 0; i < inside.size(); ++i) shares[racks[r].brokers[i]] = poured[i];
  }
  return shares;
}

// Rule 4: a broker leads at most as many partitions as it has replicas.
std::vector<int64_t> ShareLeaders(const std::vector<PlacementBroker>& brokers,
                                  const std::vector<int64_t>& replicas, int64_t count, int64_t cap,
                                  Random& random) {
  std::vector<Vessel> vessels;
  int64_t room = 0;
  for (size_t i = 0; i < brokers.size(); ++i) {
    vessels.push_back({brokers[i].leaders, std::min(cap, replicas[i])});
    room += vessels.back().cap;
  }
  if (room < count) {
    for (size_t i = 0; i < brokers.size(); ++i) vessels[i].cap = replicas[i];
  }
  return PourInto(vessels, count, random);
}

}  // namespace

PlacementQuotas ComputeQuotas(const std::vector<PlacementBroker>& brokers, int64_t factor,
                              int64_t count, int64_t share_of_new_max, Random& random) {
  const auto n = static_cast<int64_t>(brokers.size());
  CATAMARAN_CHECK(factor >= 1 && factor <= n && count >= 1, "as many brokers as replicas");
  const int64_t amount = factor * count;
  PlacementQuotas quotas;
  const std::vector<Rack> racks = MakeRacks(brokers, factor, count, quotas);
  quotas.replicas = ShareReplicas(brokers, racks, amount, count, random);
  quotas.leaders = ShareLeaders(brokers, quotas.replicas, count,
                                share_of_new_max * ((count + n - 1) / n), random);
  return quotas;
}

}  // namespace catamaran::metadata
