// Syncs the files of a data directory in groups. Requests that arrive during a sync share the next
// one. The way of syncing is configurable, with measurements in README.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "base/executor.h"
#include "base/file_system.h"
#include "storage/journal/journal_entry.h"

namespace catamaran::storage {

class Journal;

enum class SyncStrategy : uint8_t {
  kFdatasync,  // one fdatasync per distinct file of the round
  kSyncfs,     // one syncfs per round, whatever the number of files
  kAdaptive,   // the journal; fdatasync up to kAdaptiveFilesMax other files, else syncfs
};

inline constexpr size_t kAdaptiveFilesMax = 2;  // README.md has the measurement
// A sync of the file system also waits for all other data. The jobs of so few logs are quicker
// alone.
inline constexpr size_t kAdaptiveLogsMax = 8;

using SyncDone = absl::AnyInvocable<void(const absl::Status&)>;

// Thread-safe. After a failure, every later request fails with the same latched error until the
// service is created again: a failed sync is never retried (S4 in docs/invariants.md).
class SyncService {
 public:
  virtual ~SyncService() = default;
  // Posts `done` to `reply_to` when all data written to the files before this call is durable, or
  // the sync has failed. `entries`, if there are any, are all of it that no earlier call covers.
  virtual void Sync(std::vector<std::shared_ptr<File>> files, std::vector<JournalEntry> entries,
                    Executor* reply_to, SyncDone done) = 0;
  void Sync(std::vector<std::shared_ptr<File>> files, Executor* reply_to, SyncDone done) {
    Sync(std::move(files), {}, reply_to, std::move(done));
  }
  // Whether the jobs of so many logs should share syncs of the whole file system.
  virtual bool PrefersSyncAll(size_t logs) const = 0;
};

// `fs` and `pool` must outlive the service.
std::unique_ptr<SyncService> MakeSyncService(SyncStrategy strategy, FileSystem& fs, IoPool& pool);
// For files that were opened through `journal`. Its full files are retired on `background`.
std::unique_ptr<SyncService> MakeSyncService(SyncStrategy strategy, Journal& journal, IoPool& pool,
                                             IoPool& background);

}  // namespace catamaran::storage
