#include "client/rpc/transaction_convert.h"

#include <chrono>

#include "base/error.h"
#include "base/utf8.h"
#include "client/rpc/group_convert.h"

namespace catamaran::client::rpc {
namespace {

// The API has the same order, and for codecs one more value in front.
static_assert(static_cast<int>(Codec::kZstd) + 1 == v1::COMPRESSION_ZSTD);
static_assert(static_cast<int>(TransactionState::kAborted) == v1::TRANSACTION_STATE_ABORTED);

absl::Status FillWrite(const WriterRecord& given, v1::TransactRequest::Write* write) {
  bool is_text = IsUtf8(given.topic);
  write->set_topic(given.topic);
  if (given.partition.has_value()) write->set_partition(given.partition->value());
  v1::Record* record = write->mutable_record();
  if (given.key.has_value()) record->set_key(*given.key);
  if (given.value.has_value()) record->set_value(*given.value);
  if (given.timestamp != kNoTimestamp) record->set_timestamp_ms(given.timestamp.value());
  for (const auto& [key, value] : given.headers) {
    is_text &= IsUtf8(key);
    v1::RecordHeader* header = record->add_headers();
    header->set_key(key);
    if (value.has_value()) header->set_value(*value);
  }
  if (is_text) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   "A record's topic and the keys of its headers must be UTF-8. Nothing was sent.");
}

void FillProgress(const TransactionProgress& given, v1::TransactRequest::Progress* progress) {
  progress->set_group(given.group);
  progress->set_member_id(given.member_id);
  progress->set_member_epoch(given.member_epoch);
  for (const ProcessedRecords& records : given.partitions) {
    v1::TransactRequest::Processed* processed = progress->add_partitions();
    *processed->mutable_next() =
        ToProto(core::PositionOfPartition{{records.partition, records.topic_id}, records.next});
    if (records.first_offset.has_value()) {
      processed->set_first_offset(records.first_offset->value());
    }
  }
}

}  // namespace

absl::StatusOr<v1::TransactRequest> ToProto(const std::vector<WriterRecord>& records,
                                            const std::optional<TransactionProgress>& progress,
                                            Codec compression) {
  v1::TransactRequest request;
  for (const WriterRecord& record : records) {
    CATAMARAN_RETURN_IF_ERROR(FillWrite(record, request.add_records()));
  }
  if (progress.has_value()) FillProgress(*progress, request.mutable_progress());
  request.set_compression(static_cast<v1::Compression>(static_cast<int>(compression) + 1));
  return request;
}

std::vector<WrittenRecords> FromProto(const v1::TransactResponse& response) {
  std::vector<WrittenRecords> all;
  for (const v1::TransactResponse::Written& written : response.partitions()) {
    all.push_back({{written.topic(), PartitionIndex(written.partition())},
                   Offset(written.first_offset()),
                   Offset(written.last_offset())});
  }
  return all;
}

TransactionSummary FromProto(const v1::TransactionSummary& summary) {
  TransactionSummary converted;
  converted.id = summary.id();
  converted.is_writer = summary.is_writer();
  if (v1::TransactionState_IsValid(summary.state())) {
    converted.state = static_cast<TransactionState>(summary.state());
  }
  if (summary.has_producer()) {
    converted.producer =
        ProducerPair{ProducerId(summary.producer().producer_id()),
                     ProducerEpoch(static_cast<int16_t>(summary.producer().producer_epoch()))};
  }
  if (summary.age_ms() >= 0) converted.age = std::chrono::milliseconds(summary.age_ms());
  converted.timeout = std::chrono::milliseconds(summary.timeout_ms());
  converted.sequence = summary.sequence();
  converted.owner = summary.owner();
  converted.coordinator = BrokerId(summary.coordinator_broker_id());
  return converted;
}

TransactionDescription FromProto(const v1::DescribeTransactionResponse& response) {
  TransactionDescription description;
  description.transaction = FromProto(response.transaction());
  for (const v1::TopicPartitions& topic : response.partitions()) {
    for (int32_t partition : topic.partitions()) {
      description.partitions.push_back({topic.topic(), PartitionIndex(partition)});
    }
  }
  description.groups.assign(response.groups().begin(), response.groups().end());
  return description;
}

}  // namespace catamaran::client::rpc
