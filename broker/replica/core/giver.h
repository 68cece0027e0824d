// Answers another replica's request for batches (repair.h), in any role, and also from a log that
// has holes or was given up: every read verifies its batches.
//
// Invariant: it gives only batches that must be the same in the sender's log. It says that it lacks
// them (kMissing) only if it shows no sign of loss. No answer means that it might help later. A
// batch that the leader can't tell from the right one is aside before the leader goes on without
// it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class Scrubber;

class Giver {
 public:
  Giver(ReplicaState& replica, const Role& role, Scrubber& scrubber)
      : replica_(replica), role_(role), scrubber_(scrubber) {}

  void OnBatchRequest(BrokerId from, bool is_follower, const BatchRequest& request);
  void OnKeepAsideFailed() { copy_.reset(); }

 private:
  struct Asker {
    BrokerId broker;
    bool is_follower = false;
    BatchRequest request;
  };

  using Copy = std::pair<Offset, LogMark>;  // of a log's records: from there to its end

  // True if the records from `from` on are aside. Otherwise it begins to copy them, if it can.
  bool KeepAside(Offset from);
  void Read(const Asker& asker, Offset to);
  void OnRead(const Asker& asker, absl::StatusOr<storage::ReadResult> read);
  // Whether a large batch for this request is still being sent. The request is repeated meanwhile.
  bool IsOnItsWay(const Asker& asker) const;
  void Answer(const Asker& asker, BatchAnswer answer);

  ReplicaState& replica_;
  const Role& role_;
  Scrubber& scrubber_;
  // By the replica that has asked: the offset of the last large batch, and its memory.
  std::map<BrokerId, std::pair<Offset, std::weak_ptr<const void>>> large_answers_;
  std::optional<Copy> copy_;  // the last one that it has begun to set aside
};

// `mark` is a place in another replica's log. Returns up to where both logs must have the same
// batches: one leader writes each epoch, so logs that share a batch share all before it.
Offset EndOfShared(const storage::PartitionLog& log, const LogMark& mark);

}  // namespace catamaran::broker
