// Asks other brokers, in the messages of the public API.
#pragma once

#include "broker/clocks/clock_watch.h"
#include "broker/front/api/remote_calls.h"
#include "broker/service/admin/other_brokers.h"

namespace catamaran::broker {

// `calls` must outlive it.
class RemoteBrokers final : public OtherBrokers {
 public:
  explicit RemoteBrokers(RemoteCalls* calls) : calls_(calls) {}
  void AskForHealth(BrokerId broker, MonotonicTime deadline,
                    Reply<std::vector<HealthFinding>> reply) override;
  void AskForQuorum(BrokerId leader, const Caller& caller, MonotonicTime deadline,
                    Reply<QuorumView> reply) override;

 private:
  RemoteCalls* const calls_;
};

// Asks another broker for its time.
void AskForTime(RemoteCalls& calls, BrokerId broker, MonotonicTime deadline,
                ClockWatchOptions::Answer answer);

}  // namespace catamaran::broker
