#include "broker/process/security.h"

#include "base/error.h"
#include "broker/config/security_config.h"
#include "broker/security/audit_file.h"
#include "broker/security/doorman.h"

namespace catamaran::broker {

Security::Security(const BrokerConfig* config, Counters* counters)
    : config_(*config), counters_(counters), quotas_(&SystemClock(), counters) {}

absl::Status Security::Load() {
  CATAMARAN_ASSIGN_OR_RETURN(options_, LoadSecurityOptions(config_));
  if (!config_.audit_file.empty()) {
    const AuditOptions audit = {.path = config_.audit_file,
                                .file_bytes = config_.audit_file_bytes,
                                .files = config_.audit_files,
                                .node = static_cast<int32_t>(config_.node_id)};
    CATAMARAN_ASSIGN_OR_RETURN(audit_, OpenAuditFile(audit, &SystemClock(), counters_));
  }
  guards_.audit = audit_.get();

  guards_.quotas = &quotas_;
  const DoorLimits door = {.per_address = config_.connections_per_address,
                           .login_timeout = std::chrono::milliseconds(config_.login_timeout_ms)};
  guards_.doorman = std::make_shared<Doorman>(door, counters_);

  return absl::OkStatus();
}

void Security::OnImage(const metadata::MetadataImage& image) {
  quotas_.Set(image.security()->quotas);
}

}  // namespace catamaran::broker
