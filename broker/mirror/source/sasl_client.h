// The client's side of one login with PLAIN, SCRAM or OAUTHBEARER. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace catamaran::broker::mirror {

inline constexpr std::string_view kPlain = "PLAIN";
inline constexpr std::string_view kScramSha256 = "SCRAM-SHA-256";
inline constexpr std::string_view kScramSha512 = "SCRAM-SHA-512";
inline constexpr std::string_view kOAuthBearer = "OAUTHBEARER";

struct SourceLogin {
  // Text of the source for a message: short, printable, and without the secret.
  std::string Quote(std::string_view text) const;

  std::string mechanism;  // empty: no SASL
  std::string user;
  std::string secret;  // the password or token
  // Sent with a token (RFC 7628, section 3.1). Names have only letters, and values are printable.
  std::map<std::string, std::string> extensions;
};

// Makes the messages of one login, and checks the server's answers. A Link owns it for the life of
// its connection, and uses it on that thread. No message is made after an answer that was wrong.
class SaslClient {
 public:
  // `login` must outlive it. `nonce` must be unpredictable, printable and without a comma.
  SaslClient(const SourceLogin* login, std::string nonce)
      : login_(*login), nonce_(std::move(nonce)) {}

  std::string First() const;
  // Returns the next message, or nullopt if the login has succeeded. Errors are kUnauthenticated.
  absl::StatusOr<std::optional<std::string>> Next(std::string_view answer);

 private:
  std::string ScramFirst() const;
  absl::StatusOr<std::string> Prove(std::string_view challenge);

  const SourceLogin& login_;
  const std::string nonce_;
  std::string signature_;  // by which the server proves that it has the password's keys
};

}  // namespace catamaran::broker::mirror
