// The core's decisions, which its driver must execute. The driver takes an Output after each batch
// of inputs:
//
// clang-format off
//   messages         Can be sent immediately, in this order per receiver. What they confirm is
//                    already durable: the core keeps other messages back until PersistDone.
//   persist          Write it to the log store in one atomic write with a sync, then call
//                    PersistDone(handle). The core returns the next one only after that.
//   snapshot_write   Write it to the file of the snapshot that is being received, then call
//                    SnapshotWritten(id).
//   restore          Replace the state machine with this snapshot, before anything in `apply`.
//   apply            Apply it to the state machine, in order, then call Applied(index). All of it
//                    is committed and durable on this replica. Keep the order of `restore` and
//                    `apply` across several Outputs.
//   forgetful        If messages of a peer keep their order over all its connections: call
//                    Disregard(), and reject the peer from then on. Otherwise, ignore it: it might
//                    be an old message.
//   others           Answers. Deliver them immediately, in any order.
// clang-format on
//
// `persist` and `messages` don't wait for each other, so that the disk and the network work at the
// same time.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/buffer.h"
#include "raft/core/message.h"
#include "raft/core/types.h"

namespace catamaran::raft {

// One write of the log store, atomic and synced. In this order:
struct PersistBatch {
  uint64_t handle = 0;
  std::optional<HardState> hard_state;
  // Becomes the store's current snapshot. Its data is already durable.
  std::optional<SnapshotMeta> snapshot;
  // Remove the entries from this index on.
  std::optional<LogIndex> truncate_from;
  // Remove the entries up to and including this index.
  std::optional<LogIndex> compact_through;
  // Append these. They follow the remaining log without a gap, or the snapshot if the log is empty.
  // If a store can't write everything atomically, it can keep a prefix of the entries, but must
  // keep all or none of the fields above.
  std::vector<Entry> entries;

  bool empty() const {
    return !hard_state && !snapshot && !truncate_from && !compact_through && entries.empty();
  }
};

// Bytes [offset, offset + data.size()) of the snapshot `meta` that is being received. At offset 0,
// begin a new file; an older unfinished one can be removed. With `last`, sync the file and compare
// its size and checksum with `meta` before you call SnapshotWritten.
struct SnapshotWrite {
  uint64_t id = 0;
  SnapshotMeta meta;
  uint64_t offset = 0;
  Buffer data;
  bool last = false;
};

// Chosen by the caller of Propose or ReadIndex. Unique during this core's lifetime.
using RequestId = uint64_t;

enum class ProposalOutcome : uint8_t {
  kCommitted,  // its entry is in `apply` of this or an earlier Output
  kRejected,   // it will never be committed, and can be proposed again
  kUnknown,    // it might be committed, now or later
};
enum class RejectReason : uint8_t {
  kNone,
  kNotLeader,
  kOverloaded,
  kTransferring,      // leadership is being transferred
  kTooLarge,          // kEntryPayloadBytesMax
  kChangeInProgress,  // an earlier change of the membership isn't committed or still joint
  kNoCommitInTerm,    // the leader hasn't committed an entry in its term yet; retry soon
  kInvalidChange,     // names an unknown member, leaves no voter, or exceeds a limit
  kNotCaughtUp,       // a learner to be promoted lags (R15)
  kUnreachable,       // no quorum of the new voters answers and stores entries
  kLeadershipLost,    // known only later: another entry was committed at its index
};
struct ProposalResult {
  RequestId id = 0;
  ProposalOutcome outcome = ProposalOutcome::kRejected;
  RejectReason reason = RejectReason::kNone;
  LogPosition position;  // its position in the log; zero if it was never appended
};

// If granted, the state machine can serve the read when `index` is applied. Not granted: no leader
// is known, the leadership was lost, or there are too many reads.
struct ReadResult {
  RequestId id = 0;
  bool granted = false;
  LogIndex index;
};

struct Output {
  std::vector<Message> messages;
  std::optional<PersistBatch> persist;
  std::optional<SnapshotWrite> snapshot_write;
  std::optional<SnapshotMeta> restore;
  std::vector<Entry> apply;
  std::vector<ProposalResult> proposals;
  std::vector<ReadResult> reads;
  // The log has grown past its limits: take a snapshot of the applied state
  // (Raft::DescribeSnapshot, Raft::SnapshotTaken). Repeated until that is done.
  bool snapshot_wanted = false;
  // Followers that lack entries which they had confirmed to this leader: their disk lost them, or
  // they run on an older copy of it.
  std::vector<ReplicaId> forgetful;
  // This replica was removed from the group: in a committed configuration it's no member.
  bool removed = false;

  bool empty() const {
    return messages.empty() && !persist && !snapshot_write && !restore && apply.empty() &&
           proposals.empty() && reads.empty() && forgetful.empty();
  }
};

}  // namespace catamaran::raft
