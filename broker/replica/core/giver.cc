#include "broker/replica/core/giver.h"

#include <algorithm>
#include <variant>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "broker/replica/core/role.h"
#include "broker/replica/core/scrubber.h"

namespace catamaran::broker {
namespace {

using Need = BatchRequest::Need;
using Verdict = BatchAnswer::Verdict;

bool ShowsSignOfLoss(const ReplicaState& replica) {
  return replica.log->damage().is_cut() || replica.Committed().end > replica.log->end();
}

const storage::LogHole* HoleAt(const storage::PartitionLog& log, Offset offset) {
  for (const storage::LogHole& hole : log.damage().holes()) {
    if (offset >= hole.from && offset < hole.to) return &hole;
  }
  return nullptr;
}

// Up to where this log must have the same batches as the sender's.
Offset EndOfSame(const ReplicaState& replica, const BatchRequest& request) {
  const Offset shared = EndOfShared(*replica.log, request.mark);
  const LogMark committed = replica.Committed();
  if (request.need < Need::kCommitted || committed == LogMark()) return shared;
  const Offset end = std::max(replica.high_watermark, EndOfShared(*replica.log, committed));
  return std::max(shared, std::min(request.mark.end, end));
}

// Whether the wanted batch might be one that a later leader has replaced. A hole whose epochs are
// unknown can be the seam between an older copy of a file and today's batches. So a match behind
// that hole proves nothing about the batches before it.
bool MightBeReplaced(const storage::PartitionLog& log, const BatchRequest& request) {
  return absl::c_any_of(log.damage().holes(), [&](const storage::LogHole& hole) {
    return !hole.is_named && request.from < hole.from &&
           (request.mark.epoch > log.EpochAt(hole.from - 1) ||
            EndOfShared(log, request.mark) <= request.from);
  });
}

// Up to where this log has the wanted batches, or why it has none.
std::variant<Offset, Verdict> FindRequested(const ReplicaState& replica,
                                            const BatchRequest& request) {
  const storage::PartitionLog& log = *replica.log;
  const LeaderEpoch unclean = replica.partition.unclean_epoch;
  if (request.from < log.log_start()) {
    const bool is_current = unclean == LeaderEpoch(0) || log.last_epoch() >= unclean;
    return is_current || replica.leading() ? Verdict::kDeleted : Verdict::kMissing;
  }
  const Verdict lacks = ShowsSignOfLoss(replica) ? Verdict::kCutOff : Verdict::kMissing;
  if (request.from >= log.end()) return lacks;
  if (const storage::LogHole* hole = HoleAt(log, request.from)) {
    // A hole in an earlier epoch is no lost copy of the batch, if the request names its epoch.
    const bool might_have_had =
        request.need >= Need::kCommitted || log.EpochAt(request.from) >= request.mark.epoch;
    return might_have_had && !hole->might_be_end ? Verdict::kDamaged : lacks;
  }
  if (request.need == Need::kSameBytes && log.compactor().is_compacted())
    return Verdict::kCompacted;
  Offset end = EndOfSame(replica, request);
  if (end <= request.from) return lacks;
  if (MightBeReplaced(log, request)) {
    if (request.from >= replica.high_watermark) return Verdict::kDamaged;
    end = std::min(end, replica.high_watermark);
  }
  // The sender's batch before its hole can be an older copy's, too. These wouldn't continue it.
  const bool is_after_hole =
      replica.has_holes() && log.damage().holes().front().from < request.from;
  const LeaderEpoch before = is_after_hole ? kNoLeaderEpoch : log.EpochAt(request.from - 1);
  const bool are_known = before != kNoLeaderEpoch && request.epoch_before != kNoLeaderEpoch;
  if (are_known && before != request.epoch_before) return Verdict::kCompacted;
  return end;
}

}  // namespace

Offset EndOfShared(const storage::PartitionLog& log, const LogMark& mark) {
  if (log.Has(mark)) return mark.end;
  const storage::EpochStart own = log.EndOfEpoch(mark.epoch);
  return own.epoch == mark.epoch ? std::min(mark.end, own.start_offset) : Offset(0);
}

void Giver::OnBatchRequest(BrokerId from, bool is_follower, const BatchRequest& request) {
  const Asker asker{from, is_follower, request};
  if (replica_.phase == ReplicaPhase::kFailed && !is_follower &&
      ReasonOf(replica_.refusal) == Reason::kCorruptLog) {
    return Answer(asker, {.verdict = Verdict::kCutOff});
  }
  if (!replica_.serving() || replica_.truncating() || (is_follower && !replica_.leading())) return;
  const std::variant<Offset, Verdict> found = FindRequested(replica_, request);
  if (const Offset* to = std::get_if<Offset>(&found)) return Read(asker, *to);
  if (request.need == Need::kUnproven && !KeepAside(request.from)) return;
  // A follower gives up batches for a refusal, so it gets none while this log might still change.
  const bool is_settled = AsLeader(role_) != nullptr && !replica_.has_holes();
  const Verdict verdict = std::get<Verdict>(found);
  if (!is_follower || is_settled || verdict == Verdict::kDeleted)
    Answer(asker, {.verdict = verdict});
}

// The leader will have this log truncated, maybe after a restart of this broker. So the copy comes
// before the answer.
bool Giver::KeepAside(Offset from) {
  storage::PartitionLog& log = *replica_.log;
  if (std::max(from, log.log_start()) >= log.end()) return true;
  if (replica_.writing() || replica_.maintaining()) return false;
  const LogMark end{log.last_epoch(), log.end()};
  if (copy_.has_value() && copy_->first <= from && copy_->second == end) return true;
  if (replica_.now.mono < replica_.keep_aside_again) return false;
  copy_ = {from, end};
  replica_.StartJob(JobKind::kKeepAside, log.KeepAside(from));
  return false;
}

bool Giver::IsOnItsWay(const Asker& asker) const {
  const auto last = large_answers_.find(asker.broker);
  return last != large_answers_.end() && last->second.first == asker.request.from &&
         !last->second.second.expired();
}

void Giver::Read(const Asker& asker, Offset to) {
  if (IsOnItsWay(asker)) return;
  absl::StatusOr<storage::ReadJob> job =
      replica_.log->PlanRead(asker.request.from, kRepairBytes, to);
  if (!job.ok()) return;
  replica_.StartRead([job = *std::move(job)]() mutable { return job.Run(); },
                     [this, asker](auto read) { OnRead(asker, std::move(read)); });
}

void Giver::OnRead(const Asker& asker, absl::StatusOr<storage::ReadResult> read) {
  if (IsOnItsWay(asker)) return;
  const Offset at = asker.request.from;
  if (read.ok()) {
    if (std::cmp_greater(read->bytes, kUsualBatchBytesMax))
      large_answers_[asker.broker] = {at, read->batches_runs.front().owner()};
    const Verdict verdict = read->batches_runs.empty() ? Verdict::kCompacted : Verdict::kBatches;
    return Answer(asker, {.verdict = verdict, .runs = std::move(read->batches_runs)});
  }
  // Without this condition, replicas with the same damage would ask each other for ever.
  const bool is_lost = scrubber_.known().IsLost(at, /*for_certain=*/true);
  if (!is_lost) scrubber_.RepairAfterRead(at, read.status()).IgnoreError();
  if (asker.is_follower && !is_lost) return;  // a leader's refusal speaks for all replicas
  const bool is_corrupt = ReasonOf(read.status()) == Reason::kCorruptLog;
  if (is_corrupt && replica_.truncating()) return Answer(asker, {.verdict = Verdict::kDamaged});
  const bool is_read_error = ReasonOf(read.status()) == Reason::kStorageFailed &&
                             !replica_.truncating() &&
                             !replica_.log->damage().UndecidedAt(at).has_value();
  if (!is_corrupt && !is_read_error) return;
  // The sender can't tell where the next batch begins. A read error counts only if it comes again.
  replica_.StartRead(replica_.log->damage().PlanDamageSurvey(at),
                     [this, asker](const std::optional<storage::DamagedRange>& range) {
                       if (!range.has_value()) return;
                       Answer(asker, {.verdict = Verdict::kDamaged, .damaged_to = range->to});
                     });
}

void Giver::Answer(const Asker& asker, BatchAnswer answer) {
  answer.session = asker.request.session;
  answer.binding = storage::BindingOfRuns(replica_.identity.partition, answer.runs);
  if (replica_.log != nullptr) {
    const storage::PartitionLog& log = *replica_.log;
    answer.log_start = log.log_start();
    // A log that has made way won't lead, so nobody must rely on its newest records.
    answer.end = {replica_.has_made_way ? kNoLeaderEpoch : log.last_epoch(), log.end()};
    answer.is_sound = !ShowsSignOfLoss(replica_);
    const Offset at = asker.request.from;
    const LeaderEpoch epoch = log.EpochAt(at);
    const bool has_other = answer.runs.empty() && at < log.end() && HoleAt(log, at) == nullptr;
    if (has_other && epoch != kNoLeaderEpoch && epoch < asker.request.mark.epoch)
      answer.mark = {epoch, at};
  }
  replica_.Reply(asker.broker, asker.is_follower, std::move(answer));
}

}  // namespace catamaran::broker
