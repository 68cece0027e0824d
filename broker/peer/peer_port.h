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
#include "base/net/handshakes.h"
#include "broker/peer/peer_transport.h"

namespace catamaran::broker {

// Use it on `loop`. Destroy it after Close(), when the loop has stopped.
class PeerPort {
 public:
  PeerPort(EventLoop& loop, Handshakes& handshakes, const PeerTransportOptions& options,
           std::vector<Descriptor> sockets);

  // False: the channel has a listener already.
  bool AddListener(const std::string& channel, EventLoop* executor, Acceptor acceptor);
  // While the listener's executor waits for this call, or runs nothing any more.
  void RemoveListener(const std::string& channel);
  bool has_listeners() const { return !channels_.empty(); }

  // Frees the port. Connections that were accepted stay open.
  void Close() { accepting_.clear(); }

 private:
  struct Listening;
  class Stranger;

  void OnAccepted(Descriptor socket);
  // The channel's listener, if it takes one more connection. The error is for the other side.
  absl::StatusOr<std::shared_ptr<Listening>> Admit(const std::string& channel) const;

  EventLoop& loop_;
  Handshakes& handshakes_;
  const PeerTransportOptions& options_;
  std::list<Accepting> accepting_;
  std::map<std::string, std::shared_ptr<Listening>> channels_;
  // Each connection that hasn't said what it wants has a copy.
  const std::shared_ptr<void> strangers_ = std::make_shared<bool>();
};

}  // namespace catamaran::broker
