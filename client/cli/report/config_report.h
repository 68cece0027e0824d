// Formats settings for the output. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/admin.h"
#include "client/cli/report/report.h"

namespace catamaran::cli {

// Selects the settings of a broker, a topic or a group, or of the cluster if none is set.
struct ConfigScope {
  BrokerId broker = kNoBroker;
  std::string topic;
  std::string group = {};
};

struct SettingsQuery {
  ConfigScope scope;
  std::vector<std::string> names;
};

struct SettingsChange {
  ConfigScope scope;
  client::ConfigChange change;
  bool dry_run = false;
};

// The source of a value: "default", "cluster", ...
std::string_view OriginName(client::ConfigOrigin origin);
// Whether a table of these settings needs the column WITH-UNIT.
bool HasUnits(const std::vector<client::ConfigValue>& settings);
// "cluster", "broker/2", "topic/cars": as on the command line.
std::string ScopeName(const ConfigScope& scope);

// One warning for each new value that probably doesn't do what was meant, such as milliseconds
// that look like seconds or days. `effective` has all settings after the change, if they are known.
std::vector<std::string> DoubtsOfSettings(const std::map<std::string, std::string>& settings,
                                          const std::vector<client::ConfigValue>& effective = {});

Report ConfigListReport(const ConfigScope& scope, const client::ConfigDescription& config);
// The settings with these names. For a single one, people get only the value. kInvalidConfig: an
// unknown name. The message suggests the nearest one.
absl::StatusOr<Report> ConfigGetReport(const SettingsQuery& command,
                                       const client::ConfigDescription& config);
Report ConfigSetReport(const SettingsChange& command, const client::ConfigDescription& config);

}  // namespace catamaran::cli
