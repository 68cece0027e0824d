// ReplicaCore as a follower: finds where its log and the leader's diverge, truncates, and copies.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/replica_core.h"
#include "metadata/image/partition_rules.h"
#include "storage/segment/binding.h"

namespace catamaran::broker {

// ---- asking ----

// No write, truncation or retention can run between the request and the truncation that follows.
void ReplicaCore::MaybeFollow(const Times& now) {
  if (!following() || !role_begun_ || phase_ != ReplicaPhase::kServing) return;
  if (follow_.phase != FollowPhase::kWaiting || !log_->health().ok()) return;
  if (write_in_flight_ || maintenance_in_flight_) return;  // called again when they complete
  if (now.mono < follow_.again) {
    WakeBy(follow_.again);
    return;
  }
  FollowRequest request;
  request.session = ++last_session_;
  request.leader_epoch = epoch_;
  request.partition_epoch = state_.partition_epoch;
  request.log = {log_->log_start(), log_->end(), log_->epochs()};
  if (request.log.epochs.size() > kOutlineEpochsMax) {
    request.log.epochs.erase(request.log.epochs.begin(),
                             request.log.epochs.end() - kOutlineEpochsMax);
  }
  follow_ = Following();
  follow_.phase = FollowPhase::kAsked;
  follow_.session = request.session;
  SendToLeader(state_.leader, std::move(request));
}

void ReplicaCore::FollowAgain(Duration after, const Times& now) {
  RejectWaitingReads();
  follow_ = Following();
  follow_.again = now.mono + after;
  WakeBy(follow_.again);
}

void ReplicaCore::OnSessionEnd(BrokerId from, bool is_follower, uint64_t session,
                               const Times& now) {
  if (is_follower) {
    if (FindCopying(from, session) != nullptr) EndCopying(from);
  } else if (following() && from == state_.leader && session == follow_.session && !truncating_) {
    FollowAgain(kFollowAgainAfter, now);
  }
}

void ReplicaCore::OnPeerLost(BrokerId peer, bool was_leader, const Times& now) {
  if (!was_leader) {
    EndCopying(peer);
  } else if (following() && peer == state_.leader && !truncating_) {
    FollowAgain(kFollowAgainAfter, now);
  }
}

void ReplicaCore::OnPeerReady(BrokerId peer, const Times& now) {
  // An earlier request used another connection, or was never sent.
  if (!following() || peer != state_.leader || truncating_) return;
  follow_ = Following();
  MaybeFollow(now);
}

// ---- truncating ----

void ReplicaCore::OnFollowAnswer(BrokerId from, const FollowAnswer& answer, const Times& now) {
  if (!following() || from != state_.leader || follow_.phase != FollowPhase::kAsked ||
      answer.session != follow_.session || phase_ != ReplicaPhase::kServing) {
    return;
  }
  follow_.phase = FollowPhase::kCutting;
  follow_.agreement = answer.agreement;
  MaybeTruncate(now);
}

// Waits for reads of the records to be truncated. Also waits for syncs: an earlier sync would
// otherwise count for the records that replace them.
void ReplicaCore::MaybeTruncate(const Times& now) {
  if (follow_.phase != FollowPhase::kCutting || truncating_ || phase_ != ReplicaPhase::kServing)
    return;
  if (write_in_flight_ || maintenance_in_flight_ || reads_in_flight_ > 0 || syncs_in_flight_ > 0) {
    return;
  }
  const Agreement& agreement = follow_.agreement;
  const bool whole = !agreement.reset && agreement.next >= log_->end();
  if (whole) {
    OnTruncated(absl::OkStatus(), now);
    return;
  }
  if (MustKeepAside() && log_->health().ok()) {
    keeping_aside_ = true;
    kept_aside_from_ = agreement.next;
    return TakeMaintenanceJob(log_->KeepAside(agreement.next));
  }
  // The truncated records might have replaced older values that compaction removed. Then the
  // remaining log is incomplete, so the whole log is copied again.
  follow_.begins_anew =
      !agreement.reset && agreement.next < high_watermark_ && log_->is_compacted();
  const Offset to = follow_.begins_anew ? log_->log_start() : agreement.next;
  absl::StatusOr<storage::MaintenanceJob> job = agreement.reset || follow_.begins_anew
                                                    ? log_->ResetTo(to, now.wall)
                                                    : log_->TruncateTo(to, now.wall);
  if (!job.ok()) {
    FollowAgain(kFollowAgainAfterDamage, now);
    return;
  }
  if (agreement.next < high_watermark_) ++Out().cuts_below_high_watermark;
  RejectWaitingReads();
  truncating_ = true;
  TakeMaintenanceJob(*std::move(job));
}

// Whether the leader lacks committed records, though no election since they were written was
// allowed to lose any. A replica has then lost its data unnoticed, and this log has the last copy.
bool ReplicaCore::MustKeepAside() const {
  const Offset from = std::max(follow_.agreement.next, log_->log_start());
  if (!config_.keeps_aside || follow_.agreement.reset || from >= high_watermark_) return false;
  if (kept_aside_from_.has_value() && *kept_aside_from_ <= from) return false;
  const LeaderEpoch before(state_.unclean_epoch.value() - 1);
  return log_->EndOfEpoch(before).start_offset < high_watermark_;
}

void ReplicaCore::OnTruncated(const absl::Status& status, const Times& now) {
  flush_before_ = std::min(flush_before_, log_->end());
  if (unreadable_.has_value() && unreadable_->to > log_->end()) unreadable_.reset();
  sync_requested_ = std::min(sync_requested_, log_->end());
  damaged_before_ = std::min(damaged_before_, log_->end());
  if (!role_begun_) {  // the metadata changed meanwhile
    if (phase_ == ReplicaPhase::kServing) BeginRole(now);
    return;
  }
  if (follow_.phase != FollowPhase::kCutting) return;
  if (!status.ok()) {
    FollowAgain(kFollowAgainAfterDamage, now);
    return;
  }
  if (follow_.begins_anew) {
    FollowAgain(Duration(0), now);
    return;
  }
  if (!log_->lacks_producers()) return BeginCopying();
  follow_.phase = FollowPhase::kLearning;
  SendToLeader(state_.leader, ProducersRequest{follow_.session, kNoProducerId});
}

void ReplicaCore::BeginCopying() {
  follow_.phase = FollowPhase::kCopying;
  kept_aside_from_.reset();
  SendPosition();
}

// ---- fetching producer state ----

// A producer might retry a batch that retention has deleted, and every leader must detect that (X1
// in docs/invariants.md). So this replica reports no position until it has the producer state.
void ReplicaCore::OnProducers(BrokerId from, const ProducersAnswer& answer, const Times& now) {
  if (!following() || from != state_.leader || follow_.phase != FollowPhase::kLearning ||
      answer.session != follow_.session || phase_ != ReplicaPhase::kServing) {
    return;
  }
  const bool more = answer.next != kNoProducerId;
  const bool rises = !more || answer.next > follow_.learned_to;
  if (!rises || !log_->LearnProducers(answer.producers.view()).ok()) {
    SendToLeader(from, SessionEnd{answer.session});
    FollowAgain(kFollowAgainAfterDamage, now);
    return;
  }
  if (more) {
    follow_.learned_to = answer.next;
    SendToLeader(from, ProducersRequest{answer.session, answer.next});
    return;
  }
  follow_.learned = true;
  MaybeKeepProducers();
}

void ReplicaCore::MaybeKeepProducers() {
  if (follow_.phase != FollowPhase::kLearning || !follow_.learned || maintenance_in_flight_) return;
  if (!log_->lacks_producers()) return BeginCopying();
  if (log_->health().ok()) TakeMaintenanceJob(log_->KeepProducers());
}

// ---- copying ----

void ReplicaCore::OnCopies(BrokerId from, CopiedBatches copies, const Times& now) {
  if (!following() || from != state_.leader || !copying() || copies.session != follow_.session ||
      phase_ != ReplicaPhase::kServing) {
    SendToLeader(from, SessionEnd{copies.session});
    return;
  }
  follow_.high_watermark = std::max(follow_.high_watermark, copies.high_watermark);
  follow_.log_start = std::max(follow_.log_start, copies.log_start);
  follow_.sync_before = std::max(follow_.sync_before, copies.sync_before);
  if (!copies.runs.empty()) follow_.copies.push_back(std::move(copies));
  MaybeStageCopies(now);
  AdvanceHighWatermark(now);
  MaybeMoveLogStart();
  MaybeSync();
  SendPosition();
}

void ReplicaCore::MaybeStageCopies(const Times& now) {
  if (!copying() || follow_.copies.empty() || write_in_flight_ || truncating_) return;
  std::vector<Buffer> runs;
  size_t bytes = 0;
  size_t count = 0;
  for (CopiedBatches& copies : follow_.copies) {
    size_t more = 0;
    for (const Buffer& run : copies.runs) more += run.size();
    if (count > 0 && bytes + more > storage::kStageBytesMax) break;
    if (storage::BindingOfRuns(identity_.partition, copies.runs) != copies.binding) {
      // The batches have the wrong offsets or are damaged.
      SendToLeader(state_.leader, SessionEnd{follow_.session});
      FollowAgain(kFollowAgainAfterDamage, now);
      return;
    }
    runs.insert(runs.end(), copies.runs.begin(), copies.runs.end());
    bytes += more;
    ++count;
  }
  follow_.copies.erase(follow_.copies.begin(),
                       follow_.copies.begin() + static_cast<ptrdiff_t>(count));
  absl::StatusOr<storage::WriteJob> job =
      log_->StageCopies(runs, epoch_, now.wall, follow_.high_watermark);
  if (!job.ok()) {
    SendToLeader(state_.leader, SessionEnd{follow_.session});
    FollowAgain(kFollowAgainAfterDamage, now);
    return;
  }
  write_in_flight_ = true;
  writing_copies_ = true;
  Out().write = *std::move(job);
}

// A full disk or a damaged copy changed nothing: ask again, from where the log ends.
void ReplicaCore::OnCopiesWritten(const absl::Status& status, const Times& now) {
  if (!status.ok()) StopCopying(follow_.session, now);
}

void ReplicaCore::StopCopying(uint64_t session, const Times& now) {
  if (!copying() || session != follow_.session || truncating_ || phase_ != ReplicaPhase::kServing)
    return;
  SendToLeader(state_.leader, SessionEnd{follow_.session});
  FollowAgain(kFollowAgainAfterDamage, now);
}

// Reports this log's position to the leader, at the requested durability: records that must be
// synced are reported only after the sync.
void ReplicaCore::SendPosition() {
  if (!copying() || truncating_ || phase_ != ReplicaPhase::kServing) return;
  const bool first = follow_.told_end < Offset(0);
  const bool syncs = log_->synced_end() < std::min(follow_.sync_before, log_->end());
  FollowerPosition position{follow_.session, log_->end(), log_->synced_end(), log_->log_start()};
  const bool news = position.synced_end > follow_.told_synced ||
                    position.log_start > follow_.told_log_start ||
                    (!syncs && position.written_end > follow_.told_end);
  if (!first && !news) return;
  follow_.told_end = position.written_end;
  follow_.told_synced = position.synced_end;
  follow_.told_log_start = position.log_start;
  SendToLeader(state_.leader, position);
}

// ---- without a leader ----

std::optional<metadata::LogEnd> ReplicaCore::LogEndToTell(int64_t broker_epoch) const {
  if (phase_ != ReplicaPhase::kServing || truncating_ || write_in_flight_ || !log_->health().ok() ||
      state_.leader != kNoBroker || !metadata::Counts(self_, state_)) {
    return std::nullopt;
  }
  const metadata::LogEnd log{self_, broker_epoch, log_->last_epoch(), log_->end()};
  const auto& told = state_.log_ends;
  if (std::find(told.begin(), told.end(), log) != told.end()) return std::nullopt;
  return log;
}

}  // namespace catamaran::broker
