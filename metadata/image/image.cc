#include "metadata/image/image.h"

#include <algorithm>

#include "metadata/image/hash.h"
#include "metadata/image/mirror_records.h"
#include "metadata/image/schema_records.h"
#include "metadata/image/security_records.h"

namespace catamaran::metadata {
namespace {

void HashBrokers(const BrokerList& brokers, StableHash& hash) {
  hash.Add(brokers.size());
  for (BrokerId broker : brokers) hash.AddSigned(broker.value());
}

void HashMark(const LogMark& mark, StableHash& hash) {
  hash.AddSigned(mark.epoch.value());
  hash.AddSigned(mark.end.value());
}

void HashTier(const TierState& tier, StableHash& hash) {
  for (Offset offset : {tier.origin, tier.start, tier.released, tier.audited_start,
                        tier.audited_end, tier.damaged_from, tier.damaged_to}) {
    hash.AddSigned(offset.value());
  }
  for (int64_t number :
       {tier.revision, tier.bytes, tier.dated_at.value(), tier.audited_at.value()}) {
    hash.AddSigned(number);
  }
  hash.Add(tier.has_begun);
  HashMark(tier.uploaded, hash);
  hash.AddString(tier.manifest);
  if (tier.released_times != TimeBound()) {  // older brokers have the same hash without it
    hash.AddSigned(tier.released_times.end.value());
    hash.AddSigned(tier.released_times.latest.value());
  }
  for (const TierRun& run : tier.runs) {
    hash.Add(run.history);
    hash.AddSigned(run.from.value());
    HashMark({run.epoch, run.to}, hash);
  }
}

void HashBucket(const BucketState& bucket, StableHash& hash) {
  hash.AddSigned(bucket.revision);
  hash.Add(bucket.marker);
  for (uint64_t catalog : bucket.catalogs) hash.Add(catalog);
  hash.Add(bucket.is_contested);
  for (uint64_t catalog : bucket.abandoned) hash.Add(catalog);
}

void HashTopic(const TopicState& topic, StableHash& hash) {
  hash.AddString(topic.name);
  hash.AddString(topic.id.uuid.ToBytes());
  hash.AddSigned(topic.version.value());
  hash.Add(topic.internal);
  hash.Add(topic.was_async);
  hash.Add(topic.partitions.size());
  for (const PartitionState& partition : topic.partitions) {
    hash.AddSigned(partition.leader.value());
    hash.AddSigned(partition.leader_epoch.value());
    hash.AddSigned(partition.partition_epoch);
    HashBrokers(partition.replicas, hash);
    HashBrokers(partition.in_sync_replicas, hash);
    HashBrokers(partition.eligible_leader_replicas, hash);
    HashBrokers(partition.last_known_eligible, hash);
    // Left out if there are none, so that brokers of feature level 2 compute the same hash.
    for (const LogEnd& log : partition.log_ends) {
      hash.AddSigned(log.broker.value());
      hash.AddSigned(log.broker_epoch);
      hash.AddSigned(log.last_epoch.value());
      hash.AddSigned(log.end.value());
      for (const LogMark& mark : log.earlier) HashMark(mark, hash);
      if (log.start > Offset(0)) hash.AddSigned(log.start.value());
      if (log.is_cut) hash.AddString("cut");
      if (log.is_damaged) hash.AddString("damaged");
      if (log.has_made_way) hash.AddString("made way");
    }
    if (partition.committed != LogMark()) HashMark(partition.committed, hash);
    if (partition.log_start > Offset(0)) hash.AddSigned(partition.log_start.value());
    if (partition.unclean_epoch.value() > 0) hash.AddSigned(partition.unclean_epoch.value());
    if (partition.tier) HashTier(*partition.tier, hash);
    if (!partition.move) continue;
    HashBrokers(partition.move->origin, hash);
    HashBrokers(partition.move->target, hash);
  }
  hash.Add(topic.configs.size());
  for (const auto& [name, value] : topic.configs) {
    hash.AddString(name);
    hash.AddString(value);
  }
  if (!topic.other_directory.empty()) hash.AddString(topic.other_directory);
  if (topic.trash_stay != TrashStay()) {
    hash.AddSigned(topic.trash_stay.ended.value());
    hash.AddSigned(topic.trash_stay.length_ms);
  }
  if (!topic.deletion) return;
  const TopicDeletion& deletion = *topic.deletion;
  hash.AddString(deletion.principal);
  for (const int64_t number : {deletion.revision.value(), deletion.time.value(), deletion.kept_ms,
                               deletion.purge_time.value()}) {
    hash.AddSigned(number);
  }
}

void HashValues(const ConfigValues& values, StableHash& hash) {
  hash.Add(values.size());
  for (const auto& [name, value] : values) {
    hash.AddString(name);
    hash.AddString(value);
  }
}

void HashBroker(const BrokerInfo& broker, StableHash& hash) {
  hash.AddSigned(broker.id.value());
  hash.AddSigned(broker.epoch);
  hash.AddString(broker.directory.uuid.ToBytes());
  hash.AddString(broker.incarnation.uuid.ToBytes());
  hash.AddString(broker.address);
  hash.Add(broker.endpoints.size());
  for (const auto& [listener, address] : broker.endpoints) {
    hash.AddString(listener);
    hash.AddString(address);
  }
  hash.AddString(broker.rack);
  hash.AddSigned(broker.feature_level_min);
  hash.AddSigned(broker.feature_level_max);
  hash.Add(broker.fenced);
  hash.Add(broker.draining);
  hash.Add(broker.stopped_cleanly);
  if (broker.decommissioning) hash.Add(true);  // as above
  if (broker.slow_disk) hash.AddString("slow");
  if (broker.full_disk) hash.AddString("full");
  if (broker.settings) HashValues(*broker.settings, hash);
}

void HashConfigs(const ScopedConfigs& configs, StableHash& hash) {
  hash.AddSigned(configs.version.value());
  HashValues(configs.values, hash);
  if (!configs.owner.empty()) hash.AddString(configs.owner);
}

}  // namespace

MetadataImage::MetadataImage()
    : topics_(std::make_shared<TopicIndex<ByTopicName>>()),
      topics_by_id_(std::make_shared<TopicIndex<ByTopicId>>()),
      trash_(std::make_shared<TopicIndex<ByTopicDirectory>>()),
      elsewhere_(trash_),
      brokers_(std::make_shared<std::map<BrokerId, BrokerInfo>>()),
      replica_counts_(std::make_shared<std::map<BrokerId, ReplicaCount>>()),
      configs_(std::make_shared<DynamicConfigs>()),
      security_(std::make_shared<SecurityState>()),
      schemas_(std::make_shared<SchemaState>()),
      moving_(std::make_shared<std::set<TopicPartitionId>>()) {}

TopicRef MetadataImage::FindTopic(std::string_view name) const { return topics_->Get(name); }

TopicRef MetadataImage::FindTopic(TopicId id) const { return topics_by_id_->Get(id); }

TopicRef MetadataImage::FindNamedTopic(TopicId id) const {
  TopicRef topic = FindTopic(id);
  return topic != nullptr && topic->deletion ? nullptr : topic;
}

TopicRef MetadataImage::FindTopicByDirectory(std::string_view directory) const {
  TopicRef topic = FindTopic(directory);
  if (topic == nullptr || !topic->other_directory.empty()) topic = elsewhere_->Get(directory);
  return topic != nullptr ? topic : trash_->Get(directory);
}

const PartitionState* MetadataImage::FindPartition(TopicPartitionId id) const {
  auto it = topics_by_id_->find(id.topic);
  if (it == topics_by_id_->end()) return nullptr;
  const ChunkedList<PartitionState>& partitions = it->second->partitions;
  int32_t index = id.partition.value();
  if (index < 0 || static_cast<size_t>(index) >= partitions.size()) return nullptr;
  return &partitions[index];
}

const RequestResult* MetadataImage::FindRequestResult(std::string_view request_id) const {
  for (auto chunk = request_results_.rbegin(); chunk != request_results_.rend(); ++chunk) {
    for (const RequestResult& result : **chunk) {
      if (result.request_id == request_id) return &result;
    }
  }
  return nullptr;
}

bool MetadataImage::WasRemoved(TopicId topic) const {
  return std::any_of(removed_topics_.begin(), removed_topics_.end(), [topic](const auto& chunk) {
    return std::find(chunk->begin(), chunk->end(), topic) != chunk->end();
  });
}

std::vector<TopicId> MetadataImage::removed_topics() const {
  std::vector<TopicId> all;
  for (const auto& chunk : removed_topics_) all.insert(all.end(), chunk->begin(), chunk->end());
  return all;
}

uint64_t MetadataImage::StateHash() const {
  StableHash hash;
  hash.AddSigned(revision_.value());
  hash.AddString(cluster_id_.uuid.ToBytes());
  hash.AddSigned(controller_.value());
  hash.AddSigned(feature_level_);
  hash.AddSigned(next_producer_id_.value());
  hash.Add(topics_->size());
  for (const TopicRef& topic : stored_topics()) HashTopic(*topic, hash);
  hash.Add(brokers_->size());
  for (const auto& [id, broker] : *brokers_) HashBroker(broker, hash);
  for (const auto& chunk : request_results_) {
    for (const RequestResult& result : *chunk) {
      hash.AddString(result.request_id);
      hash.AddSigned(result.command);
      hash.Add(result.fingerprint);
      hash.AddString(result.topic.uuid.ToBytes());
      hash.AddString(result.topic_name);
    }
  }
  for (const auto& chunk : removed_topics_) {
    for (TopicId topic : *chunk) hash.AddString(topic.uuid.ToBytes());
  }
  // Left out if there are none, so that brokers of feature level 1 compute the same hash.
  if (!configs_->empty()) {
    HashConfigs(configs_->cluster, hash);
    hash.Add(configs_->brokers.size());
    for (const auto& [id, configs] : configs_->brokers) {
      hash.AddSigned(id.value());
      HashConfigs(configs, hash);
    }
    for (const auto& [group, configs] : configs_->groups) {
      hash.AddString(group);
      HashConfigs(configs, hash);
    }
  }
  if (const AgreedSettings& agreed = configs_->agreed; agreed != AgreedSettings()) {
    HashValues(agreed.values, hash);
    for (const std::string& name : agreed.disputed) hash.AddString(name);
    hash.Add(agreed.is_complete);
  }
  HashSecurity(*security_, hash);
  HashSchemas(*schemas_, hash);
  if (bucket_) HashBucket(*bucket_, hash);
  HashMirrors(*this, hash);
  return hash.value();
}

bool MetadataImage::operator==(const MetadataImage& other) const {
  auto same_chunk = [](const auto& a, const auto& b) { return a == b || *a == *b; };
  return revision_ == other.revision_ && cluster_id_ == other.cluster_id_ &&
         controller_ == other.controller_ && feature_level_ == other.feature_level_ &&
         next_producer_id_ == other.next_producer_id_ &&
         partition_count_ == other.partition_count_ && *brokers_ == *other.brokers_ &&
         *replica_counts_ == *other.replica_counts_ && *topics_ == *other.topics_ &&
         *topics_by_id_ == *other.topics_by_id_ && *trash_ == *other.trash_ &&
         *elsewhere_ == *other.elsewhere_ && *configs_ == *other.configs_ &&
         *moving_ == *other.moving_ && SameSecurity(*security_, *other.security_) &&
         *schemas_ == *other.schemas_ && bucket_ == other.bucket_ && mirrors_ == other.mirrors_ &&
         std::equal(removed_topics_.begin(), removed_topics_.end(), other.removed_topics_.begin(),
                    other.removed_topics_.end(), same_chunk) &&
         std::equal(request_results_.begin(), request_results_.end(),
                    other.request_results_.begin(), other.request_results_.end(), same_chunk);
}

}  // namespace catamaran::metadata
