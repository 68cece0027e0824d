// For a group whose members prove to each other that they have one name, as brokers do.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "base/net/tls.h"

namespace catamaran {

// Whether a peer with the same authorities accepts the certificate of `context` for exactly the DNS
// name `name`, as a server and as a client. kInvalidConfig says why not.
absl::Status CheckForMutualTls(const TlsContext& context, const std::string& name, TimestampMs now);

}  // namespace catamaran
