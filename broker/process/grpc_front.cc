#include "broker/process/grpc_front.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/config/quorum_setup.h"
#include "broker/config/security_config.h"
#include "broker/front/api/listener_addresses.h"
#include "broker/process/process_options.h"
#include "broker/runtime/listen.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {
namespace {

HostPort AdvertisedGrpc(const BrokerConfig& config, const ListenerOptions& listener,
                        const HostPort& listening) {
  if (listener.name.empty()) return AdvertisedClient(config, listening);
  HostPort address = listener.advertised.empty() ? listening : *ParseHostPort(listener.advertised);
  if (IsWildcard(address.host)) address.host = AdvertisedClient(config, listening).host;
  if (address.port == 0) address.port = listening.port;
  return address;
}

}  // namespace

absl::Status GrpcFront::Listen(const BrokerConfig& config, const RpcParts& parts) {
  for (const ListenerOptions& listener : ListenersOf(config, ListenerOptions::Protocol::kGrpc)) {
    // Checked here, since gRPC's error doesn't contain the cause.
    HostPort address = *ParseHostPort(listener.listen);
    CATAMARAN_RETURN_IF_ERROR(CheckListenable(address.host, address.port, listener.key));
    RpcOptions options = MakeRpcOptions(config);
    options.listen_address = listener.listen;
    options.listener = listener;
    CATAMARAN_ASSIGN_OR_RETURN(std::unique_ptr<RpcServer> server, RpcServer::Start(options, parts));
    address.port = server->port();
    const std::string advertised = JoinHostPort(AdvertisedGrpc(config, listener, address));
    listeners_.push_back({listener.name, advertised, std::move(server)});
    if (listener.name.empty()) {
      address_ = address;
      continue;
    }
    Log(LogLevel::kInfo, "grpc_listening", "Listening for gRPC clients.",
        {{"listener", listener.name},
         {"address", JoinHostPort(address)},
         {"advertised", advertised}});
  }
  return absl::OkStatus();
}

void GrpcFront::Describe(metadata::RegisterBrokerCommand* command) const {
  for (const Open& listener : listeners_) {
    if (listener.name.empty()) {
      command->address = listener.advertised;
    } else {
      command->endpoints[ClientEndpointOf(listener.name)] = listener.advertised;
    }
  }
}

void GrpcFront::SetServing(bool serving) {
  for (const Open& listener : listeners_) listener.server->SetServing(serving);
}

void GrpcFront::Shutdown(Duration grace) {
  const MonotonicTime deadline = SystemClock().Now() + grace;
  for (const Open& listener : listeners_) {
    listener.server->Shutdown(std::max(Duration(0), deadline - SystemClock().Now()));
  }
}

}  // namespace catamaran::broker
