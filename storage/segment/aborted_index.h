// Aborted transactions, for readers of committed records. A segment has those that begin and end
// within it, and its log has the few that span segments (storage/README.md, "Transactions").
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/varint.h"
#include "storage/log/log_jobs.h"

namespace catamaran::storage {

// With this many, a segment takes no more batches. Its index then has 768 KiB.
inline constexpr size_t kAbortedPerSegmentMax = 32'768;

// A plain value.
class AbortedIndex {
 public:
  // Call it in the order of the markers.
  void Add(const AbortedTransaction& aborted);
  // Appends those that overlap the offsets from `from` to before `to`.
  void Find(Offset from, Offset to, std::vector<AbortedTransaction>* found) const;
  // Removes those whose marker is below `offset`.
  void DropBefore(Offset offset);

  const std::vector<AbortedTransaction>& entries() const { return entries_; }
  size_t size() const { return entries_.size(); }
  size_t memory_bytes() const { return entries_.capacity() * sizeof(AbortedTransaction); }

  void EncodeTo(std::string* out) const;
  // kCorruptLog when malformed.
  static absl::StatusOr<AbortedIndex> DecodeFrom(ByteReader* reader);

 private:
  std::vector<AbortedTransaction> entries_;  // Invariant: markers rise
  int64_t longest_ = 0;                      // Invariant: no entry spans more offsets
};

// Makes a segment's index from that segment alone. A transaction that began in an earlier segment
// counts from its first batch in this one.
class AbortedIndexBuilder {
 public:
  // Call it for each batch, in order.
  void Add(std::string_view batch, const BatchHeader& header);
  const AbortedIndex& index() const { return index_; }

 private:
  absl::flat_hash_map<ProducerId, Offset> open_;
  AbortedIndex index_;
};

}  // namespace catamaran::storage
