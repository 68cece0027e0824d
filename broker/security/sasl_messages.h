// The messages of SASL's mechanisms and of HTTP's "authorization". Anybody can send these bytes.
// Pure. The errors are kUnauthenticated, and never quote a message.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "broker/security/scram.h"

namespace catamaran::broker {

inline constexpr size_t kLoginMessageBytesMax = 32 << 10;

struct NameAndPassword {
  std::string name;
  std::string password;
};
absl::StatusOr<NameAndPassword> ParsePlain(std::string_view message);  // RFC 4616
absl::StatusOr<NameAndPassword> ParseBasic(std::string_view base64);   // RFC 7617

// RFC 7628. Extensions are ignored.
struct BearerMessage {
  std::string acts_as;  // SASL's "authzid". Empty: the token's user
  std::string token;
};
absl::StatusOr<BearerMessage> ParseOAuthBearer(std::string_view message);

// Removes `scheme` and the spaces after it. False if `value` has another scheme.
bool ConsumeScheme(std::string_view& value, std::string_view scheme);

// The server's side of RFC 5802, without channel binding. Call the methods in this order.
class ScramServer {
 public:
  explicit ScramServer(ScramHash hash) : hash_(hash) {}

  // Returns the user's name.
  absl::StatusOr<std::string> ReadFirst(std::string_view message);
  // `nonce` must be unpredictable, printable and without a comma.
  std::string AnswerFirst(ScramCredential credential, std::string_view nonce);
  // Returns the last answer, or `wrong_proof` if the message is valid but for its proof.
  absl::StatusOr<std::string> AnswerFinal(std::string_view message,
                                          const absl::Status& wrong_proof) const;

 private:
  const ScramHash hash_;
  ScramCredential credential_;
  std::string header_;  // "n,,"
  std::string client_nonce_;
  std::string nonce_;       // the client's, then ours
  std::string transcript_;  // the RFC's AuthMessage so far
};

}  // namespace catamaran::broker
