// One stream of QueueService.Receive, as requests and events of core::QueueCore. It also asks its
// broker for the addresses of the others.
#pragma once

#include <grpcpp/grpcpp.h>

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "catamaran/v1/cluster_service.grpc.pb.h"
#include "catamaran/v1/queue_service.grpc.pb.h"
#include "client/core/queue_core.h"
#include "client/rpc/known_cluster.h"
#include "client/rpc/queue_executor.h"

namespace catamaran::client::rpc {

// Used on the thread of the executor only, where the listener is called, too. It can be destroyed
// from the listener's call with QueueEnded on, and not before.
class ReceiveStream {
 public:
  using Listener = std::function<void(core::QueueEvent)>;

  // The options and `cluster` must outlive it.
  ReceiveStream(const ClientOptions& client, const QueueConsumerOptions& options,
                KnownCluster* cluster, QueueExecutor* executor, Listener listener)
      : client_(client),
        options_(options),
        cluster_(cluster),
        executor_(executor),
        listener_(std::move(listener)) {}

  // The first one must be OpenQueue. Doesn't call the listener.
  void Send(const core::OpenQueue& open);
  void Send(const core::QueueCredit& credit);
  void Send(const core::QueueSettle& settle);
  void Send(const core::HalfCloseQueue&);
  void Send(const core::CancelQueue&);

 private:
  // One kind of operation, of which at most one is running.
  class Operation final : public Tag {
   public:
    Operation(ReceiveStream* stream, void (ReceiveStream::*done)(bool))
        : stream_(stream), done_(done) {}
    Tag* Begin();
    void Proceed(bool ok) override;
    bool is_running() const { return is_running_; }

   private:
    ReceiveStream* const stream_;
    void (ReceiveStream::*const done_)(bool);
    bool is_running_ = false;
  };

  void AskForBrokers();
  void OnBrokers(bool ok);
  void OnRead(bool ok);
  void OnWritten(bool ok);
  void OnFinished(bool ok);
  // Starts the operations that are due.
  void Continue();
  void PostEnd(absl::Status status);

  const ClientOptions& client_;
  const QueueConsumerOptions& options_;
  KnownCluster* const cluster_;
  QueueExecutor* const executor_;
  const Listener listener_;

  std::string address_;
  std::shared_ptr<grpc::Channel> channel_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<v1::ReceiveRequest, v1::ReceiveResponse>> call_;
  std::deque<v1::ReceiveRequest> unwritten_;
  v1::ReceiveResponse response_;
  grpc::Status status_;
  bool wants_half_close_ = false;
  bool can_write_ = true;
  bool can_read_ = true;
  bool is_finishing_ = false;

  grpc::ClientContext brokers_context_;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::GetMetadataResponse>> brokers_call_;
  v1::GetMetadataResponse brokers_;
  grpc::Status brokers_status_;

  Operation reading_{this, &ReceiveStream::OnRead};
  Operation writing_{this, &ReceiveStream::OnWritten};  // also the start of the call
  Operation asking_{this, &ReceiveStream::OnBrokers};
  Operation finishing_{this, &ReceiveStream::OnFinished};
};

}  // namespace catamaran::client::rpc
