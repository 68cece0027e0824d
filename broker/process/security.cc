#include "broker/process/security.h"

#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/http/url.h"
#include "base/periodic.h"
#include "base/text.h"
#include "base/thread_executor.h"
#include "broker/config/security_config.h"
#include "broker/front/kafka/server.h"
#include "broker/front/web/exchange.h"
#include "broker/observe/peer_tls_log.h"
#include "broker/process/grpc_setup.h"
#include "broker/runtime/logging.h"
#include "broker/security/audit_file.h"
#include "broker/security/connection_limiter.h"
#include "broker/security/logins.h"
#include "metadata/service/watch_hub.h"
#include "storage/data_directory.h"

namespace catamaran::broker {
namespace {

bool AnyListener(const BrokerConfig& config, bool (*matches)(const ListenerOptions&)) {
  return absl::c_any_of(AllListeners(config), matches);
}

// Logs and other brokers need descriptors, too.
Budgets::Limits SharedLimits() {
  rlimit files{};
  const rlim_t most = getrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_cur / 2 : RLIM_INFINITY;
  return {.connections = static_cast<int64_t>(std::min<rlim_t>(kafka::kConnectionsMax, most)),
          .watches = static_cast<int64_t>(metadata::WatchHubOptions().watchers_max),
          .http_streams = kWebStreamsMax};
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

absl::Status CheckUpgradeOfSecurity(const BrokerConfig& config) {
  std::ostringstream text;
  text << std::ifstream(Cat(config.data_directory, "/", storage::kIdentityFile)).rdbuf();
  // Without an identity, the directory is new, or the start refuses it with a better reason.
  const absl::StatusOr<storage::DirectoryIdentity> identity = storage::ParseIdentity(text.str());
  if (!identity.ok() || identity->has_closed_defaults) return absl::OkStatus();
  return CheckNoLoginDefaults(config);
}

Security::Security(const BrokerConfig* config, Counters* counters)
    : config_(*config),
      counters_(counters),
      quotas_(&SystemClock(), counters),
      budgets_(std::make_shared<BudgetBook>(), SharedLimits()) {}

Security::~Security() { AuditGrpcHandshakes(nullptr); }

absl::Status Security::Load(KnownSecuritySource known) {
  CATAMARAN_ASSIGN_OR_RETURN(options_, LoadSecurityOptions(config_));
  CATAMARAN_RETURN_IF_ERROR(LoadCertificates());
  if (!config_.audit_file.empty()) {
    const AuditOptions audit = {.path = config_.audit_file,
                                .file_bytes = config_.audit_file_bytes,
                                .files = config_.audit_files,
                                .node = static_cast<int32_t>(config_.node_id)};
    CATAMARAN_ASSIGN_OR_RETURN(audit_, OpenAuditFile(audit, &SystemClock(), counters_));
  }
  security_services_.audit = audit_.get();
  AuditGrpcHandshakes(security_services_.audit);
  authorizer_ = std::make_unique<AclAuthorizer>(options_, &SystemClock(), counters_, audit_.get());
  CATAMARAN_RETURN_IF_ERROR(LoadLogins(std::move(known)));
  for (const std::string& warning : MechanismsWithoutTls(config_))
    Log(LogLevel::kWarning, "mechanism_needs_tls", warning);
  for (const auto& [name, listener] : config_.listeners) {
    if (listener.cleartext_logins != "true") continue;
    Log(LogLevel::kWarning, "cleartext_logins",
        "This listener takes passwords and tokens without TLS. Make sure that a mesh or a proxy "
        "encrypts its connections.",
        {{"listener", name}});
  }

  security_services_.quotas = &quotas_;
  security_services_.budgets = &budgets_;
  const ConnectionLimits door = {
      .per_address = config_.connections_per_address,
      .login_timeout = std::chrono::milliseconds(config_.login_timeout_ms)};
  security_services_.limiter = std::make_shared<ConnectionLimiter>(door, counters_, &budgets_);

  return absl::OkStatus();
}

std::vector<std::string> Security::OptionalKeys() const {
  using Protocol = ListenerOptions::Protocol;
  std::set<std::string> keys;
  if (peer_tls_.mode == TlsMode::kOptional) keys.insert("tls.brokers");
  for (const auto& [protocol, tls] :
       {std::pair(Protocol::kGrpc, "tls.client"), {Protocol::kKafka, "tls.kafka"}}) {
    for (const ListenerOptions& listener : ListenersOf(config_, protocol)) {
      const std::string own = Cat("listeners.", listener.name, ".");
      if (listener.tls == TlsMode::kOptional)
        keys.insert(listener.name.empty() ? tls : own + "tls");
      if (listener.login == LoginMode::kOptional)
        keys.insert((listener.name.empty() ? "security." : own) + "login");
    }
  }
  return {keys.begin(), keys.end()};
}

absl::Status Security::CheckFiles() {
  CATAMARAN_RETURN_IF_ERROR(LoadSecurityOptions(config_).status());
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::path(config_.audit_file).parent_path();
  if (!folder.empty() && !std::filesystem::is_directory(folder, error)) {
    return MakeError(
        Reason::kInvalidConfig,
        Cat("The directory of 'audit.file' (", config_.audit_file, ") doesn't exist. Create it."));
  }
  return LoadCertificates();
}

absl::Status Security::LoadLogins(KnownSecuritySource known) {
  const auto has_logins = [](const ListenerOptions& one) { return one.login != LoginMode::kOff; };
  if (!AnyListener(config_, has_logins)) return absl::OkStatus();
  AuthenticatorParts parts = {&SystemClock(), counters_, std::move(known), audit_.get()};
  if (const OidcOptions& oidc = options_.oidc; !oidc.issuer.empty()) {
    if (oidc.keys_file.empty() &&
        !IsPrivateUrl(oidc.keys_url.empty() ? oidc.issuer : oidc.keys_url)) {
      return MakeError(Reason::kInvalidConfig,
                       Cat("'oidc.", oidc.keys_url.empty() ? "issuer" : "keys_url",
                           "' must begin with https://, or with http:// for a loopback address."));
    }
    oidc_ = std::make_unique<OidcProvider>(oidc, &SystemClock(), LogOidcKeys);
    parts.oidc = oidc_->verifier();
  }
  authenticator_ = MakeAuthenticator(options_, std::move(parts));
  security_services_.authenticator = authenticator_.get();
  return absl::OkStatus();
}

absl::Status Security::LoadCertificates() {
  CertificateFiles files = {config_.tls_certificate, config_.tls_key, config_.tls_ca};
  if (AnyListener(config_, [](const ListenerOptions& one) { return one.tls != TlsMode::kOff; })) {
    CertificateFiles of_clients = files;
    // So that what is refused for brokers, such as a foreign certificate, is refused for both.
    of_clients.shared_with_brokers = config_.tls_brokers != "off" &&
                                     config_.tls_broker_certificate.empty() &&
                                     config_.tls_broker_ca.empty();
    if (of_clients.shared_with_brokers) of_clients.broker_name = config_.tls_broker_name;
    CATAMARAN_ASSIGN_OR_RETURN(security_services_.tls, Follow(of_clients));
  }

  peer_tls_ = {.mode = TlsModeOf(config_.tls_brokers),
               .name = config_.tls_broker_name,
               .report = LogPeerTls(&SystemClock(), counters_)};
  if (peer_tls_.mode == TlsMode::kOff) return absl::OkStatus();
  if (!config_.tls_broker_certificate.empty()) {
    files.certificate = config_.tls_broker_certificate;
    files.key = config_.tls_broker_key;
  }
  if (!config_.tls_broker_ca.empty()) files.authorities = config_.tls_broker_ca;
  files.broker_name = config_.tls_broker_name;
  CATAMARAN_ASSIGN_OR_RETURN(peer_tls_.source, Follow(files));
  return absl::OkStatus();
}

absl::StatusOr<const TlsSource*> Security::Follow(CertificateFiles files) {
  CATAMARAN_ASSIGN_OR_RETURN(auto loaded,
                             Certificates::Load(std::move(files), &SystemClock(), counters_));
  if (certificates_.empty()) {
    certificates_thread_ = MakeThreadExecutor("certificates", SystemClock());
  }
  loaded->Watch(certificates_thread_.get());
  return certificates_.emplace_back(std::move(loaded)).get();
}

void Security::OnImage(const metadata::MetadataImage& image) {
  quotas_.Set(image.security()->quotas);
  budgets_.OnImage(image);
  authorizer_->OnImage(image);
  // A new image comes from a controller. So a broker that starts is confirmed before it serves.
  if (metadata_ != nullptr && !confirmed_) Confirm();
}

void Security::KeepConfirming(metadata::MetadataService* metadata, Executor* executor) {
  if (options_.permissions != PermissionMode::kEnforce) return;
  const Duration interval = std::min<Duration>(options_.stale_after / 4, std::chrono::seconds(1));
  executor->Post([this, metadata, executor, interval] {
    metadata_ = metadata;
    Confirm();
    executor->PostAt(NextPeriod(SystemClock().Now(), interval),
                     [this, metadata, executor] { KeepConfirming(metadata, executor); });
  });
}

void Security::Confirm() {
  metadata_->Refresh([this, asked = SystemClock().Now()](bool current) {
    confirmed_ = current;
    if (current) {
      authorizer_->Confirm(asked);
      stale_at_ = asked + options_.stale_after;
    } else if (SystemClock().Now() >= stale_at_) {
      stale_at_ = kNever;
      Log(LogLevel::kError, "permissions_stale",
          "This broker has had no contact with the controller for security.stale_after_ms, so it "
          "serves only administrators. Check the metadata quorum and the network.");
    }
  });
}

}  // namespace catamaran::broker
