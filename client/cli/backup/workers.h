// The threads that work on partitions, while the command's own thread shows their progress.
#pragma once

#include <atomic>
#include <functional>

#include "client/cli/console.h"

namespace catamaran::cli::backup {

inline constexpr size_t kPartitionsAtOnce = 8;

// What the jobs share. Thread-safe.
struct Activity {
  std::atomic<bool> stops = false;  // no job begins, and those that run end soon
  std::atomic<int64_t> bytes = 0;   // of batches
};

struct Work {
  std::string doing;  // "Saving"
  size_t partitions = 0;
  int64_t bytes = 0;  // of all batches; 0: not known
  size_t at_once = kPartitionsAtOnce;
  std::function<void(size_t)> job;
  std::function<void()> tick = [] {};  // on the caller's thread
};

// Runs the job for each partition, and returns when all have ended. Ctrl-C sets `stops`.
void RunWork(Console* console, Activity* activity, const Work& work);

}  // namespace catamaran::cli::backup
