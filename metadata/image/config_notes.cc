#include "metadata/image/config_notes.h"

#include "base/text.h"
#include "metadata/image/backup_restore.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/open_names.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::metadata {
namespace {

std::string CountsAs(int64_t asked, int64_t counts, std::string_view why) {
  return asked == counts ? "" : Cat("Counts as ", counts, ", ", why, ".");
}

// Of a setting that the topic's other settings make useless.
std::string NoteOnUseless(std::string_view name, const TopicConfig& config) {
  if (name.starts_with("retention.") && !config.delete_old_segments) {
    return "Has no effect, because cleanup.policy doesn't have delete.";
  }
  const bool of_compaction = name.find(".compaction.") != std::string_view::npos ||
                             name == "min.cleanable.dirty.ratio" || name == "delete.retention.ms";
  if (of_compaction && !config.compact) {
    return "Has no effect, because cleanup.policy doesn't have compact.";
  }
  if (name == kTableBytesName && config.table == TableMode::kOff) {
    return "Has no effect, because the topic isn't a table.";
  }
  const bool is_level = name.starts_with("compression.") && name.ends_with(".level");
  if (is_level &&
      name != Cat("compression.", CodecName(config.codec.value_or(Codec::kNone)), ".level")) {
    return "Has no effect, because compression.type isn't this codec.";
  }
  return "";
}

// Of a topic that isn't tiered.
std::string NoteOnTiering(const DescribedConfig& setting, const TopicConfig& config,
                          bool is_enabled) {
  const bool is_related = setting.name == kTieredName ||
                          setting.name == "remote.log.copy.disable" ||
                          setting.name.starts_with("local.");
  if (!is_related || setting.value == FindTopicConfigDefinition(setting.name)->default_value)
    return "";
  if (!is_enabled) {
    return "Has no effect until 'catamaran tier enable' has run. All segments stay on the brokers' "
           "disks until retention deletes them.";
  }
  if (setting.origin != ConfigOrigin::kTopic || config.wants_tier()) return "";
  return config.compact ? "Has no effect, because a compacted topic can't be tiered."
                        : "Has no effect, because remote.storage.enable isn't true.";
}

// A `write` table can't have these settings.
std::string NoteOnReadTable(const TopicConfig& config) {
  if (config.unclean_leader_election)
    return "Versions can fall or repeat after a failover, because unclean.leader.election.enable "
           "is true.";
  return config.durability_sync
             ? ""
             : "Versions can fall or repeat after a power failure, because durability is async.";
}

std::string NoteInTopic(const DescribedConfig& setting, const TopicConfig& config,
                        size_t replicas) {
  const ConfigDefinition& definition = *FindTopicConfigDefinition(setting.name);
  const std::string_view name = setting.name;
  const int64_t asked = ParseNumber<int64_t>(setting.value).value_or(0);
  if (name == "max.message.bytes" && config.max_message_bytes == config.segment_bytes) {
    return CountsAs(asked, config.segment_bytes, "because a batch must fit into segment.bytes");
  }
  if (name == "min.insync.replicas") {
    return CountsAs(asked, MinInSync(config.min_insync_replicas, replicas),
                    "the number of replicas");
  }
  if (setting.value == definition.default_value) return "";
  if (name == kTableName) return NoteOnReadTable(config);
  // A default is for all kinds of topics.
  if (setting.origin == ConfigOrigin::kTopic) {
    if (std::string note = NoteOnUseless(name, config); !note.empty()) return note;
    if (name.starts_with("flush.") && config.durability_sync && asked > 1) {
      return "Has no effect: with durability=sync, every record is synced before it's "
             "acknowledged.";
    }
    if (name.starts_with("compression.") && config.compression_level.has_value() &&
        name.ends_with(".level")) {
      return CountsAs(asked, *config.compression_level, "the nearest level that the broker has");
    }
  }
  return NoteOnValue(definition, setting.value, config.batch_limit);
}

}  // namespace

std::string NoteOnValue(const ConfigDefinition& definition, std::string_view value,
                        int64_t batch_limit) {
  if (value == definition.default_value) return "";
  if (!definition.has_effect) return "Has no effect. It's only stored.";
  if (definition.name == kOpenNamesName)
    return "Everybody can use and delete what no ACL covers. 'catamaran cluster doctor' names such "
           "topics.";
  const int64_t asked = ParseNumber<int64_t>(value).value_or(0);
  if (definition.name == "max.message.bytes" && asked > batch_limit) {
    return CountsAs(
        asked, batch_limit,
        Cat("the cluster's ", kBatchLimitName,
            batch_limit < kBatchLimitMax ? ", which an operator can raise to 100 MiB" : ""));
  }
  if (definition.name != "index.interval.bytes") return "";
  const TopicConfig alone = EffectiveTopicConfig({{"index.interval.bytes", std::string(value)}});
  return CountsAs(asked, alone.index_interval_bytes, "the nearest value that the broker supports");
}

std::vector<DescribedConfig> DescribeTopic(const TopicState& topic, const TopicDefaults& own,
                                           const TopicDefaults& cluster, bool is_tiering_enabled,
                                           int64_t batch_limit) {
  TopicDefaults defaults = cluster;
  defaults.insert(own.begin(), own.end());
  const TopicConfig config = EffectiveTopicConfig(topic.configs, defaults, batch_limit);
  const size_t replicas = topic.partitions.size() == 0 ? 1 : FewestReplicas(topic);
  const bool is_tiered = IsTiered(topic);
  std::vector<DescribedConfig> all = DescribeTopicConfig(topic.configs, own, cluster);
  for (DescribedConfig& setting : all) {
    if (setting.origin != ConfigOrigin::kDefault) {
      setting.note = NoteInTopic(setting, config, replicas);
      if (!is_tiered) setting.note += NoteOnTiering(setting, config, is_tiering_enabled);
    } else if (setting.name == "min.insync.replicas") {
      setting.value = Cat(DefaultMinInSync(replicas));
    }
    if (setting.name == kWritesName && topic.mirror && topic.mirror->follows())
      setting.note = topic.mirror->is_restore()
                         ? "The topic is read-only until it's restored from the bucket."
                         : Cat("The topic is read-only while it follows the mirror '",
                               topic.mirror->mirror, "'.");
    if (setting.name == kWritesName && AwaitsBackup(topic))
      setting.note =
          "Until 'catamaran backup restore' has finished it, the topic is read-only, and keeps all "
          "records.";
  }
  return all;
}

}  // namespace catamaran::metadata
