// Passes each event to the role or the part that takes it. At() makes Advance() follow the event.
// Reads, and the events that come without the time, need none: they only answer, wait or start a
// read, and nothing can follow from that.
#include "broker/replica/core/replica_core.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "broker/replica/core/replica_parts.h"
#include "broker/replica/core/rewind.h"

namespace catamaran::broker {

ReplicaCore::ReplicaCore(BrokerId self, storage::LogIdentity identity, ReplicaConfig config,
                         uint64_t first_session)
    : parts_(std::make_unique<ReplicaParts>(self, std::move(identity), std::move(config),
                                            first_session)) {}

ReplicaCore::~ReplicaCore() = default;

// ---- requests ----

void ReplicaCore::Produce(ProduceCommand command, const Times& now) {
  const auto event = parts_->At(now);
  if (Leader* leader = event->Admit(command)) leader->Produce(std::move(command));
}

void ReplicaCore::Read(ReadCommand command, const Times& now) {
  ReplicaState& replica = parts_->replica;
  replica.now = now;
  if (command.from_follower && replica.following()) {
    if (parts_->follower() == nullptr || !parts_->follower()->MayServeReaders()) {
      return parts_->readers.Answer(
          command, replica.refusal.ok() ? replica.NotLeading() : replica.WhyRefused());
    }
  } else if (parts_->Admit(command) == nullptr) {
    return;
  }
  parts_->readers.ServeRead(std::move(command));
}

void ReplicaCore::CancelReads(uint64_t token) {
  parts_->readers.Cancel(token);
  if (Idle* idle = std::get_if<Idle>(&parts_->role))
    parts_->readers.Cancel(token, idle->waiting_reads());
}

void ReplicaCore::RejectParkedReads(const absl::Status& reason) {
  parts_->readers.RejectParked(reason);
}

void ReplicaCore::ListOffset(OffsetCommand command) {
  ReplicaState& replica = parts_->replica;
  // A follower that copies knows the producers of its own log. Only the leader knows the end.
  if (command.wants_producers && !command.wants_end && replica.following()) {
    if (parts_->follower() == nullptr || !parts_->follower()->MayServeReaders()) {
      return replica.Refuse(command,
                            replica.refusal.ok() ? replica.NotLeading() : replica.WhyRefused());
    }
    OffsetAnswer answer{.view = view(), .producers = replica.log->producers().DescribeProducers()};
    return replica.Answer([reply = std::move(command.reply), answer = std::move(answer)]() mutable {
      reply(std::move(answer));
    });
  }
  if (parts_->Admit(command) != nullptr) parts_->readers.ServeOffset(std::move(command));
}

void ReplicaCore::DeleteRecords(DeleteRecordsCommand command, const Times& now) {
  const auto event = parts_->At(now);
  if (Leader* leader = event->Admit(command)) leader->DeleteRecords(std::move(command));
}

// ---- from followers ----

void ReplicaCore::OnFollow(BrokerId from, int64_t broker_epoch, const FollowRequest& request,
                           std::shared_ptr<ReadBudget> budget, const Times& now) {
  const auto event = parts_->At(now);
  if (leading()) event->Open();
  Leader* leader = event->leader();
  if (leader == nullptr || !leader->OnFollow(from, broker_epoch, request, std::move(budget))) {
    event->replica.SendToFollower(from, SessionEnd{request.session});
  }
}

void ReplicaCore::OnProducersRequest(BrokerId from, const ProducersRequest& request) {
  if (Follower* follower = parts_->follower_of(from)) return follower->OnProducersRequest(request);
  Leader* leader = parts_->leader();
  if (leader == nullptr || !leader->OnProducersRequest(from, request)) {
    parts_->replica.SendToFollower(from, SessionEnd{request.session});
  }
}

void ReplicaCore::OnPosition(BrokerId from, const FollowerPosition& position, const Times& now) {
  const auto event = parts_->At(now);
  Leader* leader = event->leader();
  if (leader == nullptr || !leader->OnPosition(from, position)) {
    event->replica.SendToFollower(from, SessionEnd{position.session});
  }
}

void ReplicaCore::OnRebuildRequest(BrokerId from, int64_t broker_epoch,
                                   const RebuildRequest& request, const Times& now) {
  const auto event = parts_->At(now);
  if (Leader* leader = event->leader()) leader->OnRebuildRequest(from, broker_epoch, request);
}

// ---- from the leader ----

void ReplicaCore::OnFollowAnswer(BrokerId from, const FollowAnswer& answer, const Times& now) {
  const auto event = parts_->At(now);
  if (Follower* follower = event->follower_of(from)) follower->OnFollowAnswer(answer);
}

void ReplicaCore::OnProducers(BrokerId from, const ProducersAnswer& answer, const Times& now) {
  const auto event = parts_->At(now);
  if (Follower* follower = event->follower_of(from)) follower->OnProducers(answer);
  if (Leader* leader = event->leader(); leader != nullptr && !leader->OnProducers(from, answer)) {
    event->replica.SendToFollower(from, SessionEnd{answer.session});
  }
}

void ReplicaCore::OnCopies(BrokerId from, CopiedBatches copies, const Times& now) {
  const auto event = parts_->At(now);
  const uint64_t session = copies.session;
  Follower* follower = event->follower_of(from);
  if (follower == nullptr || !follower->OnCopies(std::move(copies))) {
    event->replica.SendToLeader(from, SessionEnd{session});
  }
}

void ReplicaCore::StopCopying(uint64_t session, const Times& now) {
  const auto event = parts_->At(now);
  if (Follower* follower = event->follower()) follower->StopCopying(session);
}

void ReplicaCore::OnLogDigest(BrokerId from, const LogDigest& digest) {
  if (Follower* follower = parts_->follower_of(from)) follower->OnLogDigest(digest);
}

void ReplicaCore::OnRebuildAnswer(BrokerId from, const RebuildAnswer& answer) {
  parts_->ForEachRepair([&](Repair& each) { each.OnRebuildAnswer(from, answer); });  // has a timer
  parts_->rebuilder.OnRebuildAnswer(from, answer);
}

// ---- from either ----

void ReplicaCore::OnBatchRequest(BrokerId from, bool is_follower, const BatchRequest& request,
                                 const Times& now) {
  parts_->At(now)->giver.OnBatchRequest(from, is_follower, request);
}

void ReplicaCore::OnBatchAnswer(BrokerId from, BatchAnswer answer, const Times& now) {
  const auto event = parts_->At(now);
  if (!event->replica.serving()) return;
  event->ForEachRepair([&](Repair& each) { each.OnAnswer(from, answer); });
}

void ReplicaCore::OnSessionEnd(BrokerId from, bool is_follower, uint64_t session,
                               const Times& now) {
  const auto event = parts_->At(now);
  if (is_follower) {
    if (Leader* leader = event->leader()) leader->OnSessionEnd(from, session);
  } else if (Follower* follower = event->follower_of(from)) {
    follower->OnSessionEnd(session);
    if (event->rebuilder.Awaits(session) && event->scrubber.GoOnDamaged()) {
      event->rebuilder.OnLogKept();
    }
  }
}

void ReplicaCore::OnPeerLost(BrokerId peer, bool was_leader, const Times& now) {
  const auto event = parts_->At(now);
  if (!was_leader) {
    if (Leader* leader = event->leader()) leader->OnFollowerLost(peer);
  } else if (Follower* follower = event->follower_of(peer)) {
    follower->OnLeaderLost();
  }
}

void ReplicaCore::OnPeerReady(BrokerId peer, const Times& now) {
  const auto event = parts_->At(now);
  if (Follower* follower = event->follower_of(peer)) follower->OnLeaderReady();
}

// ---- completed effects ----

void ReplicaCore::OnOpened(absl::StatusOr<std::unique_ptr<storage::PartitionLog>> log,
                           const Times& now, std::optional<Times> as_of) {
  // The role begins at the end of this event. Each request that waited is then an event of its own.
  Idle::Requests waiting = parts_->At(now)->OnOpened(std::move(log), as_of.value_or(now));
  for (ProduceCommand& command : waiting.produces.commands) Produce(std::move(command), now);
  for (ReadCommand& command : waiting.reads) Read(std::move(command), now);
  for (OffsetCommand& command : waiting.offsets) ListOffset(std::move(command));
  for (DeleteRecordsCommand& command : waiting.deletions) DeleteRecords(std::move(command), now);
}

void ReplicaCore::OnWriteDone(storage::WriteJob job, const Times& now) {
  parts_->At(now)->OnWriteDone(std::move(job));
}

void ReplicaCore::OnSyncDone(const storage::SyncTarget& target, const absl::Status& status,
                             const Times& now) {
  const auto event = parts_->At(now);
  event->syncer.OnSyncDone(target, status);
  Leader* leader = AsLeader(event->role);  // also while it closes
  if (leader != nullptr && !status.ok()) leader->OnSyncFailed(status);
}

void ReplicaCore::OnReadDone(Output::Read read, absl::StatusOr<storage::ReadResult> result,
                             const Times& now) {
  const auto event = parts_->At(now);
  event->replica.EndRead();
  event->readers.FinishRead(std::move(read), std::move(result));
}

void ReplicaCore::OnLookupDone(Output::Lookup lookup,
                               absl::StatusOr<std::optional<storage::OffsetAndTimestamp>> result,
                               const Times& now) {
  const auto event = parts_->At(now);
  event->replica.EndRead();
  event->readers.FinishLookup(std::move(lookup), std::move(result));
}

void ReplicaCore::OnColdRead(ColdRead read, absl::StatusOr<storage::ReadResult> result) {
  parts_->readers.FinishColdRead(std::move(read), std::move(result));
}

void ReplicaCore::OnColdLookup(ColdLookup lookup, LookupResult result) {
  parts_->readers.FinishColdLookup(std::move(lookup), std::move(result));
}

void ReplicaCore::OnCopyRead(Output::CopyRead read, absl::StatusOr<storage::ReadResult> result,
                             const Times& now) {
  const auto event = parts_->At(now);
  event->replica.EndRead();
  if (!result.ok()) event->scrubber.RepairAfterRead(read.from, result.status()).IgnoreError();
  Leader* leader = event->leader();
  if (leader == nullptr || !leader->OnCopyRead(read, std::move(result)))
    read.budget->GiveBack(read.reserved);
}

void ReplicaCore::OnReadTaskDone(Output::ReadTask task, const Times& now) {
  const auto event = parts_->At(now);
  event->replica.EndRead();
  if (event->replica.serving()) task.then(now);
}

void ReplicaCore::OnMaintenanceDone(storage::MaintenanceJob job, const Times& now) {
  parts_->At(now)->OnMaintenanceDone(std::move(job));
}

void ReplicaCore::OnProposalAnswered(const InSyncProposal& proposal, const absl::Status& status,
                                     const Times& now) {
  parts_->At(now)->OnProposalAnswered(proposal, status);
}

// ---- time, settings, lifecycle ----

void ReplicaCore::Remember(const storage::CommittedMark& mark) {
  parts_->replica.remembered = mark;
}
void ReplicaCore::Open() { parts_->Open(); }
void ReplicaCore::Maintain(const Times& now) { parts_->At(now)->Maintain(); }
void ReplicaCore::DelayCompaction(MonotonicTime until) {
  parts_->maintainer.DelayCompaction(until);
}
bool ReplicaCore::Scrub(const Times& now) { return parts_->At(now)->scrubber.Step(); }
Offset ReplicaCore::scrubbed_to() const { return parts_->scrubber.scrubbed_to(); }
void ReplicaCore::ContinueScrubAt(Offset offset) { parts_->scrubber.ContinueAt(offset); }

bool ReplicaCore::Verify(Offset from, Offset to, bool skips, const Times& now) {
  const auto event = parts_->At(now);
  ReplicaState& replica = event->replica;
  if (!replica.serving() || replica.maintaining()) return false;
  std::optional<storage::MaintenanceJob> job =
      replica.log->damage().TakeScrub(from, to, kScrubStepBytes, /*digest=*/0, skips);
  if (!job.has_value()) return false;
  replica.StartJob(JobKind::kVerify, *std::move(job));
  return true;
}

void ReplicaCore::RepairAt(Offset at, const Times& now) {
  const auto event = parts_->At(now);
  const ReplicaState& replica = event->replica;
  if (!replica.serving() || replica.truncating() || !failure().ok()) return;
  if (at < log()->log_start() || at >= log()->end()) return;
  if (!std::holds_alternative<Idle>(event->role)) event->scrubber.RepairAt(at);
}

void ReplicaCore::Tick(const Times& now) {
  if (now.mono >= next_deadline()) parts_->At(now)->Tick();
}

void ReplicaCore::SetConfig(const ReplicaConfig& config, const Times& now) {
  parts_->At(now)->SetConfig(config);
}

void ReplicaCore::SetPartition(const metadata::PartitionState& state, std::string leader_address,
                               const Times& now) {
  parts_->At(now)->SetPartition(state, std::move(leader_address));
}

void ReplicaCore::ReconsiderInSync(const Times& now) {
  const auto event = parts_->At(now);
  if (Leader* leader = event->leader()) leader->ReconsiderInSync();
}

// A close waits for jobs and not for time, so the time of the last event will do.
void ReplicaCore::Close(bool remove, const absl::Status& reason) {
  parts_->At(parts_->replica.now)->Close(remove, reason);
}

// ---- state ----

ReplicaOutput ReplicaCore::TakeOutput() {
  return has_output() ? std::move(*std::exchange(parts_->replica.output, {})) : Output();
}

bool ReplicaCore::has_output() const { return parts_->replica.output != nullptr; }
bool ReplicaCore::leading() const { return parts_->replica.leading(); }
bool ReplicaCore::is_replicated() const { return parts_->replica.is_replicated(); }
const InSync& ReplicaCore::in_sync() const { return InSyncOf(parts_->role); }
bool ReplicaCore::needs_rebuild() const { return parts_->rebuilder.needs_rebuild(); }
bool ReplicaCore::might_be_last_copy() const { return parts_->replica.might_be_last_copy; }
bool ReplicaCore::truncating() const { return parts_->replica.truncating(); }
bool ReplicaCore::is_rival() const { return parts_->replica.is_rival; }
bool ReplicaCore::is_dispensable() const { return parts_->rebuilder.is_dispensable(); }
bool ReplicaCore::maintaining() const { return parts_->replica.maintaining(); }
bool ReplicaCore::repairing() const { return parts_->scrubber.is_busy(); }
bool ReplicaCore::copying() const { return parts_->follower() && parts_->follower()->copying(); }
MonotonicTime ReplicaCore::next_deadline() const { return parts_->replica.next_deadline; }
ReplicaPhase ReplicaCore::phase() const { return parts_->replica.phase; }
const storage::LogIdentity& ReplicaCore::identity() const { return parts_->replica.identity; }
const ReplicaConfig& ReplicaCore::config() const { return parts_->replica.config; }
PartitionView ReplicaCore::view() const { return parts_->readers.view(); }
const storage::PartitionLog* ReplicaCore::log() const { return parts_->replica.log.get(); }
const metadata::TierRef& ReplicaCore::tier() const { return parts_->replica.partition.tier; }
size_t ReplicaCore::parked_reads() const { return parts_->readers.parked(); }
int64_t ReplicaCore::produced_records() const { return parts_->produced_records; }
bool ReplicaCore::removed() const { return parts_->removes; }
bool ReplicaCore::closed_uncleanly() const { return parts_->might_lose_tail && !parts_->removes; }

const absl::Status& ReplicaCore::failure() const {
  const absl::Status& refusal = parts_->replica.refusal;
  return refusal.ok() && log() != nullptr ? log()->health() : refusal;
}

uint64_t ReplicaCore::follow_session() const {
  return parts_->follower() != nullptr ? parts_->follower()->session() : 0;
}

std::optional<Unreadable> ReplicaCore::unreadable() const {
  std::optional<Unreadable> hole = parts_->holes.unreadable();
  return hole.has_value() ? hole : parts_->scrubber.known().unreadable();
}

std::optional<metadata::ReportLogEndsCommand::Log> ReplicaCore::TakeReport(int64_t broker_epoch,
                                                                           bool has_waited,
                                                                           const Times& now) {
  return parts_->reporter.Take(broker_epoch, has_waited, now.mono);
}

bool ReplicaCore::might_have_report() const { return parts_->reporter.MightHaveReport(); }
void ReplicaCore::RepeatReport() { parts_->reporter.Repeat(); }

storage::CommittedMark ReplicaCore::committed() const {
  const ReplicaState& replica = parts_->replica;
  return {replica.Committed(), log() != nullptr ? replica.KnownLogStart() : Offset(0)};
}

std::pair<Offset, Offset> ReplicaCore::committed_offsets() const {
  if (log() == nullptr) return {Offset(0), Offset(0)};
  return {log()->log_start(), std::min(parts_->replica.high_watermark, log()->synced_end())};
}

bool ReplicaCore::suspects_damage() const {
  return log() != nullptr && parts_->scrubber.suspects_damage();
}

bool ReplicaCore::is_idle() const {
  const ReplicaState& replica = parts_->replica;
  if (!replica.serving() || !log()->health().ok() || replica.partition.move) return false;
  if (replica.writing() || replica.maintaining() || !parts_->maintainer.is_idle()) return false;
  if (replica.partition.in_sync_replicas.size() != replica.partition.replicas.size()) return false;
  if (replica.high_watermark != log()->end() || HasToCut(replica)) return false;
  return parts_->leader() != nullptr ? parts_->leader()->is_idle() : copying();
}

void ReplicaCore::CheckInvariants() const {
  const ReplicaState& replica = parts_->replica;
  const std::string& name = replica.name();
  const bool readable =
      log() != nullptr && replica.job != JobKind::kClose && phase() != ReplicaPhase::kClosed;
  CATAMARAN_CHECK(replica.reads_in_flight == 0 || readable, name);
  CATAMARAN_CHECK(replica.syncs_in_flight >= 0 && replica.syncs_in_flight <= kSyncsInFlightMax,
                  name);
  if (const Idle* idle = std::get_if<Idle>(&parts_->role)) idle->CheckInvariants();
  if (const Leader* leader = AsLeader(parts_->role)) leader->CheckInvariants();
  CATAMARAN_CHECK(parts_->follower() == nullptr || (replica.following() && replica.serving()),
                  name);
  parts_->readers.CheckInvariants();
  if (!replica.serving()) return;
  log()->CheckInvariants();
  CATAMARAN_CHECK(log()->write_in_flight() == (replica.writing() || replica.truncating()), name);
  if (replica.truncating()) return;
  CATAMARAN_CHECK(
      log()->log_start() <= replica.high_watermark && replica.high_watermark <= log()->end(), name);
}

}  // namespace catamaran::broker
