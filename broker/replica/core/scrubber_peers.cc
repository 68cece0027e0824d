// Scrubber: asks other replicas for batches, and answers them.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/replica/core/role.h"
#include "broker/replica/core/scrubber.h"
#include "storage/segment/binding.h"

namespace catamaran::broker {
namespace {

constexpr Duration kReadErrorsPassWithin = std::chrono::seconds(5);

// A follower loses its session each time that the leader reads ahead into the damage.
bool IsAnyCopyingBefore(const Leader* leader, Offset end, MonotonicTime now) {
  if (leader == nullptr) return false;
  const InSync& in_sync = leader->in_sync();
  const auto copies = [&](const FollowerState& each) {
    const Offset reachable = std::min(end, each.stuck_at.value_or(end));
    const bool comes_back = each.stuck_at.has_value() && now < each.marked + kVerifyAgainAfter;
    return !each.leaves && (each.session != 0 || comes_back) && leader->ReachedBy(each) < reachable;
  };
  return std::any_of(in_sync.followers().begin(), in_sync.followers().end(), copies);
}

}  // namespace

// A read error counts as damage, but can pass. So a leader gives up what might be the last copy of
// a batch only if it still can't read it a while later.
bool Scrubber::LooksAgainAt(Offset damaged) {
  if (std::exchange(doubted_, damaged) != damaged) {
    doubted_until_ = replica_.now.mono + kReadErrorsPassWithin;
  }
  if (replica_.now.mono >= doubted_until_) return false;
  suspect_ = {suspect_.has_value() ? std::min(suspect_->from, damaged) : damaged, log().end()};
  suspect_again_ = doubted_until_;
  replica_.WakeBy(doubted_until_);
  return true;
}

void Scrubber::GiveUpRepair(bool all_refused) {
  const storage::ScrubResult damage = *std::exchange(scrub_->damage, std::nullopt);
  const BatchSearch search = std::exchange(scrub_->search, {});
  const Offset at = damage.wanted();
  scrub_->asks_twice = false;
  const bool is_at_stake = replica_.leading() && search.MightBeLastCopy(replica_, at);
  if (search.IsDeadEnd(replica_, at) && scrub_->lost_places == 0) {
    if (is_at_stake && LooksAgainAt(at)) return EndScrub();
    // Damage from before the log start hides the place of all batches up to there.
    replica_.ends_at = {at, damage.hidden.has_value() ? log().log_start() : at};
    replica_.WakeBy(replica_.now.mono);
    return EndScrub();
  }
  const bool gives_up =
      all_refused ? search.IsAnotherLogBetter(replica_, at) : search.MayMakeWayEarly(replica_, at);
  const bool stays =
      (IsLastResort() && at < replica_.high_watermark) || replica_.now.mono < keeps_log_until_;
  if (gives_up && !stays && scrub_->lost_places == 0) {
    // The next leader might lack the intact batches before the damage. A later scrub decides again.
    const bool waits =
        is_at_stake &&
        (LooksAgainAt(at) || IsAnyCopyingBefore(AsLeader(role_), damage.next, replica_.now.mono));
    if (!waits) search.GiveUpLog(replica_, at);
    return EndScrub();
  }
  // Another replica has lost this batch, too, but might have the next ones.
  const bool goes_on = all_refused && search.HasRefusal(BatchAnswer::Verdict::kDamaged) &&
                       !DiffersFromOthers() && scrub_->lost_places < kLostPlacesMax;
  const Offset next = at > damage.next ? at : std::min(damage.following, search.lost_to());
  const LostPlace place{
      damage.next, goes_on ? next - 1 : std::max(at, scrub_->begin), all_refused,
      DiffersFromOthers() && (!all_refused || search.HasRefusal(BatchAnswer::Verdict::kCompacted))};
  std::erase_if(lost_, [&place](const LostPlace& old) { return old.from == place.from; });
  if (std::ssize(lost_) > 2 * kLostPlacesMax) lost_.erase(lost_.begin());
  lost_.push_back(place);
  if (scrub_->lost_places++ == 0) scrub_->first_lost = damage.next;
  NoteDamage();
  scrub_->from = std::max(scrub_->from, next);
  if (!goes_on || scrub_->from >= scrub_->to) return EndWithLoss();
  scrub_->skips = true;
  scrub_->ask_again = MonotonicTime();
  scrub_->attempts = 0;
  ScrubOn();
}

void Scrubber::EndWithLoss() {
  Survey(std::max(scrub_->first_lost, log().log_start()));
  EndScrub();
}

void Scrubber::AskForBatches() {
  const bool has_role = replica_.leading() || replica_.following();
  if (has_role && scrub_->search.Awaited(replica_).empty()) {
    // The first might have got its file back before the last has answered.
    const bool might_be_stale = replica_.leading() && replica_.partition.replicas.size() > 2 &&
                                scrub_->search.HasRefusal(BatchAnswer::Verdict::kDamaged);
    if (!might_be_stale || std::exchange(scrub_->asks_twice, true)) {
      return GiveUpRepair(/*all_refused=*/true);
    }
    scrub_->search = {};
    scrub_->ask_again = MonotonicTime();
    scrub_->attempts = 0;
  }
  if (replica_.now.mono < scrub_->ask_again) return replica_.WakeBy(scrub_->ask_again);
  // A replica might have come back since the last attempt, and readers would get a final error.
  const int more = replica_.leading() && !IsSomebodyAway() ? 1 : 0;
  if (++scrub_->attempts > kRepairAttemptsMax + more) return GiveUpRepair(/*all_refused=*/false);
  scrub_->ask_again = replica_.now.mono + kRepairAgainAfter;
  replica_.WakeBy(scrub_->ask_again);
  const Offset from = std::max(scrub_->damage->wanted(), log().log_start());
  const LeaderEpoch epoch = log().EpochAt(from);
  const Offset to = std::max(from + 1, log().EndOfEpoch(epoch).start_offset);
  using Need = BatchRequest::Need;
  const Need need = DiffersFromOthers() ? Need::kAnyForm : Need::kSameBytes;
  scrub_->search.Ask(replica_, {.from = from, .mark = {epoch, to}, .need = need});
}

void Scrubber::ReadForPeer(BrokerId peer, Offset from, Offset to,
                           absl::AnyInvocable<void(absl::StatusOr<std::vector<Buffer>>)> then) {
  const auto is_on_its_way = [this, peer, from] {
    const auto last = large_answers_.find(peer);
    return last != large_answers_.end() && last->second.first == from &&
           !last->second.second.expired();
  };
  if (is_on_its_way()) return;
  absl::StatusOr<storage::ReadJob> job = log().PlanRead(from, kRepairBytes, to);
  if (!job.ok()) return;
  struct Reading {
    storage::ReadJob job;
    absl::StatusOr<storage::ReadResult> result = absl::CancelledError();
  };
  auto reading = std::make_shared<Reading>(Reading{*std::move(job)});
  AddReadTask(
      [reading] { reading->result = reading->job.Run(); },
      [this, reading, peer, from, is_on_its_way, then = std::move(then)](const Times&) mutable {
        if (is_on_its_way()) return;
        if (reading->result.ok() && std::cmp_greater(reading->result->bytes, kUsualBatchBytesMax))
          large_answers_[peer] = {from, reading->result->batches_runs.front().owner()};
        if (reading->result.ok()) return then(std::move(reading->result->batches_runs));
        // Otherwise, replicas with the same damage would ask each other forever.
        if (!IsLost(from, /*for_certain=*/true))
          RepairAfterRead(from, reading->result.status()).IgnoreError();
        then(reading->result.status());
      });
}

// Every read verifies its batches, so a log that was given up can still help. No answer means that
// it might be able to help later.
void Scrubber::OnBatchRequest(BrokerId from, bool is_follower, const BatchRequest& request) {
  using Verdict = BatchAnswer::Verdict;
  const auto answer = [this, from, is_follower, request](Verdict verdict,
                                                         std::vector<Buffer> runs = {},
                                                         Offset damaged_to = Offset(0)) {
    const uint32_t binding = storage::BindingOfRuns(replica_.identity.partition, runs);
    BatchAnswer body{request.session, verdict, Offset(0), binding, std::move(runs)};
    body.damaged_to = damaged_to;
    if (replica_.log != nullptr) {
      body.log_start = log().log_start();
      // A log that has made way won't lead, so nobody must rely on its newest records.
      body.end = {replica_.has_made_way ? kNoLeaderEpoch : log().last_epoch(), log().end()};
      body.is_sound = !ShowsSignOfLoss(replica_);
      if (body.runs.empty()) body.mark = CloserMark(replica_, request);
    }
    replica_.Reply(from, is_follower, std::move(body));
  };
  if (replica_.phase == ReplicaPhase::kFailed && !is_follower &&
      ReasonOf(replica_.refusal) == Reason::kCorruptLog) {
    return answer(Verdict::kCutOff);
  }
  if (!replica_.serving() || replica_.truncating() || (is_follower && !replica_.leading())) return;
  if (request.need == BatchRequest::Need::kGuessed && request.from < log().end()) {
    replica_.disputed = std::max(replica_.disputed.value_or(request.from), request.from);
  }
  const std::variant<Offset, Verdict> found = FindRequested(replica_, request);
  if (const Verdict* refusal = std::get_if<Verdict>(&found)) {
    // A follower gives up batches for a refusal. This log's end and epochs might yet change.
    const bool is_settled = AsLeader(role_) != nullptr && !replica_.has_holes();
    if (!is_follower || is_settled || *refusal == Verdict::kDeleted) answer(*refusal);
    return;
  }
  ReadForPeer(
      from, request.from, std::get<Offset>(found),
      [this, answer, is_follower, at = request.from](absl::StatusOr<std::vector<Buffer>> runs) {
        if (runs.ok() && runs->empty()) return answer(Verdict::kCompacted);
        if (runs.ok()) return answer(Verdict::kBatches, *std::move(runs));
        const bool is_final = !is_follower || IsLost(at, /*for_certain=*/true);
        if (ReasonOf(runs.status()) != Reason::kCorruptLog || !is_final) return;
        if (!replica_.serving() || replica_.truncating()) return answer(Verdict::kDamaged);
        // The sender can't tell where the next batch begins.
        auto range = std::make_shared<std::optional<storage::DamagedRange>>();
        AddReadTask([range, survey = log().PlanDamageSurvey(at)]() mutable { *range = survey(); },
                    [range, answer](const Times&) {
                      if (range->has_value()) answer(Verdict::kDamaged, {}, (*range)->to);
                    });
      });
}

void Scrubber::OnBatchAnswer(BrokerId from, BatchAnswer answer) {
  if (scrub_ == nullptr || !scrub_->damage.has_value()) return;
  answer.mark = {};  // this log knows the batch's epoch, so another one is an older copy's
  // Except within a hole that it has accepted.
  const bool lacks = answer.verdict == BatchAnswer::Verdict::kMissing ||
                     answer.verdict == BatchAnswer::Verdict::kCutOff;
  const Offset at = scrub_->damage->wanted();
  if (lacks && DiffersFromOthers() && answer.log_start <= at && at < answer.end.end) {
    answer.verdict = BatchAnswer::Verdict::kCompacted;
  }
  if (!scrub_->search.Take(replica_, from, answer)) return;
  if (Leader* leader = AsLeader(role_);
      leader && answer.verdict == BatchAnswer::Verdict::kDamaged) {
    leader->NoteDamaged(from);
  }
  if (answer.verdict == BatchAnswer::Verdict::kBatches && scrub_->damage->hidden.has_value()) {
    scrub_->damage->Measure(answer.runs)
        ? scrub_->search.OnBatchesFit()
        : scrub_->search.OnBatchesUseless(BatchAnswer::Verdict::kCompacted);
    scrub_->ask_again = MonotonicTime();
    scrub_->attempts = 0;
    return;
  }
  scrub_->batches = std::move(answer.runs);
  if (answer.verdict != BatchAnswer::Verdict::kDeleted) return;
  // This log is about to delete them, too. A leader's has forgotten that it had.
  if (Leader* leader = AsLeader(role_)) {
    leader->DeleteBefore(std::min(answer.log_start, replica_.high_watermark));
  }
  // A follower that can't begin to copy because of this damage isn't told of the deletion.
  const Follower* follower = AsFollower(role_);
  const bool deletes = follower == nullptr || follower->copying();
  if (deletes && answer.log_start <= replica_.high_watermark) EndScrub();
}

}  // namespace catamaran::broker
