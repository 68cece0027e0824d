// How a shard follows the metadata: it opens, updates and closes its replicas.
#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/replica/driver/replica_shard.h"
#include "metadata/image/kafka_settings.h"
#include "metadata/image/list_changes.h"

namespace catamaran::broker {
namespace {

constexpr char kStaysOnDisk[] =
    " stays on the disk: the metadata has neither this partition nor its deletion";

}  // namespace

void ReplicaShard::ApplyDelta(const metadata::ImageRef& image,
                              const metadata::MetadataDelta& delta) {
  if (stopping_) return;
  for (const metadata::TopicRef& removed : delta.topics_removed) {
    applied_.erase(removed->id);
    // A snapshot also lacks the topics that a majority has lost, and this can be their last copy.
    const bool was_deleted = image->WasRemoved(removed->id);
    for (size_t i = 0; i < removed->partitions.size(); ++i) {
      auto it = replicas_.find({removed->id, PartitionIndex(static_cast<int32_t>(i))});
      if (it == replicas_.end()) continue;
      if (!was_deleted) Warn(it->second->core.identity().directory + kStaysOnDisk);
      CloseReplica(it->second, /*remove=*/was_deleted, TopicWasDeleted(*removed));
    }
  }
  for (const metadata::TopicRef& updated : delta.topics_updated) {
    // The image can be newer than the delta. Then a later delta has the change, and this one is
    // outdated.
    if (image->FindTopic(updated->id) == nullptr) continue;
    absl::StatusOr<CatalogTopicRef> topic = catalog_->FindById(updated->id);
    if (topic.ok()) ApplyTopic(**topic);
  }
  if (delta.configs != nullptr) {
    throttle_->SetRate(metadata::MoveBytesPerSecond(*delta.configs, catalog_->self()));
  }
  const bool is_upgraded =
      std::exchange(feature_level_, image->feature_level()) != image->feature_level();
  if (started_ && (!delta.configs_changed.empty() || is_upgraded)) ReapplyTopics();
  const bool somebody_serves_now =
      std::any_of(delta.brokers_updated.begin(), delta.brokers_updated.end(),
                  [](const metadata::BrokerInfo& broker) { return !broker.fenced; });
  if (started_ && somebody_serves_now) {  // its replicas can now get in sync
    for (const auto& [id, replica] : replicas_) {
      replica->core.ReconsiderInSync(Now());
      if (replica->core.has_output()) Drain(replica);
      Arm(replica);
    }
  }
  if (!delta.brokers_updated.empty()) reports_.OnBrokersChanged(*image);
  if (!started_) {
    started_ = true;
    SweepDirectories(image);
    directories_ = nullptr;
    if (opening_at_start_ == 0 && ready_ != nullptr) std::exchange(ready_, nullptr)();
  }
}

// The defaults for topic settings might have changed.
void ReplicaShard::ReapplyTopics() {
  applied_.clear();
  std::set<TopicId> ids;
  for (const auto& [id, replica] : replicas_) ids.insert(id.topic);
  for (TopicId id : ids) {
    absl::StatusOr<CatalogTopicRef> topic = catalog_->FindById(id);
    if (topic.ok()) ApplyTopic(**topic);
  }
}

// Creates this broker's replicas of the topic. If a partition has several replicas, they are
// created immediately, since they depend on each other. A single replica is created by its first
// request, unless it has had records: recovery, retention and health must not wait for a request.
void ReplicaShard::ApplyTopic(const CatalogTopic& topic) {
  const metadata::TopicState& now = *topic.topic;
  metadata::TopicRef& applied = applied_[now.id];
  const bool same_settings = applied != nullptr && applied->version == now.version;
  const metadata::ChunkedList<metadata::PartitionState> none;
  const auto& current = same_settings ? applied->partitions : none;
  for (size_t i : metadata::ChangedIndexes(current, now.partitions)) {
    const metadata::PartitionState& state = now.partitions[i];
    const PartitionIndex index(static_cast<int32_t>(i));
    const auto it = replicas_.find({now.id, index});
    if (!metadata::Holds(state.replicas, catalog_->self())) {
      if (it == replicas_.end()) continue;
      // First update its state, so that it knows the partition's new replicas. They might have
      // records that this one has stored but not acknowledged.
      const ReplicaRef replica = it->second;
      Update(replica, topic);
      CloseReplica(replica, /*remove=*/true, catalog_->CheckLeader(topic, index));
    } else if (it != replicas_.end()) {
      reads_.Hurry(it->second);
      Update(it->second, topic);
    } else if (slot_.Owns(ShardKey(now.directory(), index))) {
      MaybeOpen(topic, index);
    }
  }
  // Partitions that a majority has lost.
  const TopicPartitionId end{now.id, PartitionIndex(static_cast<int32_t>(now.partitions.size()))};
  for (auto it = replicas_.lower_bound(end); it != replicas_.end() && it->first.topic == now.id;
       it = replicas_.lower_bound(end)) {
    Warn(it->second->core.identity().directory + kStaysOnDisk);
    CloseReplica(it->second, /*remove=*/false, catalog_->CheckLeader(topic, it->first.partition));
  }
  applied = topic.topic;
}

void ReplicaShard::MaybeOpen(const CatalogTopic& topic, PartitionIndex index) {
  const metadata::PartitionState& state =
      topic.topic->partitions[static_cast<size_t>(index.value())];
  const std::string directory = PartitionDirectory(*topic.topic, index);
  const bool there = directories_ != nullptr &&
                     std::binary_search(directories_->begin(), directories_->end(), directory);
  const bool was_there =
      !state.log_ends.empty() || marks_.Find({topic.topic->id, index}).end != LogMark();
  if (!there && !was_there && state.replicas.size() < 2) return;
  CloseFormer(topic, {topic.topic->id, index});
  const ReplicaRef replica = Create(topic, index);
  if (there) {
    replica->opening_at_start = true;
    ++opening_at_start_;
  }
  replica->core.Open();
  Drain(replica);
}

}  // namespace catamaran::broker
