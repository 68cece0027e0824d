#include "broker/mirror/rules/settings.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/group_config.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kSourceValueBytesMax = 100;

// The value that is nearest to `theirs`, but deletes nothing that `ours` keeps.
std::string WithoutNewDeletions(std::string_view name, const std::string& ours,
                                const std::string& theirs) {
  if (name == "cleanup.policy") {
    const auto has = [](const std::string& policy, const char* word) {
      return policy.find(word) != policy.npos;
    };
    for (const auto& [word, other] :
         {std::pair<const char*, const char*>{"delete", "compact"}, {"compact", "delete"}}) {
      if (has(theirs, word) && !has(ours, word))
        return has(theirs, other) && has(ours, other) ? other : "";
    }
  }
  const auto limit = [](const std::string& text) {
    const int64_t number = ParseNumber<int64_t>(text).value_or(-1);
    return number < 0 ? INT64_MAX : number;
  };
  const bool keeps = name.find("retention.") != name.npos || name == "min.compaction.lag.ms";
  return keeps && limit(theirs) < limit(ours) ? ours : theirs;
}

std::optional<std::string> SourceValue(const metadata::ConfigValues& theirs,
                                       const std::string& name) {
  auto found = theirs.find(name);
  if (found == theirs.end() && name.starts_with("message.timestamp.") && name.ends_with(".max.ms"))
    found = theirs.find(kOldTimestampLimit);
  if (found == theirs.end()) return std::nullopt;
  return Shown(found->second.substr(0, kSourceValueBytesMax));
}

}  // namespace

std::optional<std::string> ValueHere(const std::string& name, const std::string& theirs) {
  if (metadata::ValidateTopicConfig(name, theirs).ok()) return theirs;
  // Redpanda says "none" for an empty list, and turns a limit off with -1.
  if (name == "cleanup.policy" && theirs == "none") return "";
  const std::optional<int64_t> number = ParseNumber<int64_t>(theirs);
  if (!number.has_value()) return std::nullopt;
  if (*number == -1 && (name == "delete.retention.ms" || name == "segment.ms"))
    return Cat(INT64_MAX);
  // Old versions of Kafka take any negative number for "no limit".
  if (*number < 0 && name == "retention.ms") return "-1";
  if (*number > 0 && name == "segment.bytes")
    return Cat(std::clamp<int64_t>(*number, metadata::kSegmentBytesMin, INT32_MAX));
  return std::nullopt;
}

std::vector<std::string> OtherEffects(const metadata::ConfigValues& theirs, int64_t batch_limit) {
  const auto number = [&](const char* name) {
    return ParseNumber<int64_t>(SourceValue(theirs, name).value_or(""));
  };
  std::vector<std::string> effects;
  if (number("max.message.bytes").value_or(0) > batch_limit)
    effects.push_back(
        Cat("The source's max.message.bytes is above this cluster's limits.batch_bytes, which is ",
            batch_limit,
            ". A larger batch stops the copy, and can't be written here after the "
            "promotion. An operator can raise that setting to 100 MiB."));
  if (const int64_t bytes = number("segment.bytes").value_or(0);
      bytes > 0 && bytes < metadata::kSegmentBytesMin)
    effects.push_back(Cat("The source's segment.bytes is below this cluster's minimum of ",
                          metadata::kSegmentBytesMin,
                          ", which the copy gets instead. So it can keep old records longer."));
  return effects;
}

absl::StatusOr<metadata::ConfigValues> FollowSettings(const metadata::ConfigValues& theirs,
                                                      const metadata::ConfigValues& ours,
                                                      metadata::TopicMirror* state) {
  metadata::ConfigValues set;
  state->differing.clear();
  const bool may_delete = state->follows_deletions && !metadata::IsProtected(ours);
  for (const char* each : kCopiedSettings) {
    const std::string name = each;
    const std::optional<std::string> given = SourceValue(theirs, name);
    const std::optional<std::string> wanted = given ? ValueHere(name, *given) : std::nullopt;
    const bool is_valid = wanted.has_value();
    if (!is_valid && IsEssentialSetting(name))
      return absl::UnavailableError(Cat("The source gives no valid ", name, "."));
    std::optional<std::string> value =
        ours.contains(name) ? std::optional(ours.at(name)) : std::nullopt;
    const bool is_copied = state->copied.contains(name) && state->copied.at(name) == value;
    if (is_valid && (is_copied || !value.has_value() || value == wanted)) {
      const std::string next =
          value && !may_delete ? WithoutNewDeletions(name, *value, *wanted) : *wanted;
      if (next != value) set[name] = next;
      value = state->copied[name] = next;
    }
    if (given.has_value() && (!is_valid || wanted != value)) state->differing[name] = *given;
  }
  return set;
}

void FollowSafeguards(const metadata::ConfigValues& theirs, const metadata::ConfigValues& ours,
                      bool copies_schemas, metadata::ConfigValues* set,
                      metadata::TopicMirror* state) {
  using metadata::kProtectedName;
  if (metadata::IsProtected(theirs) && !metadata::IsProtected(ours))
    (ours.contains(kProtectedName) ? state->differing : *set)[kProtectedName] = "true";
  for (const std::string name : kCopiedSchemaSettings) {
    const std::string usual(metadata::FindTopicConfigDefinition(name)->default_value);
    const std::string given = SourceValue(theirs, name).value_or(usual);
    const bool is_set = ours.contains(name);
    if (given == (is_set ? ours.at(name) : usual)) {
      if (is_set) state->copied[name] = given;
      continue;
    }
    const bool can_change =
        !is_set || (state->copied.contains(name) && state->copied.at(name) == ours.at(name));
    if (can_change && (copies_schemas || given == usual) &&
        metadata::ValidateTopicConfig(name, given).ok()) {
      (*set)[name] = state->copied[name] = given;
    } else if (given != usual) {
      state->differing[name] = given;
    }
  }
}

absl::StatusOr<metadata::ConfigValues> FollowQueueSettings(const metadata::ConfigValues& theirs,
                                                           metadata::ConfigValues ours) {
  if (theirs.empty())
    return absl::UnavailableError(
        "The source doesn't show its settings. The mirror's user needs DescribeConfigs on that "
        "group.");
  metadata::ConfigValues set;
  const bool has_dead_letters =
      !SourceValue(theirs, metadata::kDeadLetterTopicName).value_or("").empty();
  for (const metadata::ConfigDefinition& definition : metadata::GroupConfigDefinitions()) {
    const std::string name(definition.name);
    if (!metadata::IsQueueSetting(name) || !theirs.contains(name)) continue;
    if (name.starts_with("errors.") && !has_dead_letters) continue;  // ours stay on
    if (theirs.at(name) !=
        (ours.contains(name) ? ours.at(name) : std::string(definition.default_value)))
      ours[name] = set[name] = Shown(theirs.at(name));
  }
  CATAMARAN_RETURN_IF_ERROR(metadata::ValidateGroupConfigs(ours));
  return set;
}

int64_t TombstoneLifeMs(const metadata::TopicMirror& state) {
  constexpr int64_t kKafkasDefaultMs = 86'400'000;
  for (const metadata::ConfigValues* values : {&state.differing, &state.copied}) {
    const auto found = values->find("delete.retention.ms");
    if (found == values->end()) continue;
    const int64_t life = ParseNumber<int64_t>(found->second).value_or(kKafkasDefaultMs);
    return life < 0 ? INT64_MAX : life;
  }
  return kKafkasDefaultMs;
}

}  // namespace catamaran::broker::mirror
