#include "broker/peer/grpc/grpc_links.h"

#include <chrono>
#include <utility>

#include "base/check.h"
#include "broker/peer/grpc/peer_call.h"
#include "broker/runtime/grpc_pollers.h"
#include "catamaran/internal/v1/peer.grpc.pb.h"

namespace catamaran::broker {
namespace {

constexpr Duration kLingerResolution = std::chrono::milliseconds(100);

using internal::v1::PeerService;

class GrpcPortImpl final
    : public GrpcPort,
      private PeerService::WithRawCallbackMethod_Connect<PeerService::Service> {
 public:
  GrpcPortImpl(GrpcLinks* links, std::function<void(const std::shared_ptr<PeerLink>&)> accepted)
      : links_(links), accepted_(std::move(accepted)) {
    StartGrpcPollers();
    grpc::ServerBuilder builder;
    entrance_ = builder.experimental().AddExternalConnectionAcceptor(
        grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
        grpc::InsecureServerCredentials());
    builder.RegisterService(this);
    if (const auto& services = links->options().services) {
      for (grpc::Service* service : services()) builder.RegisterService(service);
    }
    ConfigurePeerServer(links->options(), &builder);
    running_ = builder.BuildAndStart();
    CATAMARAN_CHECK(running_ != nullptr, "a server without a port starts");
  }
  ~GrpcPortImpl() override { running_->Shutdown(gpr_now(GPR_CLOCK_MONOTONIC)); }

  void Serve(Descriptor connection) override {
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters parameters;
    parameters.fd = connection.Release();
    entrance_->HandleNewConnection(&parameters);
  }

 private:
  using WithRawCallbackMethod_Connect::Connect;
  grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>* Connect(
      grpc::CallbackServerContext* context) override {
    auto call = std::make_unique<AcceptedCall>(context);
    AcceptedCall* const reactor = call.get();  // its link keeps it until the call has ended
    accepted_(links_->Accept(context->peer(), std::move(call)));
    return reactor;
  }

  GrpcLinks* const links_;
  const std::function<void(const std::shared_ptr<PeerLink>&)> accepted_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> entrance_;
  std::unique_ptr<grpc::Server> running_;
};

}  // namespace

std::unique_ptr<Connection> GrpcLinks::Connect(const std::string& endpoint, Executor* executor,
                                               ConnectionEvents events) {
  StartGrpcPollers();
  std::shared_ptr<PeerLink> link;
  {
    MutexLock lock(&mu_);
    if (ended_) return nullptr;
    link = Add(endpoint, std::make_unique<ConnectingCall>(MakePeerChannel(options_, endpoint)));
  }
  link->Attach(executor);
  link->SetEvents(std::move(events));
  link->Open();
  return std::make_unique<PeerConnection>(std::move(link));
}

std::shared_ptr<PeerLink> GrpcLinks::Accept(std::string peer, std::unique_ptr<PeerCall> call) {
  MutexLock lock(&mu_);
  return Add(std::move(peer), std::move(call));
}

std::shared_ptr<PeerLink> GrpcLinks::Add(std::string peer, std::unique_ptr<PeerCall> call) {
  auto remove = [self = shared_from_this()](const std::shared_ptr<PeerLink>& ended) {
    MutexLock lock(&self->mu_);
    self->links_.erase(ended);
    self->changed_.SignalAll();
  };
  auto link = std::make_shared<PeerLink>(LimitsOf(options_), std::move(peer), std::move(call),
                                         std::move(remove));
  links_.insert(link);
  CancelLingeringLater();
  return link;
}

void GrpcLinks::CancelLingeringLater() {
  if (links_.empty() || std::exchange(timer_set_, true)) return;
  timers_->PostAt(timers_->Now() + kLingerResolution, [self = shared_from_this()] {
    MutexLock lock(&self->mu_);
    for (const auto& link : self->links_) link->CancelIfDue(self->timers_->Now());
    self->timer_set_ = false;
    self->CancelLingeringLater();
  });
}

void GrpcLinks::End() {
  MutexLock lock(&mu_);
  ended_ = true;
  for (const auto& link : links_) link->LingerAtMost(timers_->Now() + options_.shutdown_grace);
  while (!links_.empty()) changed_.Wait(&mu_);
}

std::unique_ptr<GrpcPort> GrpcPort::Start(
    GrpcLinks* links, std::function<void(const std::shared_ptr<PeerLink>&)> accepted) {
  return std::make_unique<GrpcPortImpl>(links, std::move(accepted));
}

}  // namespace catamaran::broker
