// Consumer reads assigned partitions from their leaders. It fetches records ahead, with a memory
// limit.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/ids.h"
#include "client/client_options.h"

namespace catamaran::client {

// Where to start if there is no position, or if it no longer exists.
enum class OffsetReset : uint8_t { kEarliest, kLatest, kError };

// A position at which to start reading.
struct StartPosition {
  enum class Kind : uint8_t { kEarliest, kLatest, kOffset, kTimestamp };
  Kind kind = Kind::kEarliest;
  Offset offset{0};          // kOffset
  TimestampMs timestamp{0};  // kTimestamp: the first record at or after it, otherwise the latest
  // kOffset: the leader epoch of the record before it, if known. If a leader of an earlier epoch
  // lacks that record, the leader is outdated, and the consumer ignores this. If a leader of a
  // later epoch has a different record there, Poll returns a ReadGap.
  LeaderEpoch epoch = kNoLeaderEpoch;
  // kOffset: the value of PartitionProgress::tombstones_from when the consumer was at this
  // position. Poll then reports if compaction has removed tombstones that the consumer hasn't read.
  std::optional<Offset> tombstones_from = std::nullopt;

  static StartPosition Earliest() { return {}; }
  static StartPosition Latest() { return {.kind = Kind::kLatest}; }
  static StartPosition At(Offset offset, LeaderEpoch epoch = kNoLeaderEpoch) {
    return {.kind = Kind::kOffset, .offset = offset, .epoch = epoch};
  }
  static StartPosition AtTime(TimestampMs timestamp) {
    return {.kind = Kind::kTimestamp, .timestamp = timestamp};
  }
};

// A record that was read. All views point into its PolledRecords.
struct ConsumedRecord {
  std::string_view topic;
  PartitionIndex partition;
  LeaderEpoch leader_epoch;
  Offset offset;
  TimestampMs timestamp = kNoTimestamp;
  std::optional<std::string_view> key;    // absent means null
  std::optional<std::string_view> value;  // absent means null: a tombstone
  std::span<const RecordHeader> headers;
};

// Records that a consumer can no longer read, and where it resumes.
struct ReadGap {
  enum class Cause : uint8_t {
    // Records were deleted (retention, delete-records) before this consumer read them.
    kDeleted,
    // Records that this consumer had read were lost, and other records can have their offsets. An
    // unclean leader election, or a power loss with durability=async, truncated the log.
    kLost,
    // Compaction removed tombstones that this consumer hadn't read. Keys whose value it has read
    // might be deleted. No other record is missing.
    kTombstones,
  };
  TopicPartition partition;
  Cause cause = Cause::kDeleted;
  Offset position{0};    // of the next record that would have been returned
  Offset resumes_at{0};  // kDeleted: past `position`; kLost: before it; kTombstones: equal to it
  // Maximum number of affected records. The real number can be lower, because compaction leaves
  // offsets without a record.
  int64_t records = 0;

  bool operator==(const ReadGap&) const = default;
};

// Called from Poll, on its thread and without a lock, before Poll returns the records behind the
// gap. Without a handler, Poll fails once for each gap, with kOffsetOutOfRange and the gap's fields
// in the metadata ("cause", "position", "resumes_at", "records"). The next Poll continues behind
// it.
using GapHandler = std::function<void(const ReadGap&)>;

namespace core {
struct PolledBatches;  // owns the bytes
}  // namespace core

// The records of one Poll, sorted by offset within each partition. It owns the memory to which the
// views point, and doesn't depend on the Consumer. Movable.
class PolledRecords {
 public:
  PolledRecords();
  PolledRecords(PolledRecords&&) noexcept;
  PolledRecords& operator=(PolledRecords&&) noexcept;
  ~PolledRecords();

  const std::vector<ConsumedRecord>& records() const { return records_; }
  std::vector<ConsumedRecord>::const_iterator begin() const { return records_.begin(); }
  std::vector<ConsumedRecord>::const_iterator end() const { return records_.end(); }
  size_t size() const { return records_.size(); }
  bool empty() const { return records_.empty(); }
  const ConsumedRecord& operator[](size_t i) const { return records_[i]; }

  // The gaps that this Poll has passed to on_gap. Each is before the records of its partition in
  // the same result. Poll doesn't return early for a gap alone. So a result can have gaps and no
  // records after a timeout.
  const std::vector<ReadGap>& gaps() const;

 private:
  friend class Consumer;
  friend class GroupConsumer;
  std::vector<ConsumedRecord> records_;
  std::unique_ptr<core::PolledBatches> batches_;
};

struct ConsumerOptions {
  IsolationLevel isolation_level = IsolationLevel::kReadCommitted;
  // What to do if a position is no longer in the log (OFFSET_OUT_OF_RANGE): resume at the first
  // record that exists (kEarliest) or at new records (kLatest) and report a ReadGap, or return the
  // error and wait for Seek (kError). If records that had been read were lost, the first two resume
  // at the first offset at which the log differs from what was read.
  OffsetReset auto_reset = OffsetReset::kError;
  // How long a request waits on the broker for new records. 1 ms to 60 s.
  Duration fetch_wait_max = std::chrono::milliseconds(500);
  // The broker answers as soon as this many bytes are available. 0 to 64 MiB.
  int32_t fetch_bytes_min = 1;
  // Maximum bytes of one partition, and of all partitions, in one answer. An answer always has at
  // least one batch. 1 KiB to 64 MiB.
  int64_t fetch_bytes_per_partition_max = 1 << 20;
  int64_t fetch_bytes_max = 8 << 20;
  // Maximum bytes that are fetched ahead of Poll. A single answer can exceed this by
  // fetch_bytes_max. 64 KiB to 1 GiB.
  size_t prefetch_bytes_max = 16u << 20;
  // Maximum size of a batch after decompression (otherwise kRecordTooLarge). 1 KiB to 1 GiB.
  size_t decompressed_bytes_max = 128u << 20;
  // Whether to verify the CRC-32C of every batch.
  bool check_crc = true;
  // The rack of this consumer, as in the brokers' `node.rack`. Partitions are read from an in-sync
  // replica in the same rack, if there is one. Empty: from their leaders.
  std::string rack;
  GapHandler on_gap = nullptr;
};

// The progress of a partition that is being read.
struct PartitionProgress {
  TopicPartition partition;
  std::optional<Offset> position;  // of the next record that Poll returns; absent until looked up
  Offset log_start_offset{-1};     // -1 until the first answer
  Offset high_watermark{-1};       // -1 until the first answer
  Offset last_stable_offset{-1};   // -1 until the first answer
  bool paused = false;
  // Whether all records were returned, up to the last known end offset for the isolation level.
  bool at_end = false;
  // Leader epoch of the record before `position`, for StartPosition::At.
  LeaderEpoch position_epoch = kNoLeaderEpoch;
  // On a compacted topic: compaction hasn't removed tombstones from this offset on. Absent: not
  // known.
  std::optional<Offset> tombstones_from = std::nullopt;
};

inline constexpr int32_t kPollRecordsDefault = 10'000;
inline constexpr int32_t kPollRecordsMax = 1'000'000;

// Thread-safe, but all threads share one position, so normally only one thread polls. Owns one
// executor thread and one network thread.
class Consumer {
 public:
  // Connects in the background. Errors: kInvalidArgument.
  static absl::StatusOr<std::unique_ptr<Consumer>> Create(const ClientOptions& client_options,
                                                          const ConsumerOptions& options);
  ~Consumer();
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  struct Assignment {
    TopicPartition partition;
    StartPosition start;
  };
  // Replaces the assigned partitions. A partition that was already assigned starts over.
  absl::Status Assign(std::vector<Assignment> assignments);
  // Adds or removes an assigned partition. Adding an assigned partition again is kInvalidArgument.
  // Removing one that isn't assigned does nothing.
  absl::Status AddAssignment(Assignment assignment);
  absl::Status RemoveAssignment(const TopicPartition& partition);
  // Until the next Assign, also reads partitions that are added to the topic, each from its first
  // record. `known_partitions` is the current number of partitions, for example from
  // Admin::DescribeTopic. All partitions from this number on count as added, so none is missed in
  // between. ProgressOfAll() shows them as soon as they are read. After the topic is deleted, no
  // more partitions are added, even if it is recreated. kInvalidArgument: a negative number.
  absl::Status FollowNewPartitions(const std::string& topic, int32_t known_partitions);

  // Continues at another position, and drops the records that were already fetched. Also use it to
  // continue after Poll returned an error of this partition. kInvalidArgument: the partition isn't
  // assigned.
  absl::Status Seek(const TopicPartition& partition, StartPosition position);

  // Returns up to `max_records` records (1 to kPollRecordsMax). Waits up to `timeout` for the first
  // one. The result is empty if there were none in time, or if Wakeup() was called. An error is
  // about one partition ("topic" and "partition" in the error's metadata). It is returned after all
  // earlier records, and the partition then stops until Seek: kOffsetOutOfRange (auto_reset
  // kError), kUnknownTopic, kUnknownPartition, kTopicIdMismatch (the topic was deleted and
  // recreated), kCorruptBatch, kRecordTooLarge. Only after the error for a gap (see GapHandler), it
  // continues by itself. Failures of brokers aren't returned. Poll waits
  // until they are over.
  absl::StatusOr<PolledRecords> Poll(Duration timeout, int32_t max_records = kPollRecordsDefault);
  // Makes the current Poll, or else the next one, return immediately. Can be called from any
  // thread.
  void Wakeup();

  // A paused partition keeps its position and fetched records, but Poll returns none of them.
  absl::Status Pause(const TopicPartition& partition);
  absl::Status Resume(const TopicPartition& partition);

  // Returns the progress without a request to a broker. kInvalidArgument: the partition isn't
  // assigned.
  absl::StatusOr<PartitionProgress> Progress(const TopicPartition& partition) const;
  std::vector<PartitionProgress> ProgressOfAll() const;

  // The problem that the consumer is currently waiting for, such as an unreachable broker or a
  // missing leader, as text for a person. OK if there is none.
  absl::Status trouble() const;

 private:
  class Impl;
  explicit Consumer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace catamaran::client
