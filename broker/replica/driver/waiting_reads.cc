#include "broker/replica/driver/waiting_reads.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// The turn of an old read that no longer waits.
constexpr MonotonicTime kHurried{};
// Minimum size that a running read counts for, since it always returns a whole batch.
constexpr int64_t kReadCreditMin = 1 << 20;

}  // namespace

void WaitingReads::Add(const ShardReplicaRef& replica, ReplicaCore::Output::Read read) {
  const MonotonicTime now = shard_.seams().clock->Now();
  const auto bytes_max = static_cast<int64_t>(read.command.bytes_max);
  // Groups and transactions wait while their coordinator reads its log.
  const bool is_old = !replica->is_internal && pace_->IsOld(read.job.bytes_behind());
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
    ReplicaCore::Output::Read read = std::move(it->read);
    it = waiting_.erase(it);
    storage::ReadResult nothing;
    nothing.next_offset = read.command.offset;
    replica->core.OnReadDone(std::move(read), std::move(nothing), shard_.Now());
  }
}

// Closing waits for reads that have started. It must not wait for others, which need space in the
// read window.
void WaitingReads::Refuse(const ShardReplicaRef& replica, const absl::Status& reason) {
  const auto refused =
      std::stable_partition(waiting_.begin(), waiting_.end(),
                            [&replica](const Waiting& each) { return each.replica != replica; });
  for (auto it = refused; it != waiting_.end(); ++it) {
    replica->core.OnReadDone(std::move(it->read), reason, shard_.Now());
  }
  waiting_.erase(refused, waiting_.end());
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
      running->is_old ? IoLane::kOldRead : IoLane::kRead,
      [running, clock = seams.clock]() {
        const MonotonicTime start = clock->Now();
        running->result = running->read.job.Run();
        running->took = clock->Now() - start;
      },
      shard_.executor(),
      [this, alive = shard_.shared_from_this(), running]() {
        const ShardReplicaRef replica = std::move(running->replica);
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
          window_.Hold(&*result);
        } else {
          shard_.Warn(Cat("a read of ", replica->core.identity().directory,
                          " failed: ", result.status().message()));
        }
        replica->core.OnReadDone(std::move(running->read), std::move(result), now);
        shard_.Drain(replica);
        StartDue();
      });
}

}  // namespace catamaran::broker
