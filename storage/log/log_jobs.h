// The disk work of a partition's log, and its results. A PartitionLog (partition_log.h) makes each
// job, which then runs on any thread without the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "base/file_system.h"
#include "base/ids.h"
#include "base/log_mark.h"
#include "storage/journal/journal_entry.h"
#include "storage/log/log_values.h"
#include "storage/segment/binding.h"
#include "storage/segment/deleted_segment.h"

namespace catamaran::storage {

struct LogImpl;  // log_impl.h

class PartitionLog;

// Where a job waits in the DiskScheduler. No line waits for another one.
enum class DiskLine : uint8_t {
  kOpening,
  kFirstWrite,
  kClose,
  kAwaited,
  kHurried,  // by DiskScheduler::Hurry()
  kDeletion,
  kRoutine,
  kCompaction,
  kSweep
};
inline constexpr size_t kDiskLines = 9;

// One write, self-contained. Runs on any thread.
class WriteJob {
 public:
  WriteJob();
  WriteJob(WriteJob&&) noexcept;
  WriteJob& operator=(WriteJob&&) noexcept;
  ~WriteJob();

  // Writes everything or undoes what it wrote. Blocking. Keeps the status for FinishWrite.
  void Run();
  const absl::Status& status() const;
  uint64_t bytes() const;  // of its batches
  // Whether Run() only copies at most 64 KiB into open files. (Only undoing it would sync.)
  bool is_quick() const;
  // Whether it must first create the log's directory, or remove the mark of a clean stop.
  bool is_first() const;
  // Does those parts of the jobs that need syncs, with at most three of the whole file system.
  // Run() does the rest. Blocking. For logs on one file system with a reliable SyncAll().
  static void ShareSyncs(std::span<WriteJob* const> jobs);

 private:
  friend class PartitionLog;
  friend struct LogImpl;
  struct State;
  std::unique_ptr<State> state_;
};

// The files to sync so that everything below `end` is durable. Copyable. If retention has removed a
// file in the meantime, its sync succeeds: its records aren't needed anymore.
struct SyncTarget {
  Offset end{0};
  std::vector<std::shared_ptr<File>> files;  // usually one: the active segment's log file
  // If there are any: all that was written to the files since the last target was taken. Once that
  // one is durable, the journal can take these instead.
  std::vector<JournalEntry> entries = {};
};

class ReadJob {
 public:
  ReadJob();
  ReadJob(ReadJob&&) noexcept;
  ReadJob& operator=(ReadJob&&) noexcept;
  ~ReadJob();

  // True if the batches are in memory (tail cache). Run() then does no I/O and can be called on the
  // shard.
  bool in_memory() const;
  // An estimate of the bytes from its offset to the log's end. 0 if it's in memory.
  int64_t bytes_behind() const;
  // If the next Run() might load a large batch, it returns only ReadResult::large_bytes instead.
  // The caller can then wait for so much memory, and run the job again.
  void StopAtLargeBatch();
  // Checks each batch's header and seal. If one is wrong, returns kCorruptLog, and the caller
  // must pass that to ReportCorruption().
  absl::StatusOr<ReadResult> Run();

 private:
  friend class PartitionLog;
  friend struct LogImpl;
  struct State;
  std::unique_ptr<State> state_;
};

// The result of verifying stored batches.
struct ScrubResult {
  // Damage before `next` hides where its batch begins. That follows from the sizes of all batches
  // up to the next intact one.
  struct Hidden {
    Offset from{0};  // the batches in [from, to) aren't measured yet
    Offset to{0};
    // From the earlier damage to the intact batch, without the measured ones.
    int64_t bytes = 0;
  };

  Offset wanted() const { return hidden.has_value() ? hidden->from : next; }
  // Takes another replica's batches from wanted() on. The last one ends `hidden`. False: they don't
  // fit, and nothing has changed.
  bool Measure(const BoundBatches& batches);

  Offset next{0};        // all requested batches before it are intact
  bool damaged = false;  // no intact batch begins at `next`
  uint64_t bytes = 0;    // read
  uint32_t digest = 0;   // CRC-32C over the bindings of all batches, extended
  // Where the damage begins: the position in the log file, and the segment.
  uint64_t position = 0;
  std::shared_ptr<const void> segment;
  Offset following{0};           // where the next intact batch begins, or the segment ends
  std::optional<Hidden> hidden;  // then `position` is that of the earlier damage
  bool follows_damage = false;   // it was hidden
};

// Batches that recovery couldn't read, although valid ones follow. No checkpoint has their
// producers, markers and epochs. Unless it's named, the log takes all its batches to be of the
// epoch that the next seal names for the last one. That can be too late for the first ones, but a
// batch with that epoch and offset can only be the right one.
struct LogHole {
  Offset from{0};
  Offset to{0};
  // Its bytes in the segment.
  uint64_t position = 0;
  uint64_t bytes = 0;
  bool ends_segment = false;  // then its batches might need more bytes
  bool might_be_end = false;  // a power failure can leave this, or an earlier one, in unsynced data
  bool is_named = false;      // the history or its neighbors prove the epochs of all its batches
};
inline constexpr size_t kLogHolesMax = 1'000;

// The compaction work of one job.
struct CompactionProgress {
  int64_t bytes_read = 0;
  int64_t bytes_freed = 0;
  bool run_ended = false;
  Offset forgotten_before{0};  // this job might have removed tombstones below it. 0: none
};

// Roll, retention, checkpoint, compaction, deletion, scrub: anything slow. At most one in flight
// per log.
class MaintenanceJob {
 public:
  MaintenanceJob();
  MaintenanceJob(MaintenanceJob&&) noexcept;
  MaintenanceJob& operator=(MaintenanceJob&&) noexcept;
  ~MaintenanceJob();
  void Run();
  DiskLine line() const;
  bool can_share_syncs() const;
  // As WriteJob::ShareSyncs(), for jobs that can. Their logs have no other maintenance job.
  static void ShareSyncs(std::span<MaintenanceJob* const> jobs);
  // Whether a log that is about to be closed can do without it.
  bool is_droppable() const;
  // In place of Run(): the job is cancelled, and has changed nothing.
  void Drop();
  const absl::Status& status() const;
  // The segments whose last readable record it deletes. Each is reported once in the life of a log.
  // The files of one that isn't finished are removed by a later job.
  const std::vector<DeletedSegment>& deleted_segments() const;
  // The result of a job of TakeScrub() that has run, otherwise null.
  const ScrubResult* scrubbed() const;
  CompactionProgress compaction() const;

 private:
  friend class LogCompactor;
  friend class LogDamage;
  friend class LogProducers;
  friend class PartitionLog;
  friend struct LogImpl;
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace catamaran::storage
