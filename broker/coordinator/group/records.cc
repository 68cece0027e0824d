#include "broker/coordinator/group/records.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "base/check.h"
#include "base/varint.h"
#include "broker/coordinator/group/record_parts.h"
#include "catamaran/internal/v1/group_records.pb.h"

namespace catamaran::broker {
namespace {

using internal::v1::GroupAssignmentRecord;
using HeldList = google::protobuf::RepeatedPtrField<GroupAssignmentRecord::HeldPartitions>;

// In the order of GroupRecordValue.
constexpr std::array kValueTypes = {
    GroupRecordType::kOffset,        GroupRecordType::kGroup,
    GroupRecordType::kMember,        GroupRecordType::kAssignment,
    GroupRecordType::kClassicGroup,  GroupRecordType::kClassicMember,
    GroupRecordType::kPendingOffset, GroupRecordType::kEndedTransaction};
static_assert(kValueTypes.size() == std::variant_size_v<GroupRecordValue>);

bool NamesMember(GroupRecordType type) {
  return type == GroupRecordType::kMember || type == GroupRecordType::kAssignment ||
         type == GroupRecordType::kClassicMember;
}

bool NamesProducer(GroupRecordType type) {
  return type == GroupRecordType::kPendingOffset || type == GroupRecordType::kEndedTransaction;
}

bool NamesPartition(GroupRecordType type) {
  return type == GroupRecordType::kOffset || type == GroupRecordType::kPendingOffset;
}

int64_t ToMs(Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

std::string EncodeKey(const GroupRecordKey& key) {
  std::string out(1, static_cast<char>(key.type));
  if (key.type == GroupRecordType::kMark) return out;
  AppendName(&out, key.group);
  if (NamesProducer(key.type)) AppendBigEndian<int64_t>(&out, key.producer.value());
  if (NamesPartition(key.type)) {
    AppendPartition(&out, key.partition);
  } else if (NamesMember(key.type)) {
    AppendName(&out, key.member);
  }
  return out;
}

void Write(const Holdings& holdings, HeldList* out) {
  GroupAssignmentRecord::HeldPartitions* last = nullptr;
  TopicId topic;
  for (const Holding& holding : holdings) {
    if (last == nullptr || holding.partition.topic != topic) {
      topic = holding.partition.topic;
      last = out->Add();
      last->set_topic_id(topic.uuid.ToBytes());
    }
    last->add_partitions(holding.partition.partition.value());
    last->add_since_epochs(holding.since.value());
  }
}

bool Read(const HeldList& in, Holdings* out) {
  for (const auto& held : in) {
    const std::optional<Uuid> topic = Uuid::FromBytes(held.topic_id());
    if (!topic.has_value() || held.partitions_size() != held.since_epochs_size()) return false;
    for (int i = 0; i < held.partitions_size(); ++i) {
      out->push_back({{TopicId{*topic}, PartitionIndex(held.partitions(i))},
                      MemberEpoch(held.since_epochs(i))});
    }
  }
  const auto not_rising = [](const Holding& a, const Holding& b) {
    return a.partition >= b.partition;
  };
  return std::adjacent_find(out->begin(), out->end(), not_rising) == out->end();
}

internal::v1::OffsetRecord RecordOf(const StoredOffset& value) {
  internal::v1::OffsetRecord record;
  record.set_offset(value.offset.value());
  if (value.leader_epoch != kNoLeaderEpoch) record.set_leader_epoch(value.leader_epoch.value());
  record.set_metadata(value.metadata);
  record.set_committed_at_ms(value.committed_at.value());
  record.set_member_epoch(value.member_epoch.value());
  record.set_sequence(value.sequence);
  if (value.tombstones_from.has_value()) {
    record.set_tombstones_from(value.tombstones_from->value());
  }
  return record;
}

std::string Encode(const StoredOffset& value) { return RecordOf(value).SerializeAsString(); }

std::string Encode(const PendingOffset& value) {
  internal::v1::PendingOffsetRecord record;
  *record.mutable_offset() = RecordOf(value.offset);
  record.set_producer_epoch(value.epoch.value());
  record.set_number(value.number.value());
  record.set_order(value.order);
  return record.SerializeAsString();
}

std::string Encode(const EndedValue& value) {
  internal::v1::EndedTransactionRecord record;
  record.set_number(value.number.value());
  return record.SerializeAsString();
}

std::string Encode(const GroupValue& value) {
  internal::v1::GroupRecord record;
  record.set_epoch(value.epoch.value());
  record.set_empty_since_ms(value.empty_since.value());
  record.set_owner(value.owner);
  return record.SerializeAsString();
}

std::string Encode(const MemberValue& value) {
  internal::v1::GroupMemberRecord record;
  for (const std::string& topic : value.subscription.topics) record.add_topics(topic);
  record.set_topic_pattern(value.subscription.topic_pattern);
  record.set_instance_id(value.subscription.instance_id);
  record.set_rack(value.subscription.rack);
  record.set_assignor(static_cast<int32_t>(value.subscription.assignor));
  record.set_session_timeout_ms(ToMs(value.subscription.session_timeout));
  record.set_rebalance_timeout_ms(ToMs(value.subscription.rebalance_timeout));
  record.set_client_host(value.client_host);
  for (const std::string& id : value.replaced_ids) record.add_replaced_ids(id);
  record.set_is_kafka(value.is_kafka);
  record.set_client_id(value.client_id);
  record.set_is_present(value.is_present);
  return record.SerializeAsString();
}

std::string Encode(const AssignmentValue& value) {
  GroupAssignmentRecord record;
  record.set_joined_epoch(value.joined.value());
  record.set_epoch(value.epoch.value());
  Write(value.assigned, record.mutable_assigned());
  Write(value.revoking, record.mutable_revoking());
  return record.SerializeAsString();
}

std::string Encode(const ClassicGroupValue& value) {
  internal::v1::ClassicGroupRecord record;
  record.set_generation(value.generation);
  record.set_protocol_type(value.protocol_type);
  record.set_protocol(value.protocol);
  record.set_leader(value.leader);
  record.set_stable(value.stable);
  return record.SerializeAsString();
}

std::string Encode(const ClassicMemberValue& value) {
  internal::v1::ClassicMemberRecord record;
  record.set_instance_id(value.profile.instance_id);
  record.set_client_id(value.profile.client_id);
  record.set_client_host(value.profile.client_host);
  record.set_session_timeout_ms(static_cast<int32_t>(ToMs(value.profile.session_timeout)));
  record.set_rebalance_timeout_ms(static_cast<int32_t>(ToMs(value.profile.rebalance_timeout)));
  for (const ClassicProtocol& protocol : value.profile.protocols) {
    auto* out = record.add_protocols();
    out->set_name(protocol.name);
    out->set_metadata(protocol.metadata);
  }
  record.set_assignment(value.assignment);
  return record.SerializeAsString();
}

template <class Record>
bool Parse(std::string_view bytes, Record* record) {
  return record->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

StoredOffset OffsetIn(internal::v1::OffsetRecord& record) {
  StoredOffset value;
  value.offset = Offset(record.offset());
  if (record.has_leader_epoch()) value.leader_epoch = LeaderEpoch(record.leader_epoch());
  value.metadata = std::move(*record.mutable_metadata());
  value.committed_at = TimestampMs(record.committed_at_ms());
  value.member_epoch = MemberEpoch(record.member_epoch());
  value.sequence = record.sequence();
  if (record.has_tombstones_from()) value.tombstones_from = Offset(record.tombstones_from());
  return value;
}

std::optional<GroupRecordValue> ParseOffset(std::string_view bytes) {
  internal::v1::OffsetRecord record;
  if (!Parse(bytes, &record)) return std::nullopt;
  return OffsetIn(record);
}

std::optional<GroupRecordValue> ParsePending(std::string_view bytes) {
  internal::v1::PendingOffsetRecord record;
  if (!Parse(bytes, &record) || record.order() == INT64_MAX) return std::nullopt;
  return PendingOffset{OffsetIn(*record.mutable_offset()),
                       ProducerEpoch(static_cast<int16_t>(record.producer_epoch())),
                       TransactionNumber(record.number()), record.order()};
}

std::optional<GroupRecordValue> ParseEnded(std::string_view bytes) {
  internal::v1::EndedTransactionRecord record;
  if (!Parse(bytes, &record)) return std::nullopt;
  return EndedValue{TransactionNumber(record.number())};
}

std::optional<GroupRecordValue> ParseGroup(std::string_view bytes) {
  internal::v1::GroupRecord record;
  if (!Parse(bytes, &record)) return std::nullopt;
  return GroupValue{MemberEpoch(record.epoch()), TimestampMs(record.empty_since_ms()),
                    record.owner()};
}

std::optional<GroupRecordValue> ParseMember(std::string_view bytes) {
  internal::v1::GroupMemberRecord record;
  if (!Parse(bytes, &record)) return std::nullopt;
  // Valid values are at most an hour. A larger one could overflow as nanoseconds.
  constexpr int64_t kTimeoutMsMax = 1'000'000'000;
  for (int64_t ms : {record.session_timeout_ms(), record.rebalance_timeout_ms()}) {
    if (ms < 0 || ms > kTimeoutMsMax) return std::nullopt;
  }
  MemberValue value;
  Subscription& subscription = value.subscription;
  subscription.topics = {record.topics().begin(), record.topics().end()};
  subscription.topic_pattern = record.topic_pattern();
  subscription.instance_id = record.instance_id();
  subscription.rack = record.rack();
  // A value of a later version is read as the default.
  subscription.assignor = record.assignor() == static_cast<int32_t>(AssignorKind::kRange)
                              ? AssignorKind::kRange
                              : AssignorKind::kUniform;
  subscription.session_timeout = std::chrono::milliseconds(record.session_timeout_ms());
  subscription.rebalance_timeout = std::chrono::milliseconds(record.rebalance_timeout_ms());
  value.client_host = record.client_host();
  value.replaced_ids = {record.replaced_ids().begin(), record.replaced_ids().end()};
  value.is_kafka = record.is_kafka();
  value.client_id = record.client_id();
  value.is_present = record.is_present();
  return value;
}

std::optional<GroupRecordValue> ParseAssignment(std::string_view bytes) {
  GroupAssignmentRecord record;
  if (!Parse(bytes, &record)) return std::nullopt;
  AssignmentValue value;
  value.joined = MemberEpoch(record.joined_epoch());
  value.epoch = MemberEpoch(record.epoch());
  if (!Read(record.assigned(), &value.assigned)) return std::nullopt;
  if (!Read(record.revoking(), &value.revoking)) return std::nullopt;
  return value;
}

std::optional<GroupRecordValue> ParseClassicGroup(std::string_view bytes) {
  internal::v1::ClassicGroupRecord record;
  if (!Parse(bytes, &record)) return std::nullopt;
  return ClassicGroupValue{record.generation(), record.protocol_type(), record.protocol(),
                           record.leader(), record.stable()};
}

std::optional<GroupRecordValue> ParseClassicMember(std::string_view bytes) {
  internal::v1::ClassicMemberRecord record;
  if (!Parse(bytes, &record) || record.protocols().empty()) return std::nullopt;
  ClassicMemberValue value;
  value.profile.instance_id = record.instance_id();
  value.profile.client_id = record.client_id();
  value.profile.client_host = record.client_host();
  value.profile.session_timeout = std::chrono::milliseconds(record.session_timeout_ms());
  value.profile.rebalance_timeout = std::chrono::milliseconds(record.rebalance_timeout_ms());
  for (const auto& protocol : record.protocols()) {
    value.profile.protocols.push_back({protocol.name(), protocol.metadata()});
  }
  value.assignment = record.assignment();
  return value;
}

std::optional<GroupRecordValue> ParseValue(GroupRecordType type, std::string_view bytes) {
  switch (type) {
    case GroupRecordType::kMark:
      return std::nullopt;
    case GroupRecordType::kOffset:
      return ParseOffset(bytes);
    case GroupRecordType::kGroup:
      return ParseGroup(bytes);
    case GroupRecordType::kMember:
      return ParseMember(bytes);
    case GroupRecordType::kAssignment:
      return ParseAssignment(bytes);
    case GroupRecordType::kClassicGroup:
      return ParseClassicGroup(bytes);
    case GroupRecordType::kClassicMember:
      return ParseClassicMember(bytes);
    case GroupRecordType::kPendingOffset:
      return ParsePending(bytes);
    case GroupRecordType::kEndedTransaction:
      return ParseEnded(bytes);
  }
  return std::nullopt;
}

}  // namespace

GroupLogRecord EncodeGroupRecord(const GroupRecordKey& key,
                                 const std::optional<GroupRecordValue>& value) {
  GroupLogRecord record{EncodeKey(key), std::nullopt};
  if (value.has_value()) {
    CATAMARAN_CHECK(kValueTypes[value->index()] == key.type, "a value of its key");
    record.value = std::visit([](const auto& of_type) { return Encode(of_type); }, *value);
  }
  return record;
}

absl::StatusOr<std::optional<ParsedGroupRecord>> ParseGroupRecord(
    std::string_view key, std::optional<std::string_view> value) {
  ByteReader reader(key);
  const int8_t type = reader.ReadBigEndian<int8_t>();
  if (!reader.ok() || type < 0) return CorruptGroupRecord("its key has no type");
  ParsedGroupRecord parsed;
  parsed.key.type = static_cast<GroupRecordType>(type);
  if (parsed.key.type == GroupRecordType::kMark) return std::optional(std::move(parsed));
  if (std::find(kValueTypes.begin(), kValueTypes.end(), parsed.key.type) == kValueTypes.end()) {
    return std::optional<ParsedGroupRecord>();
  }
  parsed.key.group = ReadName(reader);
  if (NamesProducer(parsed.key.type))
    parsed.key.producer = ProducerId(reader.ReadBigEndian<int64_t>());
  if (NamesPartition(parsed.key.type)) {
    parsed.key.partition = ReadPartition(reader);
  } else if (NamesMember(parsed.key.type)) {
    parsed.key.member = ReadName(reader);
  }
  if (!reader.ok() || reader.remaining() > 0)
    return CorruptGroupRecord("its key has another length");
  if (value.has_value()) {
    parsed.value = ParseValue(parsed.key.type, *value);
    if (!parsed.value.has_value()) return CorruptGroupRecord("its value isn't of the key's type");
  }
  return std::optional(std::move(parsed));
}

}  // namespace catamaran::broker
