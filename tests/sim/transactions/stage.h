// What the clients of a seed with transactions share.
#pragma once

#include <string_view>

#include "tests/sim/sim_clients.h"
#include "tests/sim/transactions/ledger.h"

namespace catamaran::sim {

class Stage {
 public:
  enum class Act : uint8_t {
    kFaults,
    kRest,  // clients crash or finish their transaction, and begin no other one
    kLast,  // one instance of each id commits one more transaction
  };

  // All must outlive it.
  Stage(const ClientWorld& clients, const PowerCuts* cuts)
      : world(clients), ledger(clients, cuts), random_(clients.plan->seed + 79) {}

  // Call it right before a request is sent. At times, the network then holds the request or its
  // answer, and all that follows on the connection, until some time before the faults end.
  void MaybeHold(std::string_view request);

  const ClientWorld world;
  Ledger ledger;
  Act act = Act::kFaults;

  // What can fence the producer that has a transactional id.
  struct Rivalry {
    int64_t inits_sent = 0;  // without a pair, as are the next ones
    int64_t inits_ended = 0;
    MonotonicTime fenced_before;  // an init that was sent then has succeeded
    // Inits without an answer, and aborts by the operator. Each can fence one producer, at any
    // time.
    int64_t stray = 0;
  };
  std::map<std::string, Rivalry> rivalries;

 private:
  Random random_;
};

}  // namespace catamaran::sim
