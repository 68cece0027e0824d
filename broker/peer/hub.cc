#include "broker/peer/hub.h"

#include <utility>

#include "broker/peer/shard_links.h"

namespace catamaran::broker {

ReplicationHub::ReplicationHub(ReplicationHubOptions options) : options_(std::move(options)) {
  const auto count = static_cast<uint32_t>(options_.shards.size());
  for (uint32_t i = 0; i < count; ++i) {
    shards_.push_back(std::make_unique<ShardLinks>(options_, shards_, ShardSlot{i, count}));
  }
}

ReplicationHub::~ReplicationHub() = default;

void ReplicationHub::Visit(std::function<void(ShardLinks&)> visit, Task done, size_t first) {
  if (first == shards_.size()) return done();
  options_.shards[first]->Post([this, first, visit, done = std::move(done)]() mutable {
    visit(*shards_[first]);
    Visit(visit, std::move(done), first + 1);
  });
}

void ReplicationHub::Listen(std::string endpoint, std::vector<PeerSink*> sinks,
                            absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) {
  auto address = std::make_shared<absl::StatusOr<std::string>>(std::move(endpoint));
  Visit(
      [address, sinks = std::move(sinks)](ShardLinks& shard) {
        if (address->ok()) *address = shard.Listen(**address, sinks[shard.slot().index]);
      },
      [address, done = std::move(done)]() mutable { done(*address); });
}

void ReplicationHub::Register(const LinkIdentity& self, Task done) {
  Visit([self](ShardLinks& shard) { shard.Register(self); }, std::move(done));
}

void ReplicationHub::Stop(Task done) {
  Visit([](ShardLinks& shard) { shard.Stop(); }, std::move(done));
}

void ReplicationHub::Send(uint32_t shard, uint32_t key, std::vector<OutgoingMessage> messages) {
  shards_[shard]->Send(key, std::move(messages));
}

}  // namespace catamaran::broker
