// The consumers' reads of one shard on their way to the disk. A read waits for space in the shard's
// window (read_window.h), and an old one also for its turn (old_read_pace.h). A read that finds a
// large batch doesn't load it, but waits again, for space in a second window.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "broker/replica/driver/old_read_pace.h"
#include "broker/replica/driver/read_window.h"
#include "broker/replica/driver/shard_replica.h"

namespace catamaran::broker {

class ReplicaShard;

// A part of `shard`, on its thread.
//
// Invariants: each read that a core has asked for gets one OnReadDone(). No recent read waits for
// the turn of an old one, and no usual read for a large one. While a read waits, the shard's timer
// is set.
class WaitingReads {
 public:
  WaitingReads(ReplicaShard* shard, std::shared_ptr<OldReadPace> pace, int64_t bytes_max)
      : shard_(*shard), pace_(std::move(pace)), window_(bytes_max), large_window_(bytes_max / 2) {}

  void Add(const ShardReplicaRef& replica, ReplicaCore::Output::Read read);
  // Begins those that needn't wait any longer.
  void StartDue();

  // A write or a sync that was asked for at `asked` has ended.
  void OnWritten(const ShardReplicaRef& replica, int64_t bytes, MonotonicTime asked);
  void OnSynced(const ShardReplica& replica, MonotonicTime asked);

  // These three can answer waiting reads. The caller then drains the core.
  void Hurry(const ShardReplicaRef& replica);  // its reads wait for no turn, nor as large ones
  void Cancel(const ShardReplicaRef& replica, uint64_t token);
  void Refuse(const ShardReplicaRef& replica, const absl::Status& reason);

 private:
  struct Waiting {
    ShardReplicaRef replica;
    ReplicaCore::Output::Read read;
    MonotonicTime from;  // it doesn't begin earlier,
    int64_t due = 0;     // unless its log has grown to this (LaggingReaders)
    bool is_old = false;
    int64_t large_bytes = 0;  // above 0 once it has found a large batch
  };

  void Judge(WriteStrain& strain, MonotonicTime asked);
  void HurryUpTo(const ShardReplicaRef& replica, int64_t growth);
  static std::vector<Waiting> TakeOf(const ShardReplicaRef& replica, std::deque<Waiting>* queue);
  void WaitAsLarge(Waiting waiting, int64_t bytes);
  void StartLarge();
  void AnswerWithNothing(Waiting waiting);
  void Submit(Waiting waiting, ReadWindow::Credit credit);

  ReplicaShard& shard_;
  const std::shared_ptr<OldReadPace> pace_;
  ReadWindow window_;
  std::deque<Waiting> waiting_;  // by `from`
  ReadWindow large_window_;
  std::deque<Waiting> large_;  // by `from`, which is when they have found their batch
  WriteStrain of_writes_;
  WriteStrain of_syncs_;
};

}  // namespace catamaran::broker
