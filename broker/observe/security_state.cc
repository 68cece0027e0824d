#include "broker/observe/security_state.h"

#include <openssl/pem.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/duration_text.h"
#include "base/net/openssl.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kCertificateWarningMsMax = int64_t{14} * 24 * 3600 * 1000;

// A sentence. Empty: it isn't time yet.
std::string ExpiryOf(const CertificateState& state, TimestampMs now, BrokerId self) {
  if (now < state.warning_from) return "";
  const std::string time = InWords(std::chrono::milliseconds(state.expires.value() - now.value()));
  return Cat("The certificate of broker ", self.value(), " for ", state.use, " (", state.file,
             "), or its authority, ",
             now < state.expires ? Cat("expires in ", time, ".")
                                 : Cat("expired ", time, " ago, so new connections fail."));
}

}  // namespace

TimestampMs WarningFrom(const TlsContext& context) {
  const std::string& pem = context.material().certificate;
  const Owned<BIO, BIO_free> text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  // The context has checked it.
  const Owned<X509, X509_free> own(PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr));
  const int64_t life_ms = TimestampOf(X509_get0_notAfter(own.get())).value() -
                          TimestampOf(X509_get0_notBefore(own.get())).value();
  return TimestampMs(context.expires().value() - std::min(kCertificateWarningMsMax, life_ms / 5));
}

std::vector<CertificateState> StatesOf(const std::vector<std::unique_ptr<Certificates>>& all) {
  std::vector<CertificateState> states;
  for (const auto& certificates : all) {
    const std::shared_ptr<const TlsContext> context = certificates->Current();
    states.push_back({certificates->purpose(), certificates->files().certificate,
                      WarningFrom(*context), context->expires(), certificates->refusal()});
  }
  return states;
}

std::vector<MetricTable> CertificateMetrics(const std::vector<CertificateState>& states) {
  MetricTable expiry = {"tls_certificate_expiry_timestamp_seconds",
                        "Time at which the certificate in use for clients or brokers expires, or "
                        "its authority if that is earlier"};
  MetricTable warning = {
      "tls_certificate_warning_timestamp_seconds",
      "Time from which the certificate in use should have been replaced: 14 days "
      "before it expires, or a fifth of its life if that is shorter"};
  const auto seconds = [](TimestampMs time) { return static_cast<double>(time.value()) / 1000; };
  for (const CertificateState& state : states) {
    expiry.series.push_back({{{"use", state.use}}, seconds(state.expires)});
    warning.series.push_back({{{"use", state.use}}, seconds(state.warning_from)});
  }
  return {std::move(expiry), std::move(warning)};
}

void AddCertificateFinding(const std::vector<CertificateState>& states, TimestampMs now,
                           BrokerId self, StorageTrouble* trouble) {
  HealthFinding finding = {.severity = HealthSeverity::kWarning, .count = 1};
  const auto say = [&finding](const std::string& sentence) {
    finding.message += Cat(finding.message.empty() || sentence.empty() ? "" : " ", sentence);
  };
  for (const CertificateState& state : states) {
    say(ExpiryOf(state, now, self));
    if (now >= state.expires) finding.severity = HealthSeverity::kCritical;
    if (state.refusal.empty()) continue;
    say(Cat("Broker ", self.value(), " keeps its old certificate for ", state.use,
            ", and wouldn't start with the new files. ", state.refusal));
  }
  if (finding.message.empty()) return;
  finding.action =
      "Replace the files with a valid certificate, its key and its authority. The broker takes "
      "them within seconds, without a restart.";
  trouble->losses[HealthKind::kCertificateExpiring][self] = std::move(finding);
}

// Only information, since a rolling restart waits for good health.
void AddOptionalFinding(const std::vector<std::string>& keys, BrokerId self,
                        StorageTrouble* trouble) {
  if (keys.empty()) return;
  trouble->losses[HealthKind::kSecurityOptional][self] = {
      .severity = HealthSeverity::kInfo,
      .message = Cat("Broker ", self.value(), " has \"optional\" in ", absl::StrJoin(keys, ", "),
                     ", which protects nothing."),
      .action =
          "When all clients and brokers have TLS and logins, set these to required, and restart.",
      .count = 1};
}

void AddPermissionsFinding(PermissionMode mode, size_t acls, BrokerId self,
                           StorageTrouble* trouble) {
  if (acls == 0 || mode == PermissionMode::kEnforce) return;
  const bool logs = mode == PermissionMode::kLog;
  trouble->losses[HealthKind::kPermissionsNotEnforced][self] = {
      .severity = logs ? HealthSeverity::kInfo : HealthSeverity::kWarning,
      .message = Cat("Broker ", self.value(),
                     logs ? " only logs what the cluster's ACLs deny."
                          : " ignores the cluster's ACLs, so its clients can do everything."),
      .action =
          "When the ACLs are complete, set security.permissions to enforce on these brokers, and "
          "restart them.",
      .count = 1};
}

}  // namespace catamaran::broker
