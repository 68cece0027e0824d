#include "broker/front/grpc/forwarded_server.h"

#include <utility>
#include <vector>

#include "base/check.h"
#include "base/versions/grpc.h"
#include "broker/front/grpc/services.h"
#include "broker/runtime/grpc_pollers.h"
#include "grpcpp/grpcpp.h"

namespace catamaran::broker {
namespace {

constexpr std::pair<const char*, int> kForwardedServerArguments[] = {
    // First window of a stream and size of a frame; the bandwidth probe moves both.
    {GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, 4 << 20},
    {GRPC_ARG_HTTP2_MAX_FRAME_SIZE, 1 << 20},
    {GRPC_ARG_HTTP2_BDP_PROBE, 1},
    {GRPC_ARG_MAX_CONCURRENT_STREAMS, 1'000},
    {GRPC_ARG_MAX_METADATA_SIZE, 64 << 10},  // a caller has the groups of its token
    // However long a connection is silent, it is asked.
    {GRPC_ARG_KEEPALIVE_TIME_MS, 20'000},
    {GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 10'000},
    {versions::kGrpcPingTimeoutMs, 10'000},
    {GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1},
    {GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0},
    // Other brokers ask every 20 s; half of it leaves room for jitter.
    {GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 10'000},
    // Connections that have no call, or haven't finished the handshake, are closed.
    {GRPC_ARG_MAX_CONNECTION_IDLE_MS, 30'000},
    {GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, 10'000},
    {GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0},  // brokers send messages as they are
    {GRPC_ARG_ENABLE_CHANNELZ, 0},
};

class ForwardedServerImpl final : public ForwardedServer {
 public:
  ForwardedServerImpl(const RpcParts& parts, size_t message_bytes_max)
      : services_(MakeServices(parts, ListenerKind::kBrokers)) {
    StartGrpcPollers();
    grpc::ServerBuilder builder;
    acceptor_ = builder.experimental().AddExternalConnectionAcceptor(
        grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
        grpc::InsecureServerCredentials());
    for (const auto& service : services_) builder.RegisterService(service.get());
    for (const auto& [name, value] : kForwardedServerArguments) {
      builder.AddChannelArgument(name, value);
    }
    builder.SetMaxReceiveMessageSize(static_cast<int>(message_bytes_max));
    builder.SetMaxSendMessageSize(-1);
    // The public server's reflection is a plugin of the whole process, with threads of its own.
    builder.SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::NUM_CQS, 1);
    builder.SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::MIN_POLLERS, 1);
    builder.SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::MAX_POLLERS, 1);
    server_ = builder.BuildAndStart();
    CATAMARAN_CHECK(server_ != nullptr, "a server without a port starts");
  }
  ~ForwardedServerImpl() override { server_->Shutdown(gpr_now(GPR_CLOCK_MONOTONIC)); }

  void Serve(Descriptor connection) override {
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters parameters;
    parameters.fd = connection.Release();
    acceptor_->HandleNewConnection(&parameters);
  }

 private:
  const std::vector<std::unique_ptr<grpc::Service>> services_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
  std::unique_ptr<grpc::Server> server_;  // last: it ends first
};

}  // namespace

std::unique_ptr<ForwardedServer> ForwardedServer::Start(const RpcParts& parts,
                                                        size_t message_bytes_max) {
  return std::make_unique<ForwardedServerImpl>(parts, message_bytes_max);
}

}  // namespace catamaran::broker
