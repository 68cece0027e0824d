// --tier: beside any clients, all topics that can be are tiered, in a bucket with faults.
#pragma once

#include "tests/sim/tier/checker.h"
#include "tests/sim/trial.h"

namespace catamaran::sim {

void PlanTier(Plan* plan);  // after the other parts of the plan

class TierTrial {
 public:
  // Before the brokers start. All must outlive it.
  TierTrial(const ClientWorld& shared, const Trial::Brokers* brokers, SimBucket* bucket);

  void Observe() { checker_.Observe(); }
  void EndFaults();
  std::string Unsettled() const { return checker_.Unsettled(has_right_clocks_); }

 private:
  enum class Trouble : uint8_t { kNone, kDown, kReadOnly, kWrongBucket, kChangesBytes };

  void Turn();
  void Operate();
  void ChooseHistories();
  void ReadCold();
  void MakeTrouble();
  void DestroyAnObject();
  Duration OnSend(BrokerId broker, const HttpCall& call);
  HttpReply Serve(BrokerId broker, HttpCall call);
  void Count(const char* what) const { ++(*shared_.coverage)[std::string("tier: ") + what]; }

  const ClientWorld shared_;
  const Trial::Brokers& brokers_;
  SimBucket& bucket_;
  const bool has_right_clocks_;
  Random random_;
  TierChecker checker_;
  bool reads_ = !shared_.plan->topics.empty();  // other trials have readers that go back
  bool has_faults_ = true;
  MonotonicTime enables_at_;
  double trouble_chance_ = 0;  // in each turn
  Trouble trouble_ = Trouble::kNone;
  MonotonicTime trouble_until_;
  BrokerId troubled_ = kNoBroker;
  MonotonicTime misleads_again_;
  std::map<std::string, bool> is_changed_;  // by key: all its PUTs are, or none
  // Another cluster's catalog is there once, until the operator begins to confirm.
  std::optional<MonotonicTime> confirms_at_;
  std::set<std::pair<BrokerId, std::string>> listed_since_;
};

}  // namespace catamaran::sim
