// The fetched records of one partition that Poll hasn't returned yet. It checks every batch
// (length, order, CRC, count) before it returns a record from it, and limits the size after
// decompression. It skips control batches, aborted transactions and records before the position.
// Owned by ConsumerCore.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "base/batch/batch.h"
#include "base/buffer.h"
#include "client/consumer.h"
#include "client/core/messages.h"

namespace catamaran::client::core {

// A batch that is being read. Keeps its bytes alive.
struct OpenBatch {
  Buffer owner;
  BatchRecords records;
};

// The memory to which the records of a Poll point.
struct PolledBatches {
  std::vector<std::shared_ptr<const OpenBatch>> batches;
  std::vector<std::shared_ptr<const std::string>> topics;
  std::deque<std::vector<RecordHeader>> headers;
  std::vector<ReadGap> gaps;
};

class PartitionReader {
 public:
  struct Options {
    size_t decompressed_bytes_max = 0;
    bool check_crc = true;
    IsolationLevel isolation_level = IsolationLevel::kReadCommitted;
    bool stops_at_gaps = false;  // only TakeGap passes them
  };
  PartitionReader(const Options& options, const TopicPartition& partition);

  // Drops all fetched records. The next record is the first at or after `position`. Here and below,
  // `epoch` is the leader epoch of the record before that position.
  void Reset(Offset position, LeaderEpoch epoch = kNoLeaderEpoch,
             std::optional<Offset> tombstones_from = std::nullopt);
  // Resumes at gap.resumes_at after the buffered records were read. The position stays before the
  // gap until Read() has returned it.
  void Skip(ReadGap gap, LeaderEpoch epoch = kNoLeaderEpoch);
  // Adds records that were fetched from the end of the previous result, or from the offset of the
  // last Reset or Skip.
  void Add(FetchResult fetched);

  // Appends up to `records_max` records, and the gaps before them. Stops before a gap that comes
  // after records, and at an error (see status()).
  void Read(size_t records_max, std::vector<ConsumedRecord>* records, PolledBatches* polled);
  // Passes the gap at which Read has stopped, if there is one.
  std::optional<ReadGap> TakeGap();

  // The offset of the next record that Read returns.
  Offset position() const { return position_; }
  LeaderEpoch position_epoch() const { return position_epoch_; }
  // FetchResult::tombstones_from of the answer that had the record at position().
  std::optional<Offset> tombstones_from() const { return tombstones_from_; }
  // The lowest offset at which records were lost, of the gaps that Read hasn't returned yet.
  // nullopt: none.
  std::optional<Offset> UntoldLoss() const;
  bool empty() const { return chunks_.empty() && batch_ == nullptr; }
  size_t buffered_bytes() const { return buffered_bytes_; }
  // OK, or why the next buffered record can't be read: kCorruptBatch, kRecordTooLarge,
  // kUnsupportedCompression. Metadata: "topic", "partition", "offset" and, if known, "next_offset",
  // at which reading can resume. Reset clears the error.
  const absl::Status& status() const { return status_; }

 private:
  struct Chunk {
    Buffer bytes;
    size_t at = 0;  // of the next batch
    Offset next_offset{0};
    std::optional<ReadGap> gap;              // then there are no bytes
    LeaderEpoch gap_epoch = kNoLeaderEpoch;  // of the record before gap->resumes_at
    std::optional<Offset> tombstones_from;
    std::vector<AbortedTransaction> aborted;  // by first offset
    size_t aborted_at = 0;                    // index of the next one to begin
    absl::flat_hash_set<int64_t> aborting;    // producers whose batches are skipped
  };

  // Opens the next batch with records to return. False: there is none, an error occurred, or there
  // is a gap and `gaps` is null.
  bool OpenNextBatch(std::vector<ReadGap>* gaps);
  // Returns the header of the chunk's next batch, after validating it, and moves past the batch.
  absl::StatusOr<BatchHeader> NextHeader(Chunk* chunk, std::string_view* bytes);
  bool IsDropped(Chunk* chunk, const BatchHeader& header, std::string_view bytes);
  void PassTo(Offset position, LeaderEpoch epoch);
  void EndChunks(std::vector<ReadGap>* gaps);
  // `next` is the offset after the unreadable batch. Absent: its header doesn't say.
  void Fail(const absl::Status& status, std::optional<Offset> next);

  const Options options_;
  const TopicPartition partition_;
  const std::shared_ptr<const std::string> topic_;

  Offset position_{0};
  LeaderEpoch position_epoch_ = kNoLeaderEpoch;
  std::optional<Offset> tombstones_from_;
  Offset batch_end_{0};  // position after the open batch
  std::deque<Chunk> chunks_;
  std::shared_ptr<const OpenBatch> batch_;
  std::optional<RecordIterator> iterator_;  // of batch_
  size_t buffered_bytes_ = 0;               // Invariant: the sum of chunks_' bytes
  absl::Status status_;
};

}  // namespace catamaran::client::core
