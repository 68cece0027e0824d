// Parses the command line into an Invocation.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "client/cli/command/command.h"

namespace catamaran::cli {

struct Invocation {
  GlobalOptions global;
  std::unique_ptr<Command> command;
};

// The command line needs no command to run: it asks for help, or has a usage error. Print the texts
// and exit.
struct EarlyExit {
  ExitCode code = ExitCode::kOk;
  std::string out;    // standard output
  std::string error;  // standard error
};

// `words` are the arguments after the program's name. Global flags default to the CATAMARAN_*
// environment variables. Relative times are relative to `now`.
std::variant<Invocation, EarlyExit> ParseArguments(
    const std::vector<std::string>& words, TimestampMs now,
    const std::vector<CommandEntry>& commands = kCommands);

// Completions for the last of `words`: subcommands, flags and fixed values of flags.
struct Candidates {
  std::vector<std::string> words;
  Names names = Names::kNone;  // also these; the shell completes file names
  GlobalOptions global;        // with --brokers as far as it can be read from the words
};
Candidates FindCandidates(const std::vector<std::string>& words);
// The output of `catamaran __complete WORDS...`, which can ask a broker for names.
std::string CompletionsOf(const std::vector<std::string>& words);

// The output of `catamaran __reference`: the help of every command.
std::string ReferenceMarkdown();

}  // namespace catamaran::cli
