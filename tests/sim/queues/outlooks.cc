#include "tests/sim/queues/outlooks.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace catamaran::sim::queues {

void Outlooks::Begin(size_t broker, const Outlook& outlook) {
  stints_.resize(std::max(stints_.size(), broker + 1));
  stints_[broker].push_back({outlook});
}

void Outlooks::Note(size_t broker, MonotonicTime now, int64_t wall) {
  Stint& stint = stints_[broker].back();
  stint.until = now;
  if (stint.outlook.led.empty()) return;
  if (stint.readings.empty() || stint.readings.back().wall != wall) {
    stint.readings.push_back({now, wall});
  }
}

Chances Outlooks::ChancesOf(const Label& label, TopicPartitionId partition, MonotonicTime from,
                            MonotonicTime to) const {
  Chances chances;
  for (const std::deque<Stint>& of_broker : stints_) {
    for (const auto& [outlook, readings, until] : of_broker) {
      if (readings.empty() || readings.front().at > to || until < from) continue;
      if (!outlook.led.contains(partition)) continue;
      const auto wall_at = [&all = readings](MonotonicTime time) {
        const auto next =
            absl::c_partition_point(all, [time](const Reading& each) { return each.at <= time; });
        return (next == all.begin() ? next : next - 1)->wall;
      };
      const Terms terms = TermsUnder(outlook.rules, label);
      chances.filter |= terms.is_filtered;
      chances.refuse |= terms.is_invalid;
      if (!terms.is_wanted()) continue;
      if (terms.has_times() && !outlook.trusts_clock) {
        chances.is_in_doubt = true;
        continue;
      }
      const int64_t latest = wall_at(to);
      const int64_t first_ready = std::max(wall_at(from), terms.due);
      chances.lock |= first_ready <= latest && first_ready < terms.expires;
      chances.expire |= latest >= terms.expires;
      chances.is_early |= latest < terms.due;
    }
  }
  return chances;
}

bool Outlooks::HasHad(bool obeys_headers) const {
  return absl::c_any_of(stints_, [&](const std::deque<Stint>& of_broker) {
    return absl::c_any_of(of_broker, [&](const Stint& stint) {
      return !stint.readings.empty() && stint.outlook.rules.obeys_headers == obeys_headers;
    });
  });
}

}  // namespace catamaran::sim::queues
