// What the handlers of topics share.
#pragma once

#include "broker/front/api/handlers.h"

namespace catamaran::broker {

inline constexpr int32_t kListTopicsPageSizeDefault = 1'000;
inline constexpr int32_t kListTopicsPageSizeMax = 10'000;
// An answer with all partitions of a topic must fit into a message: a page ends early at this many.
inline constexpr int32_t kListTopicsPartitionsPerPageMax = 100'000;

// With its retention, if the caller can read its settings. `defaults`: WithClusterDefaults().
void ToListedProto(const ServiceContext& context, const Caller& caller,
                   const metadata::TopicState& topic, const metadata::TopicDefaults& defaults,
                   v1::Topic* out);
void ToProtoWithSettings(const ServiceContext& context, const Caller& caller,
                         const metadata::TopicState& topic, v1::Topic* out);

// ListTopics with `deleted`, for a caller that is admitted.
void ListTrash(const ServiceContext& context, const CallContext& call, int32_t page_size,
               const std::string& page_token, Reply<v1::ListTopicsResponse> reply);

}  // namespace catamaran::broker
