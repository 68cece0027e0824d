// What the queues of a leader need from the rest of their broker.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/executor.h"
#include "base/random.h"
#include "broker/metrics/metrics.h"
#include "broker/queue/leader/dead_letters.h"
#include "broker/queue/leader/recent.h"
#include "broker/replica/core/commands.h"
#include "broker/replica/core/read_watch.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// Calls `fired` when the replica's role or bounds change after a read of the queue.
class BoundsWatch final : public ReadWatch {
 public:
  explicit BoundsWatch(std::function<void()> fired) : fired_(std::move(fired)) {}
  void OnFired() override { fired_(); }

 private:
  const std::function<void()> fired_;
};

// Each reply comes once, on any thread.
class QueueSeams {
 public:
  virtual ~QueueSeams() = default;

  virtual metadata::ImageRef image() const = 0;
  // See MetadataService::Refresh.
  virtual void Refresh(absl::AnyInvocable<void(bool current)> done) = 0;
  // The partition's topic. Errors: those of FindLedPartition.
  virtual absl::StatusOr<metadata::TopicRef> FindLed(const TopicPartitionId& partition) = 0;
  // These two are as in Circumstances, and fast.
  virtual int64_t RetentionOf(const TopicPartitionId& partition) = 0;
  virtual bool TrustsClock(const Times& now) const = 0;
  virtual void Read(const TopicPartitionId& partition, ReadCommand command) = 0;
  virtual void ListOffset(const TopicPartitionId& partition, OffsetCommand command) = 0;
  // Sends the command to the queue's coordinator.
  virtual void AskCoordinator(StoreQueueCommand command) = 0;
  // Succeeds once all in-sync replicas have synced the letters.
  virtual void WriteDeadLetters(DeadLetters letters,
                                absl::AnyInvocable<void(absl::Status)> reply) = 0;
};

// What all queues of one executor share. The pointers must be valid until the queues are closed,
// and it has ended.
struct QueueHome {
  BrokerId self = kNoBroker;
  Executor* executor = nullptr;
  Clock* clock = nullptr;
  IoPool* pool = nullptr;
  Counters* counters = nullptr;
  QueueSeams* seams = nullptr;
  Random random{0};
  size_t decompressed_bytes_max = 64u << 20;
  // While `window_bytes` is above this limit, a window is dropped as soon as it was used.
  int64_t window_bytes_max = 64 << 20;
  int64_t window_bytes = 0;
  std::shared_ptr<ScheduleRoom> schedule_room = {};  // of the whole broker; never null
  RecentLeaders recent_leaders = {};
  int handovers = 0;       // last writes with locks that have no answer yet
  bool has_ended = false;  // no last write is sent any more

  Times Now() const { return {clock->Now(), clock->WallNow()}; }
};

// The pause before the next attempt, which doubles with each failure.
class RetryPause {
 public:
  void OnFailure(MonotonicTime now) {
    until_ = now + pause_;
    pause_ = std::min<Duration>(2 * pause_, std::chrono::seconds(1));
  }
  void OnSuccess() { *this = {}; }
  MonotonicTime until() const { return until_; }

 private:
  MonotonicTime until_;
  Duration pause_ = std::chrono::milliseconds(25);
};

}  // namespace catamaran::broker
