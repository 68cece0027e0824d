// BrokerService without gRPC, except the calls about clocks (clock_api.h).
#pragma once

#include <cstdint>

#include "broker/front/api/api_context.h"
#include "catamaran/v1/broker_service.pb.h"

namespace catamaran::broker {

inline constexpr int32_t kListBrokersPageSizeMax = 1'000;  // the default, too

// Thread-safe. `context` must outlive it and the calls.
class BrokerApi {
 public:
  explicit BrokerApi(const ApiContext* context) : context_(context) {}

  void ListBrokers(const CallContext& call, v1::ListBrokersRequest request,
                   Reply<v1::ListBrokersResponse> reply);
  void DescribeBroker(const CallContext& call, v1::DescribeBrokerRequest request,
                      Reply<v1::DescribeBrokerResponse> reply);
  void DrainBroker(const CallContext& call, v1::DrainBrokerRequest request,
                   Reply<v1::DrainBrokerResponse> reply);
  void UndrainBroker(const CallContext& call, v1::UndrainBrokerRequest request,
                     Reply<v1::UndrainBrokerResponse> reply);
  void CheckRestart(const CallContext& call, v1::CheckRestartRequest request,
                    Reply<v1::CheckRestartResponse> reply);
  void DecommissionBroker(const CallContext& call, v1::DecommissionBrokerRequest request,
                          Reply<v1::DecommissionBrokerResponse> reply);
  void RecommissionBroker(const CallContext& call, v1::RecommissionBrokerRequest request,
                          Reply<v1::RecommissionBrokerResponse> reply);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
