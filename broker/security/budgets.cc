#include "broker/security/budgets.h"

#include <utility>

#include "metadata/image/budgets.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {
namespace {

const std::string& NoOwner() {
  static const auto* const none = new std::string();
  return *none;
}

}  // namespace

Budgets::Budgets(std::shared_ptr<BudgetBook> shared, const Limits& limits)
    : book(std::move(shared)),
      connections(book->Open(BudgetKind::kConnections, limits.connections)),
      watches(book->Open(BudgetKind::kWatches, limits.watches)),
      http_streams(book->Open(BudgetKind::kHttpStreams, limits.http_streams)),
      producers(book->Open(BudgetKind::kProducers, metadata::kProducersLimitDefault)) {}

void Budgets::OnImage(const metadata::MetadataImage& image) {
  book->SetPercent(metadata::BudgetPercent(image));
  producers->SetLimit(
      metadata::DynamicNumber(image.configs(), kNoBroker, metadata::kProducersLimitName)
          .value_or(metadata::kProducersLimitDefault));
}

const std::string& Budgets::OwnerOf(const Caller& caller) const {
  const bool has_budget = !caller.is_broker && caller.principal != kAnonymous;
  return has_budget ? caller.principal : NoOwner();
}

const std::string& OwnerOf(const SecurityServices& security, const Caller& caller) {
  return security.budgets == nullptr ? NoOwner() : security.budgets->OwnerOf(caller);
}

absl::StatusOr<StreamCredit> TakeOne(const SecurityServices& security,
                                     const LedgerRef Budgets::*ledger, const Caller& caller) {
  if (security.budgets == nullptr) return nullptr;
  return (security.budgets->*ledger)->Take(security.budgets->OwnerOf(caller));
}

}  // namespace catamaran::broker
