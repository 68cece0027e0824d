// catamaran_storage_sim: see README.md.
#include <cinttypes>
#include <cstdio>
#include <set>

#include "base/random.h"
#include "base/text.h"
#include "tests/sim/storage/enumeration.h"
#include "tests/sim/storage/findings.h"
#include "tests/sim/storage/profile.h"
#include "tests/sim/storage/scripts.h"

namespace catamaran::storage_sim {
namespace {

constexpr char kUsage[] = R"(usage: catamaran_storage_sim [FLAG...]
  --start=N        the first seed (default: a random one)
  --seeds=COUNT    play so many random stories (default 1000)
  --enumerate      play the enumerated cases instead, in an order that --start chooses
  --cases=COUNT    play only so many of them
  --seconds=S      stop after so many processor seconds
  --scripts        play the stories that are written by hand instead
  --script=NAME    play only this one of them (scripts.cc)
  --seed=N         play only this random story
  --case=N,N,...   play only this case
  --steps=N,N,...  play only these steps of that story or case
  --verbose        print what the replicas do, and don't shrink
  --no-shrink      print the whole story of a violation
  --coverage       fail if a harm, a kind of stop or a path was never seen
  --beyond-limits  also do the harms that the manual excepts
  --forbid-aside   fail if health reports records that were set aside, also after harm
)";

class Flags {
 public:
  // Returns false if the argument is invalid.
  bool Take(std::string_view argument) {
    const std::set<std::string_view> switches = {"--enumerate", "--verbose",       "--no-shrink",
                                                 "--coverage",  "--beyond-limits", "--forbid-aside",
                                                 "--scripts"};
    const std::set<std::string_view> numbers = {"--start", "--seeds", "--cases", "--seconds",
                                                "--seed"};
    const std::vector<std::string_view> parts = Split(argument, '=');
    std::vector<uint64_t>& values = values_[parts[0]] = {};
    if (parts.size() != 2) return switches.contains(argument);
    if (parts[0] == "--script") {
      script_ = argument;
      return true;
    }
    for (std::string_view text : Split(parts[1], ',')) {
      const auto value = ParseNumber<uint64_t>(text);
      if (!value.has_value()) return argument == "--steps=";
      values.push_back(*value);
    }
    return parts[0] == "--case" || parts[0] == "--steps" ||
           (numbers.contains(parts[0]) && values.size() == 1);
  }
  bool Has(std::string_view name) const { return values_.contains(name); }
  uint64_t Number(std::string_view name, uint64_t otherwise) const {
    return Has(name) ? values_.at(name)[0] : otherwise;
  }
  std::vector<uint32_t> List(std::string_view name) const {
    return {values_.at(name).begin(), values_.at(name).end()};
  }
  // The whole flag, as a story has it.
  std::string_view script() const { return script_; }

 private:
  std::string_view script_;
  std::map<std::string_view, std::vector<uint64_t>> values_;
};

void PlayMany(const Flags& flags, Findings& findings) {
  const uint64_t start = flags.Number("--start", RandomSeedFromSystem() >> 16);
  const auto has_time = [&] { return ProcessorSeconds() < flags.Number("--seconds", UINT32_MAX); };
  if (flags.Has("--scripts")) {
    for (const Story& story : ListScripts()) findings.Try(story);
    return;
  }
  if (flags.Has("--enumerate")) {
    const std::vector<Case> cases = ListCases(start);
    const size_t count = std::min<size_t>(cases.size(), flags.Number("--cases", SIZE_MAX));
    std::printf("%zu of %zu cases, in the order of --start=%" PRIu64 "\n", count, cases.size(),
                start);
    for (size_t i = 0; i < count && has_time(); ++i) findings.Try(*StoryOfCase(cases[i]));
    return;
  }
  std::printf("seeds from %" PRIu64 " on\n", start);
  const uint64_t count = flags.Number("--seeds", flags.Has("--seconds") ? UINT64_MAX : 1'000);
  for (uint64_t i = 0; i < count && has_time(); ++i) findings.Try(StoryOfSeed(start + i));
}

std::optional<Story> FindStory(const Flags& flags) {
  if (flags.Has("--seed")) return StoryOfSeed(flags.Number("--seed", 0));
  if (flags.Has("--case")) return StoryOfCase(flags.List("--case"));
  for (Story& story : ListScripts()) {
    if (story.flag == flags.script()) return std::move(story);
  }
  return std::nullopt;
}

int RefuseArguments() {
  std::fputs(kUsage, stdout);
  return 2;
}

int Main(const std::vector<std::string_view>& arguments) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);  // a signal can end the process at any time
  Flags flags;
  for (std::string_view argument : arguments) {
    if (!flags.Take(argument)) return RefuseArguments();
  }
  const PlayOptions options{flags.Has("--beyond-limits"), flags.Has("--forbid-aside"),
                            flags.Has("--verbose")};
  Findings findings(
      options, /*shrinks=*/!options.verbose && !flags.Has("--steps") && !flags.Has("--no-shrink"));
  if (flags.Has("--seed") || flags.Has("--case") || flags.Has("--script")) {
    const std::optional<Story> story = FindStory(flags);
    if (!story.has_value()) return RefuseArguments();
    findings.Try(flags.Has("--steps") ? Excerpt(*story, flags.List("--steps")) : *story);
  } else {
    PlayMany(flags, findings);
  }
  return findings.Summarize(flags.Has("--coverage")) ? 0 : 1;
}

}  // namespace
}  // namespace catamaran::storage_sim

int main(int argc, char** argv) { return catamaran::storage_sim::Main({argv + 1, argv + argc}); }
