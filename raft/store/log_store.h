// Raft's persistent state: the log, the hard state and the snapshot, behind one small blocking
// interface. Implementations: RocksDB (rocks_log_store.h), and for simulations memory with seeded
// faults (tests/raft/store/sim_store.h). Both pass the same contract test.
//
// Threads: calls block on the disk, so make them in jobs of an IoPool, never on a shard. One call
// at a time, so submit the next job only after the last one has ended. The result of opened() never
// changes.
//
// Durability: each call that changes something is one atomic, synced write. If it returned OK, the
// change is durable. After a crash during the call, the change is there completely or not at all.
//
// Errors, by Reason:
//   kStorageFull     rejected: nothing was changed. Reads still work. The same call can be repeated
//                    when there is space; the store then resumes automatically.
//   kStorageFailed   unknown: the change might have happened. The store is latched: it rejects all
//                    later changes with the same error, and only opening it again shows what is on
//                    disk (S4 in docs/invariants.md). Data that was durable before can be read.
//   kCorruptLog      the stored data contradicts itself or its checksums. The store changes nothing
//                    and invents nothing. This replica's vote can't be trusted any more, so replace
//                    the replica by a new one with an empty directory.
// A call that the store's state forbids (an entry that leaves a gap, a term that falls) is a bug
// and hits a CHECK.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "raft/core/types.h"
#include "raft/store/log_shape.h"

namespace catamaran::raft {

inline constexpr uint32_t kStoreFormatVersion = 1;
// For one Write: its keys, values and their copy in the write-ahead log are in memory together.
inline constexpr size_t kLogWriteBytesMax = size_t{64} << 20;
inline constexpr size_t kSnapshotChunkBytesMax = size_t{1} << 20;
static_assert(kEntryPayloadBytesMax < kLogWriteBytesMax);

// The owner of a store. Written at creation; opening it with another identity fails
// (kDirectoryMismatch).
struct StoreIdentity {
  ClusterId cluster;  // nil: in no cluster yet
  ReplicaId replica;
  bool operator==(const StoreIdentity&) const = default;
};

// What Open found, after recovery.
struct OpenedStore {
  StoreIdentity identity;
  // The number of this start, higher than all before; the first is 1. Durable before Open returned.
  // A node raises it with RaiseStartCounter, so that the starts of a copy have other numbers.
  uint64_t start_counter = 0;
  bool created = false;  // by this Open
  HardState hard_state;
  std::optional<SnapshotMeta> snapshot;
  // A snapshot that was begun but not finished, and how many of its bytes are durable.
  std::optional<SnapshotMeta> unfinished_snapshot;
  uint64_t unfinished_bytes = 0;
  uint32_t unfinished_crc32c = 0;  // of these bytes; the whole's check continues with it
  LogShape log;
  // The log's kMembership entries, ascending. The last one is in force, or the snapshot's if there
  // is none.
  std::vector<Entry> memberships;
  // The highest start counter known of each peer.
  std::map<ReplicaId, uint64_t> peer_start_counters;
};

// One batch of the core's output. Its fields are applied in their order. An empty batch is allowed
// and writes nothing.
struct LogWrite {
  // The term must not fall, and the vote must not change within a term.
  std::optional<HardState> hard_state;
  // Removes this entry and all after it. Must be above the log's base.
  std::optional<LogIndex> truncate_from;
  // Contiguous, following the remaining entries. Terms must not fall. At most kLogWriteBytesMax in
  // all.
  std::vector<Entry> entries;
};

// Counts since Open.
struct LogStoreStats {
  uint64_t writes = 0;   // synced writes of every kind
  uint64_t entries = 0;  // written
  uint64_t refused_full = 0;
  uint64_t resumes = 0;  // after the disk was full
};

class LogStore {
 public:
  virtual ~LogStore() = default;

  virtual const OpenedStore& opened() const = 0;
  virtual LogStoreStats stats() const = 0;

  // Sets the cluster, once, if it was nil. The same cluster again is OK, another one is
  // kDirectoryMismatch.
  virtual absl::Status AdoptCluster(ClusterId cluster) = 0;

  // Gives this start a higher number than Open did. Call it before any peer gets the number.
  virtual absl::Status RaiseStartCounter(uint64_t counter) = 0;

  // Records that `peer` reported its start `counter`. kDirectoryMismatch if a later start is known:
  // then the peer is a restored copy or a clone, and must get a new directory id. At most kPeersMax
  // peers (kLimitExceeded).
  virtual absl::Status ObservePeer(const ReplicaId& peer, uint64_t counter) = 0;
  // For a replica that was removed: its id never comes back (R16 in docs/invariants.md).
  virtual absl::Status ForgetPeer(const ReplicaId& peer) = 0;

  virtual absl::Status Write(const LogWrite& write) = 0;

  // Returns the entries from `first` to `end` (exclusive): as many as fit into `bytes_max` of
  // payload, but at least one. Empty if first == end. kOffsetOutOfRange if an entry was compacted
  // or doesn't exist.
  virtual absl::StatusOr<std::vector<Entry>> ReadEntries(LogIndex first, LogIndex end,
                                                         size_t bytes_max) = 0;

  // --- Snapshots: one is current, at most one is unfinished -------------------------------------
  // Begins a snapshot in addition to the current one, or resumes it. Returns how many of its bytes
  // are already durable. Another unfinished snapshot is dropped. kVersionMismatch unless it ends
  // after the current one.
  virtual absl::StatusOr<uint64_t> BeginSnapshot(const SnapshotMeta& meta) = 0;
  // Appends the bytes that follow the durable ones: at most kSnapshotChunkBytesMax, and not past
  // meta.bytes. kVersionMismatch if the unfinished snapshot doesn't end at `last`,
  // kOffsetOutOfRange if `position` isn't the end of its durable bytes.
  virtual absl::Status AppendSnapshot(LogPosition last, uint64_t position,
                                      std::string_view bytes) = 0;
  // Makes the unfinished snapshot the current one, in one step with the log: a log that has an
  // entry at exactly `last` (index and term) is kept. Any other log is emptied and continues after
  // `last` (figure 13, R19 in docs/invariants.md). Returns the resulting log. kCorruptBatch if
  // bytes are missing or their CRC isn't meta.crc32c: the unfinished snapshot is then dropped.
  virtual absl::StatusOr<LogShape> FinishSnapshot(LogPosition last) = 0;
  // Returns up to `bytes_max` bytes of the current snapshot from `position` on. It can return
  // fewer, but at least one before the end. kVersionMismatch if the current snapshot doesn't end at
  // `last`: it was replaced, so start over. An unfinished one with all its bytes can be read, too.
  virtual absl::StatusOr<Buffer> ReadSnapshot(LogPosition last, uint64_t position,
                                              size_t bytes_max) = 0;

  // Removes entries up to and including `index`, which the current snapshot must cover. Does
  // nothing below the base.
  virtual absl::Status CompactLog(LogIndex index) = 0;
};

inline constexpr size_t kPeersMax = 65'536;

}  // namespace catamaran::raft
