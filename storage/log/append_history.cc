// The part of an append that keeps the log's history (history_file.h) ahead of its batches.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "storage/log/log_impl.h"
#include "storage/salt.h"

namespace catamaran::storage {

void LogImpl::PlanHistory(WriteJob::State* job) {
  const HistoryState& stored = state.history;
  const LeaderEpoch last = job->batches.back().header.leader_epoch;
  if (stored.is_current && last == state.epochs.last_epoch()) return;

  job->history = std::make_unique<HistoryWrite>();
  HistoryWrite& write = *job->history;
  write.whole = {state.key, std::max(stored.latest_epoch, last), state.epochs};
  write.directory_salt = config.salt;
  write.end = stored.end;
  write.replaces = !stored.is_current || stored.end.appended >= kAppendedEpochsMax;
  for (const WriteJob::State::Batch& batch : job->batches) {
    const EpochStart epoch{batch.header.leader_epoch, batch.header.base_offset};
    if (epoch.epoch == write.whole.epochs.last_epoch()) continue;
    write.whole.epochs.Assign(epoch.epoch, epoch.start_offset);
    write.entries += EncodeHistoryEntry(epoch, &write.end);
    write.replaces |= epoch.epoch <= stored.latest_epoch;
  }
  write.file = stored.file;
  if (write.file == nullptr) {
    write.file = std::make_shared<PooledFile>(fs, PathIn(identity, kHistoryFile));
    write.file->MarkRemoved();  // the batches are durable without it, so its loss fails no sync
  }
  state.history.is_current = false;  // a write that fails can leave anything
}

absl::Status WriteJob::State::WriteHistory() {
  if (history == nullptr || history->is_written) return absl::OkStatus();
  if (!history->replaces) {
    const absl::Status appended = history->file->WriteAt(history->position(), history->entries);
    if (appended.ok()) return appended;
    history->replaces = true;  // it might be missing, or have a bad sector
  }
  CATAMARAN_RETURN_IF_ERROR(KeepSalt(*fs, history->directory_salt));
  return WriteFileAtomically(*fs, history->file->path(),
                             EncodeHistory(history->whole, &history->end));
}

void LogImpl::FinishHistory(HistoryWrite& write) {
  HistoryState& stored = state.history;
  stored.is_current = true;
  stored.latest_epoch = write.whole.latest_epoch;
  stored.end = write.end;
  stored.file = write.replaces ? nullptr : write.file;
  stored.unsynced_from = write.replaces ? Offset(-1) : state.end;
  if (write.replaces || !config.uses_journal || !unsynced.is_whole) return;
  unsynced.entries.push_back({{write.file, &write.file->path()},
                              write.position(),
                              Buffer::Copy(write.entries),
                              write.file});
}

}  // namespace catamaran::storage
