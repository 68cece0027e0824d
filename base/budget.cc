#include "base/budget.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/error.h"
#include "base/text.h"

namespace catamaran {
namespace {

struct BudgetWords {
  const char* name;
  const char* what;
  const char* advice;  // null: waiting makes room
};
constexpr BudgetWords kBudgetWords[] = {
    {"connections", "open connections at this broker", nullptr},
    {"busy_connections", "connections with a request at this broker", nullptr},
    {"calls", "requests and streams at this broker", nullptr},
    {"streams", "streams at this broker", nullptr},
    {"request_bytes", "bytes of requests and answers at this broker", nullptr},
    {"watches", "watches of the metadata at this broker", nullptr},
    {"http_streams", "reads and watches over HTTP at this broker", nullptr},
    {"producers", "idempotent producers, counted once for each partition at this broker",
     "They count for a day after their last write, or until the partition gets another leader. "
     "Reuse producers, or have limits.producers raised."},
    {"transactional_ids", "transactional ids and writers at one coordinator",
     "Use the same ids again, or delete some with 'catamaran transaction delete'."},
    {"writer_bytes", "bytes for the states of writers at one coordinator",
     "Delete unused writers with 'catamaran transaction delete'."},
    {"transaction_bytes", "bytes for the partitions of transactions at one coordinator",
     "End open transactions, or use smaller ones."},
    {"running_writes", "running transactions of writers at one coordinator", nullptr},
    {"waiting_calls", "requests that wait for earlier transactions at one coordinator", nullptr},
    {"groups", "groups at one coordinator", "Delete unused groups."},
    {"offset_bytes", "bytes for committed offsets at one coordinator",
     "Delete unused groups, or commit less metadata."},
    {"member_bytes", "bytes for the members of groups at one coordinator",
     "Stop members, or subscribe to fewer topics."},
    {"queues", "queues at one coordinator", "Delete unused queues."},
    {"queue_bytes", "bytes for queues at one coordinator",
     "Let workers finish the records that wait for a retry, or reset or delete unused queues."},
    {"queue_member_bytes", "bytes for the members of queues at one coordinator",
     "Stop members, or subscribe to fewer topics."},
    {"scheduled_records", "scheduled records of queues at this broker",
     "Let workers finish them when they are due, or reset or delete unused queues."},
    {"group_settings", "groups and queues with settings",
     "Delete unused queues, or reset the settings of unused groups."},
    {"schema_ids", "ids of schemas", "An id is never given twice."},
    {"schema_versions", "versions of schemas", "Delete versions permanently."},
    {"schema_bytes", "bytes of schemas", "Delete versions permanently."},
    {"schema_settings", "subjects with settings", "Reset the settings of unused subjects."},
    {"logouts", "logouts of tokens that haven't expired yet",
     "A new password ends all of the user's tokens."},
};
static_assert(std::size(kBudgetWords) == static_cast<size_t>(BudgetKind::kLogouts) + 1);

}  // namespace

std::string_view BudgetName(BudgetKind kind) {
  return kBudgetWords[static_cast<size_t>(kind)].name;
}

int64_t BudgetOf(int64_t limit, int32_t percent) {
  return std::max<int64_t>(limit * percent / 100, 1);
}

absl::Status BudgetUse::Refusal() const {
  const BudgetWords& words = kBudgetWords[static_cast<size_t>(kind)];
  return MakeError(
      words.advice == nullptr ? Reason::kOverloaded : Reason::kLimitExceeded,
      Cat(Shown(owner), " has reached its budget of ", budget, " ", words.what, ". ",
          words.advice == nullptr ? "Use fewer, or retry after a short pause." : words.advice,
          " An administrator can raise limits.user_percent."),
      {{"budget", words.name}, {"limit", Cat(budget)}});
}

void KeepFullest(size_t count_max, std::vector<BudgetUse>* uses) {
  std::sort(uses->begin(), uses->end(), [](const BudgetUse& a, const BudgetUse& b) {
    return a.part() != b.part() ? a.part() > b.part()
                                : std::tie(a.owner, a.kind) < std::tie(b.owner, b.kind);
  });
  std::set<std::pair<std::string, BudgetKind>> kept;
  std::erase_if(*uses, [&](const BudgetUse& use) {
    return kept.size() == count_max || !kept.emplace(use.owner, use.kind).second;
  });
}

int64_t Ledger::budget() const { return BudgetOf(limit_, book_->percent()); }

int64_t Ledger::Used(const std::string& owner) const {
  return owner.empty() ? 0 : Change(owner, 0);
}

void Ledger::Add(const std::string& owner, int64_t amount) {
  if (!owner.empty() && amount != 0) Change(owner, amount);
}

int64_t Ledger::Change(const std::string& owner, int64_t amount) const {
  constexpr size_t kRecentAccountsMax = 256;
  RecentAccounts& recent = recent_.OfThisThread();
  MutexLock lock(&recent.mu);
  auto it = recent.accounts.find(owner);
  if (it == recent.accounts.end()) {
    if (recent.accounts.size() == kRecentAccountsMax) recent.accounts.clear();
    it = recent.accounts.emplace(owner, OpenAccount(owner)).first;
  }
  return amount == 0 ? it->second->load() : *it->second += amount;
}

Ledger::Account Ledger::OpenAccount(const std::string& owner) const {
  MutexLock lock(&mu_);
  if (accounts_.size() > 2 * accounts_after_sweep_) {
    absl::erase_if(accounts_, [](const auto& entry) {
      return entry.second.use_count() == 1 && *entry.second == 0;
    });
    accounts_after_sweep_ = accounts_.size();
  }
  Account& account = accounts_[owner];
  if (account == nullptr) account = std::make_shared<std::atomic<int64_t>>(0);
  return account;
}

absl::StatusOr<std::shared_ptr<const void>> Ledger::Take(const std::string& owner) {
  if (owner.empty()) return nullptr;
  CATAMARAN_RETURN_IF_ERROR(Check(owner, 1));
  Add(owner, 1);
  return std::shared_ptr<const void>(
      this, [self = shared_from_this(), owner](const void*) { self->Add(owner, -1); });
}

void Ledger::AppendUses(std::vector<BudgetUse>* uses) const {
  MutexLock lock(&mu_);
  for (const auto& [owner, account] : accounts_) {
    if (const int64_t used = *account; used != 0) uses->push_back({owner, kind_, used, budget()});
  }
}

LedgerRef BudgetBook::Open(BudgetKind kind, int64_t limit) {
  const auto ledger = std::make_shared<Ledger>(shared_from_this(), kind, limit);
  MutexLock lock(&mu_);
  std::erase_if(ledgers_, [](const auto& each) { return each.expired(); });
  ledgers_.push_back(ledger);
  return ledger;
}

std::vector<BudgetUse> BudgetBook::Uses() const {
  std::vector<BudgetUse> uses;
  MutexLock lock(&mu_);
  for (const auto& weak : ledgers_) {
    if (const auto ledger = weak.lock()) ledger->AppendUses(&uses);
  }
  return uses;
}

}  // namespace catamaran
