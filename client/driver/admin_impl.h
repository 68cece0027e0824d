// Internal parts of Admin for its .cc files: the connections to brokers, and calls with retries.
#pragma once

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/random.h"
#include "catamaran/v1/batch_service.grpc.pb.h"
#include "catamaran/v1/broker_service.grpc.pb.h"
#include "catamaran/v1/cluster_service.grpc.pb.h"
#include "catamaran/v1/config_service.grpc.pb.h"
#include "catamaran/v1/group_service.grpc.pb.h"
#include "catamaran/v1/partition_service.grpc.pb.h"
#include "catamaran/v1/quorum.grpc.pb.h"
#include "catamaran/v1/security_service.grpc.pb.h"
#include "catamaran/v1/topic_service.grpc.pb.h"
#include "catamaran/v1/transaction_service.grpc.pb.h"
#include "client/admin.h"
#include "client/core/leader_hint.h"
#include "client/core/messages.h"
#include "client/driver/silence_watch.h"
#include "client/rpc/credentials.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::client {

// Refusals that name another leader are followed at once so many times, then with a wait.
inline constexpr int kAdminRedirectsMax = 3;
// After so many fresh tokens that have expired, too, the caller gets that error.
inline constexpr int kAdminFreshTokensMax = 2;

inline gpr_timespec AdminDeadlineAfter(Duration duration) {
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_nanos(std::max(duration, Duration(0)).count(), GPR_TIMESPAN));
}

class Admin::Impl {
 public:
  explicit Impl(const ClientOptions& options) : options_(options), addresses_(options.bootstrap) {}

  struct Peer {
    std::string address;
    MonotonicTime made;
    std::shared_ptr<grpc::Channel> channel;
    std::unique_ptr<v1::TopicService::Stub> topics;
    std::unique_ptr<v1::ClusterService::Stub> cluster;
    std::unique_ptr<v1::QuorumService::Stub> quorum;
    std::unique_ptr<v1::BrokerService::Stub> brokers;
    std::unique_ptr<v1::ConfigService::Stub> configs;
    std::unique_ptr<v1::PartitionService::Stub> partitions;
    std::unique_ptr<v1::BatchService::Stub> batches;
    std::unique_ptr<v1::GroupService::Stub> groups;
    std::unique_ptr<v1::SecurityService::Stub> security;
    std::unique_ptr<v1::TransactionService::Stub> transactions;
  };
  // kRead: changes nothing, so its outcome is never in doubt. kUntilDeadline: also continues while
  // no broker can be reached, and returns the last error, whatever became of earlier attempts.
  enum class Repeat : uint8_t { kRead, kSafe, kOnlyIfRejected, kUntilDeadline };
  static Repeat RepeatOf(bool safe) { return safe ? Repeat::kSafe : Repeat::kOnlyIfRejected; }

  // Calls `call(peer, context, response)` on one broker after the other until it's answered for
  // good or the time is over. A NOT_LEADER that names the leader is followed there.
  template <class Response, class Call>
  absl::StatusOr<Response> Invoke(Repeat repeat, Call call, MonotonicTime deadline = kNever);
  // One attempt on one address.
  enum class IfSilent : uint8_t { kWait, kGiveUp };
  template <class Response, class Call>
  absl::StatusOr<Response> InvokeAt(const std::string& address, MonotonicTime deadline, Call call,
                                    IfSilent if_silent = IfSilent::kWait);
  // A change of the quorum: safe to repeat when it names its member whole.
  template <class Request, class Response>
  absl::StatusOr<QuorumChange> ChangeQuorum(const std::optional<QuorumMemberName>& member,
                                            bool validate_only,
                                            grpc::Status (v1::QuorumService::Stub::*method)(
                                                grpc::ClientContext*, const Request&, Response*));
  // Every call of SecurityService can be repeated.
  template <class Request, class Response>
  absl::StatusOr<Response> InvokeSecurity(Repeat repeat, const Request& request,
                                          grpc::Status (v1::SecurityService::Stub::*method)(
                                              grpc::ClientContext*, const Request&, Response*)) {
    return Invoke<Response>(repeat, [&](Peer& peer, grpc::ClientContext* context, Response* out) {
      return (*peer.security.*method)(context, request, out);
    });
  }

  absl::StatusOr<std::vector<OffsetAnswer>> ListOffsets(const std::vector<OffsetQuery>& queries,
                                                        IsolationLevel isolation_level);
  std::string NewRequestId() {
    MutexLock lock(&mu_);
    return random_.NextUuid().ToString();
  }
  const ClientOptions& options() const { return options_; }

 private:
  // A connected broker, kTlsFailed, or kLeaderUnknown naming the addresses.
  absl::StatusOr<std::shared_ptr<Peer>> Connect();
  std::shared_ptr<Peer> PeerAt(const std::string& address);
  // Asks the broker that has just answered for the others, unless they were learned recently.
  void MaybeLearnAddresses(const std::string& address, MonotonicTime deadline);
  bool KnowsOtherThan(const std::string& address);
  // Chooses the broker for the next attempt, after one at `address` has failed.
  void MoveOn(const std::string& address, const absl::Status& failure);
  // Waits before the next try; false when the deadline comes first.
  bool BackOff(int failures, MonotonicTime deadline);
  // Queries that are still open, and what refusals told of their leaders.
  using OpenQueries = std::map<size_t, core::LeaderHint>;
  // Takes the answered ones out of `open`. True when a refusal named a leader that wasn't known.
  bool AskOnce(const std::vector<OffsetQuery>& queries, IsolationLevel isolation_level,
               MonotonicTime deadline, std::vector<OffsetAnswer>* answers, OpenQueries* open);
  // What one leader is asked.
  struct QueryGroup {
    core::SendListOffsets send;
    std::vector<size_t> indexes;  // of each lookup's query
  };
  bool AskAt(const std::string& address, const QueryGroup& group, MonotonicTime deadline,
             std::vector<OffsetAnswer>* answers, OpenQueries* open);

  const ClientOptions options_;
  Clock& clock_ = SystemClock();
  Mutex mu_;
  CondVar never_;  // for waits that always last until their deadline
  Random random_ ABSL_GUARDED_BY(mu_){RandomSeedFromSystem()};
  std::vector<std::string> addresses_ ABSL_GUARDED_BY(mu_);  // bootstrap, then learned ones
  MonotonicTime learn_at_ ABSL_GUARDED_BY(mu_);
  size_t next_ ABSL_GUARDED_BY(mu_) = 0;  // Invariant: an index of addresses_
  std::map<std::string, std::shared_ptr<Peer>> peers_ ABSL_GUARDED_BY(mu_);
  SilenceWatch silence_{clock_, options_.connect_timeout};
};

template <class Response, class Call>
absl::StatusOr<Response> Admin::Impl::InvokeAt(const std::string& address, MonotonicTime deadline,
                                               Call call, IfSilent if_silent) {
  std::shared_ptr<Peer> peer = PeerAt(address);
  grpc::ClientContext context;
  context.set_deadline(AdminDeadlineAfter(deadline - clock_.Now()));
  CATAMARAN_RETURN_IF_ERROR(rpc::Identify(options_, &context));
  Response response;
  grpc::Status status;
  const auto run = [&] { status = call(*peer, &context, &response); };
  if (if_silent == IfSilent::kWait) {
    run();
  } else if (silence_.Run(peer->channel, &context, run) && !status.ok()) {
    return absl::DeadlineExceededError(absl::StrCat("no answer from ", address, " in time"));
  }
  if (status.ok()) return response;
  return rpc::FromGrpcStatus(status, address);
}

template <class Response, class Call>
absl::StatusOr<Response> Admin::Impl::Invoke(Repeat repeat, Call call, MonotonicTime deadline) {
  deadline = std::min(deadline, clock_.Now() + options_.request_timeout);
  bool may_be_done = false;
  int redirects = 0;
  int tokens = 0;
  std::string leader;  // the address that a refusal named
  for (int failures = 1;; ++failures) {
    absl::Status status;
    std::string address = std::exchange(leader, "");
    if (address.empty()) {
      absl::StatusOr<std::shared_ptr<Peer>> peer = Connect();
      status = peer.status();
      if (peer.ok()) address = (*peer)->address;
      const bool waits = repeat == Repeat::kUntilDeadline && IsRetriable(ReasonOf(status));
      if (waits && BackOff(failures, deadline)) continue;
    }
    if (!address.empty()) {
      // If no other attempt can follow, waiting is the only way to an answer.
      const bool can_leave = repeat != Repeat::kOnlyIfRejected && KnowsOtherThan(address);
      absl::StatusOr<Response> response = InvokeAt<Response>(
          address, deadline, call, can_leave ? IfSilent::kGiveUp : IfSilent::kWait);
      if (response.ok()) {
        MaybeLearnAddresses(address, deadline);
        return response;
      }
      status = response.status();
      const bool unknown = OutcomeOf(status) == Outcome::kUnknown;
      may_be_done |= unknown && (repeat == Repeat::kSafe || repeat == Repeat::kOnlyIfRejected);
      if (auto hint = core::LeaderHintOf(status); hint.has_value() && hint->address != address) {
        leader = std::move(hint->address);
        if (!leader.empty() && ++redirects <= kAdminRedirectsMax) continue;
      }
      bool again = unknown ? repeat != Repeat::kOnlyIfRejected : IsRetriable(ReasonOf(status));
      if (ReasonOf(status) == Reason::kLoginExpired) again = ++tokens <= kAdminFreshTokensMax;
      if (again || unknown) MoveOn(address, status);
      if (again && BackOff(failures, deadline)) continue;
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

}  // namespace catamaran::client
