// What changes would delete: which topics lose records, and up to which offsets. The rule for
// settings is that of metadata/image/retention_rules.h. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/image/image.h"
#include "metadata/image/retention_rules.h"

namespace catamaran::broker {

struct SettingEdits {
  metadata::ConfigValues set;
  std::vector<std::string> remove;
  bool empty() const { return set.empty() && remove.empty(); }
};

struct TopicChange {
  SettingEdits settings;
  bool deletes_topic = false;
  std::map<int32_t, int64_t> before_offsets;  // by partition. -1: all records
};

// A topic that would lose records, now or later.
struct PlannedDeletion {
  metadata::TopicRef topic;
  TopicChange change;
  metadata::RetentionCut cut;  // its reasons are all, also those that aren't settings
};

// By name, and then those in the trash. `own`: this broker's defaults for topics. kInvalidConfig,
// kInvalidArgument, kUnknownPartition.
absl::StatusOr<std::vector<PlannedDeletion>> PlanDeletions(
    const metadata::MetadataImage& image, const metadata::TopicDefaults& own,
    const SettingEdits& of_cluster, const std::map<TopicId, TopicChange>& of_topics);

// What a partition's leader has told. Absent: it hasn't.
struct PartitionFacts {
  std::optional<Offset> start;
  std::optional<Offset> end;
  std::optional<Offset> young_from;  // the first record within the new retention.ms; -1: none is
  std::optional<int64_t> disk_bytes;
};

struct PartitionDeletion {
  int64_t records() const { return cut - start; }

  Offset start{0};
  Offset cut{0};  // Invariant: start <= cut <= end. The records before it would go
  Offset end{0};
  bool is_upper_limit = false;  // only compaction would delete the last of them
  int64_t bytes = 0;            // as if all records were of the same size
  int64_t bucket_records = 0;
  int64_t bucket_bytes = 0;
};
// nullopt: a needed fact is missing.
std::optional<PartitionDeletion> CountDeletion(const PlannedDeletion& plan, PartitionIndex index,
                                               const PartitionFacts& facts);

// What a queue has scheduled in one partition, as in catamaran.v1.QueuePartition.
struct PartitionJobs {
  Offset start{0};
  int64_t scheduled = 0;
  int64_t longest_wait_ms = 0;  // at least the queue's share.delay.ms, also without records
};
// A sentence: how the plan can delete a queue's jobs before they are due, now or later. Empty: it
// can't. Both maps are by partition.
std::string RiskOfJobs(const PlannedDeletion& plan,
                       const std::map<int32_t, PartitionDeletion>& deletions,
                       std::string_view queue, const std::map<int32_t, PartitionJobs>& jobs);

}  // namespace catamaran::broker
