#include "broker/replica/core/repair.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/role.h"

namespace catamaran::broker {
namespace {

// The first request can come before the other replica has connected, or knows the leader.
constexpr Duration kFirstAskAgainAfter = std::chrono::milliseconds(100);
constexpr int kWritesInVainMax = 3;

}  // namespace

void Repair::BeginAtHole(size_t index) {
  hole_ = index;
  finding_.reset();
  Begin();
}

void Repair::BeginAt(Finding finding) {
  finding_ = std::move(finding);
  Begin();
}

void Repair::Begin() {
  inquiry_.Begin();
  had_waited_ = false;
  // A leader knows what its own epoch has committed, but not what the earlier ones have.
  const Offset inherited = log().EndOfEpoch(LeaderEpoch(replica_.epoch().value() - 1)).start_offset;
  acknowledged_ = std::max(replica_.high_watermark, std::min(inherited, replica_.should_end_at));
  AskAnew(State::kAsking);
}

void Repair::AskAnew(State state) {
  state_ = state;
  pause_ = silence_ = Duration(0);
  ask_again_ = MonotonicTime();
}

const storage::LogHole* Repair::hole() const {
  return finding_.has_value() ? nullptr : &log().damage().holes().at(hole_);
}

Offset Repair::wanted() const {
  return std::max(hole() != nullptr ? hole()->from : damage().wanted(), log().log_start());
}

Repair::State Repair::Advance() {
  CATAMARAN_CHECK(!replica_.maintaining(), replica_.name());
  if (state_ == State::kWriting) Write();
  if (state_ == State::kAsking || state_ == State::kAskingAgain) Inquire();
  if (state_ == State::kAwaitingConsent) AwaitConsent();
  return state_ >= State::kRepaired ? std::exchange(state_, State::kIdle) : state_;
}

// ---- asking ----

void Repair::Inquire() {
  const MonotonicTime now = replica_.now.mono;
  if (now >= ask_again_) {
    silence_ = inquiry_.IsArriving(ask_again_ - pause_) ? Duration(0) : silence_ + pause_;
  }
  if (state_ == State::kAskingAgain && (!inquiry_.is_reopened() || has_waited())) {
    state_ = State::kAsking;
  }
  if (state_ == State::kAsking) Decide();
  if (state_ != State::kAsking && state_ != State::kAskingAgain) return;
  if (now >= ask_again_) {
    inquiry_.Ask(MakeRequest());
    pause_ = std::clamp(2 * pause_, kFirstAskAgainAfter, kRepairAgainAfter);
    ask_again_ = now + pause_;
  }
  replica_.WakeBy(ask_again_);
}

// A replica that has the request's epoch has had the same leader's log up to there. So its batches
// are the right ones, also those of earlier epochs.
BatchRequest Repair::MakeRequest() const {
  const Offset from = wanted();
  const LeaderEpoch epoch = log().EpochAt(from);
  BatchRequest request{.from = from,
                       .mark = {epoch, std::max(from + 1, log().EndOfEpoch(epoch).start_offset)}};
  if (hole() != nullptr || replica_.is_compacted()) request.need = BatchRequest::Need::kAnyForm;
  if (hole() == nullptr) return request;
  request.mark.end = std::min(request.mark.end, hole()->to);
  if (hole()->is_named) return request;
  if (replica_.leading()) request.need = BatchRequest::Need::kCommitted;
  // The log knows the epoch before the hole only if it has loaded the batch there.
  const bool follows_loaded = hole_ == 0 && last_written_ < Offset(0) && from == hole()->from;
  if (follows_loaded) request.epoch_before = log().EpochAt(from - 1);
  return request;
}

void Repair::OnAnswer(BrokerId from, BatchAnswer answer) {
  if (state_ != State::kAsking && state_ != State::kAskingAgain) return;
  const BatchAnswer::Verdict verdict = answer.verdict;
  const Offset log_start = answer.log_start;
  std::optional<storage::BoundBatches> batches = inquiry_.Take(from, std::move(answer));
  if (!batches.has_value()) return;
  if (verdict == BatchAnswer::Verdict::kDeleted) return OnDeleted(log_start);
  Leader* leader = AsLeader(role_);
  if (leader != nullptr && verdict == BatchAnswer::Verdict::kDamaged && finding_.has_value())
    leader->NoteDamaged(from);
  if (batches->empty()) return;
  if (hole() != nullptr || !damage().hidden.has_value()) {
    batches_ = *std::move(batches);
    state_ = State::kWriting;
  } else if (finding_->damage.Measure(*batches)) {  // only their sizes show where they belong
    Begin();
  } else {
    inquiry_.OnMisfit();
    AskAnew(state_);
  }
}

// This log has missed the deletion, or has lost its memory of it.
void Repair::OnDeleted(Offset log_start) {
  deleted_before_ = log_start;
  if (hole() != nullptr) {
    state_ = State::kDeleted;
    return;
  }
  if (Leader* leader = AsLeader(role_)) {
    leader->DeleteBefore(std::min(log_start, replica_.high_watermark));
  }
  // A follower that can't begin to copy because of this damage isn't told of the deletion.
  const Follower* follower = AsFollower(role_);
  const bool deletes = follower == nullptr || follower->copying();
  if (deletes && log_start <= replica_.high_watermark) state_ = State::kDeleted;
}

// ---- writing ----

void Repair::Write() {
  storage::BoundBatches batches = std::exchange(batches_, {});
  if (hole() != nullptr) {
    auto job = log().damage().FillHole(hole_, std::move(batches), inquiry_.needs_proof());
    return job.ok() ? replica_.StartJob(JobKind::kFill, *std::move(job)) : OnWritten(job.status());
  }
  auto job = log().damage().RepairFrom(damage(), std::move(batches), replica_.is_compacted());
  if (job.has_value()) return replica_.StartJob(JobKind::kRepair, *std::move(job));
  state_ = State::kFailed;
}

void Repair::OnWritten(const absl::Status& status) {
  if (state_ != State::kWriting) return;
  if (status.ok()) {
    // A disk might not keep a write, and damage before the place can keep reads from finding it.
    const Offset place = hole() != nullptr ? hole()->from : damage().next;
    writes_in_vain_ = std::exchange(last_written_, place) == place ? writes_in_vain_ + 1 : 0;
  }
  if (status.ok() && writes_in_vain_ < kWritesInVainMax) {
    // A power failure is no reason to distrust the disk.
    if (hole() == nullptr || !hole()->might_be_end) ++replica_.Out().damages_repaired;
    state_ = State::kRepaired;
  } else if (status.ok() || (ReasonOf(status) == Reason::kCorruptLog && log().health().ok())) {
    inquiry_.OnMisfit();
    AskAnew(inquiry_.is_reopened() ? State::kAskingAgain : State::kAsking);
  } else {
    state_ = State::kFailed;
  }
}

// ---- without the batches ----

DamageFacts Repair::Facts() const {
  return {.leads = replica_.leading(),
          .from = wanted(),
          .to = hole() != nullptr ? hole()->to : damage().following,
          .looks_torn = hole() != nullptr && hole()->might_be_end,
          .follows_loss = finding_.has_value() && finding_->follows_loss,
          // Only its own memory says that a follower's batches are the committed ones.
          .committed = replica_.leading() ? replica_.KnownCommittedEnd() : replica_.Committed().end,
          .acknowledged = acknowledged_,
          .has_waited = had_waited_ || has_waited(),
          .accepts_loss = hole() != nullptr && replica_.leads_uncleanly(),
          .must_keep_log = known_.MustKeepLog(wanted())};
}

void Repair::Decide() {
  if (!replica_.leading() && !replica_.following()) return OnSilence();
  const Ruling ruling = RuleOn(Facts(), inquiry_.Witnesses());
  if (ruling.kind == Ruling::Kind::kWait) return OnSilence();
  // A power failure leaves such logs, and must neither wait for a copy aside nor raise its alarm.
  const bool costs_nothing = ruling == Ruling{Ruling::Kind::kEndLog};
  if (replica_.leading() && !costs_nothing && inquiry_.Reopen()) {
    had_waited_ |= has_waited();
    return AskAnew(State::kAskingAgain);
  }
  CarryOut(ruling);
}

void Repair::OnSilence() {
  // A replica that has just come back gets one more request, or readers would get a final error.
  const bool are_all_there = replica_.leading() && !known_.IsSomebodyAway();
  if (silence_ < kRepairPatience + (are_all_there ? kRepairAgainAfter : Duration(0))) return;
  if (hole() == nullptr) {
    state_ = State::kPostponed;
  } else if (replica_.leading() && hole()->might_be_end && !replica_.IsKnownCommitted(wanted()) &&
             !inquiry_.HasRefusal(BatchAnswer::Verdict::kDamaged)) {
    replica_.must_be_compared = true;  // an operator can end the wait only while nobody leads
  }
}

void Repair::CarryOut(const Ruling& ruling) {
  // A copy aside has failed, maybe for lack of room. A whole log goes aside without a copy.
  const bool cannot_copy = ruling.sets_aside && replica_.now.mono < replica_.keep_aside_again;
  if (ruling.kind == Ruling::Kind::kLost) {
    state_ = State::kLost;
  } else if (ruling.sets_aside && replica_.leading() && finding_.has_value() &&
             finding_->confirmed != wanted()) {
    state_ = State::kUnconfirmed;
  } else if (ruling.kind == Ruling::Kind::kGiveUpLog ||
             (cannot_copy && !known_.MustKeepLog(wanted()))) {
    // What a leader has learned from all replicas holds when it gives up again as a follower.
    replica_.might_be_last_copy |= ruling.sets_aside;
    replica_.has_made_way |= replica_.leading();
    log().damage().ReportCorruption(replica_.DamageAt(wanted()));
    replica_.WakeBy(replica_.now.mono);
    state_ = State::kSettled;
  } else if (ruling.needs_consent) {
    consent_ = {};
    AskAnew(State::kAwaitingConsent);
  } else if (!cannot_copy) {
    // Damage among deleted records hides the place of all batches up to the wanted one.
    const bool is_hidden = hole() == nullptr && damage().hidden.has_value();
    const Offset cut = hole() != nullptr ? hole()->from : is_hidden ? log().log_start() : wanted();
    replica_.ends_at = {wanted(), cut, ruling.sets_aside, /*is_hole=*/hole() != nullptr};
    replica_.WakeBy(replica_.now.mono);
    state_ = State::kSettled;
  }
}

// The leader answers when it has verified its own log, and has taken from this one what it needs.
void Repair::AwaitConsent() {
  if (consent_.granted()) return CarryOut({Ruling::Kind::kEndLog});
  if (replica_.now.mono >= ask_again_) {
    consent_.Ask(replica_);
    ask_again_ = replica_.now.mono + kRepairAgainAfter;
  }
  replica_.WakeBy(ask_again_);
}

void Repair::OnRebuildAnswer(BrokerId from, const RebuildAnswer& answer) {
  if (state_ == State::kAwaitingConsent) consent_.Take(replica_, from, answer);
}

}  // namespace catamaran::broker
