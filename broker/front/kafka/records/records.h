// The APIs that write and read records.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "broker/front/kafka/handler.h"
#include "broker/kafka_wire/records.h"
#include "broker/service/access.h"

namespace catamaran::broker::kafka {

// In one request or fetch session. Kafka's clients put all their partitions of a broker into one.
inline constexpr size_t kPartitionsMax = 100'000;
// A connection keeps a copy of the topic's name for each partition. No topic has a longer one.
inline constexpr size_t kKeptNameBytesMax = 255;

void AddRecordHandlers(std::vector<Handler>* handlers);

void ServeProduce(const Call& call, ProduceRequest request, Respond<ProduceResponse> respond);
void ServeInitProducerId(const Call& call, InitProducerIdRequest request,
                         Respond<InitProducerIdResponse> respond);
void ServeFetch(const Call& call, FetchRequest request, Respond<FetchResponse> respond);
void ServeListOffsets(const Call& call, ListOffsetsRequest request,
                      Respond<ListOffsetsResponse> respond);
void ServeOffsetForLeaderEpoch(const Call& call, OffsetForLeaderEpochRequest request,
                               Respond<OffsetForLeaderEpochResponse> respond);

absl::StatusOr<TopicId> IdOfTopic(const Call& call, Operation operation, std::string_view name);
// At most what the quota allows in a second, so that the client's pauses stay short.
int64_t FetchedBytesMax(const Call& call, int32_t asked);
// Like CodeOf, but only codes that consumers know for a partition. Java's throws at others.
ErrorCode CodeForReader(const absl::Status& status);

}  // namespace catamaran::broker::kafka
