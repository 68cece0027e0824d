// What the files of this folder share.
#pragma once

#include <string>
#include <vector>

#include "broker/front/kafka/handler.h"
#include "broker/front/kafka/translate.h"
#include "broker/front/kafka/wire/groups.h"
#include "broker/service/access.h"
#include "broker/service/groups.h"

namespace catamaran::broker::kafka {

// Further groups of a request get kAskAgain, so that one request can't fill a coordinator's queue.
inline constexpr size_t kGroupsPerRequestMax = kQueuedCommandsMax / 2;
inline constexpr ErrorCode kAskAgain = ErrorCode::kCoordinatorLoadInProgress;

void AddClassicHandlers(std::vector<Handler>* handlers);
void AddConsumerHandlers(std::vector<Handler>* handlers);
void AddCommitHandlers(std::vector<Handler>* handlers);
void AddGroupAdminHandlers(std::vector<Handler>* handlers);

// For an error of a group's coordinator.
ErrorCode GroupCodeOf(const absl::Status& status);

// A random UUID.
std::string NewMemberId(const Context& context);
// A client's own text, cut and cleaned so that it can be stored, and be the start of a member id.
std::string AsLabel(const std::string& text);

inline std::optional<std::string> NullIfEmpty(const std::string& text) {
  return text.empty() ? std::nullopt : std::optional(text);
}

// Entries with a `topic_id` and its `partitions`.
template <class Topic>
void ListByTopic(const PartitionSet& partitions, std::vector<Topic>* topics) {
  for (const TopicPartitionId& each : partitions) {
    if (topics->empty() || topics->back().topic_id != each.topic.uuid) {
      topics->push_back({.topic_id = each.topic.uuid});
    }
    topics->back().partitions.push_back(each.partition.value());
  }
}

}  // namespace catamaran::broker::kafka
