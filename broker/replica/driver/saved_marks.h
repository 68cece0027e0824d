// Brings what a shard's replicas know to be committed to the disk (storage/committed_marks.h).
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "broker/replica/driver/shard_replica.h"
#include "storage/committed_marks.h"

namespace catamaran::broker {

class ReplicaShard;

// A part of `shard`, on its thread. One job runs at a time, with the news of all replicas.
class SavedMarks {
 public:
  SavedMarks(ReplicaShard* shard, std::shared_ptr<storage::CommittedMarks> marks)
      : shard_(*shard), marks_(std::move(marks)) {}

  storage::CommittedMark Find(const TopicPartitionId& id) const { return marks_->Find(id); }
  // Call it after each event of the replica.
  void Note(const ShardReplicaRef& replica);

  // The shard stops. The pool can be gone when a timer fires, so none is left.
  void CancelTimer();
  // For that stop: whether all is saved and synced. If not, the shard's MaybeFinishStopping() is
  // called when a job has ended.
  bool Finish();

 private:
  void Schedule();
  void Save();
  void OnSaved(const absl::Status& status);

  ReplicaShard& shard_;
  const std::shared_ptr<storage::CommittedMarks> marks_;
  std::vector<ShardReplicaRef> changed_;  // those with `awaits_mark`
  TimerId timer_ = kNoTimer;
  bool is_saving_ = false;
  bool has_failed_ = false;  // the next job writes all of them
  bool has_unsynced_ = false;
  MonotonicTime save_again_;
  MonotonicTime sync_again_;
};

}  // namespace catamaran::broker
