#include "tests/sim/harness/campaign.h"

#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/random.h"

namespace catamaran::campaign {
namespace {

constexpr uint64_t kSecondsDefault = 60;
constexpr uint64_t kSeedSecondsDefault = 120;
constexpr uint64_t kTwinEvery = 20;  // one seed in so many runs twice, also without --twin

struct Options {
  std::optional<uint64_t> seed, start, seeds, seconds;
  std::optional<uint64_t> seed_seconds = kSeedSecondsDefault;
  bool twin = false;
  bool verbose = false;
  bool coverage = false;
  std::string own_flags;  // the simulation's, each after a space
};

bool TakeNumber(std::string_view argument, std::string_view name, std::optional<uint64_t>* value) {
  if (!argument.starts_with(name)) return false;
  const std::string text(argument.substr(name.size()));
  char* end = nullptr;
  *value = std::strtoull(text.c_str(), &end, 0);
  return !text.empty() && *end == '\0';
}

std::optional<Options> Parse(const Simulation& simulation,
                             const std::vector<std::string_view>& arguments) {
  Options options;
  for (const std::string_view argument : arguments) {
    if (argument == "--twin") {
      options.twin = true;
    } else if (argument == "--verbose" && simulation.has_trace) {
      options.verbose = true;
    } else if (argument == "--coverage" && !simulation.must_be_seen.empty()) {
      options.coverage = true;
    } else if (!TakeNumber(argument, "--seed=", &options.seed) &&
               !TakeNumber(argument, "--start=", &options.start) &&
               !TakeNumber(argument, "--seeds=", &options.seeds) &&
               !TakeNumber(argument, "--seconds=", &options.seconds) &&
               !TakeNumber(argument, "--seed-seconds=", &options.seed_seconds)) {
      if (!simulation.take_flag(argument)) return std::nullopt;
      options.own_flags.append(" ").append(argument);
    }
  }
  if (options.seeds == 0u) options.seeds.reset();
  if (options.seconds == 0u) options.seconds.reset();
  if (options.seed) {
    options.start = options.seed;
    options.seeds = 1;
  } else if (!options.seeds && !options.seconds) {
    const char* const text = std::getenv("CATAMARAN_SIM_SECONDS");
    uint64_t seconds = 0;
    const bool valid = text != nullptr && absl::SimpleAtoi(text, &seconds) && seconds > 0;
    options.seconds = valid ? seconds : kSecondsDefault;
  }
  return options;
}

void PrintUsage(const Simulation& simulation) {
  std::printf(
      "usage: %s [FLAG...]\n"
      "  --seed=N          run only this seed\n"
      "  --start=N         the first seed (default: a random one)\n"
      "  --seeds=COUNT     stop after so many seeds\n"
      "  --seconds=S       stop after so many seconds (default without --seeds:\n"
      "                    CATAMARAN_SIM_SECONDS, or %" PRIu64
      ")\n"
      "  --seed-seconds=S  fail if a seed runs longer (default %" PRIu64
      "; 0: no limit)\n"
      "  --twin            run each seed twice, and fail if the traces differ\n",
      simulation.name.c_str(), kSecondsDefault, kSeedSecondsDefault);
  if (simulation.has_trace)
    std::puts("  --verbose         print every event, without a time limit");
  if (!simulation.must_be_seen.empty()) {
    std::puts("  --coverage        fail if a fault or path was never seen");
  }
  std::fputs(simulation.usage.c_str(), stdout);
}

// While it exists, a seed that hangs or aborts is named before the process ends.
class SeedWatch {
 public:
  SeedWatch(uint64_t seed, uint64_t seconds, const std::string& replay)
      : too_long_(absl::StrCat("seed ", seed, ": TIMEOUT: no end after ", seconds, " s\n", replay)),
        aborted_(absl::StrCat("seed ", seed, ": ABORTED\n", replay)) {
    current_ = this;
    on_alarm_ = std::signal(SIGALRM, OnSignal);
    on_abort_ = std::signal(SIGABRT, OnSignal);
    alarm(static_cast<unsigned>(seconds));
  }
  ~SeedWatch() {
    alarm(0);
    std::signal(SIGALRM, on_alarm_);
    std::signal(SIGABRT, on_abort_);
  }

 private:
  // abort() ends the process when the handler returns.
  static void OnSignal(int signal) {
    const std::string& text = signal == SIGALRM ? current_->too_long_ : current_->aborted_;
    if (write(STDERR_FILENO, text.data(), text.size()) < 0 || signal == SIGALRM) _exit(1);
  }

  static inline const SeedWatch* current_ = nullptr;
  const std::string too_long_;
  const std::string aborted_;
  void (*on_alarm_)(int) = nullptr;
  void (*on_abort_)(int) = nullptr;
};

void Add(const SeedResult& result, SeedResult* totals) {
  totals->events += result.events;
  totals->virtual_time += result.virtual_time;
  totals->counts.resize(result.counts.size());
  for (size_t i = 0; i < result.counts.size(); ++i) {
    totals->counts[i].first = result.counts[i].first;
    totals->counts[i].second += result.counts[i].second;
  }
  for (const auto& [what, count] : result.coverage) totals->coverage[what] += count;
}

// Returns true if everything held.
bool RunSeed(const Simulation& simulation, const Options& options, uint64_t seed, bool twin,
             SeedResult* totals) {
  const std::string replay =
      absl::StrCat("replay: ", simulation.name, " --seed=", seed, options.own_flags, "\n");
  // A verbose run can wait for a pager.
  const uint64_t seconds = options.verbose ? 0 : *options.seed_seconds;
  const auto run = [&](bool verbose) {
    const SeedWatch watch(seed, seconds, replay);
    return simulation.run(seed, verbose);
  };
  SeedResult result = run(options.verbose);
  Add(result, totals);
  if (twin && result.violation.empty() && run(false).trace_hash != result.trace_hash) {
    result.violation = "two runs of this seed differ (see --twin): something isn't deterministic";
  }
  if (result.violation.empty()) return true;
  std::printf("seed %" PRIu64 ": VIOLATION: %s\n%s", seed, result.violation.c_str(),
              replay.c_str());
  if (!options.verbose) {
    const SeedWatch watch(seed, seconds, replay);
    simulation.explain(seed);
  }
  return false;
}

void PrintTotals(const SeedResult& totals, uint64_t seeds, Duration took) {
  const double real = std::max(1e-9, static_cast<double>(took.count()) / 1e9);
  const double simulated = static_cast<double>(totals.virtual_time.count()) / 1e9;
  std::printf("%" PRIu64 " seeds, %" PRIu64
              " events, %.2f virtual hours in %.1f s: %.0f times real time, %.0f seeds an hour\n",
              seeds, totals.events, simulated / 3600, real, simulated / real,
              static_cast<double>(seeds) / real * 3600);
  for (const auto& [what, count] : totals.counts) {
    std::printf("%" PRIu64 " %s%s", count, what.c_str(),
                what == totals.counts.back().first ? "\n" : ", ");
  }
  for (const auto& [what, count] : totals.coverage) {
    std::printf("  %9" PRIu64 "  %s\n", count, what.c_str());
  }
}

bool CheckCoverage(const Simulation& simulation, const SeedResult& totals, uint64_t seeds) {
  bool complete = true;
  for (const std::string_view view : simulation.must_be_seen) {
    const std::string what(view);
    if (totals.coverage.contains(what)) continue;
    std::printf("never seen in %" PRIu64 " seeds: %s\n", seeds, what.c_str());
    complete = false;
  }
  return complete;
}

}  // namespace

int Run(const Simulation& simulation, const std::vector<std::string_view>& arguments) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);  // a signal can end the process at any time
  const std::optional<Options> options = Parse(simulation, arguments);
  if (!options) {
    PrintUsage(simulation);
    return 2;
  }
  const MonotonicTime begin = SystemClock().Now();
  const uint64_t start = options->start.value_or(RandomSeedFromSystem() >> 16);
  if (!options->seed) std::printf("seeds from %" PRIu64 " on\n", start);
  SeedResult totals;
  uint64_t seeds = 0;
  bool held = true;
  for (; held && seeds != options->seeds; ++seeds) {
    const Duration took = SystemClock().Now() - begin;
    if (options->seconds && took >= std::chrono::seconds(*options->seconds)) break;
    const bool twin = options->twin || seeds % kTwinEvery == kTwinEvery - 1;
    held = RunSeed(simulation, *options, start + seeds, twin, &totals);
  }
  PrintTotals(totals, seeds, SystemClock().Now() - begin);
  if (held && options->coverage) held = CheckCoverage(simulation, totals, seeds);
  if (held) std::puts("all is well");
  return held ? 0 : 1;
}

}  // namespace catamaran::campaign
