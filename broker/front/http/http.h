// The second port: metrics and probes over HTTP/1.1, on a thread of its own
// (broker/front/http/http_loop.h), separate from the data path.
//
//   GET /metrics         Prometheus text: the broker and the whole cluster
//   GET /metrics/detail  Prometheus text: each partition whose log is open on this broker
//   GET /livez           200 while the process works at all
//   GET /readyz          200 when it serves: listener open, metadata loaded, not draining; else 503
//   GET /startupz        200 once recovery has ended; else 503
// Bodies give reasons, one line per check: "[+] metadata: at revision 12" or "[-] storage: ...".
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/front/http/http_loop.h"

namespace catamaran::broker {

// Maximum of requests for metrics whose login isn't checked yet. More: 503.
inline constexpr int kHttpLoginsWaitingMax = 64;

struct ProbeCheck {
  std::string name;
  bool ok = false;
  std::string detail;
};

// Whether a client with this "authorization" header can read the metrics. It can compute for
// milliseconds.
using HttpLoginCheck = absl::AnyInvocable<absl::Status(const HttpCaller&, std::string_view) const>;

// Called on the server's threads. They must be thread-safe, and never wait for a disk.
struct HttpSources {
  absl::AnyInvocable<std::string() const> metrics;
  absl::AnyInvocable<std::string() const> detail;
  absl::AnyInvocable<std::vector<ProbeCheck>() const> live;
  absl::AnyInvocable<std::vector<ProbeCheck>() const> ready;
  absl::AnyInvocable<std::vector<ProbeCheck>() const> started;
  HttpLoginCheck check_login;  // null: everybody can read the metrics. Probes never need a login
};

class HttpServer {
 public:
  // Listens when it returns. kAddressInUse; kInvalidConfig if the host isn't an address of this
  // machine.
  static absl::StatusOr<std::unique_ptr<HttpServer>> Start(const HttpOptions& options,
                                                           HttpSources sources);
  virtual ~HttpServer() = default;  // stops and joins
  virtual int port() const = 0;
};

}  // namespace catamaran::broker
