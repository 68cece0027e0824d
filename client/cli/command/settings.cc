#include "client/cli/command/settings.h"

#include <set>

#include "absl/algorithm/container.h"
#include "client/cli/command/deletion_preview.h"
#include "client/cli/command/queue/queue_command.h"
#include "client/cli/command/table_warnings.h"
#include "client/cli/command/validation_advice.h"
#include "client/cli/report/deletion_report.h"
#include "client/cli/report/setting_units.h"

namespace catamaran::cli {
namespace {

using client::ConfigDescription;

// The setting with the lowest age at which a user wants the topic's records to go. Null: none.
const client::ConfigValue* LowestAge(const client::TopicDescription& topic) {
  const client::ConfigValue* lowest = nullptr;
  for (const client::ConfigValue& setting : topic.configs) {
    const bool is_age = setting.name == "retention.ms" || setting.name == "max.compaction.lag.ms";
    if (!is_age || setting.origin == client::ConfigOrigin::kDefault || !setting.note.empty())
      continue;
    if (ParseInt64(setting.value).value_or(-1) < 0) continue;
    if (lowest == nullptr || ParseInt64(setting.value) < ParseInt64(lowest->value))
      lowest = &setting;
  }
  return lowest;
}

// Whether a partition begins with a record from before `time`. True if that's unknown.
bool HasRecordsBefore(client::Admin* admin, const client::TopicDescription& topic,
                      TimestampMs time) {
  std::vector<client::OffsetQuery> queries;
  for (const client::PartitionDescription& each : topic.partitions) {
    if (each.leader == kNoBroker) continue;
    queries.push_back(
        {{topic.name, each.partition}, client::StartPosition::AtTime(TimestampMs(0))});
  }
  const auto firsts = admin->ListOffsets(queries);
  return !firsts.ok() || std::any_of(firsts->begin(), firsts->end(), [&](const auto& first) {
    return !first.status.ok() || (first.offset.value() >= 0 && first.timestamp < time);
  });
}

absl::StatusOr<ConfigDescription> OfTopic(absl::StatusOr<client::TopicDescription> topic) {
  if (!topic.ok()) return topic.status();
  return ConfigDescription{std::move(topic->configs), topic->version};
}

std::optional<ConfigScope> ParseScope(std::string_view word) {
  if (word == "cluster") return ConfigScope();
  const std::string_view kind = word.substr(0, word.find('/') + 1);
  const std::string name(word.substr(kind.size()));
  if (name.empty()) return std::nullopt;
  if (kind == "topic/") return ConfigScope{.topic = name};
  if (kind == "group/") return ConfigScope{.group = name};
  const std::optional<BrokerId> broker = ParseBrokerId(name);
  if (kind == "broker/" && broker.has_value()) return ConfigScope{.broker = *broker};
  return std::nullopt;
}

bool Changes(const client::ConfigChange& change, const std::string& name) {
  return change.set.contains(name) || IsIn(change.remove, name);
}

bool ChangesTimesOfJobs(const client::ConfigChange& change) {
  return Changes(change, kQueueTimesSetting) || Changes(change, kQueueDelaySetting) ||
         Changes(change, kQueueExpirySetting);
}

// Empty if there is no such setting.
std::string ValueOfSetting(const ConfigDescription& config, std::string_view name) {
  for (const client::ConfigValue& each : config.settings) {
    if (each.name == name) return each.value;
  }
  return "";
}

// What the change does to jobs at once, as sentences. Empty: nothing.
std::string EffectOnJobs(const client::QueueSummary& queue, const client::ConfigChange& change,
                         const ConfigDescription& before, const ConfigDescription& after) {
  const client::QueueCounts& counts = queue.counts;
  const auto number = [](const ConfigDescription& config, const char* name) {
    return ParseInt64(ValueOfSetting(config, name));
  };
  const std::string has = Cat("Queue ", Printable(queue.name), " has ");
  if (counts.scheduled > 0 && Changes(change, kQueueTimesSetting) &&
      ValueOfSetting(after, kQueueTimesSetting) == "off") {
    return Cat(has, Plural(counts.scheduled, "scheduled job"),
               ". With share.times=off, it delivers jobs without waiting for the times in their "
               "headers.");
  }
  if (counts.scheduled > 0 && Changes(change, kQueueDelaySetting) &&
      number(after, kQueueDelaySetting).value_or(0) <
          number(before, kQueueDelaySetting).value_or(INT64_MAX)) {
    return Cat(has, Plural(counts.scheduled, "scheduled job"),
               ". With a shorter delay, it delivers them earlier.");
  }
  const int64_t expiry = number(after, kQueueExpirySetting).value_or(0);
  if (Changes(change, kQueueExpirySetting) && expiry > 0 &&
      InMilliseconds(counts.oldest_age) > expiry) {
    return Cat(has, "records that have been due for up to ", FormatDuration(counts.oldest_age),
               ". Those above the new expiry are dead when a worker next asks.");
  }
  return "";
}

}  // namespace

absl::Status ParseSettings(const std::vector<std::string>& words,
                           std::map<std::string, std::string>* settings) {
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    if (equals == word.npos || equals == 0) {
      return WrongUsage(Cat("\"", Printable(word),
                            "\" isn't a valid setting: use NAME=VALUE, such as retention.ms=7d."));
    }
    const std::string name = word.substr(0, equals);
    CATAMARAN_ASSIGN_OR_RETURN(const std::string value, WithoutUnit(name, word.substr(equals + 1)));
    if (!settings->emplace(name, value).second) {
      return WrongUsage(Cat("Setting ", name, " is given twice. Pass it once."));
    }
  }
  return absl::OkStatus();
}

void WarnOfNotes(const std::vector<client::ConfigValue>& settings, const std::string& owner,
                 Console* console) {
  constexpr size_t kValueShownMax = 40;
  for (const client::ConfigValue& setting : settings) {
    if (setting.note.empty()) continue;
    const bool is_long = setting.value.size() > kValueShownMax;
    console->Warn(Printable(Cat(owner, owner.empty() ? "" : ": ", setting.name,
                                is_long ? "" : "=" + setting.value, ": ", setting.note)));
  }
}

bool WarnOfClocks(client::Admin* admin, const client::TopicDescription& topic, Console* console) {
  const client::ConfigValue* const age = LowestAge(topic);
  if (age == nullptr) return false;
  std::set<BrokerId> leaders;
  for (const client::PartitionDescription& partition : topic.partitions) {
    if (partition.leader != kNoBroker) leaders.insert(partition.leader);
  }
  std::vector<std::string> waiting;
  int64_t wait_ms = 0;
  TimestampMs now{0};
  bool is_contradicted = false;
  for (BrokerId leader : leaders) {
    const absl::StatusOr<client::BrokerClock> clock = admin->DescribeClock(leader);
    if (!clock.ok()) break;  // the next one might take as long to fail
    const bool settles = clock->state == client::ClockState::kSettling;
    if (!settles && clock->state != client::ClockState::kContradicted) continue;
    is_contradicted |= !settles;
    wait_ms = std::max(wait_ms, clock->settles_in_ms);
    now = clock->time;
    waiting.push_back(std::to_string(leader.value()));
  }
  if (waiting.empty()) return false;
  // The wait matters only if a record becomes old enough before it ends.
  const int64_t spare_ms = *ParseInt64(age->value) - wait_ms;
  if (!is_contradicted && spare_ms >= 0 && !HasRecordsBefore(admin, topic, now - spare_ms))
    return false;
  const std::string brokers =
      Cat(waiting.size() == 1 ? "broker " : "brokers ", Join(waiting, ", "));
  console->Warn(
      Cat(topic.name, ": ", age->name, " deletes nothing on ", brokers,
          is_contradicted
              ? " until the clock agrees with those of other brokers."
              : Cat(" for the next ", FormatDuration(std::chrono::seconds((wait_ms + 999) / 1000)),
                    ", since a clock isn't trusted right after a start."),
          " If the clock is right, run 'catamaran broker confirm-clock ",
          waiting.size() == 1 ? waiting[0] : "ID", "'."));
  return true;
}

void WarnOfSettings(client::Admin* admin, const client::TopicDescription& topic, Console* console) {
  WarnOfNotes(topic.configs, topic.name, console);
  WarnOfClocks(admin, topic, console);
}

absl::StatusOr<bool> WarnOfJobs(client::Admin* admin, const client::QueueSummary& queue,
                                const client::ConfigChange& change, Console* console) {
  const bool has_jobs = queue.counts.waiting + queue.counts.scheduled > 0;
  const auto filter = change.set.find("share.filter");
  const bool filters = has_jobs && filter != change.set.end() && !filter->second.empty();
  if (!filters && !ChangesTimesOfJobs(change)) return false;
  CATAMARAN_ASSIGN_OR_RETURN(const ConfigDescription after,
                             admin->AlterGroupConfig(queue.name, change, /*validate_only=*/true));
  const auto before = admin->DescribeGroupConfig(queue.name);  // it can be denied
  const std::string effect =
      EffectOnJobs(queue, change, before.value_or(ConfigDescription()), after);
  if (!effect.empty()) console->Warn(effect);
  if (filters) {
    console->Warn(Cat("Queue ", Printable(queue.name),
                      " has unfinished jobs. No worker gets those that don't match the filter."));
  }
  return filters || !effect.empty();
}

void ConfigCommand::DefineScope(Flags& flags) {
  flags
      .Parsed("SCOPE", "", &scope_, ParseScope, "",
              "scope: use cluster, broker/ID, topic/NAME or group/NAME, such as broker/2")
      .Completes({"cluster", "broker/", "topic/", "group/"});
}

void ConfigCommand::DefineChange(Flags& flags) {
  flags.Plain("--expected-version", "N", &change_.expected_version,
              "Change the settings only if they still have this version (see config list -o json)");
  DefineReview(flags);
}

void ConfigCommand::DefineReview(Flags& flags) {
  flags.Yes(&yes_);
  flags.DryRun(&dry_run_);
}

absl::StatusOr<ConfigDescription> ConfigCommand::ValidateChange() {
  if (scope_.topic.empty()) return admin_->AlterClusterConfig(change_, /*validate_only=*/true);
  return OfTopic(admin_->AlterTopicConfig(scope_.topic, change_, /*validate_only=*/true));
}

bool ConfigCommand::WarnOfDeletions() {
  v1::PreviewDeletionRequest request;
  if (scope_.topic.empty()) {
    request.mutable_set_cluster_configs()->insert(change_.set.begin(), change_.set.end());
    for (const std::string& name : change_.remove) request.add_remove_cluster_configs(name);
  } else {
    v1::PreviewDeletionRequest::TopicChange* const topic = request.add_topics();
    topic->set_topic(scope_.topic);
    topic->mutable_set_configs()->insert(change_.set.begin(), change_.set.end());
    for (const std::string& name : change_.remove) topic->add_remove_configs(name);
  }
  const auto previews = TryPreview(global_, request, console_);
  if (!previews.ok()) return true;
  const std::vector<std::string> sentences = DescribeDeletions(*previews);
  for (const std::string& sentence : sentences) console_->Warn(sentence);
  return !sentences.empty();
}

absl::Status ConfigCommand::ReviewJobs() {
  if (scope_.group.empty() || !ChangesTimesOfJobs(change_)) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const auto queues,
                             client::QueueAdmin::Create(MakeClientOptions(global_)));
  const auto found = queues->DescribeQueue(scope_.group);
  const Reason reason = ReasonOf(found.status());
  if (reason == Reason::kUnknownQueue || reason == Reason::kWrongGroupType) return absl::OkStatus();
  if (found.ok()) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool affects_jobs,
                               WarnOfJobs(admin_.get(), found->queue, change_, console_));
    if (!affects_jobs) return absl::OkStatus();
  } else {
    console_->Warn(
        Printable(Cat("Looking for jobs that this delivers earlier, or lets expire, "
                      "failed: ",
                      found.status().message())));
  }
  return Confirm("Change the settings?");
}

absl::Status ConfigCommand::ReviewOffsets(const ConfigDescription& after) {
  constexpr char kName[] = "groups.offsets_retention_ms";
  if (!Changes(change_, kName)) return absl::OkStatus();
  const auto limit_in = [&kName](const ConfigDescription& config) {
    const int64_t ms = ParseInt64(ValueOfSetting(config, kName)).value_or(-1);
    return ms > 0 ? ms : INT64_MAX;
  };
  const int64_t limit = limit_in(after);
  if (limit >= limit_in(Describe().value_or(ConfigDescription()))) return absl::OkStatus();
  console_->Warn(Cat("This deletes the committed offsets of groups that are idle for ",
                     FormatDuration(std::chrono::milliseconds(limit)), "."));
  return Confirm("Deleted offsets can't be brought back. Change the settings?");
}

absl::Status ConfigCommand::Review() {
  const bool affects_records = scope_.group.empty() && scope_.broker == kNoBroker;
  ConfigDescription after;
  absl::Status valid;
  if (affects_records) {
    absl::StatusOr<ConfigDescription> validated = ValidateChange();
    valid = validated.status();
    if (valid.ok()) after = *std::move(validated);
  }
  // Also with a refusal: a missing unit can be its cause.
  const std::vector<std::string> doubts = DoubtsOfSettings(change_.set, after.settings);
  for (const std::string& doubt : doubts) console_->Warn(doubt);
  CATAMARAN_RETURN_IF_ERROR(valid);
  if (!doubts.empty() && change_.set.contains("trash.retention.ms"))
    CATAMARAN_RETURN_IF_ERROR(Confirm("Keep deleted topics only for this long?"));
  if (EndsWriteTableForGood(admin_.get(), scope_.topic, change_)) {
    console_->Warn(Cat("Topic ", Printable(scope_.topic),
                       " has several partitions, so it can never get table=write again. Its "
                       "conditional writes and leases end."));
    CATAMARAN_RETURN_IF_ERROR(Confirm("Change its kind permanently?"));
  }
  CATAMARAN_RETURN_IF_ERROR(ReviewJobs());
  CATAMARAN_RETURN_IF_ERROR(ReviewOffsets(after));
  if (!affects_records || !WarnOfDeletions()) return absl::OkStatus();
  return Confirm("Deleted records can't be brought back. Change the settings?");
}

absl::StatusOr<ConfigDescription> ConfigCommand::Describe() {
  if (!scope_.topic.empty()) return OfTopic(admin_->DescribeTopic(scope_.topic));
  if (!scope_.group.empty()) return admin_->DescribeGroupConfig(scope_.group);
  if (scope_.broker != kNoBroker) return admin_->DescribeBrokerConfig(scope_.broker);
  return admin_->DescribeClusterConfig();
}

absl::StatusOr<ConfigDescription> ConfigCommand::Alter() {
  if (!scope_.topic.empty()) {
    auto topic = admin_->AlterTopicConfig(scope_.topic, change_, dry_run_);
    if (topic.ok()) {
      WarnOfSettings(admin_.get(), *topic, console_);
      AdviseOnValidation(global_, *topic, console_);
    }
    return OfTopic(std::move(topic));
  }
  absl::StatusOr<ConfigDescription> config =
      !scope_.group.empty()        ? admin_->AlterGroupConfig(scope_.group, change_, dry_run_)
      : scope_.broker != kNoBroker ? admin_->AlterBrokerConfig(scope_.broker, change_, dry_run_)
                                   : admin_->AlterClusterConfig(change_, dry_run_);
  if (!config.ok()) return config;
  WarnOfNotes(config->settings, "", console_);
  if (change_.set.contains("topic.durability")) {
    console_->Warn("topic.durability applies only to topics that are created from now on.");
  }
  if (change_.set.contains("topic.min.insync.replicas")) {
    console_->Warn(
        "Topics that an earlier version has created can have min.insync.replicas=2 as their own "
        "value, which comes first.");
  }
  if (absl::c_linear_search(change_.remove, "topic.min.insync.replicas")) {
    console_->Note("Without a value of their own, topics with three or more replicas now use 2.");
  }
  return config;
}

Outcome ConfigCommand::Change() {
  CATAMARAN_RETURN_IF_ERROR(Review());
  CATAMARAN_ASSIGN_OR_RETURN(const ConfigDescription config, Alter());
  Show(ConfigSetReport({scope_, change_, dry_run_}, config));
  return ExitCode::kOk;
}

}  // namespace catamaran::cli
