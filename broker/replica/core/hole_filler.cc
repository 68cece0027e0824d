#include "broker/replica/core/hole_filler.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::broker {
namespace {

// The first request can come before the other replica has connected, or knows the leader.
constexpr Duration kFirstAskAgainAfter = std::chrono::milliseconds(100);
constexpr int kAsksUntilAbsent = 5;
// An operator can end the wait for an absent replica only while the partition has no leader.
constexpr int kAsksUntilSteppingDown = 10;

}  // namespace

bool HoleFiller::NeedsReload() const {
  const bool is_done = filling_->hole == replica_.log->holes().size();
  return filling_->is_full || filling_->end.has_value() || (is_done && filling_->has_filled) ||
         filling_->deleted_before > replica_.log->log_start();
}

bool HoleFiller::Advance() {
  storage::PartitionLog& log = *replica_.log;
  if (filling_ == nullptr) filling_ = std::make_unique<Filling>();
  Filling& filling = *filling_;
  if (!log.health().ok() || (!replica_.leading() && !replica_.following())) return false;
  if (NeedsReload() || filling.hole == log.holes().size()) return true;
  if (replica_.maintaining()) return false;
  if (!filling.batches.empty()) {
    auto job = log.FillHole(filling.hole, std::exchange(filling.batches, {}));
    if (job.ok()) {
      replica_.StartJob(JobKind::kFill, *std::move(job));
      return false;
    }
    OnFilled(job.status());
  }
  const storage::LogHole& hole = log.holes()[filling.hole];
  const bool has_waited = filling.unanswered >= kAsksUntilAbsent;
  if (filling.search.EndsLog(replica_, hole, has_waited)) {
    filling.end = hole.from;
    filling.ask_again = MonotonicTime();
    return true;
  }
  if (filling.search.Awaited(replica_).empty() || (has_waited && replica_.leads_uncleanly())) {
    OnAllRefused();
    return Advance();
  }
  if (replica_.now.mono >= filling.ask_again) Ask(hole);
  replica_.WakeBy(filling.ask_again);
  return false;
}

void HoleFiller::Ask(const storage::LogHole& hole) {
  using Need = BatchRequest::Need;
  BatchRequest request{.from = hole.from, .mark = hole.next};
  request.need = replica_.leading() ? Need::kCommitted : Need::kAnyForm;
  // Until a reload, the log doesn't know the epochs within any hole.
  if (filling_->hole == 0 && !filling_->has_filled) {
    request.epoch_before = replica_.log->EpochAt(hole.from - 1);
  }
  filling_->search.Ask(replica_, request);
  const int asked = filling_->unanswered =
      std::min(filling_->unanswered + 1, kAsksUntilSteppingDown);
  if (asked == kAsksUntilSteppingDown && replica_.leading() && hole.might_be_end &&
      !replica_.IsKnownCommitted(hole.from) &&
      !filling_->search.HasRefusal(BatchAnswer::Verdict::kDamaged)) {
    replica_.must_be_compared = true;
  }
  filling_->ask_again =
      replica_.now.mono + std::min(kRepairAgainAfter, kFirstAskAgainAfter * (1 << (asked - 1)));
}

void HoleFiller::OnAllRefused() {
  const storage::LogHole& hole = replica_.log->holes()[filling_->hole];
  if (filling_->search.IsAnotherLogBetter(replica_, hole.from)) {
    replica_.might_be_last_copy = filling_->search.MightBeLastCopy(replica_, hole.from);
    replica_.log->ReportCorruption(MakeError(
        Reason::kCorruptLog,
        absl::StrCat("The log in ", replica_.name(), " lacks the batch at offset ",
                     hole.from.value(), ". It has to be copied again from another replica."),
        {{"directory", replica_.name()}}));
    *filling_ = {};
  } else {
    *filling_ = {.hole = filling_->hole + 1, .has_filled = filling_->has_filled};
  }
}

bool HoleFiller::Finish() {
  if (replica_.maintaining() || replica_.reads_in_flight > 0) return false;
  if (!NeedsReload()) {
    replica_.log->AcceptHoles();
    filling_ = nullptr;
  } else if (replica_.now.mono < filling_->ask_again) {
    replica_.WakeBy(filling_->ask_again);
    return false;
  } else {
    replica_.must_be_compared |=
        filling_->end.has_value() && replica_.leading() && !replica_.leads_uncleanly();
    replica_.StartJob(JobKind::kTruncation, replica_.log->Reload(filling_->deleted_before,
                                                                 replica_.now.wall, filling_->end));
  }
  return true;
}

void HoleFiller::OnAnswer(BrokerId from, BatchAnswer answer) {
  if (filling_ == nullptr || !filling_->search.Take(replica_, from, answer)) return;
  if (answer.verdict == BatchAnswer::Verdict::kBatches) {
    filling_->batches = std::move(answer.runs);
    filling_->unanswered = 0;
  } else if (answer.verdict == BatchAnswer::Verdict::kDeleted &&
             std::min(answer.log_start, replica_.log->end()) > replica_.log->log_start()) {
    filling_->deleted_before = answer.log_start;
    filling_->ask_again = MonotonicTime();
  } else if (answer.verdict == BatchAnswer::Verdict::kDeleted) {
    // The hole begins among deleted records, so the place of its other batches is unknown.
    filling_->search.Take(replica_, from,
                          {answer.session, BatchAnswer::Verdict::kCompacted, {}, answer.binding});
  }
}

void HoleFiller::OnFilled(const absl::Status& status) {
  if (filling_ == nullptr) return;
  if (status.ok()) {
    const auto& holes = replica_.log->holes();
    if (!holes.front().might_be_end) ++replica_.Out().damages_repaired;
    filling_->is_full = std::any_of(holes.begin(), holes.end(),
                                    [](const auto& hole) { return hole.from == hole.to; });
    filling_->has_filled = true;
    filling_->search.OnBatchesFit();
    filling_->ask_again = MonotonicTime();
  } else if (ReasonOf(status) == Reason::kCorruptLog) {
    filling_->search.OnBatchesUseless(BatchAnswer::Verdict::kCompacted);
  }
}

void HoleFiller::OnReloaded(const absl::Status& status) {
  if (status.ok()) filling_ = nullptr;
  if (filling_ != nullptr) filling_->ask_again = replica_.now.mono + kRepairAgainAfter;
}

// What a replica has refused to another role says nothing any more. The next role begins with a
// state that includes the batches so far.
void HoleFiller::OnNewEpoch() {
  replica_.must_be_compared = false;
  if (filling_ != nullptr)
    *filling_ = {.has_filled = filling_->has_filled, .is_full = filling_->has_filled};
}

std::optional<Unreadable> HoleFiller::unreadable() const {
  if (filling_ == nullptr || filling_->unanswered < kAsksUntilAbsent) return std::nullopt;
  if (!replica_.leading() || !replica_.serving() || filling_->hole >= replica_.log->holes().size())
    return std::nullopt;
  const storage::LogHole& hole = replica_.log->holes()[filling_->hole];
  return Unreadable{storage::DamagedRange{hole.from, hole.to}, absl::OkStatus(),
                    filling_->search.Awaited(replica_)};
}

}  // namespace catamaran::broker
