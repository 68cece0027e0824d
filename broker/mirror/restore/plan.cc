#include "broker/mirror/restore/plan.h"

#include "absl/time/time.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/mirror/restore/batches.h"
#include "broker/mirror/restore/subjects.h"
#include "broker/tier/stored/reader.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/open_names.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::ConfigValues;

constexpr size_t kFoldersShownMax = 10;
constexpr size_t kDisputesShownMax = 3;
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

std::string HistoriesText(const std::vector<StoredHistory>& histories) {
  std::string text;
  for (const StoredHistory& each : histories) {
    text += Cat(text.empty() ? "" : ", ", tier::HistoryId(each.id), " (up to offset ",
                each.to.value() - 1);
    if (each.newest_record != kNoTimestamp)
      text +=
          absl::FormatTime(", newest record %Y-%m-%dT%H:%M:%SZ",
                           absl::FromUnixMillis(each.newest_record.value()), absl::UTCTimeZone());
    text += ")";
  }
  return text;
}

// Z8.
absl::Status CheckHistories(const RestoreOrder& order, const std::vector<tier::Extent>& extents) {
  std::string disputed;
  size_t count = 0;
  for (size_t i = 0; i < extents.size(); ++i) {
    if (extents[i].needs_choice && ++count <= kDisputesShownMax)
      disputed += Cat(" Partition ", i, " has ", HistoriesText(extents[i].histories), ".");
  }
  for (const uint32_t id : order.histories) {
    if (!EndsAPartition(id, extents))
      return MakeError(Reason::kInvalidArgument,
                       Cat("No partition would end with the history ", tier::HistoryId(id),
                           ". Choose one for each partition from those that --dry-run names."));
  }
  if (count == 0) return absl::OkStatus();
  return MakeError(
      Reason::kInvalidArgument,
      Cat("The bucket has several histories of ", count,
          " of the partitions, as after a rollback or beside a copy of the cluster. Nothing was "
          "restored. Choose with --history ID, which you can repeat.",
          disputed));
}

// Which partitions end on the other side of a fork, and what that means for the rest.
void NoteUnproven(const tier::Inventory& inventory, const std::vector<tier::Extent>& extents,
                  Remarks* notes) {
  size_t count = 0;
  for (size_t i = 0; i < extents.size(); ++i) {
    if (!extents[i].is_unproven) continue;
    ++count;
    notes->Add(Cat("Partition ", i, " ends with uploads of the history ",
                   tier::HistoryId(extents[i].head->object.history()),
                   ", which the last catalog doesn't name. ",
                   extents[i].is_chosen
                       ? "It begins with that history's oldest object, which can have deleted "
                         "records."
                       : "They can be from either side of the cluster's rollback or copy."));
  }
  if (inventory.has_fork && count > 0 && count < extents.size())
    notes->Add(
        "The other partitions are as the last catalog has them. So they can have records that were "
        "written after the rollback or the copy, on its other side.");
}

std::string EncodeSource(const tier::Inventory& inventory, int32_t partition,
                         const tier::Extent& extent) {
  if (!extent.head) return "";
  tier::RestoreSource source{*extent.head};
  if (inventory.has_fork || extent.has_rivals || extent.is_chosen) {
    source.runs.emplace();
    const tier::StoredTopic& topic = inventory.topics.front();
    if (!extent.is_chosen && !topic.is_abandoned && topic.tiers.contains(partition))
      source.runs = topic.tiers.at(partition).runs;
  }
  return source.Encode();
}

absl::Status PlanFeeds(const tier::Inventory& inventory, const std::vector<tier::Extent>& extents,
                       RestorePlan* plan) {
  std::vector<metadata::FeedState>& feeds = plan->creation.feeds;
  for (const tier::Extent& extent : extents) {
    const Offset end = extent.end();
    if (extent.start < Offset(0) || extent.start > end || end > kRestoredOffsetMax)
      return MakeError(
          Reason::kInvalidArgument,
          Cat("Partition ", feeds.size(), " can't be restored from offset ", extent.start.value(),
              " to ", end.value(), ". The offsets must be below 2^47."));
    if (!extent.histories.empty())
      plan->notes.Add(
          Cat("Partition ", feeds.size(), " is restored up to offset ", end.value() - 1,
              ". The bucket also has uploads that this leaves out, as after a rollback or an "
              "election. These are all its histories, and --history ID restores one: ",
              HistoriesText(extent.histories), "."));
    feeds.push_back({.source_end = end,
                     .copied = {.origin = extent.start, .skip_to = extent.start},
                     .restore = {.manifest = EncodeSource(
                                     inventory, static_cast<int32_t>(feeds.size()), extent)}});
  }
  return absl::OkStatus();
}

// The bucket has no ACLs, so only this cluster's own topics are known to be open.
absl::Status CheckStaysGuarded(const RestoreOrder& order, const tier::StoredTopic& stored,
                               const metadata::MetadataImage& image) {
  if (!metadata::IsOpenTopic(image, order.new_name)) return absl::OkStatus();
  if (stored.folder.cluster != image.cluster_id().uuid) {
    return metadata::OpenTopicError(
        order.new_name, "The records are another cluster's, whose ACLs might have guarded them.");
  }
  if (metadata::IsOpenTopic(image, order.topic)) return absl::OkStatus();
  return metadata::OpenTopicError(order.new_name,
                                  Cat("An ACL guards the records of '", order.topic, "'."));
}

}  // namespace

bool RestoreOrder::HasMade(const metadata::TopicState& existing) const {
  const auto& source = existing.mirror;
  return source && source->is_restore() && source->stored_name == topic &&
         source->cluster_id == folder.cluster.ToString() &&
         (folder.topic.uuid.is_nil() || folder.topic == source->source_id);
}

bool EndsAPartition(uint32_t history, const std::vector<tier::Extent>& extents) {
  return absl::c_any_of(extents, [history](const tier::Extent& each) {
    return each.is_chosen && each.head->object.history() == history;
  });
}

tier::ExtentTerms TermsOfExtent(const RestoreOrder& order, const tier::Inventory& inventory,
                                int32_t partition) {
  const tier::StoredTopic& topic = inventory.topics.front();
  // The catalogs of the history that counts can have been there, and be gone by now.
  tier::ExtentTerms terms{.has_fork = inventory.has_fork,
                          .is_contested = inventory.is_contested || topic.is_abandoned,
                          .chosen = order.histories,
                          .includes_deleted = order.includes_deleted,
                          .from = order.from};
  if (topic.catalog_at != kNoTimestamp && !topic.is_abandoned)
    terms.known =
        topic.tiers.contains(partition) ? topic.tiers.at(partition) : metadata::TierState();
  // Damage past the end means that the metadata has lost commits. The end of tiering lowers the
  // end, usually into an object.
  terms.is_current = topic.is_here && !inventory.is_contested &&
                     terms.known->damaged_to <= terms.known->end() &&
                     !(order.includes_deleted && terms.known->is_empty());
  if (topic.abandoned.contains(partition)) terms.abandoned = topic.abandoned.at(partition);
  return terms;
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
  CATAMARAN_RETURN_IF_ERROR(CheckHistories(order, extents));
  CATAMARAN_RETURN_IF_ERROR(CheckStaysGuarded(order, stored, image));
  RestorePlan plan;
  plan.notes.AddAll(inventory.notes);
  if (stored.was_unfinished)
    plan.notes.Add(
        "This stored topic was itself being restored, so it can have only the first records. "
        "'catamaran tier list' shows the original's folder.");
  if (stored.is_abandoned)
    plan.notes.Add(
        "Only catalogs of a history that 'catamaran tier confirm' has abandoned still have this "
        "topic. Its settings are theirs, and each partition can have deleted records.");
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
    plan.notes.Add(order.includes_deleted
                       ? "The new topic gets no records: all are before --from."
                       : "The new topic gets no records: all were deleted, or are before --from. "
                         "--include-deleted brings back those whose objects still exist.");
  NoteUnproven(inventory, extents, &plan.notes);
  CATAMARAN_RETURN_IF_ERROR(PlanFeeds(inventory, extents, &plan));
  return plan;
}

}  // namespace catamaran::broker::mirror
