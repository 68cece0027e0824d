#include "broker/replica/core/hole_filler.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"

namespace catamaran::broker {
namespace {

// The first request can come before the other replica has connected, or knows the leader.
constexpr Duration kFirstAskAgainAfter = std::chrono::milliseconds(100);
constexpr int kAsksUntilAbsent = 5;
// An operator can end the wait for an absent replica only while the partition has no leader.
constexpr int kAsksUntilSteppingDown = 10;

LogMark EndMarkOf(const storage::PartitionLog& log) { return {log.last_epoch(), log.end()}; }

// Of runs whose binding was checked.
BatchHeader LastHeaderOf(const std::vector<Buffer>& runs) {
  BatchHeader header;
  for (std::string_view rest = runs.back().view(); !rest.empty();) {
    header = *ParseBatchHeader(rest);
    rest.remove_prefix(header.size_bytes());
  }
  return header;
}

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
  // A log that has lost a deletion takes the deleted segments for missing ones.
  if (const Offset start = std::min(replica_.DeletedBefore(), log.end());
      start > log.holes().front().from) {
    filling.deleted_before = std::max(filling.deleted_before, start);
  }
  if (NeedsReload() || filling.hole == log.holes().size()) return true;
  if (replica_.maintaining()) return false;
  if (replica_.now.mono < replica_.keep_aside_again && !OthersMayLead(replica_.partition)) {
    replica_.WakeBy(replica_.keep_aside_again);  // it can't make way instead
    return false;
  }
  if (!filling.batches.empty()) {
    auto job = log.FillHole(filling.hole, std::exchange(filling.batches, {}),
                            filling.refused.has_value() && filling.guesses.back().must_be_proven);
    if (job.ok()) {
      replica_.StartJob(JobKind::kFill, *std::move(job));
      return false;
    }
    OnFilled(job.status());
  }
  const storage::LogHole& hole = log.holes()[filling.hole];
  const bool has_waited = filling.unanswered >= kAsksUntilAbsent;
  if (filling.search.EndsLog(replica_, hole, has_waited)) {
    const bool may_end =
        filling.has_consent || !filling.search.HasRefusal(BatchAnswer::Verdict::kCompacted);
    may_end ? EndLogAt(hole.from) : AskForConsent();
    return may_end;
  }
  const bool may_go_on =
      replica_.leads_uncleanly() || filling.search.MayMakeWayEarly(replica_, hole.from);
  if (filling.search.Awaited(replica_).empty() || (has_waited && may_go_on)) {
    if (!BeginsGuessing()) OnAllRefused();
    return Advance();
  }
  if (replica_.now.mono >= filling.ask_again) Ask(hole);
  replica_.WakeBy(filling.ask_again);
  return false;
}

BatchRequest HoleFiller::RequestFor(const storage::LogHole& hole) const {
  using Need = BatchRequest::Need;
  const storage::PartitionLog& log = *replica_.log;
  const Offset from = std::max(hole.from, log.log_start());
  const auto end_of = [&](LeaderEpoch epoch) {
    const Offset next = log.EndOfEpoch(epoch).start_offset;
    return LogMark{epoch, next > from ? std::min(next, hole.to) : hole.to};
  };
  if (hole.is_named && hole.from >= log.log_start()) {
    return {.from = hole.from, .mark = end_of(log.EpochAt(hole.from)), .need = Need::kAnyForm};
  }
  // No replica has deleted batches. The later ones might not fit then, but still tell their epochs.
  BatchRequest request{.from = from, .mark = hole.next};
  request.need = replica_.leading() ? Need::kCommitted : Need::kAnyForm;
  if (filling_->refused.has_value()) {
    request.mark = end_of(filling_->guesses.back().epoch);
    if (!filling_->guesses.back().must_be_proven) request.need = Need::kGuessed;
  }
  // Until a reload, the log doesn't know the epochs within any hole.
  if (filling_->hole == 0 && !filling_->has_filled && request.from == hole.from)
    request.epoch_before = log.EpochAt(hole.from - 1);
  return request;
}

void HoleFiller::Ask(const storage::LogHole& hole) {
  filling_->search.Ask(replica_, RequestFor(hole));
  const int asked = filling_->unanswered =
      std::min(filling_->unanswered + 1, kAsksUntilSteppingDown);
  if (asked == kAsksUntilSteppingDown && replica_.leading() && replica_.MightEndAt(hole) &&
      !filling_->search.HasRefusal(BatchAnswer::Verdict::kDamaged)) {
    replica_.must_be_compared = true;
  }
  filling_->ask_again =
      replica_.now.mono + std::min(kRepairAgainAfter, kFirstAskAgainAfter * (1 << (asked - 1)));
}

// The batches behind the break might be the last intact copies. The leader answers when it has
// verified its own log, and has taken from this one what it needs.
void HoleFiller::AskForConsent() {
  if (filling_->first_asked == 0 || replica_.now.mono >= filling_->ask_again) {
    const uint64_t request = ++replica_.last_session;
    if (filling_->first_asked == 0) filling_->first_asked = request;
    replica_.SendToLeader(replica_.partition.leader, RebuildRequest{request, replica_.epoch()});
    filling_->ask_again = replica_.now.mono + kRepairAgainAfter;
  }
  replica_.WakeBy(filling_->ask_again);
}

void HoleFiller::OnRebuildAnswer(BrokerId from, const RebuildAnswer& answer) {
  if (filling_ == nullptr || filling_->first_asked == 0) return;
  filling_->has_consent |=
      from == replica_.partition.leader && answer.session >= filling_->first_asked;
}

void HoleFiller::EndLogAt(Offset end) {
  filling_->end = end;
  filling_->ask_again = MonotonicTime();
}

// Without a history, a log that ends within the hole's epoch can't tell that it has the right
// batches. So a leader asks once more for each epoch that another log has there, and the hole's
// remains decide. They can be gone. In the end, for a committed place, it takes the latest epoch
// without a proof.
std::vector<HoleFiller::Guess> HoleFiller::Guesses() const {
  const storage::LogHole& hole = replica_.log->holes()[filling_->hole];
  const Offset from = hole.from;
  const std::set<LeaderEpoch>& epochs = filling_->search.epochs_there();
  if (hole.is_named || !replica_.leading() || epochs.empty() ||
      !filling_->search.Awaited(replica_).empty()) {
    return {};
  }
  const LeaderEpoch likeliest =
      std::max({replica_.log->EpochAt(from), filling_->filled_epoch, *epochs.rbegin()});
  std::vector<Guess> guesses;
  if (replica_.IsKnownCommitted(from)) guesses.push_back({likeliest, /*must_be_proven=*/false});
  for (LeaderEpoch epoch : epochs) guesses.push_back({epoch});
  return guesses;
}

bool HoleFiller::BeginsGuessing() {
  Filling& filling = *filling_;
  if (filling.refused.has_value()) {
    filling.guesses.pop_back();
  } else {
    filling.guesses = Guesses();
    filling.refused = filling.search;
  }
  if (filling.guesses.empty()) {
    filling.search = *std::exchange(filling.refused, std::nullopt);
    return false;
  }
  filling.search = {};
  filling.ask_again = MonotonicTime();
  filling.unanswered = 0;
  return true;
}

// A leader keeps the batches before the hole: the other logs might have lost those, too.
void HoleFiller::OnAllRefused() {
  const BatchSearch& search = filling_->search;
  const Offset from = replica_.log->holes()[filling_->hole].from;
  if (!search.IsAnotherLogBetter(replica_, from) && !search.IsDeadEnd(replica_, from)) {
    *filling_ = {.hole = filling_->hole + 1,
                 .filled_epoch = filling_->filled_epoch,
                 .has_filled = filling_->has_filled};
    return;
  }
  if (replica_.leading() && !search.HasRefusal(BatchAnswer::Verdict::kCompacted)) {
    if (!search.MightBeLastCopy(replica_, from) || replica_.kept_aside_from == from) {
      return EndLogAt(from);
    }
    if (replica_.now.mono >= replica_.keep_aside_again) return replica_.KeepAside(from);
  }
  search.GiveUpLog(replica_, from);
  *filling_ = {};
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
    filling_->before_reload = EndMarkOf(*replica_.log);
    replica_.StartJob(JobKind::kTruncation, replica_.log->Reload(filling_->deleted_before,
                                                                 replica_.now.wall, filling_->end));
  }
  return true;
}

void HoleFiller::OnAnswer(BrokerId from, BatchAnswer answer) {
  const storage::PartitionLog& log = *replica_.log;
  if (filling_ == nullptr || filling_->hole >= log.holes().size()) return;
  // This log might know that the offered epoch was replaced there.
  const Offset hole = log.holes()[filling_->hole].from;
  if (answer.mark.epoch < log.EpochAt(hole)) answer.mark.end = std::min(answer.mark.end, hole);
  if (log.holes()[filling_->hole].is_named) answer.mark = {};
  if (!filling_->search.Take(replica_, from, answer)) return;
  if (answer.verdict == BatchAnswer::Verdict::kBatches) {
    filling_->unanswered = 0;
    filling_->received_epoch = LastHeaderOf(answer.runs).leader_epoch;
    filling_->batches = std::move(answer.runs);
  } else if (answer.verdict == BatchAnswer::Verdict::kDeleted &&
             std::min(answer.log_start, replica_.log->end()) > replica_.log->log_start()) {
    filling_->deleted_before = answer.log_start;
    filling_->ask_again = MonotonicTime();
  } else if (answer.verdict == BatchAnswer::Verdict::kDeleted) {
    // The hole begins among deleted records, so the place of its other batches is unknown.
    answer.verdict = BatchAnswer::Verdict::kCompacted;
    filling_->search.Take(replica_, from, answer);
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
    filling_->filled_epoch = filling_->received_epoch;
    filling_->refused.reset();
    filling_->search.OnBatchesFit();
    filling_->ask_again = MonotonicTime();
  } else if (ReasonOf(status) == Reason::kCorruptLog) {
    filling_->search.OnBatchesUseless(BatchAnswer::Verdict::kCompacted);
  }
}

// A reload can find new damage at the log's end. The replica has acknowledged those batches, and
// can be elected for them, also as a follower that is still in the in-sync set.
void HoleFiller::OnReloaded(const absl::Status& status) {
  if (filling_ != nullptr && EndMarkOf(*replica_.log) < filling_->before_reload &&
      filling_->end != replica_.log->end()) {
    shortened_from_ = std::max(shortened_from_, filling_->before_reload);
  }
  if (status.ok()) filling_ = nullptr;
  if (filling_ != nullptr) filling_->ask_again = replica_.now.mono + kRepairAgainAfter;
}

void HoleFiller::BeforeLeading() {
  const bool is_shorter = EndMarkOf(*replica_.log) < std::exchange(shortened_from_, {});
  replica_.must_be_compared |= is_shorter && !replica_.leads_uncleanly();
}

// What a replica has refused to another role says nothing any more. The next role begins with a
// state that includes the batches so far.
void HoleFiller::OnNewEpoch() {
  replica_.must_be_compared = false;
  if (filling_ != nullptr)
    *filling_ = {.has_filled = filling_->has_filled,
                 .is_full = filling_->has_filled,
                 .before_reload = filling_->before_reload};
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
