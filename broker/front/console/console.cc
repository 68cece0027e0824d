#include "broker/front/console/console.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "broker/front/console/assets.h"
#include "broker/front/console/provider_login.h"
#include "broker/front/console/session.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/api_routes.h"
#include "broker/runtime/host_port.h"

namespace catamaran::broker {
namespace {

constexpr size_t kSessionBodyBytesMax = 16 << 10;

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

// Enforces W2 and W3 (README.md), and serves the files. Returns false if it has answered.
bool ScreenForConsole(const Console& console, const HostNames& advertised, Exchange* exchange) {
  const HttpRequest& request = exchange->request;
  HttpResponder& reply = exchange->reply;
  Counters& counters = *console.api->counters;
  if (const absl::Status own = CheckOrigin(request, advertised, console.options.hosts); !own.ok()) {
    counters.Add(Counter::kConsoleRefusals);
    reply(ErrorResponse(own));
    return false;
  }
  const bool is_post = request.method == "POST";
  if (std::optional<HttpResponse> asset = is_post ? std::nullopt : AssetFor(request)) {
    reply(*std::move(asset));
    return false;
  }
  counters.Add(Counter::kConsoleRequests);
  if (is_post && !HasJsonType(request)) {
    reply(ErrorResponse(MakeError(Reason::kInvalidArgument,
                                  "A POST needs the header 'Content-Type: application/json'."),
                        "415 Unsupported Media Type"));
    return false;
  }
  return true;
}

void RouteForConsole(const ConsoleRef& console, Exchange exchange) {
  const bool is_post = exchange.request.method == "POST";
  const auto is = [&](bool by_post, std::string_view route) {
    return by_post == is_post && exchange.request.path == route;
  };
  const auto serve_on = [&](Mailbox& thread, void (*serve)(const ConsoleRef&, Exchange)) {
    ServeOn(thread, std::move(exchange),
            [console, serve](Exchange open) { serve(console, std::move(open)); });
  };
  if (is(false, "/api/session")) return serve_on(console->logins, ServeSession);
  if (is(true, "/api/session/login")) return serve_on(console->logins, ServeLogin);
  if (is(true, "/api/session/logout")) return serve_on(console->logins, ServeLogout);
  if (is(true, "/api/session/oidc")) return serve_on(console->provider, ServeProviderLogin);
  RouteToApi(std::move(exchange));
}

}  // namespace

WebSite MakeConsoleSite(const ConsoleRef& console) {
  console->error_response = [](const absl::Status& error) { return ErrorResponse(error); };
  console->cookie_token = TokenInCookies;
  HostNames advertised;
  for (const ListenerOptions& listener : console->options.client_listeners) {
    const absl::StatusOr<HostPort> address = ParseHostPort(listener.advertised);
    if (address.ok()) advertised.insert(absl::AsciiStrToLower(address->host));
  }
  // With room for base64.
  const size_t body_bytes_max = console->admission->options().message_bytes_max * 3 / 2;
  const auto for_large_batches = [console, body_bytes_max] {
    return console->admission->message_bytes_max() * 3 / 2 - body_bytes_max;
  };
  return {.web = console,
          .threads = {{"console-logins", &console->logins},
                      {"console-calls", &console->calls},
                      {"console-oidc", &console->provider},
                      {"console-reads", &console->reads}},
          .routes = {{"POST", "/api/session/*", kSessionBodyBytesMax},
                     {"POST", "/api/*", body_bytes_max, for_large_batches},
                     {"PUT", "/api/topics/*", body_bytes_max, for_large_batches, /*is_raw=*/true},
                     {"DELETE", "/api/topics/*"},
                     {"GET", "/*"}},
          .body_bytes_max = body_bytes_max,
          .screen =
              [console, advertised](Exchange* exchange) {
                return ScreenForConsole(*console, advertised, exchange);
              },
          .serve = [console](Exchange exchange) { RouteForConsole(console, std::move(exchange)); }};
}

}  // namespace catamaran::broker
