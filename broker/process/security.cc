#include "broker/process/security.h"

#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/config/security_config.h"
#include "broker/runtime/logging.h"
#include "broker/security/audit_file.h"
#include "broker/security/doorman.h"
#include "broker/security/logins.h"

namespace catamaran::broker {
namespace {

bool AnyListenerHasLogins(const BrokerConfig& config) {
  using Protocol = ListenerOptions::Protocol;
  for (Protocol protocol : {Protocol::kGrpc, Protocol::kKafka, Protocol::kHttp}) {
    for (const ListenerOptions& listener : ListenersOf(config, protocol)) {
      if (listener.login != LoginMode::kOff) return true;
    }
  }
  return false;
}

void LogOidcKeys(const absl::StatusOr<size_t>& keys) {
  if (keys.ok()) {
    return Log(LogLevel::kInfo, "oidc_keys_loaded", "Loaded the OIDC provider's keys.",
               {{"keys", Cat(*keys)}});
  }
  Log(LogLevel::kWarning, "oidc_keys_failed",
      Cat("The OIDC provider's keys can't be fetched: ", keys.status().message(),
          ". Keys from an earlier fetch stay in use. Check the provider, oidc.issuer, "
          "oidc.keys_url and oidc.ca."));
}

}  // namespace

Security::Security(const BrokerConfig* config, Counters* counters)
    : config_(*config), counters_(counters), quotas_(&SystemClock(), counters) {}

absl::Status Security::Load(KnownSecuritySource known) {
  CATAMARAN_ASSIGN_OR_RETURN(options_, LoadSecurityOptions(config_));
  if (!config_.audit_file.empty()) {
    const AuditOptions audit = {.path = config_.audit_file,
                                .file_bytes = config_.audit_file_bytes,
                                .files = config_.audit_files,
                                .node = static_cast<int32_t>(config_.node_id)};
    CATAMARAN_ASSIGN_OR_RETURN(audit_, OpenAuditFile(audit, &SystemClock(), counters_));
  }
  guards_.audit = audit_.get();
  CATAMARAN_RETURN_IF_ERROR(LoadLogins(std::move(known)));

  guards_.quotas = &quotas_;
  const DoorLimits door = {.per_address = config_.connections_per_address,
                           .login_timeout = std::chrono::milliseconds(config_.login_timeout_ms)};
  guards_.doorman = std::make_shared<Doorman>(door, counters_);

  return absl::OkStatus();
}

absl::Status Security::LoadLogins(KnownSecuritySource known) {
  if (!AnyListenerHasLogins(config_)) return absl::OkStatus();
  AuthenticatorParts parts = {&SystemClock(), counters_, std::move(known), audit_.get()};
  if (const OidcOptions& oidc = options_.oidc; !oidc.issuer.empty()) {
    if (!IsSafeProviderUrl(oidc.keys_url.empty() ? oidc.issuer : oidc.keys_url)) {
      return MakeError(Reason::kInvalidConfig,
                       Cat("'oidc.", oidc.keys_url.empty() ? "issuer" : "keys_url",
                           "' must begin with https://, or with http:// for a loopback address."));
    }
    oidc_ = std::make_unique<OidcProvider>(oidc, &SystemClock(), LogOidcKeys);
    parts.oidc = oidc_->verifier();
  }
  authenticator_ = MakeAuthenticator(options_, std::move(parts));
  guards_.authenticator = authenticator_.get();
  return absl::OkStatus();
}

void Security::OnImage(const metadata::MetadataImage& image) {
  quotas_.Set(image.security()->quotas);
}

}  // namespace catamaran::broker
