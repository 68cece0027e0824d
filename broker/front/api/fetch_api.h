// ConsumerService without gRPC: records as messages.
#pragma once

#include "broker/front/api/api_context.h"
#include "broker/service/call.h"
#include "catamaran/v1/consumer_service.pb.h"

namespace catamaran::broker {

// Thread-safe; keeps no state of its own. `context` must outlive it and the calls.
class FetchApi {
 public:
  explicit FetchApi(const ApiContext* context) : context_(context) {}

  // Forwards the call if another broker leads the partition.
  void Fetch(const CallContext& call, v1::FetchRequest request, Reply<v1::FetchResponse> reply);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
