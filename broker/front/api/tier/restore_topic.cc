// TierApi: what the bucket has, and its restore.
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/mirror/restore/restores.h"
#include "broker/mirror/service/changes.h"
#include "broker/mirror/service/mirrors.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker {
namespace {

using RestoreReply = Reply<v1::RestoreTopicResponse>;

// With one for each of 10,000 partitions, a response would be too large.
constexpr int kRestoreProblemsMax = 100;

absl::StatusOr<tier::Folder> FolderToRead(const ServiceContext& context, const Caller& caller,
                                          std::string_view text) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto image, ImageFor(context, caller, Operation::kAlter));
  if (image->bucket()) return tier::Folder::Parse(text, image->cluster_id().uuid);
  return MakeError(Reason::kInvalidArgument,
                   "Tiering isn't enabled in this cluster. Give all brokers the bucket's tier.url, "
                   "and run 'catamaran tier enable'.");
}

absl::StatusOr<mirror::RestoreOrder> RestoreOrderOf(const ServiceContext& context,
                                                    const Caller& caller,
                                                    const v1::RestoreTopicRequest& request) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto folder, FolderToRead(context, caller, request.folder()));
  CATAMARAN_ASSIGN_OR_RETURN(
      const auto histories,
      tier::ParseHistoryIds({request.histories().begin(), request.histories().end()}));
  const mirror::RestoreOrder order{
      .folder = folder,
      .topic = request.topic(),
      .new_name = request.new_name().empty() ? request.topic() : request.new_name(),
      .from = request.has_from_ms() ? TimestampMs(request.from_ms()) : kNoTimestamp,
      .configs = {request.configs().begin(), request.configs().end()},
      .partition_count = request.partition_count(),
      .skips_schemas = request.skip_schemas(),
      .only_describes = request.validate_only(),
      .includes_deleted = request.include_deleted(),
      .histories = histories};
  for (const std::string& name : {order.topic, order.new_name})
    CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicName(name, /*internal=*/false));
  CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicConfigs(order.configs));
  if (request.from_ms() < 0)
    return MakeError(Reason::kInvalidArgument, "`from_ms` can't be negative.");
  if (order.partition_count < 0 || order.partition_count > metadata::kPartitionsPerTopicMax)
    return MakeError(Reason::kInvalidArgument, Cat("`partition_count` must be from 0 to ",
                                                   metadata::kPartitionsPerTopicMax, "."));
  return order;
}

v1::StoredTopic StoredToProto(const tier::StoredTopic& topic) {
  v1::StoredTopic out;
  out.set_topic(topic.name);
  out.set_folder(topic.folder.ToString());
  out.set_partition_count(topic.partition_count);
  out.set_bucket_bytes(topic.bytes);
  if (topic.catalog_at != kNoTimestamp) out.set_catalog_at_ms(topic.catalog_at.value());
  if (topic.newest_record != kNoTimestamp) out.set_newest_record_ms(topic.newest_record.value());
  out.set_deleted(topic.is_deleted);
  return out;
}

v1::RestoredPartition* AddRestored(const metadata::FeedState& feed,
                                   v1::RestoreTopicResponse* response) {
  v1::RestoredPartition* out = response->add_partitions();
  out->set_partition(response->partitions_size() - 1);
  out->set_start_offset(feed.copied.origin.value());
  out->set_end_offset(feed.source_end.value());
  out->set_copied_offset((feed.restore.is_done ? feed.source_end : feed.copied.origin).value());
  return out;
}

void AddRestoreProgress(const metadata::TopicState& topic, const mirror::MirrorReport& report,
                        v1::RestoreTopicResponse* response) {
  response->set_created(true);
  response->set_finished(IsSealed(topic));
  response->mutable_stored()->set_folder(
      Cat(topic.mirror->cluster_id, "/", topic.mirror->source_id.uuid.ToString(), "/"));
  int problems = 0;
  for (size_t i = 0; i < topic.partitions.size() && topic.partitions[i].feed; ++i) {
    const metadata::FeedState& feed = *topic.partitions[i].feed;
    v1::RestoredPartition* out = AddRestored(feed, response);
    if (feed.seal.is_done) continue;
    const mirror::FeedReport& live = report.Of(topic, i);
    if (live.end >= Offset(0) || !feed.restore.is_done) out->set_copied_offset(live.end.value());
    std::string problem = live.trouble;
    if (feed.can_skip()) {
      problem = mirror::ExplainLoss(topic, PartitionIndex(out->partition()));
      out->mutable_lost()->set_first_offset(feed.stop.from.value());
      out->mutable_lost()->set_last_offset(feed.stop.to.value() - 1);
    }
    if (!problem.empty() && ++problems <= kRestoreProblemsMax) out->set_problem(problem);
  }
}

// A repetition can't change which history a restore copies.
absl::Status CheckSameHistories(const metadata::TopicState& topic,
                                const mirror::RestoreOrder& order) {
  for (const uint32_t history : order.histories) {
    const auto has_it = [history](const metadata::PartitionState& each) {
      if (!each.feed || each.feed->restore.manifest.empty()) return false;
      const auto source = tier::RestoreSource::Decode(each.feed->restore.manifest);
      return source.head.object.history() == history;
    };
    if (std::any_of(topic.partitions.begin(), topic.partitions.end(), has_it)) continue;
    return MakeError(Reason::kTopicExists,
                     Cat("Topic '", order.new_name,
                         "' already exists, and was restored from another history. Nothing was "
                         "changed. Choose another name with --as."),
                     {{"topic", order.new_name}});
  }
  return absl::OkStatus();
}

absl::StatusOr<metadata::TopicRef> FindRestored(const ServiceContext& context,
                                                const metadata::MetadataImage& image,
                                                const mirror::RestoreOrder& order) {
  const auto topic =
      FindTopic(context, image, BrokerItself(), Operation::kDescribe, order.new_name);
  if (!topic.ok()) return topic;
  if (order.HasMade(**topic)) {
    CATAMARAN_RETURN_IF_ERROR(CheckSameHistories(**topic, order));
    return topic;
  }
  return MakeError(Reason::kTopicExists,
                   Cat("Topic '", order.new_name,
                       "' already exists, and wasn't restored from this stored topic. Choose "
                       "another name with --as. Only if 'catamaran cluster apply' has just created "
                       "it, and it has no records, delete it first."),
                   {{"topic", order.new_name}});
}

void AnswerRestore(const ServiceContext* context, const mirror::RestoreOrder& order,
                   RestoreReply reply, const absl::StatusOr<mirror::Opened>& opened) {
  if (!opened.ok()) return reply(opened.status());
  const metadata::ImageRef image = context->metadata->image();
  v1::RestoreTopicResponse response;
  response.set_revision(image->revision().value());
  if (!opened->is_finished) return reply(response);
  if (!opened->topics.empty()) *response.mutable_stored() = StoredToProto(opened->topics.front());
  response.mutable_stored()->set_topic(order.topic);
  for (const std::string& note : opened->notes.all()) response.add_notes(note);
  if (order.only_describes && !opened->topics.empty()) {
    for (const metadata::FeedState& feed : opened->feeds) AddRestored(feed, &response);
    response.set_finished(true);
    return reply(response);
  }
  const absl::StatusOr<metadata::TopicRef> topic = FindRestored(*context, *image, order);
  if (!topic.ok()) return reply(topic.status());
  context->mirrors->Gather(
      "", [topic, response, reply = std::move(reply)](const mirror::MirrorReport& report) mutable {
        AddRestoreProgress(**topic, report, &response);
        reply(response);
      });
}

void AcceptRestoreLoss(const ServiceContext* context, const Caller& caller,
                       const mirror::RestoreOrder& order, int64_t revision, RestoreReply reply) {
  reply = Audited(context->security.audit, caller,
                  {{"restore_topic", "topic", order.new_name, "accepting loss"}}, std::move(reply));
  const auto topic = FindRestored(*context, *context->metadata->image(), order);
  if (!topic.ok()) return reply(topic.status());
  mirror::SubmitChanges(
      *context, caller,
      mirror::PlanResumption(**topic, {.to_losses = revision}, std::nullopt).commands,
      [context, order, reply = std::move(reply)](const absl::Status& status) mutable {
        if (!status.ok()) return reply(status);
        AnswerRestore(context, order, std::move(reply), mirror::Opened{.is_finished = true});
      });
}

}  // namespace

void TierApi::ListStoredTopics(const CallContext& call, v1::ListStoredTopicsRequest request,
                               Reply<v1::ListStoredTopicsResponse> reply) {
  const auto folder = FolderToRead(*context_, call.caller, request.cluster_id());
  if (!folder.ok()) return reply(folder.status());
  context_->mirrors->restores().Open(
      call.caller, {.folder = *folder, .only_describes = true},
      [reply = std::move(reply)](const absl::StatusOr<mirror::Opened>& opened) mutable {
        if (!opened.ok()) return reply(opened.status());
        v1::ListStoredTopicsResponse response;
        response.set_finished(opened->is_finished);
        for (const tier::StoredTopic& topic : opened->topics)
          *response.add_topics() = StoredToProto(topic);
        for (const std::string& note : opened->notes.all()) response.add_notes(note);
        reply(response);
      });
}

// Another broker might have created or deleted the topic a moment ago.
void TierApi::RestoreTopic(const CallContext& call, v1::RestoreTopicRequest request,
                           RestoreReply reply) {
  const auto checked = RestoreOrderOf(*context_, call.caller, request);
  if (!checked.ok()) return reply(checked.status());
  context_->RunOnPoolWhenCurrent([context = context_, caller = call.caller, order = *checked,
                                  accepted = request.accept_loss_revision(),
                                  reply = std::move(reply)](bool is_current) mutable {
    if (!is_current)
      return reply(MakeError(Reason::kLeaderUnknown,
                             "This broker can't reach the controller. Retry after a short pause."));
    if (accepted != 0 && !order.only_describes)
      return AcceptRestoreLoss(context, caller, order, accepted, std::move(reply));
    context->mirrors->restores().Open(
        caller, order, [context, order, then = std::move(reply)](const auto& opened) mutable {
          AnswerRestore(context, order, std::move(then), opened);
        });
  });
}

}  // namespace catamaran::broker
