// Lets a call see the transactions that were acknowledged before it. A commit is answered before
// its markers are written, so for a moment it looks open in its partitions.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "base/mutex.h"
#include "broker/service/access.h"
#include "broker/service/transactions/manager.h"

namespace catamaran::broker {

// From this level on, a coordinator tells which transactions are still undecided.
inline constexpr int32_t kFeatureLevelOfMarkerWaits = 25;

// The limit of a wait. It's below the time that callers give a look-up.
inline constexpr Duration kMarkerWaitMax = std::chrono::milliseconds(4'500);

// Only a transaction's coordinator knows whether it's decided. So a wait asks the coordinator of
// the transaction at the last stable offset, and looks at the partition again, until that offset
// has reached the high watermark of its first look, or a transaction there is really open.
//
// The node owns it. Thread-safe. T7 in docs/invariants.md is its invariant.
class MarkerWaits : public std::enable_shared_from_this<MarkerWaits> {
 public:
  // `context` must outlive its calls.
  MarkerWaits(const ServiceContext* context, std::shared_ptr<TransactionManager> manager)
      : context_(context), manager_(std::move(manager)) {}

  // As Transactions::AwaitMarkers.
  void Await(FoundPartition partition, Reply<PartitionView> reply);

 private:
  class Wait;
  struct Question {
    Inquiry inquiry;
    Reply<bool> is_open;
  };
  // The answer "open" costs a coordinator a write. So it gets one call at a time from this broker,
  // and the questions that come meanwhile share the next one.
  struct Line {
    bool is_asking = false;
    std::vector<Question> waiting;
  };

  void Ask(Question question);
  void AskWaiting(PartitionIndex coordinator);
  Line& LineOf(PartitionIndex coordinator) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return lines_[static_cast<size_t>(coordinator.value())];
  }

  const ServiceContext* const context_;
  const std::shared_ptr<TransactionManager> manager_;
  Mutex mu_;
  std::array<Line, kTransactionPartitions> lines_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
