#include "base/batch/filter.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/batch/loss.h"
#include "base/batch/record_parser.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"

namespace catamaran {
namespace {

using namespace batch_internal;  // NOLINT: ParseRecord and the positions of the header's fields

absl::Status Unreadable(int32_t index, const char* what) {
  return MakeError(Reason::kCorruptBatch,
                   absl::StrCat("Record ", index, " of a stored batch ", what,
                                ". The batch was left unchanged. Read it with the client that "
                                "wrote it, or delete the records up to it."),
                   {{"record_index", absl::StrCat(index)}});
}

// Sets the length and the checksum of an otherwise complete batch.
void Seal(std::string* batch) {
  StoreBigEndian<int32_t>(batch->data() + kLengthAt,
                          static_cast<int32_t>(batch->size() - kBatchLengthPrefixBytes));
  StoreBigEndian<uint32_t>(batch->data() + kCrcAt,
                           Crc32c(std::string_view(*batch).substr(kAttributesAt)));
}

std::string MakeBatchWithoutRecords(const BatchHeader& header) {
  std::string batch(kBatchHeaderBytes, '\0');
  char* at = batch.data();
  StoreBigEndian<int64_t>(at, header.base_offset.value());
  StoreBigEndian<int32_t>(at + kLeaderEpochAt, header.leader_epoch.value());
  at[kMagicAt] = kBatchMagic;
  StoreBigEndian<int16_t>(at + kAttributesAt, header.attributes);
  StoreBigEndian<int32_t>(at + kLastOffsetDeltaAt, header.last_offset_delta);
  StoreBigEndian<int64_t>(at + kBaseTimestampAt, kNoTimestamp.value());
  StoreBigEndian<int64_t>(at + kMaxTimestampAt, header.max_timestamp.value());
  StoreBigEndian<int64_t>(at + kProducerIdAt, header.producer_id.value());
  StoreBigEndian<int16_t>(at + kProducerEpochAt, header.producer_epoch.value());
  StoreBigEndian<int32_t>(at + kBaseSequenceAt, header.base_sequence.value());
  Seal(&batch);
  return batch;
}

std::string WithBaseTimestamp(std::string batch, TimestampMs timestamp) {
  StoreBigEndian<int64_t>(batch.data() + kBaseTimestampAt, timestamp.value());
  Seal(&batch);
  return batch;
}

}  // namespace

absl::StatusOr<BatchFilter::Selection> BatchFilter::Select(const BatchHeader& header,
                                                           std::string_view section, Keep keep,
                                                           std::string* out) const {
  Selection selection;
  const char* at = section.data();
  const char* const end = at + section.size();
  const char* uncopied = at;  // the records from here to `at` are kept, but not copied yet
  int32_t last_delta = -1;
  for (int32_t i = 0; i < header.record_count; ++i) {
    ParsedRecord record;
    if (const char* problem = ParseRecord(at, end, &record); problem != nullptr) [[unlikely]] {
      return Unreadable(i, problem);
    }
    if (record.offset_delta <= last_delta || record.offset_delta > header.last_offset_delta) {
      return Unreadable(i, "has an offset out of order");
    }
    last_delta = record.offset_delta;
    if (keep({header.base_offset + record.offset_delta, record.key, record.value.has_value()})) {
      ++selection.count;
      // Wraps around as in readers.
      const auto timestamp =
          static_cast<int64_t>(static_cast<uint64_t>(header.base_timestamp.value()) +
                               static_cast<uint64_t>(record.timestamp_delta));
      selection.max_timestamp = std::max(selection.max_timestamp, timestamp);
    } else {
      out->append(uncopied, static_cast<size_t>(at - uncopied));
      uncopied = record.end;
    }
    at = record.end;
  }
  if (at != end) return Unreadable(header.record_count, "isn't counted by the header");
  if (selection.count < header.record_count) {
    out->append(uncopied, static_cast<size_t>(end - uncopied));
  }
  return selection;
}

absl::Status BatchFilter::Write(const BatchHeader& header, const Selection& selection) {
  if (header.codec() != Codec::kNone) {
    CATAMARAN_RETURN_IF_ERROR(CompressTo(header.codec(), selected_, std::nullopt, &batch_));
  }
  if (batch_.size() > kBatchBytesLimit) {
    return MakeError(Reason::kRecordTooLarge,
                     "The remaining records of a batch don't fit into one batch.",
                     {{"limit", absl::StrCat(kBatchBytesLimit)}});
  }
  if (header.timestamp_type() == TimestampType::kCreateTime) {
    StoreBigEndian<int64_t>(batch_.data() + kMaxTimestampAt, selection.max_timestamp);
  }
  StoreBigEndian<int32_t>(batch_.data() + kRecordCountAt, selection.count);
  Seal(&batch_);
  return absl::OkStatus();
}

absl::StatusOr<BatchFilter::Kept> BatchFilter::Run(std::string_view batch, Keep keep) {
  CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(batch));
  std::string_view section = batch.substr(kBatchHeaderBytes);
  const bool compressed = header.codec() != Codec::kNone;
  // A batch without records might have no compressed data.
  if (compressed && !section.empty()) {
    CATAMARAN_RETURN_IF_ERROR(
        DecompressTo(header.codec(), section, decompressed_bytes_max_, &section_));
    section = section_;
  }
  batch_.assign(batch.substr(0, kBatchHeaderBytes));
  selected_.clear();
  CATAMARAN_ASSIGN_OR_RETURN(const Selection selection,
                             Select(header, section, keep, compressed ? &selected_ : &batch_));
  if (selection.count >= header.record_count) return Kept::kAll;
  if (selection.count == 0) return Kept::kNone;
  CATAMARAN_RETURN_IF_ERROR(Write(header, selection));
  return Kept::kSome;
}

absl::StatusOr<std::string> Recompress(std::string_view batch, Codec codec,
                                       std::optional<int> level, size_t decompressed_bytes_max) {
  constexpr int kCodecBits = 7;
  CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(batch));
  std::string_view section = batch.substr(kBatchHeaderBytes);
  std::string plain;
  if (header.codec() != Codec::kNone) {
    CATAMARAN_RETURN_IF_ERROR(
        DecompressTo(header.codec(), section, decompressed_bytes_max, &plain));
    section = plain;
  }
  std::string result(batch.substr(0, kBatchHeaderBytes));
  CATAMARAN_RETURN_IF_ERROR(CompressTo(codec, section, level, &result));
  const int attributes = (header.attributes & ~kCodecBits) | static_cast<int>(codec);
  StoreBigEndian<int16_t>(result.data() + kAttributesAt, static_cast<int16_t>(attributes));
  Seal(&result);
  result.shrink_to_fit();  // limits count its size, and the codec has reserved for the worst case
  return result;
}

std::string MakeEmptiedBatch(const BatchHeader& header) {
  BatchHeader emptied = header;
  emptied.attributes = static_cast<int16_t>(header.attributes & kLogAppendTimeBit);
  return MakeBatchWithoutRecords(emptied);
}

std::string MakeFillerBatch(Offset from, Offset next, LeaderEpoch epoch) {
  CATAMARAN_CHECK(from < next && next - from <= kFillerOffsetsMax, "a filler has its bounds");
  BatchHeader filler;
  filler.base_offset = from;
  filler.last_offset_delta = static_cast<int32_t>(next - from - 1);
  filler.leader_epoch = epoch;
  return MakeBatchWithoutRecords(filler);
}

std::string MakeSkipBatch(Offset from, Offset next, LeaderEpoch epoch) {
  return WithBaseTimestamp(MakeFillerBatch(from, next, epoch), kSkipTimestamp);
}

std::string MakeLossBatch(Offset from, Offset next, LeaderEpoch epoch) {
  return WithBaseTimestamp(MakeFillerBatch(from, next, epoch), kLossTimestamp);
}

bool BeginsWithLoss(std::string_view batches) {
  if (batches.size() < kBatchHeaderBytes) return false;
  const absl::StatusOr<BatchHeader> first = ParseBatchHeader(batches);
  return first.ok() && first->record_count == 0 && !first->has_producer() &&
         first->base_timestamp == kLossTimestamp;
}

}  // namespace catamaran
