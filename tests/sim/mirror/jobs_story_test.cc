// A seeded story for Q13 in docs/invariants.md: jobs, workers, steps of the clocks and restarts at
// two clusters, then a promotion. CATAMARAN_JOB_SEEDS=N runs N seeds, from CATAMARAN_JOB_START on.
#include <cstdlib>

#include "tests/sim/mirror/jobs_fixture.h"

namespace catamaran::sim {
namespace {

class JobsStoryTest : public testing::WithParamInterface<int>, public JobsFixture {
 protected:
  JobsStoryTest()
      : JobsFixture(GetParam() % 16 == 3 ? 3 : 1, GetParam() % 16 == 7 ? 3 : 1,
                    static_cast<uint64_t>(GetParam())) {}

  Duration UpTo(Duration most) { return 1ms * chance_.Between(0, most / 1ms); }

  void AddSome(SimCluster& side) {
    NewJobs jobs;
    for (int64_t left = chance_.Between(1, 5); left > 0; --left) {
      // Several can have the same time.
      const std::optional<Duration> waits[] = {std::nullopt, std::nullopt, -UpTo(1h),   UpTo(3s),
                                               UpTo(30s),    UpTo(3h),     Duration(1h)};
      jobs.emplace_back(Cat("j", ++job_count_, "."), waits[chance_.Below(std::size(waits))]);
    }
    Add(side, jobs, static_cast<int>(chance_.Below(2)));
  }

  void TakeStep(SimCluster& side, bool restarts_target) {
    using Settlement = v1::Settlement;
    const auto few = static_cast<int32_t>(chance_.Between(1, 4));
    const uint64_t choice = chance_.Below(20);
    if (choice < 6) {
      AddSome(side);
    } else if (choice < 10) {
      Work(side, chance_.OneIn(2) ? few : 100);
    } else if (choice < 12) {
      Work(side, few,
           chance_.OneIn(2) ? Settlement::OUTCOME_RELEASE : Settlement::OUTCOME_UNSPECIFIED);
    } else if (choice < 14) {
      StepAllClocks(UpTo(chance_.OneIn(2) ? Duration(1h) : Duration(20s)));
    } else if (choice < 16) {
      const Duration by = UpTo(20min) - 10min;
      const bool is_source = chance_.OneIn(2);
      StepClocks(is_source ? source : target, by);
      has_stepped_back_ |= is_source && by < Duration(0);
    } else if (choice < 19) {
      Run(UpTo(6s));
    } else {
      Restart(restarts_target && chance_.OneIn(2) ? target : side);
      Run(5s);
    }
  }

  void PromoteCleanly() {
    Fence();
    std::string obstacles = "It wasn't tried.";
    for (int tries = 0; tries < 20 && !obstacles.empty(); ++tries) {
      Run(3s);
      obstacles = TryPromotion();
    }
    ASSERT_EQ(obstacles, "");
  }

  // It loses the records that weren't copied.
  void PromoteByForce() {
    source.KillAll();
    ASSERT_EQ(Force(), "");
    for (int partition = 0; partition < 2; ++partition) {
      const LogContent log = target.Read("t", partition).value();
      std::erase_if(jobs_, [&](const auto& each) {
        return each.second.partition == partition && !log.visible.contains(each.second.offset);
      });
    }
  }

  // After its clock was set back, the source can have finished a job that is due no earlier than an
  // open one. No position tells these apart.
  std::set<std::string> JobsThatCanRepeat() const {
    std::set<std::string> names;
    for (const auto& [name, job] : jobs_) {
      for (const auto& [other, open] : jobs_) {
        if (has_stepped_back_ && job.is_finished && !open.is_finished &&
            open.partition == job.partition && open.due <= job.due)
          names.insert(name);
      }
    }
    return names;
  }

  Random chance_{static_cast<uint64_t>(GetParam())};
  int job_count_ = 0;
  bool has_stepped_back_ = false;  // the source's clock
};

TEST_P(JobsStoryTest, APromotionLosesNoJobAndRepeatsNoneIfNoneWasDue) {
  CreateQueue(source);
  for (int64_t left = chance_.Between(0, 8); left > 0; --left) TakeStep(source, false);
  for (int tries = 0; !Create().ok(); ++tries) {  // its check needs all of the source
    ASSERT_LT(tries, 30);
    Run(2s);
  }
  Run();
  for (int64_t left = chance_.Between(3, 20); left > 0; --left) TakeStep(source, true);

  const bool is_drained = !chance_.OneIn(3);
  const bool is_forced = chance_.OneIn(2);
  const bool is_copied = !is_forced || !chance_.OneIn(3);
  if (is_drained) Drain(source);
  if (is_forced && is_copied) Run(60s);  // a request to a source that lost power can hang
  ASSERT_THAT(repeated_, testing::IsEmpty()) << "at the source";
  ASSERT_NO_FATAL_FAILURE(is_forced ? PromoteByForce() : PromoteCleanly());
  const std::set<std::string> can_repeat = JobsThatCanRepeat();

  for (int64_t left = chance_.Between(0, 8); left > 0; --left) TakeStep(target, false);
  AddSome(target);
  Drain(target);
  StepClocks(target, 12h);
  Drain(target);
  for (const auto& [name, job] : jobs_)
    EXPECT_TRUE(job.is_finished) << "Q13: job " << name << " is lost";
  for (const std::string& name : is_drained&& is_copied ? repeated_ : std::set<std::string>())
    EXPECT_TRUE(can_repeat.contains(name)) << "Q13: job " << name << " is repeated";
}

auto JobSeeds() {
  const auto number = [](const char* name, int otherwise) {
    const char* const text = std::getenv(name);
    return text != nullptr ? std::atoi(text) : otherwise;
  };
  const int start = number("CATAMARAN_JOB_START", 1);
  return testing::Range(start, start + number("CATAMARAN_JOB_SEEDS", 24));
}
INSTANTIATE_TEST_SUITE_P(Seeds, JobsStoryTest, JobSeeds(), testing::PrintToStringParamName());

}  // namespace
}  // namespace catamaran::sim
