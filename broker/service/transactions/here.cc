// TransactionNetwork: what this broker does when it's asked, by another broker or by itself.
#include <utility>

#include "base/error.h"
#include "base/join.h"
#include "broker/service/transactions/network.h"

namespace catamaran::broker {
namespace {

// Less than the whole attempt, so that a slow partition doesn't cost the results of the others.
constexpr Duration kMarkerTimeMax = kMarkerAttemptMax - std::chrono::seconds(1);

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

void TransactionNetwork::Permit(PermitCommand command) {
  std::string id = command.id;
  coordinators_->Submit(std::move(id), std::move(command));
}

void TransactionNetwork::Inquire(PartitionIndex coordinator, InquireCommand command) {
  coordinators_->SubmitAt(coordinator, std::move(command));
}

void TransactionNetwork::AbortProducer(ProducerPair producer, Reply<bool> reply) {
  coordinators_->SubmitAt(CoordinatorOf(producer.id),
                          AbortTransactionCommand{producer, std::move(reply)});
}

void TransactionNetwork::WritePart(TransactionPart part, Reply<std::vector<Offset>> reply) {
  using Offsets = absl::StatusOr<std::vector<Offset>>;
  const auto join = Join<Offsets>::Of(size_t{!part.group.empty()} + size_t{!part.batches.empty()},
                                      std::vector<Offset>(), std::move(reply));
  if (!part.group.empty()) {
    CommitCommand commit = {.group = part.group,
                            .member_id = std::move(part.member_id),
                            .member_epoch = part.member_epoch,
                            .offsets = std::move(part.offsets)};
    commit.owner = std::move(part.owner);
    commit.transaction = {.producer = part.ticket.producer,
                          .number = part.ticket.number,
                          .first_offsets = std::move(part.first_offsets)};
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

void TransactionNetwork::AppendMarker(const PartitionAddress& address, const Marker& marker,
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

void TransactionNetwork::WriteMarkers(MarkerOrder order, Reply<std::set<Participant>> reply) {
  const Marker& marker = order.marker;
  const auto join =
      Join<std::set<Participant>>::Of(order.participants.all.size(), {}, std::move(reply));
  for (const Participant& participant : order.participants.all) {
    const auto done = [join, participant](const auto& outcome) {
      join->Add([&](std::set<Participant>& marked) {
        if (outcome.ok()) marked.insert(participant);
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
