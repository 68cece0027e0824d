// Looks at the last stable offsets of all replicas (T2).
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "broker/replica/core/commands.h"
#include "tests/sim/sim_broker.h"
#include "tests/sim/transactions/ledger.h"

namespace catamaran::sim {

class StableOffsets {
 public:
  // Both must outlive it.
  StableOffsets(const std::vector<std::unique_ptr<SimBroker>>* brokers, Ledger* ledger)
      : brokers_(brokers), ledger_(ledger) {}

  // Between events. The next two return what it has seen last.
  void Check();
  // A replica with records at or above its last stable offset. Empty: there is none.
  std::string Unstable() const;
  int64_t EndOf(const Ledger::Partition& partition) const;

 private:
  struct Seen {
    std::string name;
    MonotonicTime at;
    broker::PartitionView view;
  };
  using Replica = std::tuple<TopicPartitionId, BrokerId, uint64_t>;  // with the broker's start

  void Compare(const Ledger::Partition& partition, const Replica& replica, const Seen& now);

  const std::vector<std::unique_ptr<SimBroker>>* const brokers_;
  Ledger* const ledger_;
  std::map<Replica, Seen> replicas_;
  std::map<std::pair<TopicPartitionId, Offset>, Seen> by_high_watermark_;
};

}  // namespace catamaran::sim
