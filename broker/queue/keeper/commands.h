// Requests about queues to a group coordinator, and its responses. Each request gets
// kWrongGroupType if a consumer group has the name. Names and sizes were validated when the request
// was received.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/coordinator/group/types.h"
#include "broker/queue/state.h"

namespace catamaran::broker {

struct QueueHeartbeatAnswer {
  MemberEpoch epoch{0};  // 0 after the member left
  Duration interval{0};
  std::optional<PartitionSet> assignment = {};  // absent: the member knows it
};

// The heartbeat of a Kafka client. Epoch 0 joins, and creates a missing queue. Epoch -1 leaves.
// Errors: kUnknownMember, kFencedMemberEpoch, kLimitExceeded, kInvalidArgument (a join without
// topics).
struct QueueHeartbeatCommand {
  std::string group;
  std::string member_id;
  int32_t member_epoch = 0;
  std::optional<std::vector<std::string>> topics = {};  // absent: unchanged
  std::optional<std::string> rack = {};                 // likewise
  std::string client_id = {};
  std::string client_host = {};
  QueueReply<QueueHeartbeatAnswer> reply = {};
  std::string owner = {};  // of the queue, if it's new (base/budget.h)
  bool creates = true;     // false: a join of a missing queue gets kUnknownMember
};

// Errors: kQueueExists, kLimitExceeded.
struct CreateQueueCommand {
  std::string group;
  bool validate_only = false;
  QueueReply<bool> reply = {};
  std::string owner = {};
};

struct QueueMember {
  std::string id;
  MemberEpoch epoch{0};
  std::vector<std::string> topics;
  std::string rack;
  std::string client_id;
  std::string client_host;
  PartitionSet assignment;
};

// What the coordinator knows of a queue, without the members themselves.
struct QueueOutline {
  std::string name;
  int32_t member_count = 0;
  std::vector<TopicId> topics;                       // that the queue reads; ascending
  std::map<TopicPartitionId, int64_t> state_epochs;  // of the partitions that have a state
  std::string owner = {};
};

struct QueueDescription {
  QueueOutline outline;
  MemberEpoch epoch{0};
  std::vector<QueueMember> members;  // by id
};

// Error: kUnknownQueue.
struct DescribeQueueCommand {
  std::string group;
  QueueReply<QueueDescription> reply = {};
};

// Replies with the queue afterwards. Errors: kUnknownQueue, kGroupNotEmpty, kLimitExceeded.
struct ResetQueueCommand {
  std::string group;
  std::vector<std::pair<TopicPartitionId, Offset>> starts = {};
  std::vector<TopicId> forgotten = {};  // topics whose whole state is removed
  bool creates = false;                 // create the queue if it doesn't exist
  bool validate_only = false;
  QueueReply<QueueOutline> reply = {};
  std::string owner = {};
  // For some of `starts`.
  std::map<TopicPartitionId, FinishedJobs> finished = {};
};

// Replies with the queue as it was. Errors: kUnknownQueue, kGroupNotEmpty.
struct DeleteQueueCommand {
  std::string group;
  bool validate_only = false;
  QueueReply<QueueOutline> reply = {};
};

}  // namespace catamaran::broker
