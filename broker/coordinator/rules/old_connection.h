// Kafka's protocol can't always tell a delayed request from a new one. But a client that has given
// up a request has also given up its connection. So a coordinator refuses such a request if the
// producer has used a newer connection since, or might have under another coordinator.
#pragma once

#include "absl/status/status.h"
#include "base/error.h"

namespace catamaran::broker {

// `is_sure`: this coordinator has seen the newer connection.
inline absl::Status OldConnection(bool is_sure) {
  return MakeError(Reason::kTransactionPending,
                   "The request might belong to an earlier transaction, since its connection is "
                   "older than the producer's newest one or than the coordinator.",
                   {{"old_connection", is_sure ? "1" : "0"}});
}

inline bool IsOldConnection(const absl::Status& status) {
  return NumberIn(status, "old_connection") >= 0;
}
inline bool IsSurelyOldConnection(const absl::Status& status) {
  return NumberIn(status, "old_connection") == 1;
}

}  // namespace catamaran::broker
