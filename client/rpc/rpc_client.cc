#include "client/rpc/rpc_client.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/versions/grpc.h"
#include "client/rpc/append_connection.h"
#include "client/rpc/convert.h"
#include "client/rpc/credentials.h"
#include "client/rpc/group_convert.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::client::rpc {
namespace {

// The client reconnects to a restarted broker within a second.
constexpr int kReconnectBackoffInitialMs = 50;
constexpr int kReconnectBackoffMaxMs = 1000;
// A broker can come back at another address with the same name. gRPC would resolve the name only
// every 30 s.
constexpr Duration kLookUpAgain = std::chrono::seconds(1);
constexpr int kKeepaliveMs = 30'000;
constexpr int kKeepaliveTimeoutMs = 10'000;
// HTTP/2 windows and frames that are larger than the defaults speed up the first messages of a
// connection.
constexpr int kLookaheadBytes = 4 << 20;
constexpr int kFrameBytes = 1 << 20;

}  // namespace

std::shared_ptr<grpc::Channel> MakeChannel(const ClientOptions& options,
                                           const std::string& address) {
  // Keeps the gRPC library running for the rest of the process. Otherwise it would shut down in the
  // background with each last client, while the next one connects.
  [[maybe_unused]] static const bool initialized = (grpc_init(), true);
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(options.message_bytes_max);
  arguments.SetMaxSendMessageSize(options.message_bytes_max);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kReconnectBackoffInitialMs);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kReconnectBackoffMaxMs);
  // This setting limits the duration of an attempt.
  arguments.SetInt(
      GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
      static_cast<int>(
          std::chrono::duration_cast<std::chrono::milliseconds>(options.connect_timeout).count()));
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS,
                   static_cast<int>(kLookUpAgain / std::chrono::milliseconds(1)));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  arguments.SetInt(versions::kGrpcPingTimeoutMs, kKeepaliveTimeoutMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);  // also for an idle watch
  // http_proxy is meant for the web, and would apply to brokers on this machine, too. To use a
  // proxy for gRPC, set the variable grpc_proxy.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, std::getenv("grpc_proxy") != nullptr ? 1 : 0);
  arguments.SetInt(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kLookaheadBytes);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_FRAME_SIZE, kFrameBytes);
  // Each client has its own connection. The cores handle retries.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
  arguments.SetUserAgentPrefix(options.client_id);
  if (!options.tls.server_name.empty()) arguments.SetSslTargetNameOverride(options.tls.server_name);
  return grpc::CreateCustomChannel(address, ChannelCredentialsOf(options), arguments);
}

// A channel without a connection would first try the address to which the name resolved before, for
// the whole duration of an attempt.
bool IsStale(grpc::Channel& channel, Duration age) {
  const grpc_connectivity_state state = channel.GetState(/*try_to_connect=*/false);
  const bool unconnected = state == GRPC_CHANNEL_IDLE || state == GRPC_CHANNEL_TRANSIENT_FAILURE;
  return unconnected && age > kLookUpAgain;
}

template <class Response, class Answer>
class RpcClient::UnaryCall final : public ActiveCall {
 public:
  using Convert = absl::AnyInvocable<absl::StatusOr<Answer>(Response*)>;
  UnaryCall(RpcClient* client, std::string address, Convert convert, Done<Answer> done)
      : client_(client),
        address_(std::move(address)),
        convert_(std::move(convert)),
        done_(std::move(done)) {}

  void Proceed(bool) override {
    End(status.ok() ? convert_(&response)
                    : absl::StatusOr<Answer>(FromGrpcStatus(status, address_)));
  }
  void End(absl::StatusOr<Answer> answer) {
    client_->executor_->Post([done = std::move(done_), answer = std::move(answer)]() mutable {
      done(std::move(answer));
    });
    client_->Unregister(this);  // destroys this
  }
  void Cancel() override { context.TryCancel(); }

  grpc::ClientContext context;
  std::shared_ptr<Peer> peer;
  std::unique_ptr<grpc::ClientAsyncResponseReader<Response>> reader;
  Response response;
  grpc::Status status;

 private:
  RpcClient* const client_;
  const std::string address_;
  Convert convert_;
  Done<Answer> done_;
};

// One operation at a time: start, read after read, finish. The next read starts when the executor
// has taken the previous update. So a busy client has at most one update waiting.
class RpcClient::WatchCall final : public ActiveCall {
 public:
  WatchCall(RpcClient* client, const std::string& address, WatchDone update)
      : client_(client), address_(address), peer_(client->PeerAt(address)), update_(update) {}

  void Start(const core::SendWatch& send) {
    client_->cluster_.Name(send.address, &context_);
    if (const absl::Status status = Identify(client_->options_, &context_); !status.ok()) {
      return End(status);
    }
    v1::WatchMetadataRequest request;
    request.set_from_revision(send.from.value());
    reader_ =
        peer_->cluster->PrepareAsyncWatchMetadata(&context_, request, client_->network_.queue());
    reader_->StartCall(static_cast<Tag*>(this));
  }
  void Cancel() override { context_.TryCancel(); }

  void Proceed(bool ok) override {
    if (finishing_) {
      absl::Status status = FromGrpcStatus(status_, address_);
      if (status.ok()) status = absl::UnavailableError(absl::StrCat(address_, " ended the watch"));
      End(status);
    } else if (!ok) {
      finishing_ = true;
      reader_->Finish(&status_, static_cast<Tag*>(this));
    } else if (!std::exchange(reading_, true)) {
      Read();
    } else {
      client_->executor_->Post([this, update = FromProto(response_)] {
        update_(update);
        Read();
      });
    }
  }

 private:
  void Read() { reader_->Read(&response_, static_cast<Tag*>(this)); }
  void End(const absl::Status& status) {
    client_->executor_->Post([update = update_, status] { update(status); });
    client_->Unregister(this);  // destroys this
  }

  RpcClient* const client_;
  const std::string address_;
  const std::shared_ptr<Peer> peer_;
  const WatchDone update_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientAsyncReader<v1::WatchMetadataResponse>> reader_;
  v1::WatchMetadataResponse response_;
  grpc::Status status_;
  bool reading_ = false;
  bool finishing_ = false;
};

RpcClient::RpcClient(const ClientOptions& options, Clock& clock, std::string thread_name)
    : options_(options),
      clock_(clock),
      network_(std::move(thread_name), clock),
      executor_(&network_) {}

RpcClient::RpcClient(const ClientOptions& options, Clock& clock, Executor* executor)
    : options_(options), clock_(clock), network_("client-net", clock), executor_(executor) {}

RpcClient::~RpcClient() { Stop(); }

void RpcClient::Stop() {
  std::map<ActiveCall*, std::shared_ptr<ActiveCall>> calls;
  {
    MutexLock lock(&mu_);
    if (std::exchange(stopping_, true)) return;
    calls = calls_;
  }
  for (auto& [call, owner] : calls) call->Cancel();
  calls.clear();
  {
    // A cancelled call still has to start operations (a stream's Finish), which isn't possible
    // after the queue was shut down.
    MutexLock lock(&mu_);
    while (!calls_.empty()) no_calls_.Wait(&mu_);
  }
  network_.Shutdown();
}

std::shared_ptr<RpcClient::Peer> RpcClient::PeerAt(const std::string& address) {
  std::shared_ptr<Peer> stale;  // destroyed without holding the lock
  MutexLock lock(&mu_);
  std::shared_ptr<Peer>& peer = peers_[address];
  if (peer != nullptr && IsStale(*peer->channel, clock_.Now() - peer->made))
    stale = std::exchange(peer, nullptr);
  if (peer == nullptr) {
    peer = std::make_shared<Peer>();
    peer->made = clock_.Now();
    peer->channel = MakeChannel(options_, address);
    peer->batch = v1::BatchService::NewStub(peer->channel);
    peer->cluster = v1::ClusterService::NewStub(peer->channel);
    peer->producer = v1::ProducerService::NewStub(peer->channel);
    peer->groups = v1::GroupService::NewStub(peer->channel);
  }
  return peer;
}

bool RpcClient::Register(std::shared_ptr<ActiveCall> call) {
  MutexLock lock(&mu_);
  if (stopping_) return false;
  ActiveCall* key = call.get();
  calls_.emplace(key, std::move(call));
  return true;
}

void RpcClient::Unregister(ActiveCall* call) {
  std::shared_ptr<ActiveCall> last;  // destroyed without holding the lock
  MutexLock lock(&mu_);
  auto it = calls_.find(call);
  CATAMARAN_CHECK(it != calls_.end(), "a call ends once");
  last = std::move(it->second);
  calls_.erase(it);
  if (stopping_ && calls_.empty()) no_calls_.SignalAll();
}

template <class Response, class Answer, class Start, class Convert>
void RpcClient::StartUnary(const std::string& address, Duration timeout, Start start,
                           Convert convert, Done<Answer> done) {
  auto call = std::make_shared<UnaryCall<Response, Answer>>(this, address, std::move(convert),
                                                            std::move(done));
  call->peer = PeerAt(address);
  call->context.set_deadline(gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                          gpr_time_from_nanos(timeout.count(), GPR_TIMESPAN)));
  cluster_.Name(address, &call->context);
  const absl::Status identified = Identify(options_, &call->context);
  call->reader = start(call->peer.get(), &call->context);
  if (!Register(call)) return;
  if (!identified.ok()) return call->End(identified);
  call->reader->StartCall();
  call->reader->Finish(&call->response, &call->status, static_cast<Tag*>(call.get()));
}

void RpcClient::GetMetadata(const core::SendMetadata& send, Done<core::MetadataAnswer> done) {
  StartUnary<v1::GetMetadataResponse, core::MetadataAnswer>(
      send.address, send.timeout,
      [&](Peer* peer, grpc::ClientContext* context) {
        return peer->cluster->PrepareAsyncGetMetadata(context, ToProto(send.request),
                                                      network_.queue());
      },
      [this, address = send.address](v1::GetMetadataResponse* response) {
        cluster_.Learn(address, response->cluster_id());
        return FromProto(*response);
      },
      std::move(done));
}

void RpcClient::Watch(const core::SendWatch& send, WatchDone update) {
  if (const std::shared_ptr<ActiveCall> before = watch_.lock()) before->Cancel();
  auto call = std::make_shared<WatchCall>(this, send.address, std::move(update));
  watch_ = call;
  if (Register(call)) call->Start(send);
}

void RpcClient::InitProducerId(const core::SendInitProducerId& send,
                               Done<core::ProducerIdentity> done) {
  StartUnary<v1::InitProducerIdResponse, core::ProducerIdentity>(
      send.address, send.timeout,
      [&](Peer* peer, grpc::ClientContext* context) {
        return peer->producer->PrepareAsyncInitProducerId(context, ToProto(send), network_.queue());
      },
      [](v1::InitProducerIdResponse* response) { return FromProto(*response); }, std::move(done));
}

void RpcClient::FetchBatches(const core::SendFetch& send,
                             Done<std::vector<core::FetchResult>> done) {
  StartUnary<v1::FetchBatchesResponse, std::vector<core::FetchResult>>(
      send.address, send.timeout,
      [&](Peer* peer, grpc::ClientContext* context) {
        return peer->batch->PrepareAsyncFetchBatches(context, ToProto(send), network_.queue());
      },
      [](v1::FetchBatchesResponse* response) {
        return absl::StatusOr<std::vector<core::FetchResult>>(TakeFromProto(response));
      },
      std::move(done));
}

void RpcClient::ListOffsets(const core::SendListOffsets& send,
                            Done<std::vector<core::OffsetFound>> done) {
  StartUnary<v1::ListOffsetsResponse, std::vector<core::OffsetFound>>(
      send.address, send.timeout,
      [&](Peer* peer, grpc::ClientContext* context) {
        return peer->batch->PrepareAsyncListOffsets(context, ToProto(send), network_.queue());
      },
      [](v1::ListOffsetsResponse* response) {
        return absl::StatusOr<std::vector<core::OffsetFound>>(FromProto(*response));
      },
      std::move(done));
}

void RpcClient::GroupHeartbeat(const std::string& address, const MemberName& member,
                               const core::SendHeartbeat& send, Done<core::HeartbeatAnswer> done) {
  StartUnary<v1::GroupHeartbeatResponse, core::HeartbeatAnswer>(
      address, send.timeout,
      [&](Peer* peer, grpc::ClientContext* context) {
        v1::GroupHeartbeatRequest request = ToProto(send);
        request.set_group(member.group);
        request.set_member_id(member.member_id);
        return peer->groups->PrepareAsyncGroupHeartbeat(context, request, network_.queue());
      },
      [](v1::GroupHeartbeatResponse* response) { return FromProto(*response); }, std::move(done));
}

void RpcClient::CommitOffsets(const std::string& address, const MemberName& member,
                              const core::SendCommit& send, Done<std::vector<absl::Status>> done) {
  StartUnary<v1::CommitOffsetsResponse, std::vector<absl::Status>>(
      address, send.timeout,
      [&](Peer* peer, grpc::ClientContext* context) {
        v1::CommitOffsetsRequest request = ToProto(send);
        request.set_group(member.group);
        request.set_member_id(member.member_id);
        return peer->groups->PrepareAsyncCommitOffsets(context, request, network_.queue());
      },
      [](v1::CommitOffsetsResponse* response) {
        return absl::StatusOr<std::vector<absl::Status>>(FromProto(*response));
      },
      std::move(done));
}

void RpcClient::FetchOffsets(const std::string& address, const MemberName& member,
                             const core::SendFetchPositions& send,
                             Done<std::vector<core::PositionOfPartition>> done) {
  StartUnary<v1::FetchOffsetsResponse, std::vector<core::PositionOfPartition>>(
      address, send.timeout,
      [&](Peer* peer, grpc::ClientContext* context) {
        v1::FetchOffsetsRequest request = ToProto(send);
        request.set_group(member.group);
        return peer->groups->PrepareAsyncFetchOffsets(context, request, network_.queue());
      },
      [](v1::FetchOffsetsResponse* response) { return FromProto(*response); }, std::move(done));
}

void RpcClient::Append(core::SendAppend send) {
  std::shared_ptr<AppendConnection>& connection = connections_[send.address];
  if (connection == nullptr || connection->closed()) {
    connection = std::make_shared<AppendConnection>(this, send.address);
    connection->Start(connection);
  }
  connection->Append(std::move(send));
}

void RpcClient::Reset(const std::string& address) {
  auto it = connections_.find(address);
  if (it == connections_.end()) return;
  it->second->Close();
  connections_.erase(it);
}

}  // namespace catamaran::client::rpc
