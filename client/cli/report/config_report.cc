#include "client/cli/report/config_report.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "client/cli/report/setting_units.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using client::ConfigValue;

// A value is unknown if it's in the configuration of a broker that couldn't be reached.
std::string ShownValue(const ConfigValue& setting) {
  return setting.origin == client::ConfigOrigin::kUnknown ? "?" : setting.value;
}

Report SettingsReport(const ConfigScope& scope, const std::vector<ConfigValue>& settings,
                      int64_t version) {
  const bool explained = std::any_of(settings.begin(), settings.end(),
                                     [](const auto& each) { return !each.description.empty(); });
  const bool has_units = HasUnits(settings);
  Report report = Tabulate(settings, [&](const ConfigValue& setting) {
    return Row{Column("SETTING", "name", setting.name),
               Column("VALUE", ShownValue(setting)),
               Field("value", setting.value).If(setting.origin != client::ConfigOrigin::kUnknown),
               Column("FROM", "origin", OriginName(setting.origin)),
               Column("MEANING", setting.description).Wide().If(explained),
               Field("description", setting.description).If(!setting.description.empty()),
               Field("note", setting.note).If(!setting.note.empty()),
               Column("WITH-UNIT", WithUnit(setting.name, setting.value)).If(has_units)};
  });
  report.document =
      Members({{"scope", ScopeName(scope)}, {"settings", report.document}, {"version", version}});
  return report;
}

absl::Status UnknownSetting(const ConfigScope& scope, const std::string& name,
                            const client::ConfigDescription& config) {
  std::vector<std::string> names;
  for (const ConfigValue& setting : config.settings) names.push_back(setting.name);
  const std::optional<std::string> nearest = Nearest(name, names);
  return MakeError(Reason::kInvalidConfig,
                   Cat("\"", Printable(name), "\" isn't a setting of ", ScopeName(scope), ".",
                       nearest.has_value() ? Cat(" Did you mean ", *nearest, "?") : "",
                       " 'catamaran config list ", ScopeName(scope), "' lists the valid ones."),
                   {{"config", name}});
}

std::string_view OriginText(client::ConfigOrigin origin) {
  switch (origin) {
    case client::ConfigOrigin::kDefault:
      return "the default";
    case client::ConfigOrigin::kCluster:
      return "set for the cluster";
    case client::ConfigOrigin::kBroker:
      return "from the broker's configuration";
    case client::ConfigOrigin::kTopic:
      return "set on the topic";
    case client::ConfigOrigin::kBrokerOverride:
      return "set on the broker";
    case client::ConfigOrigin::kGroup:
      return "set on the group";
    case client::ConfigOrigin::kUnknown:
      break;
  }
  return "unknown";
}

std::string ChangeSentence(const ConfigValue& setting, bool dry_run) {
  const std::string_view is = dry_run ? " would be " : " is now ";
  if (setting.origin == client::ConfigOrigin::kUnknown) {
    return Cat(setting.name, is, "reset to the value that the broker was started with.\n");
  }
  const std::string value = setting.value.empty() ? "empty" : Printable(setting.value);
  return Cat(setting.name, is, value, " (", OriginText(setting.origin), ").\n");
}

constexpr int64_t kSettingMsPerSecond = 1'000;

std::string DoubtOfSeconds(const std::string& name, int64_t ms) {
  constexpr int64_t kSecondsPerHour = 3'600;
  // A multiple of an hour if read as seconds, but not of a second if read as milliseconds.
  const bool like_seconds = ms > 0 && ms % kSecondsPerHour == 0 && ms % kSettingMsPerSecond != 0;
  if (!name.ends_with(".ms") || !like_seconds) return "";
  return Cat(name, "=", ms, " is ", FormatDuration(std::chrono::milliseconds(ms)),
             ". If you meant ", Plural(ms / kSecondsPerHour, "hour"), ", use ", name, "=",
             ms * kSettingMsPerSecond, ".");
}

// `prefix` is "topic." for a default of the cluster. `all` has the other settings, too.
std::string DoubtOfRetention(const std::string& prefix, const std::string& name, int64_t number,
                             const std::map<std::string, std::string>& all) {
  const bool is_age = name == prefix + "retention.ms";
  const bool is_size = name == prefix + "retention.bytes";
  if ((is_age || is_size) && number == 0)
    return Cat(name, "=0 deletes records as soon as possible. For no limit, use ", name, "=-1.");
  if ((is_age || name == "trash.retention.ms") && number > 0 && number < kSettingMsPerSecond) {
    return Cat(name, "=", number, " is ", Plural(number, "millisecond"), ". If you meant ",
               Plural(number, "day"), ", use ", name, "=", number, "d.");
  }
  const auto segment = all.find(prefix + "segment.bytes");
  if (!is_size || number < 0 || segment == all.end() || ParseInt64(segment->second) <= number)
    return "";
  return Cat(name, "=", WithUnit(name, Cat(number)), " is below ", segment->first, "=",
             WithUnit(segment->first, segment->second),
             ". Only whole segments are deleted, so a partition can grow by a segment beyond its "
             "limit. Lower ",
             segment->first, ", too.");
}

}  // namespace

std::string_view OriginName(client::ConfigOrigin origin) {
  switch (origin) {
    case client::ConfigOrigin::kUnknown:
      return "unknown";
    case client::ConfigOrigin::kDefault:
      return "default";
    case client::ConfigOrigin::kCluster:
      return "cluster";
    case client::ConfigOrigin::kBroker:
      return "broker";
    case client::ConfigOrigin::kTopic:
      return "topic";
    case client::ConfigOrigin::kBrokerOverride:
      return "broker_override";
    case client::ConfigOrigin::kGroup:
      return "group";
  }
  return "unknown";
}

bool HasUnits(const std::vector<ConfigValue>& settings) {
  return std::any_of(settings.begin(), settings.end(), [](const ConfigValue& setting) {
    return !WithUnit(setting.name, setting.value).empty();
  });
}

std::string ScopeName(const ConfigScope& scope) {
  if (!scope.topic.empty()) return Cat("topic/", scope.topic);
  if (!scope.group.empty()) return Cat("group/", Printable(scope.group));
  if (scope.broker == kNoBroker) return "cluster";
  return Cat("broker/", scope.broker.value());
}

std::vector<std::string> DoubtsOfSettings(const std::map<std::string, std::string>& settings,
                                          const std::vector<ConfigValue>& effective) {
  std::map<std::string, std::string> all = settings;
  for (const ConfigValue& setting : effective) all.emplace(setting.name, setting.value);
  std::vector<std::string> doubts;
  for (const auto& [name, value] : settings) {
    const std::optional<int64_t> number = ParseInt64(value);
    if (!number.has_value()) continue;
    std::string doubt = DoubtOfSeconds(name, *number);
    if (doubt.empty())
      doubt = DoubtOfRetention(name.starts_with("topic.") ? "topic." : "", name, *number, all);
    if (!doubt.empty()) doubts.push_back(std::move(doubt));
  }
  return doubts;
}

Report ConfigListReport(const ConfigScope& scope, const client::ConfigDescription& config) {
  return SettingsReport(scope, config.settings, config.version);
}

absl::StatusOr<Report> ConfigGetReport(const SettingsQuery& command,
                                       const client::ConfigDescription& config) {
  std::vector<ConfigValue> found;
  for (const std::string& name : command.names) {
    const auto it = std::find_if(config.settings.begin(), config.settings.end(),
                                 [&](const ConfigValue& each) { return each.name == name; });
    if (it == config.settings.end()) return UnknownSetting(command.scope, name, config);
    found.push_back(*it);
  }
  Report report = SettingsReport(command.scope, found, config.version);
  if (found.size() == 1) report.table = Printable(ShownValue(found[0])) + "\n";
  return report;
}

Report ConfigSetReport(const SettingsChange& command, const client::ConfigDescription& config) {
  std::vector<ConfigValue> changed;
  std::string sentences;
  for (const ConfigValue& setting : config.settings) {
    const client::ConfigChange& change = command.change;
    if (!change.set.contains(setting.name) && !IsIn(change.remove, setting.name)) continue;
    changed.push_back(setting);
    sentences += ChangeSentence(setting, command.dry_run);
  }
  Report report = SettingsReport(command.scope, changed, config.version);
  report.table = report.wide = sentences;
  report.next =
      command.dry_run ? kRepeatForReal : Cat("catamaran config list ", ScopeName(command.scope));
  return report;
}

}  // namespace catamaran::cli
