// The branch about settings.
#include "base/error.h"
#include "client/cli/command/command_tree.h"

namespace catamaran::cli {
namespace {

constexpr const char* kScopeExpected =
    "scope: use cluster, broker/ID, topic/NAME or group/NAME, such as broker/2";

std::optional<ConfigScope> ParseScope(std::string_view word) {
  constexpr std::string_view kBroker = "broker/";
  constexpr std::string_view kTopic = "topic/";
  constexpr std::string_view kGroup = "group/";
  ConfigScope scope;
  if (word == "cluster") return scope;
  if (word.starts_with(kBroker)) {
    const std::optional<int64_t> id = ParseInt64(word.substr(kBroker.size()));
    if (!id.has_value() || *id < 0 || *id > INT32_MAX) return std::nullopt;
    scope.broker = BrokerId(static_cast<int32_t>(*id));
    return scope;
  }
  if (word.starts_with(kGroup) && word.size() > kGroup.size()) {
    scope.group = std::string(word.substr(kGroup.size()));
    return scope;
  }
  if (!word.starts_with(kTopic) || word.size() == kTopic.size()) return std::nullopt;
  scope.topic = std::string(word.substr(kTopic.size()));
  return scope;
}

}  // namespace

void CommandTree::AddScope(CLI::App* app, ConfigScope* scope) {
  CLI::Option* option =
      AddParsed(app, "SCOPE", scope, ParseScope, "", kScopeExpected,
                "What the settings belong to: cluster, broker/ID, topic/NAME or group/NAME");
  choices_[option] = {"cluster", "broker/", "topic/", "group/"};
  option->required();
}

void CommandTree::AddConfigs() {
  CLI::App* config = app_.add_subcommand("config", "Show and change settings without a restart");
  config->require_subcommand(1);
  config->footer(
      "  catamaran config list cluster\n"
      "  catamaran config set cluster topic.retention.ms=86400000\n"
      "  catamaran config set broker/2 log.level=debug");

  auto list = std::make_shared<ConfigList>();
  CLI::App* app = AddCommand(
      config, "list",
      "List all settings that can be changed at run time, and where each value comes from",
      "  catamaran config list cluster -o wide\n  catamaran config list broker/2",
      [list]() -> absl::StatusOr<Command> { return Command(*list); });
  AddScope(app, &list->scope);

  auto get = std::make_shared<ConfigGet>();
  app = AddCommand(config, "get", "Print settings. For a single setting, print only its value",
                   "  catamaran config get broker/2 log.level\n"
                   "  catamaran config get topic/cars retention.ms retention.bytes",
                   [get]() -> absl::StatusOr<Command> { return Command(*get); });
  AddScope(app, &get->scope);
  app->add_option("NAME", get->names, "Names of settings")->required()->type_name("");

  auto set = std::make_shared<ConfigSet>();
  auto words = std::make_shared<std::vector<std::string>>();
  app = AddCommand(
      config, "set",
      "Change settings. They take effect immediately and survive restarts. If one value is "
      "invalid, nothing changes",
      "  catamaran config set cluster topic.retention.ms=86400000 limits.partitions=50000\n"
      "  catamaran config set group/billing consumer.session.timeout.ms=20000\n"
      "  catamaran config set topic/cars retention.ms=3600000 --dry-run",
      [set, words]() -> absl::StatusOr<Command> {
        CATAMARAN_ASSIGN_OR_RETURN(set->change.set, ParseConfigs(*words));
        return Command(*set);
      });
  AddScope(app, &set->scope);
  app->add_option("NAME=VALUE", *words, "Settings with their new values")
      ->required()
      ->type_name("");
  AddExpectedVersion(app, &set->change.expected_version);
  AddDryRun(app, &set->dry_run);

  auto unset = std::make_shared<ConfigSet>();
  app = AddCommand(config, "unset",
                   "Reset settings. A topic or broker then uses the cluster's value, and the "
                   "cluster uses the value in the brokers' configuration",
                   "  catamaran config unset broker/2 log.level",
                   [unset]() -> absl::StatusOr<Command> { return Command(*unset); });
  AddScope(app, &unset->scope);
  app->add_option("NAME", unset->change.remove, "Names of settings")->required()->type_name("");
  AddExpectedVersion(app, &unset->change.expected_version);
  AddDryRun(app, &unset->dry_run);
}

void CommandTree::AddExpectedVersion(CLI::App* app, std::optional<int64_t>* version) {
  app->add_option(
         "--expected-version", *version,
         "Change the settings only if they still have this version (see config list -o json)")
      ->type_name("N");
}

}  // namespace catamaran::cli
