#include "tests/sim/harness/campaign.h"

#include <unistd.h>

#include "base/check.h"
#include "gtest/gtest.h"

namespace catamaran::campaign {
namespace {

using Seeds = std::vector<uint64_t>;

class CampaignTest : public testing::Test {
 protected:
  // Runs a simulation with the flag --own, in which `change` decides how each seed ends.
  int Campaign(
      const std::vector<std::string_view>& arguments,
      const std::function<void(uint64_t, SeedResult&)>& change = [](uint64_t, SeedResult&) {}) {
    static constexpr std::string_view kMustBeSeen[] = {"fault"};
    Simulation simulation{.name = "sim", .must_be_seen = kMustBeSeen};
    simulation.take_flag = [](std::string_view flag) { return flag == "--own"; };
    simulation.run = [&](uint64_t seed, bool) {
      ran_.push_back(seed);
      SeedResult result;
      change(seed, result);
      return result;
    };
    ran_.clear();
    return campaign::Run(simulation, arguments);
  }

  Seeds ran_;
};

TEST_F(CampaignTest, RunsTheSeedsThatTheFlagsName) {
  EXPECT_EQ(Campaign({"--start=5", "--seeds=3", "--own"}), 0);
  EXPECT_EQ(ran_, Seeds({5, 6, 7}));
  EXPECT_EQ(Campaign({"--start=5", "--seed=9", "--twin"}), 0);
  EXPECT_EQ(ran_, Seeds({9, 9}));
  EXPECT_EQ(Campaign({"--seed=x"}), 2);
  EXPECT_EQ(Campaign({"--other"}), 2);
}

TEST_F(CampaignTest, StopsAtTheFirstViolation) {
  const auto second = [](uint64_t seed, SeedResult& result) {
    if (seed == 2) result.violation = "broken";
  };
  EXPECT_EQ(Campaign({"--start=1", "--seeds=5"}, second), 1);
  EXPECT_EQ(ran_, Seeds({1, 2}));
}

TEST_F(CampaignTest, OneSeedInTwentyMustRunTheSameTwice) {
  const auto differs = [this](uint64_t, SeedResult& result) { result.trace_hash = ran_.size(); };
  EXPECT_EQ(Campaign({"--start=1", "--seeds=19"}, differs), 0);
  EXPECT_EQ(Campaign({"--start=1", "--seeds=20"}, differs), 1);
}

TEST_F(CampaignTest, CoverageCountsOverAllSeeds) {
  const auto second = [](uint64_t seed, SeedResult& result) {
    if (seed == 2) result.coverage["fault"] = 1;
  };
  EXPECT_EQ(Campaign({"--start=1", "--seeds=1", "--coverage"}, second), 1);
  EXPECT_EQ(Campaign({"--start=1", "--seeds=3", "--coverage"}, second), 0);
}

using CampaignDeathTest = CampaignTest;

TEST_F(CampaignDeathTest, NamesASeedThatHangs) {
  const auto hangs = [](uint64_t, SeedResult&) { pause(); };
  EXPECT_EXIT(Campaign({"--seed=7", "--seed-seconds=1", "--own"}, hangs),
              testing::ExitedWithCode(1), "seed 7: TIMEOUT.*replay: sim --seed=7 --own");
}

TEST_F(CampaignDeathTest, NamesASeedThatFailsACheck) {
  const auto fails = [](uint64_t seed, SeedResult&) { CATAMARAN_CHECK(seed != 8, "not this one"); };
  EXPECT_DEATH(Campaign({"--start=7", "--seeds=2"}, fails), "not this one.*replay: sim --seed=8");
}

}  // namespace
}  // namespace catamaran::campaign
