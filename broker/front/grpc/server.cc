#include "broker/front/grpc/server.h"

#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/versions/grpc.h"
#include "broker/front/admission.h"
#include "broker/front/api/waiting_read.h"
#include "broker/front/grpc/acceptor.h"
#include "broker/front/grpc/health_service.h"
#include "broker/front/grpc/services.h"
#include "broker/front/grpc/tls_credentials.h"
#include "broker/runtime/grpc_pollers.h"
#include "broker/runtime/host_port.h"
#include "broker/runtime/listen.h"
#include "grpcpp/ext/proto_server_reflection_plugin.h"
#include "grpcpp/grpcpp.h"
#include "grpcpp/resource_quota.h"

namespace catamaran::broker {
namespace {

// gRPC takes messages so much larger than the limit, so that a request that is a little too large
// gets a typed answer.
constexpr size_t kMessageSlackBytes = 1u << 20;
// First window of a stream and size of a frame. With gRPC's defaults, 64 KiB and 16 KiB, the first
// large messages of a connection would wait until its bandwidth probe has raised both.
constexpr int kLookaheadBytes = 4 << 20;
constexpr int kFrameBytesMax = 4 << 20;
// For an OIDC token with many groups. gRPC's default is 8 KiB.
constexpr int kMetadataBytesMax = 40 << 10;
// A client may ping this often, also when it has no call.
constexpr int kPingIntervalMsMin = 10'000;
constexpr int kKeepaliveMs = 20'000;
// A client that handles a record for long may not answer meanwhile.
constexpr int kKeepaliveTimeoutMs = 60'000;
// A backstop above our own accounting, loose enough that gRPC doesn't shrink its windows.
constexpr int64_t kQuotaPerInflight = 4;

// Each stream of reflection has one, and needs no login.
constexpr int kReflectionThreadsMax = 32;

// Otherwise gRPC accepts the connections itself.
bool NeedsAcceptor(const SecurityServices& security) {
  return security.tls != nullptr || security.authenticator != nullptr ||
         (security.limiter != nullptr && security.limiter->limits().per_address > 0);
}

class RpcServerImpl final : public RpcServer {
 public:
  ~RpcServerImpl() override { Shutdown(Duration(0)); }

  absl::Status Listen(const RpcOptions& options, const RpcParts& parts) {
    StartGrpcPollers();
    if (options.reflection) grpc::reflection::InitProtoReflectionServerBuilderPlugin();
    const SecurityServices security =
        parts.service == nullptr ? SecurityServices() : parts.service->security;
    CATAMARAN_CHECK(options.listener.tls == TlsMode::kOff || security.tls != nullptr,
                    "a listener with TLS has a certificate");
    CATAMARAN_CHECK(options.listener.login == LoginMode::kOff || security.authenticator != nullptr,
                    "a listener with logins can check them");
    const bool rechecks = security.authenticator != nullptr ||
                          (parts.service != nullptr && ChecksRights(*parts.service));
    if (rechecks || NeedsAcceptor(security)) {
      loop_ = std::make_unique<EventLoop>("grpc-gate", *parts.clock);
    }

    grpc::ServerBuilder builder;
    std::vector<Descriptor> sockets;
    if (NeedsAcceptor(security)) {
      CATAMARAN_ASSIGN_OR_RETURN(const HostPort address, ParseHostPort(options.listen_address));
      CATAMARAN_ASSIGN_OR_RETURN(sockets,
                                 ListenOnEach(address.host, address.port, options.listener.key));
      port_ = LocalPortOf(sockets.front());
      MakeAcceptor(options.listener, security, parts.counters, &builder);
    } else {
      builder.AddListeningPort(options.listen_address, grpc::InsecureServerCredentials(), &port_);
    }
    services_ = MakeServices(parts, ListenerKind::kClients,
                             {.listener = options.listener,
                              .service = parts.service,
                              .checks = rechecks ? loop_.get() : nullptr,
                              .acceptor = acceptor_.get()});
    for (const auto& service : services_) builder.RegisterService(service.get());
    health_ = std::make_unique<HealthService>(options.listener.login == LoginMode::kRequired);
    builder.RegisterService(health_.get());
    Configure(options, parts.admission->options(), &builder);
    server_ = builder.BuildAndStart();
    if (server_ == nullptr || port_ == 0) {
      return MakeError(
          Reason::kAddressInUse,
          absl::StrCat("Can't listen on ", options.listen_address,
                       ": another process uses this address, or it isn't an address of this "
                       "machine. Stop the other process, or use another address."),
          {{"address", options.listen_address}});
    }
    if (acceptor_ != nullptr) acceptor_->Open(std::move(sockets));
    return absl::OkStatus();
  }

  int port() const override { return port_; }
  void SetServing(bool serving) override { health_->SetServing(serving); }

  void Shutdown(Duration grace) override {
    if (server_ == nullptr) return;
    if (acceptor_ != nullptr) acceptor_->Close();
    health_->Shutdown();
    gpr_timespec deadline = gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                         gpr_time_from_nanos(grace.count(), GPR_TIMESPAN));
    server_->Shutdown(deadline);
    server_->Wait();
    loop_ = nullptr;
    server_ = nullptr;
  }

 private:
  void MakeAcceptor(const ListenerOptions& listener, const SecurityServices& security,
                    Counters* counters, grpc::ServerBuilder* builder) {
    const auto handover = [builder](std::shared_ptr<grpc::ServerCredentials> credentials) {
      return builder->experimental().AddExternalConnectionAcceptor(
          grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
          std::move(credentials));
    };
    GrpcAcceptor::Parts parts = {.listener = listener,
                                 .loop = loop_.get(),
                                 .counters = counters,
                                 .limiter = security.limiter,
                                 .authenticator = security.authenticator};
    if (parts.limiter == nullptr)
      parts.limiter = std::make_shared<ConnectionLimiter>(ConnectionLimits(), counters);
    if (listener.tls != TlsMode::kRequired) {
      parts.plain = handover(grpc::InsecureServerCredentials());
    }
    if (listener.tls != TlsMode::kOff) {
      parts.encrypted = handover(MakeTlsCredentials(security.tls));
    }
    builder->AddChannelArgument(
        GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS,
        static_cast<int>(parts.limiter->limits().login_timeout / std::chrono::milliseconds(1)));
    acceptor_ = std::make_unique<GrpcAcceptor>(std::move(parts));
  }

  static void Configure(const RpcOptions& options, const AdmissionOptions& limits,
                        grpc::ServerBuilder* builder) {
    // The limit for batches can rise while the server runs. Admission has the one that counts now.
    const size_t highest = std::max(limits.message_bytes_max, limits.raised_message_bytes_max);
    builder->SetMaxReceiveMessageSize(static_cast<int>(highest + kMessageSlackBytes));
    builder->SetMaxSendMessageSize(-1);  // answers are bounded by their handlers
    builder->AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS,
                                options.streams_per_connection_max);
    builder->AddChannelArgument(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kLookaheadBytes);
    builder->AddChannelArgument(GRPC_ARG_HTTP2_MAX_FRAME_SIZE, kFrameBytesMax);
    builder->AddChannelArgument(GRPC_ARG_MAX_METADATA_SIZE, kMetadataBytesMax);
    builder->AddChannelArgument(versions::kGrpcMetadataBytesHardMax, kMetadataBytesMax);
    builder->AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, 1);
    builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
    // A client whose machine is gone says nothing, and may hold partitions of a group meanwhile.
    builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs);
    builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
    builder->AddChannelArgument(versions::kGrpcPingTimeoutMs, kKeepaliveTimeoutMs);
    builder->AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    builder->AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
                                kPingIntervalMsMin);
    builder->AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);  // a second broker must fail
    builder->AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
    // It has no bound: see Inflate() in message_codec.h. Health and
    // reflection don't take compressed requests for that.
    builder->AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
    grpc::ResourceQuota quota("catamarand");
    quota.Resize(static_cast<size_t>(limits.inflight_bytes_max * kQuotaPerInflight));
    quota.SetMaxThreads(kReflectionThreadsMax);
    builder->SetResourceQuota(quota);
    // The reflection service is synchronous: one poller is enough.
    builder->SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::NUM_CQS, 1);
    builder->SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::MIN_POLLERS, 1);
    builder->SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::MAX_POLLERS, 1);
  }

  std::unique_ptr<GrpcAcceptor> acceptor_;  // null: gRPC accepts the connections
  std::unique_ptr<EventLoop> loop_;  // of the acceptor and the interceptor's checks; can be null
  std::vector<std::unique_ptr<grpc::Service>> services_;
  std::unique_ptr<HealthService> health_;
  std::unique_ptr<grpc::Server> server_;  // after the services: it ends first
  int port_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<RpcServer>> RpcServer::Start(const RpcOptions& options,
                                                            const RpcParts& parts) {
  auto server = std::make_unique<RpcServerImpl>();
  CATAMARAN_RETURN_IF_ERROR(server->Listen(options, parts));
  return server;
}

}  // namespace catamaran::broker
