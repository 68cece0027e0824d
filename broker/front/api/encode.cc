#include "broker/front/api/encode.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/utf8.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/data_convert.h"
#include "broker/service/schemas/schema_rule.h"

namespace catamaran::broker {
namespace {

std::optional<std::string_view> View(bool has, const std::string& bytes) {
  return has ? std::optional<std::string_view>(bytes) : std::nullopt;
}

void ViewHeaders(const v1::Record& record, std::vector<RecordHeader>* headers) {
  headers->clear();
  for (const v1::RecordHeader& header : record.headers()) {
    headers->push_back({header.key(), View(header.has_value(), header.value())});
  }
}

int64_t BytesOf(const v1::Record& record) {
  int64_t bytes =
      std::ssize(record.key()) + std::ssize(record.value()) + kStoredRecordOverheadBytes;
  for (const v1::RecordHeader& header : record.headers()) {
    bytes += std::ssize(header.key()) + std::ssize(header.value()) + kStoredRecordOverheadBytes;
  }
  return bytes;
}

// Whether ValidateBatch surely accepts the record. The builder writes the format correctly, so only
// the record's content can be wrong.
bool IsPlain(const v1::Record& record, const metadata::TopicConfig& config, TimestampMs now) {
  const int64_t ahead = record.has_timestamp_ms() ? record.timestamp_ms() - now.value() : 0;
  return (record.has_key() || !config.compact) && ahead <= config.timestamp_after_max_ms &&
         -ahead <= config.timestamp_before_max_ms &&
         absl::c_all_of(record.headers(),
                        [](const v1::RecordHeader& header) { return IsUtf8(header.key()); });
}

}  // namespace

absl::StatusOr<std::vector<PartitionRecords>> Partition(
    const Records& records, std::optional<PartitionIndex> explicit_partition,
    PartitionIndex keyless, int32_t partition_count) {
  if (records.empty() || records.size() > kRecordsPerRequestMax) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("The request has ", records.size(), " records. Send 1 to ",
                                  kRecordsPerRequestMax, "."),
                     {{"field", "records"}, {"limit", absl::StrCat(kRecordsPerRequestMax)}});
  }
  std::map<PartitionIndex, PartitionRecords> parts;
  for (int i = 0; i < records.size(); ++i) {
    PartitionIndex partition = keyless;
    if (explicit_partition.has_value()) {
      partition = *explicit_partition;
    } else if (records[i].has_key()) {
      partition = PartitionForKey(records[i].key(), partition_count);
    }
    parts[partition].indexes.push_back(i);
  }
  std::vector<PartitionRecords> result;
  for (auto& [partition, part] : parts) {
    part.partition = partition;
    result.push_back(std::move(part));
  }
  return result;
}

int64_t RecordBytes(const Records& records) {
  int64_t bytes = 0;
  for (const v1::Record& record : records) bytes += BytesOf(record);
  return bytes;
}

bool KnowsSchemas(const ApiContext& context, const CatalogTopic& topic,
                  absl::FunctionRef<const v1::Record*()> next_record) {
  if (!topic.config.checks_schemas()) return true;
  SchemaRule rule(context, topic);
  std::vector<RecordHeader> headers;
  while (const v1::Record* record = next_record()) {
    ViewHeaders(*record, &headers);
    if (!rule.Knows(View(record->has_key(), record->key()),
                    View(record->has_value(), record->value()), headers)) {
      return false;
    }
  }
  return true;
}

bool KnowsSchemas(const ApiContext& context, const CatalogTopic& topic, const Records& records) {
  int next = 0;
  return KnowsSchemas(context, topic,
                      [&] { return next < records.size() ? &records[next++] : nullptr; });
}

absl::StatusOr<std::string> Encode(const Records& records, const PartitionRecords& part,
                                   const CatalogTopic& topic, const EncodeOptions& options,
                                   const ApiContext& context) {
  const metadata::TopicConfig& config = topic.config;
  std::optional<SchemaRule> rule;
  if (config.checks_schemas()) rule.emplace(context, topic);
  BatchBuilderOptions builder_options;
  builder_options.codec = config.codec.value_or(options.codec);
  builder_options.compression_level = config.compression_level;
  builder_options.producer_id = options.producer_id;
  builder_options.producer_epoch = options.producer_epoch;
  builder_options.base_sequence = options.base_sequence;
  builder_options.transactional = options.transactional;
  for (const int32_t index : part.indexes) {
    builder_options.expected_bytes += static_cast<size_t>(BytesOf(records[index]));
  }
  BatchBuilder builder(builder_options);
  bool is_plain = true;
  const TimestampMs now = context.clock->WallNow();
  std::vector<RecordHeader> headers;
  for (size_t i = 0; i < part.indexes.size(); ++i) {
    const v1::Record& record = records[part.indexes[i]];
    if (record.has_timestamp_ms() && record.timestamp_ms() < 0) {
      return MakeError(
          Reason::kInvalidTimestamp,
          absl::StrCat("Record ", part.indexes[i], " has the timestamp ", record.timestamp_ms(),
                       ". Use milliseconds since 1970, or leave it out."),
          {{"record_index", absl::StrCat(part.indexes[i])}});
    }
    is_plain = is_plain && IsPlain(record, config, now);
    ViewHeaders(record, &headers);
    const auto key = View(record.has_key(), record.key());
    const auto value = View(record.has_value(), record.value());
    if (rule.has_value())
      CATAMARAN_RETURN_IF_ERROR(rule->Check(part.indexes[i], key, value, headers));
    builder.Add(record.has_timestamp_ms() ? TimestampMs(record.timestamp_ms()) : now, key, value,
                headers);
  }
  is_plain = is_plain && builder.uncompressed_bytes() <= context.limits.decompressed_bytes_max;
  CATAMARAN_ASSIGN_OR_RETURN(std::string batch, builder.Build());
  // Only a batch that might be invalid is decoded again, for the verdict and its words.
  if (!is_plain || std::ssize(batch) > config.max_message_bytes) {
    CATAMARAN_RETURN_IF_ERROR(
        ValidateBatch(batch, config, context, Dialect::kOurs, options.transactional));
  } else if (options.producer_id != kNoProducerId && !options.transactional) {
    CATAMARAN_RETURN_IF_ERROR(
        context.producer_ids->Check(options.producer_id, options.producer_epoch.value()));
  }
  return batch;
}

ProduceGather::ProduceGather(const std::vector<PartitionRecords>& parts, Done done)
    : waiting_(parts.size()),
      results_(parts.size()),
      statuses_(parts.size()),
      done_(std::move(done)) {
  for (size_t i = 0; i < parts.size(); ++i) {
    results_[i].set_partition(parts[i].partition.value());
    results_[i].mutable_record_indexes()->Add(parts[i].indexes.begin(), parts[i].indexes.end());
  }
}

void ProduceGather::Set(size_t index, const absl::StatusOr<ProduceOutcome>& outcome) {
  if (outcome.ok()) {
    ToProto(*outcome, results_[index].mutable_receipt());
  } else {
    ToProto(outcome.status(), results_[index].mutable_error());
    statuses_[index] = outcome.status();
  }
  if (waiting_.fetch_sub(1, std::memory_order_acq_rel) == 1) {
    done_(std::move(results_), std::move(statuses_));
  }
}

void EncodeParts(const ApiContext& context, const CatalogTopic& topic, const Records& records,
                 const std::vector<PartitionRecords>& parts, EncodeOptions options,
                 const std::vector<Sequence>& sequences, ProduceGather::Done done,
                 std::vector<OutgoingBatch>* batches) {
  auto gather = std::make_shared<ProduceGather>(parts, std::move(done));
  // Reported at the end, since the last answer might destroy the owner of `parts`.
  std::vector<std::pair<size_t, absl::Status>> refused;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (!sequences.empty()) options.base_sequence = sequences[i];
    absl::StatusOr<std::string> batch = Encode(records, parts[i], topic, options, context);
    if (!batch.ok()) {
      CountAppend(*context.counters, batch.status(), 0, Duration(0));
      refused.emplace_back(i, batch.status());
      continue;
    }
    batches->push_back({.partition = parts[i].partition,
                        .batch = *std::move(batch),
                        .reply = [gather, i](const absl::StatusOr<ProduceOutcome>& outcome) {
                          gather->Set(i, outcome);
                        }});
  }
  for (const auto& [index, status] : refused) gather->Set(index, status);
}

}  // namespace catamaran::broker
