#include "base/batch/marker.h"

#include <utility>

#include "base/batch/batch.h"
#include "base/batch/record_parser.h"
#include "base/crc32c.h"
#include "base/varint.h"

namespace catamaran {
namespace {

constexpr size_t kMarkerBytesMax = 4096;        // decompressed; a marker has 99 bytes
constexpr int16_t kMarkerAttributes = 16 | 32;  // transactional, control
constexpr int16_t kAbortMarkerType = 0;
constexpr int16_t kCommitMarkerType = 1;
constexpr std::string_view kMarkerNumberHeader = "transaction";

}  // namespace

std::string EncodeMarker(const Marker& marker, TimestampMs now) {
  std::string key;
  AppendBigEndian<int16_t>(&key, 0);  // the version
  AppendBigEndian<int16_t>(&key, marker.commits ? kCommitMarkerType : kAbortMarkerType);
  const std::string value(6, '\0');  // the version, and Kafka's coordinator epoch
  std::string number;
  AppendBigEndian<int64_t>(&number, marker.number.value());
  BatchBuilderOptions options;
  options.producer_id = marker.producer.id;
  options.producer_epoch = marker.producer.epoch;
  BatchBuilder builder(options);
  builder.Add(now, key, value, {{kMarkerNumberHeader, number}});
  std::string batch = builder.Build().value();
  StoreBigEndian<int16_t>(batch.data() + batch_internal::kAttributesAt, kMarkerAttributes);
  StoreBigEndian<uint32_t>(batch.data() + batch_internal::kCrcAt,
                           Crc32c(std::string_view(batch).substr(batch_internal::kAttributesAt)));
  return batch;
}

std::optional<Marker> ParseMarker(std::string_view batch) {
  const auto header = ParseBatchHeader(batch);
  if (!header.ok() || !header->is_control() || !header->is_transactional() ||
      !header->has_producer()) {
    return std::nullopt;
  }
  const auto records = BatchRecords::Open(batch, kMarkerBytesMax);
  if (!records.ok()) return std::nullopt;
  RecordIterator iterator = records->begin_reading();
  Record record;
  if (!iterator.Next(&record) || !record.key.has_value() || record.key->size() < 4) {
    return std::nullopt;
  }
  const auto type = LoadBigEndian<int16_t>(record.key->data() + 2);
  if (type != kAbortMarkerType && type != kCommitMarkerType) return std::nullopt;
  Marker marker;
  marker.producer = {header->producer_id, header->producer_epoch};
  marker.commits = type == kCommitMarkerType;
  for (const auto& [name, value] : record.headers) {
    if (name != kMarkerNumberHeader || !value.has_value() || value->size() != 8) continue;
    marker.number = TransactionNumber(LoadBigEndian<int64_t>(value->data()));
  }
  if (marker.number < TransactionNumber(0)) return std::nullopt;
  return marker;
}

}  // namespace catamaran
