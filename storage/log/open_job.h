// PartitionLog::Open() as a job, so that the logs of a starting broker can share their syncs.
#pragma once

#include <memory>
#include <optional>
#include <span>

#include "storage/log/partition_log.h"

namespace catamaran::storage {

struct OpenJob {
  FileSystem* fs = nullptr;
  LogIdentity identity;
  LogConfig config;
  TimestampMs now{0};
  Offset synced_before{0};
  bool is_at_start = true;  // of the broker. Later, most logs are new, and have nothing to sync
  std::optional<absl::StatusOr<std::unique_ptr<PartitionLog>>> log = std::nullopt;  // the result

  // Blocking.
  void Run();
  // As WriteJob::ShareSyncs().
  static void ShareSyncs(std::span<OpenJob* const> jobs);
};

}  // namespace catamaran::storage
