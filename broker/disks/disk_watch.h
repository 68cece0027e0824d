// Watches this broker's disk: times the syncs of the partition logs and of the metadata quorum's
// store, and probes the disk with its own syncs while the disk might be slow.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "base/file_system.h"
#include "base/mutex.h"
#include "broker/disks/sync_pace.h"

namespace catamaran::broker {

// The file that probes write to, in the data directory. It's removed as soon as it's open.
inline constexpr char kProbeFile[] = ".disk-probe";
// The time between the end of a probe and the start of the next one.
inline constexpr Duration kProbeInterval = std::chrono::milliseconds(250);

struct DiskWatchOptions {
  Clock* clock = nullptr;  // all must outlive the watch and what it has submitted
  IoPool* pool = nullptr;
  FileSystem* fs = nullptr;
  SyncPaceLimits limits;
  // Reports what an operator should know. Thread-safe; can be empty.
  std::function<void(const std::string&)> tell;
};

// Thread-safe.
class DiskWatch {
 public:
  explicit DiskWatch(DiskWatchOptions options);

  // Runs all its jobs on the watched pool, and times those on the lane for syncs.
  IoPool* pool() { return pool_.get(); }

  // Starts counting syncs. Earlier ones belong to recovery, and take as long as it does.
  void Start();
  // Starts no more probes. Call it before the pool is destroyed.
  void Stop();
  // Updates and returns the state of the disk. Call it with each heartbeat. If the disk is suspect,
  // it starts probes, with `executor` for their timers.
  metadata::DiskReport Look(Executor* executor);

  // As of the last call of Look().
  metadata::DiskReport Report() const;
  Duration Latency() const;  // of a sync, or of a read that takes longer

 private:
  class TimedPool;
  struct State;
  const DiskWatchOptions options_;
  const std::shared_ptr<State> state_;  // running jobs have a reference, too
  const std::unique_ptr<IoPool> pool_;
};

}  // namespace catamaran::broker
