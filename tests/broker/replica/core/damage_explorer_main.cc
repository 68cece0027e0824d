// Tries every order of events of a small partition with damage (damage_explorer.h).
//
// Exit: 0 all worlds were seen and nothing was found, 1 otherwise, 2 usage.
#include <cstdio>
#include <map>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "tests/broker/replica/core/damage_explorer.h"

int main(int argc, char** argv) {
  catamaran::broker::explorer::DamageBounds bounds;
  int worlds = 30'000'000;
  const std::map<std::string, int*> flags = {
      {"--records", &bounds.records}, {"--stops", &bounds.stops},
      {"--tears", &bounds.tears},     {"--harms", &bounds.harms},
      {"--worlds", &worlds},          {"--min-in-sync", &bounds.min_in_sync}};
  for (int i = 1; i < argc; ++i) {
    const std::pair<std::string, std::string> flag = absl::StrSplit(argv[i], '=');
    if (flags.contains(flag.first) && absl::SimpleAtoi(flag.second, flags.at(flag.first))) continue;
    std::printf("usage: damage_explorer");
    for (const auto& [name, value] : flags) std::printf(" [%s=N]", name.c_str());
    std::printf("\n");
    return 2;
  }
  const auto found = ExploreDamage(bounds, static_cast<size_t>(worlds));
  return found.Print() == 0 && found.complete ? 0 : 1;
}
