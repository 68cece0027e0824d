#include "broker/front/console/session.h"

#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/front/console/provider_login.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/web/identity.h"
#include "broker/front/web/url_text.h"
#include "broker/service/admin/security.h"
#include "schema/json_text.h"

namespace catamaran::broker {
namespace {

// A provider's token with many groups doesn't fit into one.
constexpr std::array<std::string_view, 3> kTokenCookies = {"login", "login-2", "login-3"};
// A browser runs the timers of a hidden page once a minute.
constexpr int64_t kRefreshBeforeMs = 150'000;

// The names of the configuration, in the order of their enums.
constexpr std::array kModeNames = {"off", "optional", "required"};
constexpr std::array kLoginKindNames = {"certificate", "scram-sha-256", "scram-sha-512", "plain",
                                        "oauthbearer"};

// Also if a proxy has ended the browser's TLS.
bool UsesHttps(const Exchange& exchange) {
  return exchange.client.encrypted || exchange.request.header("origin").starts_with("https://");
}

// Without a token, it removes them.
void SetTokenCookies(const Exchange& exchange, std::string_view token, Duration lifetime,
                     HttpHeaders* headers) {
  for (const std::string_view name : kTokenCookies) {
    const std::string_view part = token.substr(0, kTokenCookieBytesMax);
    token.remove_prefix(part.size());
    if (part.empty() && OwnCookie(exchange, name).empty()) continue;
    SetOwnCookie(exchange, name, part, part.empty() ? Duration(0) : lifetime, headers);
  }
}

void RemoveRefreshCookie(const Exchange& exchange, HttpHeaders* headers) {
  if (OwnCookie(exchange, kRefreshCookie).empty()) return;
  SetOwnCookie(exchange, kRefreshCookie, "", Duration(0), headers);
}

nlohmann::json DescribeListeners(const std::vector<ListenerOptions>& listeners) {
  nlohmann::json list = nlohmann::json::array();
  for (const ListenerOptions& listener : listeners) {
    nlohmann::json& one = list.emplace_back();
    one["name"] = listener.name;
    one["protocol"] = listener.protocol == ListenerOptions::Protocol::kKafka ? "kafka" : "grpc";
    one["address"] = listener.advertised;
    one["tls"] = kModeNames[static_cast<size_t>(listener.tls)];
    one["login"] = kModeNames[static_cast<size_t>(listener.login)];
    one["mechanisms"] = nlohmann::json::array();
    for (const Mechanism mechanism : listener.mechanisms) {
      one["mechanisms"].push_back(kLoginKindNames[static_cast<size_t>(mechanism)]);
    }
  }
  return list;
}

}  // namespace

void SetOwnCookie(const Exchange& exchange, std::string_view name, std::string_view value,
                  Duration lifetime, HttpHeaders* headers) {
  const bool secure =
      UsesHttps(exchange) ||
      !CookieOf(exchange.request.header("cookie"), Cat("__Host-catamaran-", name)).empty();
  headers->emplace_back("Set-Cookie", Cat(secure ? "__Host-" : "", "catamaran-", name, "=", value,
                                          "; Path=/; HttpOnly; SameSite=Strict; Max-Age=",
                                          std::chrono::ceil<std::chrono::seconds>(lifetime).count(),
                                          secure ? "; Secure" : ""));
}

// Over TLS, only the name that neither another host nor a page without TLS can set.
std::string_view OwnCookie(const Exchange& exchange, std::string_view name) {
  const std::string_view cookies = exchange.request.header("cookie");
  const std::string_view secure = CookieOf(cookies, Cat("__Host-catamaran-", name));
  return !secure.empty() || UsesHttps(exchange) ? secure
                                                : CookieOf(cookies, Cat("catamaran-", name));
}

std::string TokenInCookies(const Exchange& exchange) {
  std::string token;
  for (const std::string_view name : kTokenCookies) token += OwnCookie(exchange, name);
  return token;
}

void ServeSession(const ConsoleRef& console, Exchange exchange) {
  const ListenerOptions& listener = console->listener;
  const Authenticator* const authenticator = AuthenticatorOf(exchange);
  HttpHeaders cookies;
  absl::StatusOr<Caller> caller = Caller();
  if (authenticator != nullptr) {
    const std::string login = LoginOf(exchange);
    if (!login.empty()) caller = CallerOfLogin(exchange, login);
    if (!caller.ok() && !absl::IsUnauthenticated(caller.status()))
      return exchange.Fail(caller.status());
    if (!caller.ok()) SetTokenCookies(exchange, "", Duration(0), &cookies);
    if (!caller.ok() || login.empty()) caller = authenticator->WithoutLogin(ArrivalOf(exchange));
  }
  exchange.caller = caller.value_or(Caller{.principal = ""});
  const auto offers = [&](Mechanism mechanism) {
    return authenticator != nullptr && listener.mechanisms.contains(mechanism) &&
           ArrivalOf(exchange).encrypted;
  };
  nlohmann::json session;
  session["principal"] = exchange.caller.principal;
  std::vector<std::string> groups = exchange.caller.groups;
  std::erase_if(groups, [](const std::string& each) { return !each.starts_with("Group:"); });
  session["groups"] = groups;
  session["expires_at_ms"] = exchange.caller.expires.value();
  session["refresh"] =
      exchange.caller.expires != TimestampMs(0) &&
      exchange.caller.expires - console->api->clock->WallNow() < kRefreshBeforeMs &&
      !OwnCookie(exchange, kRefreshCookie).empty();
  session["login"] = kModeNames[static_cast<size_t>(listener.login)];
  session["password"] = offers(Mechanism::kPlain);
  session["oidc"] = offers(Mechanism::kOAuthBearer) && !console->options.oidc_client_id.empty();
  session["read_only"] = exchange.is_read_only();
  session["broker_id"] = console->api->self.value();
  session["version"] = caller.ok() ? console->api->version : "";
  session["schema_registry_url"] = caller.ok() ? console->options.schema_registry_url : "";
  session["listeners"] =
      caller.ok() ? DescribeListeners(console->options.client_listeners) : nlohmann::json::array();
  HttpResponse response =
      JsonResponse(session.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  response.headers.insert(response.headers.end(), cookies.begin(), cookies.end());
  exchange.reply(std::move(response));
}

void ServeLogin(const ConsoleRef& console, Exchange exchange) {
  const std::string& body = exchange.request.body;
  const std::string user = JsonTextOf(body, "user");
  if (!IsJson(body) || user.empty() || user.find(':') != std::string::npos) {
    return exchange.Fail(
        MakeError(Reason::kInvalidArgument,
                  R"(Send {"user": ..., "password": ...}. The name can't have a colon.)"));
  }
  const absl::StatusOr<Caller> caller = CallerOfLogin(
      exchange, "Basic " + absl::Base64Escape(Cat(user, ":", JsonTextOf(body, "password"))));
  if (!caller.ok()) return exchange.Fail(caller.status());
  const Duration lifetime = console->options.login_lifetime;
  const auto token = AuthenticatorOf(exchange)->IssueToken(*caller, lifetime);
  if (!token.has_value()) {
    return exchange.Fail(MakeError(Reason::kUnauthenticated, "The password has just changed."));
  }
  HttpResponse response = JsonResponse("{}");
  SetTokenCookies(exchange, token->text, lifetime, &response.headers);
  RemoveRefreshCookie(exchange, &response.headers);
  exchange.reply(std::move(response));
}

void LogInWithToken(Exchange exchange, const std::string& token, const std::string& principal,
                    HttpHeaders headers) {
  const absl::StatusOr<Caller> caller = CallerOfLogin(exchange, "Bearer " + token);
  if (!caller.ok()) return exchange.Fail(caller.status());
  if (!principal.empty() && caller->principal != principal) {
    return exchange.Fail(
        MakeError(Reason::kUnauthenticated, "The new token is another user's. Log in again."));
  }
  if (token.size() > kTokenCookies.size() * kTokenCookieBytesMax) {
    return exchange.Fail(MakeError(
        Reason::kUnauthenticated, Cat("The provider's token has ", token.size(),
                                      " bytes, too many for cookies. Have it name fewer groups.")));
  }
  const std::chrono::milliseconds left(caller->expires.value() -
                                       exchange.web->api->clock->WallNow().value());
  HttpResponse response = JsonResponse("{}");
  response.headers.insert(response.headers.end(), headers.begin(), headers.end());
  SetTokenCookies(exchange, token,
                  std::min<std::chrono::milliseconds>(left, std::chrono::days(400)),
                  &response.headers);
  exchange.reply(std::move(response));
}

// The cookies go, also if their copies can't be revoked.
void ServeLogout(const ConsoleRef& console, Exchange exchange) {
  const std::string login = LoginOf(exchange);
  absl::StatusOr<Caller> caller = Caller();
  if (!login.empty() && AuthenticatorOf(exchange) != nullptr)
    caller = CallerOfLogin(exchange, login);
  if (caller.ok() && caller->expires != TimestampMs(0)) {
    RevokeAtProvider(console, UrlDecoded(OwnCookie(exchange, kRefreshCookie)));
  }
  auto finish = [exchange = std::move(exchange)](const absl::Status& revoked) mutable {
    HttpResponse response = revoked.ok() ? JsonResponse("{}") : ErrorResponse(revoked);
    SetTokenCookies(exchange, "", Duration(0), &response.headers);
    RemoveRefreshCookie(exchange, &response.headers);
    exchange.reply(std::move(response));
  };
  if (!caller.ok()) {
    return finish(absl::IsUnauthenticated(caller.status()) ? absl::OkStatus() : caller.status());
  }
  if (caller->expires == TimestampMs(0)) return finish(absl::OkStatus());
  // A broker that is starting must not change the metadata.
  if (absl::Status open = console->admission->CheckOpen(); !open.ok()) return finish(open);
  LogOut(*console->api, *caller,
         [then = std::move(finish)](const auto& revoked) mutable { then(revoked.status()); });
}

}  // namespace catamaran::broker
