#include "broker/replica/driver/waiting_reads.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// The turn of an old read that no longer waits.
constexpr MonotonicTime kHurried{};
// Minimum size that a running read counts for, since it always returns a whole batch.
constexpr int64_t kReadCreditMin = 1 << 20;
// Below the time limit of clients' requests.
constexpr Duration kLargeReadWaitMax = std::chrono::seconds(10);

}  // namespace

void WaitingReads::Add(const ShardReplicaRef& replica, ReplicaCore::Output::Read read) {
  const MonotonicTime now = shard_.seams().clock->Now();
  const auto bytes_max = static_cast<int64_t>(read.command.bytes_max);
  // Groups, transactions and tables wait while their leader reads its log.
  const bool is_old =
      !replica->is_internal && !read.command.is_urgent && pace_->IsOld(read.job.bytes_behind());
  read.job.StopAtLargeBatch();
  Waiting next{replica, std::move(read), now, 0, is_old};
  // A queue's deliveries wait for its looks at single batches.
  if (is_old && bytes_max > 1) {
    next.due = replica->lagging.DueOf(next.read.command.offset, bytes_max);
    if (next.due > replica->lagging.growth()) {
      replica->old_turn = std::min(replica->old_turn, pace_->NextTurn(now));
      next.from = std::max(replica->old_turn, now);
    }
  }
  if (next.from > now) {
    shard_.seams().counters->Add(Counter::kFetchDelayed);
    replica->first_due = std::min(replica->first_due, next.due);
  }
  const auto place = std::partition_point(waiting_.begin(), waiting_.end(),
                                          [&](const auto& each) { return each.from <= next.from; });
  waiting_.insert(place, std::move(next));
  StartDue();
}

// Another thread might free a buffer without a notification, so the timer checks again as long as
// reads are waiting.
void WaitingReads::StartDue() {
  const Clock& clock = *shard_.seams().clock;
  if (!large_.empty()) StartLarge();
  while (!waiting_.empty()) {
    Waiting& next = waiting_.front();
    if (next.from > clock.Now()) return shard_.ArmTimer(next.from);
    const int64_t bytes =
        std::max(static_cast<int64_t>(next.read.command.bytes_max), kReadCreditMin);
    if (!window_.Fits(bytes)) return shard_.ArmTimer(clock.Now() + kDeadlineResolution);
    Waiting begun = std::move(next);
    waiting_.pop_front();
    MonotonicTime& turn = begun.replica->old_turn;
    if (begun.is_old && turn <= begun.from) turn = kNever;
    Submit(std::move(begun), window_.Take(bytes));
  }
}

// Cancel() spares these reads, since a reader whose other partitions always have records would
// never get the batch.
void WaitingReads::WaitAsLarge(Waiting waiting, int64_t bytes) {
  const std::shared_ptr<ReadBudget>& budget = waiting.read.command.budget;
  const bool is_open = waiting.replica->core.phase() == ReplicaPhase::kServing;
  if (!is_open || (budget != nullptr && !budget->TakeLarge(bytes, &waiting.read.reserved)))
    return AnswerWithNothing(std::move(waiting));
  waiting.from = shard_.seams().clock->Now();
  waiting.large_bytes = bytes;
  large_.push_back(std::move(waiting));
}

void WaitingReads::StartLarge() {
  const Times now = shard_.Now();
  while (!large_.empty()) {
    const int64_t bytes = large_.front().large_bytes;
    const bool fits = large_window_.Fits(bytes);
    if (!fits && now.mono < large_.front().from + kLargeReadWaitMax)
      return shard_.ArmTimer(now.mono + kDeadlineResolution);
    Waiting next = std::move(large_.front());
    large_.pop_front();
    // Without credit, the read only fails. That also takes a job, since this can run within
    // Drain().
    Submit(std::move(next), fits ? large_window_.Take(bytes) : nullptr);
  }
}

void WaitingReads::AnswerWithNothing(Waiting waiting) {
  storage::ReadResult nothing;
  nothing.next_offset = waiting.read.command.offset;
  waiting.replica->core.OnReadDone(std::move(waiting.read), std::move(nothing), shard_.Now());
}

void WaitingReads::OnWritten(const ShardReplicaRef& replica, int64_t bytes, MonotonicTime asked) {
  if (replica->is_internal) return;  // a reader's own commits must not slow it down
  pace_->OnWrite(shard_.seams().clock->Now(), bytes);
  if (!replica->core.config().sync) Judge(of_writes_, asked);
  replica->lagging.OnWrite(bytes);
  const int64_t growth = replica->lagging.growth();
  if (growth >= replica->first_due) HurryUpTo(replica, growth);
}

void WaitingReads::OnSynced(const ShardReplica& replica, MonotonicTime asked) {
  if (!replica.is_internal && replica.core.config().sync) Judge(of_syncs_, asked);
}

void WaitingReads::Judge(WriteStrain& strain, MonotonicTime asked) {
  const MonotonicTime now = shard_.seams().clock->Now();
  if (strain.Add(now - asked, pace_->HasReadSince(asked))) pace_->OnSuffering(now);
}

// A new follower begins to copy only when its reads have ended, and acknowledgments wait for that.
void WaitingReads::Hurry(const ShardReplicaRef& replica) {
  if (replica->old_turn != kNever) replica->old_turn = kHurried;
  HurryUpTo(replica, INT64_MAX);
  // Those that wait for memory can't hurry, so they end, and their readers ask again.
  for (Waiting& each : TakeOf(replica, &large_)) AnswerWithNothing(std::move(each));
}

// They get behind those that wait only for the window, which keep their places.
void WaitingReads::HurryUpTo(const ShardReplicaRef& replica, int64_t growth) {
  const MonotonicTime now = shard_.seams().clock->Now();
  const auto early = std::partition_point(waiting_.begin(), waiting_.end(),
                                          [now](const auto& each) { return each.from <= now; });
  const auto later = std::stable_partition(early, waiting_.end(), [&](const Waiting& each) {
    return each.replica == replica && each.due <= growth;
  });
  for (auto it = early; it != later; ++it) it->from = now;
  replica->first_due = INT64_MAX;
  for (auto it = later; it != waiting_.end(); ++it) {
    if (it->replica == replica) replica->first_due = std::min(replica->first_due, it->due);
  }
  StartDue();
}

// A reader that already has enough can occupy part of the read window, so it must not wait for more
// of it.
void WaitingReads::Cancel(const ShardReplicaRef& replica, uint64_t token) {
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    if (it->replica != replica || it->read.command.token != token) {
      ++it;
      continue;
    }
    Waiting cancelled = std::move(*it);
    it = waiting_.erase(it);
    AnswerWithNothing(std::move(cancelled));
  }
}

// Closing waits for reads that have started. It must not wait for others, which need space in the
// read window.
void WaitingReads::Refuse(const ShardReplicaRef& replica, const absl::Status& reason) {
  for (std::deque<Waiting>* queue : {&waiting_, &large_}) {
    for (Waiting& each : TakeOf(replica, queue))
      replica->core.OnReadDone(std::move(each.read), reason, shard_.Now());
  }
}

std::vector<WaitingReads::Waiting> WaitingReads::TakeOf(const ShardReplicaRef& replica,
                                                        std::deque<Waiting>* queue) {
  const auto first =
      std::stable_partition(queue->begin(), queue->end(),
                            [&replica](const Waiting& each) { return each.replica != replica; });
  std::vector<Waiting> taken(std::make_move_iterator(first), std::make_move_iterator(queue->end()));
  queue->erase(first, queue->end());
  return taken;
}

void WaitingReads::Submit(Waiting waiting, ReadWindow::Credit credit) {
  struct Running : Waiting {
    ReadWindow::Credit credit;
    absl::StatusOr<storage::ReadResult> result = absl::CancelledError();
    Duration took{};
  };
  const NodeSeams& seams = shard_.seams();
  auto running = std::make_shared<Running>(Running{std::move(waiting), std::move(credit)});
  seams.counters->Add(Counter::kFetchFromDisk);
  if (running->is_old) pace_->OnReadBegun();
  seams.pool->Submit(
      running->is_old || running->large_bytes > 0 ? IoLane::kOldRead : IoLane::kRead,
      [running, clock = seams.clock]() {
        if (running->credit == nullptr) {
          running->result = MakeError(Reason::kOverloaded,
                                      "The broker has no memory for another large batch at the "
                                      "moment. Retry after a short pause.");
          return;
        }
        const MonotonicTime start = clock->Now();
        running->result = running->read.job.Run();
        running->took = clock->Now() - start;
      },
      shard_.executor(),
      [this, alive = shard_.shared_from_this(), running]() {
        const ShardReplicaRef replica = running->replica;
        absl::StatusOr<storage::ReadResult>& result = running->result;
        const ReadCommand& command = running->read.command;
        const int64_t bytes = result.ok() ? static_cast<int64_t>(result->bytes) : 0;
        const Times now = shard_.Now();
        shard_.seams().counters->Observe(Histogram::kFetchDisk, running->took);
        if (running->is_old) pace_->OnRead(now.mono, running->took, bytes);
        if (running->is_old && bytes > 0 && command.bytes_max > 1)
          replica->lagging.OnRead(command.offset, running->due, result->next_offset, bytes);
        running->credit = nullptr;
        if (result.ok()) {
          (running->large_bytes > 0 ? large_window_ : window_).Hold(&*result);
        } else {
          shard_.Warn(Cat("a read of ", replica->core.identity().directory,
                          " failed: ", result.status().message()));
        }
        if (result.ok() && result->large_bytes > 0) {
          WaitAsLarge(std::move(static_cast<Waiting&>(*running)), result->large_bytes);
        } else {
          replica->core.OnReadDone(std::move(running->read), std::move(result), now);
        }
        running->replica = nullptr;  // on the shard, while a thread of the pool can outlast this
        shard_.Drain(replica);
        StartDue();
      });
}

}  // namespace catamaran::broker
