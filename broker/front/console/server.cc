#include "broker/front/console/server.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "base/thread_executor.h"
#include "broker/front/console/answers.h"
#include "broker/front/console/assets.h"
#include "broker/front/console/gateway.h"
#include "broker/front/console/get_records.h"
#include "broker/front/console/post_records.h"
#include "broker/front/console/provider_login.h"
#include "broker/front/console/registry_routes.h"
#include "broker/front/console/session.h"
#include "broker/front/console/url_text.h"
#include "broker/front/http/http_parser.h"
#include "broker/runtime/host_port.h"
#include "broker/runtime/latch.h"

namespace catamaran::broker {
namespace {

constexpr size_t kSessionBodyBytesMax = 16 << 10;
// How many bodies of the largest size can be in memory.
constexpr size_t kLargestBodiesMax = 4;
// Above the longest wait that a request can ask for, with the longest pause for a quota.
constexpr Duration kConsoleHandlerTimeout =
    std::chrono::milliseconds(kProduceTimeoutMsMax) + 3 * kThrottleMax;

std::optional<HttpResponse> AssetFor(const HttpRequest& request) {
  for (const ConsoleAsset& asset : ConsoleAssets()) {
    if (asset.path != request.path) continue;
    const bool gzip = request.header("accept-encoding").find("gzip") != std::string_view::npos;
    const bool is_final = asset.path.starts_with("/assets/");
    HttpResponse response = {
        .body = std::string(gzip ? asset.gzipped : asset.bytes),
        .content_type = asset.content_type,
        .headers = {{"Cache-Control", is_final ? "max-age=31536000, immutable" : "no-cache"},
                    {"Vary", "Accept-Encoding"}}};
    if (gzip) response.headers.emplace_back("Content-Encoding", "gzip");
    return response;
  }
  return std::nullopt;
}

// Of /api/topics/NAME/records.
std::optional<std::string> TopicOfPath(std::string_view path) {
  const std::vector<std::string_view> parts = Split(path, '/');
  if (parts.size() != 5 || !path.starts_with("/api/topics/") || parts[4] != "records") {
    return std::nullopt;
  }
  return Shown(UrlDecoded(parts[3]));
}

template <class Serve>
void ServeOn(Mailbox& thread, Exchange exchange, Serve serve) {
  thread.Post([open = std::move(exchange), serve]() mutable { serve(std::move(open)); });
}

template <class Serve>
void ServeCallerOn(Mailbox& thread, Exchange exchange, Serve serve) {
  Mailbox& logins = exchange.console->logins;
  ServeOn(logins, std::move(exchange), [&thread, serve](Exchange open) {
    if (const absl::Status known = Identify(&open); !known.ok()) return open.Fail(known);
    ServeOn(thread, std::move(open), serve);
  });
}

}  // namespace

// The requests without a response. A client can close its connection, and leave a request behind.
struct ConsoleServer::Load {
  void Change(int64_t by) {
    MutexLock lock(&mu);
    bytes += by;
    if (bytes == 0 && idle != nullptr) std::exchange(idle, nullptr)->Set();
  }

  Mutex mu;
  int64_t bytes ABSL_GUARDED_BY(mu) = 0;
  std::shared_ptr<Latch> idle ABSL_GUARDED_BY(mu);
};

ConsoleServer::ConsoleServer(ConsoleRef console)
    : console_(std::move(console)), load_(std::make_shared<Load>()) {
  const bool is_registry = console_->options.is_registry();
  const auto add_thread = [&](Mailbox* mailbox, const char* name) {
    threads_.emplace_back(mailbox,
                          MakeThreadExecutor(Cat(is_registry ? "schemas-" : "console-", name),
                                             *console_->api->clock));
    mailbox->DeliverTo(threads_.back().second.get());
  };
  add_thread(&console_->logins, "logins");
  add_thread(&console_->calls, "calls");
  if (is_registry) {
    body_bytes_max_ = kRegistryBodyBytesMax;
    return;
  }
  add_thread(&console_->provider, "oidc");
  add_thread(&console_->reads, "reads");
  for (const ListenerOptions& listener : console_->options.client_listeners) {
    const absl::StatusOr<HostPort> address = ParseHostPort(listener.advertised);
    if (address.ok()) advertised_.insert(absl::AsciiStrToLower(address->host));
  }
  body_bytes_max_ = console_->admission->message_bytes_max() * 3 / 2;  // room for base64
}

size_t ConsoleServer::BodiesBytesMax() const {
  return std::max(kLargestBodiesMax * body_bytes_max_, HttpOptions().bodies_bytes_max);
}

std::vector<HttpRoute> ConsoleServer::MakeRoutes() {
  const bool is_registry = console_->options.is_registry();
  const auto receive = [this, is_registry](const HttpClient& client, HttpRequest request,
                                           HttpReply reply) {
    Exchange exchange = {console_, client, std::move(request), std::move(reply)};
    is_registry ? ReceiveForRegistry(std::move(exchange)) : Receive(std::move(exchange));
  };
  std::vector<HttpRoute> routes;
  if (is_registry) {
    for (const char* method : {"GET", "POST", "PUT", "DELETE"}) {
      routes.push_back({method, "/*", receive, body_bytes_max_});
    }
    return routes;
  }
  routes.push_back({"POST", "/api/session/*", receive, kSessionBodyBytesMax});
  routes.push_back({"POST", "/api/*", receive, body_bytes_max_});
  routes.push_back({"GET", "/*", receive});
  return routes;
}

absl::StatusOr<std::unique_ptr<ConsoleServer>> ConsoleServer::Start(ConsoleRef console,
                                                                    const std::string& host,
                                                                    int port) {
  std::unique_ptr<ConsoleServer> server(new ConsoleServer(std::move(console)));
  const Console& shared = *server->console_;
  const HttpOptions options = {.host = host,
                               .port = port,
                               .setting = shared.options.listener.key,
                               .headers = ProtectingHeaders(),
                               .tls = shared.options.listener.tls,
                               .certificates = shared.api->guards.tls,
                               .counters = shared.api->counters,
                               .audit = shared.api->guards.audit,
                               .bodies_bytes_max = server->BodiesBytesMax(),
                               .handler_timeout = kConsoleHandlerTimeout};
  CATAMARAN_ASSIGN_OR_RETURN(server->loop_, HttpLoop::Start(options, server->MakeRoutes()));
  return server;
}

ConsoleServer::~ConsoleServer() {
  console_->stopping = true;
  for (const auto& [mailbox, thread] : threads_) mailbox->DeliverTo(nullptr);
  loop_.reset();
  threads_.clear();
}

void ConsoleServer::AwaitResponses(MonotonicTime deadline) {
  const auto idle = std::make_shared<Latch>();
  {
    MutexLock lock(&load_->mu);
    load_->idle = idle;
  }
  load_->Change(0);
  idle->WaitUntil(deadline).IgnoreError();
}

void ConsoleServer::Receive(Exchange exchange) {
  const HttpRequest& request = exchange.request;
  HttpReply& reply = exchange.reply;
  Counters& counters = *console_->api->counters;
  if (const absl::Status own = CheckOrigin(request, advertised_, console_->options.hosts);
      !own.ok()) {
    counters.Add(Counter::kConsoleRefusals);
    return reply(ErrorResponse(own));
  }
  const bool is_post = request.method == "POST";
  if (std::optional<HttpResponse> asset = is_post ? std::nullopt : AssetFor(request)) {
    return reply(*std::move(asset));
  }
  counters.Add(Counter::kConsoleRequests);
  if (is_post && !HasJsonType(request)) {
    return reply(
        ErrorResponse(MakeError(Reason::kInvalidArgument,
                                "A POST needs the header 'Content-Type: application/json'."),
                      "415 Unsupported Media Type"));
  }
  if (Admit(&exchange)) Route(std::move(exchange));
}

// Its clients are programs with any Host and Content-Type. A page shows itself by its Origin.
void ConsoleServer::ReceiveForRegistry(Exchange exchange) {
  console_->api->counters->Add(Counter::kRegistryRequests);
  if (!exchange.request.header("origin").empty()) {
    return exchange.Fail(MakeError(Reason::kPermissionDenied,
                                   "Web pages can't call the schema registry. Use the console."));
  }
  if (Admit(&exchange)) ServeCallerOn(console_->calls, std::move(exchange), ServeRegistry);
}

bool ConsoleServer::Admit(Exchange* exchange) {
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

void ConsoleServer::Route(Exchange exchange) {
  Console& console = *console_;
  const std::string path = exchange.request.path;
  const bool is_post = exchange.request.method == "POST";
  if (const std::optional<std::string> topic = TopicOfPath(path)) {
    const auto serve = is_post ? ServePostRecords : ServeGetRecords;
    return ServeCallerOn(is_post ? console.calls : console.reads, std::move(exchange),
                         [serve, topic](Exchange open) { serve(std::move(open), *topic); });
  }
  if (path.starts_with("/api/catamaran.")) {
    if (is_post) return ServeCallerOn(console.calls, std::move(exchange), ServeMethod);
    HttpResponse response = ErrorResponse(
        MakeError(Reason::kInvalidArgument, "Call a method by POST, with a JSON body."),
        "405 Method Not Allowed");
    response.headers.emplace_back("Allow", "POST");
    return exchange.reply(std::move(response));
  }
  const auto is = [&](bool by_post, std::string_view route) {
    return by_post == is_post && path == route;
  };
  if (is(false, "/api/session")) return ServeOn(console.logins, std::move(exchange), ServeSession);
  if (is(true, "/api/session/login"))
    return ServeOn(console.logins, std::move(exchange), ServeLogin);
  if (is(true, "/api/session/logout"))
    return ServeOn(console.logins, std::move(exchange), ServeLogout);
  if (is(true, "/api/session/oidc"))
    return ServeOn(console.provider, std::move(exchange), ServeProviderLogin);
  exchange.reply(ErrorResponse(
      MakeError(Reason::kNotSupported,
                "Not found. The console is at /, records are at /api/topics/NAME/records, and "
                "/api/openapi.json describes the rest."),
      "404 Not Found"));
}

}  // namespace catamaran::broker
