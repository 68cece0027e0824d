// The links over which partitions are copied: one from each follower to each shard of a leader.
// Batches flow one way and positions the other. README.md has the invariants.
//
// A message that finds no link is dropped, and the first one to a leader makes the link. Followers
// are told when it's there (OnPeerReady) and when it's gone (OnPeerLost), and ask again.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/executor.h"
#include "base/transport.h"
#include "broker/peer/handshake.h"
#include "broker/peer/peer_sink.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

struct ReplicationHubOptions {
  std::vector<Executor*> shards;
  Clock* clock = nullptr;
  Transport* transport = nullptr;
  std::function<metadata::ImageRef()> image;     // any thread
  std::function<void(const std::string&)> warn;  // any thread

  // On their way to one follower, of all partitions; a batch that is larger goes alone. Each link
  // has an equal part, but at least what one partition can use.
  int64_t copies_in_flight_max = 64 << 20;
  Duration heartbeat_interval = std::chrono::seconds(1);
  Duration silence_max = std::chrono::seconds(3);  // past it a link counts as broken
  Duration reconnect_min = std::chrono::milliseconds(50);
  Duration reconnect_max = std::chrono::seconds(1);
};

class ShardLinks;

// Thread-safe. Each `done` runs on some shard. Destroy it when the shards run nothing any more.
class ReplicationHub final : public PeerSender {
 public:
  explicit ReplicationHub(ReplicationHubOptions options);
  ~ReplicationHub() override;

  // First. `sinks`: one for each shard. `done` gets the endpoint with the port that the system
  // chose.
  void Listen(std::string endpoint, std::vector<PeerSink*> sinks,
              absl::AnyInvocable<void(absl::StatusOr<std::string>)> done);
  // This broker is registered: it follows others and takes followers from now on.
  void Register(const LinkIdentity& self, Task done);
  // Closes all links. Nothing is delivered afterwards.
  void Stop(Task done);

  void Send(uint32_t shard, uint32_t key, std::vector<OutgoingMessage> messages) override;

 private:
  // On each shard from `first` on, one after the other.
  void Visit(std::function<void(ShardLinks&)> visit, Task done, size_t first = 0);

  const ReplicationHubOptions options_;
  std::vector<std::unique_ptr<ShardLinks>> shards_;
};

}  // namespace catamaran::broker
