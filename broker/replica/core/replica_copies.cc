// ReplicaCore as a leader: followers' sessions, the batches sent to them, and the in-sync set.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/replica_core.h"
#include "storage/segment/binding.h"

namespace catamaran::broker {

void ReplicaCore::SendToLeader(BrokerId leader, decltype(PeerMessage::body) body) {
  Out().messages.push_back({leader, true, {identity_.partition, std::move(body)}});
}
void ReplicaCore::SendToFollower(BrokerId follower, decltype(PeerMessage::body) body) {
  Out().messages.push_back({follower, false, {identity_.partition, std::move(body)}});
}

// ---- sessions ----

Copying* ReplicaCore::FindCopying(BrokerId to, uint64_t session) {
  for (Copying& copying : followers_) {
    if (copying.to == to && copying.session == session) return &copying;
  }
  return nullptr;
}

void ReplicaCore::EndCopying(BrokerId to) {
  const auto it = std::find_if(followers_.begin(), followers_.end(),
                               [to](const Copying& copying) { return copying.to == to; });
  if (it == followers_.end()) return;
  it->budget->GiveBack(it->in_flight);
  followers_.erase(it);
  in_sync_.EndSession(to);
}

// Stops sessions that a metadata change ended. A follower that is still a replica asks again.
void ReplicaCore::EndOldCopying() {
  const auto is_old = [this](const Copying& copying) {
    const FollowerState* follower = in_sync().Find(copying.to);
    return follower == nullptr || follower->session != copying.session;
  };
  while (true) {
    const auto it = std::find_if(followers_.begin(), followers_.end(), is_old);
    if (it == followers_.end()) return;
    SendToFollower(it->to, SessionEnd{it->session});
    EndCopying(it->to);
  }
}

// Finds where the two logs diverge. A follower that misses tombstones which compaction has removed
// here might still have the deleted records. It starts over, unless it copied its whole log from
// this log after that compaction.
Agreement ReplicaCore::AgreeWith(BrokerId follower, const LogOutline& log) {
  const bool held = metadata::Holds(state_.in_sync_replicas, follower) ||
                    metadata::Holds(state_.eligible_leader_replicas, follower);
  Agreement agreement = Agree({log_->log_start(), log_->end(), log_->epochs()}, log, held);
  const Offset tombstones_complete_from = log_->tombstones_complete_from();
  const auto it = began_anew_.find(follower);
  const bool knows = agreement.next >= tombstones_complete_from ||
                     (it != began_anew_.end() && agreement.next >= it->second);
  if (agreement.next > log.start && !knows) agreement = {log_->log_start(), true};
  return agreement;
}

// Whether the follower's log lacks committed records that the metadata says it has. Then it is an
// older copy, or its disk has lost synced data.
bool ReplicaCore::HasForgotten(BrokerId follower, const LogOutline& log) const {
  const bool held = metadata::Holds(state_.in_sync_replicas, follower) ||
                    metadata::Holds(state_.eligible_leader_replicas, follower);
  return held && log.end < high_watermark_;
}

void ReplicaCore::OnFollow(BrokerId from, int64_t broker_epoch, const FollowRequest& request,
                           std::shared_ptr<ReadBudget> budget, const Times& now) {
  // A request from another epoch isn't told where the logs diverge: only the leader of that epoch
  // can answer it (KIP-320, P7 in docs/invariants.md).
  const bool same_epoch = request.leader_epoch == epoch_;
  const bool leads = phase_ == ReplicaPhase::kServing && leading() && role_begun_ && same_epoch &&
                     log_->health().ok();
  if (phase_ == ReplicaPhase::kUnopened && leading()) Open();
  const FollowerState* follower = in_sync().Find(from);
  const bool knows = follower != nullptr && request.partition_epoch >= follower->added_at;
  if (!leads || !knows || !in_sync_.MayFollow(from, broker_epoch, request.session)) {
    SendToFollower(from, SessionEnd{request.session});
    return;
  }
  const Offset end = log_->end();
  EndCopying(from);
  if (HasForgotten(from, request.log)) {
    // The follower must not lead with this log. It asks again, and copies once it is neither in
    // sync nor eligible.
    in_sync_.BeginRemoval(from, broker_epoch, request.session, end, now.mono);
    SendToFollower(from, SessionEnd{request.session});
    MaybePropose(now);
    return;
  }
  in_sync_.BeginSession(from, broker_epoch, request.session, end, now.mono);
  // Damage counts as lost only after this follower was asked for it, too.
  lost_ = {};
  if (scrub_ != nullptr) scrub_->attempts = std::min(scrub_->attempts, 1);
  const Agreement agreement = AgreeWith(from, request.log);
  Copying copying;
  copying.to = from;
  copying.session = request.session;
  copying.next = agreement.next;
  copying.begins_anew = agreement.reset || agreement.next == request.log.start;
  copying.begin = agreement.next;
  copying.budget = std::move(budget);
  followers_.push_back(std::move(copying));
  SendToFollower(from, FollowAnswer{request.session, agreement});
}

// Sends the current producer state, limited to the offset where the follower starts to copy.
void ReplicaCore::OnProducersRequest(BrokerId from, const ProducersRequest& request) {
  const Copying* copying = FindCopying(from, request.session);
  if (copying == nullptr || copying->started || phase_ != ReplicaPhase::kServing) {
    SendToFollower(from, SessionEnd{request.session});
    return;
  }
  in_sync_.SetMinJoinOffset(from, log_->end());
  storage::ProducerPage page = log_->ProducersPast(request.after, copying->next);
  SendToFollower(from, ProducersAnswer{request.session, page.next,
                                       Buffer::FromString(std::move(page.producers))});
}

void ReplicaCore::OnPosition(BrokerId from, const FollowerPosition& position, const Times& now) {
  Copying* copying = FindCopying(from, position.session);
  if (copying == nullptr || phase_ != ReplicaPhase::kServing) {
    SendToFollower(from, SessionEnd{position.session});
    return;
  }
  // The first position confirms that the follower has truncated its log as told.
  if (!copying->started && copying->begins_anew) began_anew_[from] = Offset(0);
  copying->started = true;
  while (!copying->sent.empty() && copying->sent.front().end <= position.written_end) {
    const Copying::Sent& first = copying->sent.front();
    copying->round_trip = std::min(copying->round_trip, now.mono - first.at);
    copying->budget->GiveBack(first.bytes);
    copying->in_flight -= first.bytes;
    copying->sent.erase(copying->sent.begin());
  }
  if (!role_begun_ || !leading()) return;
  in_sync_.Acknowledge(from, position.session, position.written_end, position.synced_end,
                       position.log_start, log_->end(), config_.sync, now.mono);
  AdvanceHighWatermark(now);
  MaybeMoveLogStart();
  AnswerDeletions();
  MaybePropose(now);
  CopyMore(now);
}

// ---- batches ----

void ReplicaCore::CopyMore(const Times& now) {
  if (!leading() || !role_begun_ || phase_ != ReplicaPhase::kServing) return;
  for (size_t i = 0; i < followers_.size();) {
    const BrokerId to = followers_[i].to;
    const auto goes_on = [&] { return i < followers_.size() && followers_[i].to == to; };
    while (goes_on() && CopyOnce(&followers_[i], now)) {
    }
    if (!goes_on()) continue;  // the session ended: another one has this index now
    MaybeTell(&followers_[i], now);
    ++i;
  }
}

// True for a reassignment's new replica that hasn't caught up and that no producer waits for.
bool ReplicaCore::IsThrottled(BrokerId follower) const {
  const auto in_sync = static_cast<int32_t>(state_.in_sync_replicas.size());
  return config_.throttle != nullptr && in_sync >= config_.min_insync_replicas && state_.move &&
         !metadata::Holds(state_.move->origin, follower) &&
         !metadata::Holds(state_.in_sync_replicas, follower);
}

namespace {

// The bytes that can be in flight to a follower that isn't in sync.
int64_t CatchUpWindow(const Copying& copying) {
  if (copying.round_trip == Duration::max()) return copying.catch_up_window;
  const double seconds = std::chrono::duration<double>(copying.round_trip).count();
  const auto distance = static_cast<int64_t>(seconds * kCatchUpBytesPerSecond);
  return std::min(std::max(copying.catch_up_window, distance), kCopyWindowBytes);
}

}  // namespace

// True when there may be more to do at once.
bool ReplicaCore::CopyOnce(Copying* copying, const Times& now) {
  if (!copying->started || copying->reading || copying->next >= log_->end()) return false;
  // Copy at full speed if producers wait for this follower.
  const auto in_sync = static_cast<int32_t>(state_.in_sync_replicas.size());
  const bool hurries = in_sync < config_.min_insync_replicas ||
                       metadata::Holds(state_.in_sync_replicas, copying->to);
  const int64_t window = hurries ? kCopyWindowBytes : CatchUpWindow(*copying);
  const int64_t message =
      std::min(hurries ? kCopyWindowBytes : copying->catch_up_window, kCopyMessageBytes);
  if (copying->in_flight > 0 && copying->in_flight + message > window) return false;
  if (IsThrottled(copying->to)) {
    const MonotonicTime free_at = config_.throttle->FreeAt();
    if (free_at > now.mono) {
      WakeBy(free_at);
      return false;
    }
  }
  const int64_t reserved = copying->budget->Take(message);
  if (reserved == 0) {
    WakeBy(now.mono + kCopyAgainAfter);
    return false;
  }
  absl::StatusOr<storage::ReadJob> job =
      log_->PlanRead(copying->next, static_cast<size_t>(reserved), log_->end());
  if (!job.ok()) {  // retention deleted the next batch: the follower must start over
    copying->budget->GiveBack(reserved);
    SendToFollower(copying->to, SessionEnd{copying->session});
    EndCopying(copying->to);
    return false;
  }
  if (job->in_memory()) {
    SendCopies(copying, *job->Run(), reserved, now);
    return true;
  }
  copying->reading = true;
  ++reads_in_flight_;
  Out().copy_reads.push_back(
      {*std::move(job), copying->to, copying->session, reserved, copying->budget, copying->next});
  return false;
}

void ReplicaCore::OnCopyRead(Output::CopyRead read, absl::StatusOr<storage::ReadResult> result,
                             const Times& now) {
  CATAMARAN_CHECK(reads_in_flight_ > 0 && !closing_job_in_flight_, identity_.directory);
  --reads_in_flight_;
  if (!result.ok()) RepairAfterRead(read.from, result.status(), now).IgnoreError();
  // A restarted follower reuses session numbers, but has another budget.
  Copying* copying = FindCopying(read.to, read.session);
  if (copying == nullptr || copying->budget != read.budget) {
    read.budget->GiveBack(read.reserved);
  } else {
    copying->reading = false;
    if (result.ok()) {
      SendCopies(copying, *std::move(result), read.reserved, now);
      CopyMore(now);
    } else {
      if (ReasonOf(result.status()) == Reason::kCorruptLog) in_sync_.SetStuck(read.to, read.from);
      copying->budget->GiveBack(read.reserved);
      SendToFollower(read.to, SessionEnd{read.session});
      EndCopying(read.to);
    }
  }
  MaybeTruncate(now);
  MaybeFinishClosing();
}

void ReplicaCore::SendCopies(Copying* copying, storage::ReadResult result, int64_t reserved,
                             const Times& now) {
  const auto bytes = static_cast<int64_t>(result.bytes);
  copying->budget->GiveBack(reserved - bytes);
  if (IsThrottled(copying->to)) {
    config_.throttle->Charge(bytes, now.mono);
  }
  copying->in_flight += bytes;
  copying->next = result.next_offset;
  copying->sent.push_back({result.next_offset, bytes, now.mono});
  const int64_t behind = log_->end() - copying->next;
  if (behind > copying->behind) {
    copying->catch_up_window = std::min(2 * copying->catch_up_window, kCopyWindowBytes);
  }
  copying->behind = behind;
  CopiedBatches copies = MakeCopies(copying, now);
  copies.binding = storage::BindingOfRuns(identity_.partition, result.batches_runs);
  copies.runs = std::move(result.batches_runs);
  SendToFollower(copying->to, std::move(copies));
}

CopiedBatches ReplicaCore::MakeCopies(Copying* copying, const Times& now) {
  const bool sync = config_.sync || !awaiting_sync_by_all_.empty();
  copying->high_watermark = high_watermark_;
  copying->log_start = wanted_log_start_;
  const Offset promised = std::min(in_sync_.promised_synced(), copying->next);
  copying->sync_before = sync ? copying->next : std::max(copying->sync_before, promised);
  copying->told = now.mono;
  CopiedBatches copies;
  copies.session = copying->session;
  copies.high_watermark = copying->high_watermark;
  copies.log_start = copying->log_start;
  copies.sync_before = copying->sync_before;
  return copies;
}

// Sends new offsets without batches, after a short delay in which a batch might carry them.
void ReplicaCore::MaybeTell(Copying* copying, const Times& now) {
  if (!copying->started) return;
  const bool sync = (config_.sync || !awaiting_sync_by_all_.empty()) &&
                    copying->sync_before < copying->next && copying->next > Offset(0);
  const bool news = copying->high_watermark < high_watermark_ ||
                    copying->log_start < wanted_log_start_ ||
                    copying->sync_before < std::min(in_sync_.promised_synced(), copying->next);
  if (!sync && !news) return;
  const MonotonicTime due = WhenToTell(*copying);
  if (!sync && now.mono < due) {
    WakeBy(due);
    return;
  }
  SendToFollower(copying->to, MakeCopies(copying, now));
}

MonotonicTime ReplicaCore::WhenToTell(const Copying& copying) const {
  const bool awaited = config_.followers_serve_readers || copying.log_start < wanted_log_start_;
  return copying.told + (awaited ? kTellFollowersAfter : kTellUnreadFollowersAfter);
}

// ---- compaction ----

// Ends the sessions of nonempty followers that miss removed tombstones. AgreeWith() then decides.
void ReplicaCore::OnDeletionsForgotten(Offset before) {
  for (auto& [follower, from] : began_anew_) from = std::max(from, before);
  while (true) {
    const auto it =
        std::find_if(followers_.begin(), followers_.end(), [before](const Copying& copying) {
          const bool is_empty =
              copying.begins_anew && copying.next == copying.begin && !copying.reading;
          return copying.next < before && !is_empty;
        });
    if (it == followers_.end()) return;
    SendToFollower(it->to, SessionEnd{it->session});
    EndCopying(it->to);
  }
}

// Runs one step, at 80 MiB/s at most, so that appends come first. Each replica compacts its own
// log. Tombstones that a follower has yet to copy stay.
void ReplicaCore::MaybeCompact(const Times& now) {
  const bool busy = maintenance_in_flight_ || phase_ != ReplicaPhase::kServing || !role_begun_;
  if (busy || log_->lacks_producers()) return;
  if (now.mono < compact_again_) {
    if (log_->compacting()) WakeBy(compact_again_);
    return;
  }
  Offset copied = high_watermark_;
  for (const Copying& copying : followers_) copied = std::min(copied, copying.next);
  std::optional<storage::MaintenanceJob> job =
      log_->TakeCompaction(now.wall, {high_watermark_, ReadLimit(true), copied});
  if (!job.has_value()) return;
  compact_again_ = now.mono + std::chrono::milliseconds(100);
  TakeMaintenanceJob(*std::move(job));
}

// ---- the in-sync set ----

void ReplicaCore::MaybePropose(const Times& now) {
  if (!leading() || !role_begun_) return;
  // This replica was about to give up its damaged log, but no other replica can lead any more.
  if (!OthersMayLead(state_) && log_->ServeDamaged()) {
    NoteDamage();
    MaybeSync();  // nothing was synced since
  }
  if (!is_replicated()) return;
  Propose(log_->health().ok()
              ? in_sync_.Propose(wanted_log_start_, high_watermark_, log_->end(), config_.sync,
                                 config_.min_insync_replicas, config_.replica_lag_max, now.mono)
              : in_sync_.Resign());
}

void ReplicaCore::Propose(std::optional<InSyncProposal> proposal) {
  if (!proposal.has_value()) return;
  Out().proposal = std::move(proposal);
}

// A granted proposal ends when the metadata shows it. Otherwise, the timer checks again.
void ReplicaCore::OnProposalAnswered(const InSyncProposal& proposal, const absl::Status& status,
                                     const Times& now) {
  if (status.ok()) return;
  WakeBy(now.mono + kProposeAgainAfter);
  // A proposal is sent again when the controller changes, so a rejection might come after it was
  // granted, which only the metadata shows. But the controller rejects the proposed members only if
  // the partition epoch is unchanged, so these two reasons are final.
  const Reason reason = ReasonOf(status);
  if (reason == Reason::kNotEnoughReplicas || reason == Reason::kInvalidArgument) {
    in_sync_.OnRefused(proposal);
    nobody_takes_over_ = IsUnreadable();
    if (role_begun_ && leading()) AdvanceHighWatermark(now);
  } else {
    in_sync_.OnUnknown();
  }
}

}  // namespace catamaran::broker
