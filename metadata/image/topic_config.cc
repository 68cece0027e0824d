#include "metadata/image/topic_config.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/image/nearest_name.h"

namespace catamaran::metadata {
namespace {

constexpr int64_t kMaxLong = std::numeric_limits<int64_t>::max();
constexpr int64_t kMaxInt = std::numeric_limits<int32_t>::max();
constexpr std::string_view kMaxLongText = "9223372036854775807";

constexpr std::string_view kConfluentsTopicStrategy =
    "io.confluent.kafka.serializers.subject.TopicNameStrategy";
constexpr std::string_view kConfluentsStrategies =
    "io.confluent.kafka.serializers.subject.TopicNameStrategy|"
    "io.confluent.kafka.serializers.subject.RecordNameStrategy|"
    "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy";

using enum ConfigType;
// name, type, default, min, max, allowed, has effect, meaning; sorted by name.
constexpr ConfigDefinition kDefinitions[] = {
    {"cleanup.policy", kList, "delete", 0, 0, "delete|compact", true,
     "What happens to old records. delete: they are deleted by age and size. compact: the last "
     "record of each key is kept. compact,delete: both. Empty: all records are kept."},
    {"compression.gzip.level", kInt, "-1", -1, 9, "", true,
     "Level of compression.type=gzip. -1: the codec's default."},
    {"compression.lz4.level", kInt, "9", 1, 17, "", true,
     "Level of compression.type=lz4. As in Kafka, 9 means the fastest one."},
    {"compression.type", kString, "producer", 0, 0, "producer|uncompressed|gzip|snappy|lz4|zstd",
     true,
     "Compression of stored batches. producer: as the producer sent them. Otherwise the broker "
     "compresses a batch again if it arrives with another codec."},
    {"compression.zstd.level", kInt, "3", -131072, 22, "", true, "Level of compression.type=zstd."},
    {"confluent.key.schema.validation", kBool, "false", 0, 0, "", true,
     "Confluent's name for schema.validation.key=id. It counts while that setting is off."},
    {"confluent.key.subject.name.strategy", kString, kConfluentsTopicStrategy, 0, 0,
     kConfluentsStrategies, true,
     "Confluent's name for schema.strategy.key. It counts while that setting is topic."},
    {"confluent.value.schema.validation", kBool, "false", 0, 0, "", true,
     "Confluent's name for schema.validation.value=id. It counts while that setting is off."},
    {"confluent.value.subject.name.strategy", kString, kConfluentsTopicStrategy, 0, 0,
     kConfluentsStrategies, true,
     "Confluent's name for schema.strategy.value. It counts while that setting is topic."},
    {"delete.retention.ms", kLong, "86400000", 0, kMaxLong, "", true,
     "How long a tombstone (a record without a value) is kept after compaction has removed the "
     "older records of its key, in milliseconds."},
    {"durability", kString, "sync", 0, 0, "sync|async", true,
     "When records are acknowledged. sync: after they are synced to disk. async: after they are "
     "written to the page cache."},
    {"errors.deadletterqueue.group.enable", kBool, "false", 0, 0, "", true,
     "Whether queues can write their dead letters to the topic."},
    {"file.delete.delay.ms", kLong, "60000", 0, kMaxLong, "", false,
     "Delay before the file of a removed segment is deleted, in milliseconds."},
    {"flush.messages", kLong, kMaxLongText, 1, kMaxLong, "", true,
     "With durability=async, a write waits for a sync when so many records aren't synced. Setting "
     "it to 1 also sets durability=sync, unless both are set together."},
    {"flush.ms", kLong, kMaxLongText, 0, kMaxLong, "", true,
     "With durability=async, how long a record stays without a sync at most, in milliseconds."},
    {"follower.replication.throttled.replicas", kList, "", 0, 0, "", false,
     "Replicas whose fetching is throttled."},
    {"index.interval.bytes", kInt, "16384", 0, kMaxInt, "", true,
     "Bytes of log per entry of the offset and time indexes, from 4096 to 1048576."},
    {"internal.segment.bytes", kInt, "1073741824", 1, kMaxInt, "", false,
     "Segment size in tests of Kafka. Use segment.bytes instead."},
    {"leader.replication.throttled.replicas", kList, "", 0, 0, "", false,
     "Replicas whose sending is throttled."},
    {"local.retention.bytes", kLong, "-2", -2, kMaxLong, "", true,
     "Size of a tiered partition on each disk above which its oldest uploaded segments are deleted "
     "there, in bytes. -1 or -2: only retention.bytes counts."},
    {"local.retention.ms", kLong, "-2", -2, kMaxLong, "", true,
     "Age at which an uploaded segment of a tiered partition is deleted from the disks, in "
     "milliseconds. -1 or -2: only retention.ms counts."},
    {"max.compaction.lag.ms", kLong, kMaxLongText, 1, kMaxLong, "", true,
     "Maximum time before a record is compacted, in milliseconds. When it is over, the log is "
     "compacted regardless of min.cleanable.dirty.ratio."},
    {"max.decompressed.message.bytes", kInt, "2147483639", 1, kMaxInt - 8, "", false,
     "Maximum size after decompression, in bytes. Use limits.decompressed_bytes instead."},
    {"max.message.bytes", kInt, "1048588", 0, kMaxInt, "", true,
     "Maximum size of a record batch as it is sent, in bytes. A value above the cluster's "
     "limits.batch_bytes (8 MiB by default) counts as that."},
    {"message.downconversion.enable", kBool, "true", 0, 0, "", false,
     "Has no effect, as in Kafka."},
    {"message.format.version", kString, "3.0-IV1", 0, 0, "", false,
     "Format of records, before Kafka 4.0."},
    {"message.timestamp.after.max.ms", kLong, "3600000", 0, kMaxLong, "", true,
     "How far in the future a record's timestamp can be, in milliseconds."},
    {"message.timestamp.before.max.ms", kLong, kMaxLongText, 0, kMaxLong, "", true,
     "How far in the past a record's timestamp can be, in milliseconds."},
    {"message.timestamp.difference.max.ms", kLong, kMaxLongText, 0, kMaxLong, "", false,
     "Limit for timestamps, before Kafka 4.0. Use message.timestamp.after.max.ms and "
     "message.timestamp.before.max.ms instead."},
    {"message.timestamp.type", kString, "CreateTime", 0, 0, "CreateTime|LogAppendTime", true,
     "Timestamps of records. CreateTime: set by the producer. LogAppendTime: set by the broker."},
    {"min.cleanable.dirty.ratio", kDouble, "0.5", 0, 1, "", true,
     "A log is compacted when at least this share of it isn't compacted yet."},
    {"min.compaction.lag.ms", kLong, "0", 0, kMaxLong, "", true,
     "Minimum time before a record can be compacted, in milliseconds."},
    {"min.insync.replicas", kInt, "1", 1, kMaxInt, "", true,
     "Number of in-sync replicas that a write with acks=all needs. It is never more than the "
     "number of replicas. If neither the topic nor the cluster sets it, a topic with three or more "
     "replicas uses 2."},
    {"preallocate", kBool, "false", 0, 0, "", false,
     "Reserve disk space for a whole segment when it is created."},
    {"protected", kBool, "false", 0, 0, "", true,
     "true: the cluster refuses to delete the topic or its records, and refuses settings with "
     "which it keeps fewer records. Only a request that does nothing but set it to false ends "
     "that. It has no default for all topics."},
    {"remote.copy.lag.bytes", kLong, "-1", -1, kMaxLong, "", false,
     "Bytes by which copying to remote storage is delayed."},
    {"remote.copy.lag.ms", kLong, "0", -1, kMaxLong, "", false,
     "Milliseconds by which copying to remote storage is delayed."},
    {"remote.log.copy.disable", kBool, "false", 0, 0, "", true,
     "Pauses the uploads of a tiered topic. New records stay on the disks until retention deletes "
     "them."},
    {"remote.log.delete.on.disable", kBool, "false", 0, 0, "", true,
     "Lets remote.storage.enable=false end a topic's tiering, which deletes the records that only "
     "the bucket has. Both must be set in the topic."},
    {"remote.storage.enable", kBool, "false", 0, 0, "", true,
     "Whether records are uploaded to the bucket, once 'catamaran tier enable' has run. Compacted "
     "topics can't be tiered. With remote.log.delete.on.disable=true, false permanently deletes "
     "the records that only the bucket has."},
    {"retention.bytes", kLong, "-1", -kMaxLong - 1, kMaxLong, "", true,
     "Size of a partition above which its oldest segments are deleted, in bytes. -1 or less: no "
     "limit."},
    {"retention.ms", kLong, "-1", -1, kMaxLong, "", true,
     "A segment is deleted when its last record arrived this long ago, in milliseconds, whether "
     "it was read or not. -1: no limit."},
    {"schema.strategy.key", kString, "topic", 0, 0, "topic|record|topic_record", true,
     "The subject that must have a key's schema. topic: TOPIC-key. record: the full name of the "
     "record or message. topic_record: TOPIC-NAME."},
    {"schema.strategy.value", kString, "topic", 0, 0, "topic|record|topic_record", true,
     "The subject that must have a value's schema. topic: TOPIC-value. record: the full name of "
     "the record or message. topic_record: TOPIC-NAME."},
    {"schema.validation.key", kString, "off", 0, 0, "off|id|full|strict", true,
     "How the broker checks each key that isn't null. id: it must name a schema of its subject. "
     "full: its content must also fit that schema, but for JSON Schema only be JSON. strict: as "
     "full, and JSON must also be valid for its schema."},
    {"schema.validation.value", kString, "off", 0, 0, "off|id|full|strict", true,
     "How the broker checks each value that isn't null. id: it must name a schema of its subject. "
     "full: its content must also fit that schema, but for JSON Schema only be JSON. strict: as "
     "full, and JSON must also be valid for its schema."},
    {"segment.bytes", kInt, "1073741824", kSegmentBytesMin, kMaxInt, "", true,
     "Size at which a segment is closed and a new one is started, in bytes."},
    {"segment.index.bytes", kInt, "10485760", 4, kMaxInt, "", false,
     "Maximum size of an index file, in bytes."},
    {"segment.jitter.ms", kLong, "0", 0, kMaxLong, "", false,
     "Random part of segment.ms, in milliseconds."},
    {"segment.ms", kLong, "604800000", 1, kMaxLong, "", true,
     "Age at which a segment is closed and a new one is started, in milliseconds."},
    {"table", kString, "off", 0, 0, "off|read|write", true,
     "Makes a compacted topic a table, whose keys can be looked up. read: any producer writes to "
     "it. write: only WriteKeys does, also with conditions and leases. It has no default for all "
     "topics."},
    {"table.bytes", kLong, "67108864", 1 << 10, kMaxLong, "", true,
     "Memory that each partition of a table can take on its leader, in bytes. Past it, a write "
     "table refuses growth, and a read table refuses look-ups. More than the default needs the "
     "right to alter the cluster's settings."},
    {"unclean.leader.election.enable", kBool, "false", 0, 0, "", true,
     "Whether a replica that might lack acknowledged records can become the leader. If you enable "
     "it, partitions without a leader get one immediately."},
    {"writes", kString, "on", 0, 0, "on|off", true,
     "off: the topic rejects all records, also those of administrators. Open "
     "transactions can still end."},
};

absl::Status Invalid(std::string_view name, std::string_view value, std::string_view why) {
  const std::string shown = Shown(value.substr(0, 100));
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", shown, "' isn't a valid value for setting '", name, "': ", why),
                   {{"config", std::string(name)}, {"value", shown}});
}

// "a|b" -> "a, b"
std::string Listed(std::string_view alternatives) {
  std::string listed;
  for (std::string_view each : Split(alternatives, '|')) {
    listed = Cat(listed, listed.empty() ? "" : ", ", each);
  }
  return listed;
}

std::vector<std::string_view> Items(const ConfigDefinition& definition, std::string_view value) {
  std::vector<std::string_view> items;
  if (definition.type != kList) return {value};
  if (value.empty()) return items;
  for (std::string_view item : Split(value, ',')) {
    items.push_back(StripSpaces(item));
  }
  return items;
}

absl::Status CheckNumber(const ConfigDefinition& definition, std::string_view value) {
  if (definition.type == kDouble) {
    std::optional<double> real = ParseNumber<double>(value);
    bool ok = real && *real >= static_cast<double>(definition.min) &&
              *real <= static_cast<double>(definition.max);
    if (ok) return absl::OkStatus();
    return Invalid(definition.name, value,
                   Cat("use a number from ", definition.min, " to ", definition.max, "."));
  }
  std::optional<int64_t> number = ParseNumber<int64_t>(value);
  // A default of -1 means no limit, also where a limit has a minimum.
  const bool takes_none = definition.default_value == "-1" && definition.min > -1;
  if (number && *number >= definition.min && *number <= definition.max) return absl::OkStatus();
  if (takes_none && value == "-1") return absl::OkStatus();
  const std::string_view unit = definition.name.ends_with(".ms")      ? " of milliseconds"
                                : definition.name.ends_with(".bytes") ? " of bytes"
                                                                      : "";
  // The limits of the type say nothing to a person.
  const std::string from = definition.min == INT64_MIN ? "" : Cat(" from ", definition.min);
  const std::string to = definition.max == INT64_MAX ? "" : Cat(" to ", definition.max);
  return Invalid(
      definition.name, value,
      Cat("use a whole number", unit, from, to, takes_none ? ", or -1 for no limit." : "."));
}

absl::Status CheckAllowed(const ConfigDefinition& definition, std::string_view value) {
  if (definition.allowed.empty()) return absl::OkStatus();
  std::vector<std::string_view> allowed = Split(definition.allowed, '|');
  for (std::string_view item : Items(definition, value)) {
    if (std::find(allowed.begin(), allowed.end(), item) == allowed.end()) {
      return Invalid(definition.name, value,
                     Cat(definition.type == kList ? "use one or more of " : "use one of ",
                         Listed(definition.allowed), "."));
    }
  }
  return absl::OkStatus();
}

// The effective value and its origin.
std::pair<std::string_view, ConfigOrigin> Effective(
    const ConfigDefinition& definition, const std::map<std::string, std::string>& configs,
    const TopicDefaults& own, const TopicDefaults& cluster) {
  std::string name(definition.name);
  for (auto [values, origin] :
       {std::pair{&configs, ConfigOrigin::kTopic}, std::pair{&cluster, ConfigOrigin::kCluster},
        std::pair{&own, ConfigOrigin::kBroker}}) {
    // The default durability is written into each topic when it's created: all brokers must agree
    // from the start how durable an acknowledged record is.
    if (origin != ConfigOrigin::kTopic && (name == kDurabilityName || name == kTableName)) continue;
    auto it = values->find(name);
    if (it != values->end() && ValidateTopicConfig(name, it->second).ok()) {
      return {it->second, origin};
    }
  }
  return {definition.default_value, ConfigOrigin::kDefault};
}

// `part`: "key" or "value". `text` gives a setting's effective value.
template <class Text>
SchemaDemand DemandOf(std::string_view part, const Text& text) {
  using enum SchemaDemand::Validation;
  using enum SchemaDemand::Strategy;
  SchemaDemand demand;
  if (text(Cat("confluent.", part, ".schema.validation")) == "true") demand.validation = kId;
  const std::string_view theirs = text(Cat("confluent.", part, ".subject.name.strategy"));
  if (theirs.ends_with(".RecordNameStrategy")) demand.strategy = kRecord;
  if (theirs.ends_with(".TopicRecordNameStrategy")) demand.strategy = kTopicRecord;
  const std::string_view validation = text(Cat("schema.validation.", part));
  if (validation == "id") demand.validation = kId;
  if (validation == "full") demand.validation = kFull;
  if (validation == "strict") demand.validation = kStrict;
  const std::string_view strategy = text(Cat("schema.strategy.", part));
  if (strategy != "topic") demand.strategy = strategy == "record" ? kRecord : kTopicRecord;
  return demand;
}

}  // namespace

std::span<const ConfigDefinition> TopicConfigDefinitions() { return kDefinitions; }

const ConfigDefinition* FindTopicConfigDefinition(std::string_view name) {
  auto it = std::lower_bound(
      std::begin(kDefinitions), std::end(kDefinitions), name,
      [](const ConfigDefinition& definition, std::string_view n) { return definition.name < n; });
  return it != std::end(kDefinitions) && it->name == name ? &*it : nullptr;
}

absl::Status CheckTopicConfigName(std::string_view name) {
  if (FindTopicConfigDefinition(name) != nullptr) return absl::OkStatus();
  std::vector<std::string_view> names;
  for (const ConfigDefinition& definition : kDefinitions) names.push_back(definition.name);
  std::string nearest(NearestName(name, names));
  const std::string shown = Shown(name.substr(0, 100));
  std::string advice = DidYouMean(name, nearest);
  if (advice.empty())
    advice = " 'catamaran config list cluster' lists them, with the prefix 'topic.'.";
  return MakeError(Reason::kInvalidConfig, Cat("'", shown, "' isn't a topic setting.", advice),
                   {{"config", shown}, {"nearest", nearest}});
}

absl::Status ValidateConfigValue(const ConfigDefinition& definition, std::string_view value) {
  const std::string_view name = definition.name;
  if (value.size() > kTopicConfigValueBytesMax) {
    return Invalid(name, value, Cat("it has more than ", kTopicConfigValueBytesMax, " bytes."));
  }
  bool printable =
      std::all_of(value.begin(), value.end(), [](char c) { return c >= ' ' && c < 127; });
  if (!printable) return Invalid(name, "?", "use printable ASCII characters only.");
  switch (definition.type) {
    case kBool:
      if (value != "true" && value != "false") return Invalid(name, value, "use true or false.");
      break;
    case kInt:
    case kLong:
    case kDouble:
      CATAMARAN_RETURN_IF_ERROR(CheckNumber(definition, value));
      break;
    case kString:
    case kList:
      CATAMARAN_RETURN_IF_ERROR(CheckAllowed(definition, value));
      break;
  }
  return absl::OkStatus();
}

absl::Status ValidateTopicConfig(std::string_view name, std::string_view value) {
  CATAMARAN_RETURN_IF_ERROR(CheckTopicConfigName(name));
  return ValidateConfigValue(*FindTopicConfigDefinition(name), value);
}

absl::Status ValidateTopicConfigs(const std::map<std::string, std::string>& configs) {
  if (configs.size() > kTopicConfigsMax) {
    return MakeError(
        Reason::kInvalidConfig,
        Cat("The request has ", configs.size(), " settings. The limit is ", kTopicConfigsMax, "."),
        {{"max", Cat(kTopicConfigsMax)}});
  }
  for (const auto& [name, value] : configs) {
    CATAMARAN_RETURN_IF_ERROR(ValidateTopicConfig(name, value));
  }
  const TopicConfig together = EffectiveTopicConfig(configs);
  if (together.min_compaction_lag_ms > together.max_compaction_lag_ms) {
    return Invalid("min.compaction.lag.ms", Cat(together.min_compaction_lag_ms),
                   Cat("max.compaction.lag.ms is ", together.max_compaction_lag_ms,
                       ", and min.compaction.lag.ms can't be higher than that."));
  }
  return absl::OkStatus();
}

absl::Status CheckCanBeDefault(std::string_view name) {
  if (name == kTableName) {
    return MakeError(Reason::kInvalidConfig,
                     "Setting 'table' has no default for all topics, since a table needs other "
                     "settings, too. Set it in each topic that is a table.",
                     {{"config", kTableName}});
  }
  if (name != kProtectedName) return absl::OkStatus();
  return MakeError(Reason::kInvalidConfig,
                   "Setting 'protected' has no default for all topics, since some applications "
                   "delete their own records. Set it in each topic that needs it.",
                   {{"config", kProtectedName}});
}

std::string_view EffectiveTopicSetting(std::string_view name,
                                       const std::map<std::string, std::string>& configs,
                                       const TopicDefaults& defaults) {
  const ConfigDefinition* definition = FindTopicConfigDefinition(name);
  CATAMARAN_CHECK(definition != nullptr, name);
  return Effective(*definition, configs, defaults, {}).first;
}

TopicConfig EffectiveTopicConfig(const std::map<std::string, std::string>& configs,
                                 const TopicDefaults& defaults, int64_t batch_limit) {
  auto text = [&](std::string_view name) { return EffectiveTopicSetting(name, configs, defaults); };
  auto number = [&](std::string_view name) {
    std::optional<int64_t> value = ParseNumber<int64_t>(text(name));
    CATAMARAN_CHECK(value.has_value(), name);
    return *value;
  };
  TopicConfig config;
  config.segment_bytes = number("segment.bytes");
  config.segment_ms = number("segment.ms");
  config.retention_bytes = std::max<int64_t>(number("retention.bytes"), -1);
  config.retention_ms = number("retention.ms");
  // With an entry for every small batch, the index would be too large for the checkpoint. With too
  // few, each read would scan a whole segment.
  config.index_interval_bytes =
      std::clamp<int64_t>(number("index.interval.bytes"), 4 << 10, 1 << 20);
  config.delete_old_segments = text("cleanup.policy").find("delete") != std::string_view::npos;
  config.compact = text("cleanup.policy").find("compact") != std::string_view::npos;
  const std::optional<double> dirty_ratio = ParseNumber<double>(text("min.cleanable.dirty.ratio"));
  CATAMARAN_CHECK(dirty_ratio.has_value(), "min.cleanable.dirty.ratio");
  config.min_cleanable_dirty_ratio = *dirty_ratio;
  config.delete_retention_ms = number("delete.retention.ms");
  config.min_compaction_lag_ms = number("min.compaction.lag.ms");
  config.max_compaction_lag_ms = number("max.compaction.lag.ms");
  // A batch is stored in one segment and sent in one request, so the smallest limit applies.
  config.max_message_bytes =
      std::min({number("max.message.bytes"), config.segment_bytes, batch_limit});
  config.batch_limit = batch_limit;
  config.log_append_time = text("message.timestamp.type") == "LogAppendTime";
  config.timestamp_before_max_ms = number("message.timestamp.before.max.ms");
  config.timestamp_after_max_ms = number("message.timestamp.after.max.ms");
  config.durability_sync = text("durability") == "sync";
  config.flush_messages = number("flush.messages");
  config.flush_ms = number("flush.ms");
  const std::string_view compression = text("compression.type");
  config.codec = compression == "uncompressed" ? Codec::kNone : CodecFromName(compression);
  const auto level = [&](std::string_view name, int64_t max) {
    return static_cast<int>(std::clamp<int64_t>(number(name), 1, max));
  };
  if (config.codec == Codec::kGzip && number("compression.gzip.level") != -1) {
    config.compression_level = level("compression.gzip.level", 9);
  } else if (config.codec == Codec::kLz4 && number("compression.lz4.level") != 9) {
    config.compression_level = level("compression.lz4.level", 12);
  } else if (config.codec == Codec::kZstd) {
    config.compression_level = level("compression.zstd.level", 22);
  }
  if (configs.contains("min.insync.replicas") || defaults.contains("min.insync.replicas")) {
    config.min_insync_replicas = static_cast<int32_t>(number("min.insync.replicas"));
  }
  config.key_schema = DemandOf("key", text);
  config.value_schema = DemandOf("value", text);
  config.takes_dead_letters = text("errors.deadletterqueue.group.enable") == "true";
  config.takes_writes = text(kWritesName) == "on";
  config.unclean_leader_election = text("unclean.leader.election.enable") == "true";
  config.asks_for_tier = text(kTieredName) == "true";
  constexpr char kDeletesTier[] = "remote.log.delete.on.disable";
  config.ends_tier = configs.contains(kTieredName) && !config.asks_for_tier &&
                     configs.contains(kDeletesTier) && text(kDeletesTier) == "true";
  config.pauses_uploads = text("remote.log.copy.disable") == "true";
  config.local_retention_ms = std::max<int64_t>(number("local.retention.ms"), -1);
  config.local_retention_bytes = std::max<int64_t>(number("local.retention.bytes"), -1);
  if (text(kTableName) != "off")
    config.table = text(kTableName) == "read" ? TableMode::kRead : TableMode::kWrite;
  config.table_bytes = number(kTableBytesName);
  return config;
}

std::vector<DescribedConfig> DescribeTopicConfig(const std::map<std::string, std::string>& configs,
                                                 const TopicDefaults& own,
                                                 const TopicDefaults& cluster) {
  std::vector<DescribedConfig> described;
  for (const ConfigDefinition& definition : kDefinitions) {
    auto [value, origin] = Effective(definition, configs, own, cluster);
    described.push_back({definition.name, std::string(value), origin});
  }
  return described;
}

}  // namespace catamaran::metadata
