// Drives the core of one partition of a queue, for one leader epoch of this broker: loads it, reads
// the log for it, serves its requests, and writes its dead letters. README.md has the flow.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "broker/queue/requests.h"
#include "broker/queue/seams.h"
#include "broker/queue/window.h"

namespace catamaran::broker {

// What a partition needs from its queue (led_queue.h).
class QueueOfPartition {
 public:
  virtual const std::string& name() const = 0;
  virtual const QueueConfigRef& ConfigIn(const metadata::MetadataImage& image) = 0;
  virtual size_t partition_count() const = 0;
  // The partition has something for the coordinator.
  virtual void OnDue(const TopicPartitionId& partition) = 0;
  virtual void OnClosed(const TopicPartitionId& partition) = 0;

 protected:
  ~QueueOfPartition() = default;
};

// Used on the home's executor. Owned by shared_ptr, which the caller of each method must hold.
// `queue` must outlive it or close it.
class LedPartition : public std::enable_shared_from_this<LedPartition> {
 public:
  LedPartition(std::shared_ptr<QueueHome> home, QueueOfPartition* queue,
               const metadata::TopicState& topic, PartitionIndex index);

  // Closes it if the metadata has another leader epoch or no such partition. False: it's closed.
  bool FollowMetadata();
  // Answers all requests.
  void Close(const absl::Status& reason);

  // Adds what it has now, and prepares more.
  void Offer(Acquiring& acquiring);
  // Answers it when there is something.
  void Await(std::shared_ptr<Acquiring> acquiring);
  void Settle(Settling settling);
  void Leave(Holder holder, Verdict verdict);
  void Inspect(Inspecting inspecting);
  // Whether it might have records as soon as a load, read or lease is complete.
  bool is_busy() const;
  // Why it can't deliver.
  absl::Status Obstacle() const;
  void CheckInvariants() const;

  // ---- the coordinator: at most one load or write is in flight ----
  void AddTo(StoreQueueCommand* command);
  void OnLoaded(absl::StatusOr<LoadedQueue> loaded, MonotonicTime sent_at, bool is_crowded);
  void OnWritten(const absl::Status& status, MonotonicTime sent_at, bool is_crowded);

 private:
  enum class Stage : uint8_t { kUnloaded, kLoading, kServing, kClosed };
  enum class Purpose : uint8_t { kDelivery, kProbe, kBurial, kBounds };
  struct KeptWindow {
    std::unique_ptr<LogWindow> window;
    MonotonicTime used_at;
  };

  // A callback for any thread, which runs `step` here unless the partition has started over.
  template <class Step>
  auto Then(Step step) {
    return [weak = weak_from_this(), executor = home_->executor, life = life_,
            step = std::move(step)](auto... results) mutable {
      executor->Post([weak, life, step = std::move(step),
                      all = std::make_tuple(std::move(results)...)]() mutable {
        const std::shared_ptr<LedPartition> self = weak.lock();
        if (self == nullptr || self->life_ != life) return;
        self->now_ = self->home_->Now();
        std::apply(step, std::move(all));
        self->Advance();
      });
    };
  }

  // ---- led_partition.cc ----
  // Does all that can be done now. `passing` gets records after those that wait.
  void Advance(Acquiring* passing = nullptr);
  void AnswerSettlings();
  void AnswerInspectings();
  bool TryInspecting(Inspecting& inspecting);
  void FailWaiters(const absl::Status& status);
  bool HasWaiters();
  void CountTally();
  void WakeBy(MonotonicTime when);

  // ---- led_loading.cc ----
  void Load();
  void FindStart();
  void OnStart(const absl::StatusOr<OffsetAnswer>& answer);
  void OnEnd(LoadedQueue loaded, const absl::StatusOr<OffsetAnswer>& answer);
  // Forgets all that isn't stored, and loads again if the error can pass.
  void StartOver(const absl::Status& why);

  // ---- led_delivery.cc ----
  void ServeWaiters();
  void Give(Acquiring& acquiring);
  // The window of the first ready record, whose offset it stores in `offset`. Null: there is none.
  const LogWindow* FindDeliverable(bool decoded, Offset* offset);
  void Take(const LogWindow& window, Offset offset, Acquiring& acquiring, AcquiredPartition* out);
  void Bury();
  void OnBuried(const std::vector<Offset>& offsets, const absl::Status& status);

  // ---- led_reading.cc ----
  void MaybeRead();
  void MaybeReadBounds();
  void Read(Offset offset, Purpose purpose);
  void OnRead(Offset offset, Purpose purpose, const absl::Status& status, ReadOutcome outcome);
  void OnWindow(Offset offset, Purpose purpose, std::unique_ptr<LogWindow> window);
  void OnReadFailed(Offset offset, Purpose purpose, const absl::Status& status);
  const LogWindow* WindowAt(Offset offset, bool decoded);
  // Lets the core learn from the windows until a record is ready.
  void LearnFromWindows();
  void DropWindows(bool all);
  bool knows_bounds() const { return session_.is_watched && !session_.is_reading; }
  Offset readable_end() const;
  // Whether the bounds and the oldest record's timestamp are known without a read.
  bool knows_oldest() const;

  const std::shared_ptr<QueueHome> home_;
  QueueOfPartition* const queue_;
  const TopicPartitionId id_;
  const std::string topic_;
  const LeaderEpoch epoch_;
  uint64_t last_session_;          // counts, so that the coordinator can refuse a load that is late
  MetadataRevision revision_{-1};  // of the metadata that it follows
  QueueConfigRef config_;
  Times now_;
  Stage stage_ = Stage::kUnloaded;
  uint64_t life_ = 0;     // rises when it starts over or is closed
  absl::Status trouble_;  // of the last load, write or read
  RetryPause pause_;      // before the next load or read
  MonotonicTime used_at_;
  TimerId timer_ = kNoTimer;
  MonotonicTime wake_at_ = kNever;

  std::deque<std::shared_ptr<Acquiring>> waiters_;  // some are answered
  size_t sweep_waiters_at_ = 0;
  std::deque<Settling> settlings_;
  std::deque<Inspecting> inspectings_;
  // What the latest workers have asked for.
  MonotonicTime demand_until_;
  bool demands_records_ = false;
  bool demands_many_ = false;

  // All that starting over forgets.
  struct Session {
    uint64_t id = 0;
    std::optional<QueueLoad> load;           // to be sent
    std::optional<QueuePartitionCore> core;  // Invariant: exactly while it's serving
    int64_t state_epoch = 0;
    MonotonicTime lease_until;
    bool wants_lease = false;
    bool wants_check = false;  // for an inspection
    bool is_checking = false;
    std::optional<int64_t> writing;  // its number
    bool is_crowded = false;
    int64_t unreported_deleted = 0;

    std::shared_ptr<ReadWatch> watch;
    PartitionView view;       // of the last read
    bool is_watched = false;  // the watch hasn't fired since that read began
    bool is_reading = false;
    MonotonicTime read_at;
    std::vector<KeptWindow> windows;
    Offset probed{-1};  // the start, when its record's timestamp was read
    std::optional<TimestampMs> probed_timestamp;

    bool is_burying = false;
    Offset unreadable{-1};  // a dying record that is damaged
    RetryPause burial_pause;
    absl::Status burial_error;
  } session_;
};

}  // namespace catamaran::broker
