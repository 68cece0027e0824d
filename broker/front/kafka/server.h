// The listeners for Kafka's protocol. Their connections are on the shards' event loops.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/net/accept.h"
#include "base/net/handshakes.h"
#include "broker/front/kafka/login.h"
#include "broker/front/kafka/session_home.h"
#include "broker/security/security_services.h"

namespace catamaran::broker::kafka {

// Open at a time, whether they are used or not. More are closed at once.
inline constexpr int64_t kConnectionsMax = 50'000;

struct Port {
  ListenerOptions options;
  std::vector<Descriptor> sockets;
};

class Server {
 public:
  // `shards` must be EventLoops. Sets the fields of `parts` that are about shards.
  Server(SessionParts parts, const std::vector<Executor*>& shards, std::vector<Port> ports,
         int handshake_threads = 1);

  // Closes the ports and all connections, and waits for that. Call it before the shards end, from
  // another thread.
  void Stop();

 private:
  void OnAccepted(const ListenerOptions& listener, Descriptor socket);
  // These two run on `greeter_`.
  void OnFirstByte(size_t shard, Descriptor socket, char first, NewConnection connection);
  void Report(std::string address, std::string why);
  void Enter(size_t shard, Channel channel, NewConnection connection);
  void Serve(size_t shard, Channel channel, std::shared_ptr<Conversation> conversation,
             std::optional<Buffer> request);

  const SecurityServices security_services_;
  std::vector<Port> ports_;  // connections point to their options
  std::vector<EventLoop*> loops_;
  std::vector<std::shared_ptr<SessionHome>> homes_;
  // On the first shard.
  std::list<Accepting> accepting_;
  size_t accepted_ = 0;

  // If a listener has TLS. `greeter_` has its connections until they are secured.
  std::optional<Handshakes> handshakes_;
  std::optional<EventLoop> greeter_;
};

}  // namespace catamaran::broker::kafka
