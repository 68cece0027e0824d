// The sizes of a broker's replicas, for the handlers of topics.
#pragma once

#include <utility>

#include "broker/front/api/handlers.h"

namespace catamaran::broker {

// Asks in this broker's own name. `broker` can be this one.
inline void AskForReplicaSizes(const ServiceContext& context, BrokerId broker, bool of_trash,
                               MonotonicTime deadline, Reply<v1::ListReplicaSizesResponse> reply) {
  v1::ListReplicaSizesRequest request;
  request.set_deleted(of_trash);
  if (!context.router.IsRemote(broker)) {
    return PartitionApi(&context).ListReplicaSizes({.caller = BrokerItself()}, request,
                                                   std::move(reply));
  }
  context.router.Call<v1::ListReplicaSizesResponse>(
      broker, Method::kListReplicaSizes, BrokerItself(), request, deadline, std::move(reply));
}

}  // namespace catamaran::broker
