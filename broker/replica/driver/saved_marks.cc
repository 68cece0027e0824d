#include "broker/replica/driver/saved_marks.h"

#include <algorithm>

#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// A crash loses the marks of so long. The more partitions have new ones, the longer the pause.
constexpr Duration kMarksPauseMin = std::chrono::milliseconds(20);
constexpr Duration kMarksPauseForEach = std::chrono::microseconds(200);
constexpr Duration kMarksPauseMax = std::chrono::seconds(10);
constexpr Duration kMarksPauseAfterFailure = std::chrono::seconds(1);
// After a power failure, only the marks show that a log has lost whole batches.
constexpr Duration kMarksSyncPause = std::chrono::seconds(1);

}  // namespace

void SavedMarks::Note(const ShardReplicaRef& replica) {
  const std::pair<Offset, Offset> offsets = replica->core.committed_offsets();
  if (offsets == replica->marked) return;
  replica->marked = offsets;
  if (!std::exchange(replica->awaits_mark, true)) changed_.push_back(replica);
  if (!is_saving_ && timer_ == kNoTimer && !shard_.stopping()) Schedule();
}

void SavedMarks::CancelTimer() {
  if (timer_ != kNoTimer) shard_.executor()->Cancel(std::exchange(timer_, kNoTimer));
}

bool SavedMarks::Finish() {
  if (!is_saving_ && (has_failed_ || has_unsynced_ || !changed_.empty())) Save();
  return !is_saving_;
}

void SavedMarks::Schedule() {
  timer_ = shard_.executor()->PostAt(std::max(save_again_, shard_.seams().clock->Now()),
                                     [this, weak = shard_.weak_from_this()] {
                                       if (const auto alive = weak.lock()) Save();
                                     });
}

void SavedMarks::Save() {
  CancelTimer();
  storage::CommittedMarks::Changes changes;
  for (const ShardReplicaRef& replica : std::exchange(changed_, {})) {
    replica->awaits_mark = false;
    const TopicPartitionId& id = replica->core.identity().partition;
    const storage::CommittedMark mark = replica->core.committed();
    // A log that has deleted all its records, or starts over, might know no epoch.
    const bool is_news = mark.end != LogMark() || replica->marked.second == Offset(0);
    if (is_news && mark != marks_->Find(id)) changes.emplace_back(id, mark);
  }
  const bool saves = std::exchange(has_failed_, false) || !changes.empty();
  if (!saves && !has_unsynced_) return;
  const NodeSeams& seams = shard_.seams();
  const MonotonicTime now = seams.clock->Now();
  const bool syncs = now >= sync_again_ || shard_.stopping();
  if (syncs) sync_again_ = now + kMarksSyncPause;
  has_unsynced_ = !syncs;
  is_saving_ = true;
  save_again_ = now + std::clamp<Duration>(std::ssize(changes) * kMarksPauseForEach, kMarksPauseMin,
                                           kMarksPauseMax);
  auto saved = std::make_shared<absl::Status>();
  seams.pool->Submit(
      IoLane::kRead,  // it syncs now and then, and no producer should wait for that
      [saved, saves, syncs, marks = marks_, fs = seams.fs, changes = std::move(changes),
       image = seams.metadata->image(), self = shard_.self()] {
        const auto is_needed = [&](const TopicPartitionId& id) {
          const metadata::PartitionState* state = image->FindPartition(id);
          return state != nullptr && metadata::Holds(state->replicas, self);
        };
        if (saves) *saved = marks->Save(*fs, changes, is_needed);
        if (syncs) marks->Sync(*fs).IgnoreError();  // older marks stay true
      },
      shard_.executor(), [this, saved, alive = shard_.shared_from_this()] { OnSaved(*saved); });
}

void SavedMarks::OnSaved(const absl::Status& status) {
  is_saving_ = false;
  if (shard_.stopping()) return shard_.MaybeFinishStopping();
  has_failed_ = !status.ok();
  if (has_failed_) save_again_ = save_again_ + kMarksPauseAfterFailure;
  if (has_failed_ || !changed_.empty() || has_unsynced_) Schedule();
}

}  // namespace catamaran::broker
