// The state of one LoadLog() (recovery.h). recovery.cc takes what the small files and a checkpoint
// say, and recovery_scan.cc reads the segments after that.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/text.h"
#include "storage/log/recovery.h"
#include "storage/log/salvage.h"
#include "storage/log/tail_damage.h"

namespace catamaran::storage {

class Loader {
 public:
  Loader(FileSystem& fs, const LogIdentity& identity, const LogConfig& config, TimestampMs now,
         Offset synced_before, bool ends_there, bool between_syncs)
      : fs_(fs),
        identity_(identity),
        config_(config),
        now_(now),
        synced_before_(synced_before),
        ends_there_(ends_there),
        between_syncs_(between_syncs) {}

  absl::StatusOr<LogState> Load();

 private:
  // The scan of one segment.
  struct Scan {
    size_t index = 0;  // in state_.segments
    uint64_t size = 0;
    uint64_t from_ordinal = 0;
    std::vector<BindEntry> old;  // of its bind file, from there on
    std::vector<BindEntry> scanned = {};
  };

  absl::Status ListDirectory();
  absl::Status CheckTopicId();
  absl::Status ReadLogStart();
  absl::StatusOr<std::optional<LogCheckpoint>> ReadCheckpoint(std::string_view name);
  absl::Status RemoveCheckpoint(std::string_view name);
  absl::Status CompleteLogStart(const std::optional<LogCheckpoint>& checkpoint);
  absl::Status PinLogStart();
  absl::StatusOr<std::optional<LogCheckpoint>> FindCheckpoint();
  absl::Status AdoptCheckpoint(LogCheckpoint checkpoint);
  absl::Status AdoptDamage(const Segment& segment);
  absl::Status RemoveUnfinishedSegments();
  absl::Status RemoveDeletedSegments(const LogCheckpoint& checkpoint);
  absl::Status RemoveOlderGenerations();
  absl::Status RemoveReplacedAfter(size_t index);
  absl::Status DropBeforeGap();
  bool IsUntouchedSince(const LogCheckpoint& checkpoint) const;
  // The producers' writes in between are unknown, so any sequence number can follow.
  void ForgetProducers() {
    state_.producers.clear();
    state_.transactions = TransactionState();
    state_.lacks_producers = true;
  }
  absl::Status AddTail();
  absl::Status SyncNames(size_t listed);
  absl::Status ScanTail(size_t first);
  bool IsPlainEnd(size_t index) const;
  absl::StatusOr<bool> ScanSegment(size_t index);
  absl::Status ScanBatches(Scan& scan);
  bool HasReachedNext(size_t index) const;
  bool HasWrongEpoch(const BatchHeader& header, const Scan& scan) const;
  absl::StatusOr<std::optional<TailDamage>> FindDamage(const Scan& scan);
  std::optional<LogHole> HoleOf(const TailDamage& damage, const Scan& scan) const;
  absl::Status AddHole(const TailDamage& damage, Scan& scan);
  absl::Status AddMissingSegment(size_t index, Offset base);
  absl::Status NoteCut();
  absl::Status NoteLostSegments();
  absl::Status CutAt(size_t index, uint64_t position);
  absl::Status RemoveSegmentFiles(const SegmentName& segment);
  absl::Status RepairBind(Segment& segment, uint64_t from_ordinal,
                          const std::vector<BindEntry>& scanned, std::vector<BindEntry> old);
  absl::Status WriteBind(Segment& segment, uint64_t from_ordinal, std::string_view bytes);
  absl::StatusOr<bool> RemoveIndexes();
  absl::StatusOr<std::vector<BindEntry>> ReadBindFrom(SegmentFiles& files, uint64_t ordinal);
  absl::Status Damage(std::string_view what) const;

  uint64_t FileSize(const SegmentName& segment, std::string_view suffix) const {
    return listed_.SizeOf(segment, suffix);
  }
  uint64_t FileSizeOf(std::string_view name) const { return files_.at(std::string(name)); }
  bool Has(std::string_view name) const { return listed_.Has(name); }
  std::string Path(std::string_view name) const { return Cat(identity_.directory, "/", name); }

  FileSystem& fs_;
  const LogIdentity& identity_;
  const LogConfig& config_;
  const TimestampMs now_;
  Offset synced_before_;
  const bool ends_there_;
  const bool between_syncs_;
  LogFiles listed_;
  std::map<std::string, uint64_t>& files_ = listed_.sizes;
  std::vector<SegmentName>& names_ = listed_.segments;
  bool knows_log_start_ = false;         // from its file
  bool follows_hole_ = false;            // the next batch of the scan does
  bool might_have_ended_ = false;        // at a hole that the scan has passed
  std::vector<std::string> unfinished_;  // from an interrupted compaction
  bool exists_ = false;
  size_t before_gap_ = 0;  // number of segments before a gap below the log start
  bool names_synced_ = false;
  LogState state_;
};

}  // namespace catamaran::storage
