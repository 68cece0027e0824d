#include "broker/replica/driver/topic_catalog.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/replica/core/not_leading.h"
#include "metadata/image/backup_restore.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/commands.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::broker {
namespace {

// With fewer entries, the cache isn't cleaned up.
constexpr size_t kCacheSweepMin = 1'024;

absl::Status UnknownTopic(std::string_view name) {
  return MakeError(Reason::kUnknownTopic,
                   absl::StrCat("There is no topic '", std::string(name),
                                "'. Create it first, or check the name."),
                   {{"topic", std::string(name)}});
}

}  // namespace

absl::StatusOr<TopicId> ParseTopicId(std::string_view id_bytes) {
  std::optional<Uuid> id = Uuid::FromBytes(id_bytes);
  if (!id.has_value()) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("A topic id must have 16 bytes, not ", id_bytes.size(),
                                  ". Use the id from the metadata."),
                     {{"field", "topic_id"}});
  }
  return TopicId{*id};
}

std::string PartitionName(std::string_view topic, PartitionIndex partition) {
  return absl::StrCat(std::string(topic), "-", partition.value());
}

std::string PartitionDirectory(const metadata::TopicState& topic, PartitionIndex partition) {
  return PartitionName(topic.directory(), partition);
}

absl::Status TopicWasDeleted(const metadata::TopicState& topic) {
  return MakeError(Reason::kUnknownTopic, absl::StrCat("Topic '", topic.name, "' was deleted."),
                   {{"topic", topic.name}});
}

ReplicaConfig ToReplicaConfig(const CatalogTopic& topic,
                              const metadata::PartitionState& partition) {
  const metadata::TopicConfig& config = topic.config;
  ReplicaConfig replica;
  replica.log.segment_bytes = config.segment_bytes;
  replica.log.segment_ms = config.segment_ms;
  replica.log.retention_bytes = config.retention_bytes;
  replica.log.retention_ms = config.retention_ms;
  replica.log.delete_old_segments = config.delete_old_segments;
  replica.log.compact = config.compact && !partition.tier;  // whatever a broker's defaults say
  replica.log.min_cleanable_dirty_ratio = config.min_cleanable_dirty_ratio;
  replica.log.delete_retention_ms = config.delete_retention_ms;
  replica.log.min_compaction_lag_ms = config.min_compaction_lag_ms;
  replica.log.max_compaction_lag_ms = config.max_compaction_lag_ms;
  // The active segment isn't compacted, so it must be rolled in time.
  if (config.compact) {
    replica.log.segment_ms = std::min(config.segment_ms, config.max_compaction_lag_ms);
  }
  if (metadata::AwaitsBackup(*topic.topic)) {  // Z5 in broker/mirror/restore/README.md
    replica.log.retention_bytes = replica.log.retention_ms = -1;
    replica.log.compact = false;
  }
  if (topic.topic->deletion) replica.log.retention_ms = -1;  // the trash keeps its word
  replica.log.paused_ms = topic.topic->trash_stay.length_ms;
  replica.log.paused_until = topic.topic->trash_stay.ended;
  replica.log.index_interval_bytes = config.index_interval_bytes;
  replica.log.timestamp_type =
      config.log_append_time ? TimestampType::kLogAppendTime : TimestampType::kCreateTime;
  replica.sync = config.durability_sync;
  replica.is_write_table = config.table == metadata::TableMode::kWrite;
  replica.takes_writes = config.takes_writes || topic.topic->internal;
  replica.follows_mirror = topic.topic->mirror && topic.topic->mirror->follows();
  replica.log.is_read_only_copy = replica.follows_mirror;
  replica.is_deleted = static_cast<bool>(topic.topic->deletion);
  replica.flush_records = config.flush_ms == 0 ? 1 : config.flush_messages;
  constexpr int64_t kYearMs = int64_t{365} * 86'400'000;  // more would overflow the clock
  if (config.flush_ms < kYearMs) replica.flush_after = std::chrono::milliseconds(config.flush_ms);
  replica.min_insync_replicas =
      metadata::MinInSync(config.min_insync_replicas, metadata::SettledReplicas(partition).size());
  replica.tier = {.is_wanted = config.wants_tier() && !topic.topic->internal,
                  .ends = config.ends_tier,
                  .uploads = !config.pauses_uploads && !config.ends_tier,
                  .local_retention_ms = config.local_retention_ms,
                  .local_retention_bytes = config.local_retention_bytes};
  return replica;
}

ValidationOptions ToValidationOptions(const metadata::TopicConfig& config, TimestampMs now) {
  ValidationOptions options;
  options.batch_bytes_max = static_cast<size_t>(config.max_message_bytes);
  options.key_required = config.compact;
  options.timestamp_type =
      config.log_append_time ? TimestampType::kLogAppendTime : TimestampType::kCreateTime;
  options.now = now;
  options.timestamp_before_max_ms = config.timestamp_before_max_ms;
  options.timestamp_after_max_ms = config.timestamp_after_max_ms;
  return options;
}

CatalogTopicRef TopicCatalog::Cached(const metadata::ImageRef& image,
                                     const metadata::TopicRef& topic) {
  Recent& recent = recent_.OfThisThread();
  MutexLock lock(&recent.mu);
  if (std::exchange(recent.image, image.get()) != image.get()) recent.topics.clear();
  CatalogTopicRef& known = recent.topics[topic->id];
  // A later image can have the address of an earlier one.
  if (known == nullptr || known->topic != topic || known->configs != image->shared_configs()) {
    known = Shared(image, topic);
  }
  return known;
}

CatalogTopicRef TopicCatalog::Shared(const metadata::ImageRef& image,
                                     const metadata::TopicRef& topic) {
  const auto& configs = image->shared_configs();
  {
    MutexLock lock(&mu_);
    auto it = cache_.find(topic->id);
    if (it != cache_.end() && it->second->topic == topic && it->second->configs == configs) {
      return it->second;
    }
  }
  auto made = std::make_shared<const CatalogTopic>(CatalogTopic{
      topic, configs,
      metadata::EffectiveTopicConfig(topic->configs,
                                     metadata::WithClusterDefaults(*configs, defaults_),
                                     metadata::BatchLimitOf(*configs))});
  MutexLock lock(&mu_);
  cache_[topic->id] = made;
  if (cache_.size() > kCacheSweepMin &&
      cache_.size() > 2 * (image->topics().size() + image->trash().size())) {
    std::erase_if(cache_,
                  [&](const auto& entry) { return image->FindTopic(entry.first) == nullptr; });
  }
  return made;
}

absl::StatusOr<CatalogTopicRef> TopicCatalog::FindByName(std::string_view name,
                                                         std::string_view id_bytes) {
  if (name.empty()) {
    return MakeError(Reason::kInvalidArgument, "The name of the topic is missing. Set `topic`.",
                     {{"field", "topic"}});
  }
  if (!id_bytes.empty()) CATAMARAN_RETURN_IF_ERROR(ParseTopicId(id_bytes).status());
  const metadata::ImageRef image = service_->image();
  metadata::TopicRef topic = image->FindTopic(name);
  if (topic == nullptr) {
    CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicName(name, /*internal=*/true));
    return UnknownTopic(name);
  }
  if (!id_bytes.empty() && id_bytes != topic->id.uuid.ToBytes()) {
    return MakeError(
        Reason::kTopicIdMismatch,
        absl::StrCat("Topic '", topic->name, "' has the id ", topic->id.uuid.ToString(),
                     ", not the requested one. It might have been deleted and recreated. Refresh "
                     "the metadata."),
        {{"topic", topic->name}, {"topic_id", topic->id.uuid.ToString()}});
  }
  return Cached(image, topic);
}

absl::StatusOr<CatalogTopicRef> TopicCatalog::FindById(TopicId id) {
  const metadata::ImageRef image = service_->image();
  metadata::TopicRef topic = image->FindTopic(id);
  if (topic == nullptr) {
    return MakeError(Reason::kUnknownTopic,
                     absl::StrCat("There is no topic with the id ", id.uuid.ToString(),
                                  ": it was deleted, or this broker doesn't know it yet. Refresh "
                                  "the metadata."),
                     {{"topic_id", id.uuid.ToString()}});
  }
  return Cached(image, topic);
}

absl::Status TopicCatalog::CheckLeader(const CatalogTopic& topic, PartitionIndex partition) const {
  const auto& partitions = topic.topic->partitions;
  if (partition.value() < 0 || static_cast<size_t>(partition.value()) >= partitions.size()) {
    return MakeError(
        Reason::kUnknownPartition,
        absl::StrCat("Topic '", topic.topic->name, "' has ", partitions.size(),
                     " partitions, numbered from 0. It has no partition ", partition.value(), "."),
        {{"topic", topic.topic->name},
         {"partition", absl::StrCat(partition.value())},
         {"partition_count", absl::StrCat(partitions.size())}});
  }
  const metadata::PartitionState& state = partitions[static_cast<size_t>(partition.value())];
  if (state.leader == self_) return absl::OkStatus();
  return NotLeadingError(self_, PartitionName(topic.topic->name, partition), state,
                         AddressOf(state.leader));
}

std::string TopicCatalog::AddressOf(BrokerId broker) const {
  const metadata::ImageRef image = service_->image();
  const auto it = image->brokers().find(broker);
  return it == image->brokers().end() ? std::string() : it->second.address;
}

BrokerId TopicCatalog::FindNear(const CatalogTopic& topic, PartitionIndex partition,
                                std::string_view rack) const {
  if (rack.empty()) return kNoBroker;
  const metadata::ImageRef image = service_->image();
  BrokerId near = kNoBroker;
  for (BrokerId id :
       topic.topic->partitions[static_cast<size_t>(partition.value())].in_sync_replicas) {
    const auto it = image->brokers().find(id);
    const bool serves = it != image->brokers().end() && !it->second.fenced && !it->second.draining;
    if (!serves || it->second.rack != rack) continue;
    if (id == self_) return id;
    if (near == kNoBroker) near = id;
  }
  return near;
}

void TopicCatalog::NoteLostLeader(BrokerId broker, MonotonicTime now) {
  MutexLock lock(&mu_);
  lost_at_[broker] = now;
}

bool TopicCatalog::HasLostLeaderSince(BrokerId broker, MonotonicTime time) {
  MutexLock lock(&mu_);
  const auto lost = lost_at_.find(broker);
  return lost != lost_at_.end() && lost->second >= time;
}

}  // namespace catamaran::broker
