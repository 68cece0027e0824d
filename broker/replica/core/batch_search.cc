#include "broker/replica/core/batch_search.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "metadata/image/partition_rules.h"
#include "storage/segment/binding.h"

namespace catamaran::broker {
namespace {

// Up to where this log has the batches of one with this mark. Logs that share an epoch share all
// batches before it.
Offset EndOfShared(const storage::PartitionLog& log, const LogMark& mark) {
  if (log.Has(mark)) return mark.end;
  const storage::EpochStart own = log.EndOfEpoch(mark.epoch);
  return own.epoch == mark.epoch ? std::min(mark.end, own.start_offset) : Offset(0);
}

// Up to where this log must have the same batches as the sender's.
Offset EndOfSame(const ReplicaState& replica, const BatchRequest& request) {
  const Offset shared = EndOfShared(*replica.log, request.mark);
  if (request.need < BatchRequest::Need::kCommitted) return shared;
  const LogMark committed = replica.Committed();
  if (committed == LogMark()) return shared;
  const Offset end = std::max(replica.high_watermark, EndOfShared(*replica.log, committed));
  return std::max(shared, std::min(request.mark.end, end));
}

// Unless a history names them, the batches before a hole between two epochs might be an older
// copy's, and replaced since. What the log has behind that hole says nothing about them.
bool MightBeReplaced(const ReplicaState& replica, const BatchRequest& request) {
  const storage::PartitionLog& log = *replica.log;
  return absl::c_any_of(log.holes(), [&](const storage::LogHole& hole) {
    const LeaderEpoch before = log.EpochAt(hole.from - 1);
    return !hole.is_named && request.from < hole.from && before != hole.next.epoch &&
           (request.mark.epoch > before || EndOfShared(log, request.mark) <= request.from);
  });
}

// A leader knows what its own epoch has committed, but not what the earlier ones have.
Offset EndOfEarlierEpochs(const ReplicaState& replica) {
  return replica.log->EndOfEpoch(LeaderEpoch(replica.epoch().value() - 1)).start_offset;
}

bool IsCandidate(BrokerId id, const metadata::PartitionState& state) {
  return metadata::Holds(state.in_sync_replicas, id) ||
         metadata::Holds(state.eligible_leader_replicas, id);
}

const storage::LogHole* HoleAt(const storage::PartitionLog& log, Offset offset) {
  for (const storage::LogHole& hole : log.holes()) {
    if (offset >= hole.from && offset < hole.to) return &hole;
  }
  return nullptr;
}

// Not if its batches had an earlier epoch than the wanted one. A request for a committed batch
// doesn't name that epoch.
bool MightHaveHad(const storage::PartitionLog& log, const storage::LogHole& hole,
                  const BatchRequest& request) {
  const LeaderEpoch latest = hole.is_named ? log.EpochAt(request.from) : hole.next.epoch;
  return request.need >= BatchRequest::Need::kCommitted || latest >= request.mark.epoch;
}

}  // namespace

void BatchSearch::Ask(ReplicaState& replica, BatchRequest request) {
  if (request_ == 0) request_ = ++replica.last_session;
  request.session = request_;
  from_ = request.from;
  if (closer_.end > request.from) request.mark = closer_;
  const bool asks_all = helper_ == kNoBroker || std::exchange(has_asked_helper_, true);
  metadata::BrokerList asked = Awaited(replica);
  // It can vouch for its batches once it has filled its own holes.
  if (refusals_.contains(offered_by_) && closer_ == LogMark()) asked.push_back(offered_by_);
  for (BrokerId id : asked) {
    if (asks_all || id == helper_) replica.Reply(id, /*is_follower=*/replica.leading(), request);
  }
}

bool BatchSearch::Take(const ReplicaState& replica, BrokerId from, const BatchAnswer& answer) {
  if (request_ == 0 || answer.session != request_ ||
      storage::BindingOfRuns(replica.identity.partition, answer.runs) != answer.binding ||
      (answer.verdict == Verdict::kBatches) == answer.runs.empty()) {
    return false;
  }
  others_[from] = {answer.end, answer.is_sound};
  if (answer.verdict != Verdict::kBatches) {
    refusals_[from] = answer.verdict;
    if (answer.damaged_to > from_) lost_to_ = std::min(lost_to_, answer.damaged_to);
    if (answer.mark != LogMark()) epochs_there_.insert(answer.mark.epoch);
    if (answer.mark.end > from_) std::tie(offered_, offered_by_) = std::pair(answer.mark, from);
    if (closer_ == LogMark() && offered_ != LogMark() && Awaited(replica).empty()) {
      closer_ = offered_;  // all are asked again
      request_ = 0;
      refusals_.clear();
    }
    return true;
  }
  helper_ = from;
  request_ = 0;
  return true;
}

void BatchSearch::OnBatchesFit() {
  refusals_.clear();
  epochs_there_.clear();
  lost_to_ = Offset(INT64_MAX);
  closer_ = offered_ = {};
  offered_by_ = kNoBroker;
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
  if (!OthersMayLead(replica.partition)) return false;
  if (HasRefusal(Verdict::kCompacted)) return IsNewestSafeElsewhere(replica);
  if (replica.IsKnownCommitted(damaged)) return false;
  // Another damaged copy suggests an acknowledgment, unless a candidate's log ends before it.
  const bool candidate_lacks_it =
      HasProofOfAbsence(replica) || HasCandidateRefused(replica, Verdict::kCutOff);
  return !HasRefusal(Verdict::kDamaged) || (candidate_lacks_it && Awaited(replica).empty());
}

// Whether another replica has all of this leader's records that might be acknowledged.
bool BatchSearch::IsNewestSafeElsewhere(const ReplicaState& replica) const {
  const Offset newest = std::max(replica.high_watermark, EndOfEarlierEpochs(replica));
  return absl::c_any_of(others_, [&](const auto& each) {
    const auto& [id, other] = each;
    return (other.is_sound && IsCandidate(id, replica.partition)) ||
           EndOfShared(*replica.log, other.end) >= newest;
  });
}

bool BatchSearch::IsDeadEnd(const ReplicaState& replica, Offset damaged) const {
  const bool all_lack_it = std::all_of(refusals_.begin(), refusals_.end(), [](const auto& each) {
    return each.second == Verdict::kMissing || each.second == Verdict::kCutOff;
  });
  return replica.leading() && replica.is_replicated() && !OthersMayLead(replica.partition) &&
         Awaited(replica).empty() && all_lack_it && !replica.IsKnownCommitted(damaged);
}

bool BatchSearch::MayMakeWayEarly(const ReplicaState& replica, Offset damaged) const {
  return replica.leading() && IsAnotherLogBetter(replica, damaged) &&
         (HasProofOfAbsence(replica) || HasCandidateRefused(replica, Verdict::kCompacted));
}

bool BatchSearch::EndsLog(const ReplicaState& replica, const storage::LogHole& hole,
                          bool has_waited) const {
  if (!hole.might_be_end || HasRefusal(Verdict::kDamaged)) return false;
  // Compaction and deletion explain that intact batches don't fit.
  const bool is_explained = replica.config.log.compact || hole.from < replica.log->log_start();
  if (HasRefusal(Verdict::kCompacted)) return !replica.leading() && is_explained;
  const metadata::BrokerList awaited = Awaited(replica);
  if (!replica.leading()) return awaited.empty();
  if (!replica.MightEndAt(hole)) return false;
  const auto counts = [&replica](BrokerId id) { return metadata::Counts(id, replica.partition); };
  return awaited.empty() ||
         (has_waited && (replica.leads_uncleanly() || HasProofOfAbsence(replica) ||
                         std::none_of(awaited.begin(), awaited.end(), counts)));
}

bool BatchSearch::MightBeLastCopy(const ReplicaState& replica, Offset damaged) const {
  if (HasRefusal(Verdict::kCompacted)) {  // the other log has those records, but maybe not the last
    return replica.leading() && !replica.IsKnownCommitted(EndOfEarlierEpochs(replica) - 1);
  }
  if (!replica.leading()) return damaged < replica.Committed().end;
  // One that has some batch there has only refused to say that it's the wanted one.
  return !HasProofOfAbsence(replica) || !epochs_there_.empty() || HasRefusal(Verdict::kDamaged);
}

// What a leader has learned from all replicas holds when it gives up again as a follower.
void BatchSearch::GiveUpLog(ReplicaState& replica, Offset damaged) const {
  replica.might_be_last_copy |= MightBeLastCopy(replica, damaged);
  replica.has_made_way |= replica.leading();
  replica.log->ReportCorruption(MakeError(
      Reason::kCorruptLog,
      absl::StrCat("The log in ", replica.name(), " is damaged at offset ", damaged.value(),
                   ". The replica has to be copied again from another replica."),
      {{"directory", replica.name()}}));
}

// A candidate without a sign of loss proves that what it lacks was never acknowledged.
bool BatchSearch::HasProofOfAbsence(const ReplicaState& replica) const {
  return HasCandidateRefused(replica, Verdict::kMissing);
}

bool BatchSearch::HasCandidateRefused(const ReplicaState& replica, Verdict verdict) const {
  return absl::c_any_of(refusals_, [&](const auto& each) {
    return each.second == verdict && IsCandidate(each.first, replica.partition);
  });
}

bool ShowsSignOfLoss(const ReplicaState& replica) {
  return replica.log->is_cut() || replica.Committed().end > replica.log->end();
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
  const Verdict lacks = ShowsSignOfLoss(replica) ? Verdict::kCutOff : Verdict::kMissing;
  if (request.from >= log.end()) return lacks;
  if (const storage::LogHole* hole = HoleAt(log, request.from)) {
    if (hole->might_be_end) return Verdict::kCutOff;
    return MightHaveHad(log, *hole, request) ? Verdict::kDamaged : lacks;
  }
  if (request.need == BatchRequest::Need::kSameBytes && log.is_compacted()) {
    return Verdict::kCompacted;
  }
  Offset end = EndOfSame(replica, request);
  if (end <= request.from) return lacks;
  if (MightBeReplaced(replica, request)) {
    if (request.from >= replica.high_watermark) return Verdict::kDamaged;
    end = std::min(end, replica.high_watermark);
  }
  const bool is_after_hole = replica.has_holes() && log.holes().front().from < request.from;
  const LeaderEpoch before = is_after_hole ? kNoLeaderEpoch : log.EpochAt(request.from - 1);
  const bool are_known = before != kNoLeaderEpoch && request.epoch_before != kNoLeaderEpoch;
  if (are_known && before != request.epoch_before) return Verdict::kCompacted;
  return end;
}

LogMark CloserMark(const ReplicaState& replica, const BatchRequest& request) {
  const storage::PartitionLog& log = *replica.log;
  const LeaderEpoch epoch = log.EpochAt(request.from);
  if (epoch == kNoLeaderEpoch || epoch >= request.mark.epoch) return {};
  Offset end = std::min(log.EndOfEpoch(epoch).start_offset, EndOfSame(replica, request));
  for (const storage::LogHole& hole : log.holes()) {  // an epoch can end anywhere within one
    if (!hole.is_named && hole.to > request.from && hole.next.epoch != epoch)
      end = std::min(end, hole.from);
  }
  if (end > request.from) return {epoch, end};
  const bool has_one = request.from < log.end() && HoleAt(log, request.from) == nullptr;
  return has_one ? LogMark{epoch, request.from} : LogMark();
}

}  // namespace catamaran::broker
