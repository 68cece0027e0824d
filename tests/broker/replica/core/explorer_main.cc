// Tries every order of events of a small partition (explorer.h), breadth first.
//
//   replica_explorer [--sync|--async] [--records=N] [--crashes=N] [--worlds=N]
//                    [--damages=N] [--one-outside]
//
// Exit: 0 nothing was found, 1 a violation, 2 usage.
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

#include "tests/broker/replica/core/explorer.h"

namespace {

using namespace catamaran::broker::explorer;  // NOLINT: the program is about nothing else

bool Take(std::string_view argument, std::string_view name, int* value) {
  if (!argument.starts_with(name)) return false;
  *value = std::atoi(std::string(argument.substr(name.size())).c_str());
  return *value > 0 || argument.substr(name.size()) == "0";
}

}  // namespace

int main(int argc, char** argv) {
  Bounds bounds;
  int worlds = 3'000'000;
  for (int i = 1; i < argc; ++i) {
    const std::string_view argument = argv[i];
    if (argument == "--sync" || argument == "--async") {
      bounds.sync = argument == "--sync";
    } else if (argument == "--one-outside") {
      bounds.one_outside = true;
    } else if (!Take(argument, "--records=", &bounds.records) &&
               !Take(argument, "--crashes=", &bounds.crashes) &&
               !Take(argument, "--damages=", &bounds.damages) &&
               !Take(argument, "--power-cuts=", &bounds.power_cuts) &&
               !Take(argument, "--held=", &bounds.held) && !Take(argument, "--worlds=", &worlds)) {
      std::printf(
          "usage: replica_explorer [--sync|--async] [--records=N] [--crashes=N] [--worlds=N]"
          " [--power-cuts=N] [--held=N] [--damages=N] [--one-outside]\n");
      return 2;
    }
  }
  return Explore(bounds, static_cast<size_t>(worlds)).Print();
}
