// The records that a coordinator stores in its partition of __consumer_offsets: docs/formats.md,
// "Consumer groups".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/coordinator/group/types.h"

namespace catamaran::broker {

// Persisted, never renumber. 5 is reserved for past commits. QueueRecordType has 6 to 9.
enum class GroupRecordType : uint8_t {
  kMark = 0,  // proves that its writer still led the partition; has no value
  kOffset = 1,
  kGroup = 2,
  kMember = 3,
  kAssignment = 4,
  kClassicGroup = 10,
  kClassicMember = 11,
  kPendingOffset = 12,
  kEndedTransaction = 13,
};

struct GroupRecordKey {
  GroupRecordType type = GroupRecordType::kMark;
  std::string group;                    // all but kMark
  std::string member;                   // kMember, kAssignment, kClassicMember
  TopicPartitionId partition;           // kOffset, kPendingOffset
  ProducerId producer = kNoProducerId;  // kPendingOffset, kEndedTransaction
  bool operator==(const GroupRecordKey&) const = default;
};

struct GroupValue {
  MemberEpoch epoch{0};
  TimestampMs empty_since = kNoTimestamp;
  std::string owner = {};
  bool operator==(const GroupValue&) const = default;
};
struct MemberValue {
  Subscription subscription;
  std::string client_host;
  std::vector<std::string> replaced_ids;
  bool is_kafka = false;
  std::string client_id;
  bool is_present = false;
  bool operator==(const MemberValue&) const = default;
};
struct AssignmentValue {
  MemberEpoch joined{0};
  MemberEpoch epoch{0};
  Holdings assigned;
  Holdings revoking;
  bool operator==(const AssignmentValue&) const = default;
};
struct ClassicGroupValue {
  int32_t generation = 0;
  std::string protocol_type;
  std::string protocol;
  std::string leader;
  bool stable = false;
  bool operator==(const ClassicGroupValue&) const = default;
};
struct ClassicMemberValue {
  ClassicProfile profile;  // Invariant: has a protocol
  std::string assignment;
  bool operator==(const ClassicMemberValue&) const = default;
};
struct EndedValue {
  TransactionNumber number{0};
  bool operator==(const EndedValue&) const = default;
};
using GroupRecordValue =
    std::variant<StoredOffset, GroupValue, MemberValue, AssignmentValue, ClassicGroupValue,
                 ClassicMemberValue, PendingOffset, EndedValue>;

// A record as stored in the log. Without a value it's a tombstone.
struct GroupLogRecord {
  std::string key;
  std::optional<std::string> value;
  bool operator==(const GroupLogRecord&) const = default;
};

// `value` must have the key's type, and be nullopt for a tombstone and for kMark.
GroupLogRecord EncodeGroupRecord(const GroupRecordKey& key,
                                 const std::optional<GroupRecordValue>& value);

struct ParsedGroupRecord {
  GroupRecordKey key;
  std::optional<GroupRecordValue> value;
};
// Returns nullopt for a record type of a later version, which the caller must skip. Returns
// kCorruptLog for a record that no version writes.
absl::StatusOr<std::optional<ParsedGroupRecord>> ParseGroupRecord(
    std::string_view key, std::optional<std::string_view> value);

}  // namespace catamaran::broker
