// One segment of a partition log: its files, which open automatically when they are needed, and its
// state in memory.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/file_system.h"
#include "base/ids.h"
#include "storage/segment/aborted_index.h"
#include "storage/segment/cache_pool.h"
#include "storage/segment/deleted_segment.h"
#include "storage/segment/read_places.h"
#include "storage/segment/sparse_index.h"

namespace catamaran::storage {

// File names within a partition's directory.
inline constexpr std::string_view kTopicIdFile = "topic-id";
inline constexpr std::string_view kLogStartFile = "log-start";
inline constexpr std::string_view kCheckpointFile = "checkpoint";
// A checkpoint with this name means that the log was closed, and nothing was written since.
inline constexpr std::string_view kCleanCheckpointFile = "checkpoint.clean";
// The checkpoint before the last one. It ends within committed records, so it's still there after a
// truncation.
inline constexpr std::string_view kOlderCheckpointFile = "checkpoint.older";
inline constexpr std::string_view kCheckpointFiles[] = {kCleanCheckpointFile, kCheckpointFile,
                                                        kOlderCheckpointFile};  // the newest first
inline constexpr std::string_view kHistoryFile = "history";
// An empty file: see LogDamage::is_cut().
inline constexpr std::string_view kCutFile = "cut";
inline constexpr uint64_t kCheckpointBytesMax = uint64_t{1} << 30;
inline constexpr std::string_view kLogSuffix = ".log";
inline constexpr std::string_view kIndexSuffix = ".index";
inline constexpr std::string_view kTimeIndexSuffix = ".timeindex";
inline constexpr std::string_view kAbortedSuffix = ".aborted";
// The batches that a conversion has sealed without a proof, as they were. Only people read it.
inline constexpr std::string_view kOriginalSuffix = ".original";
// In the order of removal. An index that outlives its log file could be taken for the index of a
// later segment with the same name.
inline constexpr std::string_view kSegmentSuffixes[] = {
    kIndexSuffix, kTimeIndexSuffix, kAbortedSuffix, kOriginalSuffix, kLogSuffix};

// Names a segment's files: "<20-digit base offset><suffix>" as appended,
// "<base>.<generation><suffix>" as rewritten by compaction, or if it has copies of compacted
// batches. A log never uses the same name for different contents.
struct SegmentName {
  Offset base{0};
  int32_t generation = 0;  // 0: as appended
  auto operator<=>(const SegmentName&) const = default;
};
std::string SegmentFileName(const SegmentName& name, std::string_view suffix);
inline std::string SegmentFileName(Offset base, std::string_view suffix) {
  return SegmentFileName(SegmentName{base, 0}, suffix);
}
// nullopt for any other name.
std::optional<SegmentName> ParseSegmentFileName(std::string_view name, std::string_view suffix);
// Compaction adds this to the names of its files until they are complete.
inline constexpr std::string_view kUnfinishedSuffix = ".tmp";

// A file whose handle is opened when needed, and can be closed between two operations, so that many
// logs share few descriptors. Thread-safe. Linux stores a write-back error in the inode, for the
// next process that opens the file, but can evict the inode from memory while no process has it
// open. So if data was written through a handle that has been closed since, a sync also syncs the
// whole file system, which keeps such errors, too (FileSystem::SyncAll).
class PooledFile : public File {
 public:
  PooledFile(FileSystem& fs, std::string path);

  // AlreadyExists of absl: there is such a file, and it isn't empty.
  absl::Status Create();

  using File::WriteAt;
  absl::Status WriteAt(uint64_t position, std::span<const std::string_view> parts) override;
  absl::StatusOr<size_t> ReadAt(uint64_t position, char* into, size_t length) override;
  absl::Status SyncData() override;
  absl::Status Truncate(uint64_t size) override;
  absl::Status Allocate(uint64_t size) override;
  absl::StatusOr<uint64_t> Size() override;
  void StartWriteback(uint64_t position, uint64_t length) override;
  void Uncache(uint64_t end) override;

  // Call it before the log removes the file. Then an earlier sync request that finds the file
  // missing succeeds. Otherwise, it fails.
  void MarkRemoved();
  // Keeps the file open, so that running reads can continue after its name is removed.
  absl::Status Pin();
  void Unpin();  // undoes Pin()
  // Opens the file in advance, for an operation that follows soon.
  absl::Status EnsureOpen() { return Acquire(OpenMode::kReadWrite).status(); }
  bool retired() const { return retired_; }
  // Closes the handle as soon as it isn't used.
  void CloseWhenIdle() { slot_.Clear(); }
  const std::string& path() const { return path_; }

 private:
  absl::StatusOr<std::shared_ptr<File>> Acquire(OpenMode mode);
  void NoteWritten(const std::shared_ptr<File>& by);
  // Whether data was written through another handle than `now`, and not synced since.
  bool TakeWasClosed(const std::shared_ptr<File>& now);

  // If two threads sync through the same handle, the kernel reports an error to only one of them.
  // This reports it to both.
  Mutex sync_mu_;
  absl::Status sync_failure_ ABSL_GUARDED_BY(sync_mu_);

  FileSystem& fs_;
  const std::string path_;
  std::atomic<bool> retired_{false};
  CacheSlot slot_;
  Mutex mu_;
  std::shared_ptr<File> kept_ ABSL_GUARDED_BY(mu_);
  // Marks of the file system after unsynced writes: the last one, and the last by an earlier
  // handle.
  std::optional<uint64_t> written_at_ ABSL_GUARDED_BY(mu_);
  std::optional<uint64_t> closed_at_ ABSL_GUARDED_BY(mu_);
  std::weak_ptr<File> written_by_ ABSL_GUARDED_BY(mu_);  // only with `written_at_`
};

// Shared by the log and its jobs. Thread-safe.
struct SegmentFiles {
  SegmentFiles(FileSystem& file_system, const std::string& directory, const SegmentName& name,
               std::string_view log_suffix = kLogSuffix);
  SegmentFiles(FileSystem& file_system, const std::string& dir, Offset base_offset)
      : SegmentFiles(file_system, dir, SegmentName{base_offset, 0}) {}

  FileSystem& fs;
  const std::string directory;
  const SegmentName name;
  PooledFile log;
  CacheSlot index;    // of a finished segment: shared_ptr<const SparseIndex>, loaded when needed
  CacheSlot aborted;  // the same for its AbortedIndex
  ReadPlaces read_places;
  // The batch that the scrub has verified last. Only maintenance jobs use it. An index that was
  // rebuilt from a damaged file ends early.
  IndexEntry scrubbed;

  std::string PathOf(std::string_view suffix) const;
};

// For an operation on a file that needn't exist.
inline absl::Status IfThere(const absl::Status& status) {
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

// kCorruptLog, with advice for the operator.
absl::Status DamagedSegment(const SegmentFiles& files, uint64_t position, std::string_view what);

// The log's state of a segment. Owned by the shard.
struct Segment {
  Offset base{0};
  Offset end{0};         // next offset after its last batch
  uint64_t bytes = 0;    // of its log file
  uint64_t batches = 0;  // a damaged range can count as one
  // The maximum of all batches, or later. Retention uses it for the age, which doesn't grow if this
  // broker's clock is set forward.
  TimestampMs max_timestamp = kNoTimestamp;
  // When its first and its last batch were appended, by this broker's clock. A replica that catches
  // up takes both from the leader.
  TimestampMs created{0};
  TimestampMs appended{0};
  DeletedSegment deletion;  // why retention deletes it, if it does
  bool finished = false;    // takes no more batches, is synced, and has its index on disk
  SparseIndex index;        // of a segment that isn't finished, and of the last one
  // The aborted transactions that lie within it. In memory as long as `index` is.
  AbortedIndex aborted;
  size_t aborted_count = 0;
  std::shared_ptr<SegmentFiles> files;

  bool has_aborted_on_disk() const { return aborted.size() < aborted_count; }
  // Call it when the segment is finished and no longer the last one.
  void UnloadIndexes() {
    index.Clear();
    aborted = AbortedIndex();
  }
  IndexEntry Begin() const { return {base, 0, 0, kNoTimestamp}; }
};

}  // namespace catamaran::storage
