// Entries in Kafka's record formats v0 and v1.
#pragma once

#include <zlib.h>

#include "base/batch/old_formats.h"
#include "base/varint.h"

namespace catamaran {

// Sets the checksum of exactly one entry.
inline void PatchOldChecksum(std::string* entry) {
  const std::string_view checked = std::string_view(*entry).substr(16);
  const auto sum = crc32_z(0, reinterpret_cast<const Bytef*>(checked.data()), checked.size());
  StoreBigEndian<uint32_t>(entry->data() + 12, static_cast<uint32_t>(sum));
}

struct OldRecord {
  int8_t magic = 1;
  int64_t offset = 0;
  int64_t timestamp = 1'000;
  std::optional<std::string> key = "k";
  std::optional<std::string> value = "v";
  int8_t attributes = 0;

  std::string Encode() const {
    std::string entry(16, '\0');
    entry += {static_cast<char>(magic), static_cast<char>(attributes)};
    if (magic == 1) AppendBigEndian(&entry, timestamp);
    for (const auto& bytes : {key, value}) {
      AppendBigEndian(&entry, bytes.has_value() ? static_cast<int32_t>(bytes->size()) : -1);
      entry += bytes.value_or("");
    }
    StoreBigEndian(entry.data(), offset);
    StoreBigEndian(entry.data() + 8, static_cast<int32_t>(entry.size() - 12));
    PatchOldChecksum(&entry);
    return entry;
  }

  // This record as the wrapper of `entries`.
  std::string Around(std::string_view entries, Codec codec = Codec::kSnappy) const {
    const auto with_codec = static_cast<int8_t>(attributes | static_cast<int>(codec));
    return OldRecord{
        magic,     offset, timestamp, std::nullopt, Compress(codec, entries, std::nullopt).value(),
        with_codec}
        .Encode();
  }
};

}  // namespace catamaran
