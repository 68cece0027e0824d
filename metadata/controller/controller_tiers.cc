// Commands about the bucket, and the settings that a tiered topic can't have.
#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/partition_codec.h"
#include "metadata/image/tier_records.h"

namespace catamaran::metadata {
namespace {

absl::Status CheckTierRevision(int64_t given, int64_t present) {
  if (given == present) return absl::OkStatus();
  return MakeError(Reason::kVersionMismatch,
                   "The state of the bucket changed in the meantime. Nothing was changed by this "
                   "request. Retry it.");
}

// Its settings can have changed since the leader asked. A broker's own default isn't known here.
bool RulesOutTier(const TopicState& topic, const MetadataImage& image) {
  const TopicConfig config =
      EffectiveTopicConfig(topic.configs, ClusterTopicDefaults(image.configs()));
  return config.compact || (topic.configs.contains(kTieredName) && !config.asks_for_tier);
}

}  // namespace

absl::StatusOr<Decision> Decide(const UpdateTierCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  const auto& [topic, index] = command.partition;
  const PartitionState* partition = image.FindPartition(command.partition);
  if (partition == nullptr) return MakeError(Reason::kUnknownPartition, "The topic was deleted.");
  if (partition->leader_epoch != command.leader_epoch) {
    return MakeError(Reason::kFencedEpoch, "The partition has another leader.");
  }
  const TierRef& before = partition->tier;
  CATAMARAN_RETURN_IF_ERROR(CheckTierRevision(command.revision, before ? before->revision : 0));
  TierState state = command.state.value_or(TierState());
  state.revision = image.revision().value() + 1;
  const bool is_unwanted = !before && RulesOutTier(*image.FindTopic(topic), image);
  if (!image.bucket() || is_unwanted || !CanFollow(before, command.state ? state : TierRef())) {
    return MakeError(Reason::kInvalidArgument, "The partition's tier can't get this state.");
  }
  Decision decision{.answer = TierAnswer{state.revision}};
  auto* record = decision.records.emplace_back().mutable_tier();
  record->set_topic_id(topic.uuid.ToBytes());
  record->set_partition(index.value());
  if (command.state) WriteTier(state, record->mutable_state());
  // By the partition epoch, the leader sees that a follower knows of the tier.
  if (state.has_begun && !(before && before->has_begun)) {
    auto* next = decision.records.emplace_back().mutable_partition_change()->mutable_partition();
    WritePartition(topic, static_cast<size_t>(index.value()), *partition, next);
    next->set_partition_epoch(partition->partition_epoch + 1);
  }
  return decision;
}

absl::StatusOr<Decision> Decide(const UpdateBucketCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  BucketState state = command.state;
  CATAMARAN_RETURN_IF_ERROR(
      CheckTierRevision(state.revision, image.bucket() ? image.bucket()->revision : 0));
  if (state.catalogs.size() > kCatalogsMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The bucket has more than ", kCatalogsMax,
                         " catalogs. Delete old objects in its folder 'catalog', and retry."));
  }
  if (state.abandoned.size() > kAbandonedCatalogsMax) {
    return MakeError(Reason::kInvalidArgument, "The bucket can't get this state.");
  }
  state.revision = image.revision().value() + 1;
  Decision decision{.answer = TierAnswer{state.revision}};
  WriteBucket(state, decision.records.emplace_back().mutable_bucket());
  return decision;
}

absl::Status CheckTierSettings(const TopicState& topic, const TopicDefaults& old_defaults,
                               const ConfigValues& configs, const TopicDefaults& defaults,
                               const MetadataImage& image) {
  if (!image.bucket()) return absl::OkStatus();
  const TopicConfig before = EffectiveTopicConfig(topic.configs, old_defaults);
  const TopicConfig after = EffectiveTopicConfig(configs, defaults);
  const auto refuse = [&topic](const char* name, std::string_view why) {
    return MakeError(Reason::kInvalidConfig, Cat("Topic '", topic.name, "' ", why),
                     {{"topic", topic.name}, {"config", name}});
  };
  if (!IsTiered(topic)) {
    // A default is for all kinds of topics.
    const bool asks = after.asks_for_tier && configs.contains(kTieredName);
    const bool has_asked = before.asks_for_tier && topic.configs.contains(kTieredName);
    if (!asks || !after.compact || (has_asked && before.compact)) return absl::OkStatus();
    return refuse(kTieredName,
                  "can't be both compacted and tiered. Remove compact from cleanup.policy, or "
                  "remove remote.storage.enable.");
  }
  if (after.compact && !before.compact) {
    return refuse(
        "cleanup.policy",
        "is tiered, so it can't be compacted. Ending its tiering deletes the records that only the "
        "bucket has. To keep them, copy the records into a new, compacted topic. Otherwise end the "
        "tiering, and wait until 'catamaran tier describe' no longer lists it.");
  }
  if (before.ends_tier && !after.ends_tier && !after.asks_for_tier) {
    return refuse(kTieredName,
                  "is ending its tiering. Keep both settings until 'catamaran tier describe' no "
                  "longer lists it, which takes a day.");
  }
  if (!before.asks_for_tier || after.asks_for_tier || after.ends_tier) return absl::OkStatus();
  return refuse(kTieredName,
                "has records in the bucket, so remote.storage.enable must stay true for it. To "
                "pause uploads, set remote.log.copy.disable=true. To delete the records that only "
                "the bucket has, set remote.storage.enable=false and "
                "remote.log.delete.on.disable=true in the topic. With --dry-run, 'catamaran topic "
                "alter' says how many those are.");
}

}  // namespace catamaran::metadata
