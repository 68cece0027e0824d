// An authenticator with a clock, users and an OIDC provider that the test controls.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/security/logins.h"
#include "tests/broker/security/logins/signing_key.h"

namespace catamaran::broker {

inline constexpr int64_t kRigSeconds = 1'800'000'000;  // the wall clock at the start

struct RigClock final : Clock {
  MonotonicTime Now() const override { return {std::chrono::hours(1) + passed}; }
  TimestampMs WallNow() const override {
    return TimestampMs(kRigSeconds * 1000 + passed / std::chrono::milliseconds(1));
  }
  Duration passed{0};
};

inline std::string KeySetOf(const std::string& jwks) { return Cat(R"({"keys":[)", jwks, "]}"); }

struct LoginRig : Audit {
  LoginRig() { Restart(); }

  // As a new process with `options`.
  void Restart() {
    oidc = std::make_unique<OidcVerifier>(options.oidc, &clock, [this] { ++fetches; });
    logins =
        MakeAuthenticator(options, {&clock, &counters, [this] { return known; }, this, oidc.get()});
  }

  // As the controller does it.
  template <class Change>
  void ChangeUsers(Change change) {
    auto state = std::make_shared<metadata::SecurityState>(*known.state);
    auto users = std::make_shared<metadata::SecurityState::Users>(*state->users);
    known.revision = MetadataRevision(known.revision.value() + 1);
    change(*users);
    state->users = users;
    if (state->secret.empty()) state->secret = SecureRandomBytes(32);
    known.state = state;
  }
  // With few iterations, for speed.
  void SetPassword(const std::string& name, const std::string& password,
                   const std::vector<ScramHash>& hashes = {ScramHash::kSha256,
                                                           ScramHash::kSha512}) {
    ChangeUsers([&](auto& users) {
      users[name] = {.name = name, .password_version = known.revision};
      for (ScramHash hash : hashes) {
        users[name].credentials[hash] = CredentialFromPassword(hash, password, "salt", 2);
      }
    });
  }
  void DeleteUser(const std::string& name) {
    ChangeUsers([&](auto& users) { users.erase(name); });
  }

  absl::StatusOr<Caller> Basic(const std::string& name, const std::string& password) {
    return logins->WithHeader(arrival, "Basic " + absl::Base64Escape(name + ":" + password));
  }
  absl::StatusOr<Caller> Bearer(const std::string& token) {
    return logins->WithHeader(arrival, "Bearer " + token);
  }

  void Record(const Caller& caller, const AuditEvent& event) override {
    MutexLock lock(&audit_mu);
    audited.push_back(Cat(event.action, " ", event.name, " ", event.detail, " ", caller.principal,
                          " ", caller.address, event.outcome.ok() ? " ok" : " failed"));
  }

  RigClock clock;
  Counters counters;
  SecurityOptions options = {.admin_user = "root",
                             .admin_password = "first secret",
                             .oidc = {.issuer = "https://id.example", .audience = "logs"}};
  KnownSecurity known = {std::make_shared<metadata::SecurityState>(), MetadataRevision(10), true};
  ListenerOptions listener = {
      .name = "outside",
      .tls = TlsMode::kOptional,
      .login = LoginMode::kRequired,
      .mechanisms = {Mechanism::kCertificate, Mechanism::kScramSha256, Mechanism::kScramSha512,
                     Mechanism::kPlain, Mechanism::kOAuthBearer}};
  Arrival arrival = {&listener, "ipv4:192.0.2.1:5000", true};
  int fetches = 0;
  Mutex audit_mu;
  std::vector<std::string> audited;
  std::unique_ptr<OidcVerifier> oidc;
  std::unique_ptr<Authenticator> logins;
};

// The principal, or the error's reason.
inline std::string Who(const absl::StatusOr<Caller>& caller) {
  return caller.ok() ? caller->principal : std::string(ReasonName(ReasonOf(caller.status())));
}

}  // namespace catamaran::broker
