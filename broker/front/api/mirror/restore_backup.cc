// MirrorApi: the restore of a backup.
#include "broker/front/api/handlers.h"
#include "broker/mirror/restore/from_backup.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker {

void MirrorApi::RestoreBackup(const CallContext& call, v1::RestoreBackupRequest request,
                              Reply<v1::RestoreBackupResponse> reply) {
  mirror::BackupOrder order{.topic = request.topic(),
                            .source = request.source(),
                            .replication_factor = request.replication_factor(),
                            .configs = {request.configs().begin(), request.configs().end()},
                            .leaves_no_leap = request.no_gap(),
                            .finishes = request.finish(),
                            .only_describes = request.validate_only()};
  for (const auto& each : request.partitions())
    order.partitions.push_back({Offset(each.start_offset()), Offset(each.end_offset())});
  mirror::RestoreBackup(
      *context_, call.caller, std::move(order),
      [reply = std::move(reply)](const absl::StatusOr<metadata::TopicRef>& topic) mutable {
        if (!topic.ok()) return reply(topic.status());
        v1::RestoreBackupResponse response;
        if (*topic != nullptr) {
          response.set_topic_id((*topic)->id.uuid.ToBytes());
          response.set_finishing(!(*topic)->mirror->follows());
          response.set_finished(IsSealed(**topic));
        }
        reply(std::move(response));
      });
}

void MirrorApi::RestoreBatches(const CallContext& call, v1::RestoreBatchesRequest request,
                               Reply<v1::RestoreBatchesResponse> reply) {
  const auto sent = std::make_shared<const v1::RestoreBatchesRequest>(std::move(request));
  const auto find = [context = context_, caller = call.caller, sent] {
    return mirror::FindRestoredFromBackup(*context, caller, sent->topic(), sent->topic_id());
  };
  LeaderCall<v1::RestoreBatchesRequest, v1::RestoreBatchesResponse> parts;
  parts.method = Method::kRestoreBatches;
  parts.find = [context = context_, call, sent, find]() -> absl::StatusOr<BrokerId> {
    CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic, find());
    return context->router.FindLeader(call, *topic, PartitionIndex(sent->partition()));
  };
  parts.request = [sent] { return *sent; };
  parts.deadline = context_->router.DeadlineOf(call, kForwardTime);
  parts.repeatable = true;
  parts.here = [context = context_, find](v1::RestoreBatchesRequest now,
                                          Reply<v1::RestoreBatchesResponse> answer) {
    const absl::StatusOr<CatalogTopicRef> topic = find();
    if (!topic.ok()) return answer(topic.status());
    mirror::AppendSaved(*context, *topic,
                        {PartitionIndex(now.partition()), Offset(now.offset()),
                         Offset(now.next_offset()), std::move(*now.mutable_batches())},
                        [answer = std::move(answer)](const absl::StatusOr<Offset>& end) mutable {
                          if (!end.ok()) return answer(end.status());
                          v1::RestoreBatchesResponse response;
                          response.set_end_offset(end->value());
                          answer(std::move(response));
                        });
  };
  context_->router.AtLeader(call, std::move(parts), std::move(reply));
}

}  // namespace catamaran::broker
