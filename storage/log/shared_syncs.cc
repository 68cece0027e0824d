// Jobs of many logs go through their steps together, and one sync of the file system ends each
// step. The order on disk is that of a single job. A job that meets an error before the first sync
// leaves, and its own Run() begins again and reports what is wrong.
#include <vector>

#include "base/error.h"
#include "storage/log/log_impl.h"
#include "storage/log/open_job.h"
#include "storage/log/torn_ends.h"
#include "storage/salt.h"

namespace catamaran::storage {
namespace {

absl::Status WriteUnsynced(FileSystem& fs, const std::string& path, std::string_view content) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::shared_ptr<File> file,
                             fs.Open(Cat(path, kUnfinishedSuffix), OpenMode::kCreate));
  CATAMARAN_RETURN_IF_ERROR(file->Truncate(0));  // a crash might have left it
  return file->WriteAt(0, content);
}

absl::Status NameUnsynced(FileSystem& fs, const std::string& path) {
  return fs.Rename(Cat(path, kUnfinishedSuffix), path);
}

// Keeps the jobs whose `step` succeeds, and makes it durable. False: none is left, or the sync has
// failed, which ends them.
template <class State, class Step>
bool StepTogether(std::vector<State*>& jobs, Step step) {
  std::erase_if(jobs, [&step](State* job) { return !step(*job); });
  if (jobs.empty()) return false;
  const absl::Status synced = jobs.front()->fs->SyncAll();
  if (synced.ok()) return true;
  for (State* job : jobs) job->shared = synced;
  return false;
}

}  // namespace

// ---- opening ----

void OpenJob::Run() {
  if (!log.has_value()) log = PartitionLog::Open(*fs, identity, config, now, synced_before);
}

void OpenJob::ShareSyncs(std::span<OpenJob* const> jobs) {
  FileSystem& fs = *jobs.front()->fs;
  absl::Status synced = fs.SyncAll();
  if (synced.ok()) {
    for (OpenJob* job : jobs) {
      job->log = PartitionLog::Open(fs, job->identity, job->config, job->now, job->synced_before,
                                    /*between_syncs=*/true);
    }
    synced = fs.SyncAll();
  }
  if (synced.ok()) return;
  for (OpenJob* job : jobs) job->log = synced;
}

// ---- first writes ----

bool WriteJob::is_first() const {
  return state_->create_directory || state_->unmark_clean ||
         (state_->history != nullptr && state_->history->replaces);
}

void WriteJob::ShareSyncs(std::span<WriteJob* const> jobs) {
  std::vector<State*> left;
  for (WriteJob* job : jobs) left.push_back(job->state_.get());
  const auto identity_of = [](const State& job) { return Cat(job.directory, "/", kTopicIdFile); };
  const auto replaces_history = [](const State& job) {
    return job.history != nullptr && job.history->replaces && !job.history->is_written;
  };
  const auto write_history = [&](State& job) {
    if (!replaces_history(job)) return true;
    HistoryWrite& history = *job.history;
    return KeepSalt(*job.fs, history.directory_salt).ok() &&
           WriteUnsynced(*job.fs, history.file->path(), EncodeHistory(history.whole, &history.end))
               .ok();
  };
  const auto begin = [&](State& job) {
    if (!job.CheckBatches().ok() || !job.CheckName().ok()) return false;
    job.check_batches = false;
    const bool has_begun =
        job.create_directory
            ? job.fs->MakeDirectory(job.directory).ok() &&
                  WriteUnsynced(*job.fs, identity_of(job), EncodeTopicId(job.partition)).ok()
            : !job.unmark_clean || RenameCleanCheckpoint(*job.fs, job.directory).ok();
    return has_begun && write_history(job);
  };
  // The last step. A job stays for its sync if it has changed any name.
  const auto name_others = [&](State& job) {
    job.create_directory = false;
    const bool names_history = replaces_history(job);
    if (names_history) {
      job.history->is_written = NameUnsynced(*job.fs, job.history->file->path()).ok();
      if (!job.history->is_written) return false;
    }
    State::Extent& first = job.extents.front();
    if (!first.create || first.is_created) return names_history;
    first.is_created = CreateSegment(*first.files).ok();
    job.extents_begun = first.is_created ? 1 : 0;
    return first.is_created || names_history;
  };
  const auto name_identity = [&](State& job) {
    if (job.create_directory) return NameUnsynced(*job.fs, identity_of(job)).ok();
    job.unmarked = job.unmark_clean;
    return name_others(job);
  };
  if (StepTogether(left, begin) && StepTogether(left, name_identity)) {
    StepTogether(left, name_others);
  }
}

// ---- checkpoints, closes and deletions ----

bool MaintenanceJob::can_share_syncs() const {
  // Beyond it, a checkpoint's time goes into its data and not into its syncs.
  constexpr uint64_t kCoveredBytesMax = 4 << 20;
  const State& job = *state_;
  if (job.kind == State::Kind::kDelete) return true;
  const bool is_small =
      job.kind == State::Kind::kCheckpoint && job.covered_bytes <= kCoveredBytesMax;
  return (is_small || job.kind == State::Kind::kClose) && job.leaves_checkpoint &&
         job.indexes.empty();
}

void MaintenanceJob::ShareSyncs(std::span<MaintenanceJob* const> jobs) {
  std::vector<State*> left;
  for (MaintenanceJob* job : jobs) left.push_back(job->state_.get());
  const auto checkpoint_of = [](const State& job) {
    const bool is_clean = job.kind == State::Kind::kClose;
    return PathIn(job.identity, is_clean ? kCleanCheckpointFile : kCheckpointFile);
  };
  const auto prepare = [&](State& job) {
    if (job.kind == State::Kind::kDelete) {
      job.CloseRemoved();
      return EmptyLogDirectory(*job.fs, job.identity.directory, Cause::kUnassigned).ok();
    }
    return !job.checkpoint.empty() && job.KeepSaltFirst().ok() &&
           WriteUnsynced(*job.fs, checkpoint_of(job), job.checkpoint).ok() &&
           (!job.unmark_clean || RenameCleanCheckpoint(*job.fs, job.identity.directory).ok());
  };
  const auto commit = [&](State& job) {
    job.unmarked = job.unmark_clean;
    if (!job.KeepOlderCheckpoint().ok()) return false;
    job.shared = job.kind == State::Kind::kDelete
                     ? RemoveEmptiedDirectory(*job.fs, job.identity.directory)
                     : NameUnsynced(*job.fs, checkpoint_of(job));
    return job.shared->ok();
  };
  if (StepTogether(left, prepare)) StepTogether(left, commit);
}

}  // namespace catamaran::storage
