#include "broker/replica/core/batch_search.h"

#include <algorithm>
#include <utility>

#include "storage/segment/binding.h"

namespace catamaran::broker {

void BatchSearch::Ask(ReplicaState& replica, BatchRequest request) {
  if (request_ == 0) request_ = ++replica.last_session;
  request.session = request_;
  const bool asks_all = helper_ == kNoBroker || std::exchange(has_asked_helper_, true);
  for (BrokerId id : Awaited(replica)) {
    if (asks_all || id == helper_) replica.Reply(id, /*is_follower=*/replica.leading(), request);
  }
}

bool BatchSearch::Take(const ReplicaState& replica, BrokerId from, const BatchAnswer& answer) {
  if (request_ == 0 || answer.session != request_ ||
      storage::BindingOfRuns(replica.identity.partition, answer.runs) != answer.binding ||
      (answer.verdict == Verdict::kBatches) == answer.runs.empty()) {
    return false;
  }
  if (answer.verdict != Verdict::kBatches) {
    refusals_[from] = answer.verdict;
    return true;
  }
  helper_ = from;
  request_ = 0;
  return true;
}

void BatchSearch::OnBatchesFit() {
  refusals_.clear();
  has_asked_helper_ = false;
}

void BatchSearch::OnBatchesUseless(Verdict why) {
  refusals_[std::exchange(helper_, kNoBroker)] = why;
}

metadata::BrokerList BatchSearch::Awaited(const ReplicaState& replica) const {
  metadata::BrokerList awaited;
  for (BrokerId id : replica.partition.replicas) {
    const bool is_asked = replica.leading() ? id != replica.self : id == replica.partition.leader;
    if (is_asked && !refusals_.contains(id)) awaited.push_back(id);
  }
  return awaited;
}

bool BatchSearch::HasRefusal(Verdict verdict) const {
  return std::any_of(refusals_.begin(), refusals_.end(),
                     [verdict](const auto& each) { return each.second == verdict; });
}

// Batches that no other log has ever had weren't acknowledged, and would keep all from copying.
bool BatchSearch::IsAnotherLogBetter(const ReplicaState& replica, Offset damaged) const {
  if (!replica.leading()) return !HasRefusal(Verdict::kDamaged);
  const bool was_only_here = !replica.IsKnownCommitted(damaged) && !HasRefusal(Verdict::kDamaged);
  return OthersMayLead(replica.partition) && (was_only_here || HasRefusal(Verdict::kCompacted));
}

bool BatchSearch::EndsLog(const ReplicaState& replica, const storage::LogHole& hole,
                          bool has_waited) const {
  if (!hole.might_be_end || HasRefusal(Verdict::kDamaged) || HasRefusal(Verdict::kCompacted)) {
    return false;
  }
  if (replica.leading() && replica.IsKnownCommitted(hole.from)) return false;
  return Awaited(replica).empty() ||
         (has_waited && (replica.leads_uncleanly() || HasProofOfAbsence(replica)));
}

bool BatchSearch::MightBeLastCopy(const ReplicaState& replica, Offset damaged) const {
  if (HasRefusal(Verdict::kCompacted)) return false;
  return replica.leading() ? !HasProofOfAbsence(replica) : damaged < replica.Committed().end;
}

// A candidate without a sign of loss proves that what it lacks was never acknowledged.
bool BatchSearch::HasProofOfAbsence(const ReplicaState& replica) const {
  const metadata::PartitionState& state = replica.partition;
  return std::any_of(refusals_.begin(), refusals_.end(), [&state](const auto& each) {
    return each.second == Verdict::kMissing &&
           (metadata::Holds(state.in_sync_replicas, each.first) ||
            metadata::Holds(state.eligible_leader_replicas, each.first));
  });
}

std::variant<Offset, BatchAnswer::Verdict> FindRequested(const ReplicaState& replica,
                                                         const BatchRequest& request) {
  using Verdict = BatchAnswer::Verdict;
  const storage::PartitionLog& log = *replica.log;
  const LeaderEpoch unclean = replica.partition.unclean_epoch;
  if (request.from < log.log_start()) {
    const bool is_current = unclean == LeaderEpoch(0) || log.last_epoch() >= unclean;
    return is_current || replica.leading() ? Verdict::kDeleted : Verdict::kMissing;
  }
  const bool has_sign = log.is_cut() || replica.Committed().end > log.end();
  const Verdict lacks = has_sign ? Verdict::kCutOff : Verdict::kMissing;
  if (request.from >= log.end()) return lacks;
  for (const storage::LogHole& hole : log.holes()) {
    if (request.from < hole.from || request.from >= hole.to) continue;
    return hole.might_be_end ? Verdict::kCutOff : Verdict::kDamaged;
  }
  if (request.need == BatchRequest::Need::kSameBytes && log.is_compacted()) {
    return Verdict::kCompacted;
  }
  if (log.Has(request.mark)) return request.mark.end;
  const LeaderEpoch epoch = log.EpochAt(request.from);
  if (epoch == request.mark.epoch) {
    return std::min(request.mark.end, log.EndOfEpoch(epoch).start_offset);
  }
  const Offset committed = replica.high_watermark;
  if (request.need == BatchRequest::Need::kCommitted && request.from < committed &&
      replica.Committed() != LogMark()) {
    return std::min(request.mark.end, committed);
  }
  return lacks;
}

}  // namespace catamaran::broker
