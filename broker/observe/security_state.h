// What a broker reports about its own certificates and permissions: metrics and health findings.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/net/tls.h"
#include "broker/observe/metrics_export.h"
#include "broker/security/certificates.h"
#include "broker/security/options.h"
#include "broker/service/admin/findings.h"

namespace catamaran::broker {

struct CertificateState {
  std::string use;  // "clients" or "brokers"
  std::string file;
  TimestampMs warning_from{0};
  TimestampMs expires{0};
  std::string refusal;  // as Certificates::refusal()
};

// 14 days before it expires, or a fifth of its life if that is shorter: a certificate that lives
// for a day is renewed only hours before its end.
TimestampMs WarningFrom(const TlsContext& context);
std::vector<CertificateState> StatesOf(const std::vector<std::unique_ptr<Certificates>>& all);

std::vector<MetricTable> CertificateMetrics(const std::vector<CertificateState>& states);

// Each adds a finding of `self`, if there is one.
void AddCertificateFinding(const std::vector<CertificateState>& states, TimestampMs now,
                           BrokerId self, StorageTrouble* trouble);
void AddPermissionsFinding(PermissionMode mode, size_t acls, BrokerId self,
                           StorageTrouble* trouble);
// `keys`: of the settings that are "optional".
void AddOptionalFinding(const std::vector<std::string>& keys, BrokerId self,
                        StorageTrouble* trouble);

}  // namespace catamaran::broker
