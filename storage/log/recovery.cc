#include "storage/log/recovery.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "storage/log/loader.h"
#include "storage/segment/file_window.h"

namespace catamaran::storage {

absl::Status Loader::Damage(std::string_view what) const {
  return MakeError(Reason::kCorruptLog,
                   Cat("The log in ", identity_.directory, " is damaged: ", what,
                       " Nothing was changed. Copy the replica again from another broker, or "
                       "restore the directory."),
                   {{"directory", identity_.directory}});
}

absl::Status Loader::ListDirectory() {
  auto listing = fs_.List(identity_.directory);
  if (absl::IsNotFound(listing.status())) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(listing.status());
  exists_ = true;
  for (const FileInfo& info : *listing) {
    if (info.is_directory) continue;
    files_[info.name] = info.size;
    if (auto name = ParseSegmentFileName(info.name, kLogSuffix)) names_.push_back(*name);
    if (ParseSegmentFileName(info.name, Cat(kLogSuffix, kUnfinishedSuffix)).has_value())
      unfinished_.push_back(info.name);
  }
  std::sort(names_.begin(), names_.end());
  return absl::OkStatus();
}

absl::Status Loader::RemoveUnfinishedSegments() {
  for (const std::string& name : unfinished_) {
    const absl::Status removed = fs_.Remove(Path(name));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  }
  return absl::OkStatus();
}

// A bad sector is damage like any other, so such a file counts as empty.
absl::StatusOr<std::string> Loader::ReadSmallFile(std::string_view name) const {
  for (int tries = 0; tries < kReadTriesBeforeChange; ++tries) {
    absl::StatusOr<std::string> file = ReadWholeFile(fs_, Path(name), kSmallFileBytesMax);
    if (ReasonOf(file.status()) != Reason::kStorageFailed) return file;
  }
  return "";
}

absl::Status Loader::ReadLogStart() {
  if (!Has(kLogStartFile)) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(std::string file, ReadSmallFile(kLogStartFile));
  const auto log_start = DecodeLogStart(UnsealFrame(state_.key, std::move(file)));
  if (!log_start.ok()) return absl::OkStatus();
  state_.log_start = *log_start;
  knows_log_start_ = true;
  // The file might have been left by a process that died before it synced the name. Data that is
  // shown to readers or removed because of this file must not depend on a name that a power failure
  // can undo.
  return options_.between_syncs ? absl::OkStatus() : fs_.SyncDirectory(identity_.directory);
}

absl::StatusOr<std::optional<LogCheckpoint>> Loader::ReadCheckpoint(std::string_view name) {
  if (!Has(name)) return std::nullopt;
  auto file = ReadWholeFile(fs_, Path(name), kCheckpointBytesMax);
  // There is no file descriptor left: that's temporary.
  const bool is_large = FileSizeOf(name) > kCheckpointBytesMax;
  if (ReasonOf(file.status()) == Reason::kLimitExceeded && !is_large) return file.status();
  if (file.ok()) {
    auto checkpoint = DecodeLogCheckpoint(UnsealFrame(state_.key, *std::move(file)));
    if (checkpoint.ok() && IsOwnSalt(checkpoint->key.salt)) return *std::move(checkpoint);
  }
  // A damaged checkpoint only makes the scan longer. It's removed before anything depends on that.
  // If it became readable again at the next start, it would name data that this start removes.
  CATAMARAN_RETURN_IF_ERROR(RemoveCheckpoint(name));
  return std::nullopt;
}

absl::Status Loader::RemoveCheckpoint(std::string_view name) {
  CATAMARAN_RETURN_IF_ERROR(fs_.Remove(Path(name)));
  files_.erase(std::string(name));
  return fs_.SyncDirectory(identity_.directory);
}

// Only a deletion moves the log start, never a missing segment. If `log-start` is lost or older,
// the checkpoint says how far deletions had come.
absl::Status Loader::CompleteLogStart(const LogCheckpoint& checkpoint) {
  const auto& rows = checkpoint.segments;
  const auto& epochs = checkpoint.epochs.entries();
  Offset start = std::max(state_.log_start, rows.empty() ? checkpoint.end : rows.front().base);
  if (!knows_log_start_ && !epochs.empty()) start = std::max(start, epochs.front().start_offset);
  if (start == state_.log_start) return absl::OkStatus();
  state_.log_start = start;
  knows_log_start_ = false;
  return PinLogStart();
}

// A later checkpoint of a log that lacks its first batches must not be taken for a deletion.
absl::Status Loader::PinLogStart() {
  if (std::exchange(knows_log_start_, true)) return absl::OkStatus();
  return WriteLogStart(fs_, identity_, state_.key, state_.log_start);
}

absl::StatusOr<std::optional<LogCheckpoint>> Loader::FindCheckpoint() {
  for (std::string_view name : kCheckpointFiles) {
    CATAMARAN_ASSIGN_OR_RETURN(std::optional<LogCheckpoint> found, ReadCheckpoint(name));
    if (!found.has_value()) continue;
    if (!std::exchange(knows_salt_, true)) {
      state_.key = {identity_.partition, found->key.salt, found->key.sealed_from};
    }
    CATAMARAN_RETURN_IF_ERROR(CompleteLogStart(*found));
    const bool is_clean = name == kCleanCheckpointFile;
    CATAMARAN_ASSIGN_OR_RETURN(const CheckpointFit fit,
                               FitOf(*found, is_clean && IsUntouchedSince(*found)));
    if (fit == CheckpointFit::kFits) {
      state_.clean_on_disk = is_clean;
      return found;
    }
    if (fit == CheckpointFit::kEndIsGone) CATAMARAN_RETURN_IF_ERROR(NoteCut());
    const Offset committed = found->high_watermark;
    state_.once_committed =
        std::max(state_.once_committed, {found->epochs.At(committed - 1), committed});
    options_.synced_before = std::max(options_.synced_before, found->end);
    CATAMARAN_RETURN_IF_ERROR(RemoveCheckpoint(name));
  }
  return std::nullopt;
}

// Call it before the evidence is removed. On a full disk, the sign lasts only until the next start.
absl::Status Loader::NoteCut() {
  if (std::exchange(state_.is_cut, true)) return absl::OkStatus();
  const absl::Status made = fs_.Open(Path(kCutFile), OpenMode::kCreate).status();
  if (ReasonOf(made) == Reason::kStorageFull) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(made);
  return fs_.SyncDirectory(identity_.directory);
}

bool Loader::IsUntouchedSince(const LogCheckpoint& checkpoint) const {
  if (names_.empty()) return checkpoint.segments.empty();
  if (checkpoint.segments.empty()) return false;
  const CheckpointSegment& last = checkpoint.segments.back();
  return names_.back() == last.name() && FileSize(last.name(), kLogSuffix) == last.bytes;
}

// Removes segments that were being deleted before the crash, or that the crash brought back. The
// checkpoint already includes their producers and epochs. These are the checkpoint's segments that
// end at or below the log start, and all segments up to its last one that it doesn't have. They
// include segments that compaction has replaced, or hadn't put in place yet.
absl::Status Loader::RemoveDeletedSegments(const LogCheckpoint& checkpoint) {
  if (checkpoint.segments.empty()) return absl::OkStatus();
  const CheckpointSegment& last = checkpoint.segments.back();
  std::set<SegmentName> listed;
  for (const CheckpointSegment& row : checkpoint.segments) {
    if (row.end > state_.log_start) listed.insert(row.name());
  }
  std::vector<SegmentName> kept;
  for (const SegmentName& name : names_) {
    if (name.base <= last.base && name != last.name() && !listed.contains(name)) {
      CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(name));
    } else {
      kept.push_back(name);
    }
  }
  if (kept.size() == names_.size()) return absl::OkStatus();
  names_ = std::move(kept);
  return fs_.SyncDirectory(identity_.directory);
}

// Without a checkpoint: a segment with its final name is complete. So for each base offset, the
// newest generation is as good as the segments that it was made from, and records deletions at
// least as well.
absl::Status Loader::RemoveOlderGenerations() {
  std::vector<SegmentName> kept;
  for (const SegmentName& name : names_) {
    if (!kept.empty() && kept.back().base == name.base) {
      CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(kept.back()));
      kept.pop_back();
    }
    kept.push_back(name);
  }
  names_ = std::move(kept);
  return absl::OkStatus();
}

absl::Status Loader::AdoptCheckpoint(LogCheckpoint checkpoint) {
  CATAMARAN_RETURN_IF_ERROR(RemoveDeletedSegments(checkpoint));
  for (size_t i = 0; i < checkpoint.segments.size(); ++i) {
    const CheckpointSegment& row = checkpoint.segments[i];
    const bool last = i + 1 == checkpoint.segments.size();
    const bool there = std::binary_search(names_.begin(), names_.end(), row.name());
    if ((!last || !there) && row.end <= state_.log_start) {
      continue;  // deleted after the checkpoint
    }
    state_.segments.push_back(row.ToSegment(fs_, identity_.directory));
    state_.segments.back().finished = !last;
  }
  if (!state_.segments.empty()) {
    state_.segments.back().index = std::move(checkpoint.last_index);
    state_.segments.back().aborted = std::move(checkpoint.last_aborted);
  }
  state_.epochs = std::move(checkpoint.epochs);
  // The checkpoint has all that lost batches did to the log's state, so they are repaired in place.
  for (const Segment& segment : state_.segments) {
    if (FileSize(segment.files->name, kLogSuffix) < segment.bytes && segment.end > state_.log_start)
      state_.Suspect(std::max(segment.base, state_.log_start), segment.end);
  }
  state_.producers = std::move(checkpoint.producers);
  state_.transactions = std::move(checkpoint.transactions);
  state_.cleaned = std::move(checkpoint.cleaned);
  state_.undecided = std::move(checkpoint.undecided);
  state_.unseen = std::move(checkpoint.unseen);
  state_.end = checkpoint.end;
  state_.recovery_end = checkpoint.end;
  state_.high_watermark = checkpoint.high_watermark;
  return absl::OkStatus();
}

absl::Status Loader::RemoveSegmentFiles(const SegmentName& segment) {
  // The segment that replaced this one might have a name that a power failure would undo.
  if (!names_synced_) CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(identity_.directory));
  names_synced_ = true;
  for (std::string_view suffix : kSegmentSuffixes) {
    const std::string name = SegmentFileName(segment, suffix);
    if (!Has(name)) continue;
    absl::Status removed = fs_.Remove(Path(name));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
    files_.erase(name);
  }
  return absl::OkStatus();
}

// Those that an unfinished append created, and those of the `listed` files that are removed by now.
absl::Status Loader::SyncNames(size_t listed) {
  if (options_.between_syncs && unfinished_.empty() && files_.size() == listed)
    return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(ParentDirectory(identity_.directory)));
  return fs_.SyncDirectory(identity_.directory);
}

absl::StatusOr<LogState> Loader::Load() {
  state_.key = {identity_.partition, config_.salt};
  CATAMARAN_RETURN_IF_ERROR(ListDirectory());
  if (!exists_) return std::move(state_);
  const size_t listed = files_.size();
  CATAMARAN_RETURN_IF_ERROR(ReadHistory());
  CATAMARAN_RETURN_IF_ERROR(CheckConverted());
  CATAMARAN_RETURN_IF_ERROR(CheckTopicId());
  if (!state_.directory_ready) return std::move(state_);
  knows_salt_ = history_.has_value();
  if (knows_salt_) state_.key = history_->key;
  CATAMARAN_RETURN_IF_ERROR(ReadLogStart());
  CATAMARAN_RETURN_IF_ERROR(RemoveUnfinishedSegments());
  state_.is_cut = Has(kCutFile);
  CATAMARAN_ASSIGN_OR_RETURN(std::optional<LogCheckpoint> checkpoint, FindCheckpoint());
  const bool clean = state_.clean_on_disk && IsUntouchedSince(*checkpoint);
  state_.end = state_.log_start;
  const Offset first =
      names_.empty() ? state_.log_start : std::min(names_.front().base, state_.log_start);
  state_.lacks_producers = !checkpoint.has_value() && first > Offset(0);
  if (checkpoint.has_value()) {
    CATAMARAN_RETURN_IF_ERROR(AdoptCheckpoint(*std::move(checkpoint)));
  } else {
    CATAMARAN_RETURN_IF_ERROR(RemoveOlderGenerations());
  }
  if (!clean) CATAMARAN_RETURN_IF_ERROR(RecoverTail(listed));
  // All of it was deleted, or it began within a batch that wasn't written yet.
  if (state_.segments.empty()) state_.end = std::max(state_.end, state_.log_start);
  if (state_.end < state_.log_start) return Damage("it ends before its log start offset.");
  // Only committed records are deleted. With this mark, an election takes over the log start.
  const LogMark deleted{state_.epochs.At(state_.log_start - 1), state_.log_start};
  if (deleted.epoch != kNoLeaderEpoch && !state_.lacks_producers && !state_.segments.empty()) {
    state_.once_committed = std::max(state_.once_committed, deleted);
  }
  state_.epochs.TrimFront(state_.log_start);
  state_.cleaned.TrimBack(state_.end);
  if (!state_.holes.empty()) {
    state_.high_watermark = std::min(state_.high_watermark, state_.holes.front().from);
  }
  state_.high_watermark = std::clamp(state_.high_watermark, state_.log_start, state_.end);
  state_.transactions.SetHighWatermark(state_.high_watermark);
  state_.DropOldTransactions();
  state_.synced_end = state_.end;
  CATAMARAN_RETURN_IF_ERROR(FinishHistory());
  return std::move(state_);
}

absl::StatusOr<LogState> LoadLog(FileSystem& fs, const LogIdentity& identity,
                                 const LogConfig& config, TimestampMs now,
                                 const LoadOptions& options) {
  return Loader(fs, identity, config, now, options).Load();
}

}  // namespace catamaran::storage
