// Connections between brokers as gRPC streams, which is all that version 0.1.0 speaks.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "base/mutex.h"
#include "base/net/descriptor.h"
#include "base/net/event_loop.h"
#include "broker/peer/grpc/peer_link.h"
#include "broker/peer/peer_transport.h"

namespace catamaran::broker {

// The links whose calls haven't ended. Thread-safe.
class GrpcLinks : public std::enable_shared_from_this<GrpcLinks> {
 public:
  // `timers` must run until End() has returned.
  GrpcLinks(PeerTransportOptions options, EventLoop* timers)
      : options_(std::move(options)), timers_(timers) {}

  const PeerTransportOptions& options() const { return options_; }

  // As Transport::Connect. Null after End().
  std::unique_ptr<Connection> Connect(const std::string& endpoint, Executor* executor,
                                      ConnectionEvents events);
  std::shared_ptr<PeerLink> Accept(std::string peer, std::unique_ptr<PeerCall> call);
  // Waits until the last link has ended. Their owners have closed them.
  void End();

 private:
  std::shared_ptr<PeerLink> Add(std::string peer, std::unique_ptr<PeerCall> call)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void CancelLingeringLater() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const PeerTransportOptions options_;
  EventLoop* const timers_;
  Mutex mu_;
  CondVar changed_;
  std::set<std::shared_ptr<PeerLink>> links_ ABSL_GUARDED_BY(mu_);
  bool timer_set_ ABSL_GUARDED_BY(mu_) = false;
  bool ended_ ABSL_GUARDED_BY(mu_) = false;
};

// A gRPC server without a port of its own. It serves links and PeerTransportOptions::services. The
// destructor cancels its calls, and waits for their end.
class GrpcPort {
 public:
  // `accepted` runs on a thread of gRPC, and must open or refuse the link.
  static std::unique_ptr<GrpcPort> Start(
      GrpcLinks* links, std::function<void(const std::shared_ptr<PeerLink>&)> accepted);
  virtual ~GrpcPort() = default;

  // Takes a connection from which nothing was read.
  virtual void Serve(Descriptor connection) = 0;
};

}  // namespace catamaran::broker
