// Maintenance that removes data: a log is truncated, reset or deleted, or its end is saved first.
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "storage/log/log_impl.h"
#include "storage/recovery/recovery.h"

namespace catamaran::storage {

absl::Status CutSegment(SegmentFiles& files, uint64_t bytes, Cause cause) {
  CATAMARAN_RETURN_IF_ERROR(Destroy(files.log, bytes, cause));
  return files.log.SyncData();
}

MaintenanceJob PartitionLog::KeepAside(Offset from) {
  LogImpl& impl = *impl_;
  CATAMARAN_CHECK(!impl.write_in_flight && !impl.maintenance_in_flight, "copied while it's busy");
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kKeepAside);
  job.state_->changed_nothing = true;
  const LogState& state = impl.state;
  AsideCopy& copy = job.state_->aside.emplace();
  copy.start = std::max(from, state.log_start);
  copy.history = {state.key, state.epochs.last_epoch(), state.epochs};
  for (size_t i = impl.SegmentOf(copy.start); i < state.segments.size(); ++i) {
    copy.segments.push_back(state.segments[i].files);
  }
  return job;
}

absl::Status MaintenanceJob::State::LoadAgain(Offset synced_before) {
  config.salt = key.salt;  // the files that have it might be gone
  const LoadOptions options{
      .synced_before = synced_before, .ends_there = ends_at_hole, .durable_before = synced_end};
  CATAMARAN_ASSIGN_OR_RETURN(reloaded, LoadLog(*fs, identity, config, now, options));
  return absl::OkStatus();
}

// Each removal is synced before the next one. Otherwise a power failure could bring back a later
// segment, and the one before it would seem to be lost.
absl::Status MaintenanceJob::State::RemoveInOrder(SegmentFiles& files, Cause why) const {
  CATAMARAN_RETURN_IF_ERROR(DestroySegment(files, why));
  return fs->SyncDirectory(identity.directory);
}

absl::Status MaintenanceJob::State::RemoveCheckpoints() {
  for (std::string_view name : kCheckpointFiles) {
    CATAMARAN_RETURN_IF_ERROR(RemoveIfThere(*fs, PathIn(identity, name)));
  }
  return fs->SyncDirectory(identity.directory);
}

// The new log start is written after everything else was removed: a crash in between leaves a
// shorter log.
absl::Status MaintenanceJob::State::RunReset() {
  if (!directory_ready) {
    CATAMARAN_RETURN_IF_ERROR(MakeLogDirectory(*fs, identity.directory, identity.partition));
  }
  CATAMARAN_RETURN_IF_ERROR(RemoveCheckpoints());
  in_pieces |= !to_remove.empty();
  for (size_t i = to_remove.size(); i-- > 0;) {
    CATAMARAN_RETURN_IF_ERROR(RemoveInOrder(*to_remove[i], cause));
  }
  // Also removes files that a failed compaction might have left, which the log doesn't know about.
  CATAMARAN_ASSIGN_OR_RETURN(const auto listing, fs->List(identity.directory));
  for (const FileInfo& file : listing) {
    for (std::string_view suffix : kSegmentSuffixes) {
      if (!ParseSegmentFileName(file.name, suffix).has_value()) continue;
      CATAMARAN_RETURN_IF_ERROR(Destroy(*fs, PathIn(identity, file.name), cause));
    }
  }
  CATAMARAN_RETURN_IF_ERROR(fs->SyncDirectory(identity.directory));
  const absl::Status written = WriteLogStart(*fs, identity, key, log_start);
  // The new start is stored, or might be.
  in_pieces |= written.ok() || ReasonOf(written) == Reason::kLimitExceeded;
  CATAMARAN_RETURN_IF_ERROR(written);
  return LoadAgain();
}

// Removes checkpoints that mention truncated data, and returns whether one is left. Without any,
// the whole log would have to be read again. Reads the files, since a checkpoint might
// exist although writing it returned an error, and the checkpoint of a clean stop can exist beside
// the previous one.
absl::StatusOr<bool> MaintenanceJob::State::KeepFittingCheckpoints() {
  bool kept = false;
  bool removed = false;
  for (std::string_view name : kCheckpointFiles) {
    const std::string path = PathIn(identity, name);
    auto file = ReadWholeFile(*fs, path, kCheckpointBytesMax);
    if (absl::IsNotFound(file.status())) continue;
    if (ReasonOf(file.status()) == Reason::kStorageFailed) file = "";  // removed, as by a start
    CATAMARAN_RETURN_IF_ERROR(file.status());
    const absl::StatusOr<LogCheckpoint> found =
        DecodeLogCheckpoint(UnsealFrame(key, *std::move(file)));
    // If nothing is left of the log, a checkpoint might name removed segments.
    const bool fits = found.ok() && found->end <= end && found->end > log_start;
    if (!fits) CATAMARAN_RETURN_IF_ERROR(RemoveIfThere(*fs, path));
    removed = removed || !fits;
    kept = kept || fits;
  }
  if (removed) CATAMARAN_RETURN_IF_ERROR(fs->SyncDirectory(identity.directory));
  return kept;
}

absl::Status MaintenanceJob::State::RunTruncate() {
  if (!directory_ready) {
    reloaded.emplace().key = key;
    return absl::OkStatus();
  }
  // The place is found before anything changes. A damaged batch there isn't where the log ends.
  IndexEntry cut{log_start};
  if (scrub != nullptr) {
    CATAMARAN_RETURN_IF_ERROR(scrub->Run());
    const ScrubResult& found = scrub->result;
    if (found.damaged)
      return DamagedSegment(*scrub->segment.files, found.position, "no valid batch begins there.");
    cut = found.next > end ? scrub->verified : IndexEntry{found.next, found.position};
  }
  if (is_loss) {
    CATAMARAN_RETURN_IF_ERROR(fs->Open(PathIn(identity, kCutFile), OpenMode::kCreate).status());
    CATAMARAN_RETURN_IF_ERROR(fs->SyncDirectory(identity.directory));
  }
  CATAMARAN_ASSIGN_OR_RETURN(bool has_checkpoint, KeepFittingCheckpoints());
  in_pieces = true;
  for (size_t i = to_sync.size(); i-- > 0;) {
    SegmentFiles& files = *to_sync[i];
    if (files.name.base >= end) {
      CATAMARAN_RETURN_IF_ERROR(RemoveInOrder(files, cause));
      continue;
    }
    if (cut.offset <= log_start) {
      // Nothing readable is left: the log starts over at its log start offset.
      if (has_checkpoint) CATAMARAN_RETURN_IF_ERROR(RemoveCheckpoints());
      has_checkpoint = false;
      CATAMARAN_RETURN_IF_ERROR(DestroySegment(files, cause));
      continue;
    }
    // These index the previous content. The segment might be finished again without new ones.
    CATAMARAN_RETURN_IF_ERROR(RemoveIndexes(files));
    CATAMARAN_RETURN_IF_ERROR(CutSegment(files, cut.position, cause));
    break;
  }
  CATAMARAN_RETURN_IF_ERROR(fs->SyncDirectory(identity.directory));
  CATAMARAN_RETURN_IF_ERROR(LoadAgain(cut.offset));
  if (reloaded->end > std::max(cut.offset, log_start)) {  // it has truncated files without a name
    return MakeError(
        Reason::kCorruptLog,
        Cat("The files in ", identity.directory, " were replaced while they were open."),
        {{"directory", identity.directory}});
  }
  if (reloaded->end >= cut.offset) return absl::OkStatus();
  if (cut.offset <= log_start) {  // nothing was to be kept but the start, whose file is damaged
    directory_ready = reloaded->directory_ready;
    return RunReset();
  }
  return DamagedSegment(*scrub->segment.files, cut.position, "records before it are missing.");
}

void MaintenanceJob::State::CloseRemoved() {
  for (const auto& files : to_remove) files->log.CloseWhenIdle();
}

absl::Status MaintenanceJob::State::RunDelete() {
  CloseRemoved();
  return DestroyLogDirectory(*fs, identity.directory, Cause::kUnassigned);
}

absl::StatusOr<std::optional<TopicPartitionId>> ReadLogDirectoryIdentity(
    FileSystem& fs, const std::string& directory) {
  auto file = ReadWholeFile(fs, Cat(directory, "/", kTopicIdFile), 4096);
  if (absl::IsNotFound(file.status())) return std::nullopt;
  CATAMARAN_RETURN_IF_ERROR(file.status());
  CATAMARAN_ASSIGN_OR_RETURN(const TopicPartitionId partition, DecodeTopicId(*file));
  return partition;
}

}  // namespace catamaran::storage
