#include "broker/replica/core/inquiry.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "broker/replica/core/giver.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::broker {

void Inquiry::Begin() {
  request_.session = 0;
  refusals_.clear();
  has_reopened_ = false;
  asks_only_helper_ = helper_ != kNoBroker;
}

bool Inquiry::IsAsked(BrokerId id) const {
  return replica_.leading() ? id != replica_.self : id == replica_.partition.leader;
}

bool Inquiry::IsAwaited(BrokerId id) const {
  const auto refusal = refusals_.find(id);
  return IsAsked(id) && (refusal == refusals_.end() || refusal->second.is_reopened);
}

void Inquiry::Ask(BatchRequest request) {
  request.session = request_.session != 0 ? request_.session : ++replica_.last_session;
  request_ = request;
  const bool asks_all = !std::exchange(asks_only_helper_, false) || !IsAsked(helper_);
  for (BrokerId id : replica_.partition.replicas) {
    const auto known = refusals_.find(id);
    const Refusal refusal = known == refusals_.end() ? Refusal() : known->second;
    const bool might_have_it = IsAwaited(id) || refusal.verdict == Verdict::kDamaged;
    if (!might_have_it || (!asks_all && id != helper_)) continue;
    BatchRequest own = request;
    if (refusal.offers != kNoLeaderEpoch) {
      own.mark.epoch = refusal.is_declined ? kNoLeaderEpoch : refusal.offers;
      own.need = BatchRequest::Need::kUnproven;
    }
    replica_.Reply(id, /*is_follower=*/replica_.leading(), own);
  }
}

std::optional<storage::BoundBatches> Inquiry::Take(BrokerId from, BatchAnswer answer) {
  if (request_.session == 0 || answer.session != request_.session) return std::nullopt;
  std::optional<storage::BoundBatches> batches = storage::BoundBatches::Check(
      replica_.identity.partition, std::move(answer.runs), answer.binding);
  if (!batches.has_value() || (answer.verdict == Verdict::kBatches) == batches->empty()) {
    return std::nullopt;
  }
  Refusal refusal{.end = answer.end, .is_clean = answer.is_sound};
  if (!batches->empty()) {
    helper_ = from;
    if_misfit_ = refusal;
    request_.session = 0;
    return batches;
  }
  refusal.verdict = answer.verdict;
  refusal.damaged_to = answer.damaged_to;
  const bool lacks = answer.verdict == Verdict::kMissing || answer.verdict == Verdict::kCutOff;
  if (lacks && request_.need == BatchRequest::Need::kCommitted) refusal.offers = answer.mark.epoch;
  Refuse(from, refusal);
  return batches;
}

// An offer that has led to nothing stays unproven, whatever its replica says now. That replica is
// told so in one more request, which it answers when it has set its batch aside.
void Inquiry::Refuse(BrokerId from, const Refusal& refusal) {
  Refusal& known = refusals_[from];
  if (known.offers == kNoLeaderEpoch) {
    known = refusal;
  } else if (known.is_reopened && !std::exchange(known.is_declined, true)) {
    request_.session = 0;
  } else {
    known.is_reopened = false;
  }
}

void Inquiry::OnMisfit() { Refuse(std::exchange(helper_, kNoBroker), if_misfit_); }

bool Inquiry::needs_proof() const {
  const auto refusal = refusals_.find(helper_);
  return refusal != refusals_.end() && refusal->second.offers != kNoLeaderEpoch;
}

bool Inquiry::Reopen() {
  const bool is_first = !std::exchange(has_reopened_, true);
  bool reopens = false;
  for (auto& [id, refusal] : refusals_) {
    const bool is_due = refusal.offers != kNoLeaderEpoch
                            ? !refusal.is_declined
                            : is_first && refusal.verdict == Verdict::kDamaged;
    if (is_due && !refusal.is_reopened) reopens = refusal.is_reopened = true;
  }
  if (reopens) request_.session = 0;
  return reopens;
}

bool Inquiry::is_reopened() const {
  return absl::c_any_of(refusals_, [](const auto& each) { return each.second.is_reopened; });
}

metadata::BrokerList Inquiry::Awaited() const {
  metadata::BrokerList awaited;
  for (BrokerId id : replica_.partition.replicas) {
    if (IsAwaited(id)) awaited.push_back(id);
  }
  return awaited;
}

bool Inquiry::IsArriving(MonotonicTime since) const {
  const Arrivals* arrivals = replica_.config.arrivals.get();
  return arrivals != nullptr && absl::c_any_of(*arrivals, [&](const auto& each) {
           const auto [sender, is_follower] = each.first;
           return each.second >= since && is_follower == replica_.leading() &&
                  metadata::Holds(Awaited(), sender);
         });
}

bool Inquiry::HasRefusal(Verdict verdict) const {
  return absl::c_any_of(refusals_,
                        [&](const auto& each) { return each.second.verdict == verdict; });
}

Offset Inquiry::damaged_to() const {
  Offset first(INT64_MAX);
  for (const auto& [id, refusal] : refusals_) {
    if (refusal.damaged_to > request_.from) first = std::min(first, refusal.damaged_to);
  }
  return first;
}

std::vector<Witness> Inquiry::Witnesses() const {
  using Copy = Witness::Copy;
  const metadata::PartitionState& state = replica_.partition;
  std::vector<Witness> witnesses;
  for (BrokerId id : state.replicas) {
    if (!IsAsked(id)) continue;
    Witness& witness = witnesses.emplace_back();
    witness.is_candidate = metadata::Holds(state.in_sync_replicas, id) ||
                           metadata::Holds(state.eligible_leader_replicas, id);
    witness.is_excused = !metadata::Counts(id, state);
    if (!refusals_.contains(id)) continue;
    const Refusal& refusal = refusals_.at(id);
    witness.is_clean = refusal.is_clean && refusal.end.end >= replica_.KnownCommittedEnd();
    witness.shares = EndOfShared(*replica_.log, refusal.end);
    if (refusal.verdict == Verdict::kMissing || refusal.verdict == Verdict::kCutOff) {
      const Copy offer = refusal.is_reopened ? Copy::kOffered : Copy::kUnproven;
      witness.copy = refusal.offers == kNoLeaderEpoch ? Copy::kNone : offer;
    } else {
      witness.copy = refusal.verdict == Verdict::kDamaged ? Copy::kDamaged : Copy::kOtherForm;
    }
  }
  return witnesses;
}

}  // namespace catamaran::broker
