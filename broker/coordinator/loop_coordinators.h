// The coordinators of an internal topic that one loop runs: one for each partition of its share
// that this broker leads. topic_coordinators.h has all loops.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/coordinator/partition_coordinator.h"

namespace catamaran::broker {

// Owned by shared_ptr: its posted tasks hold it. Methods marked "any thread" post to the executor.
template <CoordinatorCore Core>
class LoopCoordinators : public std::enable_shared_from_this<LoopCoordinators<Core>> {
 public:
  using Command = typename Core::Command;

  // It has every `count`-th partition, from `first` on. `on_image` runs after each change.
  LoopCoordinators(CoordinatorOptions<Core> options, size_t first, size_t count,
                   std::function<void()> on_image)
      : options_(std::make_shared<const CoordinatorOptions<Core>>(std::move(options))),
        first_(first),
        count_(count),
        on_image_(std::move(on_image)) {}

  // Call it once, on any thread. Follows the metadata until Stop(), or until this object is
  // destroyed.
  void Start();
  // Any thread. Rejects all waiting and later requests (SHUTTING_DOWN), then calls `done` on the
  // executor.
  void Stop(absl::AnyInvocable<void()> done);

  // Any thread. The answer comes on the executor. kLeaderUnknown: this broker doesn't lead the
  // partition, or can't read it now.
  void Submit(PartitionIndex partition, Command command);
  // Any thread. Calls `visit` on the executor for the core of each partition that is served here,
  // then `done`. `all` is false if this broker is still loading one.
  void Visit(std::function<void(const Core&)> visit, absl::AnyInvocable<void(bool all)> done);

 private:
  using Coordinator = PartitionCoordinator<Core>;
  using CoordinatorRef = std::shared_ptr<Coordinator>;

  absl::Status HasMoved() const {
    return CoordinatorChanges(options_->topic.subject, "this broker is no longer the coordinator");
  }
  void OnImage(const metadata::ImageRef& image, const metadata::MetadataDelta& delta);
  void Lead(const metadata::TopicState& topic, PartitionIndex index, LeaderEpoch epoch);
  void Close(const CoordinatorRef& coordinator, const absl::Status& reason);
  void Pass(PartitionIndex partition, Command command);
  void TickWithin(Duration interval);
  void OnTick();

  const std::shared_ptr<const CoordinatorOptions<Core>> options_;
  const size_t first_;
  const size_t count_;
  const std::function<void()> on_image_;  // can be empty
  // The executor's.
  std::map<PartitionIndex, CoordinatorRef> coordinators_;
  // Partitions in which a closed coordinator left a write that might still be appended.
  std::set<TopicPartitionId> lost_writes_;
  bool stopping_ = false;
  int32_t feature_level_ = 0;  // of the last image
  // One timer for all, so that many partitions don't wake up the executor more often than one.
  TimerId timer_ = kNoTimer;
  MonotonicTime tick_at_ = kNever;
};

// ---- leadership ----

// The metadata service keeps its subscribers for as long as it lives, so the subscription must not
// own this object.
template <CoordinatorCore Core>
void LoopCoordinators<Core>::Start() {
  options_->metadata->Subscribe(
      options_->executor,
      [weak = this->weak_from_this()](const metadata::ImageRef& image,
                                      const std::shared_ptr<const metadata::MetadataDelta>& delta) {
        const auto self = weak.lock();
        if (self != nullptr && !self->stopping_) self->OnImage(image, *delta);
      });
}

template <CoordinatorCore Core>
void LoopCoordinators<Core>::Stop(absl::AnyInvocable<void()> done) {
  options_->executor->Post([self = this->shared_from_this(), done = std::move(done)]() mutable {
    self->stopping_ = true;
    for (const auto& [index, coordinator] : std::exchange(self->coordinators_, {})) {
      self->Close(coordinator, CoordinatorStops());
    }
    if (self->timer_ != kNoTimer) self->options_->executor->Cancel(self->timer_);
    done();
  });
}

template <CoordinatorCore Core>
void LoopCoordinators<Core>::OnImage(const metadata::ImageRef& image,
                                     const metadata::MetadataDelta& delta) {
  const BrokerId self = options_->catalog->self();
  for (auto it = coordinators_.begin(); it != coordinators_.end();) {
    const CoordinatorRef coordinator = it->second;
    const metadata::PartitionState* state = image->FindPartition(coordinator->partition());
    const bool leads =
        state != nullptr && state->leader == self && state->leader_epoch == coordinator->epoch();
    it = leads ? std::next(it) : coordinators_.erase(it);
    if (!leads) Close(coordinator, HasMoved());
  }
  if (const metadata::TopicRef topic = image->FindTopic(options_->topic.name)) {
    for (size_t i = first_; i < topic->partitions.size(); i += count_) {
      const metadata::PartitionState& state = topic->partitions[i];
      const PartitionIndex index(static_cast<int32_t>(i));
      if (state.leader == self) Lead(*topic, index, state.leader_epoch);
    }
  }
  // A topic whose version is older has only new leaders, which no core decides on. Settings of
  // groups and the feature level are in the image, too.
  const bool level_changed =
      std::exchange(feature_level_, image->feature_level()) != image->feature_level();
  const bool topics_changed =
      level_changed || !delta.topics_removed.empty() || delta.configs != nullptr ||
      std::any_of(delta.topics_updated.begin(), delta.topics_updated.end(),
                  [&](const metadata::TopicRef& topic) { return topic->version > delta.from; });
  if (topics_changed) {
    for (const auto& [index, coordinator] : coordinators_) {
      coordinator->OnTopicsChanged(delta.topics_removed);
    }
  }
  if (on_image_) on_image_();
}

template <CoordinatorCore Core>
void LoopCoordinators<Core>::Lead(const metadata::TopicState& topic, PartitionIndex index,
                                  LeaderEpoch epoch) {
  if (coordinators_.contains(index)) return;
  absl::StatusOr<CatalogTopicRef> known = options_->catalog->FindById(topic.id);
  if (!known.ok()) return;  // It was deleted meanwhile: the next image shows that.
  CoordinatorLog::Options log;
  log.executor = options_->executor;
  log.clock = options_->clock;
  log.replicas = options_->replicas;
  log.subject = options_->topic.subject;
  log.topic = *std::move(known);
  log.partition = index;
  log.epoch = epoch;
  log.has_lost_write = lost_writes_.erase({topic.id, index}) > 0;
  // Coordinators must not own this object, which owns them.
  auto coordinator = std::make_shared<Coordinator>(
      options_, std::move(log), [weak = this->weak_from_this()](Duration interval) {
        if (const auto self = weak.lock()) self->TickWithin(interval);
      });
  coordinators_[index] = coordinator;
  coordinator->Start();
}

template <CoordinatorCore Core>
void LoopCoordinators<Core>::Close(const CoordinatorRef& coordinator, const absl::Status& reason) {
  if (coordinator->has_lost_write()) lost_writes_.insert(coordinator->partition());
  coordinator->Close(reason);
}

// ---- serving ----

template <CoordinatorCore Core>
void LoopCoordinators<Core>::Submit(PartitionIndex partition, Command command) {
  options_->executor->Post(
      [self = this->shared_from_this(), partition, command = std::move(command)]() mutable {
        self->Pass(partition, std::move(command));
      });
}

template <CoordinatorCore Core>
void LoopCoordinators<Core>::Pass(PartitionIndex partition, Command command) {
  if (stopping_) return Core::Reject(std::move(command), CoordinatorStops());
  const auto it = coordinators_.find(partition);
  if (it == coordinators_.end()) {
    return Core::Reject(
        std::move(command),
        CoordinatorChanges(options_->topic.subject, "this broker isn't the coordinator"));
  }
  const CoordinatorRef coordinator = it->second;
  coordinator->Submit(std::move(command));
}

template <CoordinatorCore Core>
void LoopCoordinators<Core>::Visit(std::function<void(const Core&)> visit,
                                   absl::AnyInvocable<void(bool all)> done) {
  options_->executor->Post([self = this->shared_from_this(), visit = std::move(visit),
                            done = std::move(done)]() mutable {
    bool all = true;
    for (const auto& [index, coordinator] : self->coordinators_) {
      const Core* core = coordinator->serving_core();
      all = all && core != nullptr;
      if (core != nullptr) visit(*core);
    }
    done(all);
  });
}

// ---- time ----

template <CoordinatorCore Core>
void LoopCoordinators<Core>::TickWithin(Duration interval) {
  const MonotonicTime when = options_->clock->Now() + interval;
  if (stopping_ || tick_at_ <= when) return;
  if (timer_ != kNoTimer) options_->executor->Cancel(timer_);
  tick_at_ = when;
  timer_ = options_->executor->PostAt(when, [self = this->shared_from_this()] { self->OnTick(); });
}

// Each coordinator then calls TickWithin again, once its core has got the tick.
template <CoordinatorCore Core>
void LoopCoordinators<Core>::OnTick() {
  timer_ = kNoTimer;
  tick_at_ = kNever;
  if (stopping_) return;
  for (const auto& [index, coordinator] : coordinators_) coordinator->Tick();
}

}  // namespace catamaran::broker
