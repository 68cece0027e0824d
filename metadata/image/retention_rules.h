// How long a topic keeps its records, and which changes of settings make it keep fewer. This is the
// only place with that rule: the controller protects topics by it, and brokers preview changes.
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "metadata/image/topic_config.h"

namespace catamaran::metadata {

inline constexpr int64_t kNoRetentionLimit = -1;

// The settings that Retention depends on, and that can have a default.
inline constexpr const char* kRetentionSettings[] = {"cleanup.policy", "delete.retention.ms",
                                                     "min.compaction.lag.ms", "retention.bytes",
                                                     "retention.ms"};

// The limits that count with a topic's cleanup.policy.
struct Retention {
  int64_t age_ms = kNoRetentionLimit;
  int64_t partition_bytes = kNoRetentionLimit;
  bool compacts = false;
  int64_t tombstone_ms = kNoRetentionLimit;       // delete.retention.ms
  int64_t compaction_lag_ms = kNoRetentionLimit;  // min.compaction.lag.ms
  bool ends_tier = false;
};
Retention RetentionOf(const ConfigValues& configs, const TopicDefaults& defaults);

// What a change of settings deletes that would have stayed.
struct RetentionCut {
  std::vector<std::string> reasons;  // for a person. Empty: nothing
  // The new limits that are lower.
  int64_t age_ms = kNoRetentionLimit;
  int64_t partition_bytes = kNoRetentionLimit;
  bool compacts_more = false;
  bool ends_tier = false;
};
RetentionCut CompareRetention(const TopicState& topic, const Retention& before,
                              const Retention& after);

bool IsProtected(const ConfigValues& configs);
// kTopicInUse. `refused` continues "The topic is protected, so", such as "it can't be deleted".
absl::Status ProtectionError(const TopicState& topic, std::string_view refused);

}  // namespace catamaran::metadata
