// The part of a trial that only seeds with jobs have: it watches and steps the brokers' wall
// clocks, and after the faults it checks that jobs come without being asked for.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/sim/queues/chronicle.h"
#include "tests/sim/queues/operator.h"
#include "tests/sim/trial.h"

namespace catamaran::sim::queues {

// The queue's trial owns it, and all arguments must outlive it.
class JobTrial {
 public:
  JobTrial(Chronicle* chronicle, Operator* user, const Trial::Brokers* brokers,
           Trial::RunUntil run_until);

  // After every event.
  void Observe();
  // The faults have ended.
  void SetClocksRight();
  // Checks Q11 and Q9. Then it steps all clocks past the last job, so that the queue can get empty.
  void Finish();

 private:
  // The last look at a broker.
  struct Look {
    int64_t right_ahead_ms = 0;  // of its wall clock against its monotonic one, without any step
    int64_t ahead_ms = 0;
    metadata::ImageRef image = {};
    Outlook outlook = {};
  };

  void Observe(size_t index);
  void StepLater();
  // `broker` is null for all of them.
  void Step(SimBroker* broker, int64_t ms);
  bool AwaitOnlyFarJobs();
  void TryInSilence(bool steps);
  Duration LatenessMax() const;
  int64_t EarliestWall() const;
  const Rules& rules() const { return looks_.front().outlook.rules; }
  bool Pass(Duration time);  // false: there is a violation

  Chronicle& chronicle_;
  Operator& operator_;
  const Trial::Brokers& brokers_;
  const Trial::RunUntil run_until_;
  World& world_;
  Random random_;
  std::vector<Look> looks_;
  uint64_t images_seen_ = 0;
};

}  // namespace catamaran::sim::queues
