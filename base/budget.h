// A principal's part of a limit that all share (SECURITY.md, "Budgets"). What a principal has
// created has it as its owner. What has no owner, the empty text, is in no budget.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "base/stripes.h"

namespace catamaran {

// In the order of the table in budget.cc.
enum class BudgetKind : uint8_t {
  kConnections,
  kBusyConnections,
  kCalls,
  kStreams,
  kRequestBytes,
  kWatches,
  kHttpStreams,
  kProducers,
  kTransactionalIds,
  kWriterBytes,
  kTransactionBytes,
  kRunningWrites,
  kWaitingCalls,
  kGroups,
  kOffsetBytes,
  kMemberBytes,
  kQueues,
  kQueueBytes,
  kQueueMemberBytes,
  kScheduledRecords,
  kGroupSettings,
  kSchemaIds,
  kSchemaVersions,
  kSchemaBytes,
  kSchemaSettings,
  kLogouts,
};
std::string_view BudgetName(BudgetKind kind);

inline constexpr int32_t kBudgetPercentDefault = 50;
int64_t BudgetOf(int64_t limit, int32_t percent);

struct BudgetUse {
  double part() const { return static_cast<double>(used) / static_cast<double>(budget); }
  // OK if it can grow by so much. kOverloaded if waiting makes room, and kLimitExceeded otherwise.
  absl::Status Check(int64_t growth) const {
    return owner.empty() || growth <= 0 || used + growth <= budget ? absl::OkStatus() : Refusal();
  }
  absl::Status Refusal() const;

  std::string owner;
  BudgetKind kind = BudgetKind::kConnections;
  int64_t used = 0;
  int64_t budget = 1;
};
// The fullest first, and only the fullest of each owner and kind.
void KeepFullest(size_t count_max, std::vector<BudgetUse>* uses);

class BudgetBook;

// What each owner has of one limit. Thread-safe. Without an owner, no call takes a lock. With one
// that the thread has met lately, only that of the thread's stripe.
class Ledger : public std::enable_shared_from_this<Ledger> {
 public:
  Ledger(std::shared_ptr<const BudgetBook> book, BudgetKind kind, int64_t limit)
      : book_(std::move(book)), kind_(kind), limit_(limit) {}

  void SetLimit(int64_t limit) { limit_ = limit; }
  int64_t budget() const;
  int64_t Used(const std::string& owner) const;
  // Negative: the owner is above its budget.
  int64_t Room(const std::string& owner) const {
    return owner.empty() ? INT64_MAX : budget() - Used(owner);
  }
  absl::Status Check(const std::string& owner, int64_t growth) const {
    return growth <= 0 || growth <= Room(owner) ? absl::OkStatus() : Refusal(owner);
  }
  absl::Status Refusal(const std::string& owner) const {
    return BudgetUse{.owner = owner, .kind = kind_, .budget = budget()}.Refusal();
  }
  // Never refuses.
  void Add(const std::string& owner, int64_t amount);
  // Counts one, until the last copy of the result is destroyed. Errors: as Check.
  absl::StatusOr<std::shared_ptr<const void>> Take(const std::string& owner);
  void AppendUses(std::vector<BudgetUse>* uses) const;

 private:
  using Account = std::shared_ptr<std::atomic<int64_t>>;
  using Accounts = absl::flat_hash_map<std::string, Account>;
  struct RecentAccounts {
    Mutex mu;  // taken before mu_
    Accounts accounts ABSL_GUARDED_BY(mu);
  };

  // Returns what the owner uses after that.
  int64_t Change(const std::string& owner, int64_t amount) const;
  Account OpenAccount(const std::string& owner) const;

  const std::shared_ptr<const BudgetBook> book_;
  const BudgetKind kind_;
  std::atomic<int64_t> limit_;
  mutable Mutex mu_;
  // One that is at 0 and that no stripe has is removed when their number has doubled.
  mutable Accounts accounts_ ABSL_GUARDED_BY(mu_);
  mutable size_t accounts_after_sweep_ ABSL_GUARDED_BY(mu_) = 0;
  mutable Stripes<RecentAccounts, 32> recent_;
};
using LedgerRef = std::shared_ptr<Ledger>;

// The ledgers of one broker, for as long as their holders keep them. Thread-safe.
class BudgetBook : public std::enable_shared_from_this<BudgetBook> {
 public:
  LedgerRef Open(BudgetKind kind, int64_t limit);
  void SetPercent(int32_t percent) { percent_ = percent; }
  int32_t percent() const { return percent_.load(std::memory_order_relaxed); }
  std::vector<BudgetUse> Uses() const;

 private:
  std::atomic<int32_t> percent_{kBudgetPercentDefault};
  mutable Mutex mu_;
  std::vector<std::weak_ptr<const Ledger>> ledgers_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran
