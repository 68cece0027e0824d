#include "broker/replica/core/scrubber.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/replica/core/role.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::broker {
namespace {

// More than a round of maintenance, in which a follower asks for a rebuild.
constexpr Duration kFollowersTellWithin = std::chrono::seconds(5);
constexpr Duration kReadErrorsPassWithin = std::chrono::seconds(5);

}  // namespace

// ---- the daily round ----

bool Scrubber::Step() {
  if (!replica_.serving() || !replica_.knows_partition() || !log().health().ok()) return false;
  if (!round_end_.has_value()) round_end_ = replica_.high_watermark;
  if (pass_ == nullptr && !BeginComparing()) {
    auto finished = log().damage().NextFinished(scrubbed_to_, replica_.high_watermark);
    const Offset rest = std::max(scrubbed_to_, log().log_start());
    if (!finished.has_value() && rest < replica_.high_watermark && !std::exchange(met_end_, true)) {
      finished.emplace(rest, replica_.high_watermark);
    }
    if (!finished.has_value() || rest >= *round_end_) {
      met_end_ = false;
      round_end_.reset();
      known_.OnRoundEnded(std::exchange(scrubbed_to_, Offset(0)));
      return false;
    }
    if (const auto next = digests_.upper_bound(rest);
        next != digests_.end() && next->second.from > rest) {
      met_end_ &= finished->second <= next->second.from;
      finished->second = std::min(finished->second, next->second.from);
    }
    BeginPass(rest, finished->second, /*urgent=*/false);
  }
  ContinuePass();
  return true;
}

// A follower's round takes the leader's ranges, so that comparing them costs no second read.
bool Scrubber::BeginComparing() {
  while (!digests_.empty() && digests_.begin()->second.from < log().log_start()) {
    digests_.erase(digests_.begin());
  }
  const Offset from = std::max(scrubbed_to_, log().log_start());
  const auto next = digests_.upper_bound(from);
  if (next == digests_.end() || next->second.from > from || met_end_) return false;
  BeginPass(next->second.from, next->second.to, /*urgent=*/false);
  pass_->expected = next->second.digest;
  // The leader's last range grows with each of its rounds.
  met_end_ = !log().damage().NextFinished(from, replica_.high_watermark).has_value() &&
             scrubbed_to_ > next->second.from;
  digests_.erase(next);
  return true;
}

void Scrubber::Compare(const LogDigest& digest) {
  if (replica_.is_compacted() || digest.from < log().log_start() || digest.from >= digest.to ||
      digest.to > log().end()) {
    return;
  }
  auto next = digests_.upper_bound(digest.from);
  while (next != digests_.end() && next->second.from < digest.to) next = digests_.erase(next);
  digests_[digest.to] = digest;
}

// ---- passes that somebody waits for ----

absl::Status Scrubber::RepairAfterRead(Offset at, const absl::Status& status, bool anywhere) {
  const Reason reason = ReasonOf(status);
  // Its records are intact, and wait for the damage that hides their outcome.
  if (const auto range = log().damage().UndecidedAt(at);
      range.has_value() && reason == Reason::kCorruptLog && !anywhere && replica_.serving()) {
    known_.Survey(at);
    at = range->to;
  }
  if (reason != Reason::kCorruptLog && reason != Reason::kStorageFailed) return status;
  if (!replica_.serving()) {  // the log was given up meanwhile, and is copied again
    const bool is_elsewhere = replica_.is_replicated() && reason == Reason::kCorruptLog;
    return is_elsewhere ? replica_.RetryLater("has to be read from another replica") : status;
  }
  if (!replica_.is_replicated()) {
    if (reason == Reason::kCorruptLog) {
      if (at >= log().recovery_point()) log().damage().MoveRecoveryPoint();
      known_.Note();
    }
    known_.Survey(at);
    return status;
  }
  // This log can't be rewritten, and no other replica could answer.
  if (replica_.leading() && !log().health().ok() && !OthersMayLead(replica_.partition) &&
      !known_.IsSomebodyAway()) {
    return status;
  }
  // A lost place is repaired again only if a follower might have it, whose disk can recover.
  const bool is_lost = known_.IsLost(at) && replica_.leading();
  const auto has_it = [at](const FollowerState& other) {
    return other.session != 0 && other.written_end > at;
  };
  const bool repairs = !is_lost || absl::c_any_of(InSyncOf(role_).followers(), has_it);
  if (repairs && (pass_ == nullptr || !(pass_->urgent || IsOfScrub(replica_.job)))) {
    const auto finished = log().damage().NextFinished(at, replica_.high_watermark);
    const bool within = finished.has_value() && !anywhere;
    BeginPass(at, within ? finished->second : std::max(replica_.high_watermark, at + 1),
              /*urgent=*/true);
  }
  if (is_lost) known_.Survey(at);
  if (is_lost && !known_.MightBeServedLater(at)) return status;
  if (repairs) return replica_.RetryLater("is being repaired from another replica");
  return replica_.RetryLater(known_.IsSomebodyAway()
                                 ? "has to be read from a replica whose broker is down"
                                 : "has to be read from another replica");
}

void Scrubber::RepairAt(Offset at) {
  const bool is_undecided = log().damage().UndecidedAt(at).has_value();
  RepairAfterRead(at, replica_.DamageAt(at), /*anywhere=*/is_undecided).IgnoreError();
}

void Scrubber::VerifyAll() {
  BeginPass(log().log_start(), log().end(), /*urgent=*/true);
  pass_->all_since = replica_.now.mono;
}

bool Scrubber::VerifyAllSince(MonotonicTime since) {
  if (verified_since_ >= since || log().log_start() == log().end()) return true;
  if (!is_busy() && !IsOfScrub(replica_.job)) VerifyAll();
  return false;
}

bool Scrubber::MayBeginPass() const {
  return !std::holds_alternative<Idle>(role_) && !replica_.has_holes() && log().health().ok() &&
         !is_busy() && !IsOfScrub(replica_.job);
}

void Scrubber::MaybeVerifyForMove() {
  if (verified_for_move_ || !metadata::MustVerifyForMove(replica_.self, replica_.partition)) return;
  if (!MayBeginPass() || replica_.maintaining()) return;
  if (replica_.now.mono < for_move_again_) return replica_.WakeBy(for_move_again_);
  verified_for_move_ = log().log_start() == log().end();
  if (verified_for_move_) return;
  for_move_again_ = replica_.now.mono + kVerifyAgainAfter;
  VerifyAll();
  pass_->for_move = true;
}

bool Scrubber::TakeSuspect() {
  const std::optional<storage::DamagedRange> range = log().damage().TakeSuspect();
  if (!range.has_value()) return false;
  const storage::DamagedRange before = suspect_.value_or(*range);
  suspect_ = {std::min(before.from, range->from), std::max(before.to, range->to)};
  suspect_again_ = MonotonicTime();
  return true;
}

void Scrubber::MaybeVerifySuspect() {
  suspect_ = {std::max(suspect_->from, log().log_start()), std::min(suspect_->to, log().end())};
  if (suspect_->from >= suspect_->to) return suspect_.reset();
  if (!MayBeginPass()) return;
  if (replica_.now.mono < suspect_again_) return replica_.WakeBy(suspect_again_);
  suspect_again_ = replica_.now.mono + kVerifyAgainAfter;
  BeginPass(suspect_->from, suspect_->to, /*urgent=*/true);
}

void Scrubber::VerifyIfDamageIsGone() {
  const Offset start = log().log_start();
  if (pass_ != nullptr || !known_.exists()) return;
  const std::optional<storage::DamagedRange>& first = known_.first_range();
  if (first.has_value() ? first->to > start : replica_.now.mono < damaged_again_) return;
  damaged_again_ = replica_.now.mono + kVerifyAgainAfter;
  known_.ForgetFirstRange();
  BeginPass(start, known_.before(), /*urgent=*/true);
}

bool Scrubber::GoOnDamaged() {
  if (!replica_.is_compacted() || !log().damage().ServeDamaged()) return false;
  known_.Note();
  SuspectAll();
  suspect_again_ = replica_.now.mono + kVerifyAgainAfter;
  known_.KeepLogUntil(suspect_again_);
  return true;
}

// ---- a pass ----

void Scrubber::BeginPass(Offset from, Offset to, bool urgent) {
  pass_ = std::make_unique<Pass>(Pass{Repair(replica_, role_, known_), from, from, to, urgent});
}

void Scrubber::EndPass() {
  if (pass_->lost_places > 0) known_.Survey(std::max(pass_->first_lost, log().log_start()));
  if (!pass_->urgent) scrubbed_to_ = pass_->to;
  pass_ = nullptr;
}

void Scrubber::ContinuePass() {
  if (replica_.maintaining()) return;
  if (!pass_->repair.is_idle() && !ContinueRepair()) return;
  if (replica_.now.mono < pass_->rests_until) return replica_.WakeBy(pass_->rests_until);
  std::optional<storage::MaintenanceJob> job = log().damage().TakeScrub(
      pass_->from, pass_->to, kScrubStepBytes, pass_->digest, pass_->skips, pass_->damaged_to);
  if (!job.has_value()) return EndPass();  // deleted since, or the log has failed
  replica_.StartJob(JobKind::kScrub, *std::move(job));
}

absl::Status Scrubber::OnVerified(storage::MaintenanceJob job) {
  const storage::ScrubResult found = *job.scrubbed();
  const absl::Status status = log().FinishMaintenance(std::move(job));
  replica_.Out().scrubbed_bytes += static_cast<int64_t>(found.bytes);
  if (pass_ == nullptr) return status;            // closed meanwhile
  if (ReasonOf(status) == Reason::kCorruptLog) {  // its file is gone once it's closed
    known_.GiveUpIfOthersHaveIt(status);
    EndPass();
    return status;
  }
  if (!status.ok()) {  // a waiting reader or the next round tries again
    pass_ = nullptr;
    return status;
  }
  // A hole's batches are back, but the log's state still lacks their markers.
  if (const auto range = log().damage().UndecidedEndingIn(pass_->begin, found.next);
      range.has_value() && !found.damaged && pass_->lost_places == 0 && !replica_.has_holes()) {
    known_.GiveUpIfOthersHaveIt(replica_.DamageAt(range->to));
  }
  pass_->from = std::max(pass_->from, found.next);
  pass_->digest = found.digest;
  if (suspect_.has_value() && pass_->begin <= suspect_->from && pass_->lost_places == 0) {
    suspect_->from = std::max(suspect_->from, pass_->from);
  }
  if (found.damaged) {
    OnDamage(found);
  } else if (pass_->lost_places > 0 && (pass_->urgent || pass_->from >= pass_->to)) {
    EndPass();
  } else if (pass_->from >= pass_->to) {
    FinishPass();
  }
  return status;
}

// No replica has deleted records, but damage among them can hide all records that follow. A log
// that no other one can replace then skips it, and the repair measures the later batches.
void Scrubber::OnDamage(const storage::ScrubResult& found) {
  if (pass_->doubted < found.next) ++replica_.Out().damages_found;
  verified_for_move_ = false;
  pass_->damaged_to = found.following;
  if (replica_.is_replicated() && found.next >= log().log_start()) {
    pass_->log_start = log().log_start();
    pass_->repair.BeginAt({found, /*follows_loss=*/pass_->lost_places > 0, pass_->doubted});
  } else if (replica_.is_replicated() && known_.LeadsAlone()) {
    pass_->skips = true;
  } else {
    known_.GiveUpIfOthersHaveIt(replica_.DamageAt(found.next));
    known_.Survey(std::max(found.next, log().log_start()));
    EndPass();
  }
}

// Returns whether the pass verifies more now.
bool Scrubber::ContinueRepair() {
  using State = Repair::State;
  Repair& repair = pass_->repair;
  // The wanted batch was deleted meanwhile. The damage might hide later ones, so look again.
  if (std::max(repair.damage().wanted(), pass_->log_start) < log().log_start()) {
    repair.Cancel();
    return true;
  }
  const State state = repair.Advance();
  if (state < State::kRepaired) return false;
  if (state == State::kUnconfirmed) {
    pass_->doubted = std::max(repair.damage().wanted(), log().log_start());
    pass_->rests_until = replica_.now.mono + kReadErrorsPassWithin;
    pass_->urgent = true;
    return true;
  }
  if (state == State::kRepaired) {
    known_.OnRepaired(/*follows_loss=*/pass_->lost_places > 0);
    has_looked_ = false;
    // It was a hole, so the log's state lacks its transactions.
    const Offset repaired = std::max(repair.damage().next, log().log_start());
    if (log().damage().UndecidedAt(repaired).has_value())
      known_.GiveUpIfOthersHaveIt(replica_.DamageAt(repaired));
    return true;
  }
  const bool is_lost = state == State::kLost || state == State::kPostponed;
  if (is_lost && SkipLostPlace(/*is_certain=*/state == State::kLost)) return true;
  EndPass();
  return false;
}

// Another replica that has lost this batch, too, might have the next ones. Returns whether the pass
// goes on to them.
bool Scrubber::SkipLostPlace(bool is_certain) {
  const storage::ScrubResult& damage = pass_->repair.damage();
  const Inquiry& inquiry = pass_->repair.inquiry();
  const bool goes_on = is_certain && inquiry.HasRefusal(BatchAnswer::Verdict::kDamaged) &&
                       !replica_.is_compacted() && pass_->lost_places < kLostPlacesMax;
  const Offset at = damage.wanted();
  const Offset next = at > damage.next ? at : std::min(damage.following, inquiry.damaged_to());
  known_.NoteLost({.from = damage.next,
                   .to = goes_on ? next - 1 : std::max(at, pass_->begin),
                   .is_certain = is_certain,
                   .might_be_elsewhere = inquiry.HasRefusal(BatchAnswer::Verdict::kCompacted) ||
                                         (replica_.is_compacted() && !is_certain)});
  if (pass_->lost_places++ == 0) pass_->first_lost = damage.next;
  pass_->from = std::max(pass_->from, next);
  pass_->skips = true;
  return goes_on && pass_->from < pass_->to;
}

// The whole range is intact here. The followers compare their digests to check that it is the same
// everywhere (S11 in docs/invariants.md).
void Scrubber::FinishPass() {
  const Pass& done = *pass_;
  verified_for_move_ |= done.for_move;
  if (done.all_since.has_value()) verified_since_ = done.all_since;
  known_.OnVerified(done.begin, done.to);
  if (replica_.is_compacted() || log().log_start() > done.begin) return EndPass();
  if (done.expected.has_value() && *done.expected != done.digest) {
    replica_.might_be_last_copy = replica_.is_rival = true;  // the leader's can be the wrong ones
    ++replica_.Out().damages_found;
    log().damage().ReportCorruption(MakeError(
        Reason::kCorruptLog,
        absl::StrCat("The log in ", replica_.name(), " has different batches than its leader's ",
                     "between offsets ", done.begin.value(), " and ", done.to.value(),
                     ". The replica has to be copied again from another replica."),
        {{"directory", replica_.name()}}));
  } else if (Leader* leader = AsLeader(role_); leader != nullptr && !done.urgent) {
    leader->SendDigest(done.begin, done.to, done.digest);
  }
  EndPass();
}

// ---- events ----

// If a scrub finds nothing to repair, the damage is among deleted records.
void Scrubber::OnCompactionFailed(const absl::Status& damage) {
  if (!replica_.is_replicated()) return known_.GiveUpIfOthersHaveIt(damage);
  if (suspect_.has_value()) return;
  if (std::exchange(has_looked_, !has_looked_)) return known_.GiveUpIfOthersHaveIt(damage);
  SuspectAll();
  suspect_again_ = MonotonicTime();
}

void Scrubber::OnPartitionChanging(const metadata::PartitionState& next) {
  // A replica that has caught up might take over from this one.
  if (next.in_sync_replicas.size() > replica_.partition.in_sync_replicas.size())
    suspect_again_ = MonotonicTime();
  // A verification counts only for the wait that has asked for it.
  if (next.move == replica_.partition.move && metadata::MustVerifyForMove(replica_.self, next)) {
    return;
  }
  verified_for_move_ = false;
  for_move_again_ = MonotonicTime();
  if (pass_ != nullptr) pass_->for_move = false;
}

// It might have what a repair has postponed. No reader might come, while a follower waits for that.
void Scrubber::OnNewFollower() {
  const bool had_lost_places = known_.has_lost_places();
  known_.OnNewFollower();
  if (known_.has_lost_places()) return;
  suspect_again_ = MonotonicTime();
  if (!had_lost_places || suspect_.has_value()) return;
  const std::optional<storage::DamagedRange>& first = known_.first_range();
  suspect_ = {first.has_value() ? first->from : log().log_start(), known_.before()};
}

void Scrubber::OnNewEpoch() {
  known_.OnNewEpoch();
  suspect_again_ = MonotonicTime();
  digests_.clear();
  if (pass_ == nullptr) return;
  pass_->repair.Cancel();
  pass_->expected.reset();
}

// A new leader doesn't know yet that its successors are damaged, too. They look again and tell it.
// Otherwise each return to the preferred leader would pass the lead around.
void Scrubber::OnRoleBegun() {
  if (!replica_.is_compacted() || !known_.exists()) return;
  const bool has_led =
      replica_.should_end_at < log().end();  // each try to end it restarts the role
  if (replica_.leading() && !has_led) known_.KeepLogUntil(replica_.now.mono + kFollowersTellWithin);
  if (suspect_.has_value()) return;
  const std::optional<storage::DamagedRange>& first = known_.first_range();
  suspect_ = {first.has_value() ? first->from : log().log_start(), log().end()};
}

void Scrubber::OnTruncated() {
  pass_ = nullptr;  // its places are those of other files
  digests_.clear();
  verified_for_move_ = false;
  known_.OnTruncated();
}

}  // namespace catamaran::broker
