// Opens a log that was set aside (aside.h).
#pragma once

#include <memory>
#include <utility>

#include "storage/log/partition_log.h"

namespace catamaran::storage {

// Damage becomes a hole, since the batches behind it might be the last copies. Blocking.
inline absl::StatusOr<std::unique_ptr<PartitionLog>> OpenAsideLog(FileSystem& fs,
                                                                  LogIdentity identity) {
  LogConfig config;
  config.keeps_behind_breaks = config.is_aside = true;
  return PartitionLog::Open(fs, std::move(identity), config, TimestampMs(0));
}

}  // namespace catamaran::storage
