// Makes an OpenSSL that comes with the programs, as in a build from conda-forge, use the host's
// authorities and configuration. The paths that are compiled into it are those of another machine.
// The host's own OpenSSL finds both by itself.
#pragma once

#include <openssl/types.h>

#include <optional>

#include "absl/status/status.h"

namespace catamaran {

// Loads $OPENSSL_CONF, or else the host's openssl.cnf. Fails if the file has an error, since TLS
// would then lack the host's policy. Call it first in main(): before threads, OpenSSL and gRPC.
//
// With any OpenSSL, a MinProtocol of TLS 1.3 then also holds for gRPC and libcurl.
//
// It also keeps any OpenSSL from freeing its state in exit(), where threads of gRPC and libcurl can
// still be in a handshake.
absl::Status SetUpOpenSsl();

// $SSL_CERT_FILE and $SSL_CERT_DIR, or else where the distribution has them. Null: it has none.
struct AuthorityPaths {
  const char* file;
  const char* folder;
};
// Empty with the host's own OpenSSL.
std::optional<AuthorityPaths> HostAuthorities();

// In place of SSL_CTX_set_default_verify_paths. A host without authorities is no error.
bool TrustHostAuthorities(SSL_CTX* context);

}  // namespace catamaran
