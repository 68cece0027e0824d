// Which settings of a source's topic a mirrored topic gets. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "metadata/image/commands.h"

namespace catamaran::broker::mirror {

// With the source's defaults, or ours would delete records. Durability, replication, tiering and
// the fence are each cluster's own.
inline constexpr const char* kCopiedSettings[] = {"cleanup.policy",
                                                  "compression.gzip.level",
                                                  "compression.lz4.level",
                                                  "compression.type",
                                                  "compression.zstd.level",
                                                  "delete.retention.ms",
                                                  "errors.deadletterqueue.group.enable",
                                                  "max.compaction.lag.ms",
                                                  "max.message.bytes",
                                                  "message.timestamp.after.max.ms",
                                                  "message.timestamp.before.max.ms",
                                                  "message.timestamp.type",
                                                  "min.cleanable.dirty.ratio",
                                                  "min.compaction.lag.ms",
                                                  "retention.bytes",
                                                  "retention.ms",
                                                  "segment.bytes",
                                                  "segment.ms"};

// With `protected`, these are a topic's *safeguards*.
inline constexpr const char* kCopiedSchemaSettings[] = {"confluent.key.schema.validation",
                                                        "confluent.key.subject.name.strategy",
                                                        "confluent.value.schema.validation",
                                                        "confluent.value.subject.name.strategy",
                                                        "schema.strategy.key",
                                                        "schema.strategy.value",
                                                        "schema.validation.key",
                                                        "schema.validation.value"};

inline constexpr int8_t kGroupSettings = 32;  // a resource type of DescribeConfigs

// Before Kafka 3.6, it stands for both limits.
inline constexpr char kOldTimestampLimit[] = "message.timestamp.difference.max.ms";

// Without a valid value for it, a topic isn't copied, since this cluster's default could delete
// records that the source keeps.
inline bool IsEssentialSetting(std::string_view name) {
  return name == "cleanup.policy" || name.starts_with("retention.");
}

// The value that a copy gets for the source's. That is the same one, unless it isn't valid here and
// another value keeps at least the same records. nullopt: there is no such value.
std::optional<std::string> ValueHere(const std::string& name, const std::string& theirs);

// Sentences about the settings that count as copied, but have another effect here.
std::vector<std::string> OtherEffects(const metadata::ConfigValues& theirs, int64_t batch_limit);

// Updates `state`, and returns the settings to change. It leaves one that a person has set here,
// and one whose new value would delete more (N5). Fails if it can't tell what the source retains.
absl::StatusOr<metadata::ConfigValues> FollowSettings(const metadata::ConfigValues& theirs,
                                                      const metadata::ConfigValues& ours,
                                                      metadata::TopicMirror* state);

// Continues FollowSettings, whose result is `set`. It never ends a protection, and leaves a value
// that a person has set here. Validation stays a difference in `state` unless the mirror
// `copies_schemas`, since the topic would refuse all records after its promotion.
void FollowSafeguards(const metadata::ConfigValues& theirs, const metadata::ConfigValues& ours,
                      bool copies_schemas, metadata::ConfigValues* set,
                      metadata::TopicMirror* state);

// The settings of a queue to change. Without them, it would drop the jobs that fail. A setting
// that the source doesn't know, as Kafka those of metadata::JobRules, stays as it is here.
absl::StatusOr<metadata::ConfigValues> FollowQueueSettings(const metadata::ConfigValues& theirs,
                                                           metadata::ConfigValues ours);

// The source's delete.retention.ms.
int64_t TombstoneLifeMs(const metadata::TopicMirror& state);

}  // namespace catamaran::broker::mirror
