#include <algorithm>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "broker/config/config_keys.h"
#include "broker/config/kafka/rules.h"
#include "broker/config/kafka/setting_names.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/topic_places.h"

namespace catamaran::broker {
namespace {

// The default and the highest value of the cluster's limits.batch_bytes.

// The value of `key`, in the form that a setting of that type has.
std::optional<std::string> SettingText(std::string_view key, metadata::ConfigType type,
                                       TranslationDraft* draft) {
  using enum metadata::ConfigType;
  if (type == kBool) {
    if (const auto flag = draft->Flag(key)) return *flag ? "true" : "false";
  } else if (type == kInt || type == kLong) {
    if (const auto number = draft->Number(key)) return Cat(*number);
  } else if (type == kList) {
    if (const auto items = draft->List(key)) return absl::StrJoin(*items, ",");
  } else {
    return draft->Text(key);
  }
  return std::nullopt;
}

// Takes a number of Kafka as the nearest value that our key `name` can have.
void TakeNumber(std::string_view key, const std::string& name, TranslationDraft* draft) {
  const std::optional<int64_t> number = draft->Number(key);
  if (!number.has_value()) return;
  if (*number < 1) return draft->Refuse(key, "Use a number from 1.");
  const ConfigKey& own = *FindKey(name);
  const int64_t nearest = std::clamp(*number, own.min, own.max);
  draft->SetKey(name, Cat(nearest), key);
  if (nearest != *number) draft->Say(key, KeyFate::kTaken, "That is the nearest possible value.");
}

void TranslateIdentity(TranslationDraft* draft) {
  const std::vector<std::string> roles =
      draft->List("process.roles").value_or(std::vector<std::string>());
  if (roles == std::vector<std::string>{"controller"}) {
    draft->Refuse("process.roles",
                  "This is a controller's file, which doesn't say how long records stay. Catamaran "
                  "has no separate controllers. Translate the file of a broker.");
  }
  draft->Say("process.roles", KeyFate::kNotNeeded, "Every broker can be the controller.");

  const std::string_view key = draft->Has("node.id") ? "node.id" : "broker.id";
  draft->Say("broker.id", KeyFate::kNotNeeded, "node.id has the id.");
  if (const int64_t id = draft->Number(key).value_or(-1); id >= 0) {
    draft->SetKey("node.id", Cat(id), key);
  } else {
    draft->Say(key, KeyFate::kNoEqual, "Ids aren't generated. Set node.id.");
    draft->Note(
        Cat(draft->Lacks("id", {"node.id", "broker.id"}), ". Give each broker its own node.id."));
  }
  if (const std::optional<std::string> rack = draft->Text("broker.rack")) {
    const absl::Status valid = ParseValue(*FindKey("node.rack"), *rack).status();
    if (!valid.ok()) draft->Refuse("broker.rack", Shown(FromAbsl(valid.message())));
    draft->SetKey("node.rack", *rack, "broker.rack");
  }
  draft->SetKey("data.directory", "/var/lib/catamaran");
}

// A limit of 0 for one address is a block list.
void RefuseBlockedAddresses(TranslationDraft* draft) {
  constexpr std::string_view kKey = "max.connections.per.ip.overrides";
  for (const std::string& entry : draft->List(kKey).value_or(std::vector<std::string>())) {
    std::string_view limit = StripSpaces(std::string_view(entry).substr(entry.rfind(':') + 1));
    if (limit.starts_with('+')) limit.remove_prefix(1);
    if (ParseNumber<int64_t>(limit).value_or(0) > 0) continue;
    draft->Refuse(kKey,
                  "Kafka refuses an address whose limit isn't a number from 1. Catamaran has no "
                  "such list. Use a firewall, and leave the key out with --ignore.");
  }
}

void TranslateLimits(TranslationDraft* draft) {
  TakeNumber("broker.session.timeout.ms", "cluster.session_timeout_ms", draft);
  TakeNumber("socket.request.max.bytes", "kafka.request_bytes", draft);
  if (draft->Number("max.connections.per.ip") == 0) {
    draft->Refuse("max.connections.per.ip",
                  "With 0, Kafka admits only the addresses that have an override. Catamaran has no "
                  "such list. Use a firewall, and leave the key out with --ignore.");
  }
  RefuseBlockedAddresses(draft);
  TakeNumber("max.connections.per.ip", "limits.connections_per_address", draft);

  const int64_t batch = draft->Number("message.max.bytes").value_or(0);
  if (batch <= kUsualBatchBytesMax) return;
  draft->SetSetting("limits.batch_bytes", Cat(std::min(batch, metadata::kBatchLimitMax)),
                    "message.max.bytes");
  if (batch <= metadata::kBatchLimitMax) return;
  draft->Say("message.max.bytes", KeyFate::kNoEqual,
             "No batch can be larger than 100 MiB. Split larger records.");
}

void TranslateLeaderRebalance(TranslationDraft* draft) {
  constexpr char kName[] = "cluster.leader_rebalance_interval_ms";
  constexpr std::string_view kSwitch = "auto.leader.rebalance.enable";
  constexpr std::string_view kInterval = "leader.imbalance.check.interval.seconds";
  if (!draft->Flag(kSwitch).value_or(true)) {
    draft->SetSetting(kName, "0", kSwitch);
    return draft->Say(kInterval, KeyFate::kNotNeeded, Cat(kSwitch, " is false."));
  }
  draft->Say(kSwitch, KeyFate::kNotNeeded, "Leadership moves back by default.");
  if (const std::optional<int64_t> seconds = draft->Number(kInterval)) {
    const int64_t most = metadata::FindClusterSetting(kName)->max / 1'000;
    draft->SetSetting(kName, Cat(std::clamp<int64_t>(*seconds, 1, most) * 1'000), kInterval);
  }
}

// Before Kafka 4.0, one key limited timestamps in both directions, and by default nothing did.
void TranslateOldTimestampLimit(TranslationDraft* draft) {
  constexpr std::string_view kOld = "log.message.timestamp.difference.max.ms";
  draft->Say(kOld, KeyFate::kNotNeeded, "The keys for each direction override it.");
  for (const char* direction : {"before", "after"}) {
    const std::string name = Cat("topic.message.timestamp.", direction, ".max.ms");
    if (!draft->settings().contains(name)) TakeSetting(kOld, name, draft);
  }
  constexpr char kAhead[] = "topic.message.timestamp.after.max.ms";
  if (draft->settings().contains(kAhead)) return;
  if (!draft->Has("zookeeper.connect")) {
    return draft->Note(
        Cat("As in Kafka 4, a timestamp can be 1 hour in the future. Kafka 3 takes "
            "any. If producers need that, raise the cluster's ",
            kAhead, "."));
  }
  draft->SetSetting(kAhead, Cat(INT64_MAX));
  draft->Note(Cat("Kafka with ZooKeeper takes any timestamp in the future, so ", kAhead,
                  " has no limit. Catamaran's default is 1 hour."));
}

void CheckSessionLimit(TranslationDraft* draft) {
  constexpr std::string_view kKey = "group.max.session.timeout.ms";
  constexpr int64_t kOurLimitMs = 1'800'000;
  if (draft->Number(kKey) > kOurLimitMs)
    draft->Say(kKey, KeyFate::kNoEqual,
               "The limit is 30 minutes. Give members no higher session.timeout.ms.");
}

void NoteSaferDefaults(TranslationDraft* draft) {
  if (!draft->Has("default.replication.factor")) {
    draft->Note("New topics get up to 3 replicas by default. Kafka's default is 1.");
  }
  if (!draft->Has("min.insync.replicas")) {
    draft->Note("With 3 or more replicas, min.insync.replicas is 2. Kafka's default is 1.");
  }
  draft->Note(
      "Records are synced before they are acknowledged, and acks=1 waits for all in-sync "
      "replicas. For Kafka's behavior, set the cluster's topic.durability=async.");
  draft->Note(
      "A new share group begins at its topic's first record, and reads only committed records. For "
      "Kafka's start, give the group share.auto.offset.reset=latest.");
}

}  // namespace

void TakeSetting(std::string_view key, const std::string& name, TranslationDraft* draft) {
  const metadata::ConfigDefinition& definition = *metadata::FindClusterSetting(name);
  if (!definition.has_effect) {
    return draft->Say(key, KeyFate::kNotNeeded, Cat("The setting ", name, " has no effect."));
  }
  const std::optional<std::string> value = SettingText(key, definition.type, draft);
  if (!value.has_value()) return;
  const absl::Status valid = metadata::ValidateConfigValue(definition, *value);
  valid.ok() ? draft->SetSetting(name, *value, key) : draft->Refuse(key, FromAbsl(valid.message()));
}

void TranslateSettings(TranslationDraft* draft) {
  TranslateIdentity(draft);
  for (const auto& [own, kafka] : kBrokerSettingNames) {
    // TranslateRetention() has judged the others.
    if (!draft->IsJudged(kafka)) TakeSetting(kafka, std::string(own), draft);
  }
  TakeSetting("delete.topic.enable", metadata::kDeletionEnabledName, draft);
  if (const std::optional<bool> creates = draft->Flag("auto.create.topics.enable")) {
    draft->SetKey("kafka.auto_create_topics", *creates ? "true" : "false",
                  "auto.create.topics.enable");
  }
  TranslateLimits(draft);
  TranslateLeaderRebalance(draft);
  TranslateOldTimestampLimit(draft);
  CheckSessionLimit(draft);
  NoteSaferDefaults(draft);
}

}  // namespace catamaran::broker
