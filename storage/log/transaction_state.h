// The transactions of a log that hold its last stable offset back, and the aborted ones that span
// segments (storage/README.md, "Transactions").
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/statusor.h"
#include "storage/log/partition_log.h"
#include "storage/log/producer_state.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// Of transactions whose marker isn't known to be committed. At this limit, the older half counts as
// one transaction. Only a scan without a checkpoint, which knows no high watermark, reaches it.
inline constexpr size_t kEndedTransactionsMax = 2 * kProducersPerPartitionMax;

// Owned by the shard.
class TransactionState {
 public:
  // The batch was appended to `segment`, with this effect on its producer's transaction.
  void Apply(const TransactionStep& step, const BatchHeader& header, Segment* segment);
  // Forgets the transactions whose marker is below it.
  void SetHighWatermark(Offset high_watermark);
  // Forgets the open transactions whose records are all below `log_start`, also in `producers`: a
  // replica that starts there never knows them. Forgets the aborted ones that end below
  // `log_start`, or below `clean_end`, where compaction has removed their records.
  void DropBefore(Offset log_start, Offset clean_end, ProducerMap* producers);
  // Takes the open transactions from `producers`, which are stored and replaced as a whole.
  void FindOpen(const ProducerMap& producers);

  StableEnd LastStable(Offset high_watermark) const;
  const absl::btree_map<Offset, ProducerId>& open() const { return open_; }
  const AbortedIndex& spanning() const { return spanning_; }

  // Whether EncodeTo() has nothing to store. It leaves the open transactions to the producers.
  bool empty() const { return ended_.empty() && spanning_.size() == 0; }
  void EncodeTo(std::string* out) const;
  // kCorruptLog when malformed.
  static absl::StatusOr<TransactionState> DecodeFrom(ByteReader* reader);

 private:
  void AddEnded(Offset marker, const StableEnd& first);

  absl::btree_map<Offset, ProducerId> open_;  // by first offset
  // The first offsets of ended transactions, by marker. Invariant: they rise, too. A transaction
  // that lies within a later one is left out, since it holds nothing back.
  absl::btree_map<Offset, StableEnd> ended_;
  AbortedIndex spanning_;
};

}  // namespace catamaran::storage
