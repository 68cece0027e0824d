// The values of broker/queue as messages between brokers. nullopt: no version sends such a message.
#pragma once

#include <optional>
#include <vector>

#include "broker/queue/commands.h"
#include "catamaran/internal/v1/queues.pb.h"

namespace catamaran::broker::queue_messages {

void MoveRecord(QueueRecord record, v1::StoredRecord* out);

internal::v1::StoreQueueRequest Encode(const StoreQueueCommand& command);
internal::v1::StoreQueueResponse Encode(const StoreQueueAnswer& answer);
internal::v1::AcquireRecordsRequest Encode(const AcquireRequest& request);
internal::v1::AcquireRecordsResponse Encode(AcquireAnswer answer);
internal::v1::SettleRecordsRequest Encode(const SettleRequest& request);
internal::v1::SettleRecordsResponse Encode(const std::vector<absl::Status>& outcomes);
internal::v1::InspectQueuesRequest Encode(const std::vector<QueueInspection>& inspections);
internal::v1::InspectQueuesResponse Encode(const QueueReports& reports);

std::optional<StoreQueueCommand> Parse(const internal::v1::StoreQueueRequest& message);
std::optional<StoreQueueAnswer> Parse(const internal::v1::StoreQueueResponse& message);
std::optional<AcquireRequest> Parse(const internal::v1::AcquireRecordsRequest& message);
std::optional<AcquireAnswer> Parse(internal::v1::AcquireRecordsResponse message);
std::optional<SettleRequest> Parse(const internal::v1::SettleRecordsRequest& message);
std::optional<std::vector<absl::Status>> Parse(const internal::v1::SettleRecordsResponse& message);
std::optional<std::vector<QueueInspection>> Parse(
    const internal::v1::InspectQueuesRequest& message);
std::optional<QueueReports> Parse(const internal::v1::InspectQueuesResponse& message);

}  // namespace catamaran::broker::queue_messages
