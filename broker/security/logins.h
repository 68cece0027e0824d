// The Authenticator of a broker. README.md has its rules.
#pragma once

#include <memory>

#include "base/clock.h"
#include "broker/metrics/metrics.h"
#include "broker/security/accounts.h"
#include "broker/security/audit.h"
#include "broker/security/authenticator.h"
#include "broker/security/oidc.h"

namespace catamaran::broker {

// Each must outlive the authenticator, which must outlive its exchanges.
struct AuthenticatorParts {
  const Clock* clock = nullptr;
  Counters* counters = nullptr;
  KnownSecuritySource known;
  Audit* audit = nullptr;        // null: off
  OidcVerifier* oidc = nullptr;  // null: off
};

std::unique_ptr<Authenticator> MakeAuthenticator(const SecurityOptions& options,
                                                 AuthenticatorParts parts);

}  // namespace catamaran::broker
