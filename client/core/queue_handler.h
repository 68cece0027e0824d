// Calls a user's handler. The parts of the library that use gRPC are compiled without exceptions,
// so they can't catch one.
#pragma once

#include "client/queue.h"

namespace catamaran::client::core {

// The handler's result. Absent: it threw an exception, whose text is in `exception`.
std::optional<absl::Status> CallQueueHandler(const QueueHandler& handler,
                                             const QueueDelivery& delivery, std::string* exception);

}  // namespace catamaran::client::core
