// Limits the scheduled records that the queues of one broker have in memory.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <string>

#include "base/budget.h"

namespace catamaran::broker {

// A scheduled record counts against these two limits until it's finished or dead.
inline constexpr int64_t kScheduledPerPartitionMax = 250'000;
inline constexpr int64_t kScheduledPerBrokerMax = 1'000'000;

// Thread-safe. It never refuses what a partition has loaded, and shards that schedule at the same
// moment can each take the last room. So the use can be above the limit.
class ScheduleRoom {
 public:
  explicit ScheduleRoom(BudgetBook& budgets, int64_t limit = kScheduledPerBrokerMax)
      : limit_(limit), owners_(budgets.Open(BudgetKind::kScheduledRecords, limit)) {}

  void Add(const std::string& owner, int64_t records) {
    used_.fetch_add(records, std::memory_order_relaxed);
    owners_->Add(owner, records);
  }
  // How many more the queues of `owner` can schedule. Negative: they are above a limit.
  int64_t RoomOf(const std::string& owner) const {
    return std::min(limit_ - used(), owners_->Room(owner));
  }
  int64_t limit() const { return limit_; }
  int64_t used() const { return used_.load(std::memory_order_relaxed); }
  const Ledger& owners() const { return *owners_; }

 private:
  const int64_t limit_;
  const LedgerRef owners_;
  std::atomic<int64_t> used_{0};
};

}  // namespace catamaran::broker
