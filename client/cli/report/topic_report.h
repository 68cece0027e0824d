// Formats topics for the output.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "client/cli/record/offset_expression.h"
#include "client/cli/report/report.h"

namespace catamaran::cli {

// A topic, and the start and end offsets of its partitions if known. Empty: not requested.
struct TopicWithOffsets {
  client::TopicDescription topic;
  std::vector<std::optional<PartitionBounds>> bounds;
};

Report ChangeReport(const client::TopicDescription& topic, const std::string& sentence);
// A size counts all replicas. It is incomplete if one of their brokers is missing from `sizes`.
Report ListReport(const std::vector<client::TopicDescription>& topics,
                  const std::map<BrokerId, client::ReplicaSizes>& sizes);
Report DescribeReport(const std::vector<TopicWithOffsets>& topics);

// The result for one of several topics.
struct TopicOutcome {
  std::string name;
  std::string outcome;   // "created", "exists", "deleted", ... or "failed"
  std::string sentence;  // for people
  std::optional<client::TopicDescription> topic;
  absl::Status status;
};
Report OutcomeReport(const std::vector<TopicOutcome>& outcomes, const std::string& next);

int64_t ReplicationFactorOf(const client::TopicDescription& topic);
// Whether its cleanup.policy includes `policy`.
bool HasPolicy(const client::TopicDescription& topic, std::string_view policy);
// Whether the broker requires a schema. `side` is "key" or "value".
bool RequiresSchema(const client::TopicDescription& topic, std::string_view side);
// The subject that must have that schema. RECORD_NAME stands for the name of its record or message.
std::string SubjectFor(const client::TopicDescription& topic, std::string_view side);

}  // namespace catamaran::cli
