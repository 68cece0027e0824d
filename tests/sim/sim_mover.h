// An operator who moves partitions between brokers while everything else goes on, under all faults;
// cancels some moves, and gives others a new target half-way.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "tests/sim/history.h"
#include "tests/sim/sim_broker.h"
#include "tests/sim/sim_clients.h"

namespace catamaran::sim {

class SimMover {
 public:
  SimMover(World* world, const std::vector<std::unique_ptr<SimBroker>>* brokers, Coverage* coverage,
           const Plan& plan);

  void Begin();
  void End() { moving_ = false; }
  // What is missing: a move that hasn't ended, or what one left behind; empty: nothing.
  std::string Unsettled() const;

 private:
  void MoveLater();
  void Move();
  void Submit(metadata::Command command);
  metadata::ImageRef AnyImage() const;  // null while no broker is up

  World* const world_;
  const std::vector<std::unique_ptr<SimBroker>>* const brokers_;
  Coverage* const coverage_;
  Random random_;
  bool moving_ = false;
};

}  // namespace catamaran::sim
