// Formats topics for the output.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "client/cli/record/offset_expression.h"
#include "client/cli/report/report.h"
#include "client/cli/report/transaction_report.h"

namespace catamaran::cli {

// A consumer group or a queue. nullopt: not known.
struct TopicReader {
  std::string name;
  bool is_queue = false;
  std::optional<int64_t> members = {};     // or workers
  std::optional<int64_t> unfinished = {};  // offsets of this topic
};
struct TopicReaders {
  std::vector<TopicReader> all;
  bool is_complete = true;
  std::vector<std::string> dead_letters_of = {};  // the queues that write theirs to the topic
};

// A topic, and the start and end offsets of its partitions if known. Empty: not requested.
struct TopicWithOffsets {
  client::TopicDescription topic;
  std::vector<std::optional<PartitionBounds>> bounds;
  std::map<PartitionIndex, client::OpenTransaction> open_transactions = {};  // within the bounds
  TopicReaders readers = {};
};

Report ChangeReport(const client::TopicDescription& topic, const std::string& sentence);
// The size of all replicas is incomplete if one of their brokers is missing from `sizes`.
Report ListReport(const std::vector<client::TopicDescription>& topics,
                  const std::map<BrokerId, client::ReplicaSizes>& sizes);
Report DescribeReport(const std::vector<TopicWithOffsets>& topics,
                      const TransactionsByProducer& transactions);

// The result for one of several topics.
struct TopicOutcome {
  std::string name;
  std::string outcome;   // "created", "exists", "deleted", ... or "failed"
  std::string sentence;  // for people
  std::optional<client::TopicDescription> topic;
  absl::Status status;
  std::optional<TopicReaders> readers = {};  // before a deletion
  std::string tier_folder = {};              // where its objects stay after a deletion
  Value::Object fields = {};                 // further ones, for scripts
};
Report OutcomeReport(const std::vector<TopicOutcome>& outcomes, const std::string& next);

// The first characters of the id, as tables show it.
std::string ShortId(const TopicId& id);
int64_t ReplicationFactorOf(const client::TopicDescription& topic);
// Whether its cleanup.policy includes `policy`.
bool HasPolicy(const client::TopicDescription& topic, std::string_view policy);
// Whether the broker requires a schema. `side` is "key" or "value".
bool RequiresSchema(const client::TopicDescription& topic, std::string_view side);
// The subject that must have that schema. RECORD_NAME stands for the name of its record or message.
std::string SubjectFor(const client::TopicDescription& topic, std::string_view side);

}  // namespace catamaran::cli
