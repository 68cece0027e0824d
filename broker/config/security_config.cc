#include "broker/config/security_config.h"

#include <arpa/inet.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/secret_file.h"
#include "base/text.h"
#include "broker/config/config_keys.h"

namespace catamaran::broker {
namespace {

using Protocol = ListenerOptions::Protocol;

constexpr char kPermissionsKey[] = "security.permissions";
constexpr char kMetricsLoginKey[] = "security.metrics_login";
constexpr size_t kAdminPasswordBytesMin = 8;
constexpr size_t kAdminPasswordBytesMax = 1024;
constexpr std::pair<std::string_view, Mechanism> kMechanismNames[] = {
    {"certificate", Mechanism::kCertificate},   {"scram-sha-256", Mechanism::kScramSha256},
    {"scram-sha-512", Mechanism::kScramSha512}, {"plain", Mechanism::kPlain},
    {"oauthbearer", Mechanism::kOAuthBearer},
};

absl::Status Contradiction(std::string_view what) {
  return MakeError(Reason::kInvalidConfig, what);
}

LoginMode LoginModeOf(std::string_view text) {
  if (text == "off") return LoginMode::kOff;
  return text == "optional" ? LoginMode::kOptional : LoginMode::kRequired;
}

bool IsOnLoopback(const HostPort& address) {
  in_addr four{};
  if (inet_pton(AF_INET, address.host.c_str(), &four) == 1) return ntohl(four.s_addr) >> 24 == 127;
  return address.host == "::1" || address.host == "localhost";
}

bool BrokersAreOnLoopback(const BrokerConfig& config) {
  return IsOnLoopback(PeerListenAddress(config)) && IsOnLoopback(ReplicationListenAddress(config));
}

bool HasFirstAdmin(const BrokerConfig& config) {
  return !config.admin_password.empty() || !config.security_admin_password_file.empty();
}

// A sentence with a space before it, for an error that `key` causes. Nothing if a source sets it.
std::string AdviceOnDefault(const BrokerConfig& config, const std::string& key) {
  if (!absl::c_linear_search(config.closed_by_logins, key)) return "";
  return Cat(" '", key, "' is on by default, since logins are required. To turn it off, set ", key,
             "=", FindKey(key)->default_value, ".");
}

// "tls.kafka" for "listen.kafka".
std::string TlsKeyOf(const ListenerOptions& listener) {
  return listener.name.empty() ? Cat("tls", listener.key.substr(listener.key.find('.')))
                               : Cat(kListenersSection, ".", listener.name, ".tls");
}
std::string LoginKeyOf(const ListenerOptions& listener) {
  if (listener.protocol == Protocol::kHttp) return kMetricsLoginKey;
  return listener.name.empty() ? "security.login"
                               : Cat(kListenersSection, ".", listener.name, ".login");
}

std::string CleartextKeyOf(const ListenerOptions& listener) {
  return Cat(kListenersSection, ".", listener.name.empty() ? "NAME" : listener.name,
             ".cleartext_logins");
}

// Whether it has a mechanism that sends a password or a token as it is.
bool TakesSecrets(const ListenerOptions& listener) {
  return listener.mechanisms.contains(Mechanism::kPlain) ||
         listener.mechanisms.contains(Mechanism::kOAuthBearer);
}

// A sentence with a space before it, or nothing for a listener that can't have the key.
std::string AdviceOnCleartext(const ListenerOptions& listener) {
  if (listener.protocol != Protocol::kGrpc && listener.protocol != Protocol::kKafka) return "";
  return Cat(" If a mesh or a proxy encrypts its connections, ",
             listener.name.empty() ? "use a named listener, and " : "", "set '",
             CleartextKeyOf(listener), "' to true instead.");
}

absl::Status CheckCleartextLogins(const ListenerOptions& listener) {
  if (!listener.cleartext_logins) return absl::OkStatus();
  const auto without_effect = [&listener](const std::string& why) {
    return Contradiction(Cat("'", CleartextKeyOf(listener), "' has no effect, since ", why, "."));
  };
  if (listener.tls == TlsMode::kRequired)
    return without_effect(Cat("the listener requires TLS. Set '", TlsKeyOf(listener), "' to off"));
  if (listener.login == LoginMode::kOff)
    return without_effect(
        Cat("the listener has no login. Set '", LoginKeyOf(listener), "' to required"));
  if (!TakesSecrets(listener))
    return without_effect("the listener's mechanisms have neither plain nor oauthbearer. Add one");
  return absl::OkStatus();
}

absl::Status CheckListeners(const BrokerConfig& config) {
  for (const ListenerOptions& listener : AllListeners(config)) {
    if (listener.tls != TlsMode::kOff && config.tls_certificate.empty()) {
      return Contradiction(Cat("'", TlsKeyOf(listener),
                               "' turns TLS on, but there is no certificate. Set 'tls.certificate' "
                               "and 'tls.key'."));
    }
    CATAMARAN_RETURN_IF_ERROR(CheckCleartextLogins(listener));
    const bool has_scram = listener.protocol == Protocol::kKafka &&
                           (listener.mechanisms.contains(Mechanism::kScramSha256) ||
                            listener.mechanisms.contains(Mechanism::kScramSha512));
    const bool is_local_web = listener.protocol != Protocol::kGrpc &&
                              listener.protocol != Protocol::kKafka &&
                              IsOnLoopback(*ParseHostPort(listener.listen));
    if (listener.login == LoginMode::kRequired && listener.tls == TlsMode::kOff && !has_scram &&
        !is_local_web && !listener.cleartext_logins) {
      return Contradiction(Cat("'", LoginKeyOf(listener), "' requires a login on '", listener.key,
                               "', where nobody can log in without TLS. Set '", TlsKeyOf(listener),
                               "' to required.", AdviceOnCleartext(listener),
                               AdviceOnDefault(config, LoginKeyOf(listener))));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckCertificateKeys(const BrokerConfig& config) {
  if (config.tls_certificate.empty() != config.tls_key.empty()) {
    return Contradiction("Set both 'tls.certificate' and 'tls.key', or neither.");
  }
  if (config.tls_broker_certificate.empty() != config.tls_broker_key.empty()) {
    return Contradiction("Set both 'tls.broker_certificate' and 'tls.broker_key', or neither.");
  }
  if (config.tls_brokers == "off") return absl::OkStatus();
  if (config.tls_certificate.empty() && config.tls_broker_certificate.empty()) {
    return Contradiction(
        "'tls.brokers' turns TLS on, but there is no certificate. Set 'tls.certificate' and "
        "'tls.key'.");
  }
  if (config.tls_ca.empty() && config.tls_broker_ca.empty()) {
    return Contradiction(
        "'tls.brokers' turns TLS on, but nothing says who issues the brokers' certificates. Set "
        "'tls.ca' or 'tls.broker_ca'.");
  }
  if (config.tls_broker_name.empty() || config.tls_broker_name.starts_with('.') ||
      config.tls_broker_name.find('*') != std::string::npos) {
    return Contradiction("'tls.broker_name' must be a DNS name without a wildcard.");
  }
  return absl::OkStatus();
}

absl::Status CheckIdentityKeys(const BrokerConfig& config) {
  if (!config.admin_password.empty() && !config.security_admin_password_file.empty()) {
    return Contradiction(Cat("Both 'security.admin_password_file' and ", kAdminPasswordVariable,
                             " are set. Remove one of them."));
  }
  if (config.security_admin_user.empty() || config.security_admin_user == "ANONYMOUS") {
    return Contradiction("'security.admin_user' must be a name, and not ANONYMOUS.");
  }
  for (std::string_view admin : Split(config.security_admins, ';')) {
    admin = StripSpaces(admin);
    const bool is_list = admin.find("User:", 1) != std::string_view::npos ||
                         admin.find("Group:", 1) != std::string_view::npos;
    if (admin.empty() || (!is_list && (admin.starts_with("User:") || admin.starts_with("Group:"))))
      continue;
    return Contradiction(Cat("'security.admins' has '", admin,
                             "'. Use User:NAME or Group:NAME, separated by semicolons."));
  }
  if (config.oidc_issuer.empty() != config.oidc_audience.empty() ||
      (config.oidc_issuer.empty() &&
       !(config.oidc_keys_url + config.oidc_keys_file + config.oidc_token_file).empty())) {
    return Contradiction(
        "Set both 'oidc.issuer' and 'oidc.audience', or neither. Without an audience, every token "
        "of the provider would be valid here.");
  }
  if (!config.oidc_keys_file.empty() && !(config.oidc_keys_url + config.oidc_token_file).empty()) {
    return Contradiction(
        "With 'oidc.keys_file', no keys are fetched. Remove 'oidc.keys_url' and "
        "'oidc.token_file'.");
  }
  for (std::string_view parameter : Split(config.console_oidc_parameters, ' ')) {
    if (parameter.empty() || parameter.find('=', 1) != std::string_view::npos) continue;
    return Contradiction("Each of 'console.oidc_parameters' must have the form name=value.");
  }
  if (!config.console_oidc_client_id.empty() && config.oidc_issuer.empty()) {
    return Contradiction(
        "'console.oidc_client_id' is set, but there is no provider. Set 'oidc.issuer'.");
  }
  const bool requires_login = config.security_login == "required";
  if ((config.security_permissions != "off" || requires_login) &&
      config.tls_brokers != "required" && !BrokersAreOnLoopback(config)) {
    return Contradiction(
        Cat(requires_login ? "'security.login' is required" : "'security.permissions' is on",
            ", but whoever reaches the ports for brokers could act as any user. Set 'tls.brokers' "
            "to required first.",
            requires_login ? "" : AdviceOnDefault(config, kPermissionsKey)));
  }
  if (config.security_permissions == "enforce" && !HasFirstAdmin(config) &&
      StripSpaces(config.security_admins).empty()) {
    return Contradiction(
        Cat("'security.permissions' is enforce, but there is no administrator. Set "
            "'security.admin_password_file' or 'security.admins'.",
            AdviceOnDefault(config, kPermissionsKey)));
  }
  const std::vector<ListenerOptions> listeners = AllListeners(config);
  if (config.security_permissions == "enforce" && config.security_admins.empty() &&
      std::all_of(listeners.begin(), listeners.end(), [](const ListenerOptions& listener) {
        return listener.login == LoginMode::kOff;
      })) {
    return Contradiction(
        "'security.permissions' is enforce, but the administrator can't log in. Set "
        "'security.login'.");
  }
  return absl::OkStatus();
}

absl::Status CheckProductionProfile(const BrokerConfig& config) {
  std::vector<std::string> missing;
  const auto need = [&missing](bool has, const std::string& setting) {
    if (!has && std::find(missing.begin(), missing.end(), setting) == missing.end()) {
      missing.push_back(setting);
    }
  };
  for (const ListenerOptions& listener : AllListeners(config)) {
    if (IsOnLoopback(*ParseHostPort(listener.listen))) continue;
    if (listener.protocol == Protocol::kHttp) {  // probes can come without TLS
      need(listener.tls != TlsMode::kOff, "tls.http=optional");
      need(listener.login == LoginMode::kRequired, "security.metrics_login=true");
    } else {
      need(listener.tls == TlsMode::kRequired || listener.cleartext_logins,
           TlsKeyOf(listener) + "=required");
      need(listener.login == LoginMode::kRequired, LoginKeyOf(listener) + "=required");
    }
    need(config.security_permissions == "enforce", "security.permissions=enforce");
  }
  need(config.tls_brokers == "required" || BrokersAreOnLoopback(config), "tls.brokers=required");
  if (missing.empty()) return absl::OkStatus();
  return Contradiction(
      Cat("Listeners beyond loopback are open, so the broker doesn't start. Set ",
          absl::StrJoin(missing, ", "),
          ". Or, to accept that whoever reaches them can read, change and delete everything, set "
          "security.profile=open (as a variable: CATAMARAN_SECURITY_PROFILE=open)."));
}

absl::StatusOr<std::string> ReadAdminPassword(const BrokerConfig& config) {
  std::string password = config.admin_password;
  const std::string& path = config.security_admin_password_file;
  if (!path.empty()) {
    std::optional<std::string> secret = ReadSecretFile(path);
    if (!secret.has_value()) {
      return Contradiction(Cat("'security.admin_password_file' (", path,
                               ") can't be read. Check its name and permissions."));
    }
    password = *std::move(secret);
  }
  if (password.size() < kAdminPasswordBytesMin || password.size() > kAdminPasswordBytesMax ||
      password.find_first_of(std::string_view("\n\0", 2)) != std::string::npos) {
    return Contradiction(Cat("The administrator's password in ",
                             path.empty() ? std::string(kAdminPasswordVariable) : path,
                             " must be one line of 8 to 1,024 bytes."));
  }
  return password;
}

}  // namespace

std::optional<std::set<Mechanism>> ParseMechanisms(std::string_view text) {
  std::set<Mechanism> mechanisms;
  for (std::string_view part : Split(text, ',')) {
    const std::string name = LowerCase(StripSpaces(part));
    const auto* const found = std::find_if(std::begin(kMechanismNames), std::end(kMechanismNames),
                                           [&name](const auto& one) { return one.first == name; });
    if (found == std::end(kMechanismNames)) return std::nullopt;
    mechanisms.insert(found->second);
  }
  return mechanisms;
}

TlsMode TlsModeOf(std::string_view text) {
  if (text == "off" || text.empty()) return TlsMode::kOff;
  return text == "optional" ? TlsMode::kOptional : TlsMode::kRequired;
}

std::vector<ListenerOptions> ListenersOf(const BrokerConfig& config, Protocol protocol) {
  ListenerOptions first = {
      .protocol = protocol,
      .login = config.security_login.empty() ? LoginMode::kOff : LoginModeOf(config.security_login),
      .mechanisms = ParseMechanisms(config.security_mechanisms).value_or(std::set<Mechanism>())};
  const auto set = [&first](const char* key, const std::string& listen,
                            const std::string& advertised, const std::string& tls) {
    first.key = key;
    first.listen = listen;
    first.advertised = advertised;
    first.tls = TlsModeOf(tls);
  };
  if (protocol == Protocol::kHttp) {
    set("listen.http", config.listen_http, "", config.tls_http);
    first.login = config.security_metrics_login ? LoginMode::kRequired : LoginMode::kOff;
    return {first};
  }
  if (protocol == Protocol::kConsole || protocol == Protocol::kSchemas) {
    protocol == Protocol::kConsole
        ? set("listen.console", config.listen_console, "", config.tls_console)
        : set("listen.schemas", config.listen_schemas, "", config.tls_schemas);
    if (first.listen.empty()) return {};
    return {first};
  }
  if (protocol == Protocol::kGrpc) {
    set("listen.client", config.listen_client, config.advertised_client, config.tls_client);
  } else {
    set("listen.kafka", config.listen_kafka, config.advertised_kafka, config.tls_kafka);
  }
  std::vector<ListenerOptions> listeners;
  if (!first.listen.empty()) listeners.push_back(first);
  for (const auto& [name, named] : config.listeners) {
    if ((named.protocol == "grpc") != (protocol == Protocol::kGrpc)) continue;
    ListenerOptions& listener = listeners.emplace_back(first);
    listener.name = name;
    listener.key = Cat(kListenersSection, ".", name, ".listen");
    listener.listen = named.listen;
    listener.advertised = named.advertised;
    if (!named.tls.empty()) listener.tls = TlsModeOf(named.tls);
    if (!named.login.empty()) listener.login = LoginModeOf(named.login);
    if (!named.mechanisms.empty()) listener.mechanisms = *ParseMechanisms(named.mechanisms);
    listener.cleartext_logins = named.cleartext_logins == "true";
  }
  return listeners;
}

std::vector<ListenerOptions> AllListeners(const BrokerConfig& config) {
  std::vector<ListenerOptions> all;
  for (Protocol protocol : {Protocol::kGrpc, Protocol::kKafka, Protocol::kHttp, Protocol::kConsole,
                            Protocol::kSchemas}) {
    for (ListenerOptions& one : ListenersOf(config, protocol)) all.push_back(std::move(one));
  }
  return all;
}

std::vector<std::string> MechanismsWithoutTls(const BrokerConfig& config) {
  const bool has_default =
      config.security_mechanisms == FindKey("security.mechanisms")->default_value;
  std::vector<std::string> warnings;
  for (const Protocol protocol : {Protocol::kGrpc, Protocol::kKafka}) {
    for (const ListenerOptions& listener : ListenersOf(config, protocol)) {
      const bool has_own =
          !listener.name.empty() && !config.listeners.at(listener.name).mechanisms.empty();
      if ((has_default && !has_own) || !TakesSecrets(listener) || listener.tls != TlsMode::kOff ||
          listener.login == LoginMode::kOff || listener.cleartext_logins)
        continue;
      warnings.push_back(Cat("'", listener.key,
                             "' offers neither plain nor oauthbearer, since it has no TLS. Set '",
                             TlsKeyOf(listener), "' to required.", AdviceOnCleartext(listener)));
    }
  }
  return warnings;
}

std::vector<LoginDefault> LoginDefaultsOf(const BrokerConfig& config) {
  std::vector<LoginDefault> defaults;
  const auto requires_login = [](const ListenerOptions& listener) {
    return listener.protocol != Protocol::kHttp && listener.login == LoginMode::kRequired;
  };
  if (absl::c_any_of(AllListeners(config), requires_login))
    defaults.push_back({kPermissionsKey, "enforce"});
  if (config.security_login == "required") defaults.push_back({kMetricsLoginKey, "true"});
  return defaults;
}

absl::Status CheckNoLoginDefaults(const BrokerConfig& config) {
  std::vector<std::string> as_before;
  std::vector<std::string> closed;
  for (const auto& [key, value] : LoginDefaultsOf(config)) {
    if (!absl::c_linear_search(config.closed_by_logins, key)) continue;
    as_before.push_back(Cat(key, "=", FindKey(key)->default_value));
    closed.push_back(Cat(key, "=", value));
  }
  if (closed.empty()) return absl::OkStatus();
  return Contradiction(
      Cat("An earlier release has used this data directory. Where logins are required, this "
          "release has stricter defaults, which could deny your clients or Prometheus. So the "
          "broker doesn't start, and has changed nothing. To continue as before, set ",
          absl::StrJoin(as_before, " and "),
          ", and security.profile=open if it listens beyond loopback. If all have their logins and "
          "ACLs, set ",
          absl::StrJoin(closed, " and "), "."));
}

absl::Status CheckSecurity(const BrokerConfig& config) {
  if (config.security_profile == "production") {
    CATAMARAN_RETURN_IF_ERROR(CheckProductionProfile(config));
  }
  CATAMARAN_RETURN_IF_ERROR(CheckCertificateKeys(config));
  CATAMARAN_RETURN_IF_ERROR(CheckListeners(config));
  return CheckIdentityKeys(config);
}

absl::StatusOr<SecurityOptions> LoadSecurityOptions(const BrokerConfig& config) {
  SecurityOptions options = {
      .admin_user = config.security_admin_user,
      .token_lifetime = std::chrono::milliseconds(config.security_token_lifetime_ms),
      .stale_after = std::chrono::milliseconds(config.security_stale_after_ms),
      .oidc = {.issuer = config.oidc_issuer,
               .audience = config.oidc_audience,
               .keys_url = config.oidc_keys_url,
               .ca_file = config.oidc_ca,
               .user_claim = config.oidc_user_claim,
               .groups_claim = config.oidc_groups_claim,
               .keys_file = config.oidc_keys_file,
               .token_file = config.oidc_token_file}};
  constexpr std::string_view kNames[] = {"subject", "cn", "uri", "dns", "email"};
  static_assert(std::size(kNames) == static_cast<size_t>(CertificateName::kEmail) + 1);
  options.certificate_name =
      static_cast<CertificateName>(absl::c_find(kNames, config.security_certificate_name) - kNames);
  if (config.security_permissions == "log") options.permissions = PermissionMode::kLog;
  if (config.security_permissions == "enforce") options.permissions = PermissionMode::kEnforce;
  for (std::string_view admin : Split(config.security_admins, ';')) {
    if (!StripSpaces(admin).empty()) options.admins.emplace_back(StripSpaces(admin));
  }
  if (HasFirstAdmin(config)) {
    CATAMARAN_ASSIGN_OR_RETURN(options.admin_password, ReadAdminPassword(config));
    options.admins.push_back(Cat("User:", options.admin_user));
  }
  return options;
}

}  // namespace catamaran::broker
