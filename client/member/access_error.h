// The errors that keep a client out until a person changes a certificate, a login or a permission.
#pragma once

#include "absl/status/status.h"
#include "base/error.h"

namespace catamaran::client::core {

// The user gets these at once. A retry would hide them, and count as another failed login.
inline bool IsAccessError(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  return reason == Reason::kUnauthenticated || reason == Reason::kPermissionDenied ||
         reason == Reason::kTlsFailed;
}

}  // namespace catamaran::client::core
