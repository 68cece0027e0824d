// Closes many logs with two syncs of the file system, instead of four syncs for each. The order on
// disk is that of a single close: the records and the checkpoint's content, and then its name.
#include <algorithm>
#include <vector>

#include "base/error.h"
#include "storage/log/log_impl.h"

namespace catamaran::storage {
namespace {

// A sync of the file system also waits for the data of other programs.
constexpr int kClosesAloneMax = 2;

std::string TemporaryPath(const LogIdentity& identity) {
  return Cat(PathIn(identity, kCleanCheckpointFile), kUnfinishedSuffix);
}

absl::Status WriteUnsynced(FileSystem& fs, const std::string& path, std::string_view content) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, fs.Open(path, OpenMode::kCreate));
  CATAMARAN_RETURN_IF_ERROR(file->Truncate(0));  // a crash might have left it
  return file->WriteAt(0, content);
}

}  // namespace

void MaintenanceJob::RunTogether(std::span<MaintenanceJob* const> jobs) {
  const auto is_plain_close = [](const MaintenanceJob* job) {
    const State& state = *job->state_;
    return state.kind == State::Kind::kClose && !state.checkpoint.empty() &&
           state.leaves_checkpoint && state.indexes.empty();
  };
  const bool are_many = std::count_if(jobs.begin(), jobs.end(), is_plain_close) > kClosesAloneMax;
  std::vector<State*> joined;
  for (MaintenanceJob* job : jobs) {
    State& state = *job->state_;
    if (are_many && is_plain_close(job) &&
        WriteUnsynced(*state.fs, TemporaryPath(state.identity), state.checkpoint).ok()) {
      joined.push_back(&state);
    } else {
      job->Run();
    }
  }
  if (joined.empty()) return;
  FileSystem& fs = *joined.front()->fs;
  absl::Status synced = fs.SyncAll();
  if (synced.ok()) {
    for (State* state : joined) {
      state->status =
          fs.Rename(TemporaryPath(state->identity), PathIn(state->identity, kCleanCheckpointFile));
    }
    synced = fs.SyncAll();
  }
  for (State* state : joined) {
    state->status.Update(synced);
    if (!state->status.ok()) state->status = StorageError(state->status, "closing the log");
  }
}

}  // namespace catamaran::storage
