#include "tests/cluster/subcommand.h"

#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "absl/strings/numbers.h"
#include "tests/harness/problems.h"

namespace catamaran::cluster {

int Arguments::TakeNumber(const std::string& name, int otherwise, int least, int most) {
  const std::string start = "--" + name + "=";
  int number = otherwise;
  std::erase_if(flags, [&](const std::string& flag) {
    if (!flag.starts_with(start)) return false;
    if (absl::SimpleAtoi(flag.substr(start.size()), &number) && number >= least && number <= most) {
      return true;
    }
    std::fprintf(stderr, "%s isn't valid: use a number from %d to %d\n", flag.c_str(), least, most);
    std::exit(2);
  });
  return number;
}

std::string Arguments::TakeText(const std::string& name) {
  const std::string start = "--" + name + "=";
  std::string text;
  std::erase_if(flags, [&](const std::string& flag) {
    if (flag.starts_with(start)) text = flag.substr(start.size());
    return flag.starts_with(start);
  });
  return text;
}

bool Arguments::TakeSwitch(const std::string& name) { return std::erase(flags, "--" + name) > 0; }

int RunSubcommand(int argc, char** argv, const std::vector<Subcommand>& subcommands) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  for (const Subcommand& subcommand : subcommands) {
    if (argc < 3 || std::string_view(argv[1]) != subcommand.name) continue;
    subcommand.run({argv[2], {argv + 3, argv + argc}});
    std::puts(problems == 0 ? "all is well" : "PROBLEMS");
    return problems == 0 ? 0 : 1;
  }
  std::fprintf(stderr, "usage: %s SUBCOMMAND CATAMARAND [its flags ...] [broker flags ...]\n",
               argv[0]);
  for (const Subcommand& each : subcommands) {
    std::fprintf(stderr, "  %-16s %s\n", each.name, each.flags);
  }
  return 2;
}

}  // namespace catamaran::cluster
