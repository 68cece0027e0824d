// Converts the record formats v0 and v1, which Kafka wrote before 0.11, to batches
// (docs/formats.md, "Old record formats"). Only a mirror meets them. Pure and thread-safe.
//
// An *entry* of those formats is one record, or a wrapper around compressed records. It begins like
// a batch, with an offset and a length, and has its magic byte at the same position.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/batch/batch.h"

namespace catamaran {

// The beginning of an entry. Its offset is that of its last record.
struct OldEntry {
  Offset last_offset{0};
  size_t size_bytes = 0;  // can be more than the bytes at hand
};

// nullopt: `bytes` doesn't begin with the magic 0 or 1 and a length that an entry can have.
std::optional<OldEntry> PeekOldEntry(std::string_view bytes);

// The batch for exactly one entry. It has the entry's offsets, timestamps and codec, and neither a
// producer nor a leader epoch. kCorruptBatch: the entry is damaged. kRecordTooLarge: its records
// have more than kBatchBytesLimit. Adds their size to `*plain_bytes`.
absl::StatusOr<std::string> ConvertOldEntry(std::string_view entry, size_t* plain_bytes);

// `log` with a batch in the place of each entry, so the result doesn't depend on where an answer
// begins or ends. From the first entry that is cut or can't be converted on, the bytes stay as they
// are. The result ends early once the entries had `plain_bytes_max` bytes of records.
// nullopt: `log` has nothing to convert.
std::optional<std::string> ConvertOldFormats(std::string_view log,
                                             size_t plain_bytes_max = kBatchBytesLimit);

// Whether the batch might be the conversion of an entry. Then its bytes prove less: another version
// of a codec can compress it differently, and Kafka's compaction moves its first and last offset.
inline bool MightBeConverted(const BatchHeader& header) {
  return header.leader_epoch == kNoLeaderEpoch && !header.has_producer();
}

// The checksum that the batch would have without compression. nullopt: it can't be decompressed.
std::optional<uint32_t> PlainChecksum(std::string_view batch);

}  // namespace catamaran
