// The part of a seed that tries to break transactions (README.md): its clients, the checks between
// events, and the end.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/sim_broker.h"
#include "tests/sim/sim_clients.h"

namespace catamaran::sim {

// Gives `plan` transactions, and takes all other load away.
void PlanTransactions(Plan* plan);

class TransactionTrial {
 public:
  using Brokers = std::vector<std::unique_ptr<SimBroker>>;
  // Runs the world until `done` or a violation. False: the limit came first.
  using RunUntil = std::function<bool(const std::function<bool()>& done, Duration limit)>;

  // All must outlive it.
  static std::unique_ptr<TransactionTrial> Make(const ClientWorld& world, const Brokers* brokers,
                                                RunUntil run_until);
  virtual ~TransactionTrial() = default;

  virtual std::vector<std::string> hosts() const = 0;
  // After every event.
  virtual void Observe() = 0;
  // The faults have ended.
  virtual void Settle() = 0;
  // Once all replicas are in sync again.
  virtual void Finish() = 0;
};

}  // namespace catamaran::sim
