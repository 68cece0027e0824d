#include "broker/process/console_front.h"

#include <fstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/config/quorum_setup.h"
#include "broker/config/security_config.h"
#include "broker/front/api/listener_addresses.h"
#include "broker/front/kafka/translate.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {
namespace {

std::vector<ListenerOptions> AdvertisedListeners(const BrokerConfig& config,
                                                 const metadata::RegisterBrokerCommand& self) {
  std::vector<ListenerOptions> all;
  for (ListenerOptions& listener : ListenersOf(config, ListenerOptions::Protocol::kGrpc)) {
    listener.advertised =
        listener.name.empty() ? self.address : self.endpoints.at(ClientEndpointOf(listener.name));
    all.push_back(std::move(listener));
  }
  for (ListenerOptions& listener : ListenersOf(config, ListenerOptions::Protocol::kKafka)) {
    listener.advertised = self.endpoints.at(kafka::EndpointOf(listener.name));
    all.push_back(std::move(listener));
  }
  return all;
}

absl::StatusOr<std::string> ReadClientSecret(const std::string& path) {
  std::string secret;
  if (path.empty()) return secret;
  std::ifstream file(path);
  std::getline(file, secret);
  if (secret.starts_with("\xEF\xBB\xBF")) secret.erase(0, 3);
  absl::StripAsciiWhitespace(&secret);
  if (!secret.empty()) return secret;
  return MakeError(Reason::kInvalidConfig,
                   Cat("'console.oidc_secret_file' (", path,
                       ") can't be read, or is empty. Check its name and permissions."));
}

}  // namespace

absl::Status ConsoleFront::Listen(const BrokerConfig& config, const OidcOptions& oidc,
                                  Broker* broker, const metadata::RegisterBrokerCommand& self,
                                  std::shared_ptr<Admission> admission) {
  if (config.listen_console.empty()) return absl::OkStatus();
  const auto console = std::make_shared<Console>();
  console->api = &broker->node().context();
  console->handlers = broker->handlers();
  console->admission = std::move(admission);
  ConsoleOptions& options = console->options;
  options = {.listener = ListenersOf(config, ListenerOptions::Protocol::kConsole).front(),
             .client_listeners = AdvertisedListeners(config, self),
             .login_lifetime = std::chrono::milliseconds(config.console_login_lifetime_ms),
             .oidc = oidc,
             .oidc_client_id = config.console_oidc_client_id,
             .oidc_scopes = config.console_oidc_scopes};
  CATAMARAN_ASSIGN_OR_RETURN(options.oidc_secret,
                             ReadClientSecret(config.console_oidc_secret_file));
  for (const std::string_view host : Split(config.console_hosts, ',')) {
    options.hosts.insert(absl::AsciiStrToLower(ToAbsl(StripSpaces(host))));
  }
  HostPort address = *ParseHostPort(config.listen_console);
  CATAMARAN_ASSIGN_OR_RETURN(server_, ConsoleServer::Start(console, address.host, address.port));
  address.port = server_->port();
  address_ = JoinHostPort(address);
  address.host = AdvertisedHost(address.host);
  const char* const scheme = options.listener.tls == TlsMode::kOff ? "http://" : "https://";
  Log(LogLevel::kInfo, "console_listening", "Serving the console and the HTTP API.",
      {{"address", address_}, {"url", scheme + JoinHostPort(address)}});
  return absl::OkStatus();
}

void ConsoleFront::Stop(MonotonicTime deadline) {
  if (server_ != nullptr) server_->AwaitResponses(deadline);
  server_.reset();
}

}  // namespace catamaran::broker
