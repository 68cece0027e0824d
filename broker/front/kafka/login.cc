#include "broker/front/kafka/login.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/translate.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::kafka {
namespace {

constexpr size_t kShownMechanismBytesMax = 40;

}  // namespace

Login::Login(NewConnection connection)
    : connection_(std::move(connection)),
      state_(State::kStranger),
      caller_{.address = connection_.arrival.address,
              .listener = connection_.arrival.listener->name},
      deadline_(connection_.accepted_at + connection_.login_timeout) {
  if (connection_.authenticator != nullptr) {
    absl::StatusOr<Caller> caller = connection_.authenticator->WithoutLogin(connection_.arrival);
    if (caller.ok()) refusal_ = std::string(Serve(*std::move(caller)).message());
  } else if (connection_.arrival.listener->login != LoginMode::kRequired) {
    Serve(caller_).IgnoreError();  // it has no budget
  }
}

absl::Status Login::Serve(Caller caller) {
  if (connection_.pass != nullptr) CATAMARAN_RETURN_IF_ERROR(connection_.pass->LogIn(caller));
  state_ = State::kServed;
  caller_ = std::move(caller);
  exchange_ = nullptr;
  return absl::OkStatus();
}

void Login::Fail(std::string why) {
  state_ = State::kFailed;
  failure_ = std::move(why);
  exchange_ = nullptr;
}

std::vector<std::string> Login::Mechanisms() const {
  if (connection_.authenticator == nullptr) return {};
  return connection_.authenticator->SaslMechanisms(connection_.arrival);
}

std::string Login::HowToLogIn() const {
  if (!refusal_.empty()) return refusal_;
  const bool encrypted = connection_.arrival.encrypted;
  if (const std::vector<std::string> mechanisms = Mechanisms(); !mechanisms.empty()) {
    const PeerCertificate* shown = connection_.arrival.certificate.get();
    const std::string refusal =
        shown == nullptr || shown->refusal.empty()
            ? ""
            : Cat("Its certificate was refused (", shown->refusal, "). Check it and tls.ca. ");
    return Cat(refusal,
               "In the client, set security.protocol=", encrypted ? "SASL_SSL" : "SASL_PLAINTEXT",
               ", and sasl.mechanism to one of ", absl::StrJoin(mechanisms, ", "), ".");
  }
  const ListenerOptions* listener = connection_.arrival.listener;
  if (listener == nullptr || listener->login == LoginMode::kOff) {
    return Cat("This listener has no login. Set security.protocol=",
               encrypted ? "SSL" : "PLAINTEXT", " in the client, or security.login on the broker.");
  }
  return encrypted ? "This listener takes only certificates. In the client, set "
                     "security.protocol=SSL and a certificate."
                   : "This listener takes logins only over TLS. In the client, set "
                     "security.protocol to SASL_SSL or SSL.";
}

std::string Login::CheckRequest(int16_t api_key) const {
  // As in Kafka, a client can renew a login that has just ended.
  if (IsOfLogin(api_key)) return "";
  if (is_served()) return CheckTime({});
  return state_ == State::kStranger ? Cat("It sent a request without a login. ", HowToLogIn())
                                    : "It sent another request in the middle of its login.";
}

std::string Login::CheckTime(MonotonicTime now) const {
  if (state_ == State::kFailed) return "";  // its answer comes first
  if (!is_served()) {
    if (now < deadline_) return "";
    return Cat("It didn't log in within limits.login_timeout_ms. ", HowToLogIn());
  }
  if (connection_.authenticator == nullptr) return "";
  const absl::Status valid = connection_.authenticator->CheckStillValid(caller_);
  return valid.ok() ? "" : Cat("Its login has ended. ", valid.message());
}

SaslHandshakeResponse Login::OnHandshake(const std::string& mechanism, int16_t version,
                                         MonotonicTime now) {
  SaslHandshakeResponse response{.mechanisms = Mechanisms()};
  const auto refuse = [&](ErrorCode code, std::string why) {
    Fail(std::move(why));
    response.error_code = code;
    return response;
  };
  if (state_ == State::kAwaitsToken) {
    return refuse(ErrorCode::kIllegalSaslState, "It sent SaslHandshake twice.");
  }
  if (has_logged_in_) {
    if (version == 0 || mechanism != mechanism_ || now < repeat_from_) {
      return refuse(ErrorCode::kIllegalSaslState,
                    "A connection can repeat its login once a second, with the same mechanism and "
                    "version 1 of SaslHandshake.");
    }
    repeat_from_ = now + kLoginRepeatIntervalMin;
  }
  if (connection_.authenticator != nullptr) {
    exchange_ = connection_.authenticator->BeginSasl(connection_.arrival, mechanism);
  }
  if (exchange_ == nullptr) {
    const Arrival& arrival = connection_.arrival;
    const bool lacks_tls = (mechanism == "PLAIN" || mechanism == "OAUTHBEARER") &&
                           !arrival.encrypted && arrival.listener != nullptr &&
                           !arrival.listener->cleartext_logins;
    return refuse(ErrorCode::kUnsupportedSaslMechanism,
                  Cat("It can't use the SASL mechanism '",
                      Shown(mechanism.substr(0, kShownMechanismBytesMax)), "'. ", HowToLogIn(),
                      lacks_tls ? " Without TLS, that mechanism needs "
                                  "listeners.NAME.cleartext_logins on the broker."
                                : ""));
  }
  if (is_served()) deadline_ = now + connection_.login_timeout;
  state_ = State::kAwaitsToken;
  mechanism_ = mechanism;
  bare_tokens_ = version == 0;
  return response;
}

std::shared_ptr<SaslExchange> Login::OnToken() {
  if (state_ != State::kAwaitsToken) {
    Fail("It sent SaslAuthenticate without SaslHandshake.");
    return nullptr;
  }
  state_ = State::kChecking;
  return exchange_;
}

SaslAuthenticateResponse Login::OnStep(absl::StatusOr<SaslExchange::Turn> turn, TimestampMs now) {
  if (turn.ok() && turn->caller && has_logged_in_ && turn->caller->principal != caller_.principal) {
    turn = MakeError(Reason::kUnauthenticated,
                     "A connection can't change its user. Open a new connection.");
  }
  if (turn.ok() && turn->caller.has_value()) {
    if (absl::Status served = Serve(*turn->caller); !served.ok()) turn = std::move(served);
  }
  if (!turn.ok()) {
    is_final_ = absl::IsUnauthenticated(turn.status());
    Fail(Cat("Its login failed. ", turn.status().message()));
    return {ErrorCode::kSaslAuthenticationFailed, MessageOf(turn.status())};
  }
  SaslAuthenticateResponse response{.auth_bytes = {std::move(turn->answer)}};
  if (!turn->caller.has_value()) {
    state_ = State::kAwaitsToken;
    return response;
  }
  has_logged_in_ = true;
  // To a client, 0 or less means that the login never ends (KAFKA-13848).
  if (const int64_t expires = caller_.expires.value(); expires != 0) {
    response.session_lifetime_ms = std::max<int64_t>(expires - now.value(), 1);
  }
  return response;
}

// ---- handlers ----

bool IsOfLogin(int16_t api_key) {
  return api_key == ApiVersionsRequest::kApi.key || api_key == SaslHandshakeRequest::kApi.key ||
         api_key == SaslAuthenticateRequest::kApi.key;
}

void ServeSaslHandshake(const Call& call, SaslHandshakeRequest request,
                        Respond<SaslHandshakeResponse> respond) {
  respond(call.conversation->login.OnHandshake(request.mechanism, call.version,
                                               call.context->service->clock->Now()));
}

void ServeSaslAuthenticate(const Call& call, SaslAuthenticateRequest request,
                           Respond<SaslAuthenticateResponse> respond) {
  using Stepped = absl::StatusOr<SaslExchange::Turn>;
  std::shared_ptr<SaslExchange> exchange = call.conversation->login.OnToken();
  if (exchange == nullptr) {
    return respond({ErrorCode::kIllegalSaslState, "Send SaslHandshake first."});
  }
  auto then = OnShard<Stepped>(call, [call, respond = std::move(respond)](Stepped turn) mutable {
    const Clock& clock = *call.context->service->clock;
    SaslAuthenticateResponse response =
        call.conversation->login.OnStep(std::move(turn), clock.WallNow());
    if (response.error_code == ErrorCode::kNone) return respond(std::move(response));
    // Clients give up after an error, and connect again after a closed connection.
    const bool is_final = call.conversation->login.is_final();
    call.executor->PostAt(clock.Now() + kFailedLoginDelay,
                          [call, is_final, response, send = std::move(respond)]() mutable {
                            is_final ? send(std::move(response)) : call.turn->EndWithoutResponse();
                          });
  });
  call.context->service->RunOnPool(
      [exchange = std::move(exchange), token = std::move(request.auth_bytes.value),
       then = std::move(then)]() mutable { then(exchange->Step(token)); });
}

void ServeBareToken(const Call& call, std::string token) {
  ServeSaslAuthenticate(
      call, {{std::move(token)}}, [turn = call.turn](SaslAuthenticateResponse response) {
        // A bare frame can't carry an error: the client only sees its connection end.
        if (response.error_code != ErrorCode::kNone) return turn->EndWithoutResponse();
        turn->EndWithFrame(Buffer::FromString(std::move(response.auth_bytes.value)));
      });
}

}  // namespace catamaran::broker::kafka
