// How a client encrypts its connections and logs in.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"

namespace catamaran::client {

// The files are PEM. They are read again for each new connection, so they can be replaced.
struct TlsOptions {
  // Also on if any other field is set, and with a password or a token.
  bool enabled = false;
  // The authorities of the brokers' certificates. Empty: the system's.
  std::string ca_file;
  // The client's own certificate and key, to log in with. Both or neither.
  std::string certificate_file;
  std::string key_file;
  // The name that the brokers' certificates must have. Empty: the host of each broker's address.
  std::string server_name;
};

// A password or a token, not both. Neither is ever sent without TLS.
struct LoginOptions {
  std::string user;
  std::string password;
  // Returns a token of the cluster's OIDC provider that is valid now. It's called for each call and
  // each new stream, on any thread, so it should keep a token until that is about to expire. After
  // an error, the call is retried as after kLoginExpired.
  std::function<absl::StatusOr<std::string>()> token;
};

}  // namespace catamaran::client
