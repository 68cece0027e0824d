// catamaran config ...
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "client/cli/command/commands.h"
#include "client/cli/command/session.h"
#include "client/cli/command/setting_notes.h"
#include "client/cli/report/config_report.h"

namespace catamaran::cli {
namespace {

using client::Admin;
using client::ConfigDescription;

absl::StatusOr<ConfigDescription> OfTopic(absl::StatusOr<client::TopicDescription> topic) {
  if (!topic.ok()) return topic.status();
  return ConfigDescription{std::move(topic->configs), topic->version};
}

absl::StatusOr<ConfigDescription> Describe(Admin* admin, const ConfigScope& scope) {
  if (!scope.topic.empty()) return OfTopic(admin->DescribeTopic(scope.topic));
  if (!scope.group.empty()) return admin->DescribeGroupConfig(scope.group);
  if (scope.broker != kNoBroker) return admin->DescribeBrokerConfig(scope.broker);
  return admin->DescribeClusterConfig();
}

absl::StatusOr<ConfigDescription> Alter(Admin* admin, const ConfigSet& command, Console* console) {
  const ConfigScope& scope = command.scope;
  if (!scope.topic.empty()) {
    auto topic = admin->AlterTopicConfig(scope.topic, command.change, command.dry_run);
    if (topic.ok()) WarnOfSettings(admin, *topic, console);
    return OfTopic(std::move(topic));
  }
  absl::StatusOr<ConfigDescription> config =
      !scope.group.empty() ? admin->AlterGroupConfig(scope.group, command.change, command.dry_run)
      : scope.broker != kNoBroker
          ? admin->AlterBrokerConfig(scope.broker, command.change, command.dry_run)
          : admin->AlterClusterConfig(command.change, command.dry_run);
  if (!config.ok()) return config;
  WarnOfNotes(config->settings, "", console);
  if (command.change.set.contains("topic.durability")) {
    console->Warn("topic.durability applies only to topics that are created from now on.");
  }
  if (command.change.set.contains("topic.min.insync.replicas")) {
    console->Warn(
        "Topics from before version 0.3.0 can have min.insync.replicas=2 as their own value, which "
        "comes first.");
  }
  if (absl::c_linear_search(command.change.remove, "topic.min.insync.replicas")) {
    console->Note("Without a value of their own, topics with three or more replicas now use 2.");
  }
  return config;
}

}  // namespace

absl::StatusOr<ExitCode> Run(const GlobalOptions& global, const ConfigList& command,
                             Console* console) {
  CATAMARAN_ASSIGN_OR_RETURN(std::unique_ptr<Admin> admin, OpenAdmin(global));
  CATAMARAN_ASSIGN_OR_RETURN(const ConfigDescription config, Describe(admin.get(), command.scope));
  console->Show(ConfigListReport(command.scope, config));
  WarnOfNotes(config.settings, "", console);
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> Run(const GlobalOptions& global, const ConfigGet& command,
                             Console* console) {
  CATAMARAN_ASSIGN_OR_RETURN(std::unique_ptr<Admin> admin, OpenAdmin(global));
  CATAMARAN_ASSIGN_OR_RETURN(ConfigDescription config, Describe(admin.get(), command.scope));
  CATAMARAN_ASSIGN_OR_RETURN(const Report report, ConfigGetReport(command, config));
  console->Show(report);
  std::erase_if(config.settings, [&names = command.names](const client::ConfigValue& setting) {
    return std::find(names.begin(), names.end(), setting.name) == names.end();
  });
  WarnOfNotes(config.settings, "", console);
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> Run(const GlobalOptions& global, const ConfigSet& command,
                             Console* console) {
  CATAMARAN_ASSIGN_OR_RETURN(std::unique_ptr<Admin> admin, OpenAdmin(global));
  CATAMARAN_ASSIGN_OR_RETURN(const ConfigDescription config, Alter(admin.get(), command, console));
  console->Show(ConfigSetReport(command, config));
  for (const std::string& doubt : DoubtsOfSettings(command.change.set)) console->Warn(doubt);
  return ExitCode::kOk;
}

}  // namespace catamaran::cli
