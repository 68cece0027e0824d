// The offsets at which each leader epoch started. It answers where an epoch ended (KIP-101,
// KIP-279).
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/varint.h"
#include "storage/log/partition_log.h"

namespace catamaran::storage {

// Invariant: epochs and start offsets both rise strictly. Owned by the shard.
class EpochHistory {
 public:
  // The batch at `base_offset` has `epoch`. Adds an entry if that is a new epoch.
  void Assign(LeaderEpoch epoch, Offset base_offset);
  // The log now begins at `log_start`: removes epochs that ended before it, and the first remaining
  // one starts there, as in a scan of the remaining log.
  void TrimFront(Offset log_start);
  // The log now ends at `end`.
  void TrimBack(Offset end);

  LeaderEpoch last_epoch() const {
    return entries_.empty() ? kNoLeaderEpoch : entries_.back().epoch;
  }
  // The largest epoch <= `epoch` and its end offset; kNoLeaderEpoch and `log_start` if there is
  // none.
  EpochStart EndOf(LeaderEpoch epoch, Offset log_start, Offset log_end) const;
  const std::vector<EpochStart>& entries() const { return entries_; }

  LeaderEpoch At(Offset offset) const;  // kNoLeaderEpoch: it's before all
  // The entries for the offsets in [from, to).
  EpochHistory Within(Offset from, Offset to) const;

  void EncodeTo(std::string* out) const;
  // kCorruptLog when malformed or not rising.
  static absl::StatusOr<EpochHistory> DecodeFrom(ByteReader* reader);

 private:
  std::vector<EpochStart> entries_;
};

}  // namespace catamaran::storage
