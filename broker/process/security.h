// Puts the guards of a broker together from its configuration, and owns them.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "broker/config/config.h"
#include "broker/metrics/metrics.h"
#include "broker/peer/peer_tls.h"
#include "broker/security/accounts.h"
#include "broker/security/acl_authorizer.h"
#include "broker/security/audit.h"
#include "broker/security/budgets.h"
#include "broker/security/certificates.h"
#include "broker/security/oidc_fetch.h"
#include "broker/security/options.h"
#include "broker/security/quotas.h"
#include "broker/security/security_services.h"
#include "broker/service/authorizer.h"
#include "metadata/image/image.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

// kInvalidConfig if the defaults of this release would deny what the release that has last used the
// data directory has allowed. Only reads, so that release can still be running.
absl::Status CheckUpgradeOfSecurity(const BrokerConfig& config);

// Must outlive everything that got one of its parts.
class Security {
 public:
  Security(const BrokerConfig* config, Counters* counters);
  ~Security();

  // Reads the files that the configuration names. Once, before anything else. kInvalidConfig.
  absl::Status Load(KnownSecuritySource known);
  // Instead of Load: reads the same files, and changes none.
  absl::Status CheckFiles();
  // On the metadata executor, with each image, before anything else sees it.
  void OnImage(const metadata::MetadataImage& image);
  // From now on, asks the controller again and again whether the metadata is current, if
  // permissions are enforced. `executor` is the metadata's.
  void KeepConfirming(metadata::MetadataService* metadata, Executor* executor);

  const SecurityOptions& options() const { return options_; }
  const SecurityServices& security() const { return security_services_; }
  const Authorizer* authorizer() const { return authorizer_.get(); }
  const std::shared_ptr<BudgetBook>& budgets() const { return budgets_.book; }
  // Of the listeners for clients and brokers.
  std::vector<std::string> OptionalKeys() const;
  const PeerTls& peer_tls() const { return peer_tls_; }
  // Those for clients and those for brokers, as far as they are in use.
  const std::vector<std::unique_ptr<Certificates>>& certificates() const { return certificates_; }

 private:
  absl::Status LoadLogins(KnownSecuritySource known);
  absl::Status LoadCertificates();
  absl::StatusOr<const TlsSource*> Follow(CertificateFiles files);
  void Confirm();

  const BrokerConfig& config_;
  Counters* const counters_;
  SecurityOptions options_;
  SecurityServices security_services_;

  PeerTls peer_tls_;
  std::vector<std::unique_ptr<Certificates>> certificates_;
  std::unique_ptr<Executor> certificates_thread_;  // ends before them
  std::unique_ptr<Audit> audit_;
  std::unique_ptr<OidcProvider> oidc_;
  std::unique_ptr<Authenticator> authenticator_;
  std::unique_ptr<AclAuthorizer> authorizer_;
  Quotas quotas_;
  Budgets budgets_;

  // On the metadata executor.
  metadata::MetadataService* metadata_ = nullptr;  // null: no confirmation is needed
  bool confirmed_ = false;                         // at the last question
  MonotonicTime stale_at_ = kNever;  // kNever: that is logged, or it was never confirmed
};

}  // namespace catamaran::broker
