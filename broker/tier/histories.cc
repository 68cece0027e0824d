#include "broker/tier/histories.h"

#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "base/error.h"
#include "base/join.h"
#include "base/text.h"

namespace catamaran::broker::tier {
namespace {

// The histories that version 0.4.0 might have written. Each has one object, whose number is random
// and so almost always above kObjectNumberMax. That version's objects precede all others, so those
// with a high number also reveal the rest: they begin no later than the last of these ends.
std::set<uint32_t> FindOldHistories(const StoredObjects& objects) {
  std::map<uint32_t, size_t> counts;
  for (const StoredObject& each : objects) ++counts[each.name.history()];
  Offset old_end(-1);
  for (const StoredObject& each : objects) {
    const bool has_high_number = static_cast<uint32_t>(each.name.random) > kObjectNumberMax;
    if (has_high_number && counts[each.name.history()] == 1)
      old_end = std::max(old_end, each.name.end);
  }
  std::set<uint32_t> old;
  for (const StoredObject& each : objects) {
    if (each.name.base <= old_end && counts[each.name.history()] == 1)
      old.insert(each.name.history());
  }
  return old;
}

// `earlier` sorts before `later`, or is null.
bool AreRivals(const ObjectName* earlier, const ObjectName& later) {
  return earlier != nullptr && later.base < earlier->end &&
         (later.history() != earlier->history() || later.epoch != earlier->epoch);
}

}  // namespace

std::vector<History> AllHistories(const StoredObjects& objects) {
  std::map<uint32_t, History> by_id;
  for (const StoredObject& object : objects) {
    const ObjectName& name = object.name;
    History& history =
        by_id.try_emplace(name.history(), History{{name.history(), name.base}}).first->second;
    if (std::tie(name.epoch, name.end) < std::tie(history.epoch, history.to)) continue;
    history.to = name.end;
    history.epoch = name.epoch;
    history.last = object;
  }
  std::vector<History> all;
  for (const auto& [id, history] : by_id) all.push_back(history);
  return all;
}

std::vector<History> LastHistories(const StoredObjects& objects) {
  std::set<Offset> bases;
  std::map<Offset, std::set<uint32_t>> ending_at;
  for (const StoredObject& object : objects) {
    bases.insert(object.name.base);
    ending_at[object.name.end].insert(object.name.history());
  }
  std::vector<History> last = AllHistories(objects);
  // If two end at one offset, the names don't say which of them the next object continues.
  std::erase_if(last, [&](const History& each) {
    return bases.contains(each.to) && ending_at[each.to].size() == 1;
  });
  absl::c_stable_sort(last, [](const History& a, const History& b) { return a.to > b.to; });
  return last;
}

bool HaveRivals(const StoredObjects& objects) {
  const ObjectName* furthest = nullptr;
  for (const StoredObject& each : objects) {
    const ObjectName& name = each.name;
    if (AreRivals(furthest, name)) return true;
    if (furthest == nullptr || name.end > furthest->end) furthest = &name;
  }
  return false;
}

bool HaveOldRivals(const StoredObjects& objects) {
  const std::set<uint32_t> old = FindOldHistories(objects);
  const ObjectName* furthest = nullptr;
  const ObjectName* furthest_old = nullptr;
  for (const StoredObject& each : objects) {
    const ObjectName& name = each.name;
    const bool is_old = old.contains(name.history());
    if (AreRivals(is_old ? furthest : furthest_old, name)) return true;
    if (furthest == nullptr || name.end > furthest->end) furthest = &name;
    if (is_old && (furthest_old == nullptr || name.end > furthest_old->end)) furthest_old = &name;
  }
  return false;
}

void DateHistories(Bucket bucket, TopicPartitionId partition, std::vector<History> histories,
                   Result<std::vector<StoredHistory>> done) {
  histories.resize(std::min(histories.size(), kHistoriesShownMax));
  std::vector<StoredHistory> dated(histories.begin(), histories.end());
  if (dated.empty()) return done(dated);
  const auto join = Join<std::vector<StoredHistory>>::Of(dated.size(), dated, std::move(done));
  for (size_t i = 0; i < histories.size(); ++i) {
    bucket.LoadTrailer(partition, histories[i].last,
                       [join, i](const absl::StatusOr<std::optional<Trailer>>& read) {
                         const std::optional<Trailer> trailer = read.value_or(std::nullopt);
                         join->Add([&](std::vector<StoredHistory>& all) {
                           if (trailer)
                             all[i].newest_record =
                                 trailer->leaf.value_or(trailer->head).max_timestamp;
                         });
                       });
  }
}

std::string HistoryId(uint32_t id) { return Cat(absl::Hex(id, absl::kZeroPad8)); }

absl::StatusOr<std::vector<uint32_t>> ParseHistoryIds(const std::vector<std::string>& texts) {
  if (texts.size() > kHistoriesChosenMax)
    return MakeError(Reason::kInvalidArgument,
                     Cat("At most ", kHistoriesChosenMax, " histories can be chosen."));
  std::vector<uint32_t> ids;
  for (const std::string& text : texts) {
    if (!absl::SimpleHexAtoi(text, &ids.emplace_back()) || HistoryId(ids.back()) != text)
      return MakeError(Reason::kInvalidArgument,
                       "The id of a history has eight digits from 0 to 9 and a to f.");
  }
  return ids;
}

}  // namespace catamaran::broker::tier
