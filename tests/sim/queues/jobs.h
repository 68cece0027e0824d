// The rules for jobs with times, written from the manual and not from the broker's code: what a
// seed chooses, which headers its records get, and what a queue must make of them. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "tests/sim/sim_plan.h"

namespace catamaran::sim::queues {

inline constexpr int64_t kDayMs = 86'400'000;
// Wall clocks pass a later time only if they are wrong, or in the last step of a run.
inline constexpr int64_t kFarMs = kDayMs;

// The four settings.
struct Rules {
  bool obeys_headers = false;
  int64_t delay_ms = 0;
  int64_t expiry_ms = 0;
  std::string types;  // that pass the filter, one letter each; empty: all records do

  static Rules From(const std::map<std::string, std::string>& configs);
  std::map<std::string, std::string> Configs() const;
  bool operator==(const Rules&) const = default;
};
Rules AnyRules(Random& random);

// All default: the seed has no jobs with times.
struct JobPlan {
  JobPlan() = default;
  JobPlan(const Plan& plan, bool is_large);

  Rules rules;  // at first
  bool changes_rules = false;
  bool resets_to_positions = false;
  double time_chance = 0;     // that a record has the header deliver-at
  double expiry_chance = 0;   // likewise expire-at
  double invalid_chance = 0;  // likewise an invalid time
  double far_chance = 0;      // that a valid time is days ahead
  int64_t retention_ms = -1;
  bool can_step_clocks = false;
  Duration step_mean{0};  // between two steps of wall clocks; 0: none while the faults last
};

// What a record says about itself. Times are in milliseconds since 1970, and 0 is none.
struct Label {
  int64_t timestamp = 0;
  int64_t deliver_at = 0;
  int64_t expire_at = 0;
  std::string fault = {};  // how the reason of its letter begins; empty: its times are valid
  char type = 0;           // its header for the filter; 0: none
  std::vector<std::pair<std::string, std::string>> headers = {};

  bool is_far() const { return fault.empty() && deliver_at > timestamp + kFarMs; }
};
Label AnyLabel(const JobPlan& plan, int64_t now, Random& random);
// It passes each filter, and has only this time.
Label LabelFor(int64_t now, int64_t deliver_at);

// A record is ready from `due` on, and until before `expires`.
struct Terms {
  bool is_filtered = false;
  bool is_invalid = false;
  int64_t due = 0;
  int64_t expires = INT64_MAX;

  bool is_wanted() const { return !is_filtered && !is_invalid; }
  bool has_times() const { return due != 0 || expires != INT64_MAX; }
};
Terms TermsUnder(const Rules& rules, const Label& label);

}  // namespace catamaran::sim::queues
