#include "metadata/image/table_rules.h"

#include <algorithm>
#include <string>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::metadata {
namespace {

constexpr char kTablePolicyName[] = "cleanup.policy";
constexpr char kTableLagName[] = "min.compaction.lag.ms";
constexpr char kTableUncleanName[] = "unclean.leader.election.enable";

struct TableSetting {
  const char* name;
  const char* value;
};
// A new leader reads the whole log, and compaction leaves the active segment alone. So segments
// are small, and are also closed while they grow slowly. client/cli/cluster_file has these names.
constexpr TableSetting kSettingsOfWriteTables[] = {
    {kTablePolicyName, "compact"}, {kDurabilityName, "sync"},     {kTableUncleanName, "false"},
    {kTableLagName, "120000"},     {"segment.bytes", "33554432"}, {"segment.ms", "3600000"}};

void FillInForTable(TableMode mode, ConfigValues* configs) {
  for (const auto& [name, value] : kSettingsOfWriteTables) {
    if (IsFilledInForTable(mode, name)) configs->try_emplace(name, value);
  }
}

// `has`: what the topic would have instead.
absl::Status TableLacks(std::string_view topic, TableMode mode, const std::string& name,
                        std::string_view wanted, std::string_view why, std::string_view has) {
  return MakeError(
      Reason::kInvalidConfig,
      Cat("Topic '", topic, "' can't have table=", mode == TableMode::kWrite ? "write" : "read",
          " ", has, ": ", why, ". Nothing was changed. Set ", name, "=", wanted, ", or table=off."),
      {{"topic", std::string(topic)}, {"config", name}});
}

absl::Status CheckTableSettings(std::string_view topic, const ConfigValues& configs) {
  const TableMode mode = TableModeOf(configs);
  if (mode == TableMode::kOff) return absl::OkStatus();
  const auto need = [&](const std::string& name, bool holds, std::string_view wanted,
                        std::string_view why) {
    const auto own = configs.find(name);
    // No default counts for the durability of a topic that exists.
    if (holds && (own != configs.end() || name == kDurabilityName)) return absl::OkStatus();
    return TableLacks(topic, mode, name, wanted, why,
                      own == configs.end() ? Cat("without its own ", name)
                                           : Cat("with ", name, "=", own->second.substr(0, 100)));
  };
  const TopicConfig config = EffectiveTopicConfig(configs);
  absl::Status status =
      need(kTablePolicyName, config.compact, "compact", "a table is a compacted topic");
  if (mode == TableMode::kRead) return status;
  status.Update(need(kTablePolicyName, !config.delete_old_segments, "compact",
                     "retention would delete its keys"));
  status.Update(need(kDurabilityName, config.durability_sync, "sync",
                     "versions and tokens could repeat after a power failure"));
  status.Update(need(kTableUncleanName, !config.unclean_leader_election, "false",
                     "versions and tokens could repeat after an unclean election"));
  status.Update(need(kTableLagName, config.min_compaction_lag_ms >= kTableCompactionLagMsMin,
                     Cat(kTableCompactionLagMsMin, " or more"),
                     "a repeated request could take effect twice"));
  if (config.max_compaction_lag_ms < config.min_compaction_lag_ms) {
    status.Update(need("max.compaction.lag.ms", false,
                       Cat(config.min_compaction_lag_ms, " or more"),
                       "it can't be lower than min.compaction.lag.ms"));
  }
  return status;
}

int64_t OwnTableBytes(const ConfigValues& configs) {
  const auto it = configs.find(kTableBytesName);
  return it == configs.end() ? 0 : ParseNumber<int64_t>(it->second).value_or(0);
}

}  // namespace

TableMode TableModeOf(const ConfigValues& configs) {
  const auto it = configs.find(kTableName);
  if (it == configs.end()) return TableMode::kOff;
  if (it->second == "write") return TableMode::kWrite;
  return it->second == "read" ? TableMode::kRead : TableMode::kOff;
}

bool IsFilledInForTable(TableMode mode, std::string_view name) {
  if (mode != TableMode::kWrite) return mode == TableMode::kRead && name == kTablePolicyName;
  return std::any_of(std::begin(kSettingsOfWriteTables), std::end(kSettingsOfWriteTables),
                     [name](const TableSetting& one) { return one.name == name; });
}

absl::Status SettleNewTable(std::string_view topic, ConfigValues* configs) {
  FillInForTable(TableModeOf(*configs), configs);
  return CheckTableSettings(topic, *configs);
}

absl::Status SettleChangedTable(const TopicState& topic, const TopicDefaults& defaults,
                                ConfigValues* after) {
  const TableMode mode = TableModeOf(*after);
  if (mode == TableMode::kOff || mode == TableModeOf(topic.configs))
    return CheckTableSettings(topic.name, *after);
  const TopicConfig inherited = EffectiveTopicConfig(*after, defaults);
  const std::string policy(EffectiveTopicSetting(kTablePolicyName, *after, defaults));
  if (!inherited.compact) {
    return TableLacks(topic.name, mode, kTablePolicyName, "compact",
                      "a table is a compacted topic, which keeps only the last record of each key",
                      Cat("with ", kTablePolicyName, "=", policy.substr(0, 100)));
  }
  if (mode == TableMode::kRead) {
    after->try_emplace(kTablePolicyName, policy);
  } else {
    after->try_emplace(kTableLagName,
                       Cat(std::max(inherited.min_compaction_lag_ms, kTableCompactionLagMsMin)));
  }
  FillInForTable(mode, after);
  return CheckTableSettings(topic.name, *after);
}

absl::Status CheckKeysArePlaced(const TopicState& topic, const ConfigValues& after) {
  if (TableModeOf(after) != TableMode::kWrite || IsWriteTable(topic) ||
      topic.partitions.size() <= 1)
    return absl::OkStatus();
  return MakeError(
      Reason::kInvalidConfig,
      Cat("Topic '", topic.name, "' can't get table=write, since it has ", topic.partitions.size(),
          " partitions, and producers might have put a key into any of them. Nothing was changed. "
          "Set table=read, or make a new table with 'catamaran table create'."),
      {{"topic", topic.name}, {"config", kTableName}});
}

absl::Status CheckCanAddPartitions(const TopicState& topic) {
  const TableMode mode = TableModeOf(topic.configs);
  if (mode == TableMode::kOff) return absl::OkStatus();
  const bool writes = mode == TableMode::kWrite;
  return MakeError(
      Reason::kInvalidArgument,
      Cat("Topic '", topic.name, "' has table=", writes ? "write" : "read",
          ", so it can't get more partitions: its keys would belong to other ones. "
          "Nothing was changed. ",
          writes ? "Make a larger table with 'catamaran table create', and copy the keys."
                 : "Make a larger topic, and copy the records. If this one has no "
                   "records, you can set table=off while you add partitions."),
      {{"topic", topic.name}, {"config", kTableName}});
}

absl::Status CheckTableCanLoseRecords(const TopicState& topic) {
  if (!IsWriteTable(topic)) return absl::OkStatus();
  return MakeError(Reason::kTopicInUse,
                   Cat("Topic '", topic.name,
                       "' has table=write, so its records can't be deleted: keys and leases would "
                       "vanish without a tombstone. Nothing was deleted. Delete keys with "
                       "'catamaran table delete'."),
                   {{"topic", topic.name}, {"config", kTableName}});
}

bool AsksForLargeTable(const ConfigValues& set, const ConfigValues& before) {
  return OwnTableBytes(set) > std::max(kUsualTableBytesMax, OwnTableBytes(before));
}

}  // namespace catamaran::metadata
