// The state of a partition log in memory, and the checkpoint that stores it on disk.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/compaction/clean_history.h"
#include "storage/log/epoch_history.h"
#include "storage/log/history_file.h"
#include "storage/log/partition_log.h"
#include "storage/log/producer_state.h"
#include "storage/log/transaction_state.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

inline constexpr size_t kSmallFileBytesMax = 4096;  // topic-id, log-start

// What a log knows of its history file.
struct HistoryState {
  LeaderEpoch latest_epoch = kNoLeaderEpoch;  // as in LogHistory
  bool is_current = false;                    // it has the log's epochs, and no later one
  HistoryEnd end;
  // After an append: the file, which is synced together with the batch at that offset.
  std::shared_ptr<PooledFile> file;
  Offset unsynced_from{-1};
};

// Owned by the shard (by the loading job before that).
// Invariants: log_start <= synced_end <= end; recovery_end <= synced_end; segments are contiguous
// and only the last may be empty; epochs are those of the batches in [log_start, end).
struct LogState {
  // Call it when the log start or the clean end has risen.
  void DropOldTransactions() {
    transactions.DropBefore(log_start, cleaned.clean_end(), &producers);
    const auto is_deleted = [this](const DamagedRange& each) { return each.to <= log_start; };
    std::erase_if(undecided, is_deleted);
    std::erase_if(unseen, is_deleted);
  }

  void RaiseHighWatermark(Offset to) {
    high_watermark = std::max(high_watermark, std::min(to, end));
    transactions.SetHighWatermark(high_watermark);
  }

  void Suspect(Offset from, Offset to) {
    const DamagedRange before = suspect.value_or(DamagedRange{from, to});
    suspect = {std::min(before.from, from), std::max(before.to, to)};
  }

  // For missing batches: the producers' writes in them are unknown, so any sequence can follow.
  void ForgetProducers() {
    producers.clear();
    transactions = TransactionState();
    lacks_producers = true;
  }
  // For segments that have only deleted records, and missing batches behind them.
  void StartOverAt(Offset offset) {
    ForgetProducers();
    segments.clear();
    end = offset;
  }

  LogKey key;
  HistoryState history;
  bool directory_ready = false;  // the directory and its topic-id file exist, names synced
  bool clean_on_disk = false;    // "checkpoint.clean" exists; remove it before a write
  bool lacks_producers = false;  // see LogProducers::lacks_producers()
  Offset log_start{0};
  Offset recovery_end{0};  // recovery point: an invalid batch below it is damage, never a torn tail
  Offset synced_end{0};
  Offset end{0};
  Offset high_watermark{0};  // the last one that was reported to the log. Invariant: <= end
  std::vector<Segment> segments;
  EpochHistory epochs;
  ProducerMap producers;
  TransactionState transactions;  // Invariant: its open ones are those of `producers`
  CleanHistory cleaned;
  Offset tombstones_wait_from{0};  // no tombstone below it waits for its time; not stored
  // What is known of damage: see PartitionLog.
  bool is_cut = false;
  LogMark once_committed;
  std::vector<LogHole> holes;  // ascending
  std::optional<DamagedRange> suspect;
  // The outcome of their transactions is unknown: a hole begins at their end, or they were in one.
  std::vector<DamagedRange> undecided;
  std::vector<DamagedRange> unseen;  // accepted holes: their batches never counted for this state
  int64_t recovered_bytes = 0;
  int64_t truncated_bytes = 0;
  bool has_set_aside = false;
  int32_t torn_end = 0;
  int32_t batchless_torn_end = 0;  // the last one since the log was opened without an intact batch
  bool has_torn_ends = false;      // the directory might have some
  uint32_t recovery_rules = 0;
};

// A segment's row in the checkpoint.
struct CheckpointSegment {
  SegmentName name() const { return {base, generation}; }
  Segment ToSegment(FileSystem& fs, const std::string& directory) const;  // without its indexes

  Offset base{0};
  int32_t generation = 0;
  Offset end{0};
  uint64_t bytes = 0;
  uint64_t batches = 0;
  TimestampMs max_timestamp = kNoTimestamp;
  TimestampMs created{0};
  TimestampMs appended{0};
  size_t aborted_count = 0;
};

// The state of the log at `end`. Everything below it is durable, and recovery begins there.
struct LogCheckpoint {
  Offset end{0};
  Offset high_watermark{0};
  std::vector<CheckpointSegment> segments;  // the last one up to `end`
  SparseIndex last_index;                   // of the last segment
  AbortedIndex last_aborted;                // of the last segment
  EpochHistory epochs;
  ProducerMap producers;
  TransactionState transactions;
  CleanHistory cleaned;
  // The key lacks the partition, which the seal of the file covers.
  LogKey key;
  std::vector<DamagedRange> undecided;
  std::vector<DamagedRange> unseen;
};

// Returns the complete file, framed and sealed.
std::string EncodeLogCheckpoint(const LogState& state);
// Of an unsealed frame (UnsealFrame()), or of a checkpoint from before seals, which can lack its
// last parts. kCorruptLog if it isn't a valid checkpoint.
absl::StatusOr<LogCheckpoint> DecodeLogCheckpoint(std::string_view file);

// Bodies of the small files, framed.
std::string EncodeTopicId(const TopicPartitionId& partition);
absl::StatusOr<TopicPartitionId> DecodeTopicId(std::string_view file);
std::string EncodeLogStart(Offset log_start);
absl::StatusOr<Offset> DecodeLogStart(std::string_view file);
// Blocking. Durable when it returns.
absl::Status WriteLogStart(FileSystem& fs, const LogIdentity& identity, const LogKey& key,
                           Offset log_start);

// Adds a batch to the state: updates the segment's bounds, its index and the epochs. Appends and
// recovery both use it, so that they result in the same state.
void ApplyBatch(const BatchHeader& header, TimestampMs now, int64_t index_interval,
                Segment* segment, EpochHistory* epochs);

}  // namespace catamaran::storage
