// Clients that replace the usual ones, with their own checks: transactions/ and queues/.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/sim_broker.h"
#include "tests/sim/sim_clients.h"

namespace catamaran::sim {

class Trial {
 public:
  using Brokers = std::vector<std::unique_ptr<SimBroker>>;
  // Runs the world until `done` or a violation. False: the limit came first.
  using RunUntil = std::function<bool(const std::function<bool()>& done, Duration limit)>;
  // All must outlive the trial.
  using Make = std::unique_ptr<Trial> (*)(const ClientWorld&, const Brokers*, RunUntil);

  virtual ~Trial() = default;

  virtual std::vector<std::string> hosts() const = 0;
  // After every event.
  virtual void Observe() = 0;
  // The faults have ended.
  virtual void Settle() = 0;
  // Once all replicas are in sync again.
  virtual void Finish() = 0;
};

}  // namespace catamaran::sim
