// TierApi: the calls that change something.
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "broker/service/admin/tier_findings.h"
#include "broker/tier/tier.h"
#include "metadata/image/tier_records.h"

namespace catamaran::broker {
namespace {

constexpr int kTierExamplesMax = 100;

void FinishEnabling(const ServiceContext& context, const Caller& caller, bool validate_only,
                    const v1::CheckBucketResponse& checks, Reply<v1::EnableTieringResponse> reply) {
  const metadata::ImageRef image = context.metadata->image();
  v1::EnableTieringResponse response;
  *response.mutable_brokers() = checks.brokers();
  response.set_enabled(static_cast<bool>(image->bucket()));
  for (const metadata::TopicRef& topic : TopicsFor(context, *image, BrokerItself())) {
    if (!WantsTier(context, *topic)) continue;
    response.set_topic_count(response.topic_count() + 1);
    if (response.topics_size() < kTierExamplesMax &&
        MayDescribe(context, *image, caller, topic->id))
      response.add_topics(topic->name);
  }
  const auto has_failed = [](const v1::BucketCheck& check) {
    return check.failed_step() != v1::BUCKET_STEP_UNSPECIFIED;
  };
  if (validate_only || std::any_of(checks.brokers().begin(), checks.brokers().end(), has_failed))
    return reply(response);
  response.set_enabled(true);
  reply =
      Audited(context.security.audit, caller, {{"enable_tiering", "cluster"}}, std::move(reply));
  context.tier->Enable([response, reply = std::move(reply)](const absl::Status& status) mutable {
    status.ok() ? reply(response) : reply(status);
  });
}

absl::StatusOr<CatalogTopicRef> TopicToRepair(const ServiceContext& context, const Caller& caller,
                                              const v1::RepairTierRequest& request) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto image, ImageFor(context, caller, Operation::kAlter));
  CATAMARAN_RETURN_IF_ERROR(metadata::CheckTiersLevel(*image));
  return FindTopic(context, caller,
                   request.accept_loss() ? Operation::kDelete : Operation::kDescribe,
                   request.topic());
}

v1::RepairTierResponse RepairToProto(const TierRepair& repair) {
  v1::RepairTierResponse response;
  response.set_finished(repair.is_finished);
  response.set_changed(repair.has_changed);
  for (const storage::DamagedRange& range : repair.lost) {
    if (response.lost_size() == kTierExamplesMax) break;
    v1::LostOffsets* lost = response.add_lost();
    lost->set_first_offset(range.from.value());
    lost->set_last_offset(range.to.value() - 1);
  }
  return response;
}

void RepairHere(const ServiceContext* context, const Caller& caller,
                const v1::RepairTierRequest& request, Reply<v1::RepairTierResponse> reply) {
  const absl::StatusOr<CatalogTopicRef> topic = TopicToRepair(*context, caller, request);
  if (!topic.ok()) return reply(topic.status());
  const TopicPartitionId id{(*topic)->topic->id, PartitionIndex(request.partition())};
  const metadata::ImageRef image = context->metadata->image();
  const metadata::PartitionState* state = image->FindPartition(id);
  if (state == nullptr || !state->tier) {
    return reply(MakeError(
        Reason::kInvalidArgument,
        Cat("Partition ", PartitionName(request.topic(), id.partition),
            " has nothing in the bucket. 'catamaran tier describe' lists the tiered topics.")));
  }
  const std::string detail =
      Cat("partition ", request.partition(), request.accept_loss() ? ", accepting loss" : "");
  reply = Audited(context->security.audit, caller,
                  {{"repair_tier", "topic", request.topic(), detail}}, std::move(reply));
  context->tier->Repair(
      id, request.accept_loss(),
      [reply = std::move(reply)](const absl::StatusOr<TierRepair>& repair) mutable {
        repair.ok() ? reply(RepairToProto(*repair)) : reply(repair.status());
      });
}

}  // namespace

void TierApi::EnableTiering(const CallContext& call, v1::EnableTieringRequest request,
                            Reply<v1::EnableTieringResponse> reply) {
  const auto image = ImageFor(*context_, call.caller, Operation::kAlter);
  if (!image.ok()) return reply(image.status());
  if (absl::Status level = metadata::CheckTiersLevel(**image); !level.ok()) return reply(level);
  CheckBucket(
      call, {},
      [context = context_, caller = call.caller, request,
       reply = std::move(reply)](const absl::StatusOr<v1::CheckBucketResponse>& checks) mutable {
        if (!checks.ok()) return reply(checks.status());
        FinishEnabling(*context, caller, request.validate_only(), *checks, std::move(reply));
      });
}

void TierApi::RepairTier(const CallContext& call, v1::RepairTierRequest request,
                         Reply<v1::RepairTierResponse> reply) {
  LeaderCall<v1::RepairTierRequest, v1::RepairTierResponse> parts;
  parts.method = Method::kRepairTier;
  parts.find = [context = context_, call, request]() -> absl::StatusOr<BrokerId> {
    CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                               TopicToRepair(*context, call.caller, request));
    return context->router.FindLeader(call, *topic, PartitionIndex(request.partition()));
  };
  parts.request = [request] { return request; };
  parts.here = std::bind_front(RepairHere, context_, call.caller);
  parts.deadline = context_->router.DeadlineOf(call, Duration(0));
  context_->router.AtLeader(call, std::move(parts), std::move(reply));
}

void TierApi::ConfirmBucket(const CallContext& call, v1::ConfirmBucketRequest,
                            Reply<v1::ConfirmBucketResponse> reply) {
  const auto image = ImageFor(*context_, call.caller, Operation::kAlter);
  if (!image.ok()) return reply(image.status());
  reply = Audited(context_->security.audit, call.caller, {{"confirm_bucket", "cluster"}},
                  std::move(reply));
  context_->tier->Confirm([reply = std::move(reply)](const absl::StatusOr<bool>& changed) mutable {
    if (!changed.ok()) return reply(changed.status());
    v1::ConfirmBucketResponse response;
    response.set_changed(*changed);
    reply(response);
  });
}

}  // namespace catamaran::broker
