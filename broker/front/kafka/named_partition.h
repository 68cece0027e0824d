// Partitions as requests name them: by their topic's name or id, and their index.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"
#include "broker/front/kafka/handler.h"
#include "broker/front/kafka/translate.h"
#include "broker/service/access.h"

namespace catamaran::broker::kafka {

// A name belongs to its request.
using TopicKey = std::variant<std::string_view, TopicId>;

// Of an entry that has a `name`, and in the newer versions a `topic_id` in its place (KIP-516).
template <class Entry>
TopicKey KeyOfTopic(const Entry& entry, bool by_id) {
  if constexpr (requires { entry.topic_id; }) {
    if (by_id) return TopicId{entry.topic_id};
  }
  return std::string_view(entry.name);
}

// The entry of a response that has the name and the id of `asked`.
template <class Answer, class Entry>
Answer EchoOfTopic(const Entry& asked) {
  Answer answer{asked.name};
  if constexpr (requires { answer.topic_id; }) answer.topic_id = asked.topic_id;
  return answer;
}

// Errors: a denial, kUnknownTopic.
inline absl::StatusOr<metadata::TopicRef> TopicWithKey(const Call& call,
                                                       const metadata::MetadataImage& image,
                                                       Operation operation, const TopicKey& key) {
  const auto find = [&](auto name_or_id) {
    return FindTopic(*call.context->service, image, call.caller, operation, name_or_id);
  };
  return std::visit(find, key);
}

// Like CodeOf. A version with topic ids has a code of its own for an unknown topic.
inline ErrorCode CodeOfLookup(const absl::Status& status, bool by_id) {
  const bool is_unknown = !status.ok() && ReasonOf(status) == Reason::kUnknownTopic;
  return by_id && is_unknown ? ErrorCode::kUnknownTopicId : CodeOf(status);
}

// Errors: a denial, kUnknownTopic, kUnknownPartition, and for a write those of CheckNotInternal.
inline absl::StatusOr<TopicPartitionId> PartitionNamed(const Call& call,
                                                       const metadata::MetadataImage& image,
                                                       Operation operation, const TopicKey& key,
                                                       int32_t index) {
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::TopicRef topic,
                             TopicWithKey(call, image, operation, key));
  if (operation == Operation::kWrite) CATAMARAN_RETURN_IF_ERROR(CheckTakesRecords(*topic));
  if (index < 0 || static_cast<size_t>(index) >= topic->partitions.size()) {
    return MakeError(Reason::kUnknownPartition, "The partition doesn't exist.");
  }
  return TopicPartitionId{topic->id, PartitionIndex(index)};
}

// Whether this broker doesn't know one of the partitions, or not yet: it might just have been
// created through another broker. `index_of` takes an entry of `partitions`.
template <class Entry, class IndexOf = std::identity>
bool IsAheadOfMetadata(const Call& call, Operation operation, const TopicKey& key,
                       const std::vector<Entry>& partitions, IndexOf index_of = {}) {
  const auto topic = TopicWithKey(call, *call.context->metadata->image(), operation, key);
  if (!topic.ok()) return absl::IsNotFound(topic.status());
  return std::any_of(partitions.begin(), partitions.end(), [&](const Entry& entry) {
    return std::invoke(index_of, entry) >= std::ssize((*topic)->partitions);
  });
}

// Calls `serve` on the shard. If `is_ahead`, it refreshes the metadata first.
template <class Request>
void ServeOnceCurrent(
    bool is_ahead, void (*serve)(const Call&, const Request&, Respond<typename Request::Response>),
    const Call& call, Request request, Respond<typename Request::Response> respond) {
  if (!is_ahead) return serve(call, request, std::move(respond));
  call.context->metadata->Refresh(
      OnShard<bool>(call, [serve, call, request = std::move(request), respond = std::move(respond)](
                              bool) mutable { serve(call, request, std::move(respond)); }));
}

}  // namespace catamaran::broker::kafka
