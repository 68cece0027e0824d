#include "broker/peer/grpc/peer_call.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "grpcpp/ext/health_check_service_server_builder_option.h"

namespace catamaran::broker {
namespace {

constexpr char kConnectMethod[] = "/catamaran.internal.v1.PeerService/Connect";
// First window of a stream and size of a frame; the bandwidth probe moves both.
constexpr int kPeerLookaheadBytes = 4 << 20;
constexpr int kPeerFrameBytesMax = 1 << 20;
// TCP connections that have no stream, or haven't finished the handshake, are closed.
constexpr int kIdleConnectionMs = 30'000;
constexpr int kHandshakeMs = 10'000;
// One connection, one stream. Calls of other services share a connection.
constexpr int kStreamsPerTcpConnectionMax = 1;
constexpr int kCallsPerTcpConnectionMax = 1'000;

int Milliseconds(Duration duration) {
  return static_cast<int>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

// What both sides set.
std::vector<std::pair<const char*, int>> SharedArguments(const PeerTransportOptions& options) {
  return {
      {GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kPeerLookaheadBytes},
      {GRPC_ARG_HTTP2_MAX_FRAME_SIZE, kPeerFrameBytesMax},
      {GRPC_ARG_HTTP2_BDP_PROBE, 1},
      {GRPC_ARG_KEEPALIVE_TIME_MS, Milliseconds(options.keepalive_interval)},
      {GRPC_ARG_KEEPALIVE_TIMEOUT_MS, Milliseconds(options.keepalive_timeout)},
      {GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1},
      // However long a connection is silent, it is asked.
      {GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0},
      {GRPC_ARG_ENABLE_CHANNELZ, 0},
  };
}

int ReceiveBytesMax(const PeerTransportOptions& options) {
  return static_cast<int>(options.message_bytes_max + kPeerPartOverheadBytesMax);
}

}  // namespace

PeerLinkLimits LimitsOf(const PeerTransportOptions& options) {
  return {.send_bytes_max = options.send_bytes_max,
          .message_bytes_max = std::min(options.message_bytes_max, options.send_bytes_max),
          .receive_bytes_max = options.receive_bytes_max,
          .close_linger = options.close_linger};
}

std::shared_ptr<grpc::Channel> MakePeerChannel(const PeerTransportOptions& options,
                                               const std::string& endpoint) {
  grpc::ChannelArguments arguments;
  for (const auto& [name, value] : SharedArguments(options)) arguments.SetInt(name, value);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  // The time that one attempt to connect has; there is only one.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, Milliseconds(options.connect_timeout));
  arguments.SetMaxReceiveMessageSize(ReceiveBytesMax(options));
  arguments.SetMaxSendMessageSize(-1);
  return grpc::CreateCustomChannel(endpoint, grpc::InsecureChannelCredentials(), arguments);
}

void ConfigurePeerServer(const PeerTransportOptions& options, grpc::ServerBuilder* builder) {
  for (const auto& [name, value] : SharedArguments(options)) {
    builder->AddChannelArgument(name, value);
  }
  // Clients ping at keepalive_interval; half of it leaves room for jitter.
  builder->AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
                              Milliseconds(options.keepalive_interval) / 2);
  builder->AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, options.services == nullptr
                                                                   ? kStreamsPerTcpConnectionMax
                                                                   : kCallsPerTcpConnectionMax);
  builder->AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, kIdleConnectionMs);
  builder->AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeMs);
  builder->SetMaxReceiveMessageSize(ReceiveBytesMax(options));
  builder->AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);  // peers send as is
  builder->SetMaxSendMessageSize(-1);
  // Peers don't use it.
  builder->SetOption(std::make_unique<grpc::HealthCheckServiceServerBuilderOption>(nullptr));
  // The public server's reflection is a plugin of the whole process, with threads of its own.
  builder->SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::NUM_CQS, 1);
  builder->SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::MIN_POLLERS, 1);
  builder->SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::MAX_POLLERS, 1);
}

ConnectingCall::ConnectingCall(std::shared_ptr<grpc::Channel> channel) : stub_(std::move(channel)) {
  stub_.PrepareBidiStreamingCall(&context_, kConnectMethod, grpc::StubOptions(), this);
  AddHold();  // until End(): operations also start outside of the reactions
  StartCall();
}

void ConnectingCall::End(const std::string&, PeerOperation* done) {
  ended_ = done;
  RemoveHold();
}

void ConnectingCall::OnDone(const grpc::Status& status) {
  status_ = status;
  ended_->Done(true);
}

std::string ConnectingCall::WhyBroken() const {
  return status_.ok() ? "the connection broke"
                      : absl::StrCat("no connection, or it broke: ", status_.error_message());
}

void AcceptedCall::End(const std::string& refusal, PeerOperation* done) {
  ended_ = done;
  Finish(refusal.empty() ? grpc::Status() : grpc::Status(grpc::StatusCode::UNAVAILABLE, refusal));
}

}  // namespace catamaran::broker
