#include "metadata/image/group_config.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/job_times.h"
#include "base/text.h"
#include "base/utf8.h"
#include "metadata/image/commands.h"
#include "metadata/image/nearest_name.h"
#include "metadata/image/queue_author.h"
#include "metadata/image/safe_defaults.h"

namespace catamaran::metadata {
namespace {

constexpr char kHeartbeatIntervalName[] = "consumer.heartbeat.interval.ms";
constexpr char kSessionTimeoutName[] = "consumer.session.timeout.ms";
constexpr char kQueueHeartbeatName[] = "share.heartbeat.interval.ms";
constexpr char kQueueSessionName[] = "share.session.timeout.ms";
constexpr char kQueueStartName[] = "share.auto.offset.reset";
constexpr char kQueueBackoffName[] = "share.retry.backoff.ms";

constexpr int64_t kTwelveHoursMs = 12 * 3'600'000;
constexpr size_t kBackoffStepsMax = 32;
constexpr size_t kQueueTopicsMax = 100;
constexpr size_t kFilterValuesMax = 32;
constexpr size_t kFilterBytesMax = 4'096;

constexpr ConfigDefinition kGroupDefinitions[] = {
    {"consumer.assignment.interval.ms", ConfigType::kInt, "0", 0, INT32_MAX, "", false,
     "Minimum time between two assignments. The coordinator always assigns at once."},
    {"consumer.assignor.offload.enable", ConfigType::kBool, "false", 0, 0, "", false,
     "Whether another thread computes assignments."},
    {kHeartbeatIntervalName, ConfigType::kInt, "5000", 100, 600'000, "", true,
     "How often a member sends heartbeats, in milliseconds. It's at most a third of the session "
     "timeout, and shorter while the group rebalances."},
    {kSessionTimeoutName, ConfigType::kInt, "45000", 1'000, 1'800'000, "", true,
     "A member that sends no heartbeat for this long is removed, in milliseconds."},
    {"errors.deadletterqueue.copy.record.enable", ConfigType::kBool, "false", 0, 0, "", true,
     "Whether a queue's dead letters have the key and value of their records. Otherwise they only "
     "say where the records are."},
    {kDeadLetterTopicName, ConfigType::kString, "", 0, 0, "", true,
     "The topic for a queue's records that are rejected or have no attempts left. That topic needs "
     "errors.deadletterqueue.group.enable=true. Empty: they get no dead letter."},
    {"share.assignment.interval.ms", ConfigType::kInt, "0", 0, INT32_MAX, "", false,
     "Minimum time between two assignments in a queue. The coordinator always assigns at once."},
    {"share.assignor.offload.enable", ConfigType::kBool, "false", 0, 0, "", false,
     "Whether another thread computes a queue's assignments."},
    {kQueueStartName, ConfigType::kString, "latest", 0, 0, "", true,
     "Where a queue begins to read a topic: earliest, latest, or by_duration: and an age in "
     "ISO 8601, such as by_duration:PT1H. Partitions that are added later start at their first "
     "record. A new queue gets earliest."},
    {kDeadRecordsName, ConfigType::kString, "drop", 0, 0, "drop|keep", true,
     "What a queue without a topic for dead letters does with its dead records. With keep, they "
     "can be redriven. A new queue gets keep. Needs feature level 25."},
    {kQueueDelayName, ConfigType::kLong, "0", 0, kJobWaitMsMax, "", true,
     "A queue delivers no record until this long after its timestamp, in milliseconds."},
    {"share.delivery.count.limit", ConfigType::kInt, "5", 1, 1'000, "", true,
     "Number of attempts for each record of a queue. After the last one the record is dead."},
    {kQueueExpiryName, ConfigType::kLong, "0", 0, kJobWaitMsMax, "", true,
     "A record of a queue expires this long after it was due, in milliseconds. It's then dead, "
     "unless a worker has it. 0: never."},
    {kQueueFilterName, ConfigType::kString, "", 0, 0, "", true,
     "With NAME=A,B a queue delivers only records whose header NAME is A or B. Other records count "
     "as finished, also after a change of the filter. At most 32 values. Empty: all records."},
    {kQueueHeartbeatName, ConfigType::kInt, "5000", 100, 600'000, "", true,
     "How often one of Kafka's clients in a queue sends heartbeats, in milliseconds. It's at most "
     "a third of the session timeout."},
    {"share.isolation.level", ConfigType::kString, "read_uncommitted", 0, 0,
     "read_committed|read_uncommitted", true,
     "With read_committed, a queue delivers no records of open or aborted transactions. A new "
     "queue gets read_committed."},
    {"share.ordering", ConfigType::kString, "none", 0, 0, "none|key", true,
     "With key, a queue delivers a record only after the earlier records with its key in its "
     "partition are finished."},
    {"share.partition.max.record.locks", ConfigType::kInt, "2000", 1, 10'000, "", true,
     "Maximum number of records of one partition that a queue's workers have at the same time."},
    {"share.record.lock.duration.ms", ConfigType::kInt, "30000", 1'000, kTwelveHoursMs, "", true,
     "How long a worker has a record of a queue unless its lock is renewed, in milliseconds. Then "
     "the attempt has failed."},
    {"share.renew.acknowledge.enable", ConfigType::kBool, "true", 0, 0, "", true,
     "Whether the locks of a queue's records can be renewed."},
    {kQueueBackoffName, ConfigType::kList, "", 0, 0, "", true,
     "How long a record of a queue waits after its first, second and further failed attempts, in "
     "milliseconds. The last value repeats. At most 32 values, each up to 12 hours. Empty: no "
     "delay. A new queue gets 1000,5000,30000,120000."},
    {kQueueSessionName, ConfigType::kInt, "45000", 1'000, 1'800'000, "", true,
     "One of Kafka's clients that sends no heartbeat for this long is removed from its queue, in "
     "milliseconds."},
    {kQueueTimesName, ConfigType::kString, "off", 0, 0, "off|headers", true,
     "With headers, a queue delivers no record before its header catamaran.deliver-at, or after "
     "its header catamaran.expire-at. A new queue gets headers."},
    {kQueueTopicsName, ConfigType::kList, "", 0, 0, "", true,
     "The topics of a queue, for workers that name none. At most 100."},
};

// The value that is set, or else the default.
std::string_view GroupText(const ConfigValues& configs, const char* name) {
  const auto it = configs.find(name);
  if (it != configs.end()) return it->second;
  return (*FindGroupConfigDefinition(name))->default_value;
}

int32_t GroupNumber(const ConfigValues& configs, const char* name) {
  const std::optional<int32_t> number = ParseNumber<int32_t>(GroupText(configs, name));
  return number.has_value() ? *number : GroupNumber({}, name);
}

GroupConfig SessionTimes(const ConfigValues& configs, const char* session, const char* heartbeat) {
  const Duration timeout = std::chrono::milliseconds(GroupNumber(configs, session));
  const Duration interval = std::chrono::milliseconds(GroupNumber(configs, heartbeat));
  return {timeout, std::min(interval, timeout / 3)};
}

absl::Status CheckHeartbeatInterval(const ConfigValues& configs, const char* session,
                                    const char* heartbeat) {
  const int32_t most = GroupNumber(configs, session) / 3;
  const int32_t interval = GroupNumber(configs, heartbeat);
  if (!configs.contains(heartbeat) || interval <= most) return absl::OkStatus();
  return MakeError(Reason::kInvalidConfig,
                   Cat(heartbeat, " is ", interval, ", but can be at most ", most, ", a third of ",
                       session, "."),
                   {{"config", heartbeat}, {"value", Cat(interval)}});
}

std::vector<std::string_view> ListItems(std::string_view list) {
  if (StripSpaces(list).empty()) return {};
  std::vector<std::string_view> items = Split(list, ',');
  for (std::string_view& item : items) item = StripSpaces(item);
  return items;
}

std::optional<std::vector<Duration>> ParseBackoff(std::string_view list) {
  std::vector<Duration> steps;
  for (std::string_view item : ListItems(list)) {
    const int64_t ms = ParseNumber<int64_t>(item).value_or(-1);
    if (ms < 0 || ms > kTwelveHoursMs || steps.size() == kBackoffStepsMax) return std::nullopt;
    steps.push_back(std::chrono::milliseconds(ms));
  }
  return steps;
}

// Removes a number and `unit` from the start of `text`, and returns the number. Seconds can have a
// fraction.
std::optional<double> TakeAmount(std::string_view* text, char unit) {
  const size_t end = text->find_first_not_of(unit == 'S' ? "0123456789." : "0123456789");
  if (end == std::string_view::npos || (*text)[end] != unit) return std::nullopt;
  const std::optional<double> amount = ParseNumber<double>(text->substr(0, end));
  if (amount.has_value()) text->remove_prefix(end + 1);
  return amount;
}

// "by_duration:PnDTnHnMn.nS" in milliseconds. Each part is optional, and letters have any case.
std::optional<int64_t> ParseStartAge(std::string_view value) {
  constexpr std::string_view kPrefix = "by_duration:";
  constexpr double kSecondsMax = 1e11;  // far more than any record's age
  if (!value.starts_with(kPrefix)) return std::nullopt;
  const std::string upper = absl::AsciiStrToUpper(ToAbsl(value.substr(kPrefix.size())));
  if (!upper.starts_with('P') || upper.ends_with('P') || upper.ends_with('T')) return std::nullopt;
  std::string_view rest = std::string_view(upper).substr(1);
  double seconds = 86'400 * TakeAmount(&rest, 'D').value_or(0);
  if (rest.starts_with('T')) {
    rest.remove_prefix(1);
    seconds += 3'600 * TakeAmount(&rest, 'H').value_or(0);
    seconds += 60 * TakeAmount(&rest, 'M').value_or(0);
    seconds += TakeAmount(&rest, 'S').value_or(0);
  }
  if (!rest.empty()) return std::nullopt;
  return std::llround(std::min(seconds, kSecondsMax) * 1'000);
}

// "NAME=A,B", as the filter of JobRules. Returns nullopt if it's invalid.
std::optional<JobRules> ParseFilter(std::string_view text) {
  JobRules rules;
  if (StripSpaces(text).empty()) return rules;
  const size_t equals = text.find('=');
  if (equals == std::string_view::npos || text.size() > kFilterBytesMax) return std::nullopt;
  rules.filter_header = StripSpaces(text.substr(0, equals));
  for (std::string_view value : ListItems(text.substr(equals + 1))) {
    if (value.empty()) return std::nullopt;
    rules.filter_values.emplace_back(value);
  }
  const size_t count = rules.filter_values.size();
  if (rules.filter_header.empty() || count == 0 || count > kFilterValuesMax) return std::nullopt;
  std::sort(rules.filter_values.begin(), rules.filter_values.end());
  return rules;
}

// What is wrong with a value that has the right type. Empty: nothing.
std::string FaultOfQueueSetting(std::string_view name, std::string_view value) {
  if (name == kQueueStartName && value != "earliest" && value != "latest" &&
      !ParseStartAge(value).has_value()) {
    return "use earliest, latest, or by_duration: and an age in ISO 8601, such as "
           "by_duration:PT1H or by_duration:P2DT30M.";
  }
  if (name == kQueueBackoffName && !ParseBackoff(value).has_value()) {
    return Cat("use at most ", kBackoffStepsMax, " whole numbers of milliseconds from 0 to ",
               kTwelveHoursMs, ", separated by commas.");
  }
  if (name == kQueueFilterName && !ParseFilter(value).has_value()) {
    return Cat("use a header's name, '=', and 1 to ", kFilterValuesMax,
               " values separated by commas, such as type=mail,sms. The limit is ", kFilterBytesMax,
               " bytes.");
  }
  if (name == kDeadLetterTopicName && !value.empty()) {
    if (value.starts_with("__")) return "use a topic whose name doesn't start with '__'.";
    return std::string(ValidateTopicName(value, /*internal=*/false).message());
  }
  if (name != kQueueTopicsName) return "";
  const std::vector<std::string_view> topics = ListItems(value);
  if (topics.size() > kQueueTopicsMax) return Cat("use at most ", kQueueTopicsMax, " topics.");
  for (std::string_view topic : topics) {
    const absl::Status valid = ValidateTopicName(topic, /*internal=*/false);
    if (!valid.ok()) return std::string(valid.message());
  }
  return "";
}

}  // namespace

std::span<const ConfigDefinition> GroupConfigDefinitions() { return kGroupDefinitions; }

absl::StatusOr<const ConfigDefinition*> FindGroupConfigDefinition(std::string_view name) {
  for (const ConfigDefinition& definition : kGroupDefinitions) {
    if (definition.name == name) return &definition;
  }
  std::vector<std::string_view> names;
  for (const ConfigDefinition& definition : kGroupDefinitions) names.push_back(definition.name);
  const std::string nearest(NearestName(name, names));
  const std::string shown = Shown(name.substr(0, 100));
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", shown, "' isn't a group setting.", DidYouMean(name, nearest)),
                   {{"config", shown}, {"nearest", nearest}});
}

absl::Status CheckConfiguredGroupId(const std::string& group) {
  if (!group.empty() && group.size() <= kConfiguredGroupIdBytesMax && IsUtf8(group)) {
    return absl::OkStatus();
  }
  return MakeError(
      Reason::kInvalidArgument,
      Cat("The group id isn't valid: use 1 to ", kConfiguredGroupIdBytesMax, " bytes of UTF-8."),
      {{"field", "group_id"}, {"limit", Cat(kConfiguredGroupIdBytesMax)}});
}

absl::Status ValidateGroupConfigs(const ConfigValues& configs) {
  for (const auto& [name, value] : configs) {
    if (name == kDeadLetterAuthorName) continue;
    CATAMARAN_ASSIGN_OR_RETURN(const ConfigDefinition* definition, FindGroupConfigDefinition(name));
    CATAMARAN_RETURN_IF_ERROR(ValidateConfigValue(*definition, value));
    const std::string fault = FaultOfQueueSetting(name, value);
    if (fault.empty()) continue;
    const std::string shown = value.substr(0, 100);
    return MakeError(Reason::kInvalidConfig,
                     Cat("'", shown, "' isn't a valid value for setting '", name, "': ", fault),
                     {{"config", name}, {"value", shown}});
  }
  CATAMARAN_RETURN_IF_ERROR(
      CheckHeartbeatInterval(configs, kSessionTimeoutName, kHeartbeatIntervalName));
  return CheckHeartbeatInterval(configs, kQueueSessionName, kQueueHeartbeatName);
}

GroupConfig EffectiveGroupConfig(const ConfigValues& configs) {
  return SessionTimes(configs, kSessionTimeoutName, kHeartbeatIntervalName);
}

QueueConfig EffectiveQueueConfig(const ConfigValues& configs) {
  const auto text = [&configs](const char* name) { return GroupText(configs, name); };
  const GroupConfig session = SessionTimes(configs, kQueueSessionName, kQueueHeartbeatName);
  QueueConfig config;
  config.lock_duration =
      std::chrono::milliseconds(GroupNumber(configs, "share.record.lock.duration.ms"));
  config.attempts_max = GroupNumber(configs, "share.delivery.count.limit");
  config.locks_max = GroupNumber(configs, "share.partition.max.record.locks");
  config.read_committed = text("share.isolation.level") == "read_committed";
  config.can_renew = text("share.renew.acknowledge.enable") == "true";
  config.starts_at_earliest = text(kQueueStartName) == "earliest";
  config.starts_at_age_ms = ParseStartAge(text(kQueueStartName));
  config.session_timeout = session.session_timeout;
  config.heartbeat_interval = session.heartbeat_interval;
  config.dead_letter_topic = text(kDeadLetterTopicName);
  config.copies_dead_records = text("errors.deadletterqueue.copy.record.enable") == "true";
  config.backoff = ParseBackoff(text(kQueueBackoffName)).value_or(std::vector<Duration>());
  config.orders_by_key = text("share.ordering") == "key";
  for (std::string_view topic : ListItems(text(kQueueTopicsName))) {
    if (std::find(config.topics.begin(), config.topics.end(), topic) == config.topics.end()) {
      config.topics.emplace_back(topic);
    }
  }
  config.jobs = ParseFilter(text(kQueueFilterName)).value_or(JobRules());
  config.jobs.obeys_headers = text(kQueueTimesName) == "headers";
  config.jobs.delay_ms = ParseNumber<int64_t>(text(kQueueDelayName)).value_or(0);
  config.jobs.expiry_ms = ParseNumber<int64_t>(text(kQueueExpiryName)).value_or(0);
  config.keeps_dead_records = text(kDeadRecordsName) == "keep";
  return config;
}

ConfigValues DefaultsOfNewQueue(int32_t feature_level) {
  ConfigValues values = {{kQueueStartName, "earliest"},
                         {"share.isolation.level", "read_committed"},
                         {kQueueBackoffName, "1000,5000,30000,120000"},
                         {kQueueTimesName, "headers"}};
  if (feature_level >= kFeatureLevelOfSafeDefaults) values[kDeadRecordsName] = "keep";
  return values;
}

}  // namespace catamaran::metadata
