// TransactionCoordinator: the producers of Kafka's protocol.
#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/rules/old_connection.h"
#include "broker/coordinator/transaction/coordinator.h"

namespace catamaran::broker {
namespace {

absl::Status FencedProducer(const std::string& id, ProducerPair sent) {
  return MakeError(Reason::kProducerFenced,
                   Cat("Epoch ", sent.epoch.value(), " of transactional id '", Shown(id),
                       "' has ended: its transaction has timed out or was aborted, or another "
                       "producer has started with this id."),
                   {{"id", Shown(id)}, {"received_epoch", Cat(sent.epoch.value())}});
}

absl::Status WrongState(const std::string& id, const char* what) {
  return MakeError(Reason::kInvalidTransactionState,
                   Cat("Transactional id '", Shown(id), "' ", what), {{"id", Shown(id)}});
}

absl::Status EndedOtherwise(const std::string& id) {
  return WrongState(id, "has no open transaction, and its last one didn't end with this result.");
}

// To Flink, epoch 0 means an unused id.
ProducerPair FirstPairOf(ProducerId replacement) { return {replacement, ProducerEpoch(1)}; }

// A participant must get the markers of a producer in order, and no batch before them.
bool AwaitsMarker(const IdState& state, const Participants& participants) {
  for (const Transaction& ending : state.ending) {
    if (ending.producer.id != state.open->producer.id) continue;
    for (const Participant& participant : participants.all) {
      if (ending.participants.all.contains(participant)) return true;
    }
  }
  return false;
}

}  // namespace

absl::Status TransactionCoordinator::CheckCurrent(const std::string& name, const Id* id,
                                                  ProducerPair producer) const {
  const ProducerState* const state = id == nullptr ? nullptr : id->second.producer();
  if (state == nullptr) return UnknownTransactionalId(name);
  if (producer == state->current && producer.epoch < options_.epoch_max) return absl::OkStatus();
  if (producer.id == state->current.id || (state->previous && producer.id == state->previous->id)) {
    return FencedProducer(name, producer);
  }
  return MakeError(Reason::kUnknownTransaction,
                   Cat("Producer ", producer.id.value(), " doesn't belong to transactional id '",
                       Shown(name), "'. Start the producer again."),
                   {{"id", Shown(name)}, {"producer_id", Cat(producer.id.value())}});
}

std::optional<ProducerId> TransactionCoordinator::NewProducerId(const std::string& name) {
  const std::optional<ProducerId> id = seams_.new_producer_id(name);
  awaits_producer_id_ |= !id.has_value();
  return id;
}

// It needs no new producer id, so that no timeout waits for the metadata quorum.
void TransactionCoordinator::RaiseEpoch(ProducerState& producer) {
  if (producer.current.epoch >= options_.epoch_max) return;
  producer.previous = producer.current;
  producer.previous_committed = producer.previous_aborted = false;
  producer.current.epoch = ProducerEpoch(static_cast<int16_t>(producer.current.epoch.value() + 1));
}

bool TransactionCoordinator::AnswerWithPair(Id& id, TransactionReply<ProducerPair>& reply) {
  ProducerState& producer = *id.second.producer();
  if (producer.current.epoch >= options_.epoch_max) {
    const std::optional<ProducerId> next = NewProducerId(id.first);
    if (!next.has_value()) return false;
    producer.current = FirstPairOf(*next);
    Store(id);
  }
  return Answer(reply, producer.current);
}

bool TransactionCoordinator::Decide(InitProducerCommand& command) {
  Id* id = Find(command.id);
  if (id == nullptr) {
    if (absl::Status room = MakeRoom({.ids = 1}, command.owner, command.id); !room.ok())
      return Answer(command.reply, room);
    const std::optional<ProducerId> fresh = NewProducerId(command.id);
    if (!fresh.has_value()) return false;
    const ProducerState producer = {.current = {*fresh, ProducerEpoch(0)},
                                    .timeout = command.timeout};
    Store(*ids_.emplace(command.id, IdState{.kind = producer, .owner = command.owner}).first);
    return Answer(command.reply, producer.current);
  }
  IdState& state = id->second;
  if (state.producer() == nullptr) {
    return Answer(command.reply, MakeError(Reason::kInvalidArgument,
                                           Cat("'", Shown(command.id),
                                               "' is the name of a writer that uses "
                                               "Transact. Choose another transactional id.")));
  }
  ProducerState& producer = *state.producer();
  const bool is_repeated = command.current.has_value() && command.current == producer.previous;
  if (command.current && !is_repeated && !CheckCurrent(command.id, id, *command.current).ok()) {
    return Answer(command.reply, FencedProducer(command.id, *command.current));
  }
  // A bare request can't be told from its retry, so it takes its own epoch only after its wait.
  const bool is_at_end = producer.current.epoch >= options_.epoch_max && !producer.previous;
  const bool has_waited = !command.current && !state.open && (!state.ending.empty() || is_at_end);
  if (!is_repeated && !has_waited) {
    if (state.open.has_value()) {
      Abort(*id);
    } else {
      RaiseEpoch(producer);
    }
    if (!command.current.has_value()) producer.previous.reset();
    producer.newest_connection = MonotonicTime();
    Store(*id);
  }
  if (!state.ending.empty()) return false;
  if (!state.open && (!is_repeated || producer.timeout != command.timeout)) {
    producer.timeout = command.timeout;
    producer.last_committed.reset();
    changed_.insert(command.id);
  }
  return AnswerWithPair(*id, command.reply);
}

absl::Status TransactionCoordinator::Extend(Id& id, const Participants& added) {
  IdState& state = id.second;
  std::set<Participant> fresh;
  for (const Participant& participant : added.all) {
    if (!state.open || !state.open->participants.all.contains(participant))
      fresh.insert(participant);
  }
  if (state.open.has_value() && fresh.empty()) return absl::OkStatus();
  size_t count = 0;
  size_t groups = 0;
  for (const auto* some : {&fresh, state.open ? &state.open->participants.all : nullptr}) {
    if (some == nullptr) continue;
    count += some->size();
    groups += static_cast<size_t>(std::distance(some->lower_bound(std::string()), some->end()));
  }
  if (groups > kGroupsPerTransactionMax || count - groups > kPartitionsPerTransactionMax) {
    return MakeError(
        Reason::kLimitExceeded,
        Cat("A transaction can have ", kPartitionsPerTransactionMax, " partitions and ",
            kGroupsPerTransactionMax, " groups. Use smaller transactions."),
        {{"limit", Cat(kPartitionsPerTransactionMax)}});
  }
  CATAMARAN_RETURN_IF_ERROR(
      MakeRoom({.participant_bytes = ParticipantBytes(fresh.size())}, state.owner, id.first));
  ProducerState& producer = *state.producer();
  if (!state.open) Open(id, producer.current, producer.number += 1, producer.timeout);
  Participants& participants = state.open->participants;
  participants.all.merge(fresh);
  participants.revision = std::max(participants.revision, added.revision);
  Store(id);
  return absl::OkStatus();
}

bool TransactionCoordinator::Decide(PermitCommand& command) {
  Id* const id = Find(command.id);
  absl::Status status = CheckCurrent(command.id, id, command.producer);
  if (!status.ok()) return Answer(command.reply, status);
  const IdState& state = id->second;
  const std::set<Participant>& asked = command.participants.all;
  if (command.adds) {
    if (!state.open && state.ending.size() >= kEndingTransactionsMax) return false;
    status = Extend(*id, command.participants);
  } else if (!state.open || !std::all_of(asked.begin(), asked.end(), [&](const Participant& one) {
               return state.open->participants.all.contains(one);
             })) {
    status = WrongState(command.id,
                        "has no open transaction with this partition or group. Add it first.");
  }
  if (!status.ok()) return Answer(command.reply, status);
  if (AwaitsMarker(state, command.participants)) return false;
  // A number from a replaced coordinator does no harm: its marker has arrived, or will end it.
  needs_proof_ |= command.adds;
  return AnswerUnproved(command.reply, state.open->number);
}

// The transaction has ended, and the epoch with it.
bool TransactionCoordinator::EndUnderPreviousPair(Id& id, EndTransactionCommand& command) {
  const ProducerState& producer = *id.second.producer();
  if (command.commits == producer.previous_committed) return AnswerWithPair(id, command.reply);
  // After a timeout, Streams recovers from being fenced, but not from a wrong state.
  const bool by_holder = producer.previous_committed || producer.previous_aborted;
  return Answer(command.reply,
                by_holder ? EndedOtherwise(id.first) : FencedProducer(id.first, command.producer));
}

bool TransactionCoordinator::Decide(EndTransactionCommand& command) {
  Id* const id = Find(command.id);
  ProducerState* const producer = id == nullptr ? nullptr : id->second.producer();
  if (producer != nullptr && producer->previous == command.producer) {
    return EndUnderPreviousPair(*id, command);
  }
  if (absl::Status status = CheckCurrent(command.id, id, command.producer); !status.ok()) {
    return Answer(command.reply, status);
  }
  const bool is_open = id->second.open.has_value();
  if (!command.raises_epoch) {
    if (is_open && command.connected_at < producer->newest_connection) {
      return AnswerUnproved(command.reply, OldConnection(producer->newest_connection != loaded_));
    }
    producer->newest_connection = std::max(producer->newest_connection, command.connected_at);
    if (!is_open && command.commits == producer->last_committed.value_or(false)) {
      return Answer(command.reply, producer->current);
    }
  }
  if (!is_open && (command.commits || !command.raises_epoch)) {
    return Answer(command.reply, EndedOtherwise(command.id));
  }
  // A commit that waited for its next pair after the decision could be answered as fenced (X3).
  std::optional<ProducerId> next;
  if (command.raises_epoch && command.commits &&
      producer->current.epoch.value() + 1 >= options_.epoch_max.value()) {
    next = NewProducerId(command.id);
    if (!next.has_value()) return false;
  }
  if (command.raises_epoch) {
    RaiseEpoch(*producer);
    producer->previous_committed = command.commits;
    producer->previous_aborted = !command.commits;
  }
  producer->last_committed = command.commits;
  if (is_open) End(*id, command.commits);
  if (next.has_value()) producer->current = FirstPairOf(*next);
  Store(*id);
  return AnswerWithPair(*id, command.reply);
}

}  // namespace catamaran::broker
