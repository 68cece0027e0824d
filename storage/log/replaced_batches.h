// An older copy of a segment and its bind file can end with batches that a later leader has
// replaced. Only the log's epochs show that, so reads and scrubs take a part of them along.
#pragma once

#include <algorithm>

#include "base/batch/batch.h"
#include "storage/log/epoch_history.h"

namespace catamaran::storage {

class ReplacedBatches {
 public:
  ReplacedBatches() = default;
  // For the batches in [from, to).
  ReplacedBatches(const EpochHistory& all, Offset from, Offset to) {
    const std::vector<EpochStart>& entries = all.entries();
    auto it = std::partition_point(entries.begin(), entries.end(), [from](const EpochStart& each) {
      return each.start_offset <= from;
    });
    if (it != entries.begin()) --it;
    for (; it != entries.end() && it->start_offset < to; ++it)
      epochs_.Assign(it->epoch, it->start_offset);
  }

  // A later epoch says nothing: the log might not know those of a hole that was repaired.
  bool Has(const BatchHeader& header) const {
    return header.leader_epoch < epochs_.At(header.base_offset);
  }
  // Whether it must be the log's batch at its offset.
  bool Confirms(const BatchHeader& header) const {
    return header.leader_epoch == epochs_.At(header.base_offset);
  }

 private:
  EpochHistory epochs_;
};

}  // namespace catamaran::storage
