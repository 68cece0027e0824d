// Visits all worlds that an explorer's steps can reach, breadth first.
#pragma once

#include <cstdint>
#include <cstdio>
#include <deque>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"

namespace catamaran::broker::explorer {

template <class World>
struct StepTo {
  std::string what;
  World after;
  bool is_fault = false;  // the way out of a world can't count on it
};

struct Exploration {
  size_t worlds = 0;
  size_t steps = 0;
  std::string violation;           // empty: none was found
  std::vector<std::string> story;  // the steps that lead to it, as few as there can be
  bool complete = false;           // every world within the bounds was seen

  // Returns the program's exit status.
  int Print() const {
    std::printf("%zu worlds, %zu steps, %s\n", worlds, steps,
                complete ? "all there are" : "not all there are");
    if (violation.empty()) return 0;
    for (const std::string& step : story) std::printf("  %s\n", step.c_str());
    std::printf("VIOLATION: %s\n", violation.c_str());
    return 1;
  }
};

// A World has a `violation`, and a Key() that is equal for worlds that nothing can tell apart.
template <class World>
class Search {
 public:
  // `next` returns everything that may happen in a world. A complete search also checks that steps
  // without a fault lead from each world to one that `is_goal`.
  template <class Next, class IsGoal>
  Exploration Run(World first, size_t worlds_max, const Next& next, const IsGoal& is_goal) {
    Visit(std::move(first), 0, "");
    for (uint32_t index = 0; !open_.empty() && seen_.size() < worlds_max; ++index) {
      const World world = std::move(open_.front());
      open_.pop_front();
      if (is_goal(world)) goals_.push_back(index);
      for (StepTo<World>& step : next(world)) {
        ++result_.steps;
        if (!step.after.violation.empty()) {
          result_.story = {step.what};
          return Fail(index, step.after.violation);
        }
        const uint32_t to = Visit(std::move(step.after), index, std::move(step.what));
        if (!step.is_fault) seen_[to].reached_from.push_back(index);
      }
    }
    result_.worlds = seen_.size();
    result_.complete = open_.empty();
    const size_t stuck = result_.complete ? FindDeadEnd() : seen_.size();
    return stuck < seen_.size() ? Fail(stuck, "no steps lead out of this world") : result_;
  }

 private:
  struct Seen {
    uint32_t parent = 0;
    std::string what;
    std::vector<uint32_t> reached_from = {};  // without a fault
  };

  uint32_t Visit(World world, uint32_t parent, std::string what) {
    const auto [known, is_new] = keys_.emplace(world.Key(), static_cast<uint32_t>(seen_.size()));
    if (is_new) {
      seen_.push_back({parent, std::move(what)});
      open_.push_back(std::move(world));
    }
    return known->second;
  }

  size_t FindDeadEnd() {
    std::vector<bool> leads_out(seen_.size());
    while (!goals_.empty()) {
      const uint32_t index = goals_.back();
      goals_.pop_back();
      if (leads_out[index]) continue;
      leads_out[index] = true;
      const std::vector<uint32_t>& earlier = seen_[index].reached_from;
      goals_.insert(goals_.end(), earlier.begin(), earlier.end());
    }
    return static_cast<size_t>(absl::c_find(leads_out, false) - leads_out.begin());
  }

  Exploration Fail(size_t index, std::string violation) {
    for (; index != 0; index = seen_[index].parent) result_.story.push_back(seen_[index].what);
    absl::c_reverse(result_.story);
    result_.worlds = seen_.size();
    result_.violation = std::move(violation);
    return result_;
  }

  std::vector<Seen> seen_;
  std::unordered_map<std::string, uint32_t> keys_;
  std::deque<World> open_;  // in the order of `seen_`
  std::vector<uint32_t> goals_;
  Exploration result_;
};

}  // namespace catamaran::broker::explorer
