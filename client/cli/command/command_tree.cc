#include "client/cli/command/command_tree.h"

namespace catamaran::cli {
namespace {

constexpr Duration kTimeoutMin = std::chrono::milliseconds(100);
constexpr Duration kTimeoutMax = std::chrono::minutes(5);

constexpr char kAfterBracket = '\0';  // no argument of a program has it
constexpr char kEqualsInName = '\x7f';

std::optional<Duration> ParseTimeout(std::string_view text) {
  std::optional<Duration> timeout = ParseDuration(text);
  bool fits = timeout.has_value() && *timeout >= kTimeoutMin && *timeout <= kTimeoutMax;
  return fits ? timeout : std::nullopt;
}

void DefineGlobal(Flags flags, GlobalOptions* global) {
  constexpr const char* kTimeout = "timeout: use a duration from 100ms to 5m, such as 30s";
  flags.Help("Manage a Catamaran cluster, and write and read its records.",
             "  catamaran topic create cars --partitions 3\n"
             "  echo 'hello' | catamaran produce cars\n"
             "  catamaran consume cars --offset start:end");
  flags
      .Parsed("-b,--brokers", "HOST:PORT,...", &global->brokers, ParseBrokers,
              Cat("Brokers for the first connection. The client finds the others automatically. "
                  "Default: ",
                  kDefaultBroker),
              kBrokersExpected)
      .Environment("CATAMARAN_BROKERS");
  flags
      .Choice("-o,--output", &global->output,
              {{"table", OutputFormat::kTable},
               {"wide", OutputFormat::kWide},
               {"json", OutputFormat::kJson},
               {"yaml", OutputFormat::kYaml},
               {"name", OutputFormat::kName}},
              "Format of results and errors. Default: table")
      .Environment("CATAMARAN_OUTPUT");
  flags
      .Parsed("--timeout", "DURATION", &global->timeout, ParseTimeout,
              "Time limit for one request, or for storing one record. Default: 30s", kTimeout)
      .Environment("CATAMARAN_TIMEOUT");
  flags
      .Parsed("--connect-timeout", "DURATION", &global->connect_timeout, ParseTimeout,
              "Time limit for connecting to a broker. Default: 3s", kTimeout)
      .Environment("CATAMARAN_CONNECT_TIMEOUT");
  flags.Switch("-q,--quiet", &global->quiet, "Don't print hints and progress to standard error")
      .Environment("CATAMARAN_QUIET");
  flags.Switch("--no-color", &global->no_colour, "Don't use colors. NO_COLOR does the same")
      .Environment("CATAMARAN_NO_COLOR");
  // ChooseContext reads the variables of these, since it must tell them from flags.
  const auto define = [&](const ContextKey& key) {
    flags.Key(key, &global->typed, Cat(key.about, " [", key.variable, "]"));
  };
  define({"context", "NAME", "CATAMARAN_CONTEXT", "Use this context instead of the current one"});
  define({"config", "FILE", "CATAMARAN_CLIENT_CONFIG",
          "File of the contexts. Default: ~/.config/catamaran/client.toml"});
  for (const ContextKey& key : kContextKeys) {
    if (std::string_view(key.name) != "brokers") define(key);
  }
}

}  // namespace

CommandTree::CommandTree(const std::vector<CommandEntry>& entries, TimestampMs now) {
  app.formatter(std::make_shared<HelpFormatter>());
  app.set_help_flag("-h,--help", "Print this help");
  app.require_subcommand(1);
  app.fallthrough();
  DefineGlobal(Flags(&app, &offers, now), &global);
  for (const CommandEntry& entry : entries) {
    const std::vector<std::string> path = Split(entry.path, ' ');
    CLI::App* parent = path.size() == 1 ? &app : app.get_subcommand(path.front());
    CLI::App* command = parent->add_subcommand(path.back());
    Flags flags(command, &offers, now);
    if (entry.make == nullptr) {
      flags.Help(entry.about, entry.examples);
      command->require_subcommand(1);
    } else {
      (commands[command] = entry.make())->Define(flags);
    }
  }
}

std::string DisguisedValue(std::string word) {
  if (word.ends_with(']')) word.push_back(kAfterBracket);
  return word;
}

std::string DisguisedName(std::string name) {
  std::replace(name.begin(), name.end(), '=', kEqualsInName);
  return name;
}

std::string WithPlainValues(std::string text) {
  std::erase(text, kAfterBracket);
  return text;
}

std::string WithPlainNames(std::string text) {
  std::replace(text.begin(), text.end(), kEqualsInName, '=');
  return text;
}

std::string PathOf(const CLI::App* app) {
  const CLI::App* parent = app->get_parent();
  return parent == nullptr ? app->get_name() : Cat(PathOf(parent), " ", app->get_name());
}

std::vector<const CLI::Option*> OwnOptionsOf(const CLI::App* app) {
  std::vector<const CLI::Option*> options = app->get_options();
  if (const CLI::App* const parent = app->get_parent()) {
    for (const CLI::Option* inherited : parent->get_options()) std::erase(options, inherited);
  }
  return options;
}

std::vector<const CLI::App*> CommandsOf(const CLI::App* app) {
  return app->get_subcommands(/*filter=*/nullptr);
}

}  // namespace catamaran::cli
