#include "broker/replica/core/producer_charges.h"

#include "base/batch/batch.h"
#include "base/error.h"

namespace catamaran::broker {
namespace {

constexpr Duration kReleaseProducersInterval = std::chrono::minutes(1);

}  // namespace

ProducerCharges::~ProducerCharges() {
  for (const auto& [owner, ids] : charged_) ledger_->Add(owner, -std::ssize(ids));
}

absl::Status ProducerCharges::Admit(const ProduceCommand& command) {
  if (command.budget_owner.empty()) return absl::OkStatus();
  const auto header = ParseBatchHeader(command.batch);
  if (!header.ok() || !header->has_producer() ||
      replica_.log->producers().KnowsProducer(header->producer_id)) {
    return absl::OkStatus();
  }
  const auto own = charged_.find(command.budget_owner);
  if (own != charged_.end() && own->second.contains(header->producer_id)) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(command.producers->Check(command.budget_owner, 1));
  if (charged_.empty()) {
    ledger_ = command.producers->shared_from_this();
    look_at_ = replica_.now.mono + kReleaseProducersInterval;
    replica_.WakeBy(look_at_);
  }
  ledger_->Add(command.budget_owner, 1);
  charged_[command.budget_owner].insert(header->producer_id);
  unconfirmed_.emplace_back(command.budget_owner, header->producer_id);
  return absl::OkStatus();
}

void ProducerCharges::ReleaseRejected() {
  for (const auto& [owner, id] : std::exchange(unconfirmed_, {})) {
    const auto own = charged_.find(owner);
    if (own == charged_.end() || replica_.log->producers().KnowsProducer(id)) continue;
    if (own->second.erase(id) > 0) ledger_->Add(owner, -1);
    if (own->second.empty()) charged_.erase(own);
  }
}

void ProducerCharges::OnTick() {
  if (charged_.empty()) return;
  if (replica_.now.mono >= look_at_) {
    look_at_ = replica_.now.mono + kReleaseProducersInterval;
    // A producer whose first batch is being written just now gets its entry for free.
    const auto is_gone = [this](ProducerId id) {
      return !replica_.log->producers().KnowsProducer(id);
    };
    for (auto it = charged_.begin(); it != charged_.end();) {
      const int64_t before = std::ssize(it->second);
      absl::erase_if(it->second, is_gone);
      ledger_->Add(it->first, std::ssize(it->second) - before);
      it = it->second.empty() ? charged_.erase(it) : std::next(it);
    }
  }
  replica_.WakeBy(look_at_);
}

}  // namespace catamaran::broker
