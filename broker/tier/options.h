// The sizes and times of tiering on one broker.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/clock.h"

namespace catamaran::broker {

struct TierOptions {
  int64_t object_bytes = 64 << 20;                   // tier.object_bytes
  Duration upload_after = std::chrono::minutes(15);  // tier.upload_after_ms
  int64_t cache_bytes = 256 << 20;                   // tier.cache_bytes
  // What a reader downloads at a time: as much as a consumer fetches by default.
  size_t chunk_bytes = 1 << 20;
  size_t page_rows = 64;  // of the manifest
  Duration audit_interval = std::chrono::hours(24);
  Duration catalog_interval = std::chrono::minutes(5);
  size_t catalogs_kept = 288;
  // Pauses after failures double up to this. For audits and repairs, up to twenty times as long.
  Duration pause_max = std::chrono::seconds(30);
  Duration request_timeout = std::chrono::seconds(30);  // and a second for each 256 KiB
};

}  // namespace catamaran::broker
