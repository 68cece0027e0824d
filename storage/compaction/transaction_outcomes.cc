#include "storage/compaction/transaction_outcomes.h"

#include <algorithm>

namespace catamaran::storage {

bool TransactionOutcomes::Add(ProducerId producer, Offset marker, bool commits) {
  std::vector<Run>& runs = runs_[producer];
  if (!runs.empty() && runs.back().commits == commits) {
    runs.back().last = marker;
    return true;
  }
  if (count_ >= kTransactionOutcomesMax) return false;
  ++count_;
  runs.push_back({marker, commits});
  return true;
}

TransactionOutcome TransactionOutcomes::Of(ProducerId producer, Offset data) const {
  const auto it = runs_.find(producer);
  if (it == runs_.end()) return TransactionOutcome::kOpen;
  const auto run = std::upper_bound(it->second.begin(), it->second.end(), data,
                                    [](Offset o, const Run& r) { return o < r.last; });
  if (run == it->second.end()) return TransactionOutcome::kOpen;
  return run->commits ? TransactionOutcome::kCommitted : TransactionOutcome::kAborted;
}

}  // namespace catamaran::storage
