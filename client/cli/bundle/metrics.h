// Reads the metrics of brokers from their HTTP ports. Blocking, one thread.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "base/http/http_client.h"
#include "client/client_options.h"

namespace catamaran::cli {

inline constexpr size_t kMetricsBytesMax = 32 << 20;

// The text of /metrics at `address`, which is "host:port". If `options` use TLS, it first asks with
// TLS and their password or token. Since that port needn't have TLS, it then asks without, and
// never sends a login that way.
absl::StatusOr<std::string> ReadMetrics(HttpClient& http, const std::string& address,
                                        const client::ClientOptions& options);

}  // namespace catamaran::cli
