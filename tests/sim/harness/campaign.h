// The main loop of every simulation: its flags, seeds, twin runs, report and exit code.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace catamaran::campaign {

struct SeedResult {
  std::string violation;    // empty: everything held
  uint64_t trace_hash = 0;  // equal for two runs of a seed
  uint64_t events = 0;
  Duration virtual_time{0};
  // The report adds these up. Every seed has the same names, in the same order.
  std::vector<std::pair<std::string, uint64_t>> counts;
  std::map<std::string, uint64_t> coverage;  // how often each fault and path occurred
};

struct Simulation {
  std::string name;   // of the program
  std::string usage;  // the lines that describe its own flags
  // Gets each argument that the campaign doesn't know. Returns false if it is invalid.
  std::function<bool(std::string_view flag)> take_flag = [](std::string_view) { return false; };
  std::function<SeedResult(uint64_t seed, bool verbose)> run;
  // Prints more about a seed that had a violation, unless the run was verbose.
  std::function<void(uint64_t seed)> explain = [](uint64_t) {};
  bool has_trace = true;                           // false: `--verbose` is invalid
  std::span<const std::string_view> must_be_seen;  // for `--coverage`, which is invalid without any
};

// Runs seeds until the first violation. Returns the exit code: 0 if everything held, 1 if not, 2
// for invalid arguments. If a flag is given twice, the later one counts.
//
// A seed that exceeds its time limit ends the process with code 1. Like a violation and a failed
// CHECK, it prints a line "replay: PROGRAM --seed=N ...". The campaign owns SIGALRM and SIGABRT.
int Run(const Simulation& simulation, const std::vector<std::string_view>& arguments);

}  // namespace catamaran::campaign
