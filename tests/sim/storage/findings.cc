#include "tests/sim/storage/findings.h"

#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <numeric>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "tests/sim/storage/player.h"

namespace catamaran::storage_sim {
namespace {

constexpr unsigned kStorySecondsMax = 120;
constexpr size_t kExamplesMax = 4;

std::string_view last_words;

// abort() ends the process when the handler returns.
void OnSignal(int signal) {
  if (write(STDERR_FILENO, last_words.data(), last_words.size()) < 0 || signal == SIGALRM) _exit(1);
}

std::vector<std::string> RequiredCoverage() {
  std::vector<std::string> names = {"harm: under a running broker", "start: a replica is absent",
                                    "path: compaction", "path: log copied again", "path: repair"};
  for (const char* harm : kHarmNames) names.push_back(Cat("harm: ", harm));
  for (const char* stop : kStopNames) names.push_back(Cat("stop: ", stop));
  for (const char* rule : kRuleNames) names.push_back(Cat("rule: ", rule));
  return names;
}

std::string GroupOf(const Outcome& outcome) {
  const std::string harm = outcome.harms.empty()       ? "no recent harm"
                           : outcome.harms.size() == 1 ? outcome.harms[0]
                                                       : "several harms";
  return Cat(outcome.violation, " [", harm, "]");
}

}  // namespace

Story Excerpt(const Story& story, const std::vector<uint32_t>& steps) {
  Story excerpt{Cat(story.flag, " --steps=", absl::StrJoin(steps, ",")), story.setting, {}};
  for (uint32_t index : steps) {
    if (index < story.steps.size()) excerpt.steps.push_back(story.steps[index]);
  }
  return excerpt;
}

double ProcessorSeconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

Findings::Findings(const PlayOptions& options, bool shrinks)
    : options_(options), shrinks_(shrinks) {
  std::signal(SIGABRT, OnSignal);
  std::signal(SIGALRM, OnSignal);
}

std::string Findings::ReplayCommand(const Story& story) const {
  return Cat("replay: catamaran_storage_sim ", story.flag,
             options_.beyond_limits ? " --beyond-limits" : "",
             options_.forbids_aside ? " --forbid-aside" : "", "\n");
}

Outcome Findings::PlayWatched(const Story& story) const {
  const std::string words = "ABORTED, or without an end\n" + ReplayCommand(story);
  last_words = words;
  alarm(options_.verbose ? 0 : kStorySecondsMax);
  Outcome outcome = Play(story, options_);
  alarm(0);
  last_words = {};
  return outcome;
}

// Drops ever shorter runs of steps while the violation stays.
Story Findings::Shrink(const Story& story, const Outcome& outcome) const {
  std::vector<uint32_t> kept(outcome.steps_played);
  std::iota(kept.begin(), kept.end(), 0);
  for (size_t run = (kept.size() + 1) / 2; run > 0;) {
    const size_t before = kept.size();
    for (size_t at = 0; at < kept.size();) {
      std::vector<uint32_t> fewer = kept;
      fewer.erase(fewer.begin() + at, fewer.begin() + std::min(at + run, fewer.size()));
      if (PlayWatched(Excerpt(story, fewer)).violation == outcome.violation) {
        kept = std::move(fewer);
      } else {
        at += run;
      }
    }
    if (run > 1 || kept.size() == before) run /= 2;
  }
  return Excerpt(story, kept);
}

void Findings::Print(const Story& story, const Outcome& outcome) const {
  const Setting& setting = story.setting;
  std::printf(
      "VIOLATION after %.1f processor seconds: %s\n  values of %d bytes, %d batches in a "
      "segment%s%s\n",
      ProcessorSeconds(), GroupOf(outcome).c_str(), setting.value_bytes,
      setting.batches_per_segment, setting.uses_journal ? ", journal" : "",
      setting.compacts ? ", compacted" : "");
  for (const std::string& line : outcome.lines) std::printf("  %s\n", line.c_str());
  std::printf("  => %s\n%s\n", outcome.details.c_str(), ReplayCommand(story).c_str());
}

void Findings::Try(const Story& story) {
  const Outcome outcome = PlayWatched(story);
  ++stories_;
  for (const auto& [what, count] : outcome.coverage) coverage_[what] += count;
  if (!outcome.failed()) return;
  std::vector<std::string>& group = groups_[GroupOf(outcome)];
  group.push_back(story.flag);
  if (group.size() > 1) return;
  if (!shrinks_) return Print(story, outcome);
  const Story shrunk = Shrink(story, outcome);
  Print(shrunk, PlayWatched(shrunk));
}

bool Findings::Summarize(bool needs_coverage) {
  std::printf("%" PRIu64 " stories in %.1f processor seconds\n", stories_, ProcessorSeconds());
  for (const std::string& name : RequiredCoverage()) coverage_.try_emplace(name);
  bool held = groups_.empty();
  for (const auto& [what, count] : coverage_) {
    if (count > 0 && stories_ > 1) std::printf("  %9" PRIu64 "  %s\n", count, what.c_str());
    if (count > 0 || !needs_coverage) continue;
    std::printf("never seen: %s\n", what.c_str());
    held = false;
  }
  for (const auto& [group, flags] : groups_) {
    const auto end = flags.begin() + std::min(flags.size(), kExamplesMax);
    std::printf("%zu times: %s %s\n", flags.size(), group.c_str(),
                absl::StrJoin(flags.begin(), end, " ").c_str());
  }
  if (held) std::puts("all is well");
  return held;
}

}  // namespace catamaran::storage_sim
