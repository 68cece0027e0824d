// What is left of a damaged batch can still show which one it was.
#pragma once

#include <string>
#include <string_view>

#include "storage/segment/file_window.h"
#include "storage/segment/seal.h"

namespace catamaran::storage {

// Whether `log` has this valid batch's records at that place, or the checksum of its header.
// Blocking.
inline bool RemainsMatch(const LogKey& key, const SealPlace& place, std::string_view batch,
                         FileWindow& log) {
  const std::string_view there = log.At(place.position, batch.size()).value_or("");
  if (there.size() == batch.size() && there.ends_with(batch.substr(kSealedHeadBytes))) return true;
  if (there.size() < kSealedHeadBytes) return false;
  std::string head(batch.substr(0, kBatchHeaderBytes));
  there.copy(&head[kMagicPosition], kSealedHeadBytes - kMagicPosition, kMagicPosition);
  const auto stored = ParseStoredHeader(key, place, head);
  return stored.has_value() && stored->header.crc == ParseBatchHeader(batch)->crc;
}

}  // namespace catamaran::storage
