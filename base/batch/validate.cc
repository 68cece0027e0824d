#include <algorithm>
#include <limits>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "base/batch/batch.h"
#include "base/batch/record_parser.h"
#include "base/error.h"
#include "base/utf8.h"
#include "base/varint.h"

namespace catamaran {
namespace {

using namespace batch_internal;  // NOLINT: ParseRecord and similar functions

// Memory that a thread keeps for the next compressed batch.
constexpr size_t kRetainedScratchBytes = 4u << 20;

// An error's text takes long to make, and a batch can have millions of records.
constexpr size_t kListedByRuleMax = 100;
constexpr size_t kListedMax = 100'000;  // each has an entry in Kafka's answer

constexpr char kInvalidRecordsPayload[] = "catamaran/invalid_records";

absl::Status Refuse(Reason reason, std::string_view sentence, ErrorMetadata metadata = {}) {
  return MakeError(reason, sentence, std::move(metadata));
}

absl::Status RefuseRecord(Reason reason, int32_t index, const std::string& what) {
  return MakeError(
      reason,
      absl::StrCat("Record ", index, " of the batch ", what, ". Fix the record and send it again."),
      {{"record_index", absl::StrCat(index)}});
}

absl::Status TooManyHeadersInBatch() {
  return Refuse(Reason::kRecordTooLarge,
                absl::StrCat("The records of the batch have more than ", kBatchHeadersMax,
                             " headers together. The batch was rejected. Send smaller batches."),
                {{"limit", absl::StrCat(kBatchHeadersMax)}});
}

// a + b, limited to the range of int64_t.
int64_t AddSaturated(int64_t a, int64_t b) {
  int64_t sum;
  if (!__builtin_add_overflow(a, b, &sum)) return sum;
  return b < 0 ? std::numeric_limits<int64_t>::min() : std::numeric_limits<int64_t>::max();
}

absl::Status CheckAttributes(const BatchHeader& header) {
  constexpr int kUsedBits = 0x7f;
  if ((header.attributes & ~kUsedBits) != 0) {
    return Refuse(Reason::kInvalidRecord,
                  "The batch sets attribute bits that aren't defined. Set them to zero.",
                  {{"attributes", absl::StrCat(header.attributes)}});
  }
  if (static_cast<int>(header.codec()) >= kCodecs) {
    return Refuse(Reason::kUnsupportedCompression,
                  absl::StrCat("Codec number ", static_cast<int>(header.codec()),
                               " is unknown. Use none, gzip, snappy, lz4 or zstd."),
                  {{"codec", absl::StrCat(static_cast<int>(header.codec()))}});
  }
  if (header.is_control()) {
    return Refuse(Reason::kInvalidRecord,
                  "Clients can't write control batches. Clear the control bit.");
  }
  if (header.has_delete_horizon()) {
    return Refuse(Reason::kInvalidRecord,
                  "Only compaction can set the delete horizon. Clear attribute bit 6.");
  }
  if (header.timestamp_type() == TimestampType::kLogAppendTime) {
    return Refuse(Reason::kInvalidTimestamp,
                  "Only the broker can set log-append time. Clear attribute bit 3 and send the "
                  "records' create times.");
  }
  return absl::OkStatus();
}

absl::Status CheckHeader(const BatchHeader& header) {
  CATAMARAN_RETURN_IF_ERROR(CheckAttributes(header));
  if (header.base_offset.value() != 0) {
    return Refuse(Reason::kInvalidRecord,
                  "The broker assigns the offsets. Send batches with base offset 0.",
                  {{"base_offset", absl::StrCat(header.base_offset.value())}});
  }
  if (header.record_count <= 0 || int64_t{header.last_offset_delta} + 1 != header.record_count) {
    return Refuse(Reason::kInvalidRecord,
                  "The batch must have at least one record, and its last offset delta must be the "
                  "record count minus one. Encode it again.",
                  {{"record_count", absl::StrCat(header.record_count)},
                   {"last_offset_delta", absl::StrCat(header.last_offset_delta)}});
  }
  // Without an id the epoch and sequence are ignored: some clients leave zeros there.
  const bool producer_valid =
      header.has_producer()
          ? header.producer_epoch.value() >= 0 && header.base_sequence.value() >= 0
          : header.producer_id == kNoProducerId && !header.is_transactional();
  if (!producer_valid) {
    return Refuse(Reason::kInvalidRecord,
                  "A producer id needs an epoch and a sequence number that aren't negative, and a "
                  "transactional batch needs a producer id. Get an id from InitProducerId.",
                  {{"producer_id", absl::StrCat(header.producer_id.value())},
                   {"producer_epoch", absl::StrCat(header.producer_epoch.value())},
                   {"base_sequence", absl::StrCat(header.base_sequence.value())}});
  }
  return absl::OkStatus();
}

// Checks the records in one pass. Without a rule, it allocates memory only if it rejects the batch.
class RecordChecker {
 public:
  RecordChecker(const BatchHeader& header, const ValidationOptions& options)
      : header_(header),
        options_(options),
        create_time_(options.timestamp_type == TimestampType::kCreateTime),
        earliest_(options.timestamp_before_max_ms == INT64_MAX
                      ? 0  // no limit: only a timestamp of -1 is negative
                      : std::max<int64_t>(0, AddSaturated(options.now.value(),
                                                          -options.timestamp_before_max_ms))),
        latest_(AddSaturated(options.now.value(), options.timestamp_after_max_ms)) {}

  absl::Status Check(std::string_view section) {
    return options_.rule == nullptr ? CheckAll<false>(section) : CheckAll<true>(section);
  }

 private:
  // Two loops, so that the one without a rule keeps the record in registers.
  template <bool kHasRule>
  absl::Status CheckAll(std::string_view section) {
    const char* at = section.data();
    const char* end = at + section.size();
    if (static_cast<size_t>(header_.record_count) > section.size() / kRecordBytesMin) {
      return Refuse(Reason::kCorruptBatch,
                    "The batch is too short for its record count. Encode it again.",
                    {{"record_count", absl::StrCat(header_.record_count)}});
    }
    ParsedRecord record;
    for (int32_t i = 0; i < header_.record_count; ++i) {
      if (const char* problem = ParseRecord(at, end, &record); problem != nullptr) [[unlikely]] {
        return RefuseRecord(Reason::kCorruptBatch, i, problem);
      }
      if (!IsPlain(record, i)) [[unlikely]] {
        if (absl::Status status = CheckClosely(record, i); !status.ok()) {
          return ListFrom(i, at, end, std::move(status));
        }
        header_count_ += record.header_count;
        if (header_count_ > kBatchHeadersMax) return TooManyHeadersInBatch();
      }
      if constexpr (kHasRule) {
        if (absl::Status status = CheckRule(record, i); !status.ok()) [[unlikely]] {
          return ListFrom(i, at, end, std::move(status));
        }
      }
      at = record.end;
    }
    if (at != end) {
      return Refuse(Reason::kCorruptBatch,
                    "The batch has bytes after its last record. Encode it again.",
                    {{"bytes_left", absl::StrCat(end - at)}});
    }
    return CheckMaxTimestamp();
  }

  // Adds the invalid records from the one at `at` on to `first`, its error, if that was asked for.
  absl::Status ListFrom(int32_t index, const char* at, const char* end, absl::Status first) {
    if (!options_.lists_invalid_records) return first;
    std::string indexes;
    ParsedRecord record;
    for (; index < header_.record_count && ParseRecord(at, end, &record) == nullptr; ++index) {
      // Many records lack a key together, and an error's text takes long to make.
      const bool lacks_key = options_.key_required && !record.key.has_value();
      if (lacks_key || (!IsPlain(record, index) && !CheckClosely(record, index).ok()) ||
          (options_.rule != nullptr && indexes.size() < kListedByRuleMax * sizeof(index) &&
           !CheckRule(record, index).ok())) {
        AppendBigEndian<int32_t>(&indexes, index);
      }
      if (indexes.size() == kListedMax * sizeof(index)) break;
      at = record.end;
    }
    first.SetPayload(kInvalidRecordsPayload, absl::Cord(std::move(indexes)));
    return first;
  }

  // Accepts usual records quickly. For all others, CheckClosely finds the error, if any.
  bool IsPlain(const ParsedRecord& record, int32_t index) {
    int64_t timestamp;
    if (__builtin_add_overflow(header_.base_timestamp.value(), record.timestamp_delta,
                               &timestamp)) {
      return false;
    }
    if (timestamp > max_timestamp_) max_timestamp_ = timestamp;
    return record.attributes == 0 && record.offset_delta == index &&
           (record.key.has_value() || !options_.key_required) && record.header_count == 0 &&
           timestamp >= 0 && (!create_time_ || (timestamp >= earliest_ && timestamp <= latest_));
  }

  absl::Status CheckClosely(const ParsedRecord& record, int32_t index) const {
    if (record.attributes != 0) {
      return RefuseRecord(Reason::kInvalidRecord, index,
                          "sets record attributes, but none are defined");
    }
    if (record.offset_delta != index) {
      return RefuseRecord(Reason::kInvalidRecord, index,
                          absl::StrCat("has offset delta ", record.offset_delta,
                                       ", which must be its index in the batch"));
    }
    if (options_.key_required && !record.key.has_value()) {
      return RefuseRecord(Reason::kInvalidRecord, index,
                          "has no key, which a compacted topic requires");
    }
    CATAMARAN_RETURN_IF_ERROR(CheckTimestamp(record, index));
    if (record.header_count > kRecordHeadersMax) {
      return RefuseRecord(Reason::kInvalidRecord, index,
                          absl::StrCat("has ", record.header_count, " headers, and the limit is ",
                                       kRecordHeadersMax));
    }
    const char* problem = VisitHeaders(
        record, [](std::string_view key, std::optional<std::string_view>) -> const char* {
          return IsUtf8(key) ? nullptr : kHeaderKeyNotUtf8;
        });
    if (problem == nullptr) return absl::OkStatus();
    return RefuseRecord(
        problem == kHeaderKeyNotUtf8 ? Reason::kInvalidRecord : Reason::kCorruptBatch, index,
        problem);
  }

  // The record is well-formed.
  absl::Status CheckRule(const ParsedRecord& record, int32_t index) {
    headers_.clear();
    VisitHeaders(record, [this](std::string_view key, auto value) -> const char* {
      headers_.push_back({key, value});
      return nullptr;
    });
    return options_.rule->Check(index, record.key, record.value, headers_);
  }

  absl::Status CheckTimestamp(const ParsedRecord& record, int32_t index) const {
    int64_t timestamp;
    if (__builtin_add_overflow(header_.base_timestamp.value(), record.timestamp_delta,
                               &timestamp)) {
      return RefuseRecord(Reason::kInvalidTimestamp, index, "has a timestamp beyond 64 bits");
    }
    if (timestamp == kNoTimestamp.value()) return absl::OkStatus();
    if (timestamp < 0) {
      return RefuseRecord(
          Reason::kInvalidTimestamp, index,
          absl::StrCat("has timestamp ", timestamp,
                       ", which isn't valid. Use milliseconds since 1970, or -1 for none"));
    }
    if (create_time_ && (timestamp < earliest_ || timestamp > latest_)) {
      return RefuseRecord(
          Reason::kInvalidTimestamp, index,
          absl::StrCat("has timestamp ", timestamp, ", outside ", earliest_, " to ", latest_,
                       ", which message.timestamp.before.max.ms and message.timestamp.after.max.ms "
                       "currently allow"));
    }
    return absl::OkStatus();
  }

  // If the broker trusted a wrong maximum, look-ups by time would always be wrong. Correcting it
  // would mean rewriting bytes under the CRC. With log-append time it's overwritten anyway.
  absl::Status CheckMaxTimestamp() const {
    if (!create_time_ || header_.max_timestamp.value() == max_timestamp_) return absl::OkStatus();
    return Refuse(Reason::kInvalidTimestamp,
                  "The max timestamp of the batch must be the highest timestamp of its records. "
                  "Encode it again.",
                  {{"max_timestamp", absl::StrCat(header_.max_timestamp.value())},
                   {"expected", absl::StrCat(max_timestamp_)}});
  }

  static constexpr const char* kHeaderKeyNotUtf8 = "has a header key that isn't UTF-8";

  const BatchHeader& header_;
  const ValidationOptions& options_;
  const bool create_time_;
  const int64_t earliest_;
  const int64_t latest_;
  int64_t max_timestamp_ = kNoTimestamp.value();  // of the records so far
  int64_t header_count_ = 0;                      // likewise
  std::vector<RecordHeader> headers_;             // of one record, for the rule
};

absl::Status CheckSize(std::string_view bytes, const BatchHeader& header,
                       const ValidationOptions& options) {
  if (bytes.size() != header.size_bytes()) {
    return Refuse(Reason::kCorruptBatch,
                  "The data isn't exactly one record batch: its length field doesn't match its "
                  "size. Send one batch per partition.",
                  {{"length", absl::StrCat(header.length)}, {"size", absl::StrCat(bytes.size())}});
  }
  if (bytes.size() > options.batch_bytes_max) {
    const bool one = header.record_count == 1;
    return Refuse(
        Reason::kRecordTooLarge,
        absl::StrCat(one ? "The record" : "The batch", " has ", bytes.size(),
                     " bytes, and the topic's "
                     "max.message.bytes is ",
                     options.batch_bytes_max,
                     one ? ". Send a smaller record" : ". Send smaller batches",
                     " or raise max.message.bytes."),
        {{"size", absl::StrCat(bytes.size())}, {"limit", absl::StrCat(options.batch_bytes_max)}});
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<int32_t> InvalidRecordsOf(const absl::Status& status) {
  const std::string bytes(status.GetPayload(kInvalidRecordsPayload).value_or(absl::Cord()));
  std::vector<int32_t> indexes;
  for (size_t at = 0; at + sizeof(int32_t) <= bytes.size(); at += sizeof(int32_t)) {
    indexes.push_back(LoadBigEndian<int32_t>(bytes.data() + at));
  }
  return indexes;
}

absl::Status ValidateProducedBatch(std::string_view bytes, const ValidationOptions& options) {
  CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(bytes));
  CATAMARAN_RETURN_IF_ERROR(CheckSize(bytes, header, options));
  if (!BatchCrcMatches(bytes)) {
    return Refuse(Reason::kCorruptBatch,
                  "The CRC of the batch doesn't match its bytes: they were damaged on the way. The "
                  "batch was rejected. Send it again.",
                  {{"crc", absl::StrCat(header.crc)}});
  }
  CATAMARAN_RETURN_IF_ERROR(CheckHeader(header));
  RecordChecker checker(header, options);
  const std::string_view section = bytes.substr(kBatchHeaderBytes);
  if (header.codec() == Codec::kNone) return checker.Check(section);

  thread_local std::string scratch;
  absl::Status status =
      DecompressTo(header.codec(), section, options.decompressed_bytes_max, &scratch);
  if (status.ok()) status = checker.Check(scratch);
  if (scratch.capacity() > kRetainedScratchBytes) std::string().swap(scratch);
  return status;
}

}  // namespace catamaran
