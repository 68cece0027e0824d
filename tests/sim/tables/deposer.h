// The faults that aim at a table's leader. It's cut off from the other brokers, or paused, just as
// it has got a write. Clients still reach it, and it doesn't learn that it's replaced.
#pragma once

#include <memory>
#include <vector>

#include "tests/sim/tables/chronicle.h"
#include "tests/sim/trial.h"

namespace catamaran::sim::tables {

class Deposer {
 public:
  // Both must outlive it, and it must outlive the brokers' lives.
  Deposer(Chronicle* chronicle, const Trial::Brokers* brokers);
  ~Deposer();

 private:
  class Tap;

  void ArmLater();
  void OnCall(SimBroker& broker, Method method);
  void Depose(SimBroker& broker);
  void SetIsolated(const SimBroker& isolated, bool is_cut);
  void MaybeHold(Method method);
  bool IsReplaced(const SimBroker& broker) const;
  Duration UpTo(Duration most) { return Duration(random_.Between(0, most.count())); }

  Chronicle& chronicle_;
  const Trial::Brokers& brokers_;
  World& world_;
  Random random_;
  std::vector<std::unique_ptr<Tap>> taps_;
  bool is_armed_ = false;
};

}  // namespace catamaran::sim::tables
