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
constexpr int kRepairsInVainMax = 3;

}  // namespace

void Scrubber::AddReadTask(absl::AnyInvocable<void()> read,
                           absl::AnyInvocable<void(const Times&)> then) {
  ++replica_.reads_in_flight;
  replica_.Out().read_tasks.push_back({std::move(read), std::move(then)});
}

// ---- verifying ----

bool Scrubber::Step() {
  if (!replica_.serving() || !replica_.knows_partition() || !log().health().ok()) return false;
  if (!round_end_.has_value()) round_end_ = replica_.high_watermark;
  if (scrub_ == nullptr && !BeginComparing()) {
    auto finished = log().NextFinished(scrubbed_to_, replica_.high_watermark);
    const Offset rest = std::max(scrubbed_to_, log().log_start());
    if (!finished.has_value() && rest < replica_.high_watermark && !std::exchange(met_end_, true)) {
      finished.emplace(rest, replica_.high_watermark);
    }
    if (!finished.has_value() || rest >= *round_end_) {
      met_end_ = false;
      round_end_.reset();
      // A full round passed the known damage and left nothing damaged.
      const bool is_clean = !std::exchange(met_damage_, false) && scrubbed_to_ >= damaged_before_;
      if (is_clean) damaged_before_ = Offset(0);
      scrubbed_to_ = Offset(0);
      return false;
    }
    if (const auto next = digests_.upper_bound(rest);
        next != digests_.end() && next->second.from > rest) {
      met_end_ &= finished->second <= next->second.from;
      finished->second = std::min(finished->second, next->second.from);
    }
    BeginScrub(rest, finished->second, /*urgent=*/false);
  }
  ScrubOn();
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
  BeginScrub(next->second.from, next->second.to, /*urgent=*/false);
  scrub_->expected = next->second.digest;
  // The leader's last range grows with each of its rounds.
  met_end_ = !log().NextFinished(from, replica_.high_watermark).has_value() &&
             scrubbed_to_ > next->second.from;
  digests_.erase(next);
  return true;
}

void Scrubber::BeginScrub(Offset from, Offset to, bool urgent) {
  scrub_ = std::make_unique<Scrubbing>();
  scrub_->begin = scrub_->from = from;
  scrub_->to = to;
  scrub_->urgent = urgent;
}

void Scrubber::MaybeVerifyForMove() {
  if (verified_for_move_) return;
  if (!metadata::MustVerifyForMove(replica_.self, replica_.partition)) return;
  if (std::holds_alternative<Idle>(role_) || replica_.has_holes() || !log().health().ok()) return;
  if (replica_.maintaining() || is_busy()) return;
  if (replica_.now.mono < verify_again_) return replica_.WakeBy(verify_again_);
  verified_for_move_ = log().log_start() == log().end();
  if (verified_for_move_) return;
  verify_again_ = replica_.now.mono + kVerifyAgainAfter;
  VerifyAll();
  scrub_->for_move = true;
}

void Scrubber::VerifyAll() {
  BeginScrub(log().log_start(), log().end(), /*urgent=*/true);
  scrub_->all_since = replica_.now.mono;
}

bool Scrubber::VerifyAllSince(MonotonicTime since) {
  if (verified_since_ >= since || log().log_start() == log().end()) return true;
  if (!is_busy() && replica_.job != JobKind::kScrub) VerifyAll();
  return false;
}

bool Scrubber::TakeSuspect() {
  const std::optional<storage::DamagedRange> range = log().TakeSuspect();
  if (!range.has_value()) return false;
  const storage::DamagedRange before = suspect_.value_or(*range);
  suspect_ = {std::min(before.from, range->from), std::max(before.to, range->to)};
  suspect_again_ = MonotonicTime();
  return true;
}

void Scrubber::SuspectAll() { suspect_ = {log().log_start(), log().end()}; }

void Scrubber::MaybeVerifySuspect() {
  suspect_ = {std::max(suspect_->from, log().log_start()), std::min(suspect_->to, log().end())};
  if (suspect_->from >= suspect_->to) return suspect_.reset();
  if (std::holds_alternative<Idle>(role_) || replica_.has_holes() || !log().health().ok()) return;
  if (is_busy() || replica_.job == JobKind::kScrub) return;
  if (replica_.now.mono < suspect_again_) return replica_.WakeBy(suspect_again_);
  suspect_again_ = replica_.now.mono + kVerifyAgainAfter;
  BeginScrub(suspect_->from, suspect_->to, /*urgent=*/true);
}

void Scrubber::OnPartitionChanging(const metadata::PartitionState& next) {
  if (next.move == replica_.partition.move && metadata::MustVerifyForMove(replica_.self, next)) {
    return;
  }
  verified_for_move_ = false;
  verify_again_ = MonotonicTime();
  if (scrub_ != nullptr) scrub_->for_move = false;
}

void Scrubber::VerifyIfDamageIsGone() {
  const Offset start = log().log_start();
  if (scrub_ != nullptr || !knows_damage()) return;
  if (unreadable_.has_value() ? unreadable_->to > start : replica_.now.mono < damaged_again_)
    return;
  damaged_again_ = replica_.now.mono + kVerifyAgainAfter;
  unreadable_.reset();
  BeginScrub(start, damaged_before_, /*urgent=*/true);
}

void Scrubber::EndScrub() {
  if (!scrub_->urgent) scrubbed_to_ = scrub_->to;
  scrub_ = nullptr;
}

void Scrubber::ScrubOn() {
  if (replica_.maintaining()) return;
  // The wanted batch was deleted meanwhile. The damage might hide later ones, so look again.
  const Offset start = log().log_start();
  if (scrub_->damage && std::max(scrub_->damage->wanted(), scrub_->log_start) < start) {
    scrub_->damage.reset();
    scrub_->batches.clear();
    scrub_->search = {};
  }
  std::optional<storage::MaintenanceJob> job;
  if (!scrub_->damage.has_value()) {
    job = log().TakeScrub(scrub_->from, scrub_->to, kScrubStepBytes, scrub_->digest, scrub_->skips);
  } else if (scrub_->batches.empty()) {
    return AskForBatches();
  } else {
    job =
        log().RepairFrom(*scrub_->damage, std::exchange(scrub_->batches, {}), DiffersFromOthers());
  }
  if (!job.has_value()) return EndScrub();  // deleted since, or the log has failed
  replica_.StartJob(JobKind::kScrub, *std::move(job));
}

absl::Status Scrubber::FinishJob(storage::MaintenanceJob job) {
  std::optional<storage::ScrubResult> found;
  if (job.scrubbed() != nullptr) found = *job.scrubbed();
  const absl::Status status = log().FinishMaintenance(std::move(job));
  if (found.has_value()) replica_.Out().scrubbed_bytes += static_cast<int64_t>(found->bytes);
  if (scrub_ == nullptr) return status;  // closed meanwhile
  if (!found.has_value()) {
    // Damage before the place can keep reads from finding what a repair has written there.
    const Offset place = scrub_->damage->next;
    if (status.ok()) {
      const bool is_again = std::exchange(scrub_->repaired, place) == place;
      scrub_->repairs_in_vain = is_again ? scrub_->repairs_in_vain + 1 : 0;
    }
    if (!status.ok() || scrub_->repairs_in_vain >= kRepairsInVainMax) {
      OnRepairFailed(status.ok() ? DamageAt(place) : status);
      return status;
    }
    scrub_->search.OnBatchesFit();
    scrub_->asks_twice = false;
    ++replica_.Out().damages_repaired;
    unreadable_.reset();
    has_looked_ = false;
    if (scrub_->lost_places == 0) lost_.clear();
    scrub_->ask_again = MonotonicTime();
    const Offset repaired = std::max(place, log().log_start());
    scrub_->damage = std::nullopt;
    // It was a hole, so the log's state lacks its transactions.
    if (log().UndecidedAt(repaired).has_value()) GiveUpIfOthersHaveIt(DamageAt(repaired));
    return status;
  }
  if (ReasonOf(status) == Reason::kCorruptLog) {  // its file is gone once it's closed
    GiveUpIfOthersHaveIt(status);
    EndScrub();
    return status;
  }
  if (!status.ok()) {  // a read error: a waiting reader or the next round tries again
    scrub_ = nullptr;
    return status;
  }
  // A hole's batches are back, but the log's state still lacks their markers.
  if (const auto range = log().UndecidedAt(scrub_->begin - 1);
      range.has_value() && found->next > range->to && !found->damaged && scrub_->lost_places == 0 &&
      !replica_.has_holes()) {
    GiveUpIfOthersHaveIt(DamageAt(range->to));
  }
  if (found->next > scrub_->from) scrub_->attempts = 0;
  scrub_->from = std::max(scrub_->from, found->next);
  scrub_->digest = found->digest;
  if (doubted_ >= scrub_->begin && doubted_ < found->next) doubted_.reset();
  if (suspect_.has_value() && scrub_->begin <= suspect_->from && scrub_->lost_places == 0) {
    suspect_->from = std::max(suspect_->from, scrub_->from);
  }
  if (found->damaged) {
    if (scrub_->attempts == 0) ++replica_.Out().damages_found;
    verified_for_move_ = false;
    // No replica has deleted records, but damage among them can hide all records that follow.
    const bool is_deleted = found->next < log().log_start();
    if (CanRepair(found->next) && !is_deleted) {
      scrub_->damage = *found;
      scrub_->log_start = log().log_start();
    } else if (CanRepair(found->next) && LeadsAlone()) {
      scrub_->skips = true;
    } else {
      GiveUpIfOthersHaveIt(DamageAt(found->next));
      Survey(std::max(found->next, log().log_start()));
      EndScrub();
    }
  } else if (scrub_->lost_places > 0 && (scrub_->urgent || scrub_->from >= scrub_->to)) {
    EndWithLoss();
  } else if (scrub_->from >= scrub_->to) {
    FinishScrub();
  }
  return status;
}

void Scrubber::OnRepairFailed(const absl::Status& status) {
  const bool does_not_fit = ReasonOf(status) == Reason::kCorruptLog;
  if (does_not_fit && log().health().ok()) {
    return scrub_->search.OnBatchesUseless(BatchAnswer::Verdict::kCompacted);
  }
  if (does_not_fit) log().ReportCorruption(status);
  EndScrub();
}

absl::Status Scrubber::DamageAt(Offset offset) const {
  return MakeError(
      Reason::kCorruptLog,
      absl::StrCat("The log in ", replica_.name(), " is damaged at offset ", offset.value(),
                   ". The replica has to be copied again from another replica."),
      {{"directory", replica_.name()}});
}

// The whole range is intact here. The followers compare their digests to check that it is the same
// everywhere (S11 in docs/invariants.md).
void Scrubber::FinishScrub() {
  const Scrubbing done = *scrub_;
  EndScrub();
  verified_for_move_ |= done.for_move;
  if (done.all_since.has_value()) verified_since_ = done.all_since;
  if (done.begin <= log().log_start() && done.to >= damaged_before_) damaged_before_ = Offset(0);
  if (DiffersFromOthers() || log().log_start() > done.begin) return;
  if (done.expected.has_value() && *done.expected != done.digest) {
    replica_.might_be_last_copy = replica_.is_rival = true;  // the leader's can be the wrong ones
    ++replica_.Out().damages_found;
    log().ReportCorruption(MakeError(
        Reason::kCorruptLog,
        absl::StrCat("The log in ", replica_.name(), " has different batches than its leader's ",
                     "between offsets ", done.begin.value(), " and ", done.to.value(),
                     ". The replica has to be copied again from another replica."),
        {{"directory", replica_.name()}}));
    return;
  }
  Leader* leader = AsLeader(role_);
  if (leader != nullptr && !done.urgent) leader->SendDigest(done.begin, done.to, done.digest);
}

void Scrubber::Compare(const LogDigest& digest) {
  if (DiffersFromOthers() || digest.from < log().log_start() || digest.from >= digest.to ||
      digest.to > log().end()) {
    return;
  }
  auto next = digests_.upper_bound(digest.from);
  while (next != digests_.end() && next->second.from < digest.to) next = digests_.erase(next);
  digests_[digest.to] = digest;
}

// ---- repairing ----

// Each replica compacts its own log. Compacted logs still differ after the policy changes.
bool Scrubber::DiffersFromOthers() const {
  return replica_.config.log.compact || log().is_compacted();
}

bool Scrubber::IsLastResort() const {
  const Leader* leader = AsLeader(role_);
  return leader != nullptr && DiffersFromOthers() && leader->AreSuccessorsDamaged();
}

bool Scrubber::LeadsAlone() const {
  return replica_.leading() && (replica_.partition.in_sync_replicas.size() == 1 || IsLastResort());
}

// Records past the high watermark might exist on no other replica. A leader then prefers to make
// way for an in-sync replica.
bool Scrubber::CanRepair(Offset damaged) const {
  if (!replica_.is_replicated()) return false;
  const bool is_committed = damaged < replica_.high_watermark;
  return is_committed || (replica_.leading() ? LeadsAlone() : !DiffersFromOthers());
}

absl::Status Scrubber::RepairAfterRead(Offset at, const absl::Status& status, bool anywhere) {
  // Its records are intact, and wait for the damage that hides their outcome.
  if (const auto range = log().UndecidedAt(at); range.has_value() &&
                                                ReasonOf(status) == Reason::kCorruptLog &&
                                                !anywhere && replica_.serving()) {
    Survey(at);
    at = range->to;
  }
  // An unreadable sector often becomes readable when it is rewritten.
  const bool unreadable =
      ReasonOf(status) == Reason::kStorageFailed && CanRepair(at) && replica_.serving();
  if (ReasonOf(status) != Reason::kCorruptLog && !unreadable) {
    if (ReasonOf(status) == Reason::kStorageFailed) Survey(at);
    return status;
  }
  if (!replica_.serving()) {  // the log was given up meanwhile and is copied again
    return replica_.is_replicated() ? replica_.RetryLater("has to be read from another replica")
                                    : status;
  }
  // This log can't be rewritten, and no other replica could answer.
  if (replica_.leading() && !log().health().ok() && !OthersMayLead(replica_.partition) &&
      !IsSomebodyAway()) {
    return status;
  }
  if (!CanRepair(at)) {
    if (!replica_.is_replicated() && at >= log().recovery_point()) log().MoveRecoveryPoint();
    GiveUpIfOthersHaveIt(status);
    Survey(at);
    // The reader retries if another replica might serve it soon. Otherwise it gets the error.
    const bool passing =
        replica_.is_replicated() && (!log().health().ok() || !InSyncOf(role_).AreAllStuck());
    return passing ? replica_.RetryLater("has to be read from another replica") : status;
  }
  // Repair has failed here: report the error, unless an absent replica might have the records.
  const bool is_lost = IsLost(at) && replica_.leading();
  if (is_lost) Survey(at);
  if (is_lost && HoldersOf(at).empty()) {
    if (!MightBeServedLater(at)) return status;
    return replica_.RetryLater(IsSomebodyAway()
                                   ? "has to be read from a replica whose broker is down"
                                   : "has to be read from another replica");
  }
  const bool mends = scrub_ != nullptr && (scrub_->urgent || replica_.job == JobKind::kScrub);
  if (!mends) {
    const auto finished = log().NextFinished(at, replica_.high_watermark);
    const bool within = finished.has_value() && !anywhere;
    BeginScrub(at, within ? finished->second : std::max(replica_.high_watermark, at + 1),
               /*urgent=*/true);
  }
  // All followers were asked in vain. They are asked again, in case their disks recover.
  if (is_lost && !MightBeServedLater(at)) return status;
  return replica_.RetryLater("is being repaired from another replica");
}

bool Scrubber::IsLost(Offset at, bool for_certain) const {
  return std::any_of(lost_.begin(), lost_.end(), [&](const LostPlace& place) {
    return at >= place.from && at <= place.to && (place.is_certain || !for_certain);
  });
}

std::vector<BrokerId> Scrubber::HoldersOf(Offset offset) const {
  std::vector<BrokerId> holders;
  for (const FollowerState& follower : InSyncOf(role_).followers()) {
    if (follower.session != 0 && follower.written_end > offset) holders.push_back(follower.broker);
  }
  return holders;
}

// Whether a replica that isn't following now might have the damaged records. A reader that got a
// final error would skip records that are available again when that broker returns.
bool Scrubber::IsSomebodyAway() const {
  const std::vector<FollowerState>& others = InSyncOf(role_).followers();
  return replica_.leading() &&
         std::any_of(others.begin(), others.end(),
                     [](const FollowerState& other) { return other.session == 0; });
}

// A follower whose compacted batches don't fit into this log can still catch up, and take over.
bool Scrubber::MightBeServedLater(Offset at) const {
  if (IsSomebodyAway() && !IsLost(at, /*for_certain=*/true)) return true;
  const bool might_be_elsewhere = absl::c_any_of(lost_, [at](const LostPlace& place) {
    return at >= place.from && at <= place.to && place.might_be_elsewhere;
  });
  const Leader* leader = AsLeader(role_);
  const auto can_take_over = [leader](const FollowerState& other) {
    return !other.stuck_at.has_value() && !leader->IsDamaged(other.broker);
  };
  return might_be_elsewhere && leader != nullptr &&
         absl::c_any_of(leader->in_sync().followers(), can_take_over);
}

// Damage counts as lost only after this follower was asked for it, too.
void Scrubber::OnNewFollower() {
  std::erase_if(lost_, [](const LostPlace& place) { return !place.is_certain; });
  if (lost_.empty()) suspect_again_ = MonotonicTime();
}

void Scrubber::OnNewEpoch() {
  replica_.ends_at.reset();
  for (LostPlace& place : lost_) place.is_certain = false;
  suspect_again_ = keeps_log_until_ = MonotonicTime();
  digests_.clear();
  if (scrub_ == nullptr) return;
  scrub_->search = {};
  scrub_->expected.reset();
}

// A new leader doesn't know yet that its successors are damaged, too. They look again and tell it.
// Otherwise each return to the preferred leader would pass the lead around.
void Scrubber::OnRoleBegun() {
  if (!DiffersFromOthers() || !knows_damage()) return;
  if (replica_.leading()) keeps_log_until_ = replica_.now.mono + kFollowersTellWithin;
  if (suspect_.has_value()) return;
  suspect_ = {unreadable_.has_value() ? unreadable_->from : log().log_start(), log().end()};
}

// If a scrub finds nothing to repair, the damage is among deleted records.
void Scrubber::OnCompactionFailed(const absl::Status& damage) {
  if (!replica_.is_replicated()) return GiveUpIfOthersHaveIt(damage);
  if (suspect_.has_value()) return;
  if (std::exchange(has_looked_, !has_looked_)) return GiveUpIfOthersHaveIt(damage);
  SuspectAll();
  suspect_again_ = MonotonicTime();
}

// ---- damage that stays ----

// Marks the log as corrupt: a leader resigns, and the log is copied again. The only in-sync replica
// instead continues to serve what it has.
void Scrubber::GiveUpIfOthersHaveIt(const absl::Status& damage) {
  const bool keeps = LeadsAlone() || replica_.now.mono < keeps_log_until_;
  if (replica_.is_replicated() && !keeps) return log().ReportCorruption(damage);
  NoteDamage();
}

// It looks again later, when the leader might be whole.
bool Scrubber::GoOnDamaged() {
  if (!DiffersFromOthers() || !log().ServeDamaged()) return false;
  NoteDamage();
  SuspectAll();
  suspect_again_ = keeps_log_until_ = replica_.now.mono + kVerifyAgainAfter;
  return true;
}

// Records that the log has damage, at an unknown offset, that no replica could repair.
void Scrubber::NoteDamage() {
  damaged_before_ = log().end();
  met_damage_ = true;
  verified_for_move_ = false;
}

// Finds out which offsets a reader can't get here, for the operator.
void Scrubber::Survey(Offset at) {
  if (const auto range = log().UndecidedAt(at - 1)) at = std::max(range->from, log().log_start());
  // The bucket has the records below its end, so later damage counts first.
  const Offset uploaded = replica_.partition.tier ? replica_.partition.tier->end() : Offset(0);
  const auto rank = [uploaded](Offset offset) { return std::pair(offset < uploaded, offset); };
  const bool is_known = unreadable_.has_value() && rank(at) >= rank(unreadable_->from) &&
                        unreadable_->to > log().log_start();
  if (is_known || !replica_.serving() || replica_.truncating() || !log().health().ok()) return;
  if (std::exchange(surveying_, true)) return;
  auto found = std::make_shared<std::optional<storage::DamagedRange>>();
  AddReadTask([found, survey = log().PlanDamageSurvey(at)]() mutable { *found = survey(); },
              [this, found](const Times&) {
                surveying_ = false;
                if (found->has_value()) unreadable_ = *found;
              });
}

void Scrubber::OnReadFromDisk(Offset from, Offset to) {
  if (unreadable_.has_value() && from <= unreadable_->from && to >= unreadable_->to) {
    unreadable_.reset();  // the disk has recovered
  }
}

void Scrubber::OnTruncated() {
  const Offset end = log().end();
  scrub_ = nullptr;  // its places are those of other files
  digests_.clear();
  verified_for_move_ = false;
  if (unreadable_.has_value() && unreadable_->to > end) unreadable_.reset();
  damaged_before_ = std::min(damaged_before_, end);
}

std::optional<Unreadable> Scrubber::unreadable() const {
  if (!replica_.leading()) return std::nullopt;
  const bool alone = !OthersMayLead(replica_.partition);
  if (replica_.phase == ReplicaPhase::kFailed && alone) return Unreadable{{}, replica_.refusal};
  if (!replica_.serving()) return std::nullopt;
  if (!log().health().ok()) {
    if (alone) return Unreadable{{}, log().health()};
    return std::nullopt;  // the next leader might have the records
  }
  if (!unreadable_.has_value() || unreadable_->to <= log().log_start()) return std::nullopt;
  return Unreadable{unreadable_, absl::OkStatus()};
}

}  // namespace catamaran::broker
