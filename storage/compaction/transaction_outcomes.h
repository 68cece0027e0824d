// Reads the outcomes of a log's transactions from their markers, which come after the records.
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/ids.h"

namespace catamaran::storage {

// Limit for one run of compaction, in changes between commits and aborts. The run treats later
// transactions as open.
inline constexpr size_t kTransactionOutcomesMax = 1'000'000;

enum class TransactionOutcome : uint8_t { kCommitted, kAborted, kOpen };

class TransactionOutcomes {
 public:
  // Call it in the order of the log. Returns false if no more fit.
  bool Add(ProducerId producer, Offset marker, bool commits);
  // Of a transactional batch at `data`.
  TransactionOutcome Of(ProducerId producer, Offset data) const;

 private:
  // Consecutive transactions with the same outcome. `last` is the offset of the last marker.
  struct Run {
    Offset last{0};
    bool commits = false;
  };
  absl::flat_hash_map<ProducerId, std::vector<Run>> runs_;
  size_t count_ = 0;
};

}  // namespace catamaran::storage
