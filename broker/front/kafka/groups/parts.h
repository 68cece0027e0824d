// What the files of this folder and of ../shares have in common.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "broker/front/kafka/handler.h"
#include "broker/front/kafka/translate.h"
#include "broker/kafka_wire/groups.h"
#include "broker/queue/keeper/commands.h"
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

inline const char* StateOfQueue(const QueueOutline& queue) {
  return queue.member_count == 0 ? "Empty" : "Stable";
}

// Adds one entry for each distinct name. Returns the entries to fill in.
template <class Entry>
std::vector<Entry*> EntriesFor(const std::vector<std::string>& names, std::vector<Entry>* entries) {
  std::vector<Entry*> served;
  std::set<std::string_view> seen;
  entries->reserve(names.size());
  for (const std::string& name : names) {
    if (!seen.insert(name).second) continue;
    Entry& entry = entries->emplace_back();
    entry.group_id = name;
    entry.error_code = kAskAgain;
    if (served.size() < kGroupsPerRequestMax) served.push_back(&entry);
  }
  return served;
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
