// The requests to a partition's replica and its answers: plain values, independent of gRPC, threads
// and files.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/clock.h"
#include "base/ids.h"
#include "base/log_mark.h"
#include "base/times.h"
#include "broker/replica/core/copy_throttle.h"
#include "broker/replica/core/read_budget.h"
#include "storage/log/log_config.h"
#include "storage/log/log_values.h"

namespace catamaran {
class Ledger;
}  // namespace catamaran

namespace catamaran::broker {

class ProducerSuccessors;
class ReadWatch;

// When a produce is answered (catamaran.v1.Acks).
enum class Acks : uint8_t { kNone, kLeader, kAll };

// The topic's and the broker's settings for tiering.
struct TierConfig {
  bool is_wanted = false;
  bool ends = false;
  bool uploads = true;
  int64_t local_retention_ms = -1;
  int64_t local_retention_bytes = -1;
  int64_t object_bytes = 0;
  Duration upload_after{0};
};

// When a part of a large message has last arrived: by the broker that sends it, and by whether it
// does so as a follower. One for each shard.
using Arrivals = std::map<std::pair<BrokerId, bool>, MonotonicTime>;

struct ReplicaConfig {
  storage::LogConfig log;
  bool sync = true;        // durability=sync: acknowledged means fdatasync has returned
  bool was_async = false;  // at any time, so a crash might have taken records that were read
  // Bounds of what isn't synced on an async topic: flush.messages and flush.ms.
  int64_t flush_records = INT64_MAX;
  std::optional<Duration> flush_after;
  bool dates_copies = true;         // the cluster's feature level has CopiedBatches::dates
  int32_t min_insync_replicas = 1;  // at most the number of replicas
  // A follower that hasn't caught up for this long leaves the in-sync set.
  Duration replica_lag_max = std::chrono::seconds(10);
  // Limits copying to replicas that are being added; null: no limit.
  std::shared_ptr<CopyThrottle> throttle;
  std::shared_ptr<const Arrivals> arrivals;  // can be null
  // Brokers have racks, so readers might wait at a follower for the high watermark (KIP-392).
  bool followers_serve_readers = true;
  bool takes_writes = true;     // of clients; markers pass regardless
  bool is_write_table = false;  // only its own rounds write to it, and markers
  bool follows_mirror = false;  // the topic isn't promoted
  TierConfig tier;
  bool is_deleted = false;  // the topic is in the trash. Only the shard heeds it
  std::string name = {};    // the partition's, if its directory has another one
};

// The bounds of a partition as a reader sees them.
// Invariant: log_start <= last_stable <= high_watermark <= log_end (invariants.md P3).
struct PartitionView {
  Offset log_start{0};
  Offset last_stable{0};
  Offset high_watermark{0};
  Offset log_end{0};
  LeaderEpoch leader_epoch{0};
  // False: a new leader doesn't know the previous high watermark yet, which might be higher.
  bool end_known = true;
  // A compacted topic's leader: it has all tombstones from here on.
  std::optional<Offset> tombstones_from;
  // Its transaction begins at last_stable. kNoProducerId: last_stable is the high watermark.
  ProducerId unstable_producer = kNoProducerId;
};

struct ProduceOutcome {
  // With acks kNone both offsets are -1.
  storage::Appended appended;
  LeaderEpoch leader_epoch{0};
  int32_t replicas_written = 0;
  int32_t replicas_synced = 0;
  Offset log_start{0};
  bool offset_checked = false;  // it's where its request expected it
};
using ProduceReply = absl::AnyInvocable<void(absl::StatusOr<ProduceOutcome>)>;

struct ProduceCommand {
  std::string batch;  // exactly one batch, validated for this topic
  Acks acks = Acks::kAll;
  bool raise_to_sync = false;  // wait for the sync on a topic whose durability is async
  // With Acks::kAll, it can wait until the log's earlier batches are committed, and share its
  // write.
  bool can_wait = false;
  MonotonicTime deadline = kNever;
  std::optional<LeaderEpoch> expected_epoch;
  // Checked when the batch is staged, since its producer might replace its id while the batch
  // waits. Null: ids are never replaced.
  const ProducerSuccessors* successors = nullptr;
  uint64_t owner = 0;  // of the exchanges that apply
  // A producer that is new to the partition counts for `budget_owner` in `producers`, unless that
  // is empty.
  Ledger* producers = nullptr;
  std::string budget_owner;
  // For a transactional batch or a marker. A marker passes all limits, and one that is outdated
  // succeeds as a duplicate.
  storage::TransactionTerms transaction;
  // Set by a mirror: `batch` has whole batches with these offsets and this leader's epoch.
  // kOffsetOutOfRange unless they begin at the log's end.
  std::optional<storage::Appended> mirrored = {};
  std::optional<Offset> expected_offset = {};  // as in StageRequest
  bool is_table_round = false;
  ProduceReply reply;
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
  // The leader epoch of the record before `offset`, as the reader saw it. If this log has another
  // record there (an unclean election), the read gets kOffsetOutOfRange with `diverged_at`.
  LeaderEpoch last_read_epoch = kNoLeaderEpoch;
  // While there is nothing at `offset` the read waits until then and is answered with no bytes; a
  // deadline that has passed means "answer at once".
  MonotonicTime deadline;
  // Lets a follower near the reader answer, while that follower is in sync and copying.
  bool from_follower = false;
  // Spares a download: the bucket's answer is one empty record with about the right timestamp.
  bool wants_only_time = false;
  bool reads_deleted = false;          // it's for uploads, which continue in the trash
  bool is_urgent = false;              // calls wait for it, so it doesn't count as an old read
  uint64_t token = 0;                  // names it to CancelReads; 0: can't be cancelled
  std::shared_ptr<ReadBudget> budget;  // may be absent
  std::shared_ptr<ReadWatch> watch;    // can be null
  ReadReply reply;
};

struct OffsetAnswer {
  PartitionView view;
  std::optional<storage::OffsetAndTimestamp> found;
  storage::EpochStart end_of_epoch = {};                     // see PartitionLog::EndOfEpoch
  std::vector<storage::ProducerDescription> producers = {};  // by id
  Offset local_start{0};
  std::optional<LogMark> uploaded = {};          // the end of the records in the bucket
  std::vector<storage::EpochStart> epochs = {};  // with the producers
};
using OffsetReply = absl::AnyInvocable<void(absl::StatusOr<OffsetAnswer>)>;

// The bounds, or the first record at or after a time.
struct OffsetCommand {
  std::optional<TimestampMs> at_or_after;  // absent: only the bounds
  bool read_committed = true;
  // True, or with a time: the caller needs the high watermark. Otherwise the log start offset. A
  // new leader rejects the request (kLeaderUnknown) until it knows that offset for all in-sync
  // replicas.
  bool wants_end = false;
  LeaderEpoch end_of = kNoLeaderEpoch;  // without a time: for OffsetAnswer::end_of_epoch
  bool wants_producers = false;         // without a time; without `wants_end`, also on a follower
  std::optional<LeaderEpoch> expected_epoch;
  OffsetReply reply;
};

// A transaction that is open in a partition that this broker leads.
struct LedTransaction {
  TopicPartitionId partition;
  LeaderEpoch leader_epoch{0};
  storage::OpenTransaction open;
};

using DeleteRecordsReply = absl::AnyInvocable<void(absl::StatusOr<Offset>)>;

struct DeleteRecordsCommand {
  std::optional<Offset> before;  // absent: the high watermark
  MonotonicTime deadline = kNever;
  DeleteRecordsReply reply;  // the new log start
  std::string cause = {};    // for the broker's log, such as "User:ada asked for it"
};

}  // namespace catamaran::broker
