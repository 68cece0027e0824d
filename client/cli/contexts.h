// Contexts: named sets of the flags that say which cluster to use, and how to get in.
//
// clang-format off
//   current = "dev"
//
//   [contexts.dev]
//   brokers = "localhost:7400"
//   tls_ca = "ca.pem"             # relative to the file
//   user = "ada"
//   password_file = "ada.password"
// clang-format on
#pragma once

#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace catamaran::cli {

// The flag of a key has its name, with "-" for "_".
struct ContextKey {
  const char* name;
  const char* type;      // in the help; "FILE": a path; empty: a switch, whose value is "true"
  const char* variable;  // catamarand rejects unknown ones that begin with CATAMARAN_TLS_
  const char* about;
};
inline constexpr ContextKey kContextKeys[] = {
    {"brokers", "HOST:PORT,...", "CATAMARAN_BROKERS", "Brokers for the first connection"},
    {"tls", "", "CATAMARAN_CLIENT_TLS", "Use TLS. The other flags for TLS, and a login, imply it"},
    {"tls_ca", "FILE", "CATAMARAN_CLIENT_CA",
     "CA of the brokers' certificates (PEM). Default: the system's"},
    {"tls_certificate", "FILE", "CATAMARAN_CLIENT_CERTIFICATE",
     "Log in with this certificate (PEM)"},
    {"tls_key", "FILE", "CATAMARAN_CLIENT_KEY", "Key of that certificate (PEM)"},
    {"tls_server_name", "NAME", "CATAMARAN_CLIENT_SERVER_NAME",
     "Name that the brokers' certificates must have. Default: the host of each address"},
    {"user", "NAME", "CATAMARAN_USER",
     "Log in as this user, with the password from --password-file, CATAMARAN_PASSWORD or a prompt"},
    {"password_file", "FILE", "CATAMARAN_PASSWORD_FILE", "File with the user's password"},
    {"token_file", "FILE", "CATAMARAN_TOKEN_FILE",
     "Log in with the token in this file. CATAMARAN_TOKEN can have the token itself"},
};

// Values by key.
using Context = std::map<std::string, std::string>;

struct ContextFile {
  std::string path;
  std::string current;                      // empty: none
  std::map<std::string, Context> contexts;  // by name; paths are as the file has them
};

// The file that `flags` ("config") or CATAMARAN_CLIENT_CONFIG names, or the default one. If it's
// missing, it has no contexts. InvalidArgument (BAD_CONTEXT_FILE).
absl::StatusOr<ContextFile> LoadContexts(const Context& flags);
// Loses the file's comments.
absl::Status SaveContexts(const ContextFile& file);
// NotFound (UNKNOWN_CONTEXT) unless the file has it.
absl::Status CheckHasContext(const ContextFile& file, const std::string& name);

// The values that count, each one that isn't empty. `flags` are those that the user has typed, also
// "config" and "context". They come first, then the variables, then the context. The result can
// have the variables' "password" and "token", too. Two rules keep a command at the intended
// cluster:
// - With --context, the only variable that counts is CATAMARAN_PASSWORD.
// - The current context of the default file doesn't count if a flag or variable names the brokers.
absl::StatusOr<Context> ChooseContext(const Context& flags);

}  // namespace catamaran::cli
