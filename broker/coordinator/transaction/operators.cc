// TransactionCoordinator: what operators see and do.
#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/transaction/coordinator.h"

namespace catamaran::broker {
namespace {

TransactionPhase PhaseOfId(const IdState& state) {
  using Phase = TransactionPhase;
  if (state.open.has_value()) return Phase::kOpen;
  if (state.is_busy()) return state.ending.back().commits ? Phase::kCommitting : Phase::kAborting;
  if (state.writer() != nullptr) return Phase::kCommitted;
  const std::optional<bool> committed = state.producer()->last_committed;
  return !committed.has_value() ? Phase::kEmpty : *committed ? Phase::kCommitted : Phase::kAborted;
}

// The oldest first.
std::vector<const Transaction*> UnfinishedOf(const IdState& state) {
  std::vector<const Transaction*> unfinished;
  for (const Transaction& ending : state.ending) unfinished.push_back(&ending);
  if (state.open.has_value()) unfinished.push_back(&*state.open);
  return unfinished;
}

TransactionDescription SummaryOfId(const std::string& name, const IdState& state,
                                   MonotonicTime now) {
  TransactionDescription summary = {.id = name, .phase = PhaseOfId(state), .owner = state.owner};
  if (const auto unfinished = UnfinishedOf(state); !unfinished.empty()) {
    summary.age = now - unfinished.front()->shown_from;
    summary.producer = unfinished.front()->producer;
  }
  if (const ProducerState* producer = state.producer()) {
    summary.producer = producer->current;
    summary.timeout = producer->timeout;
  } else {
    summary.is_writer = true;
    summary.timeout = kWriteTimeout;
    summary.sequence = state.writer()->sequence;
  }
  return summary;
}

bool UsesOneOf(const IdState& state, const std::set<ProducerId>& producers) {
  for (const Transaction* transaction : UnfinishedOf(state)) {
    if (producers.contains(transaction->producer.id)) return true;
  }
  return state.producer() != nullptr && producers.contains(state.producer()->current.id);
}

}  // namespace

std::vector<TransactionDescription> TransactionCoordinator::List(
    const TransactionFilter& filter, const std::function<bool(const std::string&)>& visible,
    MonotonicTime now) const {
  std::vector<TransactionDescription> listed;
  for (auto it = ids_.upper_bound(filter.after);
       it != ids_.end() && listed.size() < filter.count_max; ++it) {
    const auto& [name, state] = *it;
    if ((filter.include_finished || state.is_busy()) &&
        (filter.producers.empty() || UsesOneOf(state, filter.producers)) && visible(name)) {
      listed.push_back(SummaryOfId(name, state, now));
    }
  }
  return listed;
}

bool TransactionCoordinator::Decide(DescribeTransactionCommand& command) {
  const Id* const id = Find(command.id);
  if (id == nullptr) return Answer(command.reply, UnknownTransactionalId(command.id));
  TransactionDescription description = SummaryOfId(id->first, id->second, now_.mono);
  for (const Transaction* transaction : UnfinishedOf(id->second)) {
    const std::set<Participant>& all = transaction->participants.all;
    description.participants.insert(all.begin(), all.end());
  }
  return Answer(command.reply, std::move(description));
}

bool TransactionCoordinator::Decide(DeleteIdCommand& command) {
  const Id* const id = Find(command.id);
  if (id == nullptr) return Answer(command.reply, UnknownTransactionalId(command.id));
  if (id->second.open.has_value()) {
    return Answer(command.reply,
                  MakeError(Reason::kInvalidTransactionState,
                            Cat("'", Shown(command.id),
                                "' has an open transaction, so it wasn't deleted. Stop its "
                                "producer, and abort the transaction or wait until it ends.")));
  }
  if (id->second.is_busy()) return false;
  Forget(command.id);
  return Answer(command.reply, true);
}

bool TransactionCoordinator::Decide(AbortTransactionCommand& command) {
  const auto* const producer = std::get_if<ProducerPair>(&command.whose);
  Id* id = nullptr;
  if (producer == nullptr) {
    const std::string& name = std::get<std::string>(command.whose);
    id = Find(name);
    if (id == nullptr) return Answer(command.reply, UnknownTransactionalId(name));
  } else {
    for (const std::string& name : busy_) {
      const std::optional<Transaction>& open = ids_.at(name).open;
      if (open.has_value() && open->producer.id == producer->id) id = Find(name);
    }
  }
  if (id == nullptr || !id->second.open.has_value()) {
    return Answer(command.reply,
                  MakeError(Reason::kInvalidTransactionState,
                            "No transaction is open, so nothing was aborted. One that is decided "
                            "ends as soon as its partitions have leaders."));
  }
  if (producer != nullptr && *producer != id->second.open->producer) {
    return Answer(
        command.reply,
        MakeError(Reason::kProducerFenced,
                  "The producer's open transaction has another epoch, so it wasn't aborted."));
  }
  Abort(*id);
  return Answer(command.reply, true);
}

}  // namespace catamaran::broker
