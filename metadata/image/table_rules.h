// Rules for the settings of tables (docs/develop/tables.md). Pure.
//
// A table has all that it needs among its own settings. So no change of a default, at run time or
// in a broker's configuration, can take it away.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "metadata/image/config_values.h"
#include "metadata/image/topic_config.h"

namespace catamaran::metadata {

// A higher table.bytes needs the right to alter the cluster's settings. It's also the default.
inline constexpr int64_t kUsualTableBytesMax = 64 << 20;
// A request's id is in its record, which compaction must keep for as long as the id counts.
inline constexpr int64_t kTableCompactionLagMsMin = 120'000;

// By the topic's own settings, since `table` has no default for all topics.
TableMode TableModeOf(const ConfigValues& configs);
inline bool IsWriteTable(const TopicState& topic) {
  return TableModeOf(topic.configs) == TableMode::kWrite;
}

// Whether a topic gets this setting when it becomes such a table, unless it has a value.
bool IsFilledInForTable(TableMode mode, std::string_view name);

// Completes the valid settings of a new topic. kInvalidConfig: one of them contradicts its `table`.
absl::Status SettleNewTable(std::string_view topic, ConfigValues* configs);

// Completes `after`, the valid settings that `topic` gets, if they make it another kind of table.
// That never starts compaction, and never deletes a record earlier. kInvalidConfig: the table would
// lack a setting that it needs.
absl::Status SettleChangedTable(const TopicState& topic, const TopicDefaults& defaults,
                                ConfigValues* after);

// A `write` table looks for a key in one partition only, and producers can have put it into any.
// kInvalidConfig if `topic` would become one although it has several partitions.
absl::Status CheckKeysArePlaced(const TopicState& topic, const ConfigValues& after);

// kInvalidArgument for a `write` table.
absl::Status CheckCanAddPartitions(const TopicState& topic);
// kTopicInUse for a `write` table.
absl::Status CheckTableCanLoseRecords(const TopicState& topic);

// Whether `set` raises table.bytes above both kUsualTableBytesMax and the value in `before`.
bool AsksForLargeTable(const ConfigValues& set, const ConfigValues& before);

}  // namespace catamaran::metadata
