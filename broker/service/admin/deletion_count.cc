#include "broker/service/admin/deletion_count.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {
namespace {

metadata::ConfigValues AfterEdits(metadata::ConfigValues values, const SettingEdits& edits) {
  for (const auto& [name, value] : edits.set) values[name] = value;
  for (const std::string& name : edits.remove) values.erase(name);
  return values;
}

absl::Status CheckTopicChange(const metadata::TopicState& topic, const TopicChange& change) {
  CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicConfigs(change.settings.set));
  for (const std::string& name : change.settings.remove)
    CATAMARAN_RETURN_IF_ERROR(metadata::CheckTopicConfigName(name));
  for (const auto& [partition, offset] : change.before_offsets) {
    if (partition < 0 || partition >= std::ssize(topic.partitions)) {
      return MakeError(Reason::kUnknownPartition,
                       Cat("Topic '", topic.name, "' has ", topic.partitions.size(),
                           " partitions, numbered from 0. It has no partition ", partition, "."),
                       {{"topic", topic.name}, {"partition", Cat(partition)}});
    }
    if (offset < -1) {
      return MakeError(
          Reason::kInvalidArgument,
          Cat("`before_offsets` has ", offset, ". Use an offset, or -1 for all records."),
          {{"field", "before_offsets"}});
    }
  }
  return absl::OkStatus();
}

std::string ReasonOfOffsets(const std::map<int32_t, int64_t>& before_offsets) {
  if (before_offsets.size() > 1)
    return Cat("the first records of ", before_offsets.size(), " partitions are deleted");
  const auto& [partition, offset] = *before_offsets.begin();
  return Cat("the records of partition ", partition,
             offset < 0 ? "" : Cat(" before offset ", offset), " are deleted");
}

// Older records are only in the bucket, so its average stands for all.
double BytesPerRecord(const metadata::TierRef& tier, int64_t disk_bytes, int64_t records) {
  if (tier && !tier->is_empty())
    return static_cast<double>(tier->bytes) / static_cast<double>(tier->end() - tier->start);
  return static_cast<double>(disk_bytes) / static_cast<double>(std::max<int64_t>(records, 1));
}

// Rounded up, so that a retention of that length is enough.
std::string WaitAsRetention(int64_t wait_ms) {
  using Unit = std::pair<const char*, int64_t>;
  for (const auto& [unit, ms] :
       {Unit{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}}) {
    if (wait_ms >= 2 * ms) return Cat((wait_ms - 1) / ms + 1, unit);
  }
  return Cat(wait_ms, "ms");
}

}  // namespace

absl::StatusOr<std::vector<PlannedDeletion>> PlanDeletions(
    const metadata::MetadataImage& image, const metadata::TopicDefaults& own,
    const SettingEdits& of_cluster, const std::map<TopicId, TopicChange>& of_topics) {
  for (const auto& [name, value] : of_cluster.set)
    CATAMARAN_RETURN_IF_ERROR(metadata::ValidateDynamicConfig(kNoBroker, name, value));
  metadata::DynamicConfigs changed = image.configs().OfClusterOnly();
  changed.cluster.values = AfterEdits(changed.cluster.values, of_cluster);
  const metadata::TopicDefaults before = metadata::WithClusterDefaults(image.configs(), own);
  const metadata::TopicDefaults after = metadata::WithClusterDefaults(changed, own);
  const bool changes_defaults = before != after;
  std::vector<PlannedDeletion> plans;
  for (const metadata::TopicRef& topic : image.stored_topics()) {
    const auto named = of_topics.find(topic->id);
    if (named == of_topics.end() && !changes_defaults) continue;
    PlannedDeletion plan{topic, named == of_topics.end() ? TopicChange() : named->second};
    CATAMARAN_RETURN_IF_ERROR(CheckTopicChange(*topic, plan.change));
    if (plan.change.deletes_topic) {
      plan.cut.reasons = {"the topic is deleted"};
    } else {
      plan.cut = metadata::CompareRetention(
          *topic, metadata::RetentionOf(topic->configs, before),
          metadata::RetentionOf(AfterEdits(topic->configs, plan.change.settings), after));
      if (!plan.change.before_offsets.empty())
        plan.cut.reasons.push_back(ReasonOfOffsets(plan.change.before_offsets));
    }
    if (!plan.cut.reasons.empty()) plans.push_back(std::move(plan));
  }
  return plans;
}

std::optional<PartitionDeletion> CountDeletion(const PlannedDeletion& plan, PartitionIndex index,
                                               const PartitionFacts& facts) {
  const metadata::RetentionCut& limits = plan.cut;
  if (!facts.start || !facts.end || !facts.disk_bytes ||
      (limits.age_ms != metadata::kNoRetentionLimit && !facts.young_from)) {
    return std::nullopt;
  }
  const metadata::TierRef& tier = plan.topic->partitions[static_cast<size_t>(index.value())].tier;
  // The two were read at different moments.
  PartitionDeletion found{*facts.start, *facts.start, std::max(*facts.start, *facts.end)};
  const double size = BytesPerRecord(tier, *facts.disk_bytes, found.end - found.start);
  const auto cut_at = [&found](Offset offset) {
    found.cut = std::clamp(offset < Offset(0) ? found.end : offset, found.cut, found.end);
  };
  if (plan.change.deletes_topic) cut_at(found.end);
  if (const auto asked = plan.change.before_offsets.find(index.value());
      asked != plan.change.before_offsets.end()) {
    cut_at(Offset(asked->second));
  }
  if (limits.age_ms != metadata::kNoRetentionLimit) cut_at(*facts.young_from);
  if (limits.partition_bytes != metadata::kNoRetentionLimit && size > 0) {
    const double kept = static_cast<double>(limits.partition_bytes) / size;
    if (kept < static_cast<double>(found.end - found.start))
      cut_at(found.end - static_cast<int64_t>(kept));
  }
  if (limits.ends_tier && tier) cut_at(tier->released);
  found.is_upper_limit = limits.compacts_more && found.cut < found.end;
  if (limits.compacts_more) cut_at(found.end);
  if (tier) found.bucket_records = std::clamp(tier->end(), found.start, found.cut) - found.start;
  found.bytes = static_cast<int64_t>(size * static_cast<double>(found.records()));
  found.bucket_bytes = static_cast<int64_t>(size * static_cast<double>(found.bucket_records));
  return found;
}

std::string RiskOfJobs(const PlannedDeletion& plan,
                       const std::map<int32_t, PartitionDeletion>& deletions,
                       std::string_view queue, const std::map<int32_t, PartitionJobs>& jobs) {
  int64_t scheduled = 0, deleted = 0, longest_wait_ms = 0;
  for (const auto& [partition, each] : jobs) {
    scheduled += each.scheduled;
    longest_wait_ms = std::max(longest_wait_ms, each.longest_wait_ms);
    // Which records are scheduled isn't known, only that none is before the start.
    if (const auto deletion = deletions.find(partition); deletion != deletions.end())
      deleted += std::min(std::max<int64_t>(deletion->second.cut - each.start, 0), each.scheduled);
  }
  const std::string has = Cat("Queue ", queue, " has ", scheduled, " scheduled job",
                              scheduled == 1 ? "" : "s", " in ", plan.topic->name);
  const metadata::RetentionCut& cut = plan.cut;
  if (cut.age_ms != metadata::kNoRetentionLimit && longest_wait_ms > cut.age_ms) {
    return Cat(scheduled > 0
                   ? Cat(has, ", with waits of")
                   : Cat("Queue ", queue, " delays the jobs in ", plan.topic->name, " by"),
               " up to ", WaitAsRetention(longest_wait_ms),
               ", so the new retention can delete them before they are due.");
  }
  if (scheduled == 0) return "";
  if (cut.partition_bytes != metadata::kNoRetentionLimit)
    return Cat(has, ", and retention.bytes can delete jobs before they are due.");
  if (cut.compacts_more)
    return Cat(has, ", and compaction can delete a job whose key has a later record.");
  if (plan.change.deletes_topic) return Cat(has, ", and can't deliver jobs of a deleted topic.");
  // Jobs that are due within a new age aren't older than it.
  if (deleted == 0 || (plan.change.before_offsets.empty() && !cut.ends_tier)) return "";
  return Cat(has, ", and this deletes up to ", deleted, " of them.");
}

}  // namespace catamaran::broker
