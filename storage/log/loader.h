// The state of one LoadLog() (recovery.h), on the thread of its job.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/text.h"
#include "storage/log/recovery.h"
#include "storage/log/recovery_scan.h"

namespace catamaran::storage {

class Loader {
 public:
  Loader(FileSystem& fs, const LogIdentity& identity, const LogConfig& config, TimestampMs now,
         const LoadOptions& options)
      : fs_(fs), identity_(identity), config_(config), now_(now), options_(options) {}

  absl::StatusOr<LogState> Load();

 private:
  enum class CheckpointFit : uint8_t {
    kFits,         // but for segments before its last, which can be repaired in place
    kEndIsGone,    // its last segment is missing or shorter
    kOfOtherFiles  // it's older than a compaction or a truncation, or a file was restored since
  };

  // ---- recovery_identity.cc: whose files they are ----
  absl::Status ReadHistory();
  bool IsOwnSalt(uint32_t salt) const;
  absl::Status CheckConverted() const;
  absl::Status CheckTopicId();
  absl::StatusOr<bool> DoRemainsNamePartition() const;
  absl::StatusOr<bool> AreAllBlank() const;
  absl::StatusOr<bool> HasProvenBatch(uint64_t reach) const;
  absl::StatusOr<CheckpointFit> FitOf(const LogCheckpoint& checkpoint, bool is_untouched) const;
  absl::StatusOr<bool> EndsOtherwise(const LogCheckpoint& checkpoint) const;
  absl::Status FinishHistory();

  // ---- recovery.cc: the small files and the checkpoint ----
  absl::Status ListDirectory();
  absl::StatusOr<std::string> ReadSmallFile(std::string_view name) const;
  absl::Status ReadLogStart();
  absl::StatusOr<std::optional<LogCheckpoint>> ReadCheckpoint(std::string_view name);
  absl::Status RemoveCheckpoint(std::string_view name);
  absl::Status CompleteLogStart(const LogCheckpoint& checkpoint);
  absl::Status PinLogStart();
  absl::StatusOr<std::optional<LogCheckpoint>> FindCheckpoint();
  absl::Status AdoptCheckpoint(LogCheckpoint checkpoint);
  absl::Status RemoveUnfinishedSegments();
  absl::Status RemoveDeletedSegments(const LogCheckpoint& checkpoint);
  absl::Status RemoveOlderGenerations();
  absl::Status RemoveSegmentFiles(const SegmentName& segment);
  bool IsUntouchedSince(const LogCheckpoint& checkpoint) const;
  absl::Status SyncNames(size_t listed);
  absl::Status NoteCut();
  absl::Status Damage(std::string_view what) const;

  // ---- recovery_tail.cc: the segments after it ----
  absl::Status RecoverTail(size_t listed);
  SegmentView ViewOf(std::shared_ptr<SegmentFiles> files) const;
  SegmentView ViewOf(const SegmentName& name) const;
  absl::StatusOr<LogScan> ScanTail();
  void SkipDeletedBreaks(LogScan& scan);
  absl::Status CutTail();
  absl::Status SetTailAside(Offset from);
  absl::Status RemoveUnusedSegments();
  absl::Status TakeSegment();
  absl::Status EndSegment(const SegmentView& view);
  absl::Status Replay(const Stretch& batches, SegmentCursor& cursor);
  void ApplyScanned(const SegmentCursor& batch);
  absl::Status AddMissingSegment(const SegmentName& name);
  absl::Status AddHole(const IndexEntry& to);

  // ---- recovery_surplus.cc ----
  absl::StatusOr<bool> FillBreaksWithSurplus(const LogScan& scan);
  absl::Status AddSegmentOf(const SegmentView& source, const Stretch& batches, Offset from,
                            Offset to);
  absl::Status SetSurplusAside(const Surplus& surplus);

  // The producers' writes in between are unknown, so any sequence number can follow.
  void ForgetProducers() {
    state_.producers.clear();
    state_.transactions = TransactionState();
    state_.lacks_producers = true;
  }
  // All segments so far have only deleted records, and a break follows them.
  void StartOverAt(Offset end) {
    ForgetProducers();
    state_.segments.clear();
    state_.end = end;
  }
  // 0 if it's missing.
  uint64_t FileSizeOf(std::string_view name) const {
    const auto it = files_.find(name);
    return it == files_.end() ? 0 : it->second;
  }
  uint64_t FileSize(const SegmentName& segment, std::string_view suffix) const {
    return FileSizeOf(SegmentFileName(segment, suffix));
  }
  bool Has(std::string_view name) const { return files_.contains(name); }
  std::string Path(std::string_view name) const { return Cat(identity_.directory, "/", name); }

  FileSystem& fs_;
  const LogIdentity& identity_;
  const LogConfig& config_;
  const TimestampMs now_;
  LoadOptions options_;

  bool exists_ = false;
  std::map<std::string, uint64_t, std::less<>> files_;  // their sizes, by name
  std::vector<SegmentName> names_;                      // of the log files, ascending
  std::vector<std::string> unfinished_;                 // from an interrupted compaction
  bool names_synced_ = false;
  bool knows_log_start_ = false;       // from its file
  bool knows_salt_ = false;            // from the history or a checkpoint
  std::optional<LogHistory> history_;  // if it's intact, and this partition's

  RecoveryPlan plan_;
  std::deque<SegmentView> tail_;  // the segments that aren't in the state yet
  size_t taken_ = 0;              // so many of the plan's stretches are
  bool follows_hole_ = false;     // the next batch does
  LogState state_;
};

}  // namespace catamaran::storage
