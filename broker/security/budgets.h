// Which callers have budgets, and the ledgers of what a whole broker has. Coordinators and the
// admission of requests open their own in `book`.
#pragma once

#include <memory>
#include <string>

#include "base/budget.h"
#include "broker/methods/call.h"
#include "broker/security/security_services.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// Thread-safe.
class Budgets {
 public:
  struct Limits {
    int64_t connections = 0;
    int64_t watches = 0;
    int64_t http_streams = 0;
  };
  Budgets(std::shared_ptr<BudgetBook> shared, const Limits& limits);

  // Call it with each image, one at a time.
  void OnImage(const metadata::MetadataImage& image);
  // The principal whose budgets apply. Empty without a login.
  const std::string& OwnerOf(const Caller& caller) const;

  const std::shared_ptr<BudgetBook> book;
  const LedgerRef connections;
  const LedgerRef watches;
  const LedgerRef http_streams;
  const LedgerRef producers;
};

// Like Budgets::OwnerOf, and also empty if budgets are off.
const std::string& OwnerOf(const SecurityServices& security, const Caller& caller);
// Takes one unit of `ledger` for as long as the result lives. Errors: as Ledger::Take.
absl::StatusOr<StreamCredit> TakeOne(const SecurityServices& security,
                                     const LedgerRef Budgets::*ledger, const Caller& caller);

}  // namespace catamaran::broker
