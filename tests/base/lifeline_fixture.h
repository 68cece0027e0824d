// One simulated executor with a lifeline, for the tests of base's tools for callbacks.
#pragma once

#include <gtest/gtest.h>

#include "base/lifeline.h"
#include "tests/sim/sim_executor.h"

namespace catamaran {

class LifelineFixture : public testing::Test {
 protected:
  // Runs all tasks that are due, and the timers of the next `time`.
  void Run(Duration time = std::chrono::milliseconds(1)) { world_.RunFor(time); }
  // A callback that adds `word` to `seen_`.
  auto Note(std::string word) {
    return [this, word] { seen_ += word; };
  }

  sim::World world_{1};
  sim::SimNode node_{world_, "n1"};
  const std::unique_ptr<Executor> executor_ = node_.MakeExecutor("owner");
  Lifeline life_{executor_.get(), &node_.clock()};
  std::string seen_;
};

}  // namespace catamaran
