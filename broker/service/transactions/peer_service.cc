// TransactionManager: sends each call of peer_calls.h to another broker, or serves it.
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/join.h"
#include "broker/service/transactions/manager.h"
#include "broker/service/transactions/peer_calls.h"

namespace catamaran::broker {
namespace {

// Less than the whole attempt, so that a slow partition doesn't cost the results of the others.
constexpr Duration kMarkerTimeMax = kMarkerAttemptMax - kRemoteAnswerGrace;

// A full partition usually has room again after a few writes.
constexpr Duration kRoomWaitMax = kWritePartTimeMax / 2;

// No batch is sent again once it's stored. So a duplicate, like a wrong sequence, shows this.
absl::Status ProducerIdWasUsed() {
  return MakeError(Reason::kProducerFenced, "Another client has used the producer id.");
}

bool CopiesMarkers(const ServiceContext& context, const TopicPartitionId& id) {
  const metadata::ImageRef image = context.metadata->image();
  const metadata::PartitionState* state = image->FindPartition(id);
  return state != nullptr && state->is_fed() &&
         state->feed->join.step == metadata::Joining::kDone &&
         image->FindTopic(id.topic)->mirror->follows();
}

// Appends the batches of a part. Those that find no room in their partition are sent again, since a
// refusal would abort what the other partitions have stored, and its retry would add to the load.
class PartAppend : public std::enable_shared_from_this<PartAppend> {
 public:
  PartAppend(const ServiceContext* context, TransactionPart part, Reply<std::vector<Offset>> reply)
      : context_(context),
        began_(context->clock->Now()),
        part_(std::move(part)),
        reply_(std::move(reply)),
        bases_(part_.batches.size()) {
    for (size_t i = 0; i < bases_.size(); ++i) open_.push_back(i);
  }

  void Send() {
    AppendRequest request = {.policy = {.deadline = began_ + kWritePartTimeMax},
                             .batches_max = SIZE_MAX,
                             .checked_here_bytes_max = kValidateInlineBytesMax / 16};
    for (const size_t index : open_) {
      const TransactionPart::Batch& batch = part_.batches[index];
      request.batches.push_back({{batch.partition.topic, batch.partition.partition},
                                 batch.bytes,
                                 {{.number = part_.ticket.number, .starts_at_zero = true}}});
    }
    broker::Append(
        *context_, {.caller = BrokerItself(), .forwarded = true}, std::move(request), [] {},
        [self = shared_from_this()](const absl::StatusOr<AppendAnswer>& answer) {
          answer.ok() ? self->OnAnswer(*answer) : self->reply_(answer.status());
        });
  }

 private:
  void OnAnswer(const AppendAnswer& answer) {
    std::set<TopicPartitionId> full;
    absl::Status refusal;
    const std::vector<size_t> sent = std::exchange(open_, {});
    for (size_t i = 0; i < sent.size(); ++i) {
      const absl::StatusOr<ProduceOutcome>& outcome = answer[i];
      const TopicPartitionId& partition = part_.batches[sent[i]].partition;
      if (outcome.ok() && !outcome->appended.duplicate) {
        bases_[sent[i]] = outcome->appended.base_offset;
        continue;
      }
      if (outcome.ok()) return reply_(ProducerIdWasUsed());
      const Reason reason = ReasonOf(outcome.status());
      // The batches behind a refused one are out of order.
      if (reason != Reason::kOverloaded && !full.contains(partition)) {
        return reply_(reason == Reason::kOutOfOrderSequence ? ProducerIdWasUsed()
                                                            : outcome.status());
      }
      full.insert(partition);
      refusal.Update(outcome.status());
      open_.push_back(sent[i]);
    }
    if (open_.empty()) return reply_(std::move(bases_));
    const auto gives_up = [context = context_, until = began_ + kRoomWaitMax] {
      return context->activity->stopping || context->clock->Now() >= until;
    };
    if (gives_up()) return reply_(refusal);
    context_->router.RetrySoon([self = shared_from_this(), gives_up, refusal] {
      gives_up() ? self->reply_(refusal) : self->Send();
    });
  }

  const ServiceContext* const context_;
  const MonotonicTime began_;
  const TransactionPart part_;
  Reply<std::vector<Offset>> reply_;
  std::vector<Offset> bases_;  // of each batch
  std::vector<size_t> open_;   // the batches that aren't stored yet
};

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
  coordinators_->SubmitAt(
      inquiries.coordinator,
      InquireCommand{std::move(inquiries.all), std::move(reply), inquiries.asks_undecided});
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
  std::make_shared<PartAppend>(context_, std::move(part), [join](Offsets stored) {
    join->Add([&](Offsets& all) {
      if (all.ok()) all = std::move(stored);
    });
  })->Send();
}

void TransactionManager::AppendMarker(const PartitionAddress& address, const Marker& marker,
                                      std::optional<Offset> orphan_at, ProduceReply reply) {
  if (!address.topic.ok()) return reply(address.topic.status());
  // A topic in the trash takes it, too. The replica decides whether a mirrored topic does.
  const absl::StatusOr<CatalogTopicRef> topic = context_->catalog->FindById(*address.topic);
  if (!topic.ok()) return reply(topic.status());
  absl::Status takes = context_->catalog->CheckLeader(**topic, address.partition);
  takes.Update(CheckNotInternal(*(*topic)->topic));
  if (!takes.ok()) return reply(takes);
  context_->replicas->Produce(**topic, address.partition,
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
    const auto ended = [join, participant](bool is_marked) {
      join->Add([&](Participants& marked) {
        if (is_marked) marked.all.insert(participant);
      });
    };
    const auto done = [ended](const auto& outcome) { ended(outcome.ok()); };
    if (const auto* partition = std::get_if<TopicPartitionId>(&participant)) {
      permits_.Remove({marker.producer.id, *partition}, marker.number);
      if (!CopiesMarkers(*context_, *partition)) {
        AppendMarker({partition->topic, partition->partition}, marker, std::nullopt, done);
        continue;
      }
      // It was adopted meanwhile, and has no open records of ours. Or it was just promoted.
      context_->metadata->Refresh([context = context_, id = *partition, ended](bool is_current) {
        ended(is_current && CopiesMarkers(*context, id));
      });
    } else {
      const std::string& group = std::get<std::string>(participant);
      groups().Submit(
          group, EndInGroupCommand{group, marker.producer.id, marker.number, marker.commits, done});
    }
  }
}

}  // namespace catamaran::broker
