// The records that a coordinator stores about queues: docs/formats.md, "Queues".
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/coordinator/group/types.h"
#include "broker/queue/state.h"

namespace catamaran::broker {

// Persisted, never renumber. GroupRecordType has the other numbers.
enum class QueueRecordType : uint8_t { kQueue = 6, kMember = 7, kHead = 8, kPage = 9 };

bool IsQueueRecord(std::string_view key);

struct QueueRecordKey {
  QueueRecordType type = QueueRecordType::kQueue;
  std::string queue;
  std::string member = {};          // kMember
  TopicPartitionId partition = {};  // kHead, kPage
  int64_t page = 0;                 // kPage
  bool operator==(const QueueRecordKey&) const = default;
};

std::string KeyOfQueue(std::string_view queue);
std::string KeyOfQueueMember(std::string_view queue, std::string_view member);
std::string KeyOfQueueHead(std::string_view queue, const TopicPartitionId& partition);
std::string KeyOfQueuePage(std::string_view queue, const TopicPartitionId& partition, int64_t page);
// Requires IsQueueRecord(key). kCorruptLog: no version writes such a key.
absl::StatusOr<QueueRecordKey> ParseQueueKey(std::string_view key);

struct QueueValue {
  MemberEpoch epoch{0};  // the last epoch that a member got
  // The topics that the queue has begun to read, and their numbers of partitions at that time.
  std::map<TopicId, int32_t> topics;
  std::string owner = {};
  bool operator==(const QueueValue&) const = default;
};

// `count` consecutive partitions from `first` on, in a topic with `of` partitions. Partition 0
// follows the topic's last partition.
struct QueueShare {
  TopicId topic;
  int32_t first = 0;
  int32_t count = 0;
  int32_t of = 0;
  bool operator==(const QueueShare&) const = default;
};

struct QueueMemberValue {
  MemberEpoch epoch{0};
  MemberEpoch previous_epoch{0};    // 0: none
  std::vector<std::string> topics;  // ascending, without duplicates
  std::string rack;
  std::string client_id;
  std::string client_host;
  std::vector<QueueShare> shares;
  bool operator==(const QueueMemberValue&) const = default;
};

// The state of a partition, apart from its pages.
struct QueueHead {
  int64_t state_epoch = 0;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  uint64_t session = 0;  // 0: none
  int64_t number = 0;
  Offset end{0};
  LeaderEpoch end_epoch = kNoLeaderEpoch;
  int64_t deleted = 0;
  FinishedJobs finished_jobs = {};
  DroppedJobs dropped_jobs = {};
  bool operator==(const QueueHead&) const = default;
};

struct QueuePageValue {
  int64_t state_epoch = 0;
  QueuePage page;  // has runs
  bool operator==(const QueuePageValue&) const = default;
};

std::string EncodeQueue(const QueueValue& value);
std::string EncodeQueueMember(const QueueMemberValue& value);
std::string EncodeQueueHead(const QueueHead& value);
// Requires IsStorable(page) of page_codec.h, and a run.
std::string EncodeQueuePage(int64_t state_epoch, const QueuePage& page);

// The parsers return kCorruptLog for a value that no version writes.
absl::StatusOr<QueueValue> ParseQueue(std::string_view bytes);
absl::StatusOr<QueueMemberValue> ParseQueueMember(std::string_view bytes);
absl::StatusOr<QueueHead> ParseQueueHead(std::string_view bytes);
absl::StatusOr<QueuePageValue> ParseQueuePage(int64_t index, std::string_view bytes);

}  // namespace catamaran::broker
