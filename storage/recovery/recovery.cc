#include "storage/recovery/recovery.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "storage/log/aside_copy.h"
#include "storage/recovery/tail_recovery.h"

namespace catamaran::storage {
namespace {

// Changes a log's directory as its survey says, on the thread of the job that loads it.
// Invariant: what a file shows is durable elsewhere before that file is removed. So the sign of
// loss and the log start come first, and a stray's copy comes before its removal.
class Recovery {
 public:
  Recovery(LogSurvey survey, const LogConfig& config, TimestampMs now, const LoadOptions& options)
      : survey_(std::move(survey)), config_(config), now_(now), options_(options) {}

  absl::StatusOr<LogState> Run() {
    state_.is_cut = survey_.is_suspect;
    if (survey_.ownership == Ownership::kUnused) return std::move(state_);
    if (survey_.ownership == Ownership::kBlank) {
      CATAMARAN_RETURN_IF_ERROR(DestroyLogDirectory(fs_, identity_.directory, Cause::kNoBatch));
      return std::move(state_);
    }
    state_.directory_ready = true;
    CATAMARAN_RETURN_IF_ERROR(SyncNames());
    CATAMARAN_RETURN_IF_ERROR(WriteSmallFiles());
    CATAMARAN_RETURN_IF_ERROR(RemoveUnfitCheckpoints());
    CATAMARAN_RETURN_IF_ERROR(CopyStraysAside());
    CATAMARAN_RETURN_IF_ERROR(RemoveOtherSegments());
    if (survey_.tail.has_value()) {
      CATAMARAN_RETURN_IF_ERROR(RecoverTail(survey_, config_, now_, options_));
    }
    FinishState();
    CATAMARAN_RETURN_IF_ERROR(FinishHistory());
    return std::move(state_);
  }

 private:
  absl::Status SyncDirectory() { return fs_.SyncDirectory(identity_.directory); }

  // A process might have died before it synced a name. Nothing is shown to readers or removed
  // because of a file that a power failure could still take away.
  absl::Status SyncNames() {
    if (options_.between_syncs) return absl::OkStatus();
    if (survey_.tail.has_value()) {
      CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(ParentDirectory(identity_.directory)));
    }
    const bool relies_on_names =
        survey_.tail.has_value() || survey_.has_log_start_file || !survey_.leftovers.empty();
    return relies_on_names ? SyncDirectory() : absl::OkStatus();
  }

  absl::Status WriteSmallFiles() {
    if (survey_.ownership == Ownership::kProven) {
      CATAMARAN_RETURN_IF_ERROR(WriteFileAtomically(fs_, directory_.PathOf(kTopicIdFile),
                                                    EncodeTopicId(identity_.partition)));
    }
    if (survey_.must_store_log_start) {
      CATAMARAN_RETURN_IF_ERROR(WriteLogStart(fs_, identity_, state_.key, state_.log_start));
      survey_.has_log_start_file = true;
    }
    if (!survey_.is_suspect || directory_.Has(kCutFile)) return absl::OkStatus();
    const absl::Status made = fs_.Open(directory_.PathOf(kCutFile), OpenMode::kCreate).status();
    // On a full disk, the sign lasts only until the next start.
    if (ReasonOf(made) == Reason::kStorageFull) return absl::OkStatus();
    return made.ok() ? SyncDirectory() : made;
  }

  // If one became readable or seemed to fit at a later start, it would name data that this start
  // removes.
  absl::Status RemoveUnfitCheckpoints() {
    for (std::string_view name : survey_.unfit_checkpoints) {
      CATAMARAN_RETURN_IF_ERROR(fs_.Remove(directory_.PathOf(name)));
      CATAMARAN_RETURN_IF_ERROR(SyncDirectory());
    }
    return absl::OkStatus();
  }

  // Each as a log of its own, which is removed once the partition has its batches. Nothing can show
  // that for a file without an intact batch.
  absl::Status CopyStraysAside() {
    if (survey_.strays.empty()) return absl::OkStatus();
    uint64_t bytes = 0;
    for (const Stray& stray : survey_.strays) bytes += directory_.SizeOf(stray.files->name);
    CATAMARAN_RETURN_IF_ERROR(CheckRoomForCopy(fs_, bytes));  // or each try would copy the first
    state_.has_set_aside = true;
    for (const Stray& stray : survey_.strays) {
      const Offset base = stray.files->name.base;
      const AsideCopy copy{.segments = {stray.files},
                           .start = std::max(base, state_.log_start),
                           .history = {state_.key},
                           .is_rival = stray.end == base};
      CATAMARAN_RETURN_IF_ERROR(copy.Write(fs_, identity_));
    }
    return absl::OkStatus();
  }

  absl::Status RemoveOtherSegments() {
    if (config_.is_aside) return absl::OkStatus();
    std::vector<Leftover> others = survey_.leftovers;
    for (const Stray& stray : survey_.strays) {
      if (!stray.cut_at.has_value()) others.push_back({stray.files->name, Cause::kKeptAside});
    }
    if (others.empty() && survey_.unfinished_files.empty()) return absl::OkStatus();
    for (const std::string& name : survey_.unfinished_files) {
      CATAMARAN_RETURN_IF_ERROR(Destroy(fs_, directory_.PathOf(name), Cause::kUnfinished));
    }
    for (const auto& [name, cause] : others) {
      CATAMARAN_RETURN_IF_ERROR(DestroySegment(*directory_.FilesOf(name), cause));
    }
    return SyncDirectory();
  }

  // The log has no batch left, and the last one that it knows of ends before the log start. That
  // one's epoch would be a guess, by which an election could refute an intact log.
  void NameLastEpoch() {
    const Offset last = state_.log_start - 1;
    const LeaderEpoch known = std::exchange(state_.epochs, {}).last_epoch();
    const LeaderEpoch named =
        survey_.history.has_value() ? survey_.history->epochs.At(last) : kNoLeaderEpoch;
    if (known != kNoLeaderEpoch && named >= known) state_.epochs.Assign(named, last);
  }

  void FinishState() {
    if (state_.segments.empty() && (state_.end < state_.log_start || state_.lacks_producers))
      NameLastEpoch();
    // All of it was deleted, or it began within a batch that wasn't written yet.
    if (state_.segments.empty()) state_.end = std::max(state_.end, state_.log_start);
    CATAMARAN_CHECK(state_.end >= state_.log_start, identity_.directory);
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
  }

  // Unless the file `history` says just what the log now has, the next append replaces it.
  absl::Status FinishHistory() {
    LogKey& key = state_.key;
    key.sealed_from = std::min(key.sealed_from, state_.end);
    HistoryState& stored = state_.history;
    stored.latest_epoch = state_.epochs.last_epoch();
    const std::string path = directory_.PathOf(kHistoryFile);
    if (!survey_.history.has_value()) {
      // Otherwise only the checkpoint has this salt, and a truncation can remove that. The log
      // opens on a full disk, too.
      if (key.salt != config_.salt)
        WriteFileAtomically(fs_, path, EncodeHistory({key}, &stored.end)).IgnoreError();
      return absl::OkStatus();
    }
    LogHistory& history = *survey_.history;
    stored.latest_epoch = std::max(stored.latest_epoch, history.latest_epoch);
    history.epochs.TrimFront(state_.log_start);
    const std::vector<EpochStart>& epochs = history.epochs.entries();
    stored.is_current = epochs == state_.epochs.entries() &&
                        key.sealed_from == history.key.sealed_from &&
                        stored.end.position == directory_.SizeOf(kHistoryFile);
    // Its last epoch must be as durable as the batches are by now.
    const Offset durable = std::max(state_.recovery_end, options_.durable_before);
    if (options_.between_syncs || stored.end.appended == 0 || epochs.empty() ||
        epochs.back().start_offset < durable) {
      return absl::OkStatus();
    }
    return PooledFile(fs_, path).SyncData();
  }

  LogSurvey survey_;
  const LogDirectory& directory_ = survey_.directory;
  FileSystem& fs_ = directory_.fs();
  const LogIdentity& identity_ = directory_.identity();
  LogState& state_ = survey_.checked;
  const LogConfig& config_;
  const TimestampMs now_;
  const LoadOptions& options_;
};

}  // namespace

absl::StatusOr<LogState> LoadLog(FileSystem& fs, const LogIdentity& identity,
                                 const LogConfig& config, TimestampMs now,
                                 const LoadOptions& options) {
  CATAMARAN_ASSIGN_OR_RETURN(LogSurvey survey, SurveyLog(fs, identity, config, options));
  return Recovery(std::move(survey), config, now, options).Run();
}

}  // namespace catamaran::storage
