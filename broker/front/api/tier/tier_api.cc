// TierApi: the calls that change something.
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "broker/service/admin/tier_findings.h"
#include "broker/tier/histories.h"
#include "broker/tier/tier.h"
#include "metadata/image/tier_records.h"

namespace catamaran::broker {
namespace {

constexpr int kTierExamplesMax = 100;

void FinishEnabling(const ServiceContext& context, const Caller& caller,
                    const v1::EnableTieringRequest& request, const v1::CheckBucketResponse& checks,
                    Reply<v1::EnableTieringResponse> reply) {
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
  if (request.validate_only() ||
      std::any_of(checks.brokers().begin(), checks.brokers().end(), has_failed))
    return reply(response);
  response.set_enabled(true);
  reply = Audited(context.security.audit, caller,
                  {{"enable_tiering", "cluster", "", request.force() ? "forced" : ""}},
                  std::move(reply));
  context.tier->Enable(request.force(),
                       [response, reply = std::move(reply)](const absl::Status& status) mutable {
                         status.ok() ? reply(response) : reply(status);
                       });
}

Operation RightOnTopic(const v1::VerifyTierRequest&) { return Operation::kDescribe; }
Operation RightOnTopic(const v1::RepairTierRequest& request) {
  const bool changes_records = request.accept_loss() || !request.histories().empty();
  return changes_records ? Operation::kDelete : Operation::kDescribe;
}

absl::StatusOr<CatalogTopicRef> TopicOfTierCall(const ServiceContext& context, const Caller& caller,
                                                const auto& request) {
  CATAMARAN_RETURN_IF_ERROR(ImageFor(context, caller, Operation::kAlter).status());
  return FindTopic(context, caller, RightOnTopic(request), request.topic());
}

absl::StatusOr<TopicPartitionId> PartitionOfTierCall(const ServiceContext& context,
                                                     const Caller& caller, const auto& request) {
  CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                             TopicOfTierCall(context, caller, request));
  const TopicPartitionId id{topic->topic->id, PartitionIndex(request.partition())};
  const metadata::ImageRef image = context.metadata->image();
  const metadata::PartitionState* state = image->FindPartition(id);
  if (state != nullptr && state->tier) return id;
  return MakeError(
      Reason::kInvalidArgument,
      Cat("Partition ", PartitionName(request.topic(), id.partition),
          " has nothing in the bucket. 'catamaran tier describe' lists the tiered topics."));
}

template <class Request, class Response>
void AtTierLeader(const ServiceContext* context, const CallContext& call, Method method,
                  void (*here)(const ServiceContext*, const Caller&, const Request&,
                               Reply<Response>),
                  const Request& request, Reply<Response> reply) {
  LeaderCall<Request, Response> parts;
  parts.method = method;
  parts.find = [context, call, request]() -> absl::StatusOr<BrokerId> {
    CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                               TopicOfTierCall(*context, call.caller, request));
    return context->router.FindLeader(call, *topic, PartitionIndex(request.partition()));
  };
  parts.request = [request] { return request; };
  parts.here = std::bind_front(here, context, call.caller);
  parts.deadline = context->router.DeadlineOf(call, Duration(0));
  context->router.AtLeader(call, std::move(parts), std::move(reply));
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
  for (const StoredHistory& other : repair.others) {
    v1::StoredHistory* history = response.add_histories();
    history->set_id(tier::HistoryId(other.id));
    history->set_first_offset(other.from.value());
    history->set_last_offset(other.to.value() - 1);
    history->set_leader_epoch(other.epoch.value());
    if (other.newest_record != kNoTimestamp)
      history->set_newest_record_ms(other.newest_record.value());
  }
  return response;
}

v1::VerifyTierResponse VerificationToProto(const TierVerification& step) {
  v1::VerifyTierResponse response;
  response.set_next_offset(step.next.value());
  response.set_end_offset(step.end.value());
  response.set_local_start_offset(step.local_start.value());
  response.set_intact_bytes(step.intact_bytes);
  for (const auto& [range, error] : step.unreadable) {
    v1::UnreadableOffsets* out = response.add_unreadable();
    out->set_first_offset(range.from.value());
    out->set_last_offset(range.to.value() - 1);
    out->set_problem(tier::Explain(error));
  }
  return response;
}

void RepairHere(const ServiceContext* context, const Caller& caller,
                const v1::RepairTierRequest& request, Reply<v1::RepairTierResponse> reply) {
  const absl::StatusOr<TopicPartitionId> id = PartitionOfTierCall(*context, caller, request);
  if (!id.ok()) return reply(id.status());
  const auto histories =
      tier::ParseHistoryIds({request.histories().begin(), request.histories().end()});
  if (!histories.ok()) return reply(histories.status());
  std::string detail =
      Cat("partition ", request.partition(), request.accept_loss() ? ", accepting loss" : "");
  for (const std::string& history : request.histories()) detail += Cat(", history ", history);
  reply = Audited(context->security.audit, caller,
                  {{"repair_tier", "topic", request.topic(), detail}}, std::move(reply));
  context->tier->Repair(
      *id, {request.accept_loss(), *histories},
      [reply = std::move(reply)](const absl::StatusOr<TierRepair>& repair) mutable {
        repair.ok() ? reply(RepairToProto(*repair)) : reply(repair.status());
      });
}

void VerifyTierHere(const ServiceContext* context, const Caller& caller,
                    const v1::VerifyTierRequest& request, Reply<v1::VerifyTierResponse> reply) {
  const absl::StatusOr<TopicPartitionId> id = PartitionOfTierCall(*context, caller, request);
  if (!id.ok()) return reply(id.status());
  context->tier->Verify(
      *id, Offset(request.from_offset()),
      [reply = std::move(reply)](const absl::StatusOr<TierVerification>& step) mutable {
        step.ok() ? reply(VerificationToProto(*step)) : reply(step.status());
      });
}

}  // namespace

void TierApi::EnableTiering(const CallContext& call, v1::EnableTieringRequest request,
                            Reply<v1::EnableTieringResponse> reply) {
  const auto image = ImageFor(*context_, call.caller, Operation::kAlter);
  if (!image.ok()) return reply(image.status());
  CheckBucket(call, {},
              [context = context_, caller = call.caller, request, reply = std::move(reply)](
                  const absl::StatusOr<v1::CheckBucketResponse>& checks) mutable {
                if (!checks.ok()) return reply(checks.status());
                FinishEnabling(*context, caller, request, *checks, std::move(reply));
              });
}

void TierApi::RepairTier(const CallContext& call, v1::RepairTierRequest request,
                         Reply<v1::RepairTierResponse> reply) {
  AtTierLeader(context_, call, Method::kRepairTier, RepairHere, request, std::move(reply));
}

void TierApi::VerifyTier(const CallContext& call, v1::VerifyTierRequest request,
                         Reply<v1::VerifyTierResponse> reply) {
  AtTierLeader(context_, call, Method::kVerifyTier, VerifyTierHere, request, std::move(reply));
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
