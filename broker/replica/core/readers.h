// A replica's reads, long polls and offset look-ups, as a leader or as a follower. A read from disk
// can outlive the role that admitted it, and is answered all the same.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "broker/replica/core/commands.h"
#include "broker/replica/core/read_watch.h"
#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class Scrubber;

class Readers {
 public:
  Readers(ReplicaState& replica, const Role& role, Scrubber& scrubber)
      : replica_(replica), role_(role), scrubber_(scrubber) {}

  // For requests that the role has admitted.
  void ServeRead(ReadCommand command);
  void ServeOffset(OffsetCommand command);
  void FinishRead(ReplicaOutput::Read read, absl::StatusOr<storage::ReadResult> result);
  void FinishLookup(ReplicaOutput::Lookup lookup,
                    absl::StatusOr<std::optional<storage::OffsetAndTimestamp>> result);
  void FinishColdRead(ColdRead read, absl::StatusOr<storage::ReadResult> result);
  void FinishColdLookup(ColdLookup lookup, LookupResult result);
  void Answer(ReadCommand& command, const absl::Status& status, storage::ReadResult data = {});

  // Answers the reads of this token with no bytes: the parked ones, or those in `reads`.
  void Cancel(uint64_t token) { Cancel(token, parked_); }
  void Cancel(uint64_t token, std::vector<ReadCommand>& reads);
  // Also fires the watches: their readers get the error from their next read.
  void RejectParked(const absl::Status& reason);
  void OnTick();
  // Serves the parked reads that their limit has passed, and fires the watches after a change.
  void Advance() {
    if (!watches_.empty() && watched_ != Bounds()) FireWatches();
    if (!parked_.empty() && (IsDue(/*read_committed=*/true) || IsDue(/*read_committed=*/false)))
      WakeParked();
  }

  PartitionView view() const;
  Offset ReadLimit(bool read_committed) const;
  size_t parked() const { return parked_.size(); }
  void CheckInvariants() const;

 private:
  bool IsDue(bool read_committed) const {
    return lowest_parked_[read_committed] < ReadLimit(read_committed);
  }
  void NoteParked(const ReadCommand& read);
  void WakeParked();
  std::array<Offset, 3> Bounds() const {
    return {replica_.StartFor(replica_.log->log_start()), replica_.last_stable(),
            replica_.high_watermark};
  }
  bool Arm(const std::shared_ptr<ReadWatch>& watch);  // false: there are too many
  void FireWatches();
  Offset LocalStart() const;
  bool IsInBucket(Offset offset) const;        // and this replica can read it there
  bool HasLeftDisks(LeaderEpoch epoch) const;  // and older records are in the bucket
  bool MustBucketCheckLastRead(const ReadCommand& command) const;
  void ReadCold(ReadCommand command);
  void ServeLocalOffset(OffsetCommand command,
                        std::optional<storage::EpochStart> end_of_epoch = {});
  bool IsStartKnown() const;
  absl::Status WhyNotReadable(Offset offset, const absl::Status& why) const;
  absl::Status CheckLastRead(Offset offset, LeaderEpoch epoch) const;

  ReplicaState& replica_;
  const Role& role_;
  Scrubber& scrubber_;
  std::vector<ReadCommand> parked_;  // Invariant: empty while the role is Idle
  // By ReadCommand::read_committed. Invariant: no such parked read has a lower offset.
  std::array<Offset, 2> lowest_parked_ = {};
  // The armed watches, and dropped ones until the next sweep. Invariant: empty while the role is
  // Idle.
  std::vector<std::weak_ptr<ReadWatch>> watches_;
  std::array<Offset, 3> watched_ = {};  // Invariant: Bounds(), while there are watches
  size_t sweep_at_ = 0;                 // so many watches
};

}  // namespace catamaran::broker
