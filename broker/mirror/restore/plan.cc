#include "broker/mirror/restore/plan.h"

#include "base/error.h"
#include "base/text.h"
#include "broker/mirror/restore/batches.h"
#include "broker/mirror/restore/subjects.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::ConfigValues;

constexpr size_t kFoldersShownMax = 10;
constexpr int64_t kRestoredLocalBytes = 1 << 30;

// Z5. A person's settings win.
ConfigValues RestoredSettings(const RestoreOrder& order, const tier::StoredTopic& stored,
                              const ConfigValues& defaults, Remarks* notes) {
  ConfigValues set = order.configs;
  for (const auto& [name, value] : stored.configs) {
    if (metadata::ValidateTopicConfig(name, value).ok()) {
      set.emplace(name, value);
    } else {
      notes->Add(Cat("The stored setting ", Shown(name), " isn't valid here, so it's left out."));
    }
  }
  const metadata::TopicConfig was = metadata::EffectiveTopicConfig(set, defaults);
  const auto replace = [&](const std::string& name, const std::string& value,
                           const std::string& why) {
    if (order.configs.contains(name)) return;
    set[name] = value;
    if (!why.empty()) notes->Add(Cat("The new topic has ", name, "=", value, why));
  };
  for (const auto& [name, limit] : {std::pair("retention.ms", was.retention_ms),
                                    std::pair("retention.bytes", was.retention_bytes)}) {
    replace(
        name, "-1",
        limit < 0
            ? ""
            : Cat(" instead of ", limit,
                  ", so that no restored record expires. Change it with 'catamaran topic alter'."));
    if (limit >= 0 && order.configs.contains(name))
      notes->Add(Cat("With ", name, "=", limit,
                     ", restored records can expire at once, also during the copy."));
  }
  replace(metadata::kTieredName, "true", "");
  if (was.pauses_uploads) replace("remote.log.copy.disable", "false", ", so that it uploads.");
  if (was.compact) replace("cleanup.policy", "delete", ", since it's tiered.");
  if (!was.takes_writes) replace(metadata::kWritesName, "on", ", so that clients can write.");
  if (was.local_retention_bytes < 0 && stored.bytes > kRestoredLocalBytes)
    replace("local.retention.bytes", Cat(kRestoredLocalBytes),
            ", so that the disks needn't hold all of it.");
  if (was.checks_schemas() && (order.skips_schemas || order.new_name != order.topic))
    notes->Add(Cat("The new topic checks schemas, so its writers need subjects for '",
                   order.new_name, "'."));
  return set;
}

absl::Status PlanFeeds(const std::vector<tier::Extent>& extents, RestorePlan* plan) {
  std::vector<metadata::FeedState>& feeds = plan->creation.feeds;
  for (const tier::Extent& extent : extents) {
    const Offset end = extent.end();
    if (extent.start < Offset(0) || extent.start > end || end > kRestoredOffsetMax ||
        (extent.head && extent.head->base > extent.start))
      return MakeError(Reason::kInvalidArgument,
                       Cat("Partition ", feeds.size(), " can't be restored from offset ",
                           extent.start.value(), " to ", end.value(),
                           ". Its manifest must have these offsets, and they must be below 2^47."));
    if (extent.listed_end > end)
      plan->notes.Add(Cat("Partition ", feeds.size(), ": the offsets ", end.value(), " to ",
                          extent.listed_end.value() - 1,
                          " are left out. Only an earlier leader has uploaded them, and an "
                          "election might have replaced them."));
    feeds.push_back({.source_end = end,
                     .origin = extent.start,
                     .skip_to = extent.start,
                     .manifest = extent.head ? EncodeRow(*extent.head) : ""});
  }
  return absl::OkStatus();
}

}  // namespace

bool RestoreOrder::HasMade(const metadata::TopicState& existing) const {
  const auto& source = existing.mirror;
  return source && source->is_restore() && source->stored_name == topic &&
         source->cluster_id == folder.cluster.ToString() &&
         (folder.topic.uuid.is_nil() || folder.topic == source->source_id);
}

absl::Status CheckChoice(const RestoreOrder& order, const tier::Inventory& inventory) {
  const std::vector<tier::StoredTopic>& topics = inventory.topics;
  if (topics.size() == 1) return absl::OkStatus();
  const std::string list =
      Cat("'catamaran tier list --cluster ", order.folder.cluster.ToString(), "'");
  if (topics.empty()) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The folder ", order.folder.ToString(), " has no objects of a topic '",
                         order.topic, "'. See ", list,
                         ". For a topic of another cluster, pass its id with --folder. The folders "
                         "directly below tier.url have the clusters' ids as their names."));
  }
  std::string folders;
  for (size_t i = 0; i < std::min(topics.size(), kFoldersShownMax); ++i)
    folders += Cat(" ", topics[i].folder.ToString());
  return MakeError(Reason::kInvalidArgument,
                   Cat("The bucket has ", topics.size(), " topics named '", order.topic,
                       "', which ", list, " describes. Choose one with --folder:", folders));
}

absl::StatusOr<RestorePlan> PlanRestore(const RestoreOrder& order, const tier::Inventory& inventory,
                                        const std::vector<tier::Extent>& extents,
                                        const metadata::MetadataImage& image,
                                        const ConfigValues& defaults) {
  const tier::StoredTopic& stored = inventory.topics.front();
  RestorePlan plan;
  plan.notes.AddAll(inventory.notes);
  if (stored.was_unfinished)
    plan.notes.Add(
        "This stored topic was itself being restored, so it can have only the first records. "
        "'catamaran tier list' shows the original's folder.");
  if (stored.catalog_at == kNoTimestamp)
    plan.notes.Add(
        "No catalog has the topic, so its settings aren't known. Each partition begins at its "
        "oldest object, which can have deleted records. If its last partitions had no objects, "
        "pass their total number with --partitions.");
  plan.creation = {.name = order.new_name,
                   .partition_count = static_cast<int32_t>(extents.size()),
                   .state = {.cluster_id = stored.folder.cluster.ToString(),
                             .source_id = stored.folder.topic,
                             .stored_name = order.topic},
                   .set = RestoredSettings(
                       order, stored, WithClusterDefaults(image.configs(), defaults), &plan.notes)};
  if (!order.skips_schemas) CATAMARAN_RETURN_IF_ERROR(PlanSubjects(inventory, image, &plan));
  if (absl::c_all_of(extents, [](const tier::Extent& each) { return each.start == each.end(); }))
    plan.notes.Add("The new topic gets no records: all were deleted, or are before --from.");
  CATAMARAN_RETURN_IF_ERROR(PlanFeeds(extents, &plan));
  return plan;
}

}  // namespace catamaran::broker::mirror
