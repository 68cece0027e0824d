// One AppendStream to one broker. It sends requests within the broker's credits and passes the
// answers on. If the stream breaks, every request without an answer gets the stream's status.
#pragma once

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "catamaran/v1/batch_service.grpc.pb.h"
#include "client/core/messages.h"
#include "client/rpc/rpc_client.h"

namespace catamaran::client::rpc {

// Owned by the RpcClient's registry until its last operation has completed. Thread-safe.
class AppendConnection final : public ActiveCall {
 public:
  AppendConnection(RpcClient* client, std::string address);

  // Opens the stream. `self` is this. If the broker grants no credits within connect_timeout, the
  // stream is closed.
  void Start(const std::shared_ptr<AppendConnection>& self);
  void Append(core::SendAppend send);
  // Ends the stream. Requests in flight get no answer.
  void Close();
  // True: a new connection is needed.
  bool closed() const;

  void Cancel() override;
  void Proceed(bool) override {}  // its operations have their own tags

 private:
  class Operation final : public Tag {
   public:
    using Handler = void (AppendConnection::*)(bool ok);
    Operation(AppendConnection* connection, Handler handler)
        : connection_(connection), handler_(handler) {}
    void Proceed(bool ok) override { (connection_->*handler_)(ok); }

   private:
    AppendConnection* const connection_;
    const Handler handler_;
  };
  // Requests are encoded by hand (append_encoder.h), answers by protobuf.
  using Stub = grpc::TemplatedGenericStub<grpc::ByteBuffer, v1::AppendStreamResponse>;
  using Stream = grpc::ClientAsyncReaderWriter<grpc::ByteBuffer, v1::AppendStreamResponse>;

  void OnStarted(bool ok);
  void OnRead(bool ok);
  void OnWritten(bool ok);
  void OnFinished(bool ok);
  void MaybeRead() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void MaybeWrite() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void MaybeAwaitStatus() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Called when an operation has completed. Ends the connection after the last one. Releases the
  // lock.
  void EndOperation() ABSL_UNLOCK_FUNCTION(mu_);
  void Answer(core::CorrelationId correlation, core::AppendAnswer answer);
  absl::Status Unsent() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  RpcClient* const client_;
  const std::string address_;
  std::shared_ptr<RpcClient::Peer> peer_;
  grpc::ClientContext context_;
  std::unique_ptr<Stream> stream_;
  Operation started_{this, &AppendConnection::OnStarted};
  Operation read_{this, &AppendConnection::OnRead};
  Operation written_{this, &AppendConnection::OnWritten};
  Operation finished_{this, &AppendConnection::OnFinished};

  mutable Mutex mu_;
  bool ready_ ABSL_GUARDED_BY(mu_) = false;    // the stream is open
  bool granted_ ABSL_GUARDED_BY(mu_) = false;  // the broker's first message has arrived
  bool writing_ ABSL_GUARDED_BY(mu_) = false;
  bool reading_ ABSL_GUARDED_BY(mu_) = false;  // stays true after a failed read
  bool status_awaited_ ABSL_GUARDED_BY(mu_) = false;
  bool ended_ ABSL_GUARDED_BY(mu_) = false;   // the stream takes no more requests
  bool silent_ ABSL_GUARDED_BY(mu_) = false;  // Close() was called: answers are no longer needed
  int operations_ ABSL_GUARDED_BY(mu_) = 0;   // on the completion queue
  int64_t credit_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t outstanding_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  std::deque<core::SendAppend> waiting_ ABSL_GUARDED_BY(mu_);
  std::map<core::CorrelationId, int64_t> outstanding_ ABSL_GUARDED_BY(mu_);  // -> bytes
  v1::AppendStreamResponse response_ ABSL_GUARDED_BY(mu_);
  grpc::Status status_ ABSL_GUARDED_BY(mu_);
  absl::Status access_error_ ABSL_GUARDED_BY(mu_);  // why the stream ended, or an expired login
};

}  // namespace catamaran::client::rpc
