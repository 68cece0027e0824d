#include "broker/security/accounts.h"

#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

// A token is "cat1.SIGNER.NAME.PASSWORD_VERSION.EXPIRES.SIGNATURE", with base64url for bytes.
constexpr std::string_view kTokenPrefix = "cat1.";
constexpr std::string_view kSignedByCluster = "c";
constexpr std::string_view kSignedByProcess = "p";
constexpr std::string_view kUserPrefix = "User:";

Caller UserCalled(std::string_view name, int64_t password_version = 0) {
  return {.principal = Cat(kUserPrefix, name), .password_version = password_version};
}

std::string_view UserNameOf(const Caller& caller) {
  const std::string_view principal = caller.principal;
  return principal.starts_with(kUserPrefix) ? principal.substr(kUserPrefix.size()) : "";
}

bool IsAnonymousName(std::string_view name) {
  return name == std::string_view(kAnonymous).substr(kUserPrefix.size());
}

const metadata::User* UserWithPassword(const KnownSecurity& known, std::string_view name) {
  const auto found = known.state->users->find(name);
  if (found == known.state->users->end() || IsAnonymousName(name)) return nullptr;
  return found->second.credentials.empty() ? nullptr : &found->second;
}

std::string TokenSignature(std::string_view secret, std::string_view mark, std::string_view text) {
  const std::string key = Hmac(ScramHash::kSha256, secret, Cat("token ", mark));
  return absl::WebSafeBase64Escape(Hmac(ScramHash::kSha256, key, text));
}

absl::Status MetadataIsBehind() {
  return MakeError(Reason::kOverloaded,
                   "The login can't be checked yet: this broker is starting, or its metadata is "
                   "behind. Retry after a short pause.");
}

absl::Status LoginHasExpired() {
  return MakeError(Reason::kLoginExpired, "The login has expired. Log in again.");
}

}  // namespace

absl::Status WrongPassword() {
  return MakeError(Reason::kUnauthenticated, "The user name or the password is wrong.");
}

Accounts::Accounts(const SecurityOptions& options, const Clock* clock, KnownSecuritySource known)
    : admin_user_(options.admin_user),
      admin_password_(options.admin_password),
      token_lifetime_(options.token_lifetime),
      clock_(clock),
      known_(std::move(known)) {}

absl::StatusOr<Accounts::Account> Accounts::Find(std::string_view name,
                                                 std::optional<ScramHash> hash) const {
  const KnownSecurity known = known_();
  // Made up for every name, so that each takes the same time.
  Account account{.hash = hash.value_or(ScramHash::kSha256)};
  const std::string& secret = known.state->secret.empty() ? process_secret_ : known.state->secret;
  account.credential = {
      .iterations = kScramIterationsMin,
      .salt = Hmac(account.hash, secret, Cat("salt ", name)).substr(0, kScramSaltBytes),
      .stored_key = std::string(HashBytes(account.hash), '\0')};
  if (IsAdmin(name)) {
    return Account{account.hash, AdminCredential(account.hash, account.credential.salt),
                   UserCalled(name)};
  }
  if (!known.loaded) return MetadataIsBehind();
  const metadata::User* user = UserWithPassword(known, name);
  if (user == nullptr) return account;
  auto stored = user->credentials.find(hash.value_or(user->newest_hash));
  if (!hash && stored == user->credentials.end()) stored = user->credentials.begin();
  if (stored == user->credentials.end()) return account;
  return Account{stored->first, stored->second, UserCalled(name, user->password_version.value())};
}

// The salt changes once, when the cluster gets its secret.
ScramCredential Accounts::AdminCredential(ScramHash hash, const std::string& salt) const {
  MutexLock lock(&mu_);
  ScramCredential& credential = admin_credentials_[hash];
  if (credential.salt != salt) {
    credential = CredentialFromPassword(hash, admin_password_, salt, kScramIterationsMin);
  }
  return credential;
}

absl::StatusOr<Caller> Accounts::CheckPassword(std::string_view name,
                                               std::string_view password) const {
  CATAMARAN_ASSIGN_OR_RETURN(const Account account, Find(name, std::nullopt));
  const ScramCredential& stored = account.credential;
  const ScramCredential sent =
      CredentialFromPassword(account.hash, password, stored.salt, stored.iterations);
  if (!SameSecret(sent.stored_key, stored.stored_key) || !account.caller) return WrongPassword();
  return *account.caller;
}

absl::StatusOr<Caller> Accounts::Outsider(std::string_view name) const {
  if (IsAdmin(name) || IsAnonymousName(name) || UserWithPassword(known_(), name) != nullptr) {
    return MakeError(Reason::kUnauthenticated,
                     "A certificate or a provider's token can't have this name: it is reserved, or "
                     "belongs to a user with a password.");
  }
  return UserCalled(name);
}

absl::Status Accounts::CheckStillValid(const Caller& caller) const {
  if (caller.expires != TimestampMs(0) && caller.expires <= clock_->WallNow()) {
    return LoginHasExpired();
  }
  const std::string_view name = UserNameOf(caller);
  if (name.empty() || IsAnonymousName(name)) return absl::OkStatus();
  const KnownSecurity known = known_();
  const metadata::SecurityState::Logouts& logouts = *known.state->logouts;
  if (!logouts.empty() && caller.expires != TimestampMs(0) &&
      logouts.contains({caller.principal, caller.expires})) {
    return MakeError(Reason::kLoginExpired, "The login has ended with a logout. Log in again.");
  }
  if (IsAdmin(name)) return absl::OkStatus();
  // Another broker has checked a password that this one doesn't know yet.
  if (caller.password_version > known.revision.value()) return absl::OkStatus();
  // An outsider has version 0, so its login ends when a user with a password takes its name.
  const metadata::User* user = UserWithPassword(known, name);
  if (caller.password_version == (user == nullptr ? 0 : user->password_version.value())) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kLoginExpired,
                   "The login has ended: the password was changed or removed. Log in again.");
}

std::optional<std::string> Accounts::PasswordMark(const KnownSecurity& known, std::string_view name,
                                                  int64_t version) const {
  if (IsAdmin(name)) return version == 0 ? std::optional(admin_password_) : std::nullopt;
  const metadata::User* user = UserWithPassword(known, name);
  if (user == nullptr || user->password_version.value() != version) return std::nullopt;
  return user->credentials.begin()->second.server_key;
}

bool Accounts::IsOwnToken(std::string_view token) { return token.starts_with(kTokenPrefix); }

std::optional<Authenticator::Token> Accounts::IssueToken(const Caller& caller,
                                                         std::optional<Duration> lifetime) const {
  const KnownSecurity known = known_();
  const std::string_view name = UserNameOf(caller);
  const std::optional<std::string> mark = PasswordMark(known, name, caller.password_version);
  if (!mark) return std::nullopt;
  const bool by_cluster = !known.state->secret.empty();
  const TimestampMs expires(clock_->WallNow().value() +
                            lifetime.value_or(token_lifetime_) / std::chrono::milliseconds(1));
  const std::string text = Cat(kTokenPrefix, by_cluster ? kSignedByCluster : kSignedByProcess, ".",
                               absl::WebSafeBase64Escape(ToAbsl(name)), ".",
                               caller.password_version, ".", expires.value());
  const std::string& secret = by_cluster ? known.state->secret : process_secret_;
  return Authenticator::Token{Cat(text, ".", TokenSignature(secret, *mark, text)), expires};
}

absl::StatusOr<Caller> Accounts::CheckToken(std::string_view token) const {
  const auto invalid = [](std::string_view why) {
    return MakeError(Reason::kUnauthenticated, Cat("The token isn't valid: ", why, "."));
  };
  const std::vector<std::string_view> parts = Split(token, '.');
  if (parts.size() != 6) return invalid("it is malformed");
  std::string name;
  const std::optional<int64_t> version = ParseNumber<int64_t>(parts[3]);
  const std::optional<int64_t> expires = ParseNumber<int64_t>(parts[4]);
  if (!version || !expires || !absl::WebSafeBase64Unescape(ToAbsl(parts[2]), &name)) {
    return invalid("it is malformed");
  }
  if (TimestampMs(*expires) <= clock_->WallNow()) return LoginHasExpired();

  // No error depends on the name until the signature is checked.
  const KnownSecurity known = known_();
  const bool by_cluster = parts[1] == kSignedByCluster;
  const std::string& secret = by_cluster ? known.state->secret : process_secret_;
  if (secret.empty() || *version > known.revision.value()) return MetadataIsBehind();
  const std::optional<std::string> mark = PasswordMark(known, name, *version);
  const std::string signature =
      TokenSignature(secret, mark.value_or(""), token.substr(0, token.rfind('.')));
  if (!SameSecret(signature, parts[5]) || !mark) {
    return invalid(by_cluster ? "its user's password has changed, or this cluster didn't issue it"
                              : "until a cluster has a user, a token works only at the broker "
                                "process that issued it");
  }
  Caller caller = UserCalled(name, *version);
  caller.expires = TimestampMs(*expires);
  return caller;
}

}  // namespace catamaran::broker
