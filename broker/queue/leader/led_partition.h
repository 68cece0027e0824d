// Drives the core of one partition of a queue, for one leader epoch of this broker: loads it, reads
// the log for it, serves its requests, and writes its dead letters. ../README.md has the flow.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "broker/queue/leader/requests.h"
#include "broker/queue/leader/seams.h"
#include "broker/queue/leader/window.h"

namespace catamaran::broker {

// What a partition needs from its queue (led_queue.h).
class QueueOfPartition {
 public:
  virtual const std::string& name() const = 0;
  virtual const QueueConfigRef& ConfigIn(const metadata::MetadataImage& image) = 0;
  virtual size_t partition_count() const = 0;
  // Called when the partition has a load or a write to send to the coordinator.
  virtual void OnDue(const TopicPartitionId& partition) = 0;
  // The partition's last write, which the queue must try to store.
  virtual void OnHandOver(QueueWrite write) = 0;
  virtual void OnClosed(const TopicPartitionId& partition) = 0;

 protected:
  ~QueueOfPartition() = default;
};

// Runs on QueueHome::executor. Owned by shared_ptr, which the caller of each method must hold.
// `queue` must outlive the partition or close it.
class LedPartition : public std::enable_shared_from_this<LedPartition> {
 public:
  LedPartition(std::shared_ptr<QueueHome> home, QueueOfPartition* queue,
               const metadata::TopicState& topic, PartitionIndex index);

  // Applies the current metadata. Hands the partition over if its leader epoch has changed, and
  // closes it if it was deleted. Returns false if the partition is closed.
  bool FollowMetadata();
  // Fails all pending requests.
  void Close(const absl::Status& reason);
  // Like Close, but leaves the locks to the next leader.
  void HandOver(const absl::Status& reason);

  // Adds the records that can be delivered now to the request's answer, and starts to read more.
  void Offer(PendingAcquire& pending);
  // Queues the request, and answers it once the partition has records or an error for it.
  void Await(std::shared_ptr<PendingAcquire> pending);
  void Settle(PendingSettle pending);
  void Leave(Holder holder, Verdict verdict);
  void Inspect(PendingInspection pending);
  // Whether the partition might have records once a load, a read or a lease renewal completes.
  bool is_busy() const;
  // Why the partition can't deliver records. OK if no error, wait or limit prevents it. A
  // settlement or inspection that has only just begun is no such wait.
  absl::Status DelayCause() const;
  void CheckInvariants() const;

  // ---- the coordinator: at most one load or write is in flight ----
  void AddTo(StoreQueueCommand* command);
  void OnLoaded(absl::StatusOr<LoadedQueue> loaded, MonotonicTime sent_at,
                bool is_over_memory_limit);
  void OnWritten(const absl::Status& status, MonotonicTime sent_at, bool is_over_memory_limit);

 private:
  enum class Stage : uint8_t { kUnloaded, kLoading, kServing, kClosed };
  // Of a read. kDueJob is a delivery from a single batch.
  enum class Purpose : uint8_t { kDelivery, kDueJob, kProbe, kDeadLetters, kBounds, kUnstable };
  static bool IsForDelivery(Purpose purpose) { return purpose <= Purpose::kDueJob; }
  struct KeptWindow {
    std::unique_ptr<LogWindow> window;
    MonotonicTime used_at;
  };

  // Returns a callback for any thread. The callback runs `step` and Advance() on the executor,
  // unless the partition has started over or closed since.
  template <class Step>
  auto Then(Step step) {
    return [weak = weak_from_this(), executor = home_->executor, generation = generation_,
            step = std::move(step)](auto... results) mutable {
      executor->Post([weak, generation, step = std::move(step),
                      all = std::make_tuple(std::move(results)...)]() mutable {
        const std::shared_ptr<LedPartition> self = weak.lock();
        if (self == nullptr || self->generation_ != generation) return;
        self->now_ = self->home_->Now();
        std::apply(step, std::move(all));
        self->Advance();
      });
    };
  }

  // ---- led_partition.cc ----
  // Does all work that is possible now. `incoming` is a new request, served after the queued ones.
  void Advance(PendingAcquire* incoming = nullptr);
  void AnswerPendingSettles();
  void AnswerPendingInspections();
  bool TryAnswerInspection(PendingInspection& pending);
  QueueReport Report();
  absl::Status Limit() const;
  void FailWaiters(const absl::Status& status);
  bool HasWaiters();
  void UpdateCounters();
  void WakeBy(MonotonicTime when);

  // ---- led_loading.cc ----
  void Load();
  void FindStart(bool asks_bucket = true);
  void OnStart(bool has_asked_bucket, const absl::StatusOr<OffsetAnswer>& answer);
  void OnEnd(LoadedQueue loaded, const absl::StatusOr<OffsetAnswer>& answer);
  // Discards the session and all changes that aren't stored. The partition is loaded again when
  // it's needed, or closed if the error is permanent.
  void StartOver(const absl::Status& why);

  // ---- led_jobs.cc ----
  void Tick();
  // Sets the timer for the next record that waits for the wall clock.
  void WakeForJobs(bool is_wanted);
  // Makes the broker count so many scheduled records for this partition.
  void HoldScheduleRoom(int64_t records);
  // Whether the core can learn records although no worker asks.
  bool learns_without_workers() const { return !config_->jobs.any() || !is_mirrored_; }
  // These two return sentences, or nothing. The first is a part of the second.
  std::string WhyJobsWait() const;
  std::string WhyJobsAreAtRisk(const QueueCounts& counts) const;
  // Whether a loss at that time is still to be named. A clock can be wrong in both directions.
  bool IsRecent(TimestampMs time) const;
  // The fullest of the limits for scheduled records, if it's at least so full.
  std::string FullestScheduleLimit(int64_t percent) const;

  // ---- led_delivery.cc ----
  void ServeWaiters();
  void FillAnswer(PendingAcquire& pending);
  // Returns the window of the first ready record from `*offset` on, and sets `*offset` to that
  // record. Returns null if no record can be delivered now.
  const LogWindow* FindDeliverable(bool decoded, Offset* offset);
  void LockRecords(const LogWindow& window, Offset offset, PendingAcquire& pending,
                   AcquiredPartition* out);
  void WriteDeadLetters();
  void OnDeadLettersWritten(const std::vector<Offset>& offsets, const absl::Status& status);

  // ---- led_reading.cc ----
  void MaybeRead();
  void MaybeReadForDelivery();
  // The first ready run that no window has. It looks past a few windows of due jobs.
  std::optional<RecordRun> FirstReadyWithoutWindow();
  void MaybeReadBounds();
  void Read(Offset offset, Purpose purpose);
  void OnRead(Offset offset, Purpose purpose, const absl::Status& status, ReadOutcome outcome);
  void OnWindow(Offset offset, Purpose purpose, std::unique_ptr<LogWindow> window);
  void OnProbed(Offset offset, const LogWindow& window);
  void OnReadFailed(Offset offset, Purpose purpose, const absl::Status& status);
  const LogWindow* WindowAt(Offset offset, bool decoded);
  // Lets the core learn from the windows until a record is ready.
  void LearnFromWindows();
  void DropWindows(bool all);
  bool IsWorthKeeping(const LogWindow& window) const;
  bool knows_bounds() const { return session_.is_watched && !session_.is_reading; }
  Offset readable_end() const;
  bool IsReadable(Offset offset) const { return !knows_bounds() || offset < readable_end(); }
  // Whether the bounds and the age of the first due record without a schedule are known without a
  // read.
  bool knows_oldest() const;
  // The offsets that an open transaction keeps from the queue.
  int64_t behind_transactions() const;
  bool knows_unstable() const;
  void OnUnstableRead(Offset offset, const ReadOutcome& outcome);

  const std::shared_ptr<QueueHome> home_;
  QueueOfPartition* const queue_;
  const TopicPartitionId id_;
  const std::string topic_;
  const LeaderEpoch epoch_;
  uint64_t last_session_;          // rises, so that the coordinator can refuse a late load
  MetadataRevision revision_{-1};  // of the metadata that was last applied
  QueueConfigRef config_;
  int64_t retention_ms_ = -1;  // as in Circumstances; only with JobRules
  bool is_mirrored_ = false;   // the topic follows a mirror, which also sets the queue's position
  bool names_losses_ = false;  // the cluster has metadata::kFeatureLevelOfSafeDefaults
  Times now_;
  Stage stage_ = Stage::kUnloaded;
  uint64_t generation_ = 0;  // rises in StartOver and Close, to void older callbacks
  absl::Status last_error_;  // the error of the last load, write or read
  RetryPause pause_;         // before the next load or read
  MonotonicTime used_at_;
  TimerId timer_ = kNoTimer;
  MonotonicTime wake_at_ = kNever;

  std::deque<std::shared_ptr<PendingAcquire>> waiters_;  // can include answered requests
  size_t sweep_waiters_at_ = 0;
  std::deque<PendingSettle> settles_;
  std::deque<PendingInspection> inspections_;
  // What recent requests have asked for. These fields control read-ahead.
  MonotonicTime demand_until_;
  bool demands_records_ = false;
  bool demands_many_ = false;
  RecentOutcomes outcomes_;

  // The state that StartOver discards.
  struct Session {
    uint64_t id = 0;
    std::optional<QueueLoad> load;           // to be sent
    std::optional<QueuePartitionCore> core;  // Invariant: set exactly in Stage::kServing
    int64_t state_epoch = 0;
    MonotonicTime lease_until;
    bool wants_lease = false;
    bool wants_check = false;  // for an inspection
    bool is_checking = false;
    std::optional<int64_t> writing;  // the number of the write in flight
    bool is_over_memory_limit = false;
    int64_t unreported_deleted = 0;
    std::string owner;          // of the queue
    int64_t schedule_held = 0;  // in QueueHome::schedule_room

    std::shared_ptr<ReadWatch> watch;
    PartitionView view;       // of the last read
    bool is_watched = false;  // the watch hasn't fired since that read began
    bool is_reading = false;
    MonotonicTime read_at;
    Offset blocked_at{-1};  // the last read for a delivery has failed there
    absl::Status blocked_by;
    MonotonicTime blocked_until;
    std::vector<KeptWindow> windows;
    Offset probed{-1};                            // the offset that `probed_timestamp` was read for
    std::optional<TimestampMs> probed_timestamp;  // from which its age counts
    Offset unstable{-1};                          // the first record of an open transaction
    TimestampMs unstable_timestamp = kNoTimestamp;
    MonotonicTime unstable_seen_at;

    bool is_writing_letters = false;
    Offset unreadable{-1};  // a dying record that is damaged
    RetryPause dead_letter_pause;
    absl::Status dead_letter_error;
  } session_;
};

}  // namespace catamaran::broker
