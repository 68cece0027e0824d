#include "broker/replica/core/replica_parts.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/not_leading.h"
#include "broker/replica/core/rewind.h"

namespace catamaran::broker {

// A step can enable later steps, but not earlier ones. The exception is a round of maintenance,
// which is due only once for each finished job. Steps that need the maintenance job get it in this
// order.
void ReplicaParts::Advance() {
  const bool open = replica.serving() || replica.phase == ReplicaPhase::kClosing;
  if (!open || replica.truncating() || replica.job == JobKind::kClose) return;
  if (replica.serving() && replica.has_holes() && !replica.ends_at && !FillHoles()) return;
  if (replica.serving() && replica.ends_at.has_value() && EndLog()) return;
  if (replica.serving() && HasToCut(replica) && RewindLog()) return;
  if (std::holds_alternative<Idle>(role) && replica.serving()) BeginRole();
  if (replica.truncating()) return;
  if (replica.serving() && !replica.log->health().ok() && ReloadIfFilesAreLost()) return;
  tier.Advance();
  if (Leader* leads = AsLeader(role)) leads->Advance();
  if (Follower* follows = AsFollower(role)) follows->Advance();
  if (replica.truncating()) return;
  readers.Advance();
  syncer.Advance(WantsSync());
  if (!replica.serving()) return MaybeFinishClosing();
  if (maintainer.Advance()) {
    Maintain();
    return Advance();
  }
  scrubber.Advance();
}

// Ends the role. Returns whether nothing uses the log any more, so that it can be cut or reloaded.
bool ReplicaParts::Quiesce() {
  EndRoleForRepair();
  return !replica.writing() && !replica.maintaining() && replica.reads_in_flight == 0 &&
         replica.syncs_in_flight == 0;
}

// Returns false while no role can begin.
bool ReplicaParts::FillHoles() {
  if (!holes.Advance()) {
    if (replica.must_be_compared && replica.log->health().ok()) EndRoleForRepair();
    return true;
  }
  if (!Quiesce()) return false;
  holes.Finish();
  if (replica.truncating()) return false;
  OnLoaded();
  return true;
}

// Carries out the ruling that the log ends. Returns true while nothing else can go on. After a
// failure, the next repair decides again.
bool ReplicaParts::EndLog() {
  storage::PartitionLog& log = *replica.log;
  const LogEnding end = *replica.ends_at;
  if (!log.health().ok() || (end.sets_aside && replica.now.mono < replica.keep_aside_again) ||
      (replica.leading() && replica.IsKnownCommitted(end.damaged))) {
    replica.ends_at.reset();
    replica.WakeBy(replica.now.mono);
    return false;
  }
  if (!Quiesce()) return true;
  if (end.sets_aside && replica.kept_aside_from != end.damaged) {
    replica.KeepAside(end.damaged);
    return true;
  }
  replica.ends_at.reset();
  // Not earlier, since a new epoch would cancel the cut. After an unclean election, a comparison
  // would only wait for the same absent replicas again.
  replica.must_be_compared |= replica.leading() && !(end.is_hole && replica.leads_uncleanly());
  if (end.is_hole) {
    holes.Reload(end.cut);
    return true;
  }
  replica.should_end_at = end.damaged;
  const bool takes_more = end.cut < end.damaged;  // other replicas have those batches
  if (takes_more) replica.remembered = {replica.Committed(), replica.KnownLogStart()};
  const storage::Cause cause = takes_more       ? storage::Cause::kElsewhere
                               : end.sets_aside ? storage::Cause::kKeptAside
                                                : storage::Cause::kReplaced;
  absl::StatusOr<storage::MaintenanceJob> job =
      log.TruncateTo(end.cut, replica.now.wall, cause, /*is_loss=*/takes_more || end.sets_aside);
  if (job.ok()) replica.StartJob(JobKind::kTruncation, *std::move(job));
  return job.ok();
}

// Returns true while nothing else can go on. After a failure, it leads for a while, so that the
// log can be read and repaired, or given up for another replica's.
bool ReplicaParts::RewindLog() {
  storage::PartitionLog& log = *replica.log;
  if (replica.has_holes() || !log.health().ok()) return false;
  if (replica.now.mono < replica.keep_aside_again) return false;
  if (!Quiesce()) return true;
  const Offset end = replica.partition.feed->join.parted.end;
  if (log.log_start() < log.end() && replica.kept_aside_from != end) {
    replica.KeepAside(end);
    return true;
  }
  absl::StatusOr<storage::MaintenanceJob> job =
      end <= log.log_start() ? log.ResetTo(end, replica.now.wall, storage::Cause::kKeptAside)
                             : log.TruncateTo(end, replica.now.wall, storage::Cause::kKeptAside);
  if (job.ok()) replica.StartJob(JobKind::kTruncation, *std::move(job));
  return job.ok();
}

// Such a log can neither lead nor be compared. If no other replica takes over, it's loaded again,
// as after a restart. Returns true while nothing else can go on.
bool ReplicaParts::ReloadIfFilesAreLost() {
  storage::PartitionLog& log = *replica.log;
  const bool is_needed = replica.leading() ? has_to_stay_ || !OthersMayLead(replica.partition)
                                           : replica.partition.leader == kNoBroker;
  if (!is_needed || !replica.is_replicated() || ReasonOf(log.health()) != Reason::kCorruptLog ||
      replica.now.mono < reload_again_) {
    return false;
  }
  if (log.damage().ServeDamaged()) {  // it was only given up
    scrubber.known().Note();
    has_to_stay_ = false;
    return false;
  }
  if (!Quiesce()) return true;
  reload_again_ = replica.now.mono + kRepairAgainAfter;
  has_to_stay_ = false;
  replica.remembered = {replica.Committed(), replica.KnownLogStart()};
  replica.high_watermark = log.log_start();      // the files can have other batches now
  replica.must_be_compared = replica.leading();  // followers can have batches that it has lost
  replica.StartJob(JobKind::kTruncation, log.damage().Reload(Offset(0), replica.now.wall));
  return true;
}

// The log's state is new.
void ReplicaParts::OnLoaded() {
  // An unclean election or a rewind voids the remembered log start with its mark. The offsets below
  // it can have new records, so it must not pass to a later mark.
  if (!replica.IsCurrent(replica.remembered.end)) replica.remembered = {};
  replica.remembered.end = std::max(replica.remembered.end, replica.log->damage().once_committed());
  replica.RestoreHighWatermark();
  scrubber.TakeSuspect();
}

bool ReplicaParts::WantsSync() const {
  if (const Leader* leads = AsLeader(role)) return leads->wants_sync();
  if (const Follower* follows = AsFollower(role)) return follows->wants_sync();
  return !replica.serving() && replica.config.sync;
}

// ---- roles ----

void ReplicaParts::BeginRole() {
  has_to_stay_ = has_to_stay_ && replica.leading();
  if (!holes.has_filled()) replica.RestoreHighWatermark();
  if (replica.partition.leader == kNoBroker) {
    // This log was given up for the leader's. Now it might be the best one.
    if (replica.log->damage().ServeDamaged()) scrubber.SuspectAll();
  } else if (replica.leading()) {
    holes.BeforeLeading();
    if (replica.log->health().ok() && reporter.MustStepDown()) return;
    if (!tier.JoinTier()) return;
    if (!HasToCut(replica)) replica.kept_aside_from.reset();  // it will lack what is committed now
    role.emplace<Leader>(replica, scrubber, maintainer.deleting_to());
  } else if (replica.following()) {
    replica.should_end_at = Offset(INT64_MAX);
    role.emplace<Follower>(replica, readers, scrubber);
  }
  if (!std::holds_alternative<Idle>(role)) scrubber.OnRoleBegun();
}

// The role's jobs continue. Their completions go to the parts, and to the role of that time.
void ReplicaParts::EndRole(const absl::Status& reason) {
  if (Leader* leads = AsLeader(role)) leads->End(reason);
  role.emplace<Idle>(replica);
  readers.RejectParked(reason);
}

// The epoch might stay, and then nothing else tells the followers that their sessions are over.
void ReplicaParts::EndRoleForRepair() {
  if (Leader* leads = AsLeader(role)) leads->DismissFollowers();
  if (!std::holds_alternative<Idle>(role)) EndRole(replica.RetryLater("is being repaired"));
}

void ReplicaParts::SetPartition(const metadata::PartitionState& state, std::string leader_address) {
  CATAMARAN_CHECK(state.leader_epoch >= replica.epoch(), "leader epochs rise");
  const bool is_replica = metadata::Holds(state.replicas, replica.self);
  // A replica that was removed and added again also starts a new role.
  const bool new_epoch = state.leader_epoch != replica.epoch() ||
                         state.leader != replica.partition.leader ||
                         is_replica != replica.is_replica;
  if (new_epoch && !std::holds_alternative<Idle>(role)) {
    EndRole(state.leader == replica.self
                ? MakeError(Reason::kLeaderUnknown, "The partition's leader changed. Retry.")
                : NotLeadingError(replica.self, replica.name(), state, leader_address));
  }
  if (new_epoch) {
    replica.must_be_compared = false;
    replica.ends_at.reset();
    rebuilder.OnNewEpoch();
    holes.OnNewEpoch();
    reporter.OnNewEpoch();
    scrubber.OnNewEpoch();
  }
  scrubber.OnPartitionChanging(state);
  replica.partition = state;
  replica.is_replica = is_replica;
  replica.leader_address = std::move(leader_address);
  if (Leader* leads = leader()) leads->OnPartitionChanged();
  if (Follower* follows = follower()) follows->OnPartitionChanged();
  if (replica.phase == ReplicaPhase::kOpening && !replica.leading()) {
    RefuseWaiting(replica.NotLeading());
  }
}

void ReplicaParts::SetConfig(const ReplicaConfig& config) {
  Leader* leads = AsLeader(role);
  if (leads != nullptr && replica.config.sync && !config.sync) leads->OnAsyncNow();
  if (config.flush_after != replica.config.flush_after) syncer.OnConfigChanged();
  // A promotion cancels a rewind, whose copy lacks what comes now.
  if (leads != nullptr && replica.config.follows_mirror && !config.follows_mirror)
    replica.kept_aside_from.reset();
  replica.config = config;
  if (!replica.serving()) return;
  replica.log->SetConfig(config.log);
  if (leads != nullptr) leads->ReconsiderInSync();  // a lower minimum: others needn't be eligible
}

// ---- completed effects ----

void ReplicaParts::OnWriteDone(storage::WriteJob job) {
  CATAMARAN_CHECK(replica.writing(), replica.name());
  const WriteKind kind = std::exchange(replica.write, WriteKind::kNone);
  const bool copies = kind == WriteKind::kCopies;
  const Offset end_before = replica.log->end();
  const bool expects_readers = !copies || replica.config.followers_serve_readers;
  replica.log->SetHighWatermark(replica.high_watermark);  // it forgets stable transactions
  maintainer.OnWritten(job.bytes());
  const absl::Status status = replica.log->FinishWrite(std::move(job), expects_readers);
  if (kind == WriteKind::kProduces) produced_records += replica.log->end() - end_before;
  if (Leader* leads = AsLeader(role)) leads->OnWriteDone(status);
  if (copies && follower() != nullptr) follower()->OnCopiesWritten(status);
  maintainer.HandleClockStep();  // a busy log has no other moment for it
}

void ReplicaParts::OnMaintenanceDone(storage::MaintenanceJob job) {
  CATAMARAN_CHECK(replica.maintaining(), replica.name());
  storage::PartitionLog& log = *replica.log;
  const JobKind kind = std::exchange(replica.job, JobKind::kNone);
  const Offset forgotten = job.compaction().forgotten_before;
  const absl::Status status = kind == JobKind::kScrub ? scrubber.OnVerified(std::move(job))
                                                      : log.FinishMaintenance(std::move(job));
  if (kind == JobKind::kClose) {
    // Nothing more can be done about a failed close: the next start recovers as after a crash.
    might_lose_tail = !status.ok() || !log.health().ok();
    return replica.Become(ReplicaPhase::kClosed);
  }
  if (kind == JobKind::kFill) return holes.OnFilled(status);
  if (kind == JobKind::kRepair && scrubber.repair() != nullptr)
    scrubber.repair()->OnWritten(status);
  // Compaction or a truncation found damage and left it unchanged.
  if (!IsOfScrub(kind) && ReasonOf(status) == Reason::kCorruptLog && log.health().ok() &&
      !scrubber.TakeSuspect()) {
    kind == JobKind::kRoutine ? scrubber.OnCompactionFailed(status)
                              : scrubber.known().GiveUpIfOthersHaveIt(status);
  }
  replica.high_watermark = std::clamp(replica.high_watermark, log.log_start(), log.end());
  if (kind == JobKind::kTruncation) {
    syncer.OnTruncated();
    scrubber.OnTruncated();
    holes.OnReloaded(status);
    // The partition has gone on without what was set aside.
    const Offset remembered = replica.remembered.end.end;
    if (status.ok() && replica.kept_aside_from.value_or(remembered) < remembered)
      replica.remembered = {};
    if (status.ok()) replica.should_end_at = Offset(INT64_MAX);
    if (status.ok()) OnLoaded();
    if (!status.ok() && HasToCut(replica))
      replica.keep_aside_again = replica.now.mono + kKeepAsideAgainAfter;
  } else if (kind == JobKind::kKeepAside) {
    replica.Out().kept_aside = status.ok();
    replica.Out().kept_in_doubt =
        replica.leading() ||
        (replica.might_be_last_copy &&
         !replica.IsKnownCommitted(replica.kept_aside_from.value_or(Offset(0))));
    if (!status.ok()) {
      replica.kept_aside_from.reset();
      giver.OnKeepAsideFailed();
      replica.keep_aside_again = replica.now.mono + kKeepAsideAgainAfter;
    }
  }
  maintainer.OnMaintenanceDone(kind, status);
  if (Leader* leads = leader()) leads->OnMaintenanceDone(kind, status, forgotten);
  if (Follower* follows = follower()) follows->OnMaintenanceDone(kind, status);
}

// A granted proposal ends when the metadata shows it. Otherwise, the timer checks again.
void ReplicaParts::OnProposalAnswered(const InSyncProposal& proposal, const absl::Status& status) {
  if (status.ok()) return;
  const Duration asked_for = std::chrono::milliseconds(NumberIn(status, "retry_delay_ms"));
  replica.WakeBy(replica.now.mono + std::max(kProposeAgainAfter, asked_for));
  // A proposal is sent again when the controller changes, so a rejection might come after it was
  // granted, which only the metadata shows. But the controller rejects the proposed members only if
  // the partition epoch is unchanged, so these two reasons are final.
  const Reason reason = ReasonOf(status);
  const bool refused = reason == Reason::kNotEnoughReplicas || reason == Reason::kInvalidArgument;
  if (refused) rebuilder.OnProposalRefused();
  has_to_stay_ =
      refused && proposal.members.empty() && replica.serving() && !replica.log->health().ok();
  const auto tell = [&](auto* proposer) {
    if (proposer == nullptr) return;
    refused ? proposer->OnProposalRefused(proposal) : proposer->OnProposalUnknown();
  };
  tell(AsLeader(role));
  tell(std::get_if<Idle>(&role));
}

// ---- time ----

// The log learns of a doubt before it stamps anything with that time. It trusts the clock again
// only in Maintain(), once it knows by how much the clock was set.
void ReplicaParts::SetTime(const Times& now) {
  replica.now = now;
  if (!now.may_age && replica.serving()) replica.log->SetAging(false);
}

// Each wait that continues sets its deadline again, here or in Advance().
void ReplicaParts::Tick() {
  replica.next_deadline = kNever;
  if (Idle* idle = std::get_if<Idle>(&role)) idle->OnTick();
  if (Leader* leads = AsLeader(role)) leads->OnTick();
  readers.OnTick();
  maintainer.OnTick();
}

void ReplicaParts::Maintain() {
  if (replica.following()) rebuilder.MaybeAskForRebuild();
  if (replica.phase == ReplicaPhase::kFailed && replica.is_replicated()) {
    // A disk error might be temporary. If it isn't, the log is copied again.
    if (rebuilder.MayOpenAgain()) {
      rebuilder.OnOpeningAgain();
      EndRole(std::exchange(replica.refusal, absl::OkStatus()));  // and with it, the resignation
      replica.Become(ReplicaPhase::kUnopened);
    } else if (replica.leading()) {
      std::get<Idle>(role).Resign();
    }
  }
  // The log of a replicated partition is always open: the other replicas depend on it.
  const bool is_compared = !replica.partition.log_ends.empty();
  if (replica.is_replica && (replica.is_replicated() || is_compared)) Open();
  if (!replica.serving() || !maintainer.HandleClockStep()) return;
  replica.log->SetAging(replica.now.may_age);
  if (!replica.knows_partition()) return replica.log->compactor().StopCompaction();
  if (Leader* leads = leader()) leads->ReconsiderInSync();
  if (replica.has_holes()) return;
  // An election has compared this log, or a leader has.
  const bool is_in_sync = metadata::Holds(replica.partition.in_sync_replicas, replica.self);
  if (leader() != nullptr || (follower() != nullptr && follower()->copying() && is_in_sync)) {
    // Each acknowledged record was synced on two disks, and no election could give one up.
    const bool has_all_acknowledged = replica.config.log.keeps_behind_breaks &&
                                      replica.config.min_insync_replicas > 1 &&
                                      replica.partition.unclean_epoch == LeaderEpoch(0);
    replica.log->damage().ForgetCut(/*with_torn_end=*/has_all_acknowledged);
    if (replica.log->health().ok() && !scrubber.suspects_damage()) {
      replica.has_made_way = replica.might_be_last_copy = replica.is_rival = false;
    }
  }
  tier.Report();
  maintainer.TakeTurn(
      /*scrubbing=*/IsOfScrub(replica.job) || replica.job == JobKind::kVerify);
}

// ---- opening ----

absl::Status ReplicaParts::WhyNotServed() const {
  if (!replica.refusal.ok()) return replica.WhyRefused();
  if (!replica.leading()) return replica.NotLeading();
  return replica.serving() ? replica.AboutToLead() : absl::OkStatus();
}

void ReplicaParts::Open() {
  if (replica.phase != ReplicaPhase::kUnopened) return;
  replica.Become(ReplicaPhase::kOpening);
  might_lose_tail = true;
  replica.Out().open = true;
}

Idle::Requests ReplicaParts::OnOpened(absl::StatusOr<std::unique_ptr<storage::PartitionLog>> log,
                                      const Times& as_of) {
  CATAMARAN_CHECK(replica.phase == ReplicaPhase::kOpening, replica.name());
  if (!log.ok()) {
    FailOpening(log.status());
    return {};
  }
  replica.log = *std::move(log);
  maintainer.OnOpened(as_of);
  if (!replica.refusal.ok()) {  // closed while it opened
    replica.Become(ReplicaPhase::kClosing);
    return {};
  }
  // Whatever was readable before a crash must be readable after it, so recovery has synced it all.
  CATAMARAN_CHECK(!replica.log->needs_sync(), replica.name());
  rebuilder.OnOpened();
  replica.Become(ReplicaPhase::kServing);
  replica.log->SetConfig(replica.config.log);  // it may have changed meanwhile
  replica.log->SetAging(replica.now.may_age);
  replica.high_watermark = replica.log->known_high_watermark();
  if (replica.has_holes() && !replica.log->damage().holes().front().might_be_end) {
    ++replica.Out().damages_found;
  }
  OnLoaded();
  return std::get<Idle>(role).TakeWaiting();
}

void ReplicaParts::FailOpening(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  if (reason == Reason::kStorageFailed) rebuilder.OnDiskErrorAtOpening();
  if (!replica.refusal.ok()) return replica.Become(ReplicaPhase::kClosed);
  // A full disk or a lack of file descriptors is temporary: the next request tries again.
  if (reason == Reason::kStorageFull) {
    replica.Become(ReplicaPhase::kUnopened);
    RefuseWaiting(status);
  } else if (reason == Reason::kLimitExceeded) {
    replica.Become(ReplicaPhase::kUnopened);
    RefuseWaiting(MakeError(Reason::kOverloaded,
                            absl::StrCat("The log of partition ", replica.name(),
                                         " can't be opened: ", status.message()),
                            {{"partition", replica.name()}}));
  } else {
    replica.refusal = status;
    replica.Become(ReplicaPhase::kFailed);
    RefuseWaiting(replica.WhyRefused());
  }
}

void ReplicaParts::RefuseWaiting(const absl::Status& status) {
  Idle::Requests waiting = std::get<Idle>(role).TakeWaiting();
  waiting.produces.RefuseAll(replica, status);
  for (ReadCommand& command : waiting.reads) readers.Answer(command, status);
  for (OffsetCommand& command : waiting.offsets) replica.Refuse(command, status);
  for (DeleteRecordsCommand& command : waiting.deletions) replica.Refuse(command, status);
}

// ---- closing ----

void ReplicaParts::Close(bool remove, const absl::Status& reason) {
  CATAMARAN_CHECK(!reason.ok(), "requests after the close need an answer");
  removes = removes || remove;
  if (replica.phase == ReplicaPhase::kClosing || replica.phase == ReplicaPhase::kClosed) return;
  replica.refusal = reason;
  scrubber.Stop();
  if (replica.phase == ReplicaPhase::kOpening) return RefuseWaiting(reason);  // OnOpened continues
  if (Leader* leads = leader()) {
    leads->StopServing(reason);
    readers.RejectParked(reason);
  } else {
    EndRole(reason);
  }
  replica.Become(replica.serving() ? ReplicaPhase::kClosing : ReplicaPhase::kClosed);
}

void ReplicaParts::MaybeFinishClosing() {
  if (replica.writing() || replica.syncs_in_flight > 0 || replica.maintaining()) return;
  // Appended batches that wait for followers stay in the log, and might still be committed.
  if (Leader* leads = AsLeader(role)) {
    leads->FailStaged(
        removes
            ? replica.refusal
            : MakeError(Reason::kOutcomeUnknown,
                        absl::StrCat(
                            "The broker stopped before all in-sync replicas of partition ",
                            replica.name(),
                            " had the batch. The batch might have been stored. Retry only with a "
                            "producer id and sequence number, or read the partition first."),
                        {{"partition", replica.name()}}));
  }
  // A recreated topic has its files at the same paths. A late read would find those files, and
  // report the log as damaged or leave its index among them.
  if (replica.reads_in_flight > 0) return;
  storage::PartitionLog& log = *replica.log;
  log.SetHighWatermark(replica.high_watermark);
  replica.StartJob(JobKind::kClose,
                   removes ? log.Delete() : log.Close(/*may_learn_producers=*/true));
}

}  // namespace catamaran::broker
