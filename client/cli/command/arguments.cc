#include "client/cli/command/arguments.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "client/cli/command/command_tree.h"

namespace catamaran::cli {
namespace {

const CLI::App* DeepestParsed(const CLI::App& root) {
  const CLI::App* app = &root;
  while (!app->get_subcommands().empty()) app = app->get_subcommands().back();
  return app;
}

bool IsFlagWord(const std::string& word) { return word.size() > 1 && word[0] == '-'; }

// Every "--flag" and "-f" that can follow `app`'s name.
std::vector<std::string> FlagsOf(const CLI::App* app) {
  std::vector<std::string> flags;
  for (; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : OwnOptionsOf(app)) {
      for (const std::string& name : option->get_lnames()) flags.push_back("--" + name);
      for (const std::string& name : option->get_snames()) flags.push_back("-" + name);
    }
  }
  return flags;
}

std::vector<std::string> CommandNamesOf(const CLI::App* app) {
  std::vector<std::string> names;
  for (const CLI::App* command : CommandsOf(app)) {
    names.push_back(command->get_name());
  }
  return names;
}

// The commands called `word` anywhere below `app`.
void FindPaths(const CLI::App* app, const std::string& word, std::vector<std::string>* paths) {
  for (const CLI::App* command : CommandsOf(app)) {
    if (command->get_name() == word) return paths->push_back(PathOf(command));
  }
  for (const CLI::App* command : CommandsOf(app)) FindPaths(command, word, paths);
}

std::string AdviceOnCommand(const CLI::App& root, const CLI::App* app, const std::string& word) {
  const std::vector<std::string> names = CommandNamesOf(app);
  std::vector<std::string> meant;
  FindPaths(&root, word, &meant);
  // A command of another group is about something else: "group create" isn't "topic create".
  if (app != &root && !IsIn(CommandNamesOf(&root), word)) meant.clear();
  for (const std::string& name : names) {
    if (meant.empty() && word.starts_with(name + "-")) meant = {name};
  }
  if (const auto nearest = Nearest(word, names); nearest.has_value() && meant.size() < 2) {
    if (meant.empty() || IsIn(names, meant[0])) meant = {*nearest};
  }
  if (meant.empty()) return Cat(" Use one of: ", Join(names, ", "), ".");
  return Cat(" Did you mean ", Join(meant, " or "), "?");
}

// Mostly for what users of Kafka's tools try first.
std::string AdviceOnFlag(const CLI::App* app, const std::string& word) {
  constexpr std::pair<std::string_view, std::string_view> kCounterparts[] = {
      {"--from-beginning", "--offset start"},
      {"--bootstrap-server", "--brokers"},
      {"--max-messages", "--num"},
      {"--command-config", "--config"},
      {"--password", "--password-file"},
      {"--token", "--token-file"},
      {"--add-config", "--set"},
      {"--delete-config", "--unset"}};
  const std::string flag = word.substr(0, word.find('='));
  const std::string name = flag.substr(std::min(flag.size(), flag.find_first_not_of('-')));
  const std::vector<std::string> flags = FlagsOf(app);
  for (const auto& [theirs, ours] : kCounterparts) {
    if (flag == theirs && IsIn(flags, Split(ours, ' ')[0])) return Cat(" Use ", ours, ".");
  }
  if (flag == "--execute") {
    return Cat(" Leave it out: commands make their change at once.",
               IsIn<std::string>(flags, "--dry-run") ? " --dry-run only shows it." : "",
               IsIn<std::string>(flags, "--yes") ? " --yes skips the question." : "");
  }
  if (IsIn(CommandNamesOf(app), name)) return Cat(" Use ", PathOf(app), " ", name, ".");
  for (const CLI::Option* option : app->get_options()) {
    const std::string argument = option->get_positional() ? option->get_name(true) : "";
    if (argument.empty() || CLI::detail::to_lower(argument) != name) continue;
    return Cat(" Pass the ", name, " without a flag: ", PathOf(app), " ", argument, ".");
  }
  const std::optional<std::string> nearest = Nearest(flag, flags);
  return nearest.has_value() ? Cat(" Did you mean ", *nearest, "?") : "";
}

// Explains the error, in better words where CLI11's don't help the user.
std::string ExplainParseError(const CLI::App& root, const CLI::ParseError& error) {
  const CLI::App* app = DeepestParsed(root);
  std::vector<std::string> unknown = root.remaining(true);
  for (std::string& word : unknown) word = WithPlainValues(std::move(word));
  const std::vector<std::string> commands = CommandNamesOf(app);
  // The flags of an unknown command can't be known either.
  if (!unknown.empty() && !commands.empty() && !IsFlagWord(unknown[0])) {
    return Cat("Unknown command \"", PathOf(app), " ", Printable(unknown[0]), "\".",
               AdviceOnCommand(root, app, unknown[0]));
  }
  for (const std::string& word : unknown) {
    if (!IsFlagWord(word)) continue;
    const bool has_secret = word.starts_with("--password=") || word.starts_with("--token=");
    return Cat("Unknown flag ", Printable(has_secret ? word.substr(0, word.find('=')) : word), ".",
               AdviceOnFlag(app, word));
  }
  if (!unknown.empty()) return Cat("Unexpected argument \"", Printable(unknown[0]), "\".");
  if (!commands.empty()) {
    return Cat(PathOf(app), " needs a command. Use one of: ", Join(commands, ", "), ".");
  }
  const std::string what = WithPlainNames(error.what());
  // CLI11's versions differ in their capitals.
  const size_t repeated = absl::AsciiStrToLower(what).find(": at most 1 required");
  if (repeated != what.npos) {
    return Cat("Pass ", what.substr(0, repeated), " only once.");
  }
  return !what.empty() && what.back() == '.' ? what : what + ".";
}

std::optional<OutputFormat> FormatFromName(std::string_view name) {
  if (name == "json") return OutputFormat::kJson;
  if (name == "yaml") return OutputFormat::kYaml;
  return std::nullopt;
}

// The requested output format of a command line that might be invalid elsewhere.
OutputFormat GuessFormat(const std::vector<std::string>& words) {
  for (size_t i = 0; i < words.size(); ++i) {
    std::string_view word = words[i];
    std::optional<OutputFormat> format;
    if ((word == "-o" || word == "--output") && i + 1 < words.size()) {
      format = FormatFromName(words[i + 1]);
    } else if (word.substr(0, 9) == "--output=") {
      format = FormatFromName(word.substr(9));
    } else if (word.substr(0, 2) == "-o") {
      format = FormatFromName(word.substr(2));
    }
    if (format.has_value()) return *format;
  }
  const char* environment = std::getenv("CATAMARAN_OUTPUT");
  std::string_view name = environment != nullptr ? environment : "";
  return FormatFromName(name).value_or(OutputFormat::kTable);
}

EarlyExit UsageError(const CLI::App& root, const std::vector<std::string>& words,
                     const absl::Status& why) {
  std::string hint = Cat(PathOf(DeepestParsed(root)), " --help shows the usage.");
  absl::Status status =
      MakeFailure(absl::StatusCode::kInvalidArgument, "USAGE", FromAbsl(why.message()), hint);
  return {ExitCode::kUsage, "", RenderFailure(status, GuessFormat(words), false)};
}

const CLI::App* FindCommand(const CLI::App* app, const std::string& name) {
  for (const CLI::App* command : CommandsOf(app)) {
    if (command->get_name() == name) return command;
  }
  return nullptr;
}

const CLI::Option* FindOption(const CLI::App* app, const std::string& word) {
  std::string name = word.substr(0, word.find('='));
  for (; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : app->get_options()) {
      if (!option->get_positional() && option->check_name(name)) return option;
    }
  }
  return nullptr;
}

bool TakesValue(const CLI::Option* option) { return option->get_items_expected_max() > 0; }

// An empty value usually comes from an unset variable in a script, and "no topic" could mean all
// topics. So only options for which an empty value has a meaning accept it.
bool MayBeEmpty(const CLI::Option* option) {
  constexpr const char* kNames[] = {"value", "key", "format", "delimiter", "key-separator"};
  return std::any_of(std::begin(kNames), std::end(kNames),
                     [option](const char* name) { return option->check_lname(name); });
}

// `words` start with "--exec", "--exec=COMMAND", "--exec --" or "--".
absl::Status PrepareExec(std::vector<std::string> words, std::vector<std::string>* prepared) {
  if (words[0].starts_with("--exec=")) {
    words[0].erase(0, words[0].find('=') + 1);
  } else {
    const bool both = words.size() > 1 && words[0] == "--exec" && words[1] == "--";
    words.erase(words.begin(), words.begin() + (both ? 2 : 1));
  }
  if (words.empty() || words[0].empty()) {
    return absl::InvalidArgumentError("The command to run is missing. Pass it after --exec.");
  }
  for (const std::string& word : words) prepared->push_back(Cat("--exec=", kExecWordPrefix, word));
  return absl::OkStatus();
}

// Prepares the words for CLI11: for "--flag=" without a value, it would use the next word.
absl::StatusOr<std::vector<std::string>> Prepare(const CLI::App& root,
                                                 const std::vector<std::string>& words) {
  std::vector<std::string> prepared;
  const CLI::App* app = &root;
  const CLI::Option* pending = nullptr;
  bool has_argument = false;
  const auto add_value = [&](const CLI::Option* option, const std::string& value) {
    prepared.push_back(value);
    if (!value.empty() || MayBeEmpty(option)) return absl::OkStatus();
    return absl::InvalidArgumentError(
        Cat("--", option->get_lnames().front(),
            " has an empty value. Pass a value, or leave the flag out."));
  };
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (const CLI::Option* option = std::exchange(pending, nullptr); option != nullptr) {
      CATAMARAN_RETURN_IF_ERROR(add_value(option, word));
      continue;
    }
    const auto rest = words.begin() + static_cast<std::ptrdiff_t>(i);
    const bool is_exec = word == "--exec" || word.starts_with("--exec=");
    if ((is_exec || (word == "--" && has_argument)) && FindOption(app, "--exec") != nullptr) {
      CATAMARAN_RETURN_IF_ERROR(PrepareExec({rest, words.end()}, &prepared));
      break;
    }
    if (word == "--") {
      prepared.insert(prepared.end(), rest, words.end());
      break;
    }
    const bool is_long = word.starts_with("--");
    const CLI::Option* option = IsFlagWord(word) ? FindOption(app, word) : nullptr;
    const size_t equals = is_long ? word.find('=') : word.npos;
    if (option != nullptr && TakesValue(option) && equals == word.size() - 1) {
      prepared.push_back(word.substr(0, equals));
      CATAMARAN_RETURN_IF_ERROR(add_value(option, ""));
      continue;
    }
    const bool separate = equals == word.npos && (is_long || word.size() == 2);
    if (option != nullptr && TakesValue(option) && separate) pending = option;
    const CLI::App* next = IsFlagWord(word) ? nullptr : FindCommand(app, word);
    if (next != nullptr) app = next;
    has_argument |= next == nullptr && !IsFlagWord(word);
    prepared.push_back(word);
  }
  return prepared;
}

// Current versions of CLI11 ignore a variable with an invalid value. This throws its error.
void CheckIgnoredVariables(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    const std::string& variable = option->get_envname();
    const char* const value = variable.empty() ? nullptr : std::getenv(variable.c_str());
    if (option->count() > 0 || value == nullptr || *value == '\0') continue;
    option->add_result(std::string(value))->run_callback();
  }
}

// Runs the parser. Absent: a command was selected.
std::optional<EarlyExit> RunParser(CLI::App& app, const std::vector<std::string>& words) {
  absl::StatusOr<std::vector<std::string>> prepared = Prepare(app, words);
  if (!prepared.ok()) return UsageError(app, words, prepared.status());
  for (std::string& word : *prepared) word = DisguisedValue(std::move(word));
  std::reverse(prepared->begin(), prepared->end());  // CLI11 expects them in this order
  try {
    app.parse(*std::move(prepared));
    CheckIgnoredVariables(app);
  } catch (const CLI::CallForHelp&) {
    const CLI::App* command = DeepestParsed(app);
    return EarlyExit{ExitCode::kOk, command->help(), ""};
  } catch (const CLI::ParseError& error) {
    std::string why = ExplainParseError(app, error);
    return UsageError(app, words, absl::InvalidArgumentError(why));
  }
  return std::nullopt;
}

// The position of the last word in the tree.
struct Cursor {
  const CLI::App* app;
  const CLI::Option* pending = nullptr;  // a flag whose value is the last word
  size_t arguments = 0;                  // positional words so far
};

Cursor WalkTo(const CLI::App& root, const std::vector<std::string>& words, Candidates* candidates) {
  Cursor cursor{&root};
  for (size_t i = 0; i + 1 < words.size(); ++i) {
    const std::string& word = words[i];
    if (cursor.pending != nullptr) {
      if (cursor.pending->check_lname("brokers")) {
        candidates->global.brokers = Split(word, ',');
      }
      std::string key = cursor.pending->get_lnames().front();
      std::replace(key.begin(), key.end(), '-', '_');
      candidates->global.typed[key] = word;
      cursor.pending = nullptr;
    } else if (IsFlagWord(word)) {
      const CLI::Option* option = FindOption(cursor.app, word);
      bool separate = option != nullptr && TakesValue(option) && word.find('=') == word.npos;
      cursor.pending = separate ? option : nullptr;
    } else {
      const CLI::App* next = FindCommand(cursor.app, word);
      if (next == nullptr) ++cursor.arguments;
      if (next != nullptr) cursor.app = next;
    }
  }
  return cursor;
}

// The argument at the cursor. Null: the command takes no more.
const CLI::Option* ArgumentAt(const Cursor& cursor) {
  size_t position = 0;
  for (const CLI::Option* option : cursor.app->get_options()) {
    if (!option->get_positional()) continue;
    if (position++ == cursor.arguments || option->get_items_expected_max() > 1) return option;
  }
  return nullptr;
}

}  // namespace

std::variant<Invocation, EarlyExit> ParseArguments(const std::vector<std::string>& words,
                                                   TimestampMs now,
                                                   const std::vector<CommandEntry>& commands) {
  const std::string first = words.empty() ? "" : words[0];
  if (first == "__complete")
    return EarlyExit{.out = CompletionsOf({words.begin() + 1, words.end()})};
  if (first == "__reference") return EarlyExit{.out = ReferenceMarkdown()};
  CommandTree tree(commands, now);
  if (words.empty()) return EarlyExit{ExitCode::kUsage, "", tree.app.help()};
  if (std::optional<EarlyExit> early = RunParser(tree.app, words)) return *early;
  const CLI::App* app = DeepestParsed(tree.app);
  std::unique_ptr<Command>& command = tree.commands[app];
  const absl::Status valid =
      command != nullptr ? command->Validate()
                         : WrongUsage(Cat(PathOf(app), " needs a command. --help lists them."));
  if (!valid.ok()) return UsageError(tree.app, words, valid);
  // The order has only what was typed, not what came from a variable.
  if (IsIn(tree.app.parse_order(), tree.app.get_option("--brokers"))) {
    tree.global.typed["brokers"] = Join(tree.global.brokers, ",");
  }
  return Invocation{tree.global, std::move(command)};
}

Candidates FindCandidates(const std::vector<std::string>& words) {
  CommandTree tree(kCommands, TimestampMs(0));
  Candidates candidates;
  const char* environment = std::getenv("CATAMARAN_BROKERS");
  if (environment != nullptr && *environment != '\0') {
    candidates.global.brokers = Split(environment, ',');
  }
  std::string last = words.empty() ? "" : words.back();
  const Cursor cursor = WalkTo(tree.app, words, &candidates);
  const size_t equals = last.find('=');
  std::vector<std::string>& offered = candidates.words;
  if (cursor.pending == nullptr && IsFlagWord(last) && equals != last.npos) {
    offered = tree.offers[FindOption(cursor.app, last)].words;
    for (std::string& word : offered) word.insert(0, last, 0, equals + 1);
  } else if (cursor.pending == nullptr && last.starts_with('-')) {
    offered = FlagsOf(cursor.app);
    std::erase_if(offered, [](const std::string& flag) { return !flag.starts_with("--"); });
  } else {
    const CLI::Option* option = cursor.pending != nullptr ? cursor.pending : ArgumentAt(cursor);
    offered = option != nullptr ? tree.offers[option].words : CommandNamesOf(cursor.app);
    candidates.names = tree.offers[option].names;
  }
  std::erase_if(offered, [&last](const std::string& word) { return !word.starts_with(last); });
  return candidates;
}

}  // namespace catamaran::cli
