// MaintenanceJob: what runs on an I/O thread. maintenance.cc plans and finishes the jobs.
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_impl.h"
#include "storage/log/torn_ends.h"
#include "storage/recovery/scan.h"
#include "storage/salt.h"
#include "storage/segment/aborted_file.h"

namespace catamaran::storage {

MaintenanceJob::MaintenanceJob() = default;
MaintenanceJob::MaintenanceJob(MaintenanceJob&&) noexcept = default;
MaintenanceJob& MaintenanceJob::operator=(MaintenanceJob&&) noexcept = default;
MaintenanceJob::~MaintenanceJob() = default;
const absl::Status& MaintenanceJob::status() const { return state_->status; }

const std::vector<DeletedSegment>& MaintenanceJob::deleted_segments() const {
  return state_->deleted;
}

DiskLine MaintenanceJob::line() const {
  const bool repairs = state_->scrub != nullptr && state_->scrub->mends();
  if (repairs || state_->keeps_producers) return DiskLine::kAwaited;
  switch (state_->kind) {
    case State::Kind::kClose:
      return DiskLine::kClose;
    case State::Kind::kDelete:
      return DiskLine::kDeletion;
    case State::Kind::kCheckpoint:
    case State::Kind::kScrub:
    case State::Kind::kForgetCut:
      return DiskLine::kRoutine;
    case State::Kind::kCompact:
    case State::Kind::kSwap:
      return DiskLine::kCompaction;
    default:
      return DiskLine::kAwaited;
  }
}

bool MaintenanceJob::is_droppable() const {
  if (state_->kind == State::Kind::kForgetCut) return false;  // the next start would see the sign
  return line() == DiskLine::kRoutine || line() == DiskLine::kCompaction ||
         state_->kind == State::Kind::kMoveLogStart;
}

void MaintenanceJob::Drop() {
  state_->status = absl::CancelledError("the log is being closed");
  state_->changed_nothing = true;
}

void MaintenanceJob::Run() {
  State& state = *state_;
  MutexLock lock(state.running.get());
  const auto run = [&state] {
    if (absl::Status kept = state.KeepSaltFirst(); !kept.ok()) {
      state.changed_nothing = true;
      if (state.compaction != nullptr) state.compaction->Discard();
      return kept;
    }
    switch (state.kind) {
      case State::Kind::kCheckpoint:
        return state.RunCheckpoint(kCheckpointFile);
      case State::Kind::kMoveLogStart:
        return state.RunMoveLogStart();
      case State::Kind::kTruncate:
        return state.RunTruncate();
      case State::Kind::kReset:
        return state.RunReset();
      case State::Kind::kClose:
        return state.RunCheckpoint(kCleanCheckpointFile);
      case State::Kind::kDelete:
        return state.RunDelete();
      case State::Kind::kScrub:
        if (state.outdates_checkpoints) CATAMARAN_RETURN_IF_ERROR(state.RemoveCheckpoints());
        return state.scrub->Run();
      case State::Kind::kCompact:
        return state.RunCompact();
      case State::Kind::kSwap:
        return state.RunSwap();
      case State::Kind::kKeepAside:
        return state.aside->Write(*state.fs, state.identity);
      case State::Kind::kFillHole:
        return state.RunFillHole();
      case State::Kind::kReload:
        return state.RunReload();
      case State::Kind::kForgetCut:
        state.RemoveTornEnds(Cause::kElsewhere);
        return RemoveIfThere(*state.fs, PathIn(state.identity, kCutFile));
    }
    return absl::OkStatus();
  };
  absl::Status status = state.shared.has_value() ? *state.shared : run();
  const bool lacks_room =
      ReasonOf(status) == Reason::kStorageFull || ReasonOf(status) == Reason::kLimitExceeded;
  if (lacks_room && state.in_pieces) {
    status = MakeError(Reason::kCorruptLog,
                       Cat("The log in ", state.identity.directory,
                           " was being truncated, but the disk was full: ", status.message(),
                           " It has to be copied again from another replica."),
                       {{"directory", state.identity.directory}});
  }
  // Too many open files: that's temporary, and all of these jobs are repeated as long as nothing
  // was removed. Removing deleted segments can be repeated at any point.
  const bool repeatable =
      state.kind == State::Kind::kCheckpoint || state.kind == State::Kind::kMoveLogStart ||
      state.kind == State::Kind::kScrub || state.kind == State::Kind::kFillHole ||
      state.kind == State::Kind::kReload || state.kind == State::Kind::kTruncate ||
      state.kind == State::Kind::kReset;
  const bool is_whole =
      !state.in_pieces && (!state.removing || state.kind == State::Kind::kMoveLogStart);
  state.changed_nothing |= repeatable && is_whole && ReasonOf(status) == Reason::kLimitExceeded;
  // The replica decides what becomes of a log whose damage these jobs have only come across.
  const bool looks_first = state.scrub != nullptr || state.kind == State::Kind::kFillHole;
  state.changed_nothing |= looks_first && is_whole && ReasonOf(status) == Reason::kCorruptLog;
  if (!status.ok()) {
    // Damage that a truncation or compaction found is reported unchanged.
    const bool misses_file = state.compaction != nullptr && absl::IsNotFound(status);
    const bool is_harmless = state.changed_nothing && !misses_file;
    state.status = ReasonOf(status) == Reason::kCorruptLog || is_harmless
                       ? status
                       : StorageError(status, "maintaining the log");
  }
}

// These jobs can come before a log's first write, which stores the salt.
// If the next start drew another salt, nothing would prove the batches that this job has written.
// Jobs that only read or delete need no room for it.
absl::Status MaintenanceJob::State::KeepSaltFirst() {
  const bool uses_salt = kind == Kind::kCompact || kind == Kind::kFillHole || !checkpoint.empty() ||
                         (scrub != nullptr && scrub->mends());
  return might_lack_salt && uses_salt ? KeepSalt(*fs, config.salt) : absl::OkStatus();
}

absl::Status MaintenanceJob::State::SyncForCheckpoint() {
  for (const auto& files : to_sync) CATAMARAN_RETURN_IF_ERROR(files->log.SyncData());
  if (history != nullptr) CATAMARAN_RETURN_IF_ERROR(history->SyncData());
  for (const auto& [files, bytes] : to_uncache) files->log.Uncache(bytes);
  for (const auto& [segment, index] : indexes) {
    CATAMARAN_RETURN_IF_ERROR(WriteSegmentIndex(segment, index));
  }
  for (const auto& [segment, content] : aborted_files) {
    CATAMARAN_RETURN_IF_ERROR(WriteIndexFrame(segment, kAbortedSuffix, content));
  }
  return absl::OkStatus();
}

// The new checkpoint can cover records that a later leader truncates. Without an earlier one, the
// whole log would then have to be read.
absl::Status MaintenanceJob::State::KeepOlderCheckpoint() {
  if (!keeps_older) return absl::OkStatus();
  return IfThere(
      fs->Rename(PathIn(identity, kCheckpointFile), PathIn(identity, kOlderCheckpointFile)));
}

absl::Status MaintenanceJob::State::RunCheckpoint(std::string_view name) {
  if (checkpoint.empty()) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(SyncForCheckpoint());
  if (!leaves_checkpoint) return absl::OkStatus();
  if (unmark_clean) CATAMARAN_RETURN_IF_ERROR(UnmarkCleanStop(*fs, identity.directory));
  unmarked = unmark_clean;  // that checkpoint would be preferred to this one
  CATAMARAN_RETURN_IF_ERROR(KeepOlderCheckpoint());
  return WriteFileAtomically(*fs, PathIn(identity, name), checkpoint);
}

// If that fails, they only take space until the next removal.
void MaintenanceJob::State::RemoveTornEnds(Cause why) const {
  if (torn_before == Offset(0) && torn_end == 0) return;
  DestroyTornEnds(*fs, identity.directory, why, [this](const TornFile& file) {
    return file.segment.base < torn_before || file.number == torn_end;
  }).IgnoreError();
}

absl::Status MaintenanceJob::State::RunMoveLogStart() {
  if (!directory_ready) return absl::OkStatus();
  for (const auto& files : to_sync) CATAMARAN_RETURN_IF_ERROR(files->log.SyncData());
  if (move_log_start) {
    absl::Status written = WriteLogStart(*fs, identity, key, log_start);
    if (ReasonOf(written) == Reason::kStorageFull && !to_remove.empty()) {
      // Deletion must work on a full disk, too: removing the indexes of deleted segments makes
      // space for the log start file.
      removing = true;
      for (const auto& files : to_remove) {
        CATAMARAN_RETURN_IF_ERROR(RemoveIfThere(*fs, files->PathOf(kIndexSuffix)));
        CATAMARAN_RETURN_IF_ERROR(RemoveIfThere(*fs, files->PathOf(kTimeIndexSuffix)));
      }
      written = WriteLogStart(*fs, identity, key, log_start);
    }
    CATAMARAN_RETURN_IF_ERROR(written);
  }
  removing = !to_remove.empty();
  for (size_t i = 0; i < to_remove.size(); ++i) {
    // Somebody can have put a file with later records in its place. The next start sets that aside.
    const uint64_t bytes = fs->Stat(to_remove[i]->log.path()).value_or(FileInfo()).size;
    const SegmentView file{.files = to_remove[i],
                           .key = key,
                           .end = Offset(INT64_MAX),
                           .bytes = bytes,
                           .purpose = SegmentView::Purpose::kRecovery};
    if (bytes > bytes_to_remove.at(i) && EndOfBatches(file).value_or(log_start) > log_start)
      continue;
    CATAMARAN_RETURN_IF_ERROR(DestroySegment(*to_remove[i], Cause::kDeleted));
  }
  RemoveTornEnds(Cause::kDeleted);
  // The next checkpoint might name no segment. If a power failure then brought some of these back,
  // a start would scan them, and forget the producers at the first missing one.
  return removes_last_row ? fs->SyncDirectory(identity.directory) : absl::OkStatus();
}

}  // namespace catamaran::storage
