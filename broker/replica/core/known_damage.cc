#include "broker/replica/core/known_damage.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "broker/replica/core/role.h"

namespace catamaran::broker {

// ---- what is known ----

void KnownDamage::Note() {
  before_ = log().end();
  is_of_this_round_ = true;
}

void KnownDamage::NoteLost(const LostPlace& place) {
  std::erase_if(lost_, [&place](const LostPlace& old) { return old.from == place.from; });
  if (std::ssize(lost_) > 2 * kLostPlacesMax) lost_.erase(lost_.begin());
  lost_.push_back(place);
  Note();
}

void KnownDamage::Survey(Offset at) {
  if (const auto range = log().damage().UndecidedAt(at - 1))
    at = std::max(range->from, log().log_start());
  // The bucket has the records below its end, so later damage counts first.
  const Offset uploaded = replica_.partition.tier ? replica_.partition.tier->end() : Offset(0);
  const auto rank = [uploaded](Offset offset) { return std::pair(offset < uploaded, offset); };
  const bool is_known = first_range_.has_value() && rank(at) >= rank(first_range_->from) &&
                        first_range_->to > log().log_start();
  if (is_known || !replica_.serving() || replica_.truncating() || !log().health().ok()) return;
  if (std::exchange(surveying_, true)) return;
  replica_.StartRead(log().damage().PlanDamageSurvey(at),
                     [this](const std::optional<storage::DamagedRange>& found) {
                       surveying_ = false;
                       if (found.has_value()) first_range_ = found;
                     });
}

bool KnownDamage::IsLost(Offset at, bool for_certain) const {
  return absl::c_any_of(lost_, [&](const LostPlace& place) {
    return at >= place.from && at <= place.to && (place.is_certain || !for_certain);
  });
}

std::optional<Unreadable> KnownDamage::unreadable() const {
  if (!replica_.leading()) return std::nullopt;
  const bool alone = !OthersMayLead(replica_.partition);
  if (replica_.phase == ReplicaPhase::kFailed && alone) return Unreadable{{}, replica_.refusal};
  if (!replica_.serving()) return std::nullopt;
  if (!log().health().ok()) {
    if (alone) return Unreadable{{}, log().health()};
    return std::nullopt;  // the next leader might have the records
  }
  if (!first_range_.has_value() || first_range_->to <= log().log_start()) return std::nullopt;
  return Unreadable{first_range_, absl::OkStatus()};
}

// ---- what outdates it ----

void KnownDamage::OnVerified(Offset from, Offset to) {
  if (from <= log().log_start() && to >= before_) before_ = Offset(0);
}

void KnownDamage::OnRoundEnded(Offset reached) {
  if (!std::exchange(is_of_this_round_, false)) OnVerified(Offset(0), reached);
}

void KnownDamage::OnRepaired(bool follows_loss) {
  first_range_.reset();
  if (!follows_loss) lost_.clear();
}

// The disk has recovered.
void KnownDamage::OnReadFromDisk(Offset from, Offset to) {
  if (first_range_.has_value() && from <= first_range_->from && to >= first_range_->to)
    first_range_.reset();
}

void KnownDamage::OnTruncated() {
  if (first_range_.has_value() && first_range_->to > log().end()) first_range_.reset();
  before_ = std::min(before_, log().end());
}

void KnownDamage::OnNewEpoch() {
  for (LostPlace& place : lost_) place.is_certain = false;
  keeps_log_until_ = MonotonicTime();
}

// A place counts as lost only after this follower was asked for it, too.
void KnownDamage::OnNewFollower() {
  std::erase_if(lost_, [](const LostPlace& place) { return !place.is_certain; });
}

// ---- other replicas ----

bool KnownDamage::IsSomebodyAway() const {
  return replica_.leading() &&
         absl::c_any_of(InSyncOf(role_).followers(),
                        [](const FollowerState& other) { return other.session == 0; });
}

// A follower whose batches don't fit into this log can still catch up, and take over.
bool KnownDamage::MightBeServedLater(Offset at) const {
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

bool KnownDamage::IsLastResort() const {
  const Leader* leader = AsLeader(role_);
  return leader != nullptr && replica_.is_compacted() && leader->AreSuccessorsDamaged();
}

bool KnownDamage::LeadsAlone() const {
  return replica_.leading() && (replica_.partition.in_sync_replicas.size() == 1 || IsLastResort());
}

bool KnownDamage::MustKeepLog(Offset damaged) const {
  if (replica_.leading() && !OthersMayLead(replica_.partition)) return true;
  return (IsLastResort() && damaged < replica_.high_watermark) ||
         replica_.now.mono < keeps_log_until_;
}

void KnownDamage::GiveUpIfOthersHaveIt(const absl::Status& damage) {
  const bool keeps = LeadsAlone() || replica_.now.mono < keeps_log_until_;
  replica_.is_replicated() && !keeps ? log().damage().ReportCorruption(damage) : Note();
}

}  // namespace catamaran::broker
