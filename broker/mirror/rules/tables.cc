#include "broker/mirror/rules/tables.h"

#include "base/text.h"
#include "metadata/image/table_rules.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::kTableName;
using metadata::TableMode;

constexpr size_t kTableValueBytesMax = 100;

bool IsSetByPerson(const std::string& name, const metadata::ConfigValues& ours,
                   const metadata::TopicMirror& state) {
  const auto own = ours.find(name);
  const auto copied = state.copied.find(name);
  return own != ours.end() && (copied == state.copied.end() || copied->second != own->second);
}

// Whether the controller would accept `table` for a copy with the settings `before`, which also
// gets `set`. A copy has its own cleanup.policy, so no default matters.
absl::Status CheckCanBecome(const std::string& table, const std::string& topic,
                            const metadata::ConfigValues& before, metadata::ConfigValues set) {
  set[kTableName] = table;
  set.insert(before.begin(), before.end());
  metadata::TopicState state;
  state.name = topic;
  state.configs = before;
  return metadata::SettleChangedTable(state, {}, &set);
}

}  // namespace

void FollowTable(const metadata::ConfigValues& theirs, const metadata::ConfigValues& ours,
                 metadata::ConfigValues* set, metadata::TopicMirror* state) {
  if (!theirs.contains(kTableName)) return;
  const bool is_table = theirs.at(kTableName) != "off";
  for (const std::string name : kCopiedTableSettings) {
    // The copies of other topics get none of these settings.
    const bool matters = is_table || (name == kTableName && ours.contains(name));
    if (!matters || !theirs.contains(name)) continue;
    const std::string given = Shown(theirs.at(name).substr(0, kTableValueBytesMax));
    if (ours.contains(name) && ours.at(name) == given) {
      state->copied[name] = given;
    } else if (metadata::ValidateTopicConfig(name, given).ok() &&
               !IsSetByPerson(name, ours, *state) &&
               (name != kTableName || CheckCanBecome(given, "", ours, *set).ok())) {
      (*set)[name] = state->copied[name] = given;
    } else {
      state->differing[name] = given;
    }
  }
}

void NoteLostTable(const metadata::TopicState& copy, Remarks* remarks) {
  const metadata::TopicMirror& state = *copy.mirror;
  if (!state.follows() || metadata::TableModeOf(state.differing) == TableMode::kOff ||
      IsSetByPerson(kTableName, copy.configs, state))
    return;
  const std::string& table = state.differing.at(kTableName);
  const absl::Status fits = CheckCanBecome(table, copy.name, copy.configs, {});
  const std::string why = fits.ok() ? "Wait until the mirror has followed." : Cat(fits.message());
  remarks->Add(
      Cat("Topic '", copy.name, "' has table=", table, " at the source, but not here. ", why));
}

void NoteForcedTables(const std::vector<metadata::TopicRef>& topics, Remarks* notes) {
  std::set<std::string> tables;
  bool has_leases = false;
  for (const metadata::TopicRef& topic : topics) {
    if (!topic->mirror->follows()) continue;
    NoteLostTable(*topic, notes);
    if (metadata::TableModeOf(topic->configs) != TableMode::kOff) tables.insert(topic->name);
    has_leases |= metadata::IsWriteTable(*topic);
  }
  if (tables.empty()) return;
  notes->Add(Cat("These tables can have older values than the source: ", ListOfNames(tables),
                 ". New versions and tokens are above the source's, unless it gets more than "
                 "1,000,000,000 offsets ahead of the copy.",
                 has_leases ? " While the source runs, a lease can have a holder on each side, so "
                              "stop the clients there."
                            : ""));
}

}  // namespace catamaran::broker::mirror
