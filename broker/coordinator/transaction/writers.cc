// TransactionCoordinator: writers, whose transactions are calls of Transact.
#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/transaction/coordinator.h"

namespace catamaran::broker {
namespace {

absl::Status NotAWriter(const std::string& id) {
  return MakeError(Reason::kInvalidArgument,
                   Cat("'", Shown(id),
                       "' is the transactional id of a Kafka producer. Choose "
                       "another name for the writer."),
                   {{"field", "writer"}});
}

absl::Status OtherSequence(const BeginWriteCommand& command, int64_t last) {
  const std::string what =
      last == 0 ? "has committed no transaction, or was idle for so long that it was forgotten"
      : command.sequence == last ? Cat("has committed other content as transaction ", last)
                                 : Cat("has committed transaction ", last, " as its last one");
  return MakeError(
      Reason::kVersionMismatch,
      Cat("Writer '", Shown(command.id), "' ", what, ", so transaction ", command.sequence,
          " was rejected. If another instance uses this name, stop one of them. "
          "Otherwise open the writer again: its next number is ",
          last + 1, "."),
      {{"writer", Shown(command.id)}, {"last_sequence", Cat(last)}});
}

}  // namespace

std::optional<WriteTicket> TransactionCoordinator::TakeTicket(const std::string& name) {
  if (spare_tickets_.empty()) {
    const std::optional<ProducerId> fresh = NewProducerId(name);
    if (!fresh.has_value()) return std::nullopt;
    writers_producers_.insert(*fresh);
    return WriteTicket{{*fresh, ProducerEpoch(0)}, TransactionNumber(1)};
  }
  // The newest, so that partitions have few producers to remember.
  const WriteTicket last = spare_tickets_.back();
  spare_tickets_.pop_back();
  const ProducerEpoch epoch(static_cast<int16_t>(last.producer.epoch.value() + 1));
  return WriteTicket{{last.producer.id, epoch}, last.number + 1};
}

void TransactionCoordinator::ReturnTicket(const Transaction& finished) {
  if (finished.producer.epoch >= options_.epoch_max) writers_producers_.erase(finished.producer.id);
  if (writers_producers_.contains(finished.producer.id)) {
    spare_tickets_.push_back({finished.producer, finished.number});
  }
}

bool TransactionCoordinator::Decide(BeginWriteCommand& command) {
  Id* id = Find(command.id);
  const WriterCommit none;
  const WriterCommit* const last = id == nullptr ? &none : id->second.writer();
  if (last == nullptr) return Answer(command.reply, NotAWriter(command.id));
  if (command.sequence == last->sequence && command.digest == last->digest) {
    return Answer(command.reply, last->answer);
  }
  if (id != nullptr && id->second.open.has_value()) return false;  // it might be this one
  if (command.sequence - 1 != last->sequence) {
    return Answer(command.reply, OtherSequence(command, last->sequence));
  }
  if (id != nullptr && id->second.ending.size() >= kEndingTransactionsMax) return false;
  const IdCost growth = {.ids = id == nullptr,
                         .participant_bytes = ParticipantBytes(command.participants.all.size()),
                         .writes = 1};
  absl::Status room =
      MakeRoom(growth, id == nullptr ? command.owner : id->second.owner, command.id);
  if (spare_tickets_.empty() && writers_producers_.size() >= kRunningWritesMax) {
    room =
        MakeError(Reason::kOverloaded,
                  Cat("The coordinator runs ", kRunningWritesMax,
                      " transactions of writers, which is its limit. Retry after a short pause."));
  }
  if (!room.ok()) return Answer(command.reply, room);
  const std::optional<WriteTicket> ticket = TakeTicket(command.id);
  if (!ticket.has_value()) return false;
  if (id == nullptr)
    id = &*ids_.emplace(command.id, IdState{.kind = none, .owner = command.owner}).first;
  Open(*id, ticket->producer, ticket->number, kWriteTimeout);
  id->second.open->participants = std::move(command.participants);
  id->second.writer()->open_digest = std::move(command.digest);
  Account(*id);
  // A replaced coordinator can't store the decision, and the inquiry aborts what it has written.
  return AnswerUnproved(command.reply, *ticket);
}

bool TransactionCoordinator::Decide(FinishWriteCommand& command) {
  Id* const id = Find(command.id);
  if (id == nullptr || !id->second.open || id->second.open->producer != command.ticket.producer) {
    return Answer(command.reply,
                  MakeError(Reason::kTransactionPending,
                            "The transaction was aborted: it took too long, its coordinator has "
                            "changed, or an operator has ended it. Send it again."));
  }
  WriterCommit& writer = *id->second.writer();
  const int64_t growth = std::ssize(command.state) + std::ssize(command.answer) -
                         std::ssize(writer.state) - std::ssize(writer.answer);
  if (command.failure.ok())
    command.failure = MakeRoom({.writer_bytes = growth}, id->second.owner, command.id);
  if (!command.failure.ok()) {
    // Somebody else has written under this producer id.
    if (ReasonOf(command.failure) == Reason::kProducerFenced) {
      writers_producers_.erase(command.ticket.producer.id);
    }
    Abort(*id);
    return Answer(command.reply, command.failure);
  }
  writer = {writer.sequence + 1, std::move(writer.open_digest), std::move(command.state),
            std::move(command.answer)};
  End(*id, /*commits=*/true);
  Store(*id);
  return Answer(command.reply, true);
}

bool TransactionCoordinator::Decide(GetWriterCommand& command) {
  const Id* const id = Find(command.id);
  if (id == nullptr) return Answer(command.reply, WriterState());
  const WriterCommit* const writer = id->second.writer();
  if (writer == nullptr) return Answer(command.reply, NotAWriter(command.id));
  if (id->second.open.has_value()) return false;
  return Answer(command.reply, WriterState{writer->sequence, writer->state});
}

}  // namespace catamaran::broker
