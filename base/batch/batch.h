// Record batch v2 (Kafka "magic 2"): the format on disk, between brokers and in the fast client
// API. docs/formats.md has the layout and the rules. All functions are pure and thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/ids.h"

namespace catamaran {

inline constexpr size_t kBatchHeaderBytes = 61;
inline constexpr size_t kBatchLengthPrefixBytes = 12;  // base offset and length field
inline constexpr int8_t kBatchMagic = 2;
// No setting allows a larger batch. Readers also decompress a batch to at least this size.
inline constexpr size_t kBatchBytesLimit = 128u << 20;
// A batch above this size is *large*, and needs an operator's consent (limits.batch_bytes). Large
// batches have budgets of their own, so that usual ones don't wait behind them.
inline constexpr int64_t kUsualBatchBytesMax = 8 << 20;

// A header takes two bytes in a batch, which compress to nothing, and 40 bytes or more once it's
// decoded. So their number has limits of its own: in a new record, and in a new batch.
inline constexpr int32_t kRecordHeadersMax = 100'000;
inline constexpr int64_t kBatchHeadersMax = 5'000'000;
// A stored record can have any number, and a broker decodes up to this many. That is all that fit
// into 1 MiB without compression.
inline constexpr int32_t kDecodedHeadersMax = 1 << 19;
static_assert(kRecordHeadersMax <= kDecodedHeadersMax && kRecordHeadersMax <= kBatchHeadersMax);

enum class Codec : uint8_t { kNone = 0, kGzip = 1, kSnappy = 2, kLz4 = 3, kZstd = 4 };
inline constexpr int kCodecs = 5;
std::string_view CodecName(Codec codec);  // "none", "gzip", ...
std::optional<Codec> CodecFromName(std::string_view name);

enum class TimestampType : uint8_t { kCreateTime = 0, kLogAppendTime = 1 };

// The 61-byte header, decoded.
struct BatchHeader {
  Offset base_offset{0};
  int32_t length = 0;  // bytes after this field; the batch has length + 12 bytes
  LeaderEpoch leader_epoch{0};
  int8_t magic = kBatchMagic;
  uint32_t crc = 0;  // CRC-32C of the bytes from attributes to the end
  int16_t attributes = 0;
  int32_t last_offset_delta = 0;
  TimestampMs base_timestamp = kNoTimestamp;
  TimestampMs max_timestamp = kNoTimestamp;
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  Sequence base_sequence = kNoSequence;
  int32_t record_count = 0;

  Codec codec() const { return static_cast<Codec>(attributes & 7); }  // can be an unknown number
  TimestampType timestamp_type() const {
    return (attributes & 8) != 0 ? TimestampType::kLogAppendTime : TimestampType::kCreateTime;
  }
  bool is_transactional() const { return (attributes & 16) != 0; }
  bool is_control() const { return (attributes & 32) != 0; }
  bool has_delete_horizon() const { return (attributes & 64) != 0; }
  bool has_producer() const { return producer_id.value() >= 0; }
  size_t size_bytes() const { return static_cast<size_t>(length) + kBatchLengthPrefixBytes; }
  Offset last_offset() const { return base_offset + last_offset_delta; }
  Offset next_offset() const { return base_offset + (int64_t{last_offset_delta} + 1); }
  Sequence last_sequence() const;  // base_sequence + last_offset_delta with the wrap at 2^31
  bool operator==(const BatchHeader&) const = default;
};

// Sequence arithmetic: 2^31-1 is followed by 0.
Sequence AddSequence(Sequence sequence, int32_t distance);

// Decodes the header at the beginning of `bytes`. kCorruptBatch: fewer than 61 bytes, a length
// under 49 or over kBatchBytesLimit, or a magic other than 2. Doesn't check the CRC or the records.
// The batch can be longer than `bytes`.
absl::StatusOr<BatchHeader> ParseBatchHeader(std::string_view bytes);

// Whether the CRC of the whole batch `bytes` (exactly one batch) matches.
bool BatchCrcMatches(std::string_view bytes);

// Set fields that the CRC doesn't cover. `batch` points to a complete header.
void PatchBaseOffset(char* batch, Offset base_offset);
void PatchLeaderEpoch(char* batch, LeaderEpoch epoch);
// Log-append time: sets the timestamp type bit and the max timestamp, and recomputes the CRC. When
// a broker appends a batch, it changes no other bytes that the CRC covers.
void PatchLogAppendTime(std::string* batch, TimestampMs now);

struct RecordHeader {
  std::string_view key;
  std::optional<std::string_view> value;
  bool operator==(const RecordHeader&) const = default;
};

// One record; the views point into the batch's (decompressed) bytes.
struct Record {
  Offset offset{0};
  TimestampMs timestamp = kNoTimestamp;
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  std::vector<RecordHeader> headers;
};

// The records section of a batch, decompressed if necessary, and the batch's header.
class RecordIterator;
class BatchRecords {
 public:
  // Decompresses the records without checking them. kRecordTooLarge: they have more than
  // `decompressed_bytes_max`. `bytes` is exactly one batch, and must outlive this object if it
  // isn't compressed.
  static absl::StatusOr<BatchRecords> Open(std::string_view bytes, size_t decompressed_bytes_max);

  const BatchHeader& header() const { return header_; }
  size_t decompressed_bytes() const { return decompressed_.size(); }  // 0 without a codec
  RecordIterator begin_reading() const;
  // All records, checked as they are read.
  absl::StatusOr<std::vector<Record>> ReadAll() const;

 private:
  friend class RecordIterator;
  BatchHeader header_;
  std::string decompressed_;  // empty when the codec is none
  std::string_view plain_;    // the records section, into the batch, when the codec is none
  std::string_view section() const;
};

// Reads records one by one; the batch must outlive it.
class RecordIterator {
 public:
  // Reads the next record. False at the end or after an error: see status(). Reuses the capacity of
  // record->headers, which can take 20 times the batch's decompressed bytes. So a broker uses the
  // methods below instead.
  bool Next(Record* record);

  // The same, but it leaves record->headers empty, and doesn't check the headers.
  bool NextWithoutHeaders(Record* record);
  // These are about the headers of the record that was read last. False after an error.
  int32_t header_count() const { return header_count_; }
  bool has_too_many_headers() const { return header_count_ > kDecodedHeadersMax; }
  bool DecodeHeaders(Record* record);  // fails if it has too many
  bool ForEachHeader(absl::FunctionRef<void(const RecordHeader&)> visit);  // takes no memory

  // OK, or kCorruptBatch: an invalid varint or length, a different number of records than in the
  // header, or extra bytes at the end. kRecordTooLarge from DecodeHeaders.
  const absl::Status& status() const { return status_; }

 private:
  friend class BatchRecords;
  bool Fail(int32_t index, const char* what);  // sets status_; returns false
  bool FillHeaders(Record* record);
  template <class Visit>
  bool WalkHeaders(const Visit& visit);

  const BatchRecords* batch_ = nullptr;
  const char* at_ = nullptr;
  int32_t index_ = 0;
  int32_t last_delta_ = -1;        // offset delta of the previous record; deltas rise
  const char* headers_ = nullptr;  // of the previous record; they end at `at_`
  int32_t header_count_ = 0;
  absl::Status status_;
};

// ---- validation (validate.cc) ----

// A topic's further demand on each record.
class RecordRule {
 public:
  // The error refuses the batch. `index` is for its words.
  virtual absl::Status Check(int32_t index, const std::optional<std::string_view>& key,
                             const std::optional<std::string_view>& value,
                             const std::vector<RecordHeader>& headers) = 0;

 protected:
  ~RecordRule() = default;
};

// How a broker checks a client's batch; kafka-protocol.md section 1.
struct ValidationOptions {
  size_t batch_bytes_max = 1u << 20;          // topic max.message.bytes
  size_t decompressed_bytes_max = 64u << 20;  // bound on decompression
  bool key_required = false;                  // compacted topic
  TimestampType timestamp_type = TimestampType::kCreateTime;
  TimestampMs now{0};
  int64_t timestamp_before_max_ms = INT64_MAX;  // message.timestamp.before.max.ms
  int64_t timestamp_after_max_ms = 3'600'000;   // message.timestamp.after.max.ms
  // Set: the check continues past a record that the topic rejects, for InvalidRecordsOf.
  bool lists_invalid_records = false;
  RecordRule* rule = nullptr;
};

// OK if `bytes` is exactly one batch that can be appended unchanged. Checks length, magic, CRC,
// codec, attributes (no control bit, unused bits zero, no log-append bit, no delete horizon), base
// offset 0, counts, offset deltas equal to their index, timestamps and the max timestamp (unless
// the topic uses log-append time, which overwrites it), keys on compacted topics, header keys
// (UTF-8) and counts, producer fields (id >= 0 needs epoch >= 0 and sequence >= 0; without an id
// the others don't matter; transactional needs an id), and reads every record without copying it.
// Errors: kCorruptBatch, kInvalidRecord, kRecordTooLarge, kUnsupportedCompression,
// kInvalidTimestamp, each with metadata (record_index, limit ...).
absl::Status ValidateProducedBatch(std::string_view bytes, const ValidationOptions& options);
// The indexes of all records that caused this error, if they were asked for. The error's own text
// is about the first of them.
std::vector<int32_t> InvalidRecordsOf(const absl::Status& status);

// ---- building (batch_builder.cc) ----

struct BatchBuilderOptions {
  Codec codec = Codec::kNone;
  std::optional<int> compression_level;  // codec's default when absent
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  Sequence base_sequence = kNoSequence;
  bool transactional = false;
  Offset base_offset{0};
  // Uncompressed bytes to reserve at the first record. Later batches of the same builder reserve
  // the size of the previous one.
  size_t expected_bytes = 0;
};

// Collects records and encodes one batch. One owner.
class BatchBuilder {
 public:
  explicit BatchBuilder(const BatchBuilderOptions& options);

  // Adds a record. If the batch would exceed kBatchBytesLimit, the record is dropped, and Build()
  // fails with kRecordTooLarge. Call SizeAfter() first to avoid that.
  void Add(TimestampMs timestamp, std::optional<std::string_view> key,
           std::optional<std::string_view> value, const std::vector<RecordHeader>& headers = {});

  int32_t record_count() const { return record_count_; }
  // Bytes of the batch if built now without compression; an upper bound is SizeAfter(...).
  size_t uncompressed_bytes() const { return records_.size(); }
  // An upper bound of uncompressed_bytes() after adding such a record.
  size_t SizeAfter(std::optional<std::string_view> key, std::optional<std::string_view> value,
                   const std::vector<RecordHeader>& headers = {}) const;
  // Sets the producer fields. Can be called any time before Build().
  void SetProducer(ProducerId id, ProducerEpoch epoch, Sequence base_sequence);

  // The finished batch; at least one record must have been added. The builder is then empty, even
  // after an error: kRecordTooLarge, or kInvalidArgument for a level that the codec doesn't have.
  absl::StatusOr<std::string> Build();

 private:
  BatchBuilderOptions options_;
  std::string records_;  // begins with 61 bytes of room for the header: see batch_builder.cc
  int32_t record_count_ = 0;
  TimestampMs base_timestamp_ = kNoTimestamp;
  TimestampMs max_timestamp_ = kNoTimestamp;
  bool too_large_ = false;  // a record didn't fit
};

// Rewrites the producer fields of an encoded batch and recomputes its CRC (a client that raises its
// epoch sends batches again with new sequence numbers).
void RewriteProducer(std::string* batch, ProducerId id, ProducerEpoch epoch,
                     Sequence base_sequence);

// ---- codecs (codec.cc) ----

// Levels: gzip 1 to 9, lz4 1 to 12, zstd 1 to 22; snappy and none have none. kInvalidArgument for
// another level, kUnsupportedCompression for an unknown codec. Same input, same output.
absl::StatusOr<std::string> Compress(Codec codec, std::string_view bytes, std::optional<int> level);
// kRecordTooLarge if the result would exceed `limit`, kCorruptBatch if the stream is damaged or
// extra bytes follow it, kUnsupportedCompression for an unknown codec. Accepts snappy raw and
// xerial-framed. Allocates memory for the bytes that are actually decompressed, not for the size
// that the stream claims.
absl::StatusOr<std::string> Decompress(Codec codec, std::string_view bytes, size_t limit);

// The same with a caller's string: CompressTo appends to *out; DecompressTo overwrites *out and
// reuses its capacity. After an error, the content of *out is undefined.
absl::Status CompressTo(Codec codec, std::string_view bytes, std::optional<int> level,
                        std::string* out);
absl::Status DecompressTo(Codec codec, std::string_view bytes, size_t limit, std::string* out);

// ---- partitioner (murmur2.cc) ----

// Kafka's murmur2 with seed 0x9747b28c. Vectors: "21" -> -973932308, "foobar" -> -790332482.
int32_t Murmur2(std::string_view bytes);
// Kafka's default partitioner for a key: (murmur2 & 0x7fffffff) % partitions.
PartitionIndex PartitionForKey(std::string_view key, int32_t partition_count);

}  // namespace catamaran
