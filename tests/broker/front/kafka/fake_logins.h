// An authenticator with the mechanisms "ONE" and "TWO", whose logins a test can end. A login sends
// kFirstToken, gets kChallenge, and sends a user's name. The name "wrong" fails, and "early" gets
// an error that can pass.
#pragma once

#include "base/error.h"
#include "base/text.h"
#include "broker/security/authenticator.h"

namespace catamaran::broker::kafka {

inline constexpr char kFirstToken[] = "hello";
inline constexpr char kChallenge[] = "who?";

class FakeLogins final : public Authenticator {
 public:
  explicit FakeLogins(const Clock* clock) : clock_(clock) {}

  absl::StatusOr<Caller> WithoutLogin(const Arrival& arrival) const override {
    if (arrival.listener->login == LoginMode::kRequired) return Refusal();
    return Caller{.address = arrival.address, .listener = arrival.listener->name};
  }
  absl::StatusOr<Caller> WithHeader(const Arrival&, std::string_view) override { return Refusal(); }
  std::vector<std::string> SaslMechanisms(const Arrival&) const override { return {"ONE", "TWO"}; }
  std::unique_ptr<SaslExchange> BeginSasl(const Arrival&, std::string_view mechanism) override {
    if (mechanism != "ONE" && mechanism != "TWO") return nullptr;
    return std::make_unique<Exchange>(this);
  }
  absl::Status CheckStillValid(const Caller& caller) const override {
    const bool expired = caller.expires != TimestampMs(0) && caller.expires <= clock_->WallNow();
    if (!expired && caller.principal != removed) return absl::OkStatus();
    return MakeError(Reason::kLoginExpired, "Log in again.");
  }
  std::optional<Token> IssueToken(const Caller&, std::optional<Duration>) const override {
    return std::nullopt;
  }

  int64_t lifetime_ms = 0;  // of the next logins; 0: endless
  std::string removed;      // a principal

 private:
  struct Exchange final : SaslExchange {
    explicit Exchange(const FakeLogins* of) : logins(of) {}
    absl::StatusOr<Turn> Step(std::string_view message) override {
      if (!std::exchange(greeted, true)) {
        return message == kFirstToken ? absl::StatusOr<Turn>(Turn{kChallenge}) : Refusal();
      }
      if (message == "wrong") return Refusal();
      if (message == "early") return MakeError(Reason::kOverloaded, "Retry.");
      Caller caller{.principal = Cat("User:", message)};
      if (logins->lifetime_ms != 0) {
        caller.expires = TimestampMs(logins->clock_->WallNow().value() + logins->lifetime_ms);
      }
      return Turn{"", caller};
    }
    const FakeLogins* const logins;
    bool greeted = false;
  };

  static absl::Status Refusal() { return MakeError(Reason::kUnauthenticated, "Wrong password."); }

  const Clock* const clock_;
};

}  // namespace catamaran::broker::kafka
