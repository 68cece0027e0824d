// BrokerService's calls about clocks, without gRPC: answered by the broker whose clock it is.
#pragma once

#include "broker/front/api/api_context.h"
#include "catamaran/v1/broker_service.pb.h"

namespace catamaran::broker {

// Thread-safe. `context` must outlive it and the calls.
class ClockApi {
 public:
  explicit ClockApi(const ApiContext* context) : context_(context) {}

  void DescribeClock(const CallContext& call, v1::DescribeClockRequest request,
                     Reply<v1::DescribeClockResponse> reply);
  void ConfirmClock(const CallContext& call, v1::ConfirmClockRequest request,
                    Reply<v1::ConfirmClockResponse> reply);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
