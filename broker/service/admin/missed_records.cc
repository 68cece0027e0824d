#include "broker/service/admin/missed_records.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text.h"
#include "broker/service/admin/partition_findings.h"

namespace catamaran::broker {

std::string MissedRecords::Note(const Sighting& sighting, MonotonicTime now) {
  if (sighting.first_unread <= sighting.committed) {
    if (const auto it = groups_.find(sighting.group); it != groups_.end())
      it->second.skips.erase(sighting.partition);
    return "";
  }
  Losses& losses = groups_[sighting.group];
  Skip& skip = losses.skips[sighting.partition];
  const int64_t from = std::max(sighting.committed, skip.end);
  const int64_t missed = std::max<int64_t>(sighting.log_start - from, 0);
  skip.end = sighting.first_unread;
  if (missed > 0 || skip.is_loss) losses.seen = now;
  if (missed == 0) return "";
  losses.records += missed;
  losses.latest =
      Cat("the offsets ", from, " to ", sighting.log_start - 1, " of ", sighting.partition);
  skip.is_loss = true;
  return Cat("Group '", Shown(sighting.group), "' has missed ", losses.latest,
             ": their records were deleted before it had committed them.");
}

void MissedRecords::Forget(absl::FunctionRef<bool(const std::string&)> has_group,
                           MonotonicTime now) {
  for (auto& [name, losses] : groups_) {
    if (losses.records > 0 && now - losses.seen >= kMissedRememberedFor) losses = {};
  }
  std::erase_if(groups_, [&](const auto& entry) {
    return !has_group(entry.first) || (entry.second.records == 0 && entry.second.skips.empty());
  });
}

int64_t MissedRecords::Of(const std::string& group) const {
  const auto it = groups_.find(group);
  return it == groups_.end() ? 0 : it->second.records;
}

HealthFinding MissedRecords::Finding() const {
  constexpr int64_t kNamedMax = 3;
  std::vector<const std::pair<const std::string, Losses>*> worst;
  for (const auto& entry : groups_) {
    if (entry.second.records > 0) worst.push_back(&entry);
  }
  std::stable_sort(worst.begin(), worst.end(), [](const auto* a, const auto* b) {
    return a->second.records > b->second.records;
  });
  HealthFinding finding = {
      .severity = HealthSeverity::kWarning,
      .action =
          "Retention or 'topic delete-records' has deleted them, and a group that keeps running "
          "can "
          "have missed more. Kafka's consumers jump to the end at such a gap unless they have "
          "auto.offset.reset=earliest: 'catamaran group reset-offsets' brings them back to its "
          "end. "
          "Keep records longer, or read faster. This finding ends when you delete the group, or a "
          "day after it has moved on. It then also ends if its coordinator restarts or moves.",
      .count = std::ssize(worst)};
  for (int64_t i = 0; i < std::min(finding.count, kNamedMax); ++i) {
    const auto& [name, losses] = *worst[static_cast<size_t>(i)];
    finding.message += Cat(i == 0 ? "" : " ", "Group '", Shown(name), "' has missed about ",
                           Plural(losses.records, "record"), ", lately ", losses.latest, ".");
  }
  if (finding.count > kNamedMax) {
    finding.message +=
        Cat(" This also concerns ", Plural(finding.count - kNamedMax, "other group"), ".");
  }
  return finding;
}

}  // namespace catamaran::broker
