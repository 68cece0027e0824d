// The state of a partition's idempotent producers, with which retries neither duplicate nor reorder
// records. The rules are those of Kafka (X1 to X4 and X12 in docs/invariants.md). Those for
// transactions are in storage/README.md.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/batch/marker.h"
#include "base/ids.h"
#include "base/varint.h"
#include "storage/log/partition_log.h"

namespace catamaran::storage {

inline constexpr Offset kNoOffset{-1};

struct RememberedBatch {
  Sequence first_sequence = kNoSequence;
  Sequence last_sequence = kNoSequence;
  Offset base_offset{0};
  Offset last_offset{0};
  TimestampMs append_time = kNoTimestamp;  // on log-append-time topics
  bool operator==(const RememberedBatch&) const = default;
};

struct RememberedMarker {
  TransactionNumber number{0};
  Offset offset = kNoOffset;
  ProducerEpoch epoch = kNoProducerEpoch;
  bool operator==(const RememberedMarker&) const = default;
};

// What a batch does to its producer's transaction.
struct TransactionStep {
  enum class Kind : uint8_t { kNone, kWrites, kCommits, kAborts };
  Kind kind = Kind::kNone;  // also for a marker that finds no open transaction
  Offset first_offset{0};   // of the transaction
};

// One producer. Invariant: batches are in order, the oldest first, and all have `epoch`. While a
// transaction is open, there is a batch.
struct ProducerEntry {
  ProducerEpoch epoch = kNoProducerEpoch;
  int8_t batch_count = 0;
  std::array<RememberedBatch, kProducerBatchesRemembered> batches;
  // When this broker last appended a batch of it, by the broker's clock.
  TimestampMs last_seen{0};
  Offset open_from = kNoOffset;  // the first offset of its open transaction
  Offset ended_at = kNoOffset;   // the offset of its last marker
  RememberedMarker numbered;     // its last marker that has a number

  bool is_open() const { return open_from != kNoOffset; }
  bool has_marker() const { return ended_at != kNoOffset; }
  const RememberedBatch* last_batch() const {
    return batch_count == 0 ? nullptr : &batches[batch_count - 1];
  }
  TransactionStep Remember(const BatchHeader& header, TimestampMs now);
  TransactionStep Remember(const Marker& marker, Offset offset, TimestampMs now);
};

using ProducerMap = absl::flat_hash_map<ProducerId, ProducerEntry>;

// The changes of one write job to a ProducerMap, which stays unchanged until the write has
// succeeded.
class ProducerOverlay {
 public:
  // As in Kafka, a new epoch of a known producer must begin at sequence 0. An unknown producer,
  // whose state might have expired, can begin at any sequence. So a client with a new identity
  // sends its second batch to a partition only after the first is acknowledged. Checks a batch that
  // has a producer. nullopt: append it. Otherwise, it is a duplicate, and the result has the
  // offsets of its first append. Errors: kProducerFenced, kOutOfOrderSequence, kLimitExceeded,
  // kTransactionPending, kInvalidTransactionState.
  absl::StatusOr<std::optional<Appended>> Check(const ProducerMap& base, const BatchHeader& header,
                                                const TransactionTerms& terms = {}) const;
  // The same for a marker: an outdated one is a duplicate. Errors: kLimitExceeded.
  absl::StatusOr<std::optional<Appended>> Check(const ProducerMap& base, const Marker& marker,
                                                const TransactionTerms& terms) const;
  // The batch, stamped with its offset, will be appended. Only a control batch needs its `bytes`.
  TransactionStep Add(const ProducerMap& base, const BatchHeader& header, TimestampMs now,
                      std::string_view bytes = {});
  void MergeInto(ProducerMap* base);
  bool empty() const { return changed_.empty(); }
  size_t added() const { return added_; }

 private:
  const ProducerEntry* Find(const ProducerMap& base, ProducerId id) const;
  ProducerEntry& Change(const ProducerMap& base, ProducerId id);

  ProducerMap changed_;
  size_t added_ = 0;  // ids that `base` doesn't have
};

// Adds a batch during recovery, without checks: it is already in the log. Only a control batch
// needs its `bytes`.
TransactionStep ReplayProducerBatch(const BatchHeader& header, TimestampMs now,
                                    ProducerMap* producers, std::string_view bytes = {});

// The producer's state in a log that ends at `end`, without later batches and markers. It has no
// open transaction, since each log finds those in its own batches.
ProducerEntry EntryBelow(const ProducerEntry& entry, Offset end);
// Merges the state that another replica has of the same log: keeps the newer epoch, or for equal
// epochs, the newest batches of both. Keeps the later marker.
void LearnProducer(ProducerId id, const ProducerEntry& told, ProducerMap* producers);

// Removes producers last seen before `now - expiry_ms`. Returns their number. This function and the
// next keep producers with an open transaction.
size_t ExpireProducers(TimestampMs now, int64_t expiry_ms, ProducerMap* producers);

// Removes up to `count` of the producers last seen before `seen_before`, those that were idle
// longest first. Returns their number.
size_t ForgetIdleProducers(TimestampMs seen_before, size_t count, ProducerMap* producers);

// Ordered by id, so that equal states give equal bytes.
void EncodeProducers(const ProducerMap& producers, std::string* out);
// kCorruptLog when malformed.
absl::StatusOr<ProducerMap> DecodeProducers(ByteReader* reader);

}  // namespace catamaran::storage
