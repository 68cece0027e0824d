// group_sim: runs seeds of GroupSim, or of the simulation of classic groups.
#include <charconv>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>

#include "broker/coordinator/group/planted_bugs.h"
#include "tests/broker/coordinator/group/classic_sim.h"
#include "tests/broker/coordinator/group/group_sim.h"

namespace {

constexpr char kUsage[] =
    "group_sim [--classic] [--start=N] [--seeds=N] [--bug=NAME]\n"
    "  Runs N groups from seed --start on; fails at the first in which something doesn't hold.\n"
    "  With --classic, the members use Kafka's classic protocol.\n"
    "  With --bug (broker/coordinator/group/planted_bugs.h) it fails when none of them shows it.\n";

bool TakeNumber(std::string_view argument, std::string_view name, uint64_t* value) {
  if (!argument.starts_with(name)) return false;
  argument.remove_prefix(name.size());
  return std::from_chars(argument.data(), argument.data() + argument.size(), *value).ec ==
         std::errc();
}

}  // namespace

int main(int argc, char** argv) {
  uint64_t start = 1;
  uint64_t seeds = 100;
  std::string bug;
  bool classic = false;
  for (int i = 1; i < argc; ++i) {
    const std::string_view argument = argv[i];
    if (argument == "--classic") {
      classic = true;
      continue;
    }
    if (TakeNumber(argument, "--start=", &start) || TakeNumber(argument, "--seeds=", &seeds)) {
      continue;
    }
    if (!argument.starts_with("--bug=")) {
      std::fputs(kUsage, argument == "--help" ? stdout : stderr);
      return argument == "--help" ? 0 : 2;
    }
    bug = argument.substr(std::strlen("--bug="));
    if (!catamaran::broker::PlantGroupBug(bug)) {
      std::fprintf(stderr, "group_sim: this binary has no bug '%s'\n", bug.c_str());
      return 2;
    }
  }
  // A core that stops the process has found it, too.
  if (!bug.empty()) std::signal(SIGABRT, [](int) { std::_Exit(0); });
  for (uint64_t seed = start; seed < start + seeds; ++seed) {
    const std::string failure =
        classic ? catamaran::broker::RunClassicSim(seed) : catamaran::broker::GroupSim(seed).Run();
    if (failure.empty()) continue;
    std::printf("seed %llu: %s\n", static_cast<unsigned long long>(seed), failure.c_str());
    return bug.empty() ? 1 : 0;
  }
  std::printf("%llu seeds hold\n", static_cast<unsigned long long>(seeds));
  return bug.empty() ? 0 : 1;
}
