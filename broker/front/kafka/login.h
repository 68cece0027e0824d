// Identifies the client of a connection, and checks the order of SASL's messages. A wrong step ends
// the connection.
//
// clang-format off
//   kStranger, kServed  -- SaslHandshake -->  kAwaitsToken  <-->  kChecking  -->  kServed
//   any state           -- a wrong step  -->  kFailed
// clang-format on
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/front/kafka/handler.h"
#include "broker/kafka_wire/discovery.h"
#include "broker/security/authenticator.h"
#include "broker/security/connection_limiter.h"

namespace catamaran::broker::kafka {

// The answer to a wrong password waits this long (KIP-306).
inline constexpr Duration kFailedLoginDelay = std::chrono::milliseconds(200);
// The shortest time between two repeated logins of a connection (KIP-368).
inline constexpr Duration kLoginRepeatIntervalMin = std::chrono::seconds(1);

// A connection that has just been accepted.
struct NewConnection {
  Arrival arrival;
  Authenticator* authenticator = nullptr;         // null: no client can log in
  std::shared_ptr<ConnectionLimiter::Pass> pass;  // can be null
  Duration login_timeout = ConnectionLimits().login_timeout;
  MonotonicTime accepted_at;
};

// Use it on the connection's shard.
class Login {
 public:
  // For a connection of the default listener, without security.
  explicit Login(Caller caller) : caller_(std::move(caller)) {}
  explicit Login(NewConnection connection);

  const Caller& caller() const { return caller_; }
  // False: only IsOfLogin requests are allowed, of at most kBytesBeforeLoginMax.
  bool is_served() const { return state_ == State::kServed; }
  // False: what the next frame means isn't known yet, or doesn't matter.
  bool takes_frame() const { return state_ != State::kChecking && state_ != State::kFailed; }
  // After version 0 of SaslHandshake, frames are tokens without a header.
  bool awaits_bare_token() const { return state_ == State::kAwaitsToken && bare_tokens_; }

  // Each of these returns why the connection must be closed, or an empty text.
  const std::string& failure() const { return failure_; }  // after the current answer
  bool is_final() const { return is_final_; }  // whether a retry can't fix OnStep's failure
  std::string CheckRequest(int16_t api_key) const;
  std::string CheckTime(MonotonicTime now) const;

  SaslHandshakeResponse OnHandshake(const std::string& mechanism, int16_t version,
                                    MonotonicTime now);
  // Null: no token is expected. Otherwise, give the outcome of its next step to OnStep.
  std::shared_ptr<SaslExchange> OnToken();
  SaslAuthenticateResponse OnStep(absl::StatusOr<SaslExchange::Turn> turn, TimestampMs now);

 private:
  enum class State : uint8_t { kStranger, kAwaitsToken, kChecking, kServed, kFailed };

  std::vector<std::string> Mechanisms() const;
  std::string HowToLogIn() const;
  absl::Status Serve(Caller caller);
  void Fail(std::string why);

  NewConnection connection_;
  State state_ = State::kServed;
  Caller caller_;
  MonotonicTime deadline_;  // unless kServed
  std::shared_ptr<SaslExchange> exchange_;
  std::string mechanism_;  // of the first handshake
  bool bare_tokens_ = false;
  bool has_logged_in_ = false;  // by SASL
  bool is_final_ = false;
  MonotonicTime repeat_from_;
  std::string refusal_;  // why the client's certificate isn't enough
  std::string failure_;  // Invariant: not empty exactly in kFailed
};

// ApiVersions, SaslHandshake and SaslAuthenticate.
bool IsOfLogin(int16_t api_key);

void ServeSaslHandshake(const Call& call, SaslHandshakeRequest request,
                        Respond<SaslHandshakeResponse> respond);
void ServeSaslAuthenticate(const Call& call, SaslAuthenticateRequest request,
                           Respond<SaslAuthenticateResponse> respond);
void ServeBareToken(const Call& call, std::string token);

}  // namespace catamaran::broker::kafka
