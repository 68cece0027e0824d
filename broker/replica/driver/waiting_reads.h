// The consumers' reads of one shard on their way to the disk. A read waits for space in the shard's
// window (read_window.h), and an old one also for its turn (old_read_pace.h).
#pragma once

#include <cstdint>
#include <deque>
#include <memory>

#include "broker/replica/driver/old_read_pace.h"
#include "broker/replica/driver/read_window.h"
#include "broker/replica/driver/shard_replica.h"

namespace catamaran::broker {

class ReplicaShard;

// A part of `shard`, on its thread.
//
// Invariants: each read that a core has asked for gets one OnReadDone(). No recent read waits for
// the turn of an old one. While a read waits, the shard's timer is set.
class WaitingReads {
 public:
  WaitingReads(ReplicaShard* shard, std::shared_ptr<OldReadPace> pace, int64_t bytes_max)
      : shard_(*shard), pace_(std::move(pace)), window_(bytes_max) {}

  void Add(const ShardReplicaRef& replica, ReplicaCore::Output::Read read);
  // Begins those that needn't wait any longer.
  void StartDue();

  // A write or a sync that was asked for at `asked` has ended.
  void OnWritten(const ShardReplicaRef& replica, int64_t bytes, MonotonicTime asked);
  void OnSynced(const ShardReplica& replica, MonotonicTime asked);

  // The replica's old reads wait for no turn.
  void Hurry(const ShardReplicaRef& replica);
  // These two answer waiting reads. The caller then drains the core.
  void Cancel(const ShardReplicaRef& replica, uint64_t token);
  void Refuse(const ShardReplicaRef& replica, const absl::Status& reason);

 private:
  struct Waiting {
    ShardReplicaRef replica;
    ReplicaCore::Output::Read read;
    MonotonicTime from;  // it doesn't begin earlier,
    int64_t due = 0;     // unless its log has grown to this (LaggingReaders)
    bool is_old = false;
  };

  void Judge(WriteStrain& strain, MonotonicTime asked);
  void HurryUpTo(const ShardReplicaRef& replica, int64_t growth);
  void Submit(Waiting waiting, ReadWindow::Credit credit);

  ReplicaShard& shard_;
  const std::shared_ptr<OldReadPace> pace_;
  ReadWindow window_;
  std::deque<Waiting> waiting_;  // by `from`
  WriteStrain of_writes_;
  WriteStrain of_syncs_;
};

}  // namespace catamaran::broker
