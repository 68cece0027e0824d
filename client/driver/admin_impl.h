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
#include "catamaran/v1/batch_service.pb.h"
#include "catamaran/v1/broker_service.pb.h"
#include "catamaran/v1/cluster_service.pb.h"
#include "catamaran/v1/config_service.pb.h"
#include "catamaran/v1/group_service.pb.h"
#include "catamaran/v1/partition_service.pb.h"
#include "catamaran/v1/quorum.pb.h"
#include "catamaran/v1/security_service.pb.h"
#include "catamaran/v1/topic_service.pb.h"
#include "catamaran/v1/transaction_service.pb.h"
#include "client/admin.h"
#include "client/core/leader_hint.h"
#include "client/core/messages.h"
#include "client/driver/silence_watch.h"
#include "client/rpc/known_cluster.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::client {

// Refusals that name another leader are followed at once so many times, then with a wait.
inline constexpr int kAdminRedirectsMax = 3;

class Admin::Impl {
 public:
  explicit Impl(const ClientOptions& options) : options_(options), addresses_(options.bootstrap) {}

  using Message = google::protobuf::Message;

  // kRead: changes nothing, so its outcome is never in doubt. kUntilDeadline: also continues while
  // no broker can be reached, and returns the last error, whatever became of earlier attempts.
  enum class Repeat : uint8_t { kRead, kSafe, kOnlyIfRejected, kUntilDeadline };
  static Repeat RepeatOf(bool safe) { return safe ? Repeat::kSafe : Repeat::kOnlyIfRejected; }

  // kNotSupported if the cluster can have brokers that ignore fields of a request, such as a
  // condition or a dry run. After a success, it doesn't ask the cluster again.
  absl::Status CheckClusterIsSupported();

  // Sends the request to one broker after the other until it has a final answer or the time is
  // over. A NOT_LEADER that names the leader is followed there. `in_doubt` is set after an attempt
  // with an unknown outcome.
  absl::Status Invoke(Repeat repeat, const Message& request, Message* response,
                      MonotonicTime deadline = kNever, bool* in_doubt = nullptr);
  // For a request whose fields make it safer to repeat than Admin::Call knows.
  template <class Response>
  absl::StatusOr<Response> Invoke(Repeat repeat, const Message& request) {
    Response response;
    CATAMARAN_RETURN_IF_ERROR(Invoke(repeat, request, &response));
    return response;
  }
  // One attempt on one address.
  enum class IfSilent : uint8_t { kWait, kGiveUp };
  absl::Status InvokeAt(const std::string& address, MonotonicTime deadline, const Message& request,
                        Message* response, IfSilent if_silent = IfSilent::kWait,
                        bool* in_doubt = nullptr);
  // A change of the quorum: safe to repeat when it names its member whole.
  template <class Request, class Response>
  absl::StatusOr<QuorumChange> ChangeQuorum(const std::optional<QuorumMemberName>& member,
                                            bool validate_only);

  absl::StatusOr<std::vector<OffsetAnswer>> ListOffsets(const std::vector<OffsetQuery>& queries,
                                                        IsolationLevel isolation_level);
  std::string NewRequestId() {
    MutexLock lock(&mu_);
    return random_.NextUuid().ToString();
  }
  const ClientOptions& options() const { return options_; }

 private:
  struct Peer {
    MonotonicTime made;
    std::shared_ptr<grpc::Channel> channel;
  };

  // The address of a connected broker, kTlsFailed, or kLeaderUnknown naming the addresses.
  absl::StatusOr<std::string> Connect();
  std::shared_ptr<grpc::Channel> ChannelTo(const std::string& address);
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
  rpc::KnownCluster cluster_{options_.bootstrap};
  Clock& clock_ = SystemClock();
  Mutex mu_;
  CondVar never_;  // for waits that always last until their deadline
  Random random_ ABSL_GUARDED_BY(mu_){RandomSeedFromSystem()};
  std::vector<std::string> addresses_ ABSL_GUARDED_BY(mu_);  // bootstrap, then learned ones
  MonotonicTime learn_at_ ABSL_GUARDED_BY(mu_);
  size_t next_ ABSL_GUARDED_BY(mu_) = 0;  // Invariant: an index of addresses_
  std::map<std::string, Peer> peers_ ABSL_GUARDED_BY(mu_);
  bool is_supported_ ABSL_GUARDED_BY(mu_) = false;
  SilenceWatch silence_{clock_, options_.connect_timeout};
};

}  // namespace catamaran::client
