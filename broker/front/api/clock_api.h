// BrokerService's calls about clocks, without gRPC: answered by the broker whose clock it is.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/ids.h"
#include "broker/clocks/clock_watch.h"
#include "broker/front/api/remote_calls.h"
#include "broker/service/call.h"
#include "catamaran/v1/broker_service.pb.h"

namespace catamaran::broker {

// Thread-safe. Outlives the calls.
class ClockApi {
 public:
  // `others`: calls to other brokers; null: there are none. `is_known`: whether the metadata has a
  // broker. `disk_full_in`: the time until this broker's disk is full; nullopt: not foreseeable.
  // Both are thread-safe.
  ClockApi(BrokerId self, std::shared_ptr<ClockWatch> watch, RemoteCalls* others,
           std::function<bool(BrokerId)> is_known,
           std::function<std::optional<Duration>()> disk_full_in)
      : self_(self),
        watch_(std::move(watch)),
        others_(others),
        is_known_(std::move(is_known)),
        disk_full_in_(std::move(disk_full_in)) {}

  // Both: kInvalidArgument, kUnknownBroker, and what RemoteCalls::Call answers.
  void DescribeClock(const CallContext& call, v1::DescribeClockRequest request,
                     Reply<v1::DescribeClockResponse> reply);
  void ConfirmClock(const CallContext& call, v1::ConfirmClockRequest request,
                    Reply<v1::ConfirmClockResponse> reply);

  v1::BrokerClock OwnClock() const;

 private:
  // True if this takes care of `reply`: with the named broker's answer, or with an error.
  template <class Request, class Response>
  bool PassOn(const CallContext& call, Method method, BrokerId broker, const Request& request,
              Reply<Response>* reply);

  const BrokerId self_;
  const std::shared_ptr<ClockWatch> watch_;
  RemoteCalls* const others_;
  const std::function<bool(BrokerId)> is_known_;
  const std::function<std::optional<Duration>()> disk_full_in_;
};

// Asks another broker for its time.
void AskForTime(RemoteCalls& calls, BrokerId broker, MonotonicTime deadline,
                ClockWatchOptions::Answer answer);

}  // namespace catamaran::broker
