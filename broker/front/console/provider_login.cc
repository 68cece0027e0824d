#include "broker/front/console/provider_login.h"

#include <openssl/sha.h>

#include <array>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/front/console/session.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/web/identity.h"
#include "broker/front/web/url_text.h"
#include "broker/security/oidc.h"
#include "broker/security/oidc_fetch.h"
#include "broker/security/scram.h"
#include "schema/json_text.h"

namespace catamaran::broker {
namespace {

// STATE:VERIFIER:REDIRECT_URI, each encoded as in a URL.
constexpr std::string_view kFlowCookie = "oidc";
constexpr Duration kFlowLifetime = std::chrono::minutes(10);
constexpr size_t kRedirectUriBytesMax = 1'000;

std::string ChallengeOf(const std::string& verifier) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(verifier.data()), verifier.size(), hash.data());
  return absl::WebSafeBase64Escape({reinterpret_cast<const char*>(hash.data()), hash.size()});
}

absl::Status ProviderFailed(std::string_view why) {
  return MakeError(Reason::kUnauthenticated,
                   Cat("The login at the OIDC provider failed: ", why,
                       ". Try again, or ask an administrator to check the keys console.oidc_*."));
}

absl::StatusOr<std::string> ProviderEndpoint(const Console& console, std::string_view name) {
  const OidcOptions& oidc = console.options.oidc;
  const absl::StatusOr<std::string> discovery =
      FetchFromProvider(DiscoveryUrlOf(oidc.issuer), oidc.ca_file, console.stopping);
  if (!discovery.ok()) return ProviderFailed(FromAbsl(discovery.status().message()));
  const std::string url = JsonTextOf(*discovery, name);
  if (JsonTextOf(*discovery, "issuer") == oidc.issuer && IsPrivateUrl(url)) return url;
  return ProviderFailed(Cat("its discovery document has another issuer, or no safe ", name));
}

absl::Status BeginFlow(const Console& console, Exchange& exchange) {
  const ConsoleOptions& options = console.options;
  const std::string redirect = JsonTextOf(exchange.request.body, "redirect_uri");
  const std::string_view origin = exchange.request.header("origin");
  if (origin.empty() || !redirect.starts_with(Cat(origin, "/")) ||
      redirect.size() > kRedirectUriBytesMax) {
    return MakeError(Reason::kInvalidArgument,
                     "\"redirect_uri\" must be the console's own address.");
  }
  CATAMARAN_ASSIGN_OR_RETURN(std::string url, ProviderEndpoint(console, "authorization_endpoint"));
  const std::string state = absl::WebSafeBase64Escape(SecureRandomBytes(16));
  const std::string verifier = absl::WebSafeBase64Escape(SecureRandomBytes(32));
  url +=
      Cat(url.find('?') == std::string::npos ? "?" : "&",
          "response_type=code&client_id=", UrlEncoded(options.oidc_client_id),
          "&scope=", UrlEncoded(options.oidc_scopes), "&redirect_uri=", UrlEncoded(redirect),
          "&state=", state, "&code_challenge_method=S256&code_challenge=", ChallengeOf(verifier));
  for (std::string_view parameter : Split(options.oidc_parameters, ' ')) {
    const size_t equals = parameter.find('=', 1);
    if (equals == std::string_view::npos) continue;
    url += Cat("&", UrlEncoded(parameter.substr(0, equals)), "=",
               UrlEncoded(parameter.substr(equals + 1)));
  }
  std::string json = "{\"url\":";
  AppendJsonString(&json, Shown(url));
  HttpResponse response = JsonResponse(json + "}");
  SetOwnCookie(exchange, kFlowCookie, Cat(state, ":", verifier, ":", UrlEncoded(redirect)),
               kFlowLifetime, &response.headers);
  exchange.reply(std::move(response));
  return absl::OkStatus();
}

absl::StatusOr<std::string> PostAsClient(const Console& console, std::string_view endpoint,
                                         std::string fields) {
  const ConsoleOptions& options = console.options;
  CATAMARAN_ASSIGN_OR_RETURN(const std::string url, ProviderEndpoint(console, endpoint));
  if (options.oidc_secret.empty()) fields += "&client_id=" + UrlEncoded(options.oidc_client_id);
  const ProviderForm form = {.fields = std::move(fields),
                             .user = UrlEncoded(options.oidc_client_id),
                             .password = UrlEncoded(options.oidc_secret)};
  absl::StatusOr<std::string> answer =
      FetchFromProvider(url, options.oidc.ca_file, console.stopping, &form);
  return answer.ok() ? answer : ProviderFailed(FromAbsl(answer.status().message()));
}

absl::StatusOr<std::string> GrantOfCode(const Exchange& exchange, const std::string& code) {
  const std::vector<std::string_view> flow = Split(OwnCookie(exchange, kFlowCookie), ':');
  if (flow.size() != 3 || flow[0].empty() ||
      flow[0] != JsonTextOf(exchange.request.body, "state")) {
    return MakeError(Reason::kUnauthenticated,
                     "This browser didn't begin this login, or it took too long. Log in again.");
  }
  return Cat("grant_type=authorization_code&code=", UrlEncoded(code),
             "&code_verifier=", UrlEncoded(flow[1]),
             "&redirect_uri=", UrlEncoded(UrlDecoded(flow[2])));
}

// It needs a valid login, so that a copy of the cookies is useless after a logout.
absl::StatusOr<std::string> GrantOfRefresh(Exchange& exchange) {
  CATAMARAN_RETURN_IF_ERROR(Identify(&exchange));
  const std::string token = UrlDecoded(OwnCookie(exchange, kRefreshCookie));
  if (token.empty()) return ProviderFailed("it has given no refresh token");
  return Cat("grant_type=refresh_token&refresh_token=", UrlEncoded(token));
}

// Without a code, it refreshes the login.
absl::Status LogInByGrant(const Console& console, Exchange& exchange, const std::string& code) {
  const ConsoleOptions& options = console.options;
  CATAMARAN_ASSIGN_OR_RETURN(std::string grant,
                             code.empty() ? GrantOfRefresh(exchange) : GrantOfCode(exchange, code));
  CATAMARAN_ASSIGN_OR_RETURN(const std::string answer,
                             PostAsClient(console, "token_endpoint", std::move(grant)));
  // The audience of an ID token is the client.
  const bool is_audience = absl::c_linear_search(AudiencesOf(options.oidc), options.oidc_client_id);
  const char* const kind = is_audience ? "id_token" : "access_token";
  const std::string token = JsonTextOf(answer, kind);
  if (token.empty()) return ProviderFailed(Cat("its answer has no ", kind));
  HttpHeaders headers;
  if (!code.empty()) SetOwnCookie(exchange, kFlowCookie, "", Duration(0), &headers);
  const std::string refresh = UrlEncoded(JsonTextOf(answer, "refresh_token"));
  const bool keeps = !refresh.empty() && refresh.size() <= kTokenCookieBytesMax;
  if (keeps || !code.empty()) {
    SetOwnCookie(exchange, kRefreshCookie, keeps ? refresh : "",
                 keeps ? options.login_lifetime : Duration(0), &headers);
  }
  const std::string principal = code.empty() ? exchange.caller.principal : "";
  LogInWithToken(std::move(exchange), token, principal, std::move(headers));
  return absl::OkStatus();
}

}  // namespace

void ServeProviderLogin(const ConsoleRef& console, Exchange exchange) {
  if (console->options.oidc_client_id.empty()) {
    return exchange.Fail(
        MakeError(Reason::kNotSupported,
                  "This broker offers no login by OIDC: console.oidc_client_id is empty."));
  }
  const std::string code = JsonTextOf(exchange.request.body, "code");
  const bool begins = code.empty() && JsonTextOf(exchange.request.body, "grant") != "refresh";
  const absl::Status status =
      begins ? BeginFlow(*console, exchange) : LogInByGrant(*console, exchange, code);
  if (!status.ok()) exchange.Fail(status);
}

void RevokeAtProvider(const ConsoleRef& console, const std::string& refresh_token) {
  constexpr int kWaitingMax = 16;
  if (console->options.oidc_client_id.empty() || refresh_token.empty()) return;
  if (console->revocations >= kWaitingMax) return;
  ++console->revocations;
  console->provider.Post([console, refresh_token] {
    PostAsClient(*console, "revocation_endpoint",
                 Cat("token_type_hint=refresh_token&token=", UrlEncoded(refresh_token)))
        .IgnoreError();
    --console->revocations;
  });
}

}  // namespace catamaran::broker
