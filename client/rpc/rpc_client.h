// The network side of one client object: channels, calls and append streams, on their own
// completion queue and thread. gRPC's callback interface isn't used, because its two pollers per
// process sleep up to 100 ms after a pause, and an idle producer's next record would wait for them.
#pragma once

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/executor.h"
#include "base/mutex.h"
#include "catamaran/v1/batch_service.grpc.pb.h"
#include "catamaran/v1/cluster_service.grpc.pb.h"
#include "catamaran/v1/group_service.grpc.pb.h"
#include "catamaran/v1/producer_service.grpc.pb.h"
#include "client/client_options.h"
#include "client/core/messages.h"
#include "client/member/member_messages.h"
#include "client/rpc/known_cluster.h"
#include "client/rpc/queue_executor.h"

namespace catamaran::client::rpc {

class AppendConnection;

// A call that can be canceled.
class ActiveCall : public Tag {
 public:
  virtual void Cancel() = 0;
};

std::shared_ptr<grpc::Channel> MakeChannel(const ClientOptions& options,
                                           const std::string& address);
// Whether a channel should be replaced, so that its next connection looks up the broker's name and
// reads the files for TLS again.
bool IsStale(grpc::Channel& channel, Duration age);

// Calls are made by one thread at a time, and answers are posted to the executor.
class RpcClient {
 public:
  // The executor is the thread of the completion queue, which gets this name.
  RpcClient(const ClientOptions& options, Clock& clock, std::string thread_name);
  // With another executor, the network is served while that one is busy. Stop this client before
  // the executor is destroyed, and destroy it afterwards.
  RpcClient(const ClientOptions& options, Clock& clock, Executor* executor);
  ~RpcClient();
  RpcClient(const RpcClient&) = delete;
  RpcClient& operator=(const RpcClient&) = delete;

  // Cancels all calls, waits until they have ended, and joins the thread. Later calls are dropped.
  // Must not be called from the executor's thread. Idempotent.
  void Stop();

  Executor* executor() const { return executor_; }

  template <class Answer>
  using Done = absl::AnyInvocable<void(absl::StatusOr<Answer>)>;

  void GetMetadata(const core::SendMetadata& send, Done<core::MetadataAnswer> done);
  // Ends the previous watch. `update` is called for each update, and finally with the error that
  // ended the watch.
  using WatchDone = std::function<void(absl::StatusOr<core::WatchUpdate>)>;
  void Watch(const core::SendWatch& send, WatchDone update);
  void InitProducerId(const core::SendInitProducerId& send, Done<core::ProducerIdentity> done);
  void FetchBatches(const core::SendFetch& send, Done<std::vector<core::FetchResult>> done);
  void ListOffsets(const core::SendListOffsets& send, Done<std::vector<core::OffsetFound>> done);

  // Requests of a group member to the broker at `address`.
  struct MemberName {
    std::string group;
    std::string member_id;
  };
  void GroupHeartbeat(const std::string& address, const MemberName& member,
                      const core::SendHeartbeat& send, Done<core::HeartbeatAnswer> done);
  void CommitOffsets(const std::string& address, const MemberName& member,
                     const core::SendCommit& send, Done<std::vector<absl::Status>> done);
  void FetchOffsets(const std::string& address, const MemberName& member,
                    const core::SendFetchPositions& send,
                    Done<std::vector<core::PositionOfPartition>> done);

  // Called with the answers of Append, on the executor. Set it before the first Append.
  using AppendDone = std::function<void(core::CorrelationId, core::AppendAnswer)>;
  void set_append_done(AppendDone done) { append_done_ = std::move(done); }
  // Sends the request on the stream to its broker, and opens the stream if needed. Every Append is
  // answered, unless Reset was called.
  void Append(core::SendAppend send);
  // Ends the stream to that address. A later Append opens a new one.
  void Reset(const std::string& address);

 private:
  friend class AppendConnection;
  template <class Response, class Answer>
  class UnaryCall;
  class WatchCall;
  struct Peer {
    MonotonicTime made;
    std::shared_ptr<grpc::Channel> channel;
    std::unique_ptr<v1::BatchService::Stub> batch;
    std::unique_ptr<v1::ClusterService::Stub> cluster;
    std::unique_ptr<v1::ProducerService::Stub> producer;
    std::unique_ptr<v1::GroupService::Stub> groups;
  };

  std::shared_ptr<Peer> PeerAt(const std::string& address);
  // False: the client is stopping, and the call must not be started.
  bool Register(std::shared_ptr<ActiveCall> call);
  void Unregister(ActiveCall* call);
  template <class Response, class Answer, class Start, class Convert>
  void StartUnary(const std::string& address, Duration timeout, Start start, Convert convert,
                  Done<Answer> done);

  const ClientOptions options_;
  KnownCluster cluster_{options_.bootstrap};
  Clock& clock_;
  QueueExecutor network_;
  Executor* const executor_;
  AppendDone append_done_;

  Mutex mu_;
  CondVar no_calls_;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::map<std::string, std::shared_ptr<Peer>> peers_ ABSL_GUARDED_BY(mu_);
  // Keeps calls alive until their last operation has completed.
  std::map<ActiveCall*, std::shared_ptr<ActiveCall>> calls_ ABSL_GUARDED_BY(mu_);

  // Used only by the thread that makes a call.
  std::map<std::string, std::shared_ptr<AppendConnection>> connections_;
  std::weak_ptr<ActiveCall> watch_;
};

}  // namespace catamaran::client::rpc
