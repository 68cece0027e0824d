#include "base/batch/old_formats.h"

#include <zlib.h>

#include <algorithm>
#include <bit>

#include "base/batch/filter.h"
#include "base/batch/record_parser.h"
#include "base/error.h"
#include "base/varint.h"

namespace catamaran {
namespace {

// Checksum, magic, attributes, and the lengths of key and value.
constexpr int32_t kOldMessageBytesMin = 14;
constexpr int kOldCodecBits = 7;

struct OldMessage {
  int64_t offset = 0;
  int8_t magic = 0;
  int8_t attributes = 0;
  int64_t timestamp = kNoTimestamp.value();  // v0 has none
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;

  Codec codec() const { return static_cast<Codec>(attributes & kOldCodecBits); }
  bool has_append_time() const {
    return magic == 1 && (attributes & batch_internal::kLogAppendTimeBit) != 0;
  }
};

absl::Status DamagedEntry(std::string_view what) {
  return MakeError(Reason::kCorruptBatch,
                   "A record in a format before Kafka 0.11 " + std::string(what) + ".");
}

std::optional<std::string_view> ReadOldBytes(ByteReader* reader) {
  const auto length = reader->ReadBigEndian<int32_t>();
  if (length < 0) return std::nullopt;
  return reader->ReadBytes(static_cast<size_t>(length));
}

// Removes the first entry from `*entries`.
absl::StatusOr<OldMessage> TakeOldMessage(std::string_view* entries) {
  const std::optional<OldEntry> entry = PeekOldEntry(*entries);
  if (!entry.has_value() || entry->size_bytes > entries->size())
    return DamagedEntry("has no valid length or magic");
  const std::string_view checked =
      entries->substr(0, entry->size_bytes).substr(batch_internal::kMagicAt);
  const auto checksum = LoadBigEndian<uint32_t>(entries->data() + kBatchLengthPrefixBytes);
  entries->remove_prefix(entry->size_bytes);
  if (crc32_z(0, reinterpret_cast<const Bytef*>(checked.data()), checked.size()) != checksum)
    return DamagedEntry("doesn't match its checksum");
  ByteReader reader(checked);
  OldMessage message{.offset = entry->last_offset.value()};
  message.magic = reader.ReadBigEndian<int8_t>();
  message.attributes = reader.ReadBigEndian<int8_t>();
  if (message.magic == 1) message.timestamp = reader.ReadBigEndian<int64_t>();
  message.key = ReadOldBytes(&reader);
  message.value = ReadOldBytes(&reader);
  if (!reader.ok() || reader.remaining() > 0) return DamagedEntry("has no valid key or value");
  if (message.offset < 0) return DamagedEntry("has a negative offset");
  return message;
}

// XXH32 with the seed 0, for fewer than 16 bytes. liblz4 doesn't export its own.
uint32_t ShortXxh32(std::string_view bytes) {
  constexpr uint32_t kPrimes[] = {2654435761u, 2246822519u, 3266489917u, 668265263u, 374761393u};
  uint32_t hash = kPrimes[4] + static_cast<uint32_t>(bytes.size());
  for (; bytes.size() >= 4; bytes.remove_prefix(4))
    hash = std::rotl(hash + ByteSwap(LoadBigEndian<uint32_t>(bytes.data())) * kPrimes[2], 17) *
           kPrimes[3];
  for (const char byte : bytes)
    hash = std::rotl(hash + static_cast<uint8_t>(byte) * kPrimes[4], 11) * kPrimes[0];
  hash = (hash ^ (hash >> 15)) * kPrimes[1];
  hash = (hash ^ (hash >> 13)) * kPrimes[2];
  return hash ^ (hash >> 16);
}

// In v0, Kafka computes the checksum of lz4's frame descriptor over the wrong bytes (KIP-57). The
// entry's own checksum has covered them.
std::string WithLz4Checksum(std::string_view frame) {
  constexpr size_t kFlagsAt = 4;
  constexpr int kHasContentSize = 8;
  std::string fixed(frame);
  const size_t size = frame.size() > kFlagsAt && (frame[kFlagsAt] & kHasContentSize) != 0 ? 10 : 2;
  if (frame.size() > kFlagsAt + size)
    fixed[kFlagsAt + size] = static_cast<char>(ShortXxh32(frame.substr(kFlagsAt, size)) >> 8);
  return fixed;
}

// Collects the records of one entry. Their offsets can have holes, unlike BatchBuilder's.
class ConvertedBatch {
 public:
  explicit ConvertedBatch(const OldMessage& entry) : entry_(entry) {}

  absl::Status Add(const OldMessage& record) {
    const int64_t timestamp = entry_.has_append_time() ? entry_.timestamp : record.timestamp;
    if (count_++ == 0) {
      first_ = record.offset;
      first_timestamp_ = max_timestamp_ = timestamp;
    }
    if (record.offset <= last_ || record.offset - first_ > INT32_MAX)
      return DamagedEntry("has an offset out of order");
    last_ = record.offset;
    max_timestamp_ = std::max(max_timestamp_, timestamp);
    record_.assign(1, '\0');  // attributes
    // Wraps around as in readers.
    AppendVarint64(&record_, static_cast<int64_t>(static_cast<uint64_t>(timestamp) -
                                                  static_cast<uint64_t>(first_timestamp_)));
    AppendVarint64(&record_, last_ - first_);
    for (const std::optional<std::string_view>& bytes : {record.key, record.value}) {
      AppendVarint64(&record_, bytes.has_value() ? std::ssize(*bytes) : -1);
      record_ += bytes.value_or("");
    }
    AppendVarint32(&record_, 0);  // headers
    AppendVarint64(&records_, std::ssize(record_));
    records_ += record_;
    return absl::OkStatus();
  }

  // The offsets within a wrapper are absolute in v0. In v1, they count from any base.
  absl::StatusOr<std::string> Build() const {
    if (count_ == 0 || last_ > entry_.offset || (entry_.magic == 0 && last_ != entry_.offset))
      return DamagedEntry("doesn't have the offsets of its wrapper");
    std::string batch;
    AppendBigEndian<int64_t>(&batch, entry_.offset - (last_ - first_));
    AppendBigEndian<int32_t>(&batch, 0);  // length
    AppendBigEndian<int32_t>(&batch, kNoLeaderEpoch.value());
    AppendBigEndian<int8_t>(&batch, kBatchMagic);
    AppendBigEndian<uint32_t>(&batch, 0);  // checksum
    const int time_type = entry_.has_append_time() ? batch_internal::kLogAppendTimeBit : 0;
    AppendBigEndian<int16_t>(&batch,
                             static_cast<int16_t>(static_cast<int>(entry_.codec()) | time_type));
    AppendBigEndian<int32_t>(&batch, static_cast<int32_t>(last_ - first_));
    AppendBigEndian<int64_t>(&batch, first_timestamp_);
    AppendBigEndian<int64_t>(&batch, max_timestamp_);
    AppendBigEndian<int64_t>(&batch, kNoProducerId.value());
    AppendBigEndian<int16_t>(&batch, kNoProducerEpoch.value());
    AppendBigEndian<int32_t>(&batch, kNoSequence.value());
    AppendBigEndian<int32_t>(&batch, count_);
    CATAMARAN_RETURN_IF_ERROR(CompressTo(entry_.codec(), records_, std::nullopt, &batch));
    if (std::max(batch.size(), records_.size()) > kBatchBytesLimit)
      return MakeError(Reason::kRecordTooLarge, "The converted records don't fit into a batch.");
    StoreBigEndian<int32_t>(batch.data() + batch_internal::kLengthAt,
                            static_cast<int32_t>(batch.size() - kBatchLengthPrefixBytes));
    PatchMaxTimestamp(&batch, TimestampMs(max_timestamp_));  // for the checksum
    return batch;
  }

 private:
  const OldMessage& entry_;
  std::string records_;
  std::string record_;
  int32_t count_ = 0;
  int64_t first_ = 0;
  int64_t last_ = -1;
  int64_t first_timestamp_ = 0;
  int64_t max_timestamp_ = 0;
};

absl::StatusOr<std::string> UnwrapOldMessage(const OldMessage& wrapper) {
  if (wrapper.codec() > Codec::kLz4 || !wrapper.value.has_value())
    return DamagedEntry("has no valid compressed value");
  if (wrapper.codec() == Codec::kLz4 && wrapper.magic == 0)
    return Decompress(Codec::kLz4, WithLz4Checksum(*wrapper.value), kBatchBytesLimit);
  return Decompress(wrapper.codec(), *wrapper.value, kBatchBytesLimit);
}

}  // namespace

std::optional<OldEntry> PeekOldEntry(std::string_view bytes) {
  using batch_internal::kMagicAt;
  if (bytes.size() <= kMagicAt || (bytes[kMagicAt] != 0 && bytes[kMagicAt] != 1))
    return std::nullopt;
  const auto length = LoadBigEndian<int32_t>(bytes.data() + batch_internal::kLengthAt);
  if (length < kOldMessageBytesMin || static_cast<size_t>(length) > kBatchBytesLimit)
    return std::nullopt;
  return OldEntry{Offset(LoadBigEndian<int64_t>(bytes.data())),
                  static_cast<size_t>(length) + kBatchLengthPrefixBytes};
}

absl::StatusOr<std::string> ConvertOldEntry(std::string_view entry, size_t* plain_bytes) {
  *plain_bytes += entry.size();
  CATAMARAN_ASSIGN_OR_RETURN(const OldMessage outer, TakeOldMessage(&entry));
  ConvertedBatch batch(outer);
  if (outer.codec() == Codec::kNone) {
    CATAMARAN_RETURN_IF_ERROR(batch.Add(outer));
    return batch.Build();
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string plain, UnwrapOldMessage(outer));
  *plain_bytes += plain.size();
  for (std::string_view rest = plain; !rest.empty();) {
    CATAMARAN_ASSIGN_OR_RETURN(const OldMessage inner, TakeOldMessage(&rest));
    if (inner.codec() != Codec::kNone) return DamagedEntry("is compressed twice");
    CATAMARAN_RETURN_IF_ERROR(batch.Add(inner));
  }
  return batch.Build();
}

std::optional<std::string> ConvertOldFormats(std::string_view log, size_t plain_bytes_max) {
  std::string converted;
  size_t copied = 0;  // `converted` stands for so many bytes of `log`
  size_t plain_bytes = 0;
  for (size_t at = 0; at < log.size();) {
    const std::optional<OldEntry> entry = PeekOldEntry(log.substr(at));
    if (!entry.has_value()) {
      if (log.size() - at < kBatchHeaderBytes) break;
      const absl::StatusOr<BatchHeader> header = ParseBatchHeader(log.substr(at));
      if (!header.ok()) break;
      at += header->size_bytes();
      continue;
    }
    if (entry->size_bytes > log.size() - at) break;
    const auto batch = ConvertOldEntry(log.substr(at, entry->size_bytes), &plain_bytes);
    if (!batch.ok()) break;
    converted.append(log.substr(copied, at - copied)).append(*batch);
    copied = at += entry->size_bytes;
    if (plain_bytes >= plain_bytes_max) return converted;
  }
  if (copied == 0) return std::nullopt;
  converted.append(log.substr(copied));
  return converted;
}

std::optional<uint32_t> PlainChecksum(std::string_view batch) {
  const auto plain = Recompress(batch, Codec::kNone, std::nullopt, kBatchBytesLimit);
  if (!plain.ok()) return std::nullopt;
  return LoadBigEndian<uint32_t>(plain->data() + batch_internal::kCrcAt);
}

}  // namespace catamaran
