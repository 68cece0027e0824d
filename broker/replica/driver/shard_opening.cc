// ReplicaShard: opens logs, and clears their directories first if they hold something else.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// A break in the log below this offset is damage, and no incomplete end. A candidate has synced all
// that is committed, even if its broker doesn't remember that.
Offset SyncedBefore(const ReplicaCore& core, BrokerId self, const metadata::MetadataImage& image) {
  const metadata::PartitionState* state = image.FindPartition(core.identity().partition);
  const bool is_candidate =
      state != nullptr && (metadata::Holds(state->in_sync_replicas, self) ||
                           metadata::Holds(state->eligible_leader_replicas, self));
  return std::max(core.committed().end.end, is_candidate ? state->committed.end : Offset(0));
}

absl::Status DiscardLog(FileSystem& fs, const std::string& directory, bool sets_aside,
                        bool is_rival) {
  // Check that syncs still work. Otherwise, no new log could replace this one.
  const absl::Status synced = fs.SyncDirectory(directory);
  if (synced.ok() && is_rival) CATAMARAN_RETURN_IF_ERROR(storage::MarkAsRival(fs, directory));
  if (synced.ok() && sets_aside) return storage::MoveLogAside(fs, directory);
  if (!synced.ok() && !absl::IsNotFound(synced)) return synced;
  return storage::DestroyLogDirectory(fs, directory, storage::Cause::kElsewhere);
}

// The directory is from a deleted topic with the same name. Removes it if the metadata confirms
// that. Otherwise, moves it aside, so that no data is deleted by mistake.
absl::Status ClearFormerLog(FileSystem& fs, const std::string& directory,
                            const metadata::MetadataImage& image, BrokerId self) {
  const auto held = storage::ReadLogDirectoryIdentity(fs, directory);
  const bool goes = held.ok() && held->has_value() && IsNoLongerAssigned(**held, image, self);
  return goes ? storage::DestroyLogDirectory(fs, directory, storage::Cause::kUnassigned)
              : MoveAside(fs, directory);
}

}  // namespace

void ReplicaShard::StartOpen(const ReplicaRef& replica) {
  const storage::LogIdentity& identity = replica->core.identity();
  if (auto it = closing_.find(identity.directory); it != closing_.end()) {
    CATAMARAN_CHECK(it->second.next == nullptr, identity.directory);
    it->second.next = replica;
    if (it->second.sweep.has_value()) disk_->Hurry(*it->second.sweep);
    return;
  }
  // The rebuild was allowed while another broker was the leader. Since then, this log might have
  // become the best remaining one. If it's damaged, that is detected again.
  replica->discard_local_log = replica->discard_local_log && replica->core.is_dispensable();
  const Times now = Now();
  const metadata::ImageRef image = catalog_->service()->image();
  auto job = std::make_shared<storage::OpenJob>(storage::OpenJob{
      seams_.fs, identity, replica->core.config().log, now.wall,
      SyncedBefore(replica->core, catalog_->self(), *image), replica->opening_at_start});
  auto run = [job, discards = replica->discard_local_log, sets_aside = replica->sets_aside,
              is_rival = replica->is_rival, image, self = catalog_->self()]() {
    const std::string& directory = job->identity.directory;
    absl::Status cleared =
        discards ? DiscardLog(*job->fs, directory, sets_aside, is_rival) : absl::OkStatus();
    if (cleared.ok()) job->Run();
    if (cleared.ok() && ReasonOf(job->log->status()) == Reason::kTopicIdMismatch) {
      cleared = ClearFormerLog(*job->fs, directory, *image, self);
      job->log.reset();
      if (cleared.ok()) job->Run();
    }
    if (!cleared.ok()) job->log = cleared;
  };
  auto done = [weak = weak_from_this(), replica, job, now]() {
    if (auto self = weak.lock()) self->OnOpened(replica, std::move(*job), now);
  };
  if (!replica->discard_local_log) {  // removing a large log would hold up its batch
    disk_->Submit(job.get(), std::move(run), executor_, std::move(done));
  } else {
    seams_.pool->Submit(IoLane::kRead, std::move(run), executor_, std::move(done));
  }
}

void ReplicaShard::NoteTailAside(const storage::PartitionLog& log) {
  losses_->NoteAside();
  seams_.counters->Add(Counter::kLogTailsCut);
  Warn(absl::StrCat(
      "batches of ", log.identity().directory,
      " were set aside: they are damaged, or don't fit into the log, which ends at offset ",
      log.end().value(), ". 'catamaran cluster health' says what to do"));
}

void ReplicaShard::OnOpened(const ReplicaRef& replica, storage::OpenJob job, const Times& as_of) {
  absl::StatusOr<std::unique_ptr<storage::PartitionLog>> log = *std::move(job.log);
  if (replica->sets_aside) losses_->NoteAside();
  if (log.ok()) {
    replica->discard_local_log = false;
    seams_.counters->Add(Counter::kLogsOpened);
    const storage::LogStats stats = (*log)->stats();
    if (stats.recovered_bytes > 0) seams_.counters->Add(Counter::kLogRecoveries);
    if (stats.has_set_aside) {
      NoteTailAside(**log);
    } else if (stats.truncated_bytes > 0) {
      seams_.counters->Add(Counter::kLogTailsCut);
      const std::string kept = absl::StrCat(". 'catamarand inspect-log --torn ", stats.torn_end,
                                            "' reads the bytes that were cut");
      Warn(absl::StrCat(
          "the last ", stats.truncated_bytes, " bytes of ", job.identity.directory,
          " were cut off, since they begin with an incomplete batch. The log ends at offset ",
          (*log)->end().value(),
          ". A crash leaves such bytes, but so does a damaged file: 'catamaran cluster health' "
          "says if records of a sync topic are missing",
          stats.torn_end > 0 ? kept : ""));
    }
  } else {
    Warn(absl::StrCat("can't open the log of ", job.identity.directory, ": ",
                      std::string(log.status().message())));
  }
  replica->core.OnOpened(std::move(log), Now(), as_of);
  Drain(replica);
}

}  // namespace catamaran::broker
