// Which topics exist, and where their logs end, as far as clients know.
#include <algorithm>

#include "tests/sim/history.h"

namespace catamaran::sim {

void History::OnDeleteRequested(TopicId id) {
  delete_requested_.insert(id);
  if (PlanOf(id)->undelete) ++trash_phase_;
}

void History::OnUndeleted(TopicId id) {
  delete_requested_.erase(id);
  deleted_.erase(id);
  if (PlanOf(id)->undelete) ++trash_phase_;
}

int64_t History::HighestOffset(const std::string& topic, int32_t partition) const {
  int64_t highest = 0;
  for (const auto& [id, log] : logs_) {
    auto name = names_.find(id.topic);
    if (id.partition.value() != partition || name == names_.end() || name->second != topic)
      continue;
    if (!log.entries.empty()) highest = std::max(highest, log.entries.rbegin()->first + 1);
  }
  return highest;
}

std::optional<History::LogPlace> History::AnyPromisedEnd(Random* random) const {
  std::vector<LogPlace> places;
  for (const auto& [id, log] : logs_) {
    const TopicPlan* plan = PlanOf(id.topic);
    const bool kept = plan != nullptr && plan->sync && log.durable_end > 0 && !log.lost_data;
    if (kept && !delete_requested_.contains(id.topic)) {
      places.push_back({plan->name, id, log.durable_end});
    }
  }
  if (places.empty()) return std::nullopt;
  return places[static_cast<size_t>(random->Below(places.size()))];
}

}  // namespace catamaran::sim
