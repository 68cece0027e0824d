// The parser of all commands and flags. Only the files that include this header use CLI11.
#pragma once

#include <CLI/CLI.hpp>

#include "client/cli/command/command.h"

namespace catamaran::cli {

// The application and the values that its options write to. It must not move.
struct CommandTree {
  CommandTree(const std::vector<CommandEntry>& entries, TimestampMs now);

  GlobalOptions global;
  Offers offers;
  std::map<const CLI::App*, std::unique_ptr<Command>> commands;
  CLI::App app{"", "catamaran"};
};

// Formats the help: description, usage, flags and examples.
class HelpFormatter : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override;
};

// CLI11 has ideas of its own about some words. Current versions take "[a,b]" for a list and "[[]]"
// for "[]", and refuse an argument whose name has '='. So it gets these words in disguise.
std::string DisguisedValue(std::string word);
std::string DisguisedName(std::string name);
// Restore the words, also within a message of CLI11.
std::string WithPlainValues(std::string text);
std::string WithPlainNames(std::string text);

// "catamaran topic create".
std::string PathOf(const CLI::App* app);
// The commands directly below `app`.
std::vector<const CLI::App*> CommandsOf(const CLI::App* app);
// Without those of its parents, which current versions of CLI11 list as well.
std::vector<const CLI::Option*> OwnOptionsOf(const CLI::App* app);

}  // namespace catamaran::cli
