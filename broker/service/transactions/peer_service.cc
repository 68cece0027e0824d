// TransactionManager: sends each call of peer_calls.h to another broker, or serves it.
#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/join.h"
#include "broker/service/transactions/manager.h"
#include "broker/service/transactions/peer_calls.h"

namespace catamaran::broker {
namespace {

// Less than the whole attempt, so that a slow partition doesn't cost the results of the others.
constexpr Duration kMarkerTimeMax = kMarkerAttemptMax - kRemoteAnswerGrace;

// A part is sent once. So a duplicate, like a wrong sequence, shows that somebody else has used its
// producer id.
absl::StatusOr<std::vector<Offset>> BaseOffsetsOf(const absl::StatusOr<AppendAnswer>& answer) {
  if (!answer.ok()) return answer.status();
  std::vector<Offset> offsets;
  for (const absl::StatusOr<ProduceOutcome>& outcome : *answer) {
    if (outcome.ok() ? outcome->appended.duplicate
                     : ReasonOf(outcome.status()) == Reason::kOutOfOrderSequence) {
      return MakeError(Reason::kProducerFenced, "Another client has used the producer id.");
    }
    if (!outcome.ok()) return outcome.status();
    offsets.push_back(outcome->appended.base_offset);
  }
  return offsets;
}

}  // namespace

void TransactionManager::Permit(BrokerId broker, PermitCommand command,
                                Reply<TransactionNumber> reply) {
  if (router().IsRemote(broker)) {
    kPermitCall.Send(router(), broker, std::move(command), kTransactionWaitMax, kAnyAnswer,
                     std::move(reply));
    return;
  }
  std::string id = command.id;
  command.reply = std::move(reply);
  coordinators_->Submit(std::move(id), std::move(command));
}

void TransactionManager::Inquire(BrokerId broker, Inquiries inquiries, Reply<InquiryAnswer> reply) {
  if (router().IsRemote(broker)) {
    const auto fits = [count = inquiries.all.size()](const InquiryAnswer& answer) {
      return answer.ages.size() <= count &&
             absl::c_all_of(answer.orphans, [count](size_t index) { return index < count; });
    };
    kInquireCall.Send(router(), broker, std::move(inquiries), kTransactionWaitMax, fits,
                      std::move(reply));
    return;
  }
  coordinators_->SubmitAt(inquiries.coordinator,
                          InquireCommand{std::move(inquiries.all), std::move(reply)});
}

void TransactionManager::AbortProducer(BrokerId broker, ProducerPair producer, Reply<bool> reply) {
  if (router().IsRemote(broker)) {
    kAbortProducerCall.Send(router(), broker, producer, kTransactionWaitMax, kAnyAnswer,
                            std::move(reply));
    return;
  }
  coordinators_->SubmitAt(CoordinatorOf(producer.id),
                          AbortTransactionCommand{producer, std::move(reply)});
}

void TransactionManager::WritePart(BrokerId broker, TransactionPart part,
                                   Reply<std::vector<Offset>> reply) {
  if (router().IsRemote(broker)) {
    const auto fits = HasEntries(part.batches.size());
    kWritePartCall.Send(router(), broker, std::move(part), kWritePartTimeMax, fits,
                        std::move(reply));
    return;
  }
  using Offsets = absl::StatusOr<std::vector<Offset>>;
  const auto join = Join<Offsets>::Of(size_t{!part.group.empty()} + size_t{!part.batches.empty()},
                                      std::vector<Offset>(), std::move(reply));
  if (!part.group.empty()) {
    CommitCommand commit = {.group = part.group,
                            .member_id = std::move(part.member_id),
                            .member_epoch = part.member_epoch};
    commit.owner = std::move(part.owner);
    commit.transaction = {.producer = part.ticket.producer, .number = part.ticket.number};
    for (ProcessedRange& range : part.processed) {
      commit.offsets.emplace_back(range.partition, std::move(range.next));
      commit.transaction->first_offsets.push_back(range.first);
    }
    commit.reply = [join](const absl::StatusOr<std::vector<absl::Status>>& stored) {
      join->Add([&](Offsets& all) {
        if (!stored.ok()) all = stored.status();
      });
    };
    groups().Submit(part.group, std::move(commit));
  }
  if (part.batches.empty()) return;
  AppendRequest request = {.policy = {.deadline = context_->clock->Now() + kWritePartTimeMax},
                           .batches_max = SIZE_MAX,
                           .checked_here_bytes_max = kValidateInlineBytesMax / 16};
  for (TransactionPart::Batch& batch : part.batches) {
    request.batches.push_back({{batch.partition.topic, batch.partition.partition},
                               std::move(batch.bytes),
                               {{.number = part.ticket.number, .starts_at_zero = true}}});
  }
  broker::Append(
      *context_, {.caller = BrokerItself(), .forwarded = true}, std::move(request), [] {},
      [join](const absl::StatusOr<AppendAnswer>& answer) {
        join->Add([&](Offsets& all) {
          if (all.ok()) all = BaseOffsetsOf(answer);
        });
      });
}

void TransactionManager::AppendMarker(const PartitionAddress& address, const Marker& marker,
                                      std::optional<Offset> orphan_at, ProduceReply reply) {
  const auto found = FindLedPartition(*context_, BrokerItself(), Operation::kWrite, address);
  if (!found.ok()) return reply(found.status());
  context_->replicas->Produce(*found->topic, found->partition,
                              {.batch = EncodeMarker(marker, context_->clock->WallNow()),
                               .raise_to_sync = true,
                               .deadline = context_->clock->Now() + kMarkerTimeMax,
                               .expected_epoch = address.leader_epoch,
                               .transaction = {.orphan_at = orphan_at},
                               .reply = std::move(reply)});
}

void TransactionManager::WriteMarkers(BrokerId broker, MarkerOrder order,
                                      Reply<Participants> reply) {
  if (router().IsRemote(broker)) {
    kWriteMarkersCall.Send(router(), broker, std::move(order), kMarkerTimeMax, kAnyAnswer,
                           std::move(reply));
    return;
  }
  const Marker& marker = order.marker;
  const auto join = Join<Participants>::Of(order.participants.all.size(), {}, std::move(reply));
  for (const Participant& participant : order.participants.all) {
    const auto done = [join, participant](const auto& outcome) {
      join->Add([&](Participants& marked) {
        if (outcome.ok()) marked.all.insert(participant);
      });
    };
    if (const auto* partition = std::get_if<TopicPartitionId>(&participant)) {
      permits_.Remove({marker.producer.id, *partition}, marker.number);
      AppendMarker({partition->topic, partition->partition}, marker, std::nullopt, done);
    } else {
      const std::string& group = std::get<std::string>(participant);
      groups().Submit(
          group, EndInGroupCommand{group, marker.producer.id, marker.number, marker.commits, done});
    }
  }
}

}  // namespace catamaran::broker
