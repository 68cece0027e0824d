// Topic settings: one table with their names, types, ranges and defaults, and whether they have an
// effect. The names are those of Kafka (all settings of 4.4, so that tools that copy settings work)
// and our own: `durability`, `protected`, `writes`, and those for schemas and tables.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "base/batch/batch.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

inline constexpr int64_t kSegmentBytesMin = 64 << 10;
inline constexpr size_t kTopicConfigValueBytesMax = 32'767;  // as in Kafka
inline constexpr size_t kTopicConfigsMax = 128;              // in one command

// With three replicas or more, one can fail and nothing acknowledged depends on a single disk.
inline constexpr int32_t DefaultMinInSync(size_t replicas) { return replicas >= 3 ? 2 : 1; }

// What a topic demands of its keys, or of its values.
struct SchemaDemand {
  enum class Validation : uint8_t { kOff, kId, kFull, kStrict };
  // The subject that must have the schema: TOPIC-value, the record's name, or TOPIC-NAME.
  enum class Strategy : uint8_t { kTopic, kRecord, kTopicRecord };
  Validation validation = Validation::kOff;  // schema.validation.*
  Strategy strategy = Strategy::kTopic;      // schema.strategy.*

  bool is_on() const { return validation != Validation::kOff; }
  bool needs_parsing() const {
    return is_on() && (validation >= Validation::kFull || strategy != Strategy::kTopic);
  }
  bool operator==(const SchemaDemand&) const = default;
};

// Who writes to a table: any producer (kRead), or only WriteKeys (kWrite). See broker/table.
enum class TableMode : uint8_t { kOff, kRead, kWrite };

// The effective settings of a topic. The broker copies the fields that storage needs.
struct TopicConfig {
  // Log.
  int64_t segment_bytes = 0;             // segment.bytes
  int64_t segment_ms = 0;                // segment.ms
  int64_t retention_bytes = 0;           // retention.bytes, -1: any size
  int64_t retention_ms = 0;              // retention.ms, -1: any age
  int64_t index_interval_bytes = 0;      // index.interval.bytes
  bool delete_old_segments = false;      // cleanup.policy has "delete"
  bool compact = false;                  // cleanup.policy has "compact"
  double min_cleanable_dirty_ratio = 0;  // min.cleanable.dirty.ratio
  int64_t delete_retention_ms = 0;       // delete.retention.ms
  int64_t min_compaction_lag_ms = 0;     // min.compaction.lag.ms
  int64_t max_compaction_lag_ms = 0;     // max.compaction.lag.ms
  // Produce.
  int64_t max_message_bytes = 0;         // max.message.bytes: a whole batch as sent
  int64_t batch_limit = 0;               // the cluster's, which bounds that (batch_limit.h)
  bool log_append_time = false;          // message.timestamp.type=LogAppendTime
  int64_t timestamp_before_max_ms = 0;   // message.timestamp.before.max.ms
  int64_t timestamp_after_max_ms = 0;    // message.timestamp.after.max.ms
  bool durability_sync = false;          // durability: sync (default) or async
  int64_t flush_messages = 0;            // flush.messages
  int64_t flush_ms = 0;                  // flush.ms
  std::optional<Codec> codec;            // compression.type; none: the producer's
  std::optional<int> compression_level;  // compression.CODEC.level; none: the codec's default
  SchemaDemand key_schema;
  SchemaDemand value_schema;
  bool takes_dead_letters = false;  // errors.deadletterqueue.group.enable
  bool takes_writes = true;         // writes
  // Replication.
  std::optional<int32_t> min_insync_replicas;  // min.insync.replicas; none: DefaultMinInSync()
  bool unclean_leader_election = false;        // unclean.leader.election.enable
  // Tiering.
  bool asks_for_tier = false;  // remote.storage.enable
  bool ends_tier = false;  // the topic itself has that as false, and remote.log.delete.on.disable
  bool pauses_uploads = false;        // remote.log.copy.disable
  int64_t local_retention_ms = 0;     // local.retention.ms, -1: only retention.ms counts
  int64_t local_retention_bytes = 0;  // local.retention.bytes, likewise
  // Tables.
  TableMode table = TableMode::kOff;  // table
  int64_t table_bytes = 0;            // table.bytes

  bool wants_tier() const { return asks_for_tier && !compact; }
  bool checks_schemas() const { return key_schema.is_on() || value_schema.is_on(); }
  // Then the check of a batch can take long.
  bool parses_schemas() const { return key_schema.needs_parsing() || value_schema.needs_parsing(); }
  bool operator==(const TopicConfig&) const = default;
};

enum class ConfigType : uint8_t { kBool, kInt, kLong, kDouble, kString, kList };
// kBroker: from the configuration that the answering broker was started with. kBrokerOverride: set
// for a broker at run time. kUnknown: only another broker knows the value.
enum class ConfigOrigin : uint8_t {
  kDefault,
  kCluster,
  kBroker,
  kTopic,
  kBrokerOverride,
  kUnknown,
  kGroup
};

struct ConfigDefinition {
  std::string_view name;
  ConfigType type;
  std::string_view default_value;
  // Bounds of kInt, kLong (and kDouble, in whole numbers).
  int64_t min;
  int64_t max;
  // Allowed values of kString and kList, separated by '|'; empty: any.
  std::string_view allowed;
  bool has_effect;  // false: accepted, checked and stored only
  std::string_view meaning;
};

// Sorted by name.
std::span<const ConfigDefinition> TopicConfigDefinitions();
// nullptr if there is none.
const ConfigDefinition* FindTopicConfigDefinition(std::string_view name);

// kInvalidConfig: an unknown name (the message suggests the nearest one), or a value of the wrong
// type or out of range.
absl::Status ValidateTopicConfig(std::string_view name, std::string_view value);
// Validates only the value: its type, range and characters.
absl::Status ValidateConfigValue(const ConfigDefinition& definition, std::string_view value);
// kInvalidConfig: an unknown name. The message suggests the nearest one.
absl::Status CheckTopicConfigName(std::string_view name);
// Validates each setting, and their combination.
absl::Status ValidateTopicConfigs(const std::map<std::string, std::string>& configs);

// Ours, or one of Confluent's names for them.
inline bool IsSchemaSetting(std::string_view name) {
  return name.starts_with("schema.") || name.starts_with("confluent.");
}

// Whether acknowledged records of a topic are on disk: "sync" or "async".
inline constexpr char kDurabilityName[] = "durability";
inline constexpr char kTieredName[] = "remote.storage.enable";
inline constexpr char kWritesName[] = "writes";
inline constexpr char kTableName[] = "table";
inline constexpr char kTableBytesName[] = "table.bytes";
// It has no default for all topics, since Kafka Streams deletes its own records.
inline constexpr char kProtectedName[] = "protected";
// kInvalidConfig for a setting that can't have a default.
absl::Status CheckCanBeDefault(std::string_view name);

// Valid values that replace the built-in defaults: those that are set for the cluster, or else
// those in the brokers' configurations (metadata/image/dynamic_config.h).
using TopicDefaults = std::map<std::string, std::string>;

// `configs` must be valid: they were checked when they were set. A value that this version can no
// longer read counts as its default.
TopicConfig EffectiveTopicConfig(const std::map<std::string, std::string>& configs,
                                 const TopicDefaults& defaults = {},
                                 int64_t batch_limit = kUsualBatchBytesMax);

// One value of that, as text. `name` must be a setting's. The result refers to the arguments.
std::string_view EffectiveTopicSetting(std::string_view name,
                                       const std::map<std::string, std::string>& configs,
                                       const TopicDefaults& defaults);

struct DescribedConfig {
  std::string_view name;
  std::string value;
  ConfigOrigin origin = ConfigOrigin::kDefault;
  std::string note = {};  // see metadata/image/config_notes.h
};
// All settings, sorted by name. `cluster` and `own` are the defaults for topics that are set for
// the cluster and in the broker's configuration.
std::vector<DescribedConfig> DescribeTopicConfig(const std::map<std::string, std::string>& configs,
                                                 const TopicDefaults& own = {},
                                                 const TopicDefaults& cluster = {});

}  // namespace catamaran::metadata
