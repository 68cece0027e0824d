#include "broker/mirror/source/sasl_client.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/security/scram.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kQuotedBytesMax = 300;

absl::Status LoginError(std::string_view why) { return MakeError(Reason::kUnauthenticated, why); }

}  // namespace

std::string SourceLogin::Quote(std::string_view text) const {
  std::string quoted;
  while (!text.empty() && quoted.size() < kQuotedBytesMax) {
    const bool is_secret = !secret.empty() && text.starts_with(secret);
    quoted += is_secret ? "***" : text.substr(0, 1);
    text.remove_prefix(is_secret ? secret.size() : 1);
  }
  if (quoted.ends_with('.')) quoted.pop_back();
  return Cat("\"", Shown(quoted), "\"");
}

std::string SaslClient::First() const {
  if (login_.mechanism == kPlain) return '\0' + login_.user + '\0' + login_.secret;
  if (login_.mechanism != kOAuthBearer) return "n,," + ScramFirst();
  std::string message = Cat("n,,\1auth=Bearer ", login_.secret, "\1");
  for (const auto& [name, value] : login_.extensions) message += Cat(name, "=", value, "\1");
  return message + "\1";
}

absl::StatusOr<std::optional<std::string>> SaslClient::Next(std::string_view answer) {
  if (login_.mechanism == kPlain || login_.mechanism == kOAuthBearer) {
    if (answer.empty()) return std::nullopt;
    return LoginError(Cat("The source refuses the login: ", login_.Quote(answer), "."));
  }
  if (signature_.empty()) return Prove(answer);
  if (SameSecret(answer.substr(0, answer.find(',')), signature_)) return std::nullopt;
  return LoginError(
      "The other side can't prove that it knows the password, so it might not be the source.");
}

std::string SaslClient::ScramFirst() const {
  return Cat("n=", absl::StrReplaceAll(login_.user, {{"=", "=3D"}, {",", "=2C"}}), ",r=", nonce_);
}

// RFC 5802, section 3.
absl::StatusOr<std::string> SaslClient::Prove(std::string_view challenge) {
  constexpr size_t kChallengeBytesMax = 4 << 10;
  const std::vector<std::string_view> parts = Split(challenge.substr(0, kChallengeBytesMax), ',');
  std::string salt;
  if (challenge.size() > kChallengeBytesMax || parts.size() < 3 ||
      !parts[0].starts_with("r=" + nonce_) || !parts[1].starts_with("s=") ||
      !absl::Base64Unescape(ToAbsl(parts[1].substr(2)), &salt) || !parts[2].starts_with("i=")) {
    return LoginError("The source's answer to the login isn't valid SCRAM.");
  }
  // Fewer would make the password easy to guess from the proof, and more would block this thread.
  const int32_t iterations = ParseNumber<int32_t>(parts[2].substr(2)).value_or(0);
  if (iterations < kScramIterationsMin || iterations > kScramIterationsMax) {
    return LoginError(Cat("The source asks for ", iterations,
                          " iterations of SCRAM. Set the password there with ", kScramIterationsMin,
                          " to ", kScramIterationsMax, "."));
  }
  const ScramHash hash = login_.mechanism == kScramSha256 ? ScramHash::kSha256 : ScramHash::kSha512;
  std::string salted = SaltedPassword(hash, login_.secret, salt, iterations);
  const std::string last = Cat("c=", absl::Base64Escape("n,,"), ",", parts[0]);
  const std::string transcript = Cat(ScramFirst(), ",", challenge, ",", last);
  signature_ = "v=" + absl::Base64Escape(Hmac(hash, Hmac(hash, salted, "Server Key"), transcript));
  std::string proof = Hmac(hash, salted, "Client Key");
  Wipe(salted);
  const std::string mask = Hmac(hash, Digest(hash, proof), transcript);
  for (size_t i = 0; i < proof.size(); ++i) proof[i] ^= mask[i];
  return Cat(last, ",p=", absl::Base64Escape(proof));
}

}  // namespace catamaran::broker::mirror
