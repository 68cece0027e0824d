// Consumer groups: values that group members, Admin and the cores share. group_service.proto in
// proto/catamaran/v1 explains them.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "base/ids.h"
#include "client/client_options.h"

namespace catamaran::client {

inline constexpr Duration kSessionTimeoutDefault = std::chrono::seconds(45);
inline constexpr Duration kRebalanceTimeoutDefault = std::chrono::minutes(5);

// The committed offset of a group in a partition.
struct GroupPosition {
  Offset offset{0};                           // of the next record to read
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // of the last processed record
  std::string metadata;                       // the application's own, at most 4,096 bytes
  // PartitionProgress::tombstones_from when the position was reached; absent: not known.
  std::optional<Offset> tombstones_from = std::nullopt;

  bool operator==(const GroupPosition&) const = default;
};

// The subscription of a group member.
struct GroupSubscription {
  std::vector<std::string>
      topics;                 // a topic that doesn't exist yet is read as soon as it is created
  std::string topic_pattern;  // RE2, matches whole names; in addition to `topics`
  // A name that the member keeps across restarts (static membership). Its partitions stay assigned
  // to it until the session times out. Empty: none.
  std::string instance_id;
  std::string rack;
  std::string assignor;  // "uniform" or "range"; empty: the group's default
  // A member that sends no heartbeat for this long is removed from the group. 1 s to 30 min.
  Duration session_timeout = kSessionTimeoutDefault;
  // A member that doesn't release revoked partitions within this time is removed from the group.
  // From 1 s to 1 h.
  Duration rebalance_timeout = kRebalanceTimeoutDefault;

  bool operator==(const GroupSubscription&) const = default;
};

enum class GroupState : uint8_t { kUnknown, kEmpty, kReconciling, kStable };

struct GroupSummary {
  std::string group;
  GroupState state = GroupState::kUnknown;
  int32_t member_count = 0;
  BrokerId coordinator = kNoBroker;
  std::string owner = {};  // the principal whose budget it counts in; empty: none
};

struct GroupList {
  std::vector<GroupSummary> groups;  // by name
  absl::Status incomplete;           // why some groups are missing; OK: none is
};

struct GroupMember {
  std::string member_id;
  std::string instance_id;
  std::string client_host;
  std::string rack;
  int32_t member_epoch = 0;
  std::vector<std::string> topics;
  std::string topic_pattern;
  std::vector<TopicPartition> owned;   // from its last heartbeat
  std::vector<TopicPartition> target;  // its partitions after the rebalance
  Duration last_heartbeat_ago{0};
};

// The oldest open transaction of a partition. Readers of committed records stop at it.
struct OpenTransaction {
  ProducerId producer_id = kNoProducerId;  // Admin::ListTransactions finds its id by this
  Offset first_offset{0};
};

// A partition of a topic that the group reads or has committed offsets in.
struct GroupProgress {
  TopicPartition partition;
  std::optional<GroupPosition> committed;
  TimestampMs committed_at = kNoTimestamp;
  std::optional<Offset> log_end_offset;  // nullopt: its leader can't be reached
  // Number of records that the group still has to read. Counts from the committed offset, or from
  // the log start offset if that is higher or if there is no committed offset.
  std::optional<int64_t> lag_records;
  std::optional<Duration> lag;  // age of the first record that it still has to read
  std::string member_id;        // empty: no member has this partition
  std::optional<OpenTransaction> open_transaction = {};
  // Offsets past the committed one whose records are deleted, so that the group can't read them.
  int64_t missed_records = 0;
};

struct GroupDescription {
  std::string group;
  GroupState state = GroupState::kUnknown;
  int32_t group_epoch = 0;
  std::string assignor;
  BrokerId coordinator = kNoBroker;
  std::vector<GroupMember> members;      // by id
  std::vector<GroupProgress> positions;  // by topic and partition
  // Topics that members subscribe to by name and that don't exist. The group reads them as soon as
  // they are created.
  std::vector<std::string> missing_topics;
};

// An operator's change of committed offsets.
struct GroupPositionChange {
  std::vector<std::pair<TopicPartition, GroupPosition>> set;
  std::vector<TopicPartition> remove;
  bool fence_members = false;  // they join again and resume at the new offsets
};

// The result for one committed offset.
struct PositionResult {
  TopicPartition partition;
  absl::Status status;
};

}  // namespace catamaran::client
