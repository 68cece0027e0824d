// Sends settlements to the leaders of their partitions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/queue/commands.h"
#include "broker/queue/service/workers.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

inline constexpr int kSettlementsPerRequestMax = 10'000;

// Each element is the settlement of one record, or the reason why that settlement is invalid.
using Settlements = std::vector<absl::StatusOr<SettledRange>>;

Settlements ParseSettlements(const std::string& queue, const std::vector<worker::Settlement>& sent);

enum class Outcomes : uint8_t {
  kExact,    // each settlement gets its own outcome
  kIgnored,  // adjacent records can share an outcome, which takes fewer ranges
};

// Calls `done` once, on any thread, with a status for each settlement. A settlement that went to
// the wrong broker is retried once; with kIgnored, for about kLockHandoverTime, since nobody else
// would. `context` must outlive the call.
void SettleAtLeaders(const ServiceContext* context, Caller caller, std::string queue,
                     Settlements settlements, Outcomes outcomes,
                     absl::AnyInvocable<void(std::vector<absl::Status>)> done);

// The Settle RPC: checks that the caller is a worker of the queue, and settles with exact outcomes.
void SettleForCaller(const ServiceContext* context, const Caller& caller, const std::string& queue,
                     const worker::Settlements& settlements,
                     Reply<std::vector<absl::Status>> reply);

}  // namespace catamaran::broker
