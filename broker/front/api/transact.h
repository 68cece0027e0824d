// One call of Transact, on the broker of its writer's coordinator.
#pragma once

#include "broker/front/api/api_context.h"
#include "broker/service/call.h"
#include "catamaran/v1/transaction_service.pb.h"

namespace catamaran::broker {

inline constexpr size_t kTransactPartitionsMax = 1'000;

// Checks what doesn't depend on the cluster: a request that fails here was never committed.
absl::Status CheckTransact(const v1::TransactRequest& request);

// The request has passed CheckTransact. `context` must outlive the call.
void RunTransact(const ApiContext* context, const CallContext& call, v1::TransactRequest request,
                 Reply<v1::TransactResponse> reply);

}  // namespace catamaran::broker
