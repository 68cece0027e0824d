#include "metadata/image/retention_rules.h"

#include <algorithm>
#include <span>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::metadata {
namespace {

struct LimitUnit {
  int64_t size;
  const char* name;
};
constexpr LimitUnit kAgeUnits[] = {
    {86'400'000, "d"}, {3'600'000, "h"}, {60'000, "m"}, {1'000, "s"}, {1, "ms"}};
constexpr LimitUnit kSizeUnits[] = {{1 << 30, "GiB"},  {1'000'000'000, "GB"}, {1 << 20, "MiB"},
                                    {1'000'000, "MB"}, {1 << 10, "KiB"},      {1, " bytes"}};

// Exact, so that a missing unit shows.
std::string LimitText(int64_t limit, std::span<const LimitUnit> units) {
  if (limit == kNoRetentionLimit) return "no limit";
  const auto unit = std::find_if(units.begin(), units.end() - 1, [limit](const LimitUnit& one) {
    return limit > 0 && limit % one.size == 0;
  });
  return Cat(limit / unit->size, unit->name);
}

}  // namespace

Retention RetentionOf(const ConfigValues& configs, const TopicDefaults& defaults) {
  const auto limit = [&](std::string_view name) {
    return std::max(kNoRetentionLimit,
                    ParseNumber<int64_t>(EffectiveTopicSetting(name, configs, defaults)).value());
  };
  const std::string_view policy = EffectiveTopicSetting("cleanup.policy", configs, defaults);
  Retention retention;
  if (policy.find("delete") != policy.npos) {
    retention.age_ms = limit("retention.ms");
    retention.partition_bytes = limit("retention.bytes");
  }
  retention.compacts = policy.find("compact") != policy.npos;
  if (retention.compacts) {
    retention.tombstone_ms = limit("delete.retention.ms");
    retention.compaction_lag_ms = limit("min.compaction.lag.ms");
  }
  retention.ends_tier = configs.contains(kTieredName) && EffectiveTopicConfig(configs).ends_tier;
  return retention;
}

RetentionCut CompareRetention(const TopicState& topic, const Retention& before,
                              const Retention& after) {
  RetentionCut cut;
  const auto falls = [&](const char* name, int64_t Retention::*limit,
                         std::span<const LimitUnit> units) {
    const int64_t from = before.*limit;
    const int64_t to = after.*limit;
    if (to == kNoRetentionLimit || (from != kNoRetentionLimit && to >= from)) return false;
    cut.reasons.push_back(
        Cat(name, " falls from ", LimitText(from, units), " to ", LimitText(to, units)));
    return true;
  };
  if (falls("retention.ms", &Retention::age_ms, kAgeUnits)) cut.age_ms = after.age_ms;
  if (falls("retention.bytes", &Retention::partition_bytes, kSizeUnits))
    cut.partition_bytes = after.partition_bytes;
  if (after.compacts && !before.compacts) {
    cut.reasons.push_back("compaction begins, which keeps only the last record of each key");
    cut.compacts_more = true;
  } else {
    cut.compacts_more |= falls("delete.retention.ms", &Retention::tombstone_ms, kAgeUnits);
    cut.compacts_more |= falls("min.compaction.lag.ms", &Retention::compaction_lag_ms, kAgeUnits);
  }
  // Its first upload can come before the change.
  cut.ends_tier = after.ends_tier && !before.ends_tier &&
                  (IsTiered(topic) || EffectiveTopicConfig(topic.configs).asks_for_tier);
  if (cut.ends_tier)
    cut.reasons.push_back("tiering ends, which deletes the records that only the bucket has");
  return cut;
}

bool IsProtected(const ConfigValues& configs) {
  const auto it = configs.find(kProtectedName);
  return it != configs.end() && it->second == "true";
}

absl::Status ProtectionError(const TopicState& topic, std::string_view refused) {
  return MakeError(Reason::kTopicInUse,
                   Cat("Topic '", topic.name, "' is protected, so ", refused,
                       ". To end the protection, run 'catamaran topic alter ", topic.name,
                       " --set protected=false' by itself."),
                   {{"topic", topic.name}, {"config", kProtectedName}});
}

}  // namespace catamaran::metadata
