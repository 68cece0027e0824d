// The internal topic in which coordinators store their decisions about transactions.
#pragma once

namespace catamaran::metadata {

inline constexpr char kTransactionsTopic[] = "__transaction_state";

}  // namespace catamaran::metadata
