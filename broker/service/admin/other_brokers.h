// What this broker asks others for administration. broker/front/api has the implementation.
#pragma once

#include <vector>

#include "base/ids.h"
#include "broker/service/admin/findings.h"
#include "broker/service/call.h"

namespace catamaran::broker {

struct QuorumView;  // quorum.h

// Thread-safe. Each reply comes once, on any thread, by the deadline or a little later.
class OtherBrokers {
 public:
  virtual ~OtherBrokers() = default;
  // The findings that `broker` has without asking others.
  virtual void AskForHealth(BrokerId broker, MonotonicTime deadline,
                            Reply<std::vector<HealthFinding>> reply) = 0;
  virtual void AskForQuorum(BrokerId leader, const Caller& caller, MonotonicTime deadline,
                            Reply<QuorumView> reply) = 0;
};

}  // namespace catamaran::broker
