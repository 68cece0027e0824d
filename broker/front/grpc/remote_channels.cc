#include "broker/front/grpc/remote_channels.h"

#include <algorithm>
#include <atomic>
#include <climits>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/batch/batch.h"
#include "base/error.h"
#include "base/text.h"
#include "base/versions/grpc.h"
#include "broker/front/grpc/callers.h"
#include "broker/front/grpc/message_codec.h"
#include "broker/front/grpc/status.h"
#include "grpcpp/create_channel_posix.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/grpcpp.h"

namespace catamaran::broker {
namespace {

// A broker that comes back is found within a second.
constexpr int kReconnectBackoffInitialMs = 50;
constexpr int kReconnectBackoffMaxMs = 1'000;
constexpr int kConnectTimeoutMs = 3'000;
// A broker may come back at another address under its name; gRPC would look that up every 30 s
// only, and try the old one first.
constexpr Duration kLookUpAgain = std::chrono::seconds(1);
// The other side allows a ping every 10 s. Pings continue while a long poll waits.
constexpr int kLinkKeepaliveMs = 20'000;
constexpr int kLinkKeepaliveTimeoutMs = 10'000;
constexpr int kBrokerLookaheadBytes = 4 << 20;
// A broker's listener for brokers closes idle connections after 30 s. This end gives them up
// earlier, so that no call is sent on a connection that is being closed. gRPC's own idle timeout
// must stay off: in version 1.51, a call that begins just when it strikes crashes the process.
constexpr Duration kRetireIdleAfter = std::chrono::seconds(15);
constexpr int kBrokerFrameBytesMax = 1 << 20;

grpc::ChannelArguments ArgumentsForBrokers() {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kReconnectBackoffInitialMs);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kReconnectBackoffMaxMs);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, kConnectTimeoutMs);  // an attempt's time
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS,
                   static_cast<int>(kLookUpAgain / std::chrono::milliseconds(1)));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kLinkKeepaliveMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kLinkKeepaliveTimeoutMs);
  arguments.SetInt(versions::kGrpcPingTimeoutMs, kLinkKeepaliveTimeoutMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  arguments.SetInt(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kBrokerLookaheadBytes);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_FRAME_SIZE, kBrokerFrameBytesMax);
  arguments.SetInt(GRPC_ARG_CLIENT_IDLE_TIMEOUT_MS, INT_MAX);  // never
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);     // a connection of its own
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  // Both are bounded by the brokers' own limits.
  arguments.SetMaxReceiveMessageSize(-1);
  arguments.SetMaxSendMessageSize(-1);
  return arguments;
}

std::string Flat(const grpc::ByteBuffer& buffer) {
  std::string bytes;
  std::vector<grpc::Slice> slices;
  if (!buffer.Dump(&slices).ok()) return bytes;
  bytes.reserve(buffer.Length());
  for (const grpc::Slice& slice : slices) {
    bytes.append(reinterpret_cast<const char*>(slice.begin()), slice.size());
  }
  return bytes;
}

// Whether gRPC found no connection for the request. Only the message shows that: the status code is
// the same as for a broken connection, where the request might have arrived.
bool NeverLeft(const grpc::Status& status) {
  return status.error_code() == grpc::StatusCode::UNAVAILABLE &&
         versions::SaysUnconnected(status.error_message());
}

absl::Status Unreached(BrokerId broker, const std::string& why) {
  return MakeError(Reason::kLeaderUnknown,
                   absl::StrCat("Broker ", broker.value(), " can't be reached from this broker: ",
                                why, ". The request was rejected. Retry after a short pause."),
                   {{"broker", absl::StrCat(broker.value())}});
}

}  // namespace

struct RemoteChannels::Connection {
  // Whether a new one should be made: since this one has been idle, to look the name up again, or
  // since a tunnel is one connection, which gRPC doesn't make again.
  bool IsStale(MonotonicTime now) const {
    if (calls == 0 && now - used > kRetireIdleAfter) return true;
    if (tunnel != nullptr) {
      const Tunnel::Phase phase = tunnel->phase;
      if (phase == Tunnel::kFailed) {
        return now - made > std::chrono::milliseconds(kReconnectBackoffInitialMs);
      }
      return phase == Tunnel::kEnded || broken;
    }
    const grpc_connectivity_state state = channel->GetState(/*try_to_connect=*/false);
    const bool unconnected = state == GRPC_CHANNEL_IDLE || state == GRPC_CHANNEL_TRANSIENT_FAILURE;
    return unconnected && now - made > kLookUpAgain;
  }

  std::string address;
  MonotonicTime made;
  std::shared_ptr<grpc::Channel> channel;
  std::shared_ptr<const Tunnel::State> tunnel;  // can be null
  std::atomic<bool> broken{false};              // a call has found it so
  // Under the lock of the owner.
  int calls = 0;
  MonotonicTime used;
};

struct RemoteChannels::OneCall {
  // Converts the other broker's answer, or its absence, into the call's result.
  absl::StatusOr<std::string> Outcome(const grpc::Status& status) const {
    if (status.ok()) return Flat(response);
    if (std::optional<absl::Status> typed = FromGrpcStatus(status)) return *std::move(typed);
    if (NeverLeft(status)) return Unreached(broker, status.error_message());
    if (connection->tunnel != nullptr && connection->tunnel->phase == Tunnel::kFailed) {
      return Unreached(broker, connection->tunnel->failure);
    }
    if (status.error_code() == grpc::StatusCode::UNAVAILABLE) connection->broken = true;
    // Rejected before any handler saw it. Other shortages can occur after the call took effect.
    if (status.error_code() == grpc::StatusCode::RESOURCE_EXHAUSTED &&
        status.error_message().find("message larger than max") != std::string::npos) {
      return MakeError(
          Reason::kRequestTooLarge,
          absl::StrCat("Broker ", broker.value(),
                       " doesn't accept a message of this size: ", status.error_message(),
                       ". The request was rejected. Send fewer records at a time."));
    }
    switch (status.error_code()) {
      case grpc::StatusCode::UNIMPLEMENTED:
        return MakeError(Reason::kNotSupported,
                         absl::StrCat("Broker ", broker.value(),
                                      " runs a version that doesn't support this request yet. "
                                      "Finish the upgrade of the cluster."));
      default:
        return MakeError(
            Reason::kOutcomeUnknown,
            absl::StrCat("Broker ", broker.value(), " received the request, but didn't answer: ",
                         status.error_message(), ". The request might have been carried out."),
            {{"broker", absl::StrCat(broker.value())}});
    }
  }

  BrokerId broker = kNoBroker;
  std::shared_ptr<Connection> connection;
  int64_t bytes = 0;
  bool is_for_client = true;
  grpc::ClientContext context;
  grpc::ByteBuffer request;
  grpc::ByteBuffer response;
  Done reply;
};

RemoteChannels::RemoteChannels(Clock* clock, RemoteChannelsOptions options)
    : clock_(clock), options_(std::move(options)) {}

RemoteChannels::~RemoteChannels() { Shutdown(Duration(0)); }

absl::StatusOr<std::shared_ptr<RemoteChannels::Connection>> RemoteChannels::ConnectionTo(
    BrokerId broker, const std::string& address) {
  const MonotonicTime now = clock_->Now();
  auto& connections = connections_[broker];
  std::shared_ptr<Connection> chosen;
  for (const auto& connection : connections) {
    const bool fits = connection->address == address && connection->calls < kCallsPerConnection;
    if (fits && chosen == nullptr && !connection->IsStale(now)) chosen = connection;
  }
  if (chosen == nullptr) {
    chosen = std::make_shared<Connection>();
    chosen->address = address;
    chosen->made = now;
    if (options_.tunnel_to) {
      absl::StatusOr<Tunnel> tunnel = options_.tunnel_to(address);
      if (!tunnel.ok()) return Unreached(broker, std::string(tunnel.status().message()));
      chosen->tunnel = tunnel->state;
      chosen->channel = grpc::CreateCustomInsecureChannelFromFd(address, tunnel->entrance.Release(),
                                                                ArgumentsForBrokers());
    } else {
      chosen->channel = grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(),
                                                  ArgumentsForBrokers());
    }
    connections.push_back(chosen);
  }
  // Drops idle connections: to former addresses, or left over from higher load.
  std::erase_if(connections, [&chosen](const std::shared_ptr<Connection>& connection) {
    return connection != chosen && connection->calls == 0;
  });
  return chosen;
}

// Large calls have a limit of their own, so that neither kind keeps the other out.
int64_t& RemoteChannels::HeldLike(int64_t bytes) {
  return bytes > 2 * kUsualBatchBytesMax ? large_bytes_ : bytes_;
}

absl::Status RemoteChannels::CheckRoom(int64_t bytes, int share) {
  const int64_t held = HeldLike(bytes);
  if (calls_.size() >= static_cast<size_t>(share) * options_.calls_max ||
      (held > 0 && held + bytes > share * options_.inflight_bytes_max)) {
    return MakeError(
        Reason::kOverloaded,
        "This broker has too many requests to other brokers in progress. The request was rejected. "
        "Retry after a short pause, or send it to the partition's leader.",
        {{"calls", absl::StrCat(calls_.size())}, {"bytes", absl::StrCat(held)}});
  }
  return absl::OkStatus();
}

absl::StatusOr<StreamCredit> RemoteChannels::ReserveParts(int64_t bytes) {
  {
    MutexLock lock(&mu_);
    CATAMARAN_RETURN_IF_ERROR(CheckRoom(bytes, /*share=*/1));
    HeldLike(bytes) += bytes;
  }
  return StreamCredit(nullptr, [this, bytes](const void*) {
    MutexLock lock(&mu_);
    HeldLike(bytes) -= bytes;
  });
}

absl::Status RemoteChannels::Admit(BrokerId broker, const std::string& address, bool has_room,
                                   OneCall* call) {
  if (shutting_down_) {
    return MakeError(Reason::kShuttingDown,
                     "The broker is stopping. Send the request to another broker.");
  }
  if (address.empty()) return Unreached(broker, "its address isn't known");
  // Transactions must end even if clients have used up the limits.
  const int share = call->is_for_client ? 1 : 2;
  if (!has_room) CATAMARAN_RETURN_IF_ERROR(CheckRoom(call->bytes, share));
  CATAMARAN_ASSIGN_OR_RETURN(call->connection, ConnectionTo(broker, address));
  ++call->connection->calls;
  HeldLike(call->bytes) += call->bytes;
  return absl::OkStatus();
}

RemoteCalls::CancelCall RemoteChannels::Call(BrokerId broker, Method method, const Caller& caller,
                                             std::string request, MonotonicTime deadline,
                                             Done reply) {
  auto call = std::make_shared<OneCall>();
  call->broker = broker;
  call->is_for_client = InfoOf(method).is_public() || InfoOf(method).work() != Work::kControl;
  const bool has_room = method == Method::kWritePart;  // see ReserveParts
  call->bytes = has_room ? 0 : static_cast<int64_t>(request.size());
  const std::string address = options_.address_of(broker);
  absl::Status admitted;
  {
    MutexLock lock(&mu_);
    admitted = Admit(broker, address, has_room, call.get());
    if (admitted.ok()) calls_.emplace(call.get(), call);
  }
  if (!admitted.ok()) {
    reply(std::move(admitted));
    return [] {};
  }
  call->reply = std::move(reply);
  const grpc::Slice slice = SliceOf(Buffer::FromString(std::move(request)));
  call->request = grpc::ByteBuffer(&slice, 1);
  call->context.AddMetadata(kCallerKey, EncodeCaller(caller));
  const Duration left =
      std::clamp<Duration>(deadline - clock_->Now(), Duration(0), Duration(kRemoteCallTimeMax));
  call->context.set_deadline(
      gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(left.count(), GPR_TIMESPAN)));
  grpc::GenericStub(call->connection->channel)
      .UnaryCall(&call->context, Cat("/", InfoOf(method).full_name), {}, &call->request,
                 &call->response, [this, call](const grpc::Status& status) {
                   absl::StatusOr<std::string> outcome = call->Outcome(status);
                   call->request.Clear();
                   call->response.Clear();
                   Done taken = std::move(call->reply);
                   taken(std::move(outcome));
                   taken = nullptr;  // its captures use objects that can die after the last End()
                   End(call.get());
                 });
  return [call] { call->context.TryCancel(); };
}

void RemoteChannels::End(OneCall* call) {
  std::shared_ptr<OneCall> last;  // destroyed without the lock
  MutexLock lock(&mu_);
  const auto it = calls_.find(call);
  last = std::move(it->second);
  calls_.erase(it);
  HeldLike(call->bytes) -= call->bytes;
  --call->connection->calls;
  call->connection->used = clock_->Now();
  ended_.SignalAll();
}

void RemoteChannels::CancelCallsTo(BrokerId broker) {
  std::vector<std::shared_ptr<OneCall>> calls;
  {
    MutexLock lock(&mu_);
    for (const auto& [call, owner] : calls_) {
      if (call->broker == broker) calls.push_back(owner);
    }
  }
  for (const std::shared_ptr<OneCall>& call : calls) call->context.TryCancel();
}

void RemoteChannels::Shutdown(Duration grace) {
  const MonotonicTime until = clock_->Now() + grace;
  std::map<OneCall*, std::shared_ptr<OneCall>> left;
  {
    MutexLock lock(&mu_);
    shutting_down_ = true;
    for (MonotonicTime now = clock_->Now(); !calls_.empty() && now < until; now = clock_->Now()) {
      ended_.WaitFor(&mu_, until - now);
    }
    left = calls_;
  }
  for (const auto& [call, owner] : left) owner->context.TryCancel();
  left.clear();
  MutexLock lock(&mu_);
  while (!calls_.empty()) ended_.Wait(&mu_);
}

}  // namespace catamaran::broker
