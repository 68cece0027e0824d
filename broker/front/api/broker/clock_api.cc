// BrokerApi: the calls about clocks, which the broker whose clock it is answers.
#include <utility>

#include "base/error.h"
#include "broker/front/api/broker/forward_to_broker.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/health_convert.h"
#include "broker/service/admin/brokers.h"

namespace catamaran::broker {

void BrokerApi::DescribeClock(const CallContext& call, v1::DescribeClockRequest request,
                              Reply<v1::DescribeClockResponse> reply) {
  const BrokerId id = request.has_broker_id() ? BrokerId(request.broker_id()) : context_->self;
  if (id != context_->self)
    return ForwardToBroker(*context_, call, Method::kDescribeClock, id, request, std::move(reply));
  const absl::StatusOr<BrokerClock> clock = DescribeOwnClock(*context_, call.caller);
  if (!clock.ok()) return reply(clock.status());
  v1::DescribeClockResponse response;
  ToProto(id, *clock, response.mutable_clock());
  reply(std::move(response));
}

void BrokerApi::ConfirmClock(const CallContext& call, v1::ConfirmClockRequest request,
                             Reply<v1::ConfirmClockResponse> reply) {
  if (!request.has_broker_id()) {
    return reply(
        MakeError(Reason::kInvalidArgument,
                  "broker_id is missing. Set it to the id of the broker whose clock is right.",
                  {{"field", "broker_id"}}));
  }
  const BrokerId id(request.broker_id());
  if (id != context_->self)
    return ForwardToBroker(*context_, call, Method::kConfirmClock, id, request, std::move(reply));
  const absl::StatusOr<bool> changed =
      ConfirmOwnClock(*context_, call.caller, request.validate_only());
  if (!changed.ok()) return reply(changed.status());
  v1::ConfirmClockResponse response;
  response.set_changed(*changed);
  ToProto(id, OwnClock(*context_), response.mutable_clock());
  reply(std::move(response));
}

}  // namespace catamaran::broker
