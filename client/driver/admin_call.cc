// How Admin makes a call: its connections to brokers, and its retries.
#include <google/protobuf/descriptor.h>
#include <grpcpp/impl/client_unary_call.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/driver/admin_impl.h"
#include "client/member/backoff.h"
#include "client/rpc/credentials.h"
#include "client/rpc/rpc_client.h"

namespace catamaran::client {
namespace {

namespace protobuf = google::protobuf;

// How long an address can take to connect before the next is tried.
constexpr Duration kConnectSlice = std::chrono::milliseconds(200);
constexpr Duration kAttemptMin = std::chrono::milliseconds(300);
// Few enough to try them all within the default connect_timeout.
constexpr size_t kLearnedAddressesMax = 5;
// After so many fresh tokens that have expired, too, the caller gets that error.
constexpr int kFreshTokensMax = 2;
// A table remembers a request id for two minutes. A later attempt could be stored a second time.
constexpr Duration kWriteKeysTimeMax = std::chrono::seconds(90);
constexpr std::chrono::milliseconds kAskedWaitMax(60'000);  // brokers refuse a longer one
// That of a finalized 0.5.0.
constexpr int32_t kClusterLevelMin = 24;

// The time for which a request lets the broker wait for news. All attempts of a call share it.
class AskedWait {
 public:
  AskedWait(const protobuf::Message& request, MonotonicTime now)
      : request_(request),
        field_(request.GetDescriptor()->FindFieldByName("max_wait_ms")),
        end_(now) {
    if (field_ == nullptr) return;
    const std::chrono::milliseconds asked(request.GetReflection()->GetInt32(request, field_));
    is_valid_ = asked.count() > 0 && asked <= kAskedWaitMax;
    if (is_valid_) end_ = now + asked;
  }

  MonotonicTime end() const { return end_; }

  // The request for an attempt that begins now. It's valid until the next call.
  const protobuf::Message& RequestAt(MonotonicTime now) {
    if (!is_valid_) return request_;
    shortened_.reset(request_.New());
    shortened_->CopyFrom(request_);
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(std::max(end_, now) - now);
    shortened_->GetReflection()->SetInt32(shortened_.get(), field_,
                                          static_cast<int32_t>(left.count()));
    return *shortened_;
  }

 private:
  const protobuf::Message& request_;
  const protobuf::FieldDescriptor* const field_;
  MonotonicTime end_;
  bool is_valid_ = false;
  std::unique_ptr<protobuf::Message> shortened_;
};

gpr_timespec AdminDeadlineAfter(Duration duration) {
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_nanos(std::max(duration, Duration(0)).count(), GPR_TIMESPAN));
}

// The call without streams that takes this request, or null. A request is in its service's file.
const protobuf::MethodDescriptor* MethodOf(const protobuf::Message& request) {
  const protobuf::FileDescriptor& file = *request.GetDescriptor()->file();
  if (file.package() != "catamaran.v1" || file.service_count() == 0) return nullptr;
  for (int i = 0; i < file.service(0)->method_count(); ++i) {
    const protobuf::MethodDescriptor* method = file.service(0)->method(i);
    if (method->client_streaming() || method->server_streaming()) continue;
    if (method->input_type() == request.GetDescriptor()) return method;
  }
  return nullptr;
}

// The calls that an operator needs to look at a cluster of any version, and to upgrade it.
bool ServesUpgrades(const protobuf::MethodDescriptor& method) {
  const auto& service = method.service()->name();
  return service == "ClusterService" || service == "BrokerService" || service == "QuorumService" ||
         method.name() == "Login";
}

grpc::Status CallAndWait(const std::shared_ptr<grpc::Channel>& channel,
                         grpc::ClientContext* context, const protobuf::Message& request,
                         protobuf::Message* response) {
  const protobuf::MethodDescriptor& method = *MethodOf(request);
  const std::string path = absl::StrCat("/", method.service()->full_name(), "/", method.name());
  // As the generated stubs do. gRPC's generic one reports success for a response that isn't valid.
  return grpc::internal::BlockingUnaryCall(channel.get(),
                                           {path.c_str(), grpc::internal::RpcMethod::NORMAL_RPC},
                                           context, request, response);
}

}  // namespace

absl::Status Admin::Call(const protobuf::Message& request, protobuf::Message* response) {
  const protobuf::MethodDescriptor* method = MethodOf(request);
  if (method == nullptr || method->output_type() != response->GetDescriptor()) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("No call without a stream takes ", request.GetTypeName(),
                                  " and returns ", response->GetTypeName(), "."));
  }
  if (!ServesUpgrades(*method)) CATAMARAN_RETURN_IF_ERROR(impl_->CheckClusterIsSupported());
  if (const auto* id = request.GetDescriptor()->FindFieldByName("request_id")) {
    const std::unique_ptr<protobuf::Message> copy(request.New());
    copy->GetReflection()->SetString(copy.get(), id, impl_->NewRequestId());
    copy->MergeFrom(request);  // the caller's own id wins
    return impl_->Invoke(Impl::Repeat::kSafe, *copy, response);
  }
  const auto level = method->options().idempotency_level();
  const auto* dry = request.GetDescriptor()->FindFieldByName("validate_only");
  if (level == protobuf::MethodOptions::NO_SIDE_EFFECTS ||
      (dry != nullptr && request.GetReflection()->GetBool(request, dry))) {
    return impl_->Invoke(Impl::Repeat::kRead, request, response);
  }
  return impl_->Invoke(Impl::RepeatOf(level == protobuf::MethodOptions::IDEMPOTENT), request,
                       response);
}

absl::Status Admin::Impl::CheckClusterIsSupported() {
  {
    MutexLock lock(&mu_);
    if (is_supported_) return absl::OkStatus();
  }
  v1::GetClusterInfoResponse cluster;
  CATAMARAN_RETURN_IF_ERROR(Invoke(Repeat::kRead, v1::GetClusterInfoRequest(), &cluster));
  const int32_t level = cluster.feature_level();  // 0 for a moment in a new cluster
  if (level > 0 && level < kClusterLevelMin) {
    return MakeError(Reason::kNotSupported,
                     absl::StrCat("The cluster has feature level ", level,
                                  ", and this client needs at least level ", kClusterLevelMin,
                                  " of version 0.5.0. The request wasn't sent. Upgrade the cluster "
                                  "and run 'catamaran cluster finalize-upgrade', or use the client "
                                  "of its version."));
  }
  MutexLock lock(&mu_);
  is_supported_ = true;
  return absl::OkStatus();
}

absl::Status Admin::Impl::Invoke(Repeat repeat, const Message& request, Message* response,
                                 MonotonicTime deadline, bool* in_doubt) {
  AskedWait wait(request, clock_.Now());
  deadline = std::min(deadline, wait.end() + options_.request_timeout);
  if (request.GetDescriptor()->name() == "WriteKeysRequest")
    deadline = std::min(deadline, clock_.Now() + kWriteKeysTimeMax);
  bool may_be_done = false;
  int redirects = 0;
  int tokens = 0;
  std::string leader;  // the address that a refusal named
  for (int failures = 1;; ++failures) {
    absl::Status status;
    std::string address = std::exchange(leader, "");
    if (address.empty()) {
      const absl::StatusOr<std::string> connected = Connect();
      status = connected.status();
      address = connected.value_or("");
      const bool waits = repeat == Repeat::kUntilDeadline && IsRetriable(ReasonOf(status));
      if (waits && BackOff(failures, deadline)) continue;
    }
    if (!address.empty()) {
      // If no other attempt can follow, waiting is the only way to an answer.
      const bool can_leave = repeat != Repeat::kOnlyIfRejected && KnowsOtherThan(address);
      status = InvokeAt(address, deadline, wait.RequestAt(clock_.Now()), response,
                        can_leave ? IfSilent::kGiveUp : IfSilent::kWait, in_doubt);
      if (status.ok()) {
        MaybeLearnAddresses(address, deadline);
        return status;
      }
      const bool unknown = OutcomeOf(status) == Outcome::kUnknown;
      may_be_done |= unknown && (repeat == Repeat::kSafe || repeat == Repeat::kOnlyIfRejected);
      if (auto hint = core::LeaderHintOf(status); hint.has_value() && hint->address != address) {
        leader = std::move(hint->address);
        if (!leader.empty() && ++redirects <= kAdminRedirectsMax) continue;
      }
      bool again = unknown ? repeat != Repeat::kOnlyIfRejected : IsRetriable(ReasonOf(status));
      if (ReasonOf(status) == Reason::kLoginExpired) again = ++tokens <= kFreshTokensMax;
      if (again || unknown) MoveOn(address, status);
      if (again && BackOff(failures, deadline)) continue;
    }
    if (repeat == Repeat::kRead && !GetErrorDetail(status).has_value()) {
      return MakeError(Reason::kDeadlineExceeded, std::string(status.message()));
    }
    if (!may_be_done) return status;
    if (GetErrorDetail(status).has_value() && OutcomeOf(status) == Outcome::kUnknown) return status;
    return MakeError(
        Reason::kOutcomeUnknown,
        absl::StrCat(
            "The request might have been carried out. Check before you send it again. Last error: ",
            status.message()));
  }
}

absl::Status Admin::Impl::InvokeAt(const std::string& address, MonotonicTime deadline,
                                   const Message& request, Message* response, IfSilent if_silent,
                                   bool* in_doubt) {
  const std::shared_ptr<grpc::Channel> channel = ChannelTo(address);
  grpc::ClientContext context;
  context.set_deadline(AdminDeadlineAfter(deadline - clock_.Now()));
  cluster_.Name(address, &context);
  CATAMARAN_RETURN_IF_ERROR(rpc::Identify(options_, &context));
  grpc::Status answer;
  const auto run = [&] { answer = CallAndWait(channel, &context, request, response); };
  bool was_silent = false;
  if (if_silent == IfSilent::kWait) {
    run();
  } else {
    was_silent = silence_.Run(channel, &context, run);
  }
  if (answer.ok()) return absl::OkStatus();
  const absl::Status status = rpc::FromGrpcStatus(answer, address);
  if (in_doubt != nullptr) *in_doubt |= OutcomeOf(status) == Outcome::kUnknown;
  if (!was_silent) return status;
  return absl::DeadlineExceededError(absl::StrCat("no answer from ", address, " in time"));
}

std::shared_ptr<grpc::Channel> Admin::Impl::ChannelTo(const std::string& address) {
  MutexLock lock(&mu_);
  Peer& peer = peers_[address];
  if (peer.channel == nullptr || rpc::IsStale(*peer.channel, clock_.Now() - peer.made)) {
    peer = {clock_.Now(), rpc::MakeChannel(options_, address)};
  }
  return peer.channel;
}

absl::StatusOr<std::string> Admin::Impl::Connect() {
  const MonotonicTime deadline = clock_.Now() + options_.connect_timeout;
  std::set<std::string> all;
  std::set<std::string> failed;
  absl::Status tls_failure;
  bool turned_away = false;
  do {
    std::string address;
    {
      MutexLock lock(&mu_);
      all.insert(addresses_.begin(), addresses_.end());
      address = addresses_[next_];
    }
    const std::shared_ptr<grpc::Channel> channel = ChannelTo(address);
    const Duration slice = std::min(deadline - clock_.Now(), kConnectSlice);
    if (channel->WaitForConnected(AdminDeadlineAfter(slice))) return address;
    if (channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_TRANSIENT_FAILURE) {
      // Only the status of a call says why.
      grpc::ClientContext context;
      context.set_deadline(AdminDeadlineAfter(kConnectSlice));
      v1::LoginResponse ignored;
      const grpc::Status why = CallAndWait(channel, &context, v1::LoginRequest(), &ignored);
      const absl::Status status = rpc::FromGrpcStatus(why, address);
      // The certificate needn't be valid for a learned address, if clients use other names.
      const bool is_given =
          std::count(options_.bootstrap.begin(), options_.bootstrap.end(), address) > 0;
      if (is_given && ReasonOf(status) == Reason::kTlsFailed) tls_failure = status;
      turned_away |= rpc::WasTurnedAway(why);
      failed.insert(address);
    }
    MutexLock lock(&mu_);
    next_ = (next_ + 1) % addresses_.size();
  } while (clock_.Now() < deadline && (tls_failure.ok() || failed != all));
  CATAMARAN_RETURN_IF_ERROR(tls_failure);
  const std::string addresses = absl::StrJoin(options_.bootstrap, ", ");
  ErrorMetadata metadata = {{"addresses", addresses}};
  if (turned_away) metadata.emplace_back("turned_away", "true");
  return MakeError(
      Reason::kLeaderUnknown,
      absl::StrCat("No broker can be reached at ", addresses, ". ",
                   turned_away ? rpc::kTurnedAwayAdvice
                               : "Check the addresses, and that a broker is running there."),
      std::move(metadata));
}

void Admin::Impl::MaybeLearnAddresses(const std::string& address, MonotonicTime deadline) {
  {
    MutexLock lock(&mu_);
    if (clock_.Now() < learn_at_) return;
    learn_at_ = clock_.Now() + options_.request_timeout;  // if this attempt fails
  }
  v1::GetMetadataResponse metadata;
  deadline = std::min(deadline, clock_.Now() + options_.connect_timeout);
  if (!InvokeAt(address, deadline, v1::GetMetadataRequest(), &metadata).ok()) return;
  cluster_.Learn(address, metadata.cluster_id());
  std::vector<std::string> addresses = options_.bootstrap;
  for (const v1::Broker& broker : metadata.brokers()) {
    if (addresses.size() == options_.bootstrap.size() + kLearnedAddressesMax) break;
    // The only broker of a cluster is the one that has answered, perhaps under another name.
    if (metadata.brokers_size() == 1 || broker.address().empty()) continue;
    if (std::count(addresses.begin(), addresses.end(), broker.address()) == 0)
      addresses.push_back(broker.address());
  }
  MutexLock lock(&mu_);
  addresses_ = std::move(addresses);
  next_ %= addresses_.size();
  learn_at_ = clock_.Now() + options_.metadata_age_max;
}

bool Admin::Impl::KnowsOtherThan(const std::string& address) {
  MutexLock lock(&mu_);
  return std::any_of(addresses_.begin(), addresses_.end(),
                     [&](const std::string& each) { return each != address; });
}

void Admin::Impl::MoveOn(const std::string& address, const absl::Status& failure) {
  const bool answered = GetErrorDetail(failure).has_value();
  MutexLock lock(&mu_);
  // A broker that hangs still looks connected, but it doesn't complete a new connection.
  if (!answered) peers_.erase(address);
  // Learned addresses are for emergencies: they might not be reachable from here.
  next_ = (next_ + 1) % (answered ? options_.bootstrap.size() : addresses_.size());
}

bool Admin::Impl::BackOff(int failures, MonotonicTime deadline) {
  MutexLock lock(&mu_);
  const MonotonicTime until =
      clock_.Now() + core::BackoffAfter({options_.retry_backoff_min, options_.retry_backoff_max},
                                        failures, random_);
  // Another attempt couldn't be answered in time, and would hide why the last one was rejected.
  if (until + kAttemptMin >= deadline) return false;
  for (MonotonicTime now = clock_.Now(); now < until; now = clock_.Now()) {
    never_.WaitFor(&mu_, until - now);
  }
  return true;
}

}  // namespace catamaran::client
