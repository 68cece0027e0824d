// The list of all commands.
#pragma once

#include <memory>
#include <vector>

namespace catamaran::cli {

class Command;

// The file of a command instantiates this for its class, so the class needs no header.
template <class T>
std::unique_ptr<Command> New();

// A command, or a word such as "topic" that groups the commands after it.
struct CommandEntry {
  const char* path;
  std::unique_ptr<Command> (*make)();  // null for a group
  const char* about = "";              // of a group
  const char* examples = "";           // of a group
};

// In the order of the help. The sections of the root's help are in help.cc.
extern const std::vector<CommandEntry> kCommands;

}  // namespace catamaran::cli
