// An HTTP/1.1 server: one thread that serves many connections without waiting for any of them. So a
// client that sends or reads slowly, or not at all, only uses an entry in a table for a limited
// time, and delays no other client. The requests of one connection are answered one after another.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/net/channel.h"
#include "base/net/tls.h"
#include "broker/front/http/http_message.h"
#include "broker/methods/call.h"
#include "broker/metrics/metrics.h"

namespace catamaran::broker {

class Audit;

// Maximum of open connections. One more closes the one whose last request is the oldest.
inline constexpr size_t kHttpConnectionsMax = 512;
// The same for connections on reserved descriptors (broker/runtime/descriptor_reserve.h). They
// also get at most a quarter of those.
inline constexpr size_t kHttpReservedConnectionsMax = 8;
// Time until the last byte of a request's head: from accepting the connection, so with a TLS
// handshake, and for later requests from their first byte. Then the connection is closed.
inline constexpr Duration kHttpHeadTimeout = std::chrono::seconds(5);
// Likewise for the client to read an answer.
inline constexpr Duration kHttpAnswerTimeout = std::chrono::seconds(10);
// And to read each piece of a stream.
inline constexpr Duration kHttpPieceTimeout = std::chrono::seconds(60);
// Time for the client to close the connection after the last answer. If the server closed first,
// the client might lose the answer.
inline constexpr Duration kHttpLingerTimeout = std::chrono::seconds(1);

// What the connection shows about its client.
struct HttpCaller {
  std::string address;  // as Caller::address
  bool encrypted = false;
  PeerCertificate certificate;
  // Of one request, and can be null. It's canceled if the client closes the connection before the
  // answer, also if only for sending.
  std::shared_ptr<CallCancellation> leaving = nullptr;

  bool has_left() const { return leaving != nullptr && leaving->cancelled(); }
};

// Call it once, on any thread. It does nothing if the connection or the server has ended.
using HttpResponder = absl::AnyInvocable<void(HttpResponse)>;

struct HttpRoute {
  std::string method;  // "GET" also serves HEAD
  std::string path;    // a '*' at its end stands for any rest
  // Called on the server's thread: it must not block.
  absl::AnyInvocable<void(const HttpCaller&, HttpRequest, HttpResponder) const> handler;
  size_t body_bytes_max = 0;  // more: 413
  // What that limit is raised by at the moment. These bytes don't count toward `bodies_bytes_max`,
  // so as many of the largest bodies fit as before.
  std::function<size_t()> added_body_bytes = nullptr;
};

struct HttpOptions {
  std::string host = "127.0.0.1";       // a name or an address
  int port = 0;                         // 0: any free port
  std::string setting = "listen.http";  // names the address in errors
  HttpHeaders headers;                  // of every response
  TlsMode tls = TlsMode::kOff;
  // These must outlive the server. They are needed only with TLS.
  const TlsSource* certificates = nullptr;
  Counters* counters = nullptr;
  Audit* audit = nullptr;  // can be null

  size_t bodies_bytes_max = 64u << 20;                  // of all unanswered requests. More: 503
  Duration body_timeout = std::chrono::seconds(30);     // then the connection is closed
  Duration handler_timeout = std::chrono::seconds(30);  // then 503
  Duration idle_timeout = std::chrono::seconds(75);     // between two requests
};

class HttpLoop {
 public:
  // Listens when it returns. The first route that matches gets a request. kAddressInUse;
  // kInvalidConfig if the host isn't an address of this machine.
  static absl::StatusOr<std::unique_ptr<HttpLoop>> Start(const HttpOptions& options,
                                                         std::vector<HttpRoute> routes);
  virtual ~HttpLoop() = default;  // closes every connection and joins the thread
  virtual int port() const = 0;
};

}  // namespace catamaran::broker
