#include "broker/front/web/server.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "base/thread_executor.h"
#include "broker/front/http/http_parser.h"
#include "broker/runtime/latch.h"

namespace catamaran::broker {
namespace {

// How many bodies of the largest size can be in memory.
constexpr size_t kLargestBodiesMax = 4;
// Above the longest wait that a request can ask for, with the longest pause for a quota.
constexpr Duration kWebHandlerTimeout =
    std::chrono::milliseconds(kProduceTimeoutMsMax) + 3 * kThrottleMax;

bool HasContentCoding(const HttpRequest& request) {
  const std::string codings = absl::AsciiStrToLower(ToAbsl(request.header("content-encoding")));
  for (const char* coding : {"gzip", "deflate", "br", "zstd", "compress"}) {
    if (codings.find(coding) != codings.npos) return true;
  }
  return false;
}

// Some clients put a character set into Content-Encoding, or name a coding that they don't use.
bool HasCompressedBody(const HttpRequest& request) {
  const size_t first = request.body.find_first_not_of(" \t\r\n");
  if (first == std::string::npos || request.body[first] == '{' || request.body[first] == '[') {
    return false;
  }
  return HasContentCoding(request) || request.body.starts_with("\x1f\x8b");  // gzip's first bytes
}

}  // namespace

// The requests without a response. A client can close its connection, and leave a request behind.
struct WebServer::Load {
  void Change(int64_t by) {
    MutexLock lock(&mu);
    bytes += by;
    if (bytes == 0 && idle != nullptr) std::exchange(idle, nullptr)->Set();
  }

  Mutex mu;
  int64_t bytes ABSL_GUARDED_BY(mu) = 0;
  std::shared_ptr<Latch> idle ABSL_GUARDED_BY(mu);
};

WebServer::WebServer(WebSite site) : site_(std::move(site)), load_(std::make_shared<Load>()) {
  for (const WebSite::Thread& thread : site_.threads) {
    threads_.push_back(MakeThreadExecutor(thread.name, *site_.web->api->clock));
    thread.mailbox->DeliverTo(threads_.back().get());
  }
}

size_t WebServer::BodiesBytesMax() const {
  return std::max(kLargestBodiesMax * site_.body_bytes_max, HttpOptions().bodies_bytes_max);
}

std::vector<HttpRoute> WebServer::MakeRoutes() {
  const auto receive = [this](bool is_raw, const HttpCaller& client, HttpRequest request,
                              HttpResponder reply) {
    Exchange exchange = {site_.web, client, std::move(request), std::move(reply)};
    if (!site_.screen(&exchange)) return;
    if (is_raw ? HasContentCoding(exchange.request) : HasCompressedBody(exchange.request)) {
      return exchange.Fail(MakeError(Reason::kInvalidArgument,
                                     "The body is compressed, which this port doesn't support. "
                                     "Send it uncompressed, and without Content-Encoding."));
    }
    if (Admit(&exchange)) site_.serve(std::move(exchange));
  };
  std::vector<HttpRoute> routes;
  for (const WebSite::Route& route : site_.routes) {
    routes.push_back({route.method, route.path, std::bind_front(receive, route.is_raw),
                      route.body_bytes_max, route.added_body_bytes});
  }
  return routes;
}

absl::StatusOr<std::unique_ptr<WebServer>> WebServer::Start(WebSite site, const std::string& host,
                                                            int port) {
  std::unique_ptr<WebServer> server(new WebServer(std::move(site)));
  const WebContext& shared = *server->site_.web;
  const HttpOptions options = {.host = host,
                               .port = port,
                               .setting = shared.listener.key,
                               .headers = ProtectingHeaders(),
                               .tls = shared.listener.tls,
                               .certificates = shared.api->security.tls,
                               .counters = shared.api->counters,
                               .audit = shared.api->security.audit,
                               .bodies_bytes_max = server->BodiesBytesMax(),
                               .handler_timeout = kWebHandlerTimeout};
  CATAMARAN_ASSIGN_OR_RETURN(server->loop_, HttpLoop::Start(options, server->MakeRoutes()));
  return server;
}

WebServer::~WebServer() {
  site_.web->stopping = true;
  for (const WebSite::Thread& thread : site_.threads) thread.mailbox->DeliverTo(nullptr);
  loop_.reset();
  threads_.clear();
}

void WebServer::AwaitResponses(MonotonicTime deadline) {
  const auto idle = std::make_shared<Latch>();
  {
    MutexLock lock(&load_->mu);
    load_->idle = idle;
  }
  load_->Change(0);
  idle->WaitUntil(deadline).IgnoreError();
}

bool WebServer::Admit(Exchange* exchange) {
  const auto bytes = static_cast<int64_t>(exchange->request.body.size() + kHttpHeadBytesMax);
  const auto bytes_max =
      static_cast<int64_t>(BodiesBytesMax() + kHttpConnectionsMax * kHttpHeadBytesMax);
  if (MutexLock lock(&load_->mu); load_->bytes + bytes > bytes_max) {
    exchange->Fail(MakeError(Reason::kOverloaded,
                             "Too many requests are in progress over HTTP. Retry after a pause."));
    return false;
  }
  load_->Change(bytes);
  StreamCredit counted(nullptr, [load = load_, bytes](const void*) { load->Change(-bytes); });
  // It counts until the socket has taken the response, or until the reply is dropped.
  exchange->reply = [counted = std::move(counted),
                     send = std::move(exchange->reply)](HttpResponse response) mutable {
    response.credit = std::make_shared<std::pair<StreamCredit, StreamCredit>>(
        std::move(counted), std::move(response.credit));
    send(std::move(response));
  };
  return true;
}

}  // namespace catamaran::broker
