// Transactions: the batches and offsets of Kafka's producers, which need a permit.
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/security/budgets.h"
#include "broker/service/transactions/manager.h"
#include "broker/service/transactions/targets.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker {
namespace {

// `command.reply` gets only rejections: whatever became of the call, nothing else was written.
void AskForPermit(const ServiceContext& context, TransactionManager& manager,
                  PermitCommand command) {
  if (command.producer.id.value() < 0 || command.producer.epoch.value() < 0) {
    return command.reply(UnknownTransactionalId(command.id));
  }
  command.participants.revision = context.metadata->image()->revision();
  auto rejecting = [reply = std::exchange(command.reply, nullptr)](
                       const absl::StatusOr<TransactionNumber>& number) mutable {
    const bool is_unanswered = !number.ok() && (OutcomeOf(number.status()) == Outcome::kUnknown ||
                                                ReasonOf(number.status()) == Reason::kShuttingDown);
    if (!is_unanswered) return reply(number);
    reply(CoordinatorChanges(kTransactionSubject, "it hasn't answered"));
  };
  const PartitionIndex coordinator = PartitionForKey(command.id, kTransactionPartitions);
  manager.Permit(manager.LeaderOf(coordinator), std::move(command), std::move(rejecting));
}

// A transactional batch of a request.
struct BatchToPermit {
  size_t index = 0;
  Permits::Key key;
  Permits::Holder holder;
  std::optional<TransactionNumber> number;
};

// A leader that was replaced lacks the batches that its successor has stored. So a wrong sequence,
// at which the producer aborts, counts only once the controller has confirmed the leader.
void ConfirmOutOfOrder(metadata::MetadataService* metadata, std::vector<BatchToPermit> refused,
                       AppendAnswer answer, Reply<AppendAnswer> reply) {
  metadata->Refresh([metadata, refused = std::move(refused), answer = std::move(answer),
                     reply = std::move(reply)](bool is_current) mutable {
    const metadata::ImageRef image = metadata->image();
    for (const BatchToPermit& batch : refused) {
      const metadata::PartitionState* const state = image->FindPartition(batch.key.second);
      if (is_current && state != nullptr && state->leader_epoch == batch.holder.leader_epoch)
        continue;
      answer[batch.index] =
          MakeError(Reason::kLeaderUnknown,
                    "This broker might not lead the partition any more. The batch "
                    "was rejected. Retry after a short pause.");
    }
    reply(std::move(answer));
  });
}

// Forgets the permits that partitions refuse.
Reply<AppendAnswer> CheckingRefusals(metadata::MetadataService* metadata,
                                     std::shared_ptr<TransactionManager> manager,
                                     std::vector<BatchToPermit> batches,
                                     Reply<AppendAnswer> reply) {
  return [metadata, manager = std::move(manager), batches = std::move(batches),
          reply = std::move(reply)](absl::StatusOr<AppendAnswer> answer) mutable {
    std::vector<BatchToPermit> refused;
    for (const BatchToPermit& batch : batches) {
      if (!answer.ok() || !batch.number || (*answer)[batch.index].ok()) continue;
      const Reason reason = ReasonOf((*answer)[batch.index].status());
      if (reason == Reason::kTransactionPending)
        manager->permits().Remove(batch.key, *batch.number);
      if (reason == Reason::kOutOfOrderSequence) refused.push_back(batch);
    }
    if (refused.empty()) return reply(std::move(answer));
    ConfirmOutOfOrder(metadata, std::move(refused), *std::move(answer), std::move(reply));
  };
}

}  // namespace

void Transactions::Append(const CallContext& call, const TransactionalSender& sender,
                          AppendRequest request, Task dispatched, Reply<AppendAnswer> reply) {
  const absl::Status allowed = Authorize(call, Operation::kWrite, sender.id);
  const MonotonicTime now = context_->clock->Now();
  PermitCommand command = {.id = sender.id, .adds = sender.adds};
  std::vector<BatchToPermit> batches;
  for (size_t i = 0; i < request.batches.size(); ++i) {
    // An error in the place of its topic is a batch's answer.
    PartitionAddress& address = request.batches[i].partition;
    const absl::StatusOr<BatchHeader> header = ParseBatchHeader(request.batches[i].bytes);
    if (!allowed.ok()) address.topic = allowed;
    if (!allowed.ok() || !header.ok() || !header->is_transactional() || header->is_control())
      continue;
    const auto found = FindLedPartition(*context_, call.caller, Operation::kWrite, address);
    const ProducerPair producer = {header->producer_id, header->producer_epoch};
    if (batches.empty()) command.producer = producer;
    if (!found.ok() || producer != command.producer) {
      address.topic =
          !found.ok()
              ? found.status()
              : MakeError(
                    Reason::kInvalidRecord,
                    "The batches of a transaction's request must have one producer id and epoch.");
      continue;
    }
    const metadata::TopicState& topic = *found->topic->topic;
    if (absl::Status takes = CheckTakesTransactions(topic); !takes.ok()) {
      address.topic = std::move(takes);
      continue;
    }
    const LeaderEpoch leader_epoch =
        topic.partitions[static_cast<size_t>(address.partition.value())].leader_epoch;
    BatchToPermit batch = {
        i, {producer.id, {topic.id, address.partition}}, {sender.id, producer.epoch, leader_epoch}};
    batch.number = manager_->permits().Find(batch.key, batch.holder, now);
    if (!batch.number.has_value()) command.participants.all.insert(batch.key.second);
    batches.push_back(std::move(batch));
  }
  command.reply = [this, call, now, adds = sender.adds, batches = std::move(batches),
                   request = std::move(request), dispatched = std::move(dispatched),
                   reply =
                       std::move(reply)](const absl::StatusOr<TransactionNumber>& permit) mutable {
    for (BatchToPermit& batch : batches) {
      AppendRequest::Batch& sent = request.batches[batch.index];
      if (!batch.number.has_value() && permit.ok()) {
        batch.number = *permit;
        manager_->permits().Add(batch.key, batch.holder, *permit, now);
      }
      if (batch.number.has_value()) {
        sent.transaction = {.number = *batch.number, .starts_at_zero = adds};
      } else {
        sent.partition.topic = permit.status();
      }
    }
    // With less, a failover could take a committed transaction's records.
    request.policy.acks = Acks::kAll;
    broker::Append(
        *context_, call, std::move(request), std::move(dispatched),
        CheckingRefusals(context_->metadata, manager_, std::move(batches), std::move(reply)));
  };
  if (command.participants.all.empty()) return command.reply(TransactionNumber(0));
  AskForPermit(*context_, *manager_, std::move(command));
}

void Transactions::CommitOffsets(const CallContext& call, const TransactionalSender& sender,
                                 CommitCommand command) {
  absl::Status allowed = Authorize(call, Operation::kWrite, sender.id);
  if (allowed.ok())
    allowed =
        context_->authorizer->Authorize(call.caller, Operation::kRead, GroupNamed(command.group));
  const auto place = manager_->groups().Find(command.group);
  if (allowed.ok() && (!place.ok() || place->leader != context_->self)) {
    allowed = CoordinatorMoves("this broker isn't the coordinator");
  }
  if (!allowed.ok()) return command.reply(allowed);
  command.owner = OwnerOf(context_->security, call.caller);
  PermitCommand permit = {.id = sender.id,
                          .producer = command.transaction->producer,
                          .participants = {.all = {command.group}},
                          .adds = sender.adds};
  permit.reply = [manager = manager_, command = std::move(command)](
                     const absl::StatusOr<TransactionNumber>& number) mutable {
    if (!number.ok()) return command.reply(number.status());
    command.transaction->number = *number;
    std::string group = command.group;
    manager->groups().Submit(std::move(group), std::move(command));
  };
  AskForPermit(*context_, *manager_, std::move(permit));
}

}  // namespace catamaran::broker
