#include "broker/replica/driver/replica_verifier.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/backoff.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/clocks/clock_judge.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// Between two looks at a replica that isn't ready for a step.
constexpr Duration kVerifyPauseMin = std::chrono::milliseconds(1);
constexpr Duration kVerifyPauseMax = std::chrono::milliseconds(100);

using VerifyStep = ReplicaVerifier::Step;
using VerifyStepDone = absl::AnyInvocable<void(VerifyStep, ReplicaCheck)>;

// ---- one step, on the replica's shard ----

VerifyStep NoteProblem(VerifyStep step, ReplicaCheck& check, std::string problem) {
  check.problem = std::move(problem);
  return step;
}

// What keeps the log from being read now. nullopt: nothing does. A failed log or a hole is waited
// for only if this check has found damage, since a broker can have thousands of them.
std::optional<VerifyStep> FindVerifyObstacle(const ReplicaCore& core, ReplicaCheck& check) {
  const VerifyStep if_damaged = check.found() > 0 ? VerifyStep::kWaits : VerifyStep::kEnded;
  if (const absl::Status& failure = core.failure(); !failure.ok()) {
    return NoteProblem(ReasonOf(failure) == Reason::kCorruptLog ? if_damaged : VerifyStep::kEnded,
                       check, Cat("The log has failed: ", failure.message()));
  }
  if (core.phase() != ReplicaPhase::kServing) {
    return NoteProblem(VerifyStep::kWaits, check, "The log isn't open yet.");
  }
  if (check.awaits_repair() && core.repairing()) {
    return NoteProblem(VerifyStep::kWaits, check, "A repair is in progress.");
  }
  if (core.maintaining()) {
    return NoteProblem(VerifyStep::kWaits, check, "The log is busy with other work on the disk.");
  }
  if (core.log()->damage().holes().empty()) return std::nullopt;
  const storage::LogHole& hole = core.log()->damage().holes().front();
  return NoteProblem(if_damaged, check,
                     Cat("The log lacks the offsets ", hole.from.value(), " to ",
                         hole.to.value() - 1, ", and waits for another replica that has them."));
}

VerifyStep BeginVerifyPass(const ShardReplica& replica, bool is_in_sync, ReplicaCheck& check) {
  if (check.passes >= kVerifyPassesMax) {
    return NoteProblem(
        VerifyStep::kEnded, check,
        Cat("The log was opened again ", kVerifyPassesMax, " times while it was read."));
  }
  // A log that replaces a damaged one is empty at first.
  if (check.passes > 0 && !is_in_sync) {
    return NoteProblem(VerifyStep::kWaits, check,
                       "The log is being copied again or was reopened, and isn't in sync yet.");
  }
  const storage::PartitionLog& log = *replica.core.log();
  check.BeginPass(replica.verified_log_id, log.log_start(), log.end());
  return VerifyStep::kAdvanced;
}

VerifyStep EndVerifyPass(bool is_in_sync, ReplicaCheck& check) {
  if (check.awaits_repair()) {
    check.problem = "The log was truncated at its damage. See 'catamaran cluster health'.";
  } else if (!is_in_sync) {
    check.problem = "The replica isn't in sync, so it might lack records.";
  } else {
    check.is_complete = true;
  }
  return VerifyStep::kEnded;
}

VerifyStep TakeVerifiedRead(ReplicaShard& shard, const ShardReplicaRef& replica,
                            const absl::StatusOr<storage::ScrubResult>& read, ReplicaCheck& check) {
  if (!read.ok()) {
    // The segment's file was removed while it was open. The core has the log copied again.
    const bool stays = ReasonOf(read.status()) == Reason::kCorruptLog && !check.TryRepair();
    return NoteProblem(stays ? VerifyStep::kEnded : VerifyStep::kWaits, check,
                       Cat("The log can't be read: ", read.status().message()));
  }
  const Offset before = check.next;
  if (check.TakeRead(*read)) {
    replica->core.RepairAt(check.next, shard.Now());
    shard.Drain(replica);
  }
  if (check.next > before) return VerifyStep::kAdvanced;
  return NoteProblem(VerifyStep::kWaits, check, "The log is damaged.");
}

void TakeVerifyStep(ReplicaShard& shard, ReplicaCheck check, VerifyStepDone done) {
  // By reference, so that it sees what the call in its argument has written to `check`.
  const auto end_with = [&check, &done](VerifyStep step) { done(step, std::move(check)); };
  check.problem.clear();
  if (shard.stopping()) return end_with(VerifyStep::kStopping);
  const metadata::ImageRef image = shard.seams().metadata->image();
  const metadata::PartitionState* state = image->FindPartition(check.partition);
  if (state == nullptr || !metadata::Holds(state->replicas, shard.self())) {
    return end_with(NoteProblem(VerifyStep::kGone, check, "The replica was moved or deleted."));
  }
  const bool is_in_sync = metadata::Holds(state->in_sync_replicas, shard.self());
  const absl::StatusOr<ShardReplicaRef> found = shard.FindOrCreate(check.partition);
  if (!found.ok()) {
    return end_with(NoteProblem(VerifyStep::kWaits, check, "The broker doesn't run it yet."));
  }
  const ShardReplicaRef& replica = *found;
  ReplicaCore& core = replica->core;
  core.Open();  // a single replica waits for its first request
  shard.Drain(replica);
  if (const auto obstacle = FindVerifyObstacle(core, check)) return end_with(*obstacle);

  // The time only serves as a number that no earlier log of this partition has had.
  if (replica->verified_log_id == 0) {
    replica->verified_log_id = std::max<int64_t>(shard.Now().wall.value(), 1);
  }
  if (check.log_id != replica->verified_log_id) {
    return end_with(BeginVerifyPass(*replica, is_in_sync, check));
  }
  if (!is_in_sync) check.end = core.log()->end();  // it's still copying older records
  check.FitTo(core.log()->log_start(), core.log()->end());
  if (check.next >= check.end) return end_with(EndVerifyPass(is_in_sync, check));
  if (!core.Verify(check.next, check.end, /*skips=*/check.damaged_offsets > 0, shard.Now())) {
    shard.Drain(replica);
    return end_with(NoteProblem(VerifyStep::kWaits, check, "The log can't be read now."));
  }
  replica->on_verified = [owner = &shard, reading = std::move(check), then = std::move(done)](
                             const ShardReplicaRef& verified,
                             const absl::StatusOr<storage::ScrubResult>& read) mutable {
    const VerifyStep step = TakeVerifiedRead(*owner, verified, read, reading);
    then(step, std::move(reading));
  };
  shard.Drain(replica);
}

}  // namespace

// ---- one call, on its executor ----

void ReplicaVerifier::Run(Order order, Done done) {
  Executor* const executor = order.executor;
  executor->Post([self = std::make_shared<ReplicaVerifier>(std::move(order), std::move(done))] {
    self->Begin();
  });
}

void ReplicaVerifier::Begin() {
  if (order_.targets.empty()) return Finish(Result());
  place_ = order_.place.value_or(VerifyPlace());
  place_.check.partition = order_.targets.front().partition;
  if (place_.stalls >= kVerifyStallsMax) {
    return Finish(MakeError(
        Reason::kLimitExceeded,
        Cat("The verification was given up: ", kVerifyStallsMax,
            " replicas in a row made no progress. Check the broker's disk and 'catamaran cluster "
            "health'.")));
  }
  const MonotonicTime now = Now();
  const Duration left = std::max(order_.deadline, now) - now;
  steps_until_ = now + std::min<Duration>(kVerifyCallTime, left / 4);
  stalled_since_ =
      now - std::chrono::milliseconds(std::min(place_.stalled_ms, ToMillis(kVerifyStallMax)));
  timer_ = order_.executor->PostAt(now + std::min<Duration>(kVerifyCallTimeMax, left - left / 4),
                                   [self = shared_from_this()] {
                                     self->timer_ = kNoTimer;
                                     self->EndReplicaIfStalled();
                                     self->Answer();
                                   });
  StartStep();
}

void ReplicaVerifier::StartStep() {
  step_began_ = Now();
  VerifyStepDone then = [weak = weak_from_this(), home = order_.executor](VerifyStep step,
                                                                          ReplicaCheck check) {
    home->Post([weak, step, after = std::move(check)]() mutable {
      if (const auto self = weak.lock()) self->OnStep(step, std::move(after));
    });
  };
  const std::shared_ptr<ReplicaShard>& owner =
      order_.shards[order_.targets[target_].key % order_.shards.size()];
  owner->executor()->Post([shard = owner, copy = place_.check, done = std::move(then)]() mutable {
    TakeVerifyStep(*shard, std::move(copy), std::move(done));
  });
}

void ReplicaVerifier::OnStep(Step step, ReplicaCheck check) {
  if (done_ == nullptr) return;
  if (step == Step::kStopping) {
    return Finish(MakeError(Reason::kShuttingDown,
                            "The broker is shutting down. Repeat the request when it is back."));
  }
  const int64_t bytes = check.read_bytes - place_.check.read_bytes;
  place_.check = std::move(check);
  if (bytes > 0) place_.stalls = 0;
  const double seconds = static_cast<double>(bytes) / static_cast<double>(order_.bytes_per_second);
  MonotonicTime resume =
      std::max(Now(), step_began_ + Duration(static_cast<int64_t>(1e9 * seconds)));
  if (step == Step::kWaits) {
    resume = resume + std::min(DoublingPause(kVerifyPauseMin, waits_++), kVerifyPauseMax);
    EndReplicaIfStalled();
  } else {
    waits_ = 0;
    stalled_since_ = resume;
    if (step != Step::kAdvanced) EndReplica(step == Step::kEnded || place_.check.found() > 0);
  }
  if (resume <= Now()) return Continue();
  order_.executor->PostAt(resume, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->Continue();
  });
}

void ReplicaVerifier::Continue() {
  if (done_ == nullptr) return;
  const bool has_target = target_ + (order_.has_more ? 1 : 0) < order_.targets.size();
  if (!has_target || Now() >= steps_until_ || place_.stalls >= kVerifyStallsMax) return Answer();
  StartStep();
}

void ReplicaVerifier::EndReplica(bool is_reported) {
  if (is_reported) ended_.push_back(place_.check);
  place_.check = ReplicaCheck();
  if (++target_ < order_.targets.size()) place_.check.partition = order_.targets[target_].partition;
  stalled_since_ = std::max(stalled_since_, Now());
  waits_ = 0;
}

void ReplicaVerifier::EndReplicaIfStalled() {
  if (Now() - stalled_since_ < kVerifyStallMax) return;
  ReplicaCheck& check = place_.check;
  // A slow repair says nothing about the next replicas.
  if (check.found() == 0) ++place_.stalls;
  if (check.problem.empty()) check.problem = "The disk doesn't answer.";
  check.problem += Cat(" The verification waited ", ToMillis(kVerifyStallMax) / 1'000, " s.");
  check.StopWaiting();
  EndReplica(/*is_reported=*/true);
}

void ReplicaVerifier::Answer() {
  Result result;
  result.ended = std::move(ended_);
  place_.stalled_ms = std::max<int64_t>(ToMillis(Now() - stalled_since_), 0);
  if (target_ < order_.targets.size()) result.next = place_;
  Finish(std::move(result));
}

// The caller of this function must have a reference to this object: the timer's ends here.
void ReplicaVerifier::Finish(absl::StatusOr<Result> result) {
  if (timer_ != kNoTimer) order_.executor->Cancel(std::exchange(timer_, kNoTimer));
  if (done_ != nullptr) std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace catamaran::broker
