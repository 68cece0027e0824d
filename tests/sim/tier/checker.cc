#include "tests/sim/tier/checker.h"

#include "base/text.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/tier/bucket.h"
#include "broker/tier/tier.h"

namespace catamaran::sim {
namespace tier = broker::tier;

void TierChecker::Observe() {
  const metadata::ImageRef before = image_;
  for (const auto& broker : brokers_) {
    if (auto own = broker->newest_image(); own->revision() > image_->revision()) image_ = own;
  }
  if (image_ != before) {
    for (const metadata::TopicRef& topic : image_->stored_topics()) {
      TopicPartitionId id{topic->id, PartitionIndex(0)};
      for (const metadata::PartitionState& state : topic->partitions) {
        if (state.tier && !partitions_.contains(id)) {
          partitions_[id] = {
              .name = broker::PartitionDirectory(*topic, id.partition),
              .folder = Cat(image_->cluster_id().uuid.ToString(), "/", tier::FolderOf(id)),
              .is_sync = !topic->was_async};
        }
        if (partitions_.contains(id)) Follow(state, &partitions_.at(id));
        id.partition = PartitionIndex(id.partition.value() + 1);
      }
    }
  }
  if (world_.events_run() % 256 == 0) CheckDisks();
}

void TierChecker::Follow(const metadata::PartitionState& state, Partition* partition) {
  const metadata::TierRef& tier = state.tier;
  if (tier && tier->uploaded.epoch < state.unclean_epoch && state.unclean_epoch.value() > 0)
    partition->restarted_at = tier->end();
  if (tier == partition->state) return;
  if (tier && partition->state && tier->start < partition->state->start)
    violate_(Cat("B5: the start of ", partition->name, " fell"));
  partition->state = tier;
  partition->leaves.clear();
  for (const std::string& key : std::exchange(partition->named, {}))
    named_until_[key] = world_.Now();
  if (!tier) return;
  world_.Trace(Cat("! ", partition->name, " starts at ", tier->start.value(), ", is released to ",
                   tier->released.value(), " and uploaded to ", tier->end().value(),
                   tier->is_damaged() ? ", damaged" : "", tier->has_begun ? "" : ", not begun"));
  if (!tier->is_empty()) Walk(tier::DecodeRow(tier->manifest).value(), partition);
  Offset next = tier->start;
  for (const tier::Row& leaf : partition->leaves) {
    if (next == tier->start ? leaf.base > next : leaf.base != next) break;
    const std::string key = partition->folder + leaf.object.ToString();
    if (next < tier->released && destroyed_.contains(key) && !verified_.contains(key) &&
        !objects_.contains(key)) {
      violate_(Cat("B1: ", partition->name, " has released records that the bucket had lost"));
    }
    next = leaf.end;
  }
  if (next != tier->end())
    violate_(Cat("B3: the manifest of ", partition->name, " breaks at ", next.value()));
}

void TierChecker::Walk(const tier::Row& row, Partition* partition) {
  if (row.end <= partition->state->start) return;
  if (row.is_hole())
    return violate_(Cat("B1: ", partition->name, " has a hole at ", row.base.value()));
  const std::string key = partition->folder + row.object.ToString();
  const bool is_destroyed = destroyed_.contains(key);
  if (!is_destroyed && !objects_.contains(key))
    return violate_(Cat("B1: the bucket lacks the committed object ", key));
  // A repair can take single chunks of an orphan.
  const std::string range = Cat("bytes=", row.position, "-", row.position + row.length - 1);
  if (!read_back_.contains(key) && !(row.is_chunk() && read_back_.contains(key + range)))
    return violate_(Cat("B3: ", key, " was committed without being read back"));
  partition->named.insert(key);
  named_until_[key] = kNever;
  const auto [known, is_new] = pieces_.try_emplace({key, row.position});
  if (is_new) {
    const Buffer& object = (is_destroyed ? written_ : objects_).at(key);
    const tier::PieceRef piece = tier::DecodePiece(row, object.Sub(row.position, row.length));
    if (piece == nullptr || (!row.is_chunk() && object.view() != written_.at(key).view()))
      return violate_(Cat("B3: the committed object ", key, " is damaged"));
    known->second = piece->rows;
  }
  if (row.is_leaf()) return partition->leaves.push_back(row);
  for (const tier::Row& child : known->second) Walk(child, partition);
}

void TierChecker::ForEachReplica(
    const std::function<void(const broker::ReplicaCore&, const Partition&)>& visit) const {
  for (const auto& broker : brokers_) {
    if (broker->broker_node() == nullptr) continue;
    for (const auto& shard : broker->broker_node()->replicas().shards()) {
      shard->ForEachReplica([&](const broker::ReplicaCore& core) {
        const auto it = partitions_.find(core.identity().partition);
        if (core.phase() == broker::ReplicaPhase::kServing && it != partitions_.end() &&
            it->second.state)
          visit(core, it->second);
      });
    }
  }
}

void TierChecker::CheckDisks() const {
  for (const auto& broker : brokers_) {
    if (broker->broker_node() != nullptr) broker->broker_node()->context().tier->CheckInvariants();
  }
  ForEachReplica([this](const broker::ReplicaCore& core, const Partition& partition) {
    const Offset start = core.log()->log_start();
    if (partition.state->has_begun &&
        start > std::max(partition.state->released, partition.restarted_at)) {
      violate_(Cat("B2: a replica of ", partition.name, " starts at ", start.value(), ", and only ",
                   partition.state->released.value(), " is released"));
    }
  });
}

void TierChecker::OnArrival(const HttpCall& call) {
  const std::string key = KeyOf(call);
  if (call.method == "PUT") {
    if (written_.emplace(key, call.body).first->second.view() != call.body.view())
      violate_(Cat("B3: ", key, " is written twice"));
  } else if (call.method == "DELETE" && named_until_.contains(key)) {
    if (named_until_.at(key) == kNever)
      return violate_(Cat("B6: the committed object ", key, " is deleted"));
    if (world_.Now() - named_until_.at(key) < grace_)
      violate_(Cat("B7: ", key, " is deleted before its grace has ended"));
  } else if (call.headers.contains("Range") && objects_.contains(key) && written_.contains(key)) {
    const std::string& range = call.headers.at("Range");
    if (range == Cat("bytes=0-", written_.at(key).size() - 1)) read_back_.insert(key);
    read_back_.insert(key + range);
    const auto trailer = tier::DecodeTrailer(written_.at(key).view());
    if (!trailer || !trailer->leaf) return;
    // A leaf can be split into its chunks, which come before it.
    const auto last = ParseNumber<uint32_t>(Split(range, '-').back());
    if (last < trailer->leaf->position + trailer->leaf->length) verified_.insert(key);
  }
}

void TierChecker::Destroy(const std::string& key) {
  world_.Trace(Cat("! the bucket loses ", key));
  destroyed_.insert(key);
  objects_.erase(key);
}

std::string TierChecker::Unsettled(bool expects_sweeps) const {
  std::string what = !image_->bucket()                ? "tiering isn't enabled"
                     : image_->bucket()->is_contested ? "the bucket is contested"
                                                      : "";
  ForEachReplica([&](const broker::ReplicaCore& core, const Partition& partition) {
    const metadata::TierState& state = *partition.state;
    if (state.is_damaged()) what = Cat(partition.name, " is damaged in the bucket");
    if (state.end() < core.view().last_stable)
      what = Cat(partition.name, " is uploaded only to ", state.end().value());
    if (core.log()->log_start() < state.released)
      what = Cat("a replica of ", partition.name, " keeps what is released");
    if (!expects_sweeps) return;
    for (const std::string& key : partition.named) {
      if (!objects_.contains(key)) what = Cat("nobody misses ", key);
    }
    for (auto it = objects_.lower_bound(partition.folder);
         it != objects_.end() && it->first.starts_with(partition.folder); ++it) {
      const Offset end =
          tier::ObjectName::Parse(it->first.substr(partition.folder.size())).value().end;
      // An election has lost the records of one that ends later.
      if (!partition.named.contains(it->first) && (partition.is_sync || end <= state.end()))
        what = Cat("the orphan ", it->first, " stays");
    }
  });
  return what;
}

}  // namespace catamaran::sim
