#include "broker/security/logins.h"

#include <array>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/security/login_cache.h"
#include "broker/security/login_limiter.h"
#include "broker/security/sasl_messages.h"
#include "metadata/image/security_rules.h"

namespace catamaran::broker {
namespace {

constexpr size_t kAuditedNameBytesMax = 255;
constexpr std::array<std::pair<Mechanism, std::string_view>, 4> kSaslNames = {{
    {Mechanism::kScramSha256, "SCRAM-SHA-256"},
    {Mechanism::kScramSha512, "SCRAM-SHA-512"},
    {Mechanism::kPlain, "PLAIN"},
    {Mechanism::kOAuthBearer, "OAUTHBEARER"},
}};

absl::Status LoginRefused(std::string_view message) {
  return MakeError(Reason::kUnauthenticated, message);
}

absl::Status TooManyFailures() {
  return MakeError(Reason::kOverloaded,
                   "Too many logins from this address have failed. Check the passwords of its "
                   "clients, and retry after a pause.");
}

absl::Status CheckOffered(const Arrival& arrival, Mechanism mechanism) {
  const ListenerOptions& listener = *arrival.listener;
  if (listener.login == LoginMode::kOff || !listener.mechanisms.contains(mechanism)) {
    return LoginRefused(
        "This listener doesn't accept this kind of login (security.login, security.mechanisms). On "
        "gRPC, a password needs the mechanism plain.");
  }
  const bool scram = mechanism == Mechanism::kScramSha256 || mechanism == Mechanism::kScramSha512;
  const bool needs_tls =
      listener.tls == TlsMode::kRequired || !(scram || listener.cleartext_logins);
  if (arrival.encrypted || !needs_tls) return absl::OkStatus();
  return LoginRefused("A password or token is accepted only over TLS. Connect with TLS.");
}

absl::Status CheckLoginSize(std::string_view message) {
  if (message.size() <= kLoginMessageBytesMax) return absl::OkStatus();
  return LoginRefused(Cat("The login is larger than ", kLoginMessageBytesMax, " bytes."));
}

// Empty: there is no certificate, or it has no such name that an ACL could spell.
std::string_view NameIn(const Arrival& arrival, CertificateName kind) {
  if (arrival.certificate == nullptr) return "";
  const PeerCertificate& shown = *arrival.certificate;
  if (kind == CertificateName::kSubject) return shown.subject;
  std::string_view name = shown.common_name;
  if (kind == CertificateName::kUri) name = shown.uri;
  if (kind == CertificateName::kEmail) name = shown.email;
  if (kind == CertificateName::kDns)
    name = shown.names.empty() ? std::string_view() : shown.names.front();
  return name == metadata::kWildcard || absl::c_any_of(name, absl::ascii_iscntrl) ? "" : name;
}

Caller ArrivedAt(const Arrival& arrival, Caller caller) {
  caller.address = arrival.address;
  caller.listener = arrival.listener->name;
  return caller;
}

// One login, from its first byte to its line in the audit log.
struct LoginAttempt {
  const Arrival& arrival;
  std::string_view method;
  std::string name;       // that it claims, once that is known
  bool repeated = false;  // the cache had it
  bool limited = false;   // its address has too many failures

  std::string_view host() const { return HostOfCaller(arrival.address); }
};

class Logins final : public Authenticator {
 public:
  Logins(const SecurityOptions& options, AuthenticatorParts parts)
      : parts_(std::move(parts)),
        accounts_(options, parts_.clock, parts_.known),
        certificate_name_(options.certificate_name) {}

  absl::StatusOr<Caller> WithoutLogin(const Arrival& arrival) const override;
  absl::StatusOr<Caller> WithHeader(const Arrival& arrival, std::string_view value) override;
  std::vector<std::string> SaslMechanisms(const Arrival& arrival) const override;
  std::unique_ptr<SaslExchange> BeginSasl(const Arrival& arrival,
                                          std::string_view mechanism) override;
  absl::Status CheckStillValid(const Caller& caller) const override {
    return accounts_.CheckStillValid(caller);
  }
  bool IsFirstAdmin(std::string_view name) const override { return accounts_.IsAdmin(name); }
  std::optional<Token> IssueToken(const Caller& caller,
                                  std::optional<Duration> lifetime) const override {
    return caller.sent_password ? accounts_.IssueToken(caller, lifetime) : std::nullopt;
  }

 private:
  class Exchange;

  absl::StatusOr<Caller> ByHeader(LoginAttempt& attempt, std::string_view value);
  absl::StatusOr<Caller> ByPassword(LoginAttempt& attempt, absl::StatusOr<NameAndPassword> login);
  absl::StatusOr<Caller> ByToken(LoginAttempt& attempt, std::string_view token);
  absl::StatusOr<Caller> ByProviderToken(LoginAttempt& attempt, std::string_view token) const;
  bool IsGuessedAt(const LoginAttempt& attempt);
  std::optional<Caller> FindChecked(const std::string& key);
  absl::StatusOr<Caller> Finish(const LoginAttempt& attempt, absl::StatusOr<Caller> result);
  void Report(const LoginAttempt& attempt, const absl::StatusOr<Caller>& result) const;
  void ReportOnce(const LoginAttempt& attempt, const absl::StatusOr<Caller>& result) const;

  const AuthenticatorParts parts_;
  const Accounts accounts_;
  const CertificateName certificate_name_;
  LoginLimiter limiter_{parts_.clock};
  // Of limited addresses, by name. Otherwise checked_ would tell them which guess is right.
  LoginLimiter guesses_{parts_.clock};
  // By host, too: otherwise a limited address could guess every password that is in use.
  LoginCache checked_{parts_.clock};
  // Apart from checked_, since anybody can fill it.
  mutable LoginCache reported_{parts_.clock};
};

class Logins::Exchange final : public SaslExchange {
 public:
  Exchange(Logins* logins, Arrival arrival, Mechanism mechanism, std::string_view method)
      : logins_(logins),
        arrival_(std::move(arrival)),
        mechanism_(mechanism),
        hash_(mechanism == Mechanism::kScramSha256 ? ScramHash::kSha256 : ScramHash::kSha512),
        attempt_{arrival_, method} {}

  absl::StatusOr<Turn> Step(std::string_view message) override;

 private:
  absl::StatusOr<Turn> Answer(std::string_view message);
  absl::StatusOr<Turn> AnswerBearer(std::string_view message);
  absl::StatusOr<Turn> AnswerScramFirst(std::string_view message);
  absl::StatusOr<Turn> AnswerScramFinal(std::string_view message);

  Logins* const logins_;
  const Arrival arrival_;
  const Mechanism mechanism_;
  const ScramHash hash_;
  LoginAttempt attempt_;
  ScramServer scram_{hash_};
  std::optional<Accounts::Account> account_;  // after SCRAM's first message
  absl::Status ended_;                        // the answer to any further message
};

// ---- the ways to log in ----

absl::StatusOr<Caller> Logins::WithoutLogin(const Arrival& arrival) const {
  const std::string_view name = NameIn(arrival, certificate_name_);
  const bool is_refused = arrival.certificate != nullptr && !arrival.certificate->refusal.empty();
  if ((name.empty() && !is_refused) || !CheckOffered(arrival, Mechanism::kCertificate).ok()) {
    if (arrival.listener->login != LoginMode::kRequired) return ArrivedAt(arrival, {});
    if (name.empty() && arrival.certificate != nullptr &&
        arrival.certificate->expires != TimestampMs(0)) {
      return LoginRefused(
          "This listener requires a login, and the client's certificate has no name of the kind in "
          "security.certificate_name.");
    }
    return LoginRefused(
        "This listener requires a login. Give the client a user name and password, a token or a "
        "certificate.");
  }
  const PeerCertificate& shown = *arrival.certificate;
  absl::StatusOr<Caller> caller =
      is_refused ? LoginRefused(Cat("The client's certificate was refused: ", shown.refusal, "."))
                 : accounts_.Outsider(name);
  if (caller.ok() && certificate_name_ == CertificateName::kSubject && shown.java_subject != name) {
    const absl::StatusOr<Caller> as_in_kafka = accounts_.Outsider(shown.java_subject);
    if (as_in_kafka.ok()) {
      caller->groups.push_back(as_in_kafka->principal);
    } else {
      caller = as_in_kafka.status();
    }
  }
  if (caller.ok()) {
    caller->expires = shown.expires;
    caller = ArrivedAt(arrival, *std::move(caller));
    if (!CheckStillValid(*caller).ok()) {
      caller = LoginRefused("The client's certificate has expired. Connect with a new one.");
    }
  }
  ReportOnce({arrival, "certificate", std::string(name)}, caller);
  return caller;
}

absl::StatusOr<Caller> Logins::WithHeader(const Arrival& arrival, std::string_view value) {
  if (value.empty() || arrival.listener->login == LoginMode::kOff) {
    absl::StatusOr<Caller> caller = WithoutLogin(arrival);
    if (!caller.ok() && NameIn(arrival, certificate_name_).empty())
      ReportOnce({arrival, "none"}, caller);
    return caller;
  }
  LoginAttempt attempt{arrival, "header"};
  absl::StatusOr<Caller> caller = ByHeader(attempt, value);
  if (caller.ok() && attempt.repeated) return ArrivedAt(arrival, *std::move(caller));
  return Finish(attempt, std::move(caller));
}

absl::StatusOr<Caller> Logins::ByHeader(LoginAttempt& attempt, std::string_view value) {
  CATAMARAN_RETURN_IF_ERROR(CheckLoginSize(value));
  if (ConsumeScheme(value, "Bearer")) {
    attempt.method = "Bearer";
    const bool own = Accounts::IsOwnToken(value);
    CATAMARAN_RETURN_IF_ERROR(
        CheckOffered(attempt.arrival, own ? Mechanism::kPlain : Mechanism::kOAuthBearer));
    return ByToken(attempt, value);
  }
  if (!ConsumeScheme(value, "Basic")) {
    return LoginRefused("The header 'authorization' must begin with 'Basic' or 'Bearer'.");
  }
  attempt.method = "Basic";
  CATAMARAN_RETURN_IF_ERROR(CheckOffered(attempt.arrival, Mechanism::kPlain));
  absl::StatusOr<Caller> caller = ByPassword(attempt, ParseBasic(value));
  if (caller.ok()) caller->sent_password = true;
  return caller;
}

absl::StatusOr<Caller> Logins::ByPassword(LoginAttempt& attempt,
                                          absl::StatusOr<NameAndPassword> login) {
  CATAMARAN_RETURN_IF_ERROR(login.status());
  attempt.name = login->name;
  const std::string& address = attempt.arrival.address;
  const auto key_at = [&](std::string_view place) {
    return checked_.KeyOf({"password", place, login->name, login->password});
  };
  const std::string of_connection = key_at(address);
  std::optional<Caller> checked = FindChecked(of_connection);
  const bool is_new_here = !checked.has_value();
  if (is_new_here && !IsGuessedAt(attempt)) checked = FindChecked(key_at(attempt.host()));
  absl::StatusOr<Caller> caller;
  if (checked.has_value()) {
    attempt.repeated = true;
    caller = *std::move(checked);
  } else if (limiter_.Admits(address)) {
    caller = accounts_.CheckPassword(login->name, login->password);
    if (caller.ok()) checked_.Add(key_at(attempt.host()), *caller);
  } else {
    attempt.limited = true;
    caller = TooManyFailures();
  }
  if (caller.ok() && is_new_here) checked_.Add(of_connection, *caller);
  Wipe(login->password);
  return caller;
}

absl::StatusOr<Caller> Logins::ByToken(LoginAttempt& attempt, std::string_view token) {
  const bool own = Accounts::IsOwnToken(token);
  const int64_t keys = own || parts_.oidc == nullptr ? 0 : parts_.oidc->keys_version();
  const std::string key = checked_.KeyOf({"token", attempt.host(), std::to_string(keys), token});
  if (std::optional<Caller> checked = FindChecked(key)) {
    attempt.repeated = true;
    return *std::move(checked);
  }
  absl::StatusOr<Caller> caller =
      own ? accounts_.CheckToken(token) : ByProviderToken(attempt, token);
  if (!caller.ok()) return caller;
  CATAMARAN_RETURN_IF_ERROR(CheckStillValid(*caller));
  checked_.Add(key, *caller);
  return caller;
}

absl::StatusOr<Caller> Logins::ByProviderToken(LoginAttempt& attempt,
                                               std::string_view token) const {
  if (parts_.oidc == nullptr) {
    return LoginRefused("The token isn't from Login, and the broker has no oidc.issuer.");
  }
  CATAMARAN_ASSIGN_OR_RETURN(OidcIdentity identity, parts_.oidc->Verify(token));
  attempt.name = identity.name;
  CATAMARAN_ASSIGN_OR_RETURN(Caller caller, accounts_.Outsider(identity.name));
  caller.groups = std::move(identity.groups);
  caller.expires = identity.expires;
  return caller;
}

bool Logins::IsGuessedAt(const LoginAttempt& attempt) {
  return !limiter_.Admits(attempt.arrival.address) &&
         !guesses_.Admits(attempt.arrival.address, attempt.name);
}

std::optional<Caller> Logins::FindChecked(const std::string& key) {
  std::optional<Caller> caller = checked_.Find(key);
  if (caller && !CheckStillValid(*caller).ok()) caller.reset();
  return caller;
}

// ---- limits, counters and audit ----

absl::StatusOr<Caller> Logins::Finish(const LoginAttempt& attempt, absl::StatusOr<Caller> result) {
  if (result.ok()) {
    result = ArrivedAt(attempt.arrival, *std::move(result));
  } else if (attempt.limited || !limiter_.Admits(attempt.arrival.address)) {
    // So that a flood can't push other events out of the audit log.
    parts_.counters->Add(Counter::kLoginFailures);
    if (attempt.limited) guesses_.CountFailure(attempt.arrival.address, attempt.name);
    return result;
  } else if (ReasonOf(result.status()) == Reason::kUnauthenticated) {
    limiter_.CountFailure(attempt.arrival.address);
  } else {  // Clients retry these, and nobody has guessed anything.
    ReportOnce(attempt, result);
    return result;
  }
  Report(attempt, result);
  return result;
}

void Logins::Report(const LoginAttempt& attempt, const absl::StatusOr<Caller>& result) const {
  parts_.counters->Add(result.ok() ? Counter::kLogins : Counter::kLoginFailures);
  if (parts_.audit == nullptr) return;
  const Caller caller = result.ok() ? *result : ArrivedAt(attempt.arrival, {});
  const std::string name =
      result.ok() ? caller.principal.substr(caller.principal.find(':') + 1) : attempt.name;
  parts_.audit->Record(caller, {.action = "login",
                                .resource = "user",
                                .name = std::string_view(name).substr(0, kAuditedNameBytesMax),
                                .detail = std::string(attempt.method),
                                .outcome = result.status()});
}

// For what comes with every call.
void Logins::ReportOnce(const LoginAttempt& attempt, const absl::StatusOr<Caller>& result) const {
  const std::string key = reported_.KeyOf({attempt.host(), attempt.method,
                                           result.ok() ? std::string_view(attempt.name) : "",
                                           FromAbsl(result.status().message())});
  if (reported_.Find(key)) return;
  reported_.Add(key, {});
  Report(attempt, result);
}

// ---- SASL ----

std::vector<std::string> Logins::SaslMechanisms(const Arrival& arrival) const {
  std::vector<std::string> names;
  for (const auto& [mechanism, name] : kSaslNames) {
    if (CheckOffered(arrival, mechanism).ok()) names.emplace_back(name);
  }
  return names;
}

std::unique_ptr<SaslExchange> Logins::BeginSasl(const Arrival& arrival,
                                                std::string_view mechanism) {
  for (const auto& [candidate, name] : kSaslNames) {
    if (name == mechanism && CheckOffered(arrival, candidate).ok()) {
      return std::make_unique<Exchange>(this, arrival, candidate, name);
    }
  }
  return nullptr;
}

absl::StatusOr<SaslExchange::Turn> Logins::Exchange::Step(std::string_view message) {
  CATAMARAN_RETURN_IF_ERROR(ended_);
  absl::StatusOr<Turn> turn = Answer(message);
  if (turn.ok()) {
    if (!turn->caller) return turn;
    turn->caller = *logins_->Finish(attempt_, *turn->caller);
    ended_ = LoginRefused("The login has already ended.");
    return turn;
  }
  ended_ = logins_->Finish(attempt_, turn.status()).status();
  // RFC 7628, section 3.2.2: the client gets a challenge, and the error after its answer.
  if (mechanism_ == Mechanism::kOAuthBearer && ReasonOf(ended_) != Reason::kOverloaded) {
    return Turn{R"({"status":"invalid_token"})"};
  }
  return ended_;
}

absl::StatusOr<SaslExchange::Turn> Logins::Exchange::Answer(std::string_view message) {
  CATAMARAN_RETURN_IF_ERROR(CheckLoginSize(message));
  if (mechanism_ == Mechanism::kOAuthBearer) return AnswerBearer(message);
  if (mechanism_ == Mechanism::kPlain) {
    CATAMARAN_ASSIGN_OR_RETURN(Caller caller, logins_->ByPassword(attempt_, ParsePlain(message)));
    return Turn{"", std::move(caller)};
  }
  return account_ ? AnswerScramFinal(message) : AnswerScramFirst(message);
}

absl::StatusOr<SaslExchange::Turn> Logins::Exchange::AnswerBearer(std::string_view message) {
  CATAMARAN_ASSIGN_OR_RETURN(const BearerMessage bearer, ParseOAuthBearer(message));
  CATAMARAN_ASSIGN_OR_RETURN(Caller caller, logins_->ByToken(attempt_, bearer.token));
  if (!bearer.acts_as.empty() && Cat("User:", bearer.acts_as) != caller.principal) {
    return LoginRefused("A token's user can't act as another one (authzid).");
  }
  return Turn{"", std::move(caller)};
}

absl::StatusOr<SaslExchange::Turn> Logins::Exchange::AnswerScramFirst(std::string_view message) {
  CATAMARAN_ASSIGN_OR_RETURN(attempt_.name, scram_.ReadFirst(message));
  CATAMARAN_ASSIGN_OR_RETURN(account_, logins_->accounts_.Find(attempt_.name, hash_));
  return Turn{
      scram_.AnswerFirst(account_->credential, absl::BytesToHexString(SecureRandomBytes(16)))};
}

absl::StatusOr<SaslExchange::Turn> Logins::Exchange::AnswerScramFinal(std::string_view message) {
  const std::string key = logins_->checked_.KeyOf({"scram", attempt_.host(), attempt_.name});
  absl::StatusOr<std::string> answer = scram_.AnswerFinal(message, WrongPassword());
  // The password might have changed since the first message.
  if (answer.ok() && (!account_->caller || !logins_->CheckStillValid(*account_->caller).ok())) {
    answer = WrongPassword();
  }
  const bool known_here = !logins_->IsGuessedAt(attempt_) && logins_->FindChecked(key).has_value();
  attempt_.limited = !logins_->limiter_.Admits(arrival_.address) && !(known_here && answer.ok());
  if (attempt_.limited) return TooManyFailures();
  CATAMARAN_RETURN_IF_ERROR(answer.status());
  logins_->checked_.Add(key, *account_->caller);
  return Turn{*std::move(answer), account_->caller};
}

}  // namespace

std::unique_ptr<Authenticator> MakeAuthenticator(const SecurityOptions& options,
                                                 AuthenticatorParts parts) {
  return std::make_unique<Logins>(options, std::move(parts));
}

}  // namespace catamaran::broker
