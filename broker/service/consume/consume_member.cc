#include "broker/service/consume/consume_member.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/coordinator/group/resume.h"

namespace catamaran::broker {
namespace {

using client::core::CommitAnswer;
using client::core::kMemberJoins;

// Acknowledged offsets are committed this soon, so that little is read again after a failure.
constexpr Duration kCommitInterval = std::chrono::milliseconds(200);
// Short, since each wait after a failover adds to the consumer's pause.
constexpr client::core::BackoffOptions kMemberBackoff{.max = std::chrono::milliseconds(250)};
// A resume is sent again if it has no answer after this time. The earlier one still counts.
constexpr Duration kResumeAgainAfter = std::chrono::seconds(1);
constexpr Duration kResumeAnswerTime = std::chrono::seconds(10);
// The core's `wake_at` leaves out that a heartbeat with news can be repeated before its usual time.
constexpr Duration kCoreRestMax = std::chrono::milliseconds(50);

bool IsNoMember(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  return reason == Reason::kFencedMemberEpoch || reason == Reason::kUnknownMember;
}

// Repeating the request would give the same answer.
bool IsFinal(const absl::Status& status) {
  return !IsRetriable(ReasonOf(status)) && OutcomeOf(status) == Outcome::kRejected;
}

}  // namespace

ConsumeMember::ConsumeMember(Options options, std::shared_ptr<const MemberCalls> calls,
                             Clock* clock, Random random, PostToStream post)
    : clock_(clock),
      post_(std::move(post)),
      resumable_(options.resumable),
      is_static_(!options.subscription.instance_id.empty()),
      calls_(std::move(calls)),
      identity_(std::move(options.identity)),
      subscription_(std::move(options.subscription)),
      random_(random),
      core_({.commit_interval = kCommitInterval,
             .backoff = kMemberBackoff,
             .was_member = options.was_member},
            Random(random_.Next())),
      token_(options.token),
      processed_(std::move(options.processed)),
      needs_signs_of_life_(options.resumable) {
  if (token_.epoch != kMemberJoins) resume_ = Resume();
  core_.Subscribe(subscription_, clock_->Now());
}

// ---- what has changed ----

ConsumeMember::Changes ConsumeMember::Advance() {
  const MonotonicTime now = clock_->Now();
  if (resume_.has_value() && now >= leave_by_) {
    refusal_ = MakeError(Reason::kOutcomeUnknown,
                         "The group coordinator didn't answer in time, so the offsets might not be "
                         "committed. The member stays in the group until its session times out.");
  }
  if (resume_.has_value() || (!is_core_changed_ && now < core_rests_until_)) return {};

  client::core::MemberCore::Output output = core_.Advance(now);
  // What a run has done can give the next one more to do.
  is_core_changed_ = !output.lost.empty() || !output.revoked.empty() || !output.taken.empty() ||
                     !output.committed.empty() || output.heartbeat.has_value();
  had_uncommitted_ = core_.has_uncommitted();
  Changes changes;
  changes.fenced = std::exchange(was_joined_, is_joined()) && !is_joined() && !core_.is_out();
  changes.lost = std::move(output.lost);
  changes.revoked = std::move(output.revoked);
  changes.taken = std::move(output.taken);
  for (const Partition& partition : changes.lost) starting_.erase(partition.name);
  for (const Partition& partition : changes.revoked) starting_.erase(partition.name);
  changes.assignment = NextAssignment(changes);
  for (const auto& outcome : output.committed) changes.committed.push_back(Report(outcome));

  if (changes.fenced || core_.is_out()) heartbeat_.reset();
  if (output.heartbeat.has_value()) {
    heartbeat_ = std::move(output.heartbeat);
    heartbeat_made_at_ = now;
  }
  commit_ = std::move(output.commit);
  fetch_positions_ = std::move(output.fetch_positions);
  core_wake_at_ = output.wake_at;
  core_rests_until_ = std::min(core_wake_at_, now + kCoreRestMax);
  return changes;
}

// Only assignments carry a new epoch. A token that overtook one could make the client's offset of a
// revoked partition valid again.
std::optional<consume::Assignment> ConsumeMember::NextAssignment(const Changes& changes) {
  // The client of a member that leaves keeps its offsets, in case it must resume to finish that.
  if (resumable_ && aim_ != Aim::kStay) return std::nullopt;
  std::vector<Partition> gone = changes.lost;
  gone.insert(gone.end(), changes.revoked.begin(), changes.revoked.end());
  const bool is_first = !told_assignment_ && is_joined() && !core_.is_looking_up();
  if (!is_first && gone.empty() && changes.taken.empty()) return std::nullopt;

  consume::Assignment assignment;
  if (!std::exchange(told_assignment_, true)) {
    assignment.resumed = resumed_;
    if (resumed_) gone = NotResumed();
    processed_ = Positions();
    continued_ = std::vector<absl::Status>();
    assignment_due_ = kNever;
  }
  assignment.member_id = identity_.member_id;
  // Records of a partition follow only after an assignment that adds it, so this epoch covers them.
  assignment.member_epoch = core_.epoch();
  assignment.partitions = core_.Reading();
  assignment.revoked = std::move(gone);
  if (resumable_) {
    token_.epoch = core_.epoch();
    assignment.resume_token = token();
  }
  return assignment;
}

// An operator can change the committed offsets between the resume and the join.
std::vector<ConsumeMember::Partition> ConsumeMember::NotResumed() const {
  std::set<Partition> partitions;
  for (size_t i = 0; i < processed_.size(); ++i) {
    const auto& [partition, position] = processed_[i];
    const std::optional<client::GroupPosition> stored = core_.StoredPosition(partition.name);
    const bool continues =
        continued_[i].ok() && stored.has_value() && stored->offset == position.offset;
    if (!continues) partitions.insert(partition);
  }
  return {partitions.begin(), partitions.end()};
}

consume::Committed ConsumeMember::Report(const client::core::CommitOutcome& outcome) {
  consume::Committed committed = {.results = outcome.results};
  if (auto asked = open_commits_.extract(outcome.id)) {
    committed.commit_id = asked.mapped().id;
    open_offsets_ -= asked.mapped().offsets;
  }
  for (const auto& [name, status] : outcome.results) {
    if (!status.ok() && IsFinal(status)) starting_.erase(name);
  }
  return committed;
}

MonotonicTime ConsumeMember::wake_at() const {
  if (!resume_.has_value()) return core_wake_at_;
  return std::min(leave_by_, HasSignOfLife() ? resume_->attempt_at : kNever);
}

// ---- offsets ----

void ConsumeMember::MarkStart(const Name& name, Claim claim, Offset offset) {
  ChangeCore().MarkHandled(name, claim, {offset, kNoLeaderEpoch, ""});
  ChangeCore().CommitSoon();
  starting_.insert(name);
}

bool ConsumeMember::IsStarting(const Name& name) const {
  return starting_.contains(name) && !core_.StoredPosition(name).has_value();
}

void ConsumeMember::Release(const Name& name, Claim claim) {
  ChangeCore().Release(name, claim, clock_->Now());
  core_wake_at_ = clock_->Now();
}

void ConsumeMember::Commit(int64_t commit_id, const Positions& positions, bool with_handled) {
  const size_t offsets = std::max<size_t>(positions.size(), 1);
  open_commits_[ChangeCore().Commit(positions, with_handled, clock_->Now())] = {commit_id, offsets};
  open_offsets_ += offsets;
}

// ---- the end ----

void ConsumeMember::Leave(MonotonicTime deadline) {
  const MonotonicTime now = clock_->Now();
  aim_ = Aim::kLeave;
  leave_by_ = std::min(leave_by_, deadline);
  needs_signs_of_life_ = false;
  // The core would wait for the answer to this join.
  if (heartbeat_.has_value() && heartbeat_->epoch == kMemberJoins) {
    ChangeCore().OnHeartbeat(std::exchange(heartbeat_, std::nullopt)->request,
                             absl::CancelledError(), now);
  }
  ChangeCore().Leave(/*keep_place=*/is_static_, now, leave_by_);
  core_wake_at_ = now;
}

void ConsumeMember::Detach() {
  aim_ = Aim::kDetach;
  ChangeCore().CommitSoon();
  core_wake_at_ = clock_->Now();
}

// A heartbeat has an epoch, which a resume fences. Leaving has none, and would remove the
// successor. The coordinator applies a new timeout only from the heartbeat after the one that asks
// for it.
void ConsumeMember::ShortenSession(Duration timeout) {
  if (!is_joined()) return;
  subscription_.session_timeout = timeout;
  short_heartbeats_left_ = 2;
  SendShortSession();
}

void ConsumeMember::SendShortSession() {
  client::core::SendHeartbeat request;
  request.epoch = core_.epoch();
  request.subscription = subscription_;
  request.timeout = kResumeAnswerTime;
  calls_->Heartbeat(identity_, request, [this, post = post_](auto answer) {
    post([this, is_accepted = answer.ok()] {
      short_heartbeats_left_ = is_accepted && is_joined() ? short_heartbeats_left_ - 1 : 0;
      if (short_heartbeats_left_ > 0) SendShortSession();
    });
  });
}

bool ConsumeMember::is_done() const {
  if (!refusal_.ok() || core_.is_out()) return true;
  if (short_heartbeats_left_ > 0) return false;
  return aim_ == Aim::kDetach && (commit_was_fenced_ || !core_.has_uncommitted());
}

// ---- requests ----

void ConsumeMember::SendRequests() {
  if (commit_.has_value()) SendCommit(*std::exchange(commit_, std::nullopt));
  if (aim_ == Aim::kDetach) return;
  if (fetch_positions_.has_value()) {
    SendFetchPositions(*std::exchange(fetch_positions_, std::nullopt));
  }
  if (!HasSignOfLife()) return;
  if (!told_assignment_) assignment_due_ = std::min(assignment_due_, clock_->Now());
  if (resume_.has_value() && clock_->Now() >= resume_->attempt_at) SendResume();
  if (heartbeat_.has_value()) SendHeartbeat();
}

// Even without offsets, the answer shows whether the coordinator still accepts the token's epoch.
void ConsumeMember::SendResume() {
  resume_->attempt_at = clock_->Now() + kResumeAgainAfter;
  calls_->Commit(identity_,
                 {.request = client::core::MemberRequest(kResumeSequenceMin + token_.streams),
                  .epoch = token_.epoch,
                  .positions = processed_,
                  .timeout = kResumeAnswerTime},
                 [this, post = post_, attempt = ++resume_->attempts](CommitAnswer answer) {
                   post([this, attempt, answer = std::move(answer)] {
                     if (resume_.has_value()) OnResumeAnswer(attempt, answer);
                   });
                 });
}

void ConsumeMember::OnResumeAnswer(int attempt, const CommitAnswer& answer) {
  if (answer.ok() && answer->size() == processed_.size()) {
    resumed_ = true;
    continued_ = *answer;
    resume_.reset();
  } else if (IsNoMember(answer.status())) {
    resume_.reset();
  } else if (!answer.ok() && IsFinal(answer.status())) {
    refusal_ = answer.status();
  } else if (attempt == resume_->attempts) {
    resume_->attempt_at = clock_->Now() + BackoffAfter(kMemberBackoff, attempt, random_);
  }
}

void ConsumeMember::SendHeartbeat() {
  const MonotonicTime now = clock_->Now();
  client::core::SendHeartbeat request = *std::exchange(heartbeat_, std::nullopt);
  // The core expects the answer at the same time as if the request had been sent at once.
  request.wait_max = std::max(Duration(0), request.wait_max - (now - heartbeat_made_at_));
  has_sign_of_life_ = false;
  last_heartbeat_ = request.request;
  heartbeat_due_ = std::min(heartbeat_due_, now + request.wait_max);
  calls_->Heartbeat(identity_, request, [this, post = post_, id = request.request](auto answer) {
    post([this, id, answer = std::move(answer)] {
      if (answer.ok() && id == last_heartbeat_) heartbeat_due_ = kNever;
      ChangeCore().OnHeartbeat(id, answer, clock_->Now());
    });
  });
}

void ConsumeMember::SendCommit(const client::core::SendCommit& request) {
  calls_->Commit(identity_, request,
                 [this, post = post_, id = request.request](CommitAnswer answer) {
                   post([this, id, answer = std::move(answer)] {
                     ChangeCore().OnCommit(id, answer, clock_->Now());
                     if (aim_ != Aim::kDetach) return;
                     commit_was_fenced_ |= IsNoMember(answer.status());
                     ChangeCore().CommitSoon();
                   });
                 });
}

void ConsumeMember::SendFetchPositions(const client::core::SendFetchPositions& request) {
  calls_->FetchPositions(identity_, request,
                         [this, post = post_, id = request.request](auto answer) {
                           post([this, id, answer = std::move(answer)] {
                             ChangeCore().OnPositions(id, answer, clock_->Now());
                           });
                         });
}

}  // namespace catamaran::broker
