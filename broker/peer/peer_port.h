// A port on which other brokers connect. The first bytes of a connection decide where it goes: to
// the listener of a channel, on that listener's loop, or to gRPC.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/net/accept.h"
#include "base/net/event_loop.h"
#include "broker/peer/grpc/grpc_links.h"

namespace catamaran::broker {

// Use it on `loop`. Destroy it after Close() and EndCalls(), when the loop has stopped.
class PeerPort {
 public:
  PeerPort(EventLoop& loop, GrpcLinks* grpc_links, std::vector<Descriptor> sockets);

  // False: the channel has a listener already.
  bool AddListener(const std::string& channel, EventLoop* executor, Acceptor acceptor);
  // While the listener's executor waits for this call, or runs nothing any more.
  void RemoveListener(const std::string& channel);
  bool has_listeners() const { return !channels_.empty(); }

  // Frees the port. Connections that were accepted stay open.
  void Close() { accepting_.clear(); }
  // From another thread, after Close(): cancels the gRPC calls and waits for their end.
  void EndCalls() { grpc_ = nullptr; }

 private:
  struct Channel;
  class Stranger;

  void OnAccepted(Descriptor socket);
  void ServeByGrpc(Descriptor socket);
  // The channel's listener, if it takes one more connection. The error is for the other side.
  absl::StatusOr<std::shared_ptr<Channel>> Admit(const std::string& channel) const;
  void HandOver(const std::shared_ptr<PeerLink>& link);

  EventLoop& loop_;
  GrpcLinks* const grpc_links_;
  const PeerTransportOptions& options_;
  std::list<Accepting> accepting_;
  std::map<std::string, std::shared_ptr<Channel>> channels_;
  // Each connection that hasn't said what it wants has a copy.
  const std::shared_ptr<void> strangers_ = std::make_shared<bool>();
  std::unique_ptr<GrpcPort> grpc_;  // started by its first connection
};

}  // namespace catamaran::broker
