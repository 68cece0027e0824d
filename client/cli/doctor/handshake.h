// Shakes hands with a port as a client does, and checks its certificate. Blocking.
#pragma once

#include <optional>
#include <string>

#include "base/clock.h"
#include "client/security_options.h"

namespace catamaran::cli {

// Why a client with these options refuses the certificate at `address`, for the address's own host
// unless they name another. Empty: it accepts it. nullopt: the port has shown none within
// `timeout`.
std::optional<std::string> CertificateTroubleAt(const std::string& address,
                                                const client::TlsOptions& tls, Duration timeout);

}  // namespace catamaran::cli
