// What a partition's replica is asked and what it answers: plain values that know nothing of gRPC,
// threads or files.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/ids.h"
#include "base/times.h"
#include "broker/replica/core/copy_throttle.h"
#include "storage/log/partition_log.h"

namespace catamaran::broker {

class ProducerSuccessors;

// When a produce is answered (catamaran.v1.Acks).
enum class Acks : uint8_t { kNone, kLeader, kAll };

struct ReplicaConfig {
  storage::LogConfig log;
  bool sync = true;                 // durability=sync: acknowledged means fdatasync has returned
  int32_t min_insync_replicas = 1;  // at most the number of replicas
  // A follower that hasn't caught up for so long is in sync no more.
  Duration replica_lag_max = std::chrono::seconds(10);
  // For copies to replicas that are being added; null: as fast as it goes.
  std::shared_ptr<CopyThrottle> throttle;
  // Brokers have racks, so readers might wait at a follower for the high watermark (KIP-392).
  bool followers_serve_readers = true;
};

// The bounds of a partition as a reader sees them.
// Invariant: log_start <= last_stable <= high_watermark <= log_end (invariants.md P3).
struct PartitionView {
  Offset log_start{0};
  Offset last_stable{0};
  Offset high_watermark{0};
  Offset log_end{0};
  LeaderEpoch leader_epoch{0};
  // False: a new leader doesn't know yet how far the high watermark was before; it was further.
  bool end_known = true;
  // A compacted topic's leader: it has all tombstones from here on.
  std::optional<Offset> tombstones_from;
};

struct ProduceOutcome {
  // With acks kNone both offsets are -1.
  storage::Appended appended;
  LeaderEpoch leader_epoch{0};
  int32_t replicas_written = 0;
  int32_t replicas_synced = 0;
  Offset log_start{0};
};
using ProduceReply = absl::AnyInvocable<void(absl::StatusOr<ProduceOutcome>)>;

struct ProduceCommand {
  std::string batch;  // exactly one batch, validated for this topic
  Acks acks = Acks::kAll;
  bool raise_to_sync = false;  // wait for the sync on a topic whose durability is async
  MonotonicTime deadline = kNever;
  std::optional<LeaderEpoch> expected_epoch;
  // Asked when the batch is staged: its producer may give its id up while it waits. Null: ids
  // aren't given up.
  const ProducerSuccessors* successors = nullptr;
  ProduceReply reply;
};

// What the reads of one request may take together. Shared between shards.
class ReadBudget {
 public:
  explicit ReadBudget(int64_t bytes) : left_(bytes) {}
  // Reserves up to `wanted`; 0 when nothing is left.
  int64_t Take(int64_t wanted);
  bool has_room() const { return left_.load(std::memory_order_relaxed) > 0; }
  void GiveBack(int64_t bytes) { left_.fetch_add(bytes, std::memory_order_relaxed); }

 private:
  std::atomic<int64_t> left_;
};

struct ReadOutcome {
  PartitionView view;  // as far as known, with an error too
  // The requested offset is past this leader's high watermark. If another broker has become the
  // leader without this one noticing, that broker might have records there. So the caller must
  // confirm the leadership before it reports the error.
  bool past_end = false;
  storage::ReadResult data;
};
using ReadReply = absl::AnyInvocable<void(absl::Status, ReadOutcome)>;

struct ReadCommand {
  Offset offset{0};
  size_t bytes_max = 0;
  bool read_committed = true;
  std::optional<LeaderEpoch> expected_epoch;
  // Of the record before `offset`, as the reader has read it. Where there's another one here
  // (an unclean election), it gets kOffsetOutOfRange with `diverged_at`.
  LeaderEpoch last_read_epoch = kNoLeaderEpoch;
  // While there is nothing at `offset` the read waits until then and is answered with no bytes; a
  // deadline that has passed means "answer at once".
  MonotonicTime deadline;
  // A follower answers, too, while it's in sync and copies: the reader is near to it.
  bool from_follower = false;
  uint64_t token = 0;                  // names it to CancelReads; 0: can't be cancelled
  std::shared_ptr<ReadBudget> budget;  // may be absent
  ReadReply reply;
};

struct OffsetAnswer {
  PartitionView view;
  std::optional<storage::OffsetAndTimestamp> found;
  storage::EpochStart end_of_epoch = {};  // see PartitionLog::EndOfEpoch
};
using OffsetReply = absl::AnyInvocable<void(absl::StatusOr<OffsetAnswer>)>;

// The bounds, or the first record at or after a time.
struct OffsetCommand {
  std::optional<TimestampMs> at_or_after;  // absent: only the bounds
  bool read_committed = true;
  // The high watermark counts, otherwise the log start: a new leader that doesn't know yet which of
  // them all in sync hold refuses (kLeaderUnknown).
  bool wants_end = false;
  LeaderEpoch end_of = kNoLeaderEpoch;  // without a time: for OffsetAnswer::end_of_epoch
  std::optional<LeaderEpoch> expected_epoch;
  OffsetReply reply;
};

using DeleteRecordsReply = absl::AnyInvocable<void(absl::StatusOr<Offset>)>;

struct DeleteRecordsCommand {
  std::optional<Offset> before;  // absent: the high watermark
  MonotonicTime deadline = kNever;
  DeleteRecordsReply reply;  // the new log start
};

}  // namespace catamaran::broker
