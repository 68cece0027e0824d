#pragma once

#include <cstdint>
#include <span>

#include "absl/container/flat_hash_set.h"
#include "base/batch/batch.h"
#include "storage/log/log_values.h"

namespace catamaran::broker {

// Finds the batches that no reader gets: markers, and those of aborted transactions. A transaction
// lasts until its producer's next marker, since another broker's answer has no offsets of markers.
class HiddenBatches {
 public:
  // `aborted` is sorted by first offset, and must outlive this.
  explicit HiddenBatches(std::span<const storage::AbortedTransaction> aborted) : ahead_(aborted) {}

  // Call it for each batch of the read, in order.
  bool Hides(const BatchHeader& batch);

 private:
  std::span<const storage::AbortedTransaction> ahead_;
  absl::flat_hash_set<int64_t> aborting_;  // producers
};

}  // namespace catamaran::broker
