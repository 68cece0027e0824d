#include "broker/service/produce/encode.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/join.h"
#include "base/utf8.h"
#include "broker/service/schemas/schema_rule.h"

namespace catamaran::broker {
namespace {

// Whether ValidateBatch surely accepts the record. The builder writes the format correctly, so only
// the record's content can be wrong.
bool IsPlain(const NewRecord& record, const metadata::TopicConfig& config, TimestampMs now) {
  const int64_t ahead = record.timestamp.value_or(now).value() - now.value();
  return (record.key.has_value() || !config.compact) && ahead <= config.timestamp_after_max_ms &&
         -ahead <= config.timestamp_before_max_ms &&
         std::ssize(record.headers) <= kRecordHeadersMax &&
         absl::c_all_of(record.headers, [](const RecordHeader& each) { return IsUtf8(each.key); });
}

}  // namespace

absl::StatusOr<std::vector<PartitionRecords>> Partition(
    const NewRecords& records, std::optional<PartitionIndex> explicit_partition,
    PartitionIndex keyless, int32_t partition_count) {
  if (records.size() == 0 || records.size() > kRecordsPerRequestMax) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("The request has ", records.size(), " records. Send 1 to ",
                                  kRecordsPerRequestMax, "."),
                     {{"field", "records"}, {"limit", absl::StrCat(kRecordsPerRequestMax)}});
  }
  std::vector<PartitionRecords> result;
  if (explicit_partition.has_value()) {
    result.push_back(
        {*explicit_partition, std::vector<int32_t>(static_cast<size_t>(records.size()))});
    absl::c_iota(result.back().indexes, 0);
    return result;
  }
  std::map<PartitionIndex, PartitionRecords> parts;
  for (int32_t i = 0; i < records.size(); ++i) {
    const std::optional<std::string_view> key = records.KeyOf(i);
    parts[key.has_value() ? PartitionForKey(*key, partition_count) : keyless].indexes.push_back(i);
  }
  for (auto& [partition, part] : parts) {
    part.partition = partition;
    result.push_back(std::move(part));
  }
  return result;
}

int64_t RecordBytes(const NewRecords& records) {
  int64_t bytes = 0;
  for (int32_t i = 0; i < records.size(); ++i) bytes += records.BytesOf(i);
  return bytes;
}

bool KnowsSchemas(const ServiceContext& context, const CatalogTopic& topic,
                  const NewRecords& records, const std::vector<int32_t>* indexes) {
  if (!topic.config.checks_schemas()) return true;
  SchemaRule rule(context, topic);
  NewRecord record;
  const size_t count = indexes == nullptr ? static_cast<size_t>(records.size()) : indexes->size();
  for (size_t i = 0; i < count; ++i) {
    records.Get(indexes == nullptr ? static_cast<int32_t>(i) : (*indexes)[i], &record);
    if (!rule.Knows(record.key, record.value, record.headers)) return false;
  }
  return true;
}

absl::StatusOr<std::string> Encode(const NewRecords& records, const PartitionRecords& part,
                                   const CatalogTopic& topic, const EncodeOptions& options,
                                   const ServiceContext& context) {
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
    builder_options.expected_bytes += static_cast<size_t>(records.BytesOf(index));
  }
  BatchBuilder builder(builder_options);
  bool is_plain = true;
  int64_t headers = 0;
  NewRecord record;
  const TimestampMs now = context.clock->WallNow();
  for (const int32_t index : part.indexes) {
    records.Get(index, &record);
    if (record.timestamp.has_value() && record.timestamp->value() < 0) {
      return MakeError(
          Reason::kInvalidTimestamp,
          absl::StrCat("Record ", index, " has the timestamp ", record.timestamp->value(),
                       ". Use milliseconds since 1970, or leave it out."),
          {{"record_index", absl::StrCat(index)}});
    }
    headers += std::ssize(record.headers);
    is_plain = is_plain && IsPlain(record, config, now) && headers <= kBatchHeadersMax;
    if (rule.has_value()) {
      CATAMARAN_RETURN_IF_ERROR(rule->Check(index, record.key, record.value, record.headers));
    }
    builder.Add(record.timestamp.value_or(now), record.key, record.value, record.headers);
  }
  is_plain = is_plain && builder.uncompressed_bytes() <= DecompressedBytesMax(config, context);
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

void EncodeParts(const ServiceContext& context, const CatalogTopic& topic,
                 const NewRecords& records, const std::vector<PartitionRecords>& parts,
                 EncodeOptions options, const std::vector<Sequence>& sequences,
                 absl::AnyInvocable<void(PartitionResults)> done,
                 std::vector<OutgoingBatch>* batches) {
  PartitionResults results;
  for (const PartitionRecords& part : parts) results.push_back({part, ProduceOutcome()});
  const auto join = Join<PartitionResults>::Of(parts.size(), std::move(results), std::move(done));
  const auto set = [join](size_t index, absl::StatusOr<ProduceOutcome> outcome) {
    join->Add([&](PartitionResults& all) { all[index].outcome = std::move(outcome); });
  };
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
                        .reply = std::bind_front(set, i)});
  }
  for (const auto& [index, status] : refused) set(index, status);
}

}  // namespace catamaran::broker
