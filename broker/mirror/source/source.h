// Another cluster with Kafka's protocol, as its file describes it.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/http/http_client.h"
#include "base/transport.h"
#include "broker/mirror/source/allowed_hosts.h"
#include "broker/mirror/source/sasl_client.h"
#include "broker/runtime/host_port.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kSourceBrokersMax = 1'000;

struct Source {
  std::vector<HostPort> brokers;  // for the first connection; at least one
  AllowedHosts hosts;             // includes theirs
  SourceLogin login;
  bool has_tls = false;
  // As Transport::Connect. A larger message breaks the connection.
  std::function<std::unique_ptr<Connection>(const HostPort&, size_t message_bytes_max, Executor*,
                                            ConnectionEvents)>
      connect;
  HttpCall registry;                      // the URL and the login of its schema registry
  catamaran::HttpClient* http = nullptr;  // null: it has no registry. It stops with the sources
};

// A source, and the executor on which all connections to it and their answers are handled.
struct SourceContext {
  Source source;
  Clock* clock = nullptr;
  Executor* executor = nullptr;
  int64_t batch_limit = 0;  // of this cluster; only a check has it
};

}  // namespace catamaran::broker::mirror
