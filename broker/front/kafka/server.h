// The listener for Kafka's protocol. Its connections are on the shards' event loops.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "base/net/accept.h"
#include "broker/front/kafka/session_home.h"

namespace catamaran::broker::kafka {

// Open at a time, whether they are used or not. More are closed at once.
inline constexpr int64_t kConnectionsMax = 50'000;

class Server {
 public:
  // `shards` must be EventLoops. Sets the fields of `parts` that are about shards.
  Server(SessionParts parts, const std::vector<Executor*>& shards, std::vector<Descriptor> sockets);

  // Closes the port and all connections, and waits for that. Call it before the shards end, from
  // another thread.
  void Stop();

 private:
  void OnAccepted(Descriptor socket);
  void Serve(size_t shard, Channel socket, Client client, std::optional<Buffer> request);

  std::vector<EventLoop*> loops_;
  std::vector<std::shared_ptr<SessionHome>> homes_;
  // On the first shard.
  std::list<Accepting> accepting_;
  size_t accepted_ = 0;
};

}  // namespace catamaran::broker::kafka
