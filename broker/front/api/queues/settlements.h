// Brings settlements to the leaders of their partitions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/front/api/api_context.h"
#include "broker/queue/commands.h"
#include "catamaran/v1/queue_service.pb.h"

namespace catamaran::broker {

inline constexpr int kSettlementsPerRequestMax = 10'000;

// Each is one record, or why it's invalid.
using Settlements = std::vector<absl::StatusOr<SettledRange>>;

// kInvalidArgument if there are none, or too many.
absl::StatusOr<Settlements> ParseSettlements(
    const std::string& queue, const google::protobuf::RepeatedPtrField<v1::Settlement>& messages);

enum class Outcomes : uint8_t {
  kExact,    // each settlement gets its own
  kIgnored,  // neighbors can share one, which takes fewer ranges
};

// Calls `done` once, on any thread, with a status for each settlement. One that went to the wrong
// broker is retried once. `context` must outlive the call.
void SettleAtLeaders(const ApiContext* context, Caller caller, std::string queue,
                     Settlements settlements, Outcomes outcomes,
                     absl::AnyInvocable<void(std::vector<absl::Status>)> done);

void AddFailures(const std::vector<absl::Status>& statuses,
                 google::protobuf::RepeatedPtrField<v1::SettleFailure>* failures);

}  // namespace catamaran::broker
