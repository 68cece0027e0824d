// RocksDB on a disk of ours: an Env whose files are those of a catamaran::FileSystem, the simulated
// one above all, and whose background jobs run when they are told to, on the caller's thread. So
// the order of all disk operations depends on the calls alone, and a crash can be put at each of
// them.
//
// RocksDB's flushes and compactions are queued until Drain(). A call that would wait for one would
// wait for ever; the store makes none, and a test drains after each call, so that no write stalls.
#pragma once

#include <rocksdb/env.h>

#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "base/file_system.h"
#include "base/mutex.h"

namespace catamaran::raft {

// If `on`, a full disk is reported on this thread as RocksDB's own files report EDQUOT.
struct ScopedQuota {
  explicit ScopedQuota(bool on);
  ~ScopedQuota();
};

// Shared by a SimRocksEnv and its files.
struct SimRocksFaults {
  uint64_t pretended_free = 0;
  uint64_t failed_syncs = 0;
  std::string full_for;
  bool full_for_compactions = false;
  bool compacting = false;
};

class SimRocksEnv final : public rocksdb::EnvWrapper {
 public:
  // `files` must outlive this; paths are relative to its root.
  explicit SimRocksEnv(catamaran::FileSystem* files);
  const char* Name() const override { return "SimRocksEnv"; }

  void Schedule(void (*function)(void*), void* argument, Priority priority, void* tag,
                void (*unschedule)(void*)) override;
  int UnSchedule(void* tag, Priority priority) override;
  unsigned int GetThreadPoolQueueLen(Priority priority) const override;

  // Runs queued jobs, and those that they queue, until there is none or a limit is reached.
  void Drain();
  uint64_t jobs_run() const { return jobs_run_; }
  // What is told as free space, whatever the disk has. 0: what the disk has.
  void PretendFree(uint64_t bytes) { faults_.pretended_free = bytes; }
  // Appends to files whose paths contain `part` find no space. Empty: none does.
  void SetFullFor(std::string part) { faults_.full_for = std::move(part); }
  // The same for the appends of compactions, which need more space than flushes.
  void SetFullForCompactions(bool full) { faults_.full_for_compactions = full; }
  // Syncs of files that the disk refused.
  uint64_t failed_syncs() const { return faults_.failed_syncs; }

 private:
  struct Job {
    void (*function)(void*);
    void* argument;
    Priority priority;
    void* tag;
    void (*unschedule)(void*);
  };
  mutable Mutex mu_;
  std::deque<Job> jobs_ ABSL_GUARDED_BY(mu_);
  uint64_t jobs_run_ = 0;
  SimRocksFaults faults_;
};

}  // namespace catamaran::raft
