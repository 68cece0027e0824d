// The plain values of a partition's log that reach the services and fronts. They stand apart from
// partition_log.h and log_jobs.h, so that a change of the log doesn't compile those again.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"

namespace catamaran::storage {

inline constexpr int kProducerBatchesRemembered = 5;  // Kafka's in-flight limit (X1)

// The offsets of an accepted batch.
struct Appended {
  Offset base_offset{0};
  Offset last_offset{0};
  TimestampMs append_time = kNoTimestamp;  // set on log-append-time topics only
  bool duplicate = false;                  // a retry: these are the offsets of its first append
};

// What a transactional batch or a marker (base/batch/marker.h) needs in order to be staged.
struct TransactionTerms {
  // Of a batch: the transaction that its coordinator has permitted. Unless it's higher than that of
  // the producer's last marker, the batch is rejected (kTransactionPending).
  TransactionNumber number{0};
  // Of a batch: the first one of its epoch must have sequence 0, also from an unknown producer.
  bool starts_at_zero = false;
  // Of an abort marker without a number: it's written only if the producer's open transaction
  // begins at this offset.
  std::optional<Offset> orphan_at = std::nullopt;
};

// A transaction without a marker.
struct OpenTransaction {
  ProducerPair producer;
  Offset first_offset{0};
  bool operator==(const OpenTransaction&) const = default;
};

struct ProducerDescription {
  ProducerPair producer;
  Sequence last_sequence = kNoSequence;
  TimestampMs last_seen{0};         // kNoTimestamp: the clock wasn't confirmed then
  std::optional<Offset> open_from;  // the first offset of its open transaction
};

struct EpochStart {
  LeaderEpoch epoch;
  Offset start_offset;
  bool operator==(const EpochStart&) const = default;
};

struct OffsetAndTimestamp {
  Offset offset{0};
  TimestampMs timestamp = kNoTimestamp;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

// The producer's transactional batches from `first_offset` up to the marker are aborted.
struct AbortedTransaction {
  ProducerId producer = kNoProducerId;
  Offset first_offset{0};
  Offset marker{0};
  bool operator==(const AbortedTransaction&) const = default;
};

// Whole batches, in order. The first one can begin below the requested offset, since the batch that
// contains it is returned whole.
struct ReadResult {
  std::vector<Buffer> batches_runs;  // each run is a concatenation of whole batches
  size_t bytes = 0;
  bool from_disk = false;
  Offset next_offset{0};  // where the next read continues
  // Of a read of committed records: all that overlap the batches, by first offset.
  std::vector<AbortedTransaction> aborted = {};
  int64_t large_bytes = 0;  // see ReadJob::StopAtLargeBatch()
};

// Offsets from which a read fails.
struct DamagedRange {
  Offset from{0};
  Offset to{0};  // a read from here succeeds, or begins in the next segment
  bool operator==(const DamagedRange&) const = default;
};

}  // namespace catamaran::storage
