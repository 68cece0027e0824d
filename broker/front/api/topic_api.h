// TopicService without gRPC, except DeleteRecords (offsets_api.h).
#pragma once

#include "broker/front/api/api_context.h"
#include "catamaran/v1/topic_service.pb.h"

namespace catamaran::broker {

inline constexpr int32_t kListTopicsPageSizeDefault = 1'000;
inline constexpr int32_t kListTopicsPageSizeMax = 10'000;
// An answer with all partitions of a topic must fit into a message: a page ends early at this many.
inline constexpr int32_t kListTopicsPartitionsPerPageMax = 100'000;

// Thread-safe. `context` must outlive it and the calls.
class TopicApi {
 public:
  explicit TopicApi(const ApiContext* context) : context_(context) {}

  void CreateTopic(const CallContext& call, v1::CreateTopicRequest request,
                   Reply<v1::CreateTopicResponse> reply);
  void GetTopic(const CallContext& call, v1::GetTopicRequest request,
                Reply<v1::GetTopicResponse> reply);
  void ListTopics(const CallContext& call, v1::ListTopicsRequest request,
                  Reply<v1::ListTopicsResponse> reply);
  void UpdateTopicConfig(const CallContext& call, v1::UpdateTopicConfigRequest request,
                         Reply<v1::UpdateTopicConfigResponse> reply);
  void CreatePartitions(const CallContext& call, v1::CreatePartitionsRequest request,
                        Reply<v1::CreatePartitionsResponse> reply);
  void DeleteTopic(const CallContext& call, v1::DeleteTopicRequest request,
                   Reply<v1::DeleteTopicResponse> reply);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
