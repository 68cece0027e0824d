// The command line of the programs of this folder: PROGRAM SUBCOMMAND CATAMARAND [flags ...]
#pragma once

#include <limits>
#include <string>
#include <vector>

namespace catamaran::cluster {

struct Arguments {
  // Removes --name=N from the flags. Ends the program unless N is from `least` to `most`.
  int TakeNumber(const std::string& name, int otherwise, int least = 0,
                 int most = std::numeric_limits<int>::max());
  // Removes --name=TEXT from the flags. Empty if it isn't there.
  std::string TakeText(const std::string& name);
  // Removes --name from the flags.
  bool TakeSwitch(const std::string& name);

  std::string binary;              // catamarand
  std::vector<std::string> flags;  // those that the subcommand doesn't take are for the brokers
};

struct Subcommand {
  const char* name;
  const char* flags;       // for the usage text
  void (*run)(Arguments);  // fails by Problem
};

// Returns the exit code.
int RunSubcommand(int argc, char** argv, const std::vector<Subcommand>& subcommands);

}  // namespace catamaran::cluster
