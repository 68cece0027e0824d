#pragma once

#include <cstdint>
#include <span>

#include "absl/container/flat_hash_set.h"
#include "base/batch/batch.h"
#include "storage/log/log_jobs.h"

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

inline bool HiddenBatches::Hides(const BatchHeader& batch) {
  for (; !ahead_.empty() && ahead_[0].first_offset <= batch.last_offset();
       ahead_ = ahead_.subspan(1)) {
    aborting_.insert(ahead_[0].producer.value());
  }
  if (!batch.is_transactional()) return batch.is_control();
  if (!batch.is_control()) return aborting_.contains(batch.producer_id.value());
  aborting_.erase(batch.producer_id.value());
  return true;
}

}  // namespace catamaran::broker
