// Transactions: the calls that a coordinator answers.
#include "broker/service/transactions/transactions.h"

#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/security/budgets.h"
#include "broker/service/admin/audited.h"
#include "broker/service/read.h"
#include "broker/service/rights.h"
#include "broker/service/transactions/manager.h"
#include "broker/service/transactions/marker_waits.h"
#include "broker/service/transactions/watch.h"

namespace catamaran::broker {
namespace {

// Readers and the producer notice an abort, so it's logged also without an audit log.
Reply<bool> LoggingAbort(std::shared_ptr<TransactionManager> manager, const Caller& caller,
                         const std::string& whose, Reply<bool> reply) {
  return [manager = std::move(manager),
          text = Cat(caller.principal, " aborted the open transaction of ", whose,
                     ". Check that its producer sends the records again."),
          reply = std::move(reply)](const absl::StatusOr<bool>& aborted) mutable {
    if (aborted.ok()) manager->Warn(text);
    reply(aborted);
  };
}

}  // namespace

Transactions::Transactions(const ServiceContext* context,
                           std::shared_ptr<TransactionManager> manager,
                           std::shared_ptr<TransactionWatch> watch)
    : context_(context),
      manager_(std::move(manager)),
      watch_(std::move(watch)),
      marker_waits_(std::make_shared<MarkerWaits>(context, manager_)) {}

void Transactions::AwaitMarkers(FoundPartition partition, Reply<PartitionView> reply) {
  marker_waits_->Await(std::move(partition), std::move(reply));
}

absl::Status Transactions::Authorize(const CallContext& call, Operation operation,
                                     const std::string& id) const {
  CATAMARAN_RETURN_IF_ERROR(
      context_->authorizer->Authorize(call.caller, operation, TransactionalIdNamed(id)));
  if (IsPrintableName(id)) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   Cat("A transactional id or writer must have 1 to ", kGroupNameBytesMax,
                       " bytes of UTF-8, without control characters."),
                   {{"limit", Cat(kGroupNameBytesMax)}});
}

void Transactions::Locate(const CallContext& call, Operation operation, const std::string& id,
                          bool create, Reply<BrokerId> found) {
  if (absl::Status allowed = Authorize(call, operation, id); !allowed.ok()) return found(allowed);
  manager_->coordinators().Locate(
      id, create, call.deadline,
      [id, found = std::move(found)](
          const absl::StatusOr<TransactionCoordinators::Place>& place) mutable {
        if (place.ok()) return found(place->leader);
        const bool has_none = ReasonOf(place.status()) == Reason::kUnknownTopic;
        found(has_none ? UnknownTransactionalId(id) : place.status());
      });
}

std::set<BrokerId> Transactions::Coordinators() const {
  std::set<BrokerId> leaders;
  if (const metadata::TopicRef topic = context_->metadata->image()->FindTopic(kTransactionsTopic)) {
    for (const metadata::PartitionState& partition : topic->partitions)
      leaders.insert(partition.leader);
  }
  return leaders;
}

template <class Command>
void Transactions::Submit(const CallContext& call, Operation operation, Command command) {
  std::string id = command.id;
  if (absl::Status allowed = Authorize(call, operation, id); !allowed.ok())
    return command.reply(allowed);
  if constexpr (requires { command.owner; })
    command.owner = OwnerOf(context_->security, call.caller);
  if constexpr (requires { command.participants; }) {
    command.participants.revision = context_->metadata->image()->revision();
    for (const Participant& participant : command.participants.all) {
      const auto* const group = std::get_if<std::string>(&participant);
      if (group == nullptr || IsPrintableName(*group)) continue;
      return command.reply(MakeError(Reason::kInvalidArgument, "The group's name isn't valid.",
                                     {{"field", "group"}}));
    }
  }
  manager_->coordinators().Submit(std::move(id), std::move(command));
}

void Transactions::Init(const CallContext& call, InitProducerCommand command) {
  absl::Status status = Authorize(call, Operation::kWrite, command.id);
  if (status.ok() && (command.timeout <= Duration(0) || command.timeout > kTransactionTimeoutMax)) {
    const int64_t max = kTransactionTimeoutMax / std::chrono::milliseconds(1);
    status = MakeError(Reason::kInvalidArgument,
                       Cat("A transaction's timeout must be 1 to ", max, " ms."),
                       {{"timeout_ms_max", Cat(max)}});
  }
  if (!status.ok()) return command.reply(status);
  Submit(call, Operation::kWrite, std::move(command));
}

void Transactions::Add(const CallContext& call, PermitCommand command) {
  Submit(call, Operation::kWrite, std::move(command));
}

void Transactions::End(const CallContext& call, EndTransactionCommand command) {
  Submit(call, Operation::kWrite, std::move(command));
}

void Transactions::BeginWrite(const CallContext& call, BeginWriteCommand command) {
  Submit(call, Operation::kWrite, std::move(command));
}

void Transactions::GetWriter(const CallContext& call, GetWriterCommand command) {
  Submit(call, Operation::kDescribe, std::move(command));
}

void Transactions::Describe(const CallContext& call, DescribeTransactionCommand command) {
  command.reply = [context = context_, caller = call.caller, reply = std::move(command.reply)](
                      absl::StatusOr<TransactionDescription> description) mutable {
    if (!description.ok()) return reply(std::move(description));
    const metadata::ImageRef image = context->metadata->image();
    std::erase_if(description->participants, [&](const Participant& participant) {
      if (const auto* group = std::get_if<std::string>(&participant)) {
        return !context->authorizer->May(caller, Operation::kDescribe, GroupNamed(*group));
      }
      const TopicId topic = std::get<TopicPartitionId>(participant).topic;
      return image->FindTopic(topic) == nullptr || !MayDescribe(*context, *image, caller, topic);
    });
    if (absl::Status admitted = CheckAdmitted(*context->authorizer, caller); !admitted.ok()) {
      return reply(admitted);
    }
    reply(std::move(description));
  };
  Submit(call, Operation::kDescribe, std::move(command));
}

CallContext Transactions::ForAbort(const CallContext& call) const {
  if (!context_->authorizer->May(call.caller, Operation::kAlter, kTheCluster)) return call;
  return {.deadline = call.deadline, .caller = BrokerItself(), .forwarded = call.forwarded};
}

void Transactions::Abort(const CallContext& call, const std::string& id, Reply<bool> reply) {
  if (absl::Status allowed = Authorize(ForAbort(call), Operation::kWrite, id); !allowed.ok())
    return reply(allowed);
  reply = Audited(context_->security.audit, call.caller,
                  {{"abort_transaction", "transactional id", id}}, std::move(reply));
  reply = LoggingAbort(manager_, call.caller, Cat("'", id, "'"), std::move(reply));
  manager_->coordinators().Submit(id, AbortTransactionCommand{id, std::move(reply)});
}

void Transactions::Delete(const CallContext& call, const std::string& id, Reply<bool> reply) {
  if (absl::Status allowed = Authorize(ForAbort(call), Operation::kWrite, id); !allowed.ok())
    return reply(allowed);
  reply = Audited(context_->security.audit, call.caller,
                  {{"delete_transactional_id", "transactional id", id}}, std::move(reply));
  manager_->coordinators().Submit(id, DeleteIdCommand{id, std::move(reply)});
}

void Transactions::AbortProducer(const CallContext& call, ProducerPair producer,
                                 Reply<bool> reply) {
  absl::Status status =
      context_->authorizer->Authorize(call.caller, Operation::kAlter, kTheCluster);
  if (status.ok() &&
      (producer.id.value() < 0 || producer.epoch.value() < 0 || Coordinators().empty())) {
    status = MakeError(Reason::kInvalidTransactionState, "This producer has no open transaction.");
  }
  if (!status.ok()) return reply(status);
  reply = Audited(context_->security.audit, call.caller,
                  {{"abort_transaction", "cluster", "", Cat("producer ", producer.id.value())}},
                  std::move(reply));
  reply =
      LoggingAbort(manager_, call.caller, Cat("producer ", producer.id.value()), std::move(reply));
  manager_->AbortProducer(manager_->LeaderOf(CoordinatorOf(producer.id)), producer,
                          std::move(reply));
}

void Transactions::List(const CallContext& call, TransactionFilter filter,
                        absl::AnyInvocable<void(TransactionListing)> reply) {
  const Authorizer* const authorizer = context_->authorizer;
  if (!CheckAdmitted(*authorizer, call.caller).ok()) return reply({.is_whole = false});
  const auto listing = std::make_shared<TransactionListing>();
  const auto visible = [authorizer, caller = call.caller](const std::string& id) {
    return authorizer->May(caller, Operation::kDescribe, TransactionalIdNamed(id));
  };
  manager_->coordinators().Visit(
      [listing, visible, clock = context_->clock,
       filter = std::move(filter)](const TransactionCoordinator& core) {
        for (TransactionDescription& one : core.List(filter, visible, clock->Now())) {
          listing->transactions.push_back(std::move(one));
        }
      },
      [listing, authorizer, caller = call.caller, reply = std::move(reply)](bool all) mutable {
        listing->is_whole = all && CheckAdmitted(*authorizer, caller).ok();
        reply(std::move(*listing));
      });
}

void Transactions::DescribeProducers(const CallContext& call, const PartitionAddress& partition,
                                     Reply<std::vector<storage::ProducerDescription>> reply) {
  const auto found = FindInSyncPartition(*context_, call.caller, partition);
  if (!found.ok()) return reply(found.status());
  OffsetCommand command;
  command.wants_producers = true;
  command.reply = [reply = std::move(reply)](absl::StatusOr<OffsetAnswer> answer) mutable {
    if (!answer.ok()) return reply(answer.status());
    reply(std::move(answer->producers));
  };
  context_->replicas->ListOffset(*found->topic, found->partition, std::move(command));
}

OpenTransactionStats Transactions::stats() const { return watch_->stats(); }

}  // namespace catamaran::broker
