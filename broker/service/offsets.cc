#include "broker/service/offsets.h"

#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/replica/driver/losses.h"
#include "broker/service/admin/audited.h"
#include "broker/service/transactions/transactions.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/table_rules.h"

namespace catamaran::broker {
namespace {

FoundOffset ToFound(const OffsetAnswer& answer, const OffsetQuery& query) {
  if (query.at_or_after.has_value()) {
    if (!answer.found.has_value()) return {};
    return {answer.found->offset, answer.found->timestamp, answer.found->leader_epoch};
  }
  const PartitionView& view = answer.view;
  using enum OffsetQuery::Place;
  if (query.place == kUploaded || query.place == kPending) {
    if (!answer.uploaded.has_value()) return {};
    return {answer.uploaded->end - (query.place == kUploaded ? 1 : 0), TimestampMs(-1),
            answer.uploaded->epoch};
  }
  const Offset start = query.place == kLocal ? answer.local_start : view.log_start;
  const Offset end = query.read_committed ? view.last_stable : view.high_watermark;
  return {query.earliest ? start : end, TimestampMs(-1), view.leader_epoch};
}

bool NeedsEnd(const OffsetQuery& query) { return query.at_or_after.has_value() || !query.earliest; }

void AskReplicaForOffset(const ServiceContext& context, const FoundPartition& partition,
                         const OffsetQuery& query, Reply<FoundOffset> reply) {
  OffsetCommand command;
  command.at_or_after = query.at_or_after;
  command.wants_end = NeedsEnd(query);
  command.read_committed = query.read_committed;
  command.expected_epoch = partition.expected_epoch;
  command.reply = [query,
                   reply = std::move(reply)](const absl::StatusOr<OffsetAnswer>& answer) mutable {
    if (!answer.ok()) return reply(answer.status());
    reply(ToFound(*answer, query));
  };
  context.replicas->ListOffset(*partition.topic, partition.partition, std::move(command));
}

// Halves the times from `best` to `latest`, after which there is no record. Looking for a time
// after all records reads nothing.
void SearchYoungest(const ServiceContext& context, const Caller& caller, OffsetQuery query,
                    FoundOffset best, int64_t latest, Reply<FoundOffset> reply) {
  if (best.timestamp.value() >= latest) return reply(best);
  const int64_t middle = std::midpoint(latest, best.timestamp.value());  // rounds towards `latest`
  query.at_or_after = TimestampMs(middle);
  FindOffset(context, caller, query,
             [=, &context, reply = std::move(reply)](absl::StatusOr<FoundOffset> found) mutable {
               if (!found.ok()) return reply(found.status());
               const bool exists = found->offset.value() >= 0;
               SearchYoungest(context, caller, query, exists ? *found : best,
                              exists ? latest : middle - 1, std::move(reply));
             });
}

// An internal topic can only be rid of damage that stops its coordinator.
absl::Status CheckDeletable(const ServiceContext& context, const metadata::TopicState& topic,
                            const DeleteRecordsRequest& request) {
  if (topic.internal && request.before.has_value()) {
    const Losses::View losses = context.replicas->losses()->view();
    const auto damage = losses.unreadable.find({topic.id, request.partition});
    if (damage != losses.unreadable.end() && damage->second.range.has_value() &&
        damage->second.range->to == *request.before) {
      return absl::OkStatus();
    }
  }
  if (metadata::IsProtected(topic.configs))
    return metadata::ProtectionError(topic, "its records can't be deleted");
  CATAMARAN_RETURN_IF_ERROR(metadata::CheckTableCanLoseRecords(topic));
  return CheckNotInternal(topic);
}

}  // namespace

void FindOffset(const ServiceContext& context, const Caller& caller, const OffsetQuery& query,
                Reply<FoundOffset> reply) {
  const bool by_time = query.at_or_after.has_value();
  if (by_time && query.at_or_after->value() < 0) {
    return reply(MakeError(Reason::kInvalidArgument,
                           absl::StrCat("`timestamp_ms` is ", query.at_or_after->value(),
                                        ". Use milliseconds since 1970, at least 0."),
                           {{"field", "timestamp_ms"}}));
  }
  const absl::StatusOr<FoundPartition> partition =
      FindLedPartition(context, caller, Operation::kDescribe, query.partition);
  if (!partition.ok()) return reply(partition.status());
  if (!query.awaits_markers || !query.read_committed || !NeedsEnd(query))
    return AskReplicaForOffset(context, *partition, query, std::move(reply));
  context.transactions->AwaitMarkers(
      *partition, [&context, partition = *partition, query,
                   reply = std::move(reply)](const absl::StatusOr<PartitionView>& view) mutable {
        if (!view.ok()) return reply(view.status());
        if (!query.at_or_after.has_value()) return reply(ToFound({*view, std::nullopt}, query));
        AskReplicaForOffset(context, partition, query, std::move(reply));
      });
}

void FindYoungest(const ServiceContext& context, const Caller& caller, const OffsetQuery& query,
                  Reply<FoundOffset> reply) {
  SearchYoungest(context, caller, query, FoundOffset(), INT64_MAX, std::move(reply));
}

void FindEndOfEpoch(const ServiceContext& context, const Caller& caller,
                    const PartitionAddress& address, LeaderEpoch epoch, Reply<FoundOffset> reply) {
  const absl::StatusOr<FoundPartition> partition =
      FindLedPartition(context, caller, Operation::kDescribe, address);
  if (!partition.ok()) return reply(partition.status());
  OffsetCommand command;
  command.wants_end = true;
  command.end_of = epoch;
  command.expected_epoch = partition->expected_epoch;
  command.reply = [epoch,
                   reply = std::move(reply)](const absl::StatusOr<OffsetAnswer>& answer) mutable {
    if (!answer.ok()) return reply(answer.status());
    const LeaderEpoch current = answer->view.leader_epoch;
    if (epoch.value() < 0 || epoch > current) return reply(FoundOffset());
    // The log doesn't know an epoch without records, or one whose records were deleted.
    const storage::EpochStart& end = answer->end_of_epoch;
    const bool as_asked = epoch == current || end.epoch == kNoLeaderEpoch;
    reply(FoundOffset{.offset = end.start_offset, .leader_epoch = as_asked ? epoch : end.epoch});
  };
  context.replicas->ListOffset(*partition->topic, partition->partition, std::move(command));
}

void DeleteRecords(const ServiceContext& context, const Caller& caller,
                   const DeleteRecordsRequest& request, Reply<Offset> reply) {
  const absl::StatusOr<CatalogTopicRef> topic =
      FindTopic(context, caller, Operation::kDelete, request.topic);
  if (!topic.ok()) return reply(topic.status());
  if (absl::Status leads = context.catalog->CheckLeader(**topic, request.partition); !leads.ok()) {
    return reply(leads);
  }
  const std::string detail =
      absl::StrCat("partition ", request.partition.value(), ", before ",
                   request.before ? absl::StrCat(request.before->value()) : "the high watermark");
  reply = Audited(context.security.audit, caller,
                  {{"delete_records", "topic", (*topic)->topic->name, detail}}, std::move(reply));
  if (absl::Status can = CheckDeletable(context, *(*topic)->topic, request); !can.ok()) {
    return reply(can);
  }
  if (request.before.has_value() && request.before->value() < 0) {
    return reply(MakeError(Reason::kInvalidArgument,
                           absl::StrCat("`before_offset` is ", request.before->value(),
                                        ". Use an offset, or -1 for the high watermark."),
                           {{"field", "before_offset"}}));
  }
  DeleteRecordsCommand command;
  command.deadline = request.deadline;
  command.before = request.before;
  command.cause = Cat(Shown(caller.principal), " asked for it (delete-records)");
  command.reply = std::move(reply);
  context.replicas->DeleteRecords(**topic, request.partition, std::move(command));
}

}  // namespace catamaran::broker
