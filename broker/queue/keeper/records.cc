#include "broker/queue/keeper/records.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "broker/coordinator/group/record_parts.h"
#include "broker/queue/page_codec.h"
#include "catamaran/internal/v1/queues.pb.h"
#include "metadata/image/commands.h"

namespace catamaran::broker {
namespace {

// Far above any time in milliseconds, and far enough from an overflow.
constexpr int64_t kStateEpochMax = INT64_MAX / 2;

std::string BeginQueueKey(QueueRecordType type, std::string_view queue) {
  constexpr size_t kOtherBytes = 30;  // of a page's key
  std::string key;
  key.reserve(queue.size() + kOtherBytes);
  key.push_back(static_cast<char>(type));
  AppendName(&key, queue);
  return key;
}

template <class Record>
bool ParseQueueMessage(std::string_view bytes, Record* record) {
  return record->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

absl::Status BadQueueValue() { return CorruptGroupRecord("its value isn't of the key's type"); }

bool IsShare(const QueueShare& share) {
  return share.of <= metadata::kPartitionsPerTopicMax && share.first >= 0 &&
         share.first < share.of && share.count > 0 && share.count <= share.of;
}

}  // namespace

// ---- keys ----

bool IsQueueRecord(std::string_view key) {
  return !key.empty() && key[0] >= static_cast<char>(QueueRecordType::kQueue) &&
         key[0] <= static_cast<char>(QueueRecordType::kPage);
}

std::string KeyOfQueue(std::string_view queue) {
  return BeginQueueKey(QueueRecordType::kQueue, queue);
}

std::string KeyOfQueueMember(std::string_view queue, std::string_view member) {
  std::string key = BeginQueueKey(QueueRecordType::kMember, queue);
  AppendName(&key, member);
  return key;
}

std::string KeyOfQueueHead(std::string_view queue, const TopicPartitionId& partition) {
  std::string key = BeginQueueKey(QueueRecordType::kHead, queue);
  AppendPartition(&key, partition);
  return key;
}

std::string KeyOfQueuePage(std::string_view queue, const TopicPartitionId& partition,
                           int64_t page) {
  std::string key = BeginQueueKey(QueueRecordType::kPage, queue);
  AppendPartition(&key, partition);
  AppendBigEndian<int64_t>(&key, page);
  return key;
}

absl::StatusOr<QueueRecordKey> ParseQueueKey(std::string_view key) {
  ByteReader reader(key);
  QueueRecordKey parsed;
  parsed.type = static_cast<QueueRecordType>(reader.ReadBigEndian<int8_t>());
  parsed.queue = ReadName(reader);
  if (parsed.type == QueueRecordType::kMember) parsed.member = ReadName(reader);
  if (parsed.type >= QueueRecordType::kHead) parsed.partition = ReadPartition(reader);
  if (parsed.type == QueueRecordType::kPage) parsed.page = reader.ReadBigEndian<int64_t>();
  if (reader.ok() && reader.remaining() == 0) return parsed;
  return CorruptGroupRecord("its key has another length");
}

// ---- values ----

std::string EncodeQueue(const QueueValue& value) {
  internal::v1::QueueRecord record;
  record.set_epoch(value.epoch.value());
  record.set_owner(value.owner);
  for (const auto& [topic, partitions] : value.topics) {
    auto* const added = record.add_topics();
    added->set_id(topic.uuid.ToBytes());
    added->set_partitions(partitions);
  }
  return record.SerializeAsString();
}

absl::StatusOr<QueueValue> ParseQueue(std::string_view bytes) {
  internal::v1::QueueRecord record;
  if (!ParseQueueMessage(bytes, &record)) return BadQueueValue();
  QueueValue value{.epoch = MemberEpoch(record.epoch()), .owner = record.owner()};
  for (const auto& topic : record.topics()) {
    const std::optional<Uuid> id = Uuid::FromBytes(topic.id());
    if (!id.has_value()) return BadQueueValue();
    value.topics[TopicId{*id}] = topic.partitions();
  }
  return value;
}

std::string EncodeQueueMember(const QueueMemberValue& value) {
  internal::v1::QueueMemberRecord record;
  record.set_epoch(value.epoch.value());
  record.set_previous_epoch(value.previous_epoch.value());
  for (const std::string& topic : value.topics) record.add_topics(topic);
  record.set_rack(value.rack);
  record.set_client_id(value.client_id);
  record.set_client_host(value.client_host);
  for (const QueueShare& share : value.shares) {
    auto* const added = record.add_shares();
    added->set_topic_id(share.topic.uuid.ToBytes());
    added->set_first(share.first);
    added->set_count(share.count);
    added->set_of(share.of);
  }
  return record.SerializeAsString();
}

absl::StatusOr<QueueMemberValue> ParseQueueMember(std::string_view bytes) {
  internal::v1::QueueMemberRecord record;
  if (!ParseQueueMessage(bytes, &record)) return BadQueueValue();
  QueueMemberValue value{MemberEpoch(record.epoch()), MemberEpoch(record.previous_epoch())};
  value.topics = {record.topics().begin(), record.topics().end()};
  if (std::adjacent_find(value.topics.begin(), value.topics.end(), std::greater_equal<>()) !=
      value.topics.end()) {
    return BadQueueValue();
  }
  value.rack = record.rack();
  value.client_id = record.client_id();
  value.client_host = record.client_host();
  for (const auto& share : record.shares()) {
    const std::optional<Uuid> topic = Uuid::FromBytes(share.topic_id());
    if (!topic.has_value()) return BadQueueValue();
    value.shares.push_back({TopicId{*topic}, share.first(), share.count(), share.of()});
    if (!IsShare(value.shares.back())) return BadQueueValue();
  }
  return value;
}

std::string EncodeQueueHead(const QueueHead& value) {
  internal::v1::QueuePartitionRecord record;
  record.set_state_epoch(value.state_epoch);
  record.set_leader_epoch(value.leader_epoch.value());
  record.set_session(value.session);
  record.set_number(value.number);
  record.set_end(value.end.value());
  record.set_end_epoch(value.end_epoch.value());
  record.set_deleted(value.deleted);
  EncodeJobsOf(value, &record);
  return record.SerializeAsString();
}

absl::StatusOr<QueueHead> ParseQueueHead(std::string_view bytes) {
  internal::v1::QueuePartitionRecord record;
  if (!ParseQueueMessage(bytes, &record) || record.state_epoch() <= 0 ||
      record.state_epoch() > kStateEpochMax) {
    return BadQueueValue();
  }
  QueueHead head{.state_epoch = record.state_epoch(),
                 .leader_epoch = LeaderEpoch(record.leader_epoch()),
                 .session = record.session(),
                 .number = record.number(),
                 .end = Offset(record.end()),
                 .end_epoch = LeaderEpoch(record.end_epoch()),
                 .deleted = record.deleted()};
  if (!ParseJobsOf(record, &head)) return BadQueueValue();
  return head;
}

std::string EncodeQueuePage(int64_t state_epoch, const QueuePage& page) {
  internal::v1::QueuePageRecord record;
  record.set_state_epoch(state_epoch);
  EncodePage(page, &record);
  return record.SerializeAsString();
}

absl::StatusOr<QueuePageValue> ParseQueuePage(int64_t index, std::string_view bytes) {
  internal::v1::QueuePageRecord record;
  if (!ParseQueueMessage(bytes, &record)) return BadQueueValue();
  std::optional<QueuePage> page = ParsePage(index, record);
  if (!page.has_value() || page->runs.empty()) return BadQueueValue();
  return QueuePageValue{record.state_epoch(), *std::move(page)};
}

}  // namespace catamaran::broker
