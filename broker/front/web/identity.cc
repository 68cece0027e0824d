#include "broker/front/web/identity.h"

#include <memory>
#include <utility>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr size_t kHttpClientIdBytesMax = 255;

}  // namespace

Authenticator* AuthenticatorOf(const Exchange& exchange) {
  const bool has_logins = exchange.web->listener.login != LoginMode::kOff;
  return has_logins ? exchange.web->api->security.authenticator : nullptr;
}

Arrival ArrivalOf(const Exchange& exchange) {
  const HttpCaller& client = exchange.client;
  return {.listener = &exchange.web->listener,
          .address = client.address,
          .encrypted = client.encrypted || IsFromLoopback(client),
          .certificate = std::make_shared<PeerCertificate>(client.certificate)};
}

std::string LoginOf(const Exchange& exchange) {
  std::string login(exchange.request.header("authorization"));
  if (!login.empty() || exchange.web->cookie_token == nullptr) return login;
  login = exchange.web->cookie_token(exchange);
  return login.empty() ? login : "Bearer " + login;
}

absl::StatusOr<Caller> CallerOfLogin(const Exchange& exchange, std::string_view login) {
  Authenticator* const authenticator = AuthenticatorOf(exchange);
  if (authenticator == nullptr) {
    return MakeError(Reason::kNotSupported, "This broker has no logins: security.login is off.");
  }
  return authenticator->WithHeader(ArrivalOf(exchange), login);
}

absl::Status Identify(Exchange* exchange) {
  Caller caller = {.address = exchange->client.address};
  if (AuthenticatorOf(*exchange) != nullptr) {
    CATAMARAN_ASSIGN_OR_RETURN(caller, CallerOfLogin(*exchange, LoginOf(*exchange)));
  }
  const std::string_view id = exchange->request.header("catamaran-client-id");
  caller.client_id = id.empty() ? "http" : Shown(id.substr(0, kHttpClientIdBytesMax));
  exchange->caller = std::move(caller);
  return absl::OkStatus();
}

}  // namespace catamaran::broker
