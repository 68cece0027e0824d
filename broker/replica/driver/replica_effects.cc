// ReplicaShard: executes the decisions of the cores.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/driver/replica_shard.h"
#include "metadata/image/batch_limit.h"

namespace catamaran::broker {
namespace {

// A write on the shard's own thread is counted as slow from here on.
constexpr Duration kShardBlockedMin = std::chrono::milliseconds(10);

// Changes the gauge by the difference between `now` and `counted`.
template <class Level>
void SetLevel(Counters* counters, Gauge gauge, Level& counted, Level now) {
  if (counted == now) return;
  counters->Change(gauge, static_cast<int64_t>(now) - static_cast<int64_t>(counted));
  counted = now;
}

}  // namespace

void ReplicaShard::Drain(const ReplicaRef& replica) {
  maintenance_.Wake(*replica);
  while (replica->core.has_output()) {
    ReplicaCore::Output out = replica->core.TakeOutput();
    if (out.write.has_value()) StartWrite(replica, *std::move(out.write));
    if (out.sync.has_value()) StartSync(replica, *std::move(out.sync));
    if (out.maintenance.has_value()) StartMaintenance(replica, *std::move(out.maintenance));
    for (ReplicaCore::Output::Read& read : out.reads) reads_.Add(replica, std::move(read));
    for (ReplicaCore::Output::Lookup& lookup : out.lookups) StartLookup(replica, std::move(lookup));
    for (ReplicaCore::Output::CopyRead& read : out.copy_reads)
      StartCopyRead(replica, std::move(read));
    for (ReplicaCore::Output::ReadTask& task : out.read_tasks)
      StartReadTask(replica, std::move(task));
    if (seams_.tier != nullptr) AskTier(replica, out);
    if (out.scrubbed_bytes > 0 || out.damages_found > 0 || out.damages_repaired > 0) {
      CountScrub(replica->core, out);
    }
    if (!out.messages.empty() && seams_.peers != nullptr) {
      seams_.peers->Send(slot_.index, replica->key, std::move(out.messages));
    }
    if (out.proposal.has_value()) reports_.Propose(replica, *std::move(out.proposal));
    if (out.cuts_below_high_watermark > 0) {
      seams_.counters->Add(Counter::kLogCutsBelowHighWatermark, out.cuts_below_high_watermark);
      Warn(absl::StrCat(replica->core.identity().directory,
                        " truncates records that all in-sync replicas had: the new leader doesn't "
                        "have them. This happens after an unclean leader election."));
    }
    if (out.kept_aside) {
      losses_->NoteAside();
      const std::string& name = replica->core.identity().directory;
      Warn(replica->core.config().follows_mirror
               ? absl::StrCat("records of the mirrored partition ", name,
                              " are set aside. 'catamaran cluster health' says what to do.")
           : out.kept_in_doubt
               ? absl::StrCat("the log of ", name,
                              " ends at a damaged batch that no other replica has. Its rest is set "
                              "aside. 'catamaran cluster health' says what to do.")
               : absl::StrCat("the leader of ", name,
                              " lacks committed records. This broker has set its copy of them "
                              "aside. 'catamaran cluster health' says what to do."));
    }
    if (out.memory_reads > 0) seams_.counters->Add(Counter::kFetchFromMemory, out.memory_reads);
    for (auto& answer : out.answers) answer();
    if (out.open) StartOpen(replica);
    if (out.closed) {
      marks_.Note(replica);  // before a stop can end
      OnClosed(replica);
    }
  }
  MaybeHurry(*replica);
  marks_.Note(replica);
  if (replica->core.might_have_report()) reports_.MaybeReport(replica);
  if (replica->opening_at_start) CountOpenedAtStart(replica);
  CountLevels(*replica);
  Arm(replica);
}

void ReplicaShard::CountSizes(Replica& replica) {
  const ReplicaCore& core = replica.core;
  const bool open = core.log() != nullptr && core.phase() != ReplicaPhase::kClosed;
  int64_t lag = 0;
  if (open && core.leading()) {
    const int64_t end = core.log()->end().value();
    for (const FollowerState& follower : core.in_sync().followers()) {
      const int64_t written = follower.written_end.value();
      if (written >= 0) lag += std::max<int64_t>(0, end - written);
    }
  }
  const storage::LogStats stats = open ? core.log()->stats() : storage::LogStats();
  SetLevel(seams_.counters, Gauge::kLogBytes, replica.log_bytes, stats.size_bytes);
  SetLevel(seams_.counters, Gauge::kCompactionLogBytes, replica.cleanable_bytes,
           stats.cleanable_bytes);
  SetLevel(seams_.counters, Gauge::kCompactionDirtyBytes, replica.dirty_bytes, stats.dirty_bytes);
  if (stats.dirty_bytes > 0) {
    compaction_lag_next_ms_ = std::max(compaction_lag_next_ms_, Now().wall - stats.dirty_since);
  }
  SetLevel(seams_.counters, Gauge::kReplicationLag, replica.lag_records, lag);
}

void ReplicaShard::CountLevels(Replica& replica) {
  const ReplicaCore& core = replica.core;
  auto level = [this](Gauge gauge, auto& counted, auto now) {
    SetLevel(seams_.counters, gauge, counted, now);
  };
  const bool closed = core.phase() == ReplicaPhase::kClosed;
  const bool unhealthy = core.phase() == ReplicaPhase::kFailed ||
                         (core.log() != nullptr && !core.log()->health().ok());
  level(Gauge::kParkedFetches, replica.parked_reads, static_cast<int64_t>(core.parked_reads()));
  level(Gauge::kLogsOpen, replica.open, core.log() != nullptr && !closed);
  level(Gauge::kLogsFailed, replica.failed,
        (replica.failed || unhealthy) && !(closed && (core.removed() || replica.given_up)));
  if (std::optional<Unreadable> now = core.unreadable(); now != replica.unreadable) {
    losses_->SetUnreadable(core.identity().partition, now);
    seams_.counters->Change(Gauge::kPartitionsUnreadable,
                            (now ? 1 : 0) - (replica.unreadable ? 1 : 0));
    replica.unreadable = std::move(now);
  }
  if (core.log() != nullptr && core.log()->producers().has_open_transactions()) {
    with_transactions_.insert(core.identity().partition);
  }
  if (closed) CountSizes(replica);
}

void ReplicaShard::StartWrite(const ReplicaRef& replica, storage::WriteJob write) {
  struct Running {
    storage::WriteJob job;
    Duration took{};
    bool on_shard = false;
  };
  auto running = std::make_shared<Running>(Running{std::move(write)});
  auto run = [running, clock = seams_.clock, shard = executor_]() {
    const MonotonicTime start = clock->Now();
    running->on_shard = shard->IsCurrent();
    running->job.Run();
    running->took = clock->Now() - start;
  };
  auto done = [weak = weak_from_this(), replica, running, asked = seams_.clock->Now()]() {
    const auto self = weak.lock();
    if (self == nullptr) return;
    Counters* const counters = self->seams_.counters;
    counters->Add(Counter::kLogAppends);
    counters->Observe(Histogram::kLogAppend, running->took);
    if (running->on_shard && running->took >= kShardBlockedMin) {
      counters->Add(Counter::kLogAppendsBlocked);
    }
    if (!running->job.status().ok()) {
      counters->Add(Counter::kLogAppendErrors);
      if (ReasonOf(running->job.status()) == Reason::kStorageFull) {
        self->space_->NoteRejected(static_cast<int64_t>(running->job.bytes()));
      }
      self->Warn(absl::StrCat("a write to ", replica->core.identity().directory,
                              " failed: ", std::string(running->job.status().message())));
    }
    self->reads_.OnWritten(replica, static_cast<int64_t>(running->job.bytes()), asked);
    replica->core.OnWriteDone(std::move(running->job), self->Now());
    self->Drain(replica);
  };
  // A large batch takes a thread for as long as an old read does, and no usual write must wait for
  // that. Only a leader gathers as many bytes of usual batches.
  const bool is_long =
      std::cmp_greater(running->job.bytes(), kUsualBatchBytesMax) &&
      (!replica->core.leading() ||
       metadata::BatchLimitOf(seams_.metadata->image()->configs()) > kUsualBatchBytesMax);
  if (running->job.is_quick()) {
    seams_.pool->SubmitQuickWrite(std::move(run), executor_, std::move(done));
  } else if (is_long) {
    seams_.pool->Submit(IoLane::kOldRead, std::move(run), executor_, std::move(done));
  } else if (running->job.is_first()) {
    disk_->Submit(&running->job, std::move(run), executor_, std::move(done));
  } else {
    seams_.pool->Submit(IoLane::kWrite, std::move(run), executor_, std::move(done));
  }
}

void ReplicaShard::StartSync(const ReplicaRef& replica, storage::SyncTarget target) {
  std::vector<std::shared_ptr<File>> files = std::move(target.files);
  std::vector<storage::JournalEntry> entries = std::move(target.entries);
  seams_.sync->Sync(
      std::move(files), std::move(entries), executor_,
      [self = shared_from_this(), replica, target = std::move(target),
       asked = seams_.clock->Now()](const absl::Status& status) {
        self->reads_.OnSynced(*replica, asked);
        if (!status.ok()) {
          self->Warn(absl::StrCat("a sync of ", replica->core.identity().directory,
                                  " failed: ", std::string(status.message()),
                                  absl::IsNotFound(status)
                                      ? ". The replica has to be copied again from another replica."
                                      : " The partition accepts no writes on this broker until the "
                                        "broker is restarted."));
        }
        replica->core.OnSyncDone(target, status, self->Now());
        self->Drain(replica);
      });
}

void ReplicaShard::StartLookup(const ReplicaRef& replica, ReplicaCore::Output::Lookup lookup) {
  struct Running {
    ReplicaCore::Output::Lookup lookup;
    absl::StatusOr<std::optional<storage::OffsetAndTimestamp>> result = absl::CancelledError();
  };
  auto running = std::make_shared<Running>(Running{std::move(lookup)});
  seams_.pool->Submit(
      IoLane::kRead, [running]() { running->result = running->lookup.job(); }, executor_,
      [self = shared_from_this(), replica, running]() {
        replica->core.OnLookupDone(std::move(running->lookup), std::move(running->result),
                                   self->Now());
        self->Drain(replica);
      });
}

void ReplicaShard::StartCopyRead(const ReplicaRef& replica, ReplicaCore::Output::CopyRead read) {
  struct Running {
    ReplicaCore::Output::CopyRead read;
    absl::StatusOr<storage::ReadResult> result = absl::CancelledError();
  };
  auto running = std::make_shared<Running>(Running{std::move(read)});
  // Producers wait for the copies to in-sync followers, which must not wait behind a move's.
  const bool is_old =
      !running->read.hurries && running->read.job.bytes_behind() >= OldReadOptions().behind_bytes;
  seams_.pool->Submit(
      is_old ? IoLane::kOldRead : IoLane::kRead,
      [running]() { running->result = running->read.job.Run(); }, executor_,
      [self = shared_from_this(), replica, running]() {
        replica->core.OnCopyRead(std::move(running->read), std::move(running->result), self->Now());
        self->Drain(replica);
      });
}

}  // namespace catamaran::broker
