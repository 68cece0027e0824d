// The two kinds of gRPC calls under a PeerLink, and how channels and servers for them are set up.
#pragma once

#include <memory>
#include <string>

#include "broker/peer/grpc/peer_link.h"
#include "broker/peer/peer_transport.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/grpcpp.h"

namespace catamaran::broker {

PeerLinkLimits LimitsOf(const PeerTransportOptions& options);

// A channel with a TCP connection of its own.
std::shared_ptr<grpc::Channel> MakePeerChannel(const PeerTransportOptions& options,
                                               const std::string& endpoint);
void ConfigurePeerServer(const PeerTransportOptions& options, grpc::ServerBuilder* builder);

// What both kinds share.
template <template <class, class> class Reactor>
class ReactorCall : public PeerCall, public Reactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  void Read(grpc::ByteBuffer* bytes, PeerOperation* done) final {
    read_ = done;
    this->StartRead(bytes);
  }
  void Write(const grpc::ByteBuffer& bytes, bool more_follows, PeerOperation* done) final {
    written_ = done;
    writing_ = bytes;
    grpc::WriteOptions options;
    if (more_follows) options.set_buffer_hint();
    this->StartWrite(&writing_, options);
  }

 private:
  void OnReadDone(bool ok) final { read_->Done(ok); }
  void OnWriteDone(bool ok) final {
    writing_.Clear();
    written_->Done(ok);
  }

  PeerOperation* read_ = nullptr;
  PeerOperation* written_ = nullptr;
  grpc::ByteBuffer writing_;
};

class ConnectingCall final : public ReactorCall<grpc::ClientBidiReactor> {
 public:
  explicit ConnectingCall(std::shared_ptr<grpc::Channel> channel);

  void End(const std::string& refusal, PeerOperation* done) override;
  void Cancel() override { context_.TryCancel(); }
  bool accepting() const override { return false; }
  std::string WhyBroken() const override;

 private:
  void OnDone(const grpc::Status& status) override;

  grpc::GenericStub stub_;
  grpc::ClientContext context_;
  grpc::Status status_;
  PeerOperation* ended_ = nullptr;
};

class AcceptedCall final : public ReactorCall<grpc::ServerBidiReactor> {
 public:
  explicit AcceptedCall(grpc::CallbackServerContext* context) : context_(context) {}

  void End(const std::string& refusal, PeerOperation* done) override;
  void Cancel() override { context_->TryCancel(); }
  bool accepting() const override { return true; }
  std::string WhyBroken() const override { return "the connection broke"; }

 private:
  void OnDone() override { ended_->Done(true); }

  grpc::CallbackServerContext* const context_;
  PeerOperation* ended_ = nullptr;
};

}  // namespace catamaran::broker
