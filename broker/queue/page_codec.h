// The runs of a page as messages, for the coordinator's log and for calls between brokers.
#pragma once

#include <optional>

#include "broker/queue/state.h"
#include "catamaran/internal/v1/queues.pb.h"

namespace catamaran::broker {

using QueueRunList = google::protobuf::RepeatedPtrField<internal::v1::QueueRun>;

void EncodeRuns(const QueuePage& page, QueueRunList* out);
// nullopt: no version writes such runs.
std::optional<QueuePage> ParseRuns(int64_t index, const QueueRunList& runs);

}  // namespace catamaran::broker
