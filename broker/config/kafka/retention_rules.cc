// Kafka's defaults are written out, so that the result doesn't depend on ours. Each value goes into
// both files: a broker then keeps its records before the cluster's settings are applied, and
// afterwards a broker with another file can't shorten the retention.
#include <algorithm>
#include <initializer_list>
#include <set>

#include "base/text.h"
#include "broker/config/kafka/rules.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kKafkaMinuteMs = 60'000;
constexpr int64_t kKafkaHourMs = 60 * kKafkaMinuteMs;
constexpr int64_t kKafkaWeekMs = 168 * kKafkaHourMs;

struct TimeKey {
  std::string_view key;
  int64_t unit_ms;
};
struct ChosenTime {
  std::string_view key;  // empty: none of the keys has a value
  int64_t ms = 0;        // -1 for each negative value
};

// The first of `keys` that the file has. It overrides the others, whatever their lines.
ChosenTime ChooseTime(std::initializer_list<TimeKey> keys, int64_t default_ms,
                      TranslationDraft* draft) {
  ChosenTime chosen = {"", default_ms};
  for (const auto& [key, unit_ms] : keys) {
    if (!chosen.key.empty()) {
      draft->Say(key, KeyFate::kNotNeeded, Cat(chosen.key, " overrides it, as in Kafka."));
    } else if (const std::optional<int64_t> number = draft->Number(key)) {
      if (*number == 0) draft->Refuse(key, "Kafka doesn't start with 0. Use a time from 1.");
      chosen = {key, *number < 0 ? -1 : std::min(*number, INT64_MAX / unit_ms) * unit_ms};
    }
  }
  return chosen;
}

void TranslateAges(TranslationDraft* draft) {
  const ChosenTime age = ChooseTime({{"log.retention.ms", 1},
                                     {"log.retention.minutes", kKafkaMinuteMs},
                                     {"log.retention.hours", kKafkaHourMs}},
                                    kKafkaWeekMs, draft);
  draft->SetSetting("topic.retention.ms", Cat(age.ms), age.key);
  if (age.key.empty()) {
    draft->Note(Cat(draft->Lacks("age for records", {"log.retention.ms", "log.retention.minutes",
                                                     "log.retention.hours"}),
                    ", so they stay for Kafka's default of 7 days. To keep them without a limit, "
                    "which is Catamaran's default, add --override log.retention.ms=-1."));
  }

  const ChosenTime roll =
      ChooseTime({{"log.roll.ms", 1}, {"log.roll.hours", kKafkaHourMs}}, kKafkaWeekMs, draft);
  if (roll.ms < 0) draft->Refuse(roll.key, "Kafka doesn't start with it. Use a time from 1.");
  if (!roll.key.empty()) draft->SetSetting("topic.segment.ms", Cat(roll.ms), roll.key);

  const ChosenTime offsets =
      ChooseTime({{"offsets.retention.minutes", kKafkaMinuteMs}}, kKafkaWeekMs, draft);
  if (offsets.ms < 0) draft->Refuse(offsets.key, "Kafka doesn't start with it. Use a time from 1.");
  if (offsets.key.empty()) {
    draft->Note(Cat("An idle group keeps its offsets for Kafka's default of 7 days. To keep them ",
                    "as long as their topic, remove ", metadata::kOffsetsRetentionName,
                    " from both files."));
  }
  const int64_t longest = metadata::FindClusterSetting(metadata::kOffsetsRetentionName)->max;
  draft->SetSetting(metadata::kOffsetsRetentionName, Cat(std::min(offsets.ms, longest)),
                    offsets.key);
  if (offsets.ms > longest) {
    draft->Say(offsets.key, KeyFate::kNoEqual,
               "That is the limit of 10 years. Let a group commit once in that time.");
  }
}

// Only Kafka's cleaner deletes from a topic that is also compacted.
void TranslatePolicy(bool has_cleaner, TranslationDraft* draft) {
  constexpr std::string_view kKey = "log.cleanup.policy";
  const std::vector<std::string> items = draft->List(kKey).value_or(std::vector<std::string>());
  const std::set<std::string> policies(items.begin(), items.end());
  if (has_cleaner || policies != std::set<std::string>{"compact", "delete"}) {
    draft->SetSetting("topic.cleanup.policy", "delete");
    return TakeSetting(kKey, "topic.cleanup.policy", draft);
  }
  draft->SetSetting("topic.cleanup.policy", "compact", kKey);
  draft->Say(kKey, KeyFate::kTaken, "Without its cleaner, Kafka deletes nothing from such topics.");
}

void TranslateCompaction(TranslationDraft* draft) {
  const bool has_cleaner = draft->Flag("log.cleaner.enable").value_or(true);
  TranslatePolicy(has_cleaner, draft);
  TakeSetting("log.cleaner.delete.retention.ms", "topic.delete.retention.ms", draft);
  const std::pair<std::string_view, std::string> lags[] = {
      {"log.cleaner.min.compaction.lag.ms", "topic.min.compaction.lag.ms"},
      {"log.cleaner.max.compaction.lag.ms", "topic.max.compaction.lag.ms"}};
  if (has_cleaner) {
    draft->Say("log.cleaner.enable", KeyFate::kNotNeeded, "Compaction is always on.");
    for (const auto& [key, name] : lags) TakeSetting(key, name, draft);
    return;
  }
  // Without its cleaner, Kafka keeps every record of a compacted topic.
  draft->SetSetting(lags[0].second, Cat(INT64_MAX), "log.cleaner.enable");
  draft->Say("log.cleaner.enable", KeyFate::kTaken,
             "So only a topic that sets its own min.compaction.lag.ms is compacted.");
  for (const auto& [key, name] : lags) {
    draft->Say(key, KeyFate::kNotNeeded, "log.cleaner.enable is false.");
  }
  draft->Note(
      "Topics with their own cleanup.policy=compact,delete begin to expire: without its cleaner, "
      "Kafka deletes nothing from them. To keep their records, give them the policy compact.");
}

}  // namespace

void TranslateRetention(TranslationDraft* draft) {
  TranslateAges(draft);
  TranslateCompaction(draft);
  draft->SetSetting("topic.retention.bytes", "-1");
  TakeSetting("log.retention.bytes", "topic.retention.bytes", draft);
  for (const auto& [name, value] : draft->settings()) draft->SetKey(name, value);
  draft->Note(
      "Kafka's settings from run time and from variables override this file, also for retention. "
      "Compare 'kafka-configs.sh --describe --all --broker ID', and add them with --override.");
}

}  // namespace catamaran::broker
