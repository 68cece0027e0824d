#include "broker/service/produce/leader_append.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "base/error.h"
#include "broker/routing/router.h"
#include "broker/routing/wire_error.h"
#include "catamaran/v1/batch_service.pb.h"

namespace catamaran::broker {
namespace {

v1::Acks EncodeAcks(Acks acks) {
  switch (acks) {
    case Acks::kNone:
      return v1::ACKS_NONE;
    case Acks::kLeader:
      return v1::ACKS_LEADER;
    case Acks::kAll:
      break;
  }
  return v1::ACKS_ALL;
}

ProduceOutcome ReceiptIn(const v1::AppendResult& result) {
  const v1::Receipt& receipt = result.receipt();
  ProduceOutcome outcome;
  outcome.appended = {Offset(receipt.base_offset()), Offset(receipt.last_offset()),
                      TimestampMs(receipt.log_append_time_ms()), receipt.duplicate()};
  outcome.leader_epoch = LeaderEpoch(receipt.leader_epoch());
  outcome.replicas_written = receipt.replicas_written();
  outcome.replicas_synced = receipt.replicas_synced();
  outcome.log_start = Offset(result.log_start_offset());
  outcome.offset_checked = receipt.offset_checked();
  return outcome;
}

// What goes to another broker in one call.
struct Parcel {
  BrokerId leader = kNoBroker;
  size_t bytes = 0;
  std::vector<OutgoingBatch> batches;
};

class LeaderAppend : public std::enable_shared_from_this<LeaderAppend> {
 public:
  LeaderAppend(const ServiceContext* context, const CallContext& call, const AckPolicy& policy)
      : context_(context), call_(call), policy_(policy) {}

  void Send(const CatalogTopicRef& topic, std::vector<OutgoingBatch> batches, bool may_try_again) {
    std::vector<Parcel> parcels;
    for (OutgoingBatch& batch : batches) {
      const absl::StatusOr<BrokerId> server =
          context_->router.FindLeader(call_, *topic, batch.partition);
      if (!server.ok()) {
        batch.reply(server.status());
      } else if (*server == context_->catalog->self()) {
        AppendHere(topic, std::move(batch));
      } else {
        Pack(*server, std::move(batch), &parcels);
      }
    }
    for (Parcel& parcel : parcels) AppendThere(topic, std::move(parcel), may_try_again);
  }

 private:
  void Pack(BrokerId leader, OutgoingBatch batch, std::vector<Parcel>* parcels) const {
    // Only the last parcel for this leader can have room.
    auto last = std::find_if(parcels->rbegin(), parcels->rend(),
                             [leader](const Parcel& parcel) { return parcel.leader == leader; });
    const size_t bytes = batch.batch.size();
    if (last == parcels->rend() || last->batches.size() >= kPartitionsPerRequestMax ||
        last->bytes + bytes > context_->limits.request_bytes_max * 15 / 16) {
      parcels->push_back({.leader = leader, .bytes = 0, .batches = {}});
      last = parcels->rbegin();
    }
    last->bytes += bytes;
    last->batches.push_back(std::move(batch));
  }

  void AppendHere(const CatalogTopicRef& topic, OutgoingBatch batch) {
    auto reply = [forwards = context_->router.Forwards(call_),
                  reply = std::move(batch.reply)](absl::StatusOr<ProduceOutcome> outcome) mutable {
      // kNotLeader is useless to a client that can call any broker.
      const bool moved = forwards && ReasonOf(outcome.status()) == Reason::kNotLeader;
      reply(moved ? MisroutedTwice(outcome.status()) : std::move(outcome));
    };
    if (!batch.expected_offset.has_value()) {
      return AppendValid(*context_, call_.caller, {.topic = topic, .partition = batch.partition},
                         std::move(batch.batch), policy_, context_->clock->Now(), std::move(reply));
    }
    // The way of a forwarded batch, so that only Append passes an offset on and confirms it.
    AppendRequest request;
    request.policy = policy_;
    request.batches.push_back({.partition = {topic->topic->id, batch.partition, std::nullopt},
                               .bytes = std::move(batch.batch),
                               .expected_offset = batch.expected_offset});
    Append(
        *context_, call_, std::move(request), [] {},
        [reply = std::move(reply)](absl::StatusOr<AppendAnswer> answer) mutable {
          if (!answer.ok()) return reply(answer.status());
          reply(std::move(answer->front()));
        });
  }

  void AppendThere(const CatalogTopicRef& topic, Parcel parcel, bool may_try_again) {
    const MonotonicTime now = context_->clock->Now();
    const auto kept = std::make_shared<v1::AppendBatchesRequest>();  // for the second try
    v1::AppendBatchesRequest& request = *kept;
    request.set_acks(EncodeAcks(policy_.acks));
    request.set_durability(policy_.raise_to_sync ? v1::DURABILITY_SYNC
                                                 : v1::DURABILITY_UNSPECIFIED);
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(policy_.deadline - now);
    request.set_timeout_ms(
        static_cast<int32_t>(std::clamp<int64_t>(left.count(), 1, kProduceTimeoutMsMax)));
    const std::string id = topic->topic->id.uuid.ToBytes();
    for (OutgoingBatch& batch : parcel.batches) {
      auto* entry = request.add_batches();
      entry->mutable_partition()->set_topic_id(id);
      entry->mutable_partition()->set_partition(batch.partition.value());
      entry->set_batch(std::move(batch.batch));
      if (batch.expected_offset.has_value())
        entry->set_expected_offset(batch.expected_offset->value());
    }
    const BrokerId leader = parcel.leader;
    context_->router.Call<v1::AppendBatchesResponse>(
        leader, Method::kAppendBatches, call_.caller, request,
        std::max(policy_.deadline, now) + kRemoteAnswerGrace,
        [self = shared_from_this(), topic, may_try_again, kept,
         parcel = std::move(parcel)](absl::StatusOr<v1::AppendBatchesResponse> response) mutable {
          for (int i = 0; i < kept->batches_size(); ++i) {
            parcel.batches[static_cast<size_t>(i)].batch =
                std::move(*kept->mutable_batches(i)->mutable_batch());
          }
          self->OnAnswer(topic, std::move(parcel), may_try_again, response);
        });
  }

  void OnAnswer(const CatalogTopicRef& topic, Parcel parcel, bool may_try_again,
                const absl::StatusOr<v1::AppendBatchesResponse>& response) {
    std::vector<OutgoingBatch> misrouted;
    std::set<PartitionIndex> moved;
    for (size_t i = 0; i < parcel.batches.size(); ++i) {
      OutgoingBatch& batch = parcel.batches[i];
      absl::Status status = response.status();
      if (status.ok()) {
        if (i >= static_cast<size_t>(response->results_size())) {
          batch.reply(MakeError(Reason::kOutcomeUnknown,
                                "The partition's leader didn't report whether the records were "
                                "stored. They might have been stored."));
          continue;
        }
        const v1::AppendResult& result = response->results(static_cast<int>(i));
        if (result.has_receipt()) {
          batch.reply(ReceiptIn(result));
          continue;
        }
        status = FromProto(result.error());
      }
      // A batch that was rejected because the previous one was misrouted is retried with it.
      const bool follows =
          ReasonOf(status) == Reason::kOutOfOrderSequence && moved.contains(batch.partition);
      if (!IsMisrouted(status) && !follows) {
        batch.reply(status);
        continue;
      }
      moved.insert(batch.partition);
      if (may_try_again) {
        misrouted.push_back(std::move(batch));
      } else {
        batch.reply(MisroutedTwice(status));
      }
    }
    if (!misrouted.empty()) SendAgain(topic, std::move(misrouted));
  }

  void SendAgain(const CatalogTopicRef& topic, std::vector<OutgoingBatch> batches) {
    context_->router.RetrySoon(
        [self = shared_from_this(), id = topic->topic->id, batches = std::move(batches)]() mutable {
          const absl::StatusOr<CatalogTopicRef> now =
              FindTopic(*self->context_, self->call_.caller, Operation::kWrite, id);
          if (now.ok()) {
            self->Send(*now, std::move(batches), /*may_try_again=*/false);
            return;
          }
          for (OutgoingBatch& batch : batches) batch.reply(now.status());
        });
  }

  const ServiceContext* const context_;
  const CallContext call_;
  const AckPolicy policy_;
};

}  // namespace

void AppendAtLeaders(const ServiceContext& context, const CallContext& call, CatalogTopicRef topic,
                     AckPolicy policy, std::vector<OutgoingBatch> batches) {
  policy.batches = batches.size();
  std::make_shared<LeaderAppend>(&context, call, policy)
      ->Send(topic, std::move(batches), /*may_try_again=*/true);
}

}  // namespace catamaran::broker
