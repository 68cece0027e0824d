// Settings of consumer groups and queues, under Kafka's names. The former apply to members that use
// Kafka's consumer protocol (KIP-848), which can't choose these values themselves. They are stored
// in the metadata, apart from the group: they can be set before it exists, and stay when it's
// deleted.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "metadata/image/config_values.h"
#include "metadata/image/topic_config.h"

namespace catamaran::metadata {

inline constexpr size_t kGroupsWithConfigsMax = 10'000;
inline constexpr size_t kConfiguredGroupIdBytesMax = 1'024;

// Sorted by name.
std::span<const ConfigDefinition> GroupConfigDefinitions();
// kInvalidConfig: an unknown name. The message suggests the nearest one.
absl::StatusOr<const ConfigDefinition*> FindGroupConfigDefinition(std::string_view name);
// kInvalidArgument.
absl::Status CheckConfiguredGroupId(const std::string& group);
// Validates each setting, and their combination.
absl::Status ValidateGroupConfigs(const ConfigValues& configs);

struct GroupConfig {
  Duration session_timeout{0};     // consumer.session.timeout.ms
  Duration heartbeat_interval{0};  // consumer.heartbeat.interval.ms
};
GroupConfig EffectiveGroupConfig(const ConfigValues& configs);

inline constexpr char kQueueTopicsName[] = "share.topics";
inline constexpr char kDeadLetterTopicName[] = "errors.deadletterqueue.topic.name";

inline bool IsQueueSetting(std::string_view name) {
  return name.starts_with("share.") || name.starts_with("errors.deadletterqueue.");
}

inline constexpr char kQueueTimesName[] = "share.times";
inline constexpr char kQueueDelayName[] = "share.delay.ms";
inline constexpr char kQueueExpiryName[] = "share.expiry.ms";
inline constexpr char kQueueFilterName[] = "share.filter";

// It needs kFeatureLevelOfSafeDefaults (safe_defaults.h).
inline constexpr char kDeadRecordsName[] = "share.dead.records";

// Which records a queue delivers, and when.
struct JobRules {
  bool obeys_headers = false;              // share.times
  int64_t delay_ms = 0;                    // share.delay.ms
  int64_t expiry_ms = 0;                   // share.expiry.ms; 0: never
  std::string filter_header;               // share.filter; empty: all records
  std::vector<std::string> filter_values;  // sorted
  // Whether the queue must look at each record.
  bool any() const {
    return obeys_headers || delay_ms > 0 || expiry_ms > 0 || !filter_header.empty();
  }
  bool operator==(const JobRules&) const = default;
};

struct QueueConfig {
  Duration lock_duration{0};    // share.record.lock.duration.ms
  int32_t attempts_max = 0;     // share.delivery.count.limit
  int32_t locks_max = 0;        // share.partition.max.record.locks
  bool read_committed = false;  // share.isolation.level
  bool can_renew = false;       // share.renew.acknowledge.enable
  // share.auto.offset.reset: at the first record, else at this age, else at the end.
  bool starts_at_earliest = false;
  std::optional<int64_t> starts_at_age_ms;
  Duration session_timeout{0};       // share.session.timeout.ms
  Duration heartbeat_interval{0};    // share.heartbeat.interval.ms
  std::string dead_letter_topic;     // errors.deadletterqueue.topic.name; empty: none
  bool copies_dead_records = false;  // errors.deadletterqueue.copy.record.enable
  // Our own.
  std::vector<Duration> backoff;    // share.retry.backoff.ms: after each attempt; the last repeats
  bool orders_by_key = false;       // share.ordering
  std::vector<std::string> topics;  // share.topics: for workers that name none
  JobRules jobs;
  bool keeps_dead_records = false;  // share.dead.records

  bool drops_dead_records() const { return dead_letter_topic.empty() && !keeps_dead_records; }
  // Whether only the queue's state remembers its dead records, so that it must forget none.
  bool keeps_dead_without_letters() const {
    return dead_letter_topic.empty() && keeps_dead_records;
  }
  bool operator==(const QueueConfig&) const = default;
};
QueueConfig EffectiveQueueConfig(const ConfigValues& configs);

// What a new queue stores at this feature level, unless the group has values of its own. The
// defaults in GroupConfigDefinitions() are Kafka's, and must stay: older queues have stored
// nothing.
ConfigValues DefaultsOfNewQueue(int32_t feature_level);

}  // namespace catamaran::metadata
