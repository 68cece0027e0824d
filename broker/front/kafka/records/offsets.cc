// ListOffsets and OffsetForLeaderEpoch.
#include "broker/service/offsets.h"

#include <set>

#include "broker/front/kafka/records/records.h"

namespace catamaran::broker::kafka {
namespace {

// What ListOffsets asks for in the place of a time.
constexpr int64_t kEarliest = -2;
constexpr int64_t kMaxTimestamp = -3;
constexpr int64_t kEarliestLocal = -4;
constexpr int64_t kLatestTiered = -5;
constexpr int64_t kEarliestPendingUpload = -6;

void FindAskedOffset(const Call& call, OffsetQuery query, int64_t asked, Reply<FoundOffset> reply) {
  const ServiceContext& service = *call.context->service;
  if (asked < kEarliestPendingUpload) return reply(FoundOffset());
  if (asked == kMaxTimestamp) return FindYoungest(service, call.caller, query, std::move(reply));
  if (asked >= 0) query.at_or_after = TimestampMs(asked);
  query.earliest = asked <= kEarliest;
  if (asked == kEarliestLocal) query.place = OffsetQuery::Place::kLocal;
  if (asked == kLatestTiered) query.place = OffsetQuery::Place::kUploaded;
  if (asked == kEarliestPendingUpload) query.place = OffsetQuery::Place::kPending;
  FindOffset(service, call.caller, query, std::move(reply));
}

}  // namespace

void ServeListOffsets(const Call& call, ListOffsetsRequest request,
                      Respond<ListOffsetsResponse> respond) {
  const auto response = Gather(std::move(respond));
  response->topics.reserve(request.topics.size());
  std::set<std::pair<std::string_view, int32_t>> seen;
  for (const ListOffsetsRequest::Topic& topic : request.topics) {
    const absl::StatusOr<TopicId> id = IdOfTopic(call, Operation::kDescribe, topic.name);
    response->topics.push_back({topic.name});
    auto& results = response->topics.back().partitions;
    results.reserve(topic.partitions.size());
    for (const ListOffsetsRequest::Partition& asked : topic.partitions) {
      results.push_back({asked.partition_index, ErrorCode::kInvalidRequest});
      if (!seen.emplace(topic.name, asked.partition_index).second) continue;
      const OffsetQuery query{.partition = {id, PartitionIndex(asked.partition_index),
                                            LeaderEpoch(asked.current_leader_epoch)},
                              .read_committed = request.isolation_level == 1};
      FindAskedOffset(call, query, asked.timestamp,
                      [response, out = &results.back()](const absl::StatusOr<FoundOffset>& found) {
                        out->error_code = CodeForReader(found.status());
                        if (!found.ok()) return;
                        out->timestamp = found->timestamp.value();
                        out->offset = found->offset.value();
                        out->leader_epoch = found->leader_epoch.value();
                      });
    }
  }
}

void ServeOffsetForLeaderEpoch(const Call& call, OffsetForLeaderEpochRequest request,
                               Respond<OffsetForLeaderEpochResponse> respond) {
  const auto response = Gather(std::move(respond));
  response->topics.reserve(request.topics.size());
  for (const OffsetForLeaderEpochRequest::Topic& topic : request.topics) {
    const absl::StatusOr<TopicId> id = IdOfTopic(call, Operation::kDescribe, topic.topic);
    response->topics.push_back({topic.topic});
    auto& results = response->topics.back().partitions;
    results.reserve(topic.partitions.size());
    for (const OffsetForLeaderEpochRequest::Partition& asked : topic.partitions) {
      results.push_back({ErrorCode::kNotLeaderOrFollower, asked.partition});
      FindEndOfEpoch(*call.context->service, call.caller,
                     {id, PartitionIndex(asked.partition), LeaderEpoch(asked.current_leader_epoch)},
                     LeaderEpoch(asked.leader_epoch),
                     [response, out = &results.back()](const absl::StatusOr<FoundOffset>& end) {
                       out->error_code = CodeForReader(end.status());
                       if (!end.ok()) return;
                       out->leader_epoch = end->leader_epoch.value();
                       out->end_offset = end->offset.value();
                     });
    }
  }
}

}  // namespace catamaran::broker::kafka
