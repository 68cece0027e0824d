// MemberCore: requests to the group coordinator, and their answers.
//
// The coordinator answers a heartbeat with news (a changed subscription or set of partitions) at
// once. Between these, one heartbeat at a time waits at the coordinator for a new assignment, for
// one interval. News doesn't wait for its end: it's sent in parallel, and only the answer to the
// newest heartbeat counts.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "client/member/access_error.h"
#include "client/member/member_core.h"

namespace catamaran::client::core {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kAnswerTimeoutMin = milliseconds(250);
constexpr Duration kAnswerTimeoutMax = seconds(10);
constexpr Duration kHeartbeatIntervalMin = milliseconds(50);
constexpr Duration kHeartbeatWaitMax = seconds(30);  // GroupService's limit
// This many lost heartbeats in a row end the session.
constexpr int kHeartbeatsPerSession = 3;

// Repeating the request unchanged would give the same answer.
bool IsRefusedForGood(const absl::Status& status) {
  std::optional<ErrorDetail> detail = GetErrorDetail(status);
  if (!detail.has_value()) return false;
  switch (detail->reason) {
    case Reason::kInvalidArgument:
    case Reason::kInvalidTopicName:
    case Reason::kInvalidConfig:
    case Reason::kRequestTooLarge:
    case Reason::kLimitExceeded:
    case Reason::kNotSupported:
    case Reason::kUnsupportedVersion:
    case Reason::kWrongGroupType:
      return true;
    default:
      return IsAccessError(status);
  }
}

bool IsFenced(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  return reason == Reason::kFencedMemberEpoch || reason == Reason::kUnknownMember;
}

// Whether a look-up failed because a transaction has an offset of this partition.
bool IsPendingIn(const absl::Status& status, TopicId topic, PartitionIndex partition) {
  if (NumberIn(status, "partition") != partition.value()) return false;
  const ErrorMetadata metadata = GetErrorDetail(status)->metadata;
  const ErrorMetadata::value_type named("topic_id", topic.uuid.ToString());
  return std::find(metadata.begin(), metadata.end(), named) != metadata.end();
}

}  // namespace

// Doubles after each failure: a coordinator with slow followers might need more time.
Duration MemberCore::AnswerTimeout(int failures) const {
  const Duration first = subscription_.session_timeout / (kHeartbeatsPerSession + 1);
  return std::clamp(first * (1 << std::min(failures, 5)), kAnswerTimeoutMin, kAnswerTimeoutMax);
}

// ---- heartbeats ----

MonotonicTime MemberCore::HeartbeatDue(bool news) const {
  return std::max(heartbeat_retry_at_, news ? MonotonicTime() : heartbeat_due_);
}

std::optional<SendHeartbeat> MemberCore::TakeHeartbeat(MonotonicTime now) {
  if (phase_ == Phase::kOut) return std::nullopt;
  const bool goodbye = IsGoodbye();
  if (goodbye && !may_be_member_) {
    GoOut(absl::OkStatus());
    return std::nullopt;
  }
  Partitions owned = Owned();
  const bool news = goodbye || heartbeat_wanted_ || !subscription_told_ || !(owned_told_ == owned);
  if (heartbeat_.request != kNoMemberRequest) {
    // A new heartbeat replaces only one that is waiting for an assignment. The last heartbeat
    // before leaving replaces all except a join: if the join arrived later, it would create a
    // member without a client.
    const bool overtakes = goodbye ? heartbeat_.epoch > kMemberJoins : !heartbeat_.has_news;
    if (!news || !overtakes) return std::nullopt;
  }
  if (now < HeartbeatDue(news)) return std::nullopt;

  const bool joins = epoch_ == kMemberJoins;
  heartbeat_ = Heartbeat();
  heartbeat_.request = NewRequest();
  heartbeat_.sent_at = now;
  heartbeat_.has_news = news;
  heartbeat_.has_subscription = !goodbye && (joins || !subscription_told_);
  heartbeat_.epoch = !goodbye             ? epoch_
                     : leave_keeps_place_ ? kMemberLeavesPlaceOpen
                                          : kMemberLeaves;
  if (!news) heartbeat_.wait_max = std::min(interval_, kHeartbeatWaitMax);
  if (!goodbye && (joins || owned_told_ != owned)) heartbeat_.owned = std::move(owned);
  heartbeat_wanted_ = false;
  heartbeat_retry_at_ = MonotonicTime();
  may_be_member_ = true;

  SendHeartbeat send;
  send.request = heartbeat_.request;
  send.coordinator = coordinator_;
  send.epoch = heartbeat_.epoch;
  if (heartbeat_.has_subscription) send.subscription = subscription_;
  send.owned = heartbeat_.owned;
  send.wait_max = heartbeat_.wait_max;
  send.timeout = heartbeat_.wait_max + AnswerTimeout(joins ? heartbeat_failures_ : 0);
  heartbeat_.deadline = now + send.timeout;
  return send;
}

void MemberCore::OnHeartbeat(MemberRequest request, const absl::StatusOr<HeartbeatAnswer>& answer,
                             MonotonicTime now) {
  if (request != heartbeat_.request || request == kNoMemberRequest) return;
  const Heartbeat asked = std::exchange(heartbeat_, Heartbeat());
  if (asked.epoch < kMemberJoins && (answer.ok() || IsFenced(answer.status()))) {
    if (phase_ == Phase::kLeaving) return GoOut(absl::OkStatus());
    // The member should read again, although it had left: it joins again.
    LoseAll(MakeError(Reason::kFencedMemberEpoch, "The member has left its group."));
    trouble_ = absl::OkStatus();
  } else if (!answer.ok()) {
    HeartbeatFailed(asked, answer.status(), now);
  } else if (answer->epoch <= kMemberJoins || answer->epoch < epoch_) {
    HeartbeatFailed(asked, absl::InternalError("the group coordinator returned an older epoch"),
                    now);
  } else {
    AcceptHeartbeat(asked, *answer, now);
  }
}

void MemberCore::AcceptHeartbeat(const Heartbeat& asked, const HeartbeatAnswer& answer,
                                 MonotonicTime now) {
  trouble_ = absl::OkStatus();
  heartbeat_failures_ = 0;
  const bool new_epoch = answer.epoch != epoch_;
  if (new_epoch) commits_.RetryNow();
  epoch_ = answer.epoch;
  session_end_ = asked.sent_at + subscription_.session_timeout;
  interval_ = std::clamp(
      answer.interval, kHeartbeatIntervalMin,
      std::max(kHeartbeatIntervalMin, subscription_.session_timeout / kHeartbeatsPerSession));
  if (asked.has_subscription) subscription_told_ = true;
  if (asked.owned.has_value()) owned_told_ = asked.owned;

  std::map<TopicPartition, TopicId> target;
  if (phase_ == Phase::kIn) {
    const Partitions assigned = answer.assignment.value_or(owned_told_.value_or(Partitions()));
    for (const GroupPartition& partition : assigned) target[partition.name] = partition.topic_id;
  }
  // The heartbeat listed exactly its previous assignment, so no partition is left to be released.
  const bool released = asked.owned.has_value() && asked.epoch == answer.epoch &&
                        std::all_of(asked.owned->begin(), asked.owned->end(), [&](const auto& p) {
                          auto it = target_.find(p.name);
                          return it != target_.end() && it->second == p.topic_id;
                        });
  if (released && phase_ == Phase::kIn) release_by_ = kNever;
  const bool changed = new_epoch || target != target_;
  target_ = std::move(target);
  target_not_before_ = asked.epoch == kMemberJoins ? asked.sent_at : heard_;
  heard_ = asked.sent_at;
  // The list of partitions confirms the assignment of the epoch that it's sent with. Besides, a new
  // coordinator might not have received the list that its predecessor got.
  const bool moved = last_coordinator_ != kNoBroker && last_coordinator_ != answer.coordinator;
  if (new_epoch || moved) owned_told_.reset();
  coordinator_ = last_coordinator_ = answer.coordinator;

  Reconcile();
  const bool waited = asked.has_news || now - asked.sent_at >= asked.wait_max / 2;
  heartbeat_due_ = changed || waited ? now : asked.sent_at + interval_;
}

void MemberCore::HeartbeatFailed(const Heartbeat& asked, const absl::Status& status,
                                 MonotonicTime now) {
  AskAnyBroker();
  if (IsRefusedForGood(status)) {
    GoOut(status);
    return;
  }
  if (IsFenced(status)) LoseAll(status);
  trouble_ = status;
  if (asked.owned.has_value()) owned_told_.reset();  // it's unknown whether it arrived
  ++heartbeat_failures_;
  heartbeat_retry_at_ = now + BackoffAfter(options_.backoff, heartbeat_failures_, random_);
  heartbeat_due_ = heartbeat_retry_at_;
}

// ---- committed offsets ----

std::optional<SendCommit> MemberCore::TakeCommit(MonotonicTime now) {
  if (epoch_ == kMemberJoins || commit_request_ != kNoMemberRequest) return std::nullopt;
  std::vector<PositionOfPartition> positions = commits_.Take(now);
  if (positions.empty()) return std::nullopt;
  commit_request_ = NewRequest();
  commit_epoch_ = epoch_;
  commit_deadline_ = now + AnswerTimeout();
  return SendCommit{commit_request_, coordinator_, epoch_, std::move(positions), AnswerTimeout()};
}

void MemberCore::OnCommit(MemberRequest request, const CommitAnswer& answer, MonotonicTime now) {
  if (request != commit_request_ || request == kNoMemberRequest) return;
  commit_request_ = kNoMemberRequest;
  const std::vector<PositionOfPartition> stored = commits_.OnAnswer(answer, now, &random_);
  for (const PositionOfPartition& position : stored) {
    auto it = held_.find(position.partition.name);
    if (it != held_.end()) it->second.stored = position.position;
  }
  const bool fenced = IsFenced(answer.status());
  if (fenced && commit_epoch_ == epoch_) {
    heartbeat_wanted_ = true;  // its answer shows the member's state
  } else if (fenced) {
    commits_.RetryNow();
  } else if (!answer.ok()) {
    AskAnyBroker();
  }
}

std::optional<SendFetchPositions> MemberCore::TakeFetchPositions(MonotonicTime now) {
  if (positions_.request != kNoMemberRequest || now < positions_retry_at_) return std::nullopt;
  const auto is_unknown = [](const Held& held) {
    return held.stage == Stage::kLookedUp && !held.position_known;
  };
  // A partition that waits for a long transaction must not hold up the others.
  int64_t fewest = INT64_MAX;
  for (const auto& [name, held] : held_) {
    if (is_unknown(held)) fewest = std::min(fewest, held.times_pending);
  }
  SendFetchPositions send;
  for (const auto& [name, held] : held_) {
    if (!is_unknown(held) || held.times_pending > fewest) continue;
    send.partitions.push_back({name, held.topic_id});
    positions_.asked.emplace(name, held.claim);
  }
  if (send.partitions.empty()) return std::nullopt;
  send.request = positions_.request = NewRequest();
  send.coordinator = coordinator_;
  send.timeout = AnswerTimeout(positions_failures_);
  positions_.deadline = now + send.timeout;
  return send;
}

void MemberCore::OnPositions(MemberRequest request, const FetchPositionsAnswer& answer,
                             MonotonicTime now) {
  if (request != positions_.request || request == kNoMemberRequest) return;
  const PositionsRequest asked = std::exchange(positions_, PositionsRequest());
  if (IsAccessError(answer.status())) return GoOut(answer.status());
  const bool none = ReasonOf(answer.status()) == Reason::kUnknownGroup;
  if (!answer.ok() && !none) return PositionsFailed(answer.status(), now);
  positions_failures_ = 0;
  for (const auto& [name, claim] : asked.asked) {
    auto it = held_.find(name);
    if (it != held_.end() && it->second.claim == claim) it->second.position_known = true;
  }
  if (none) return;
  for (const PositionOfPartition& position : *answer) {
    auto it = held_.find(position.partition.name);
    // A committed offset of a deleted topic doesn't apply to a recreated one.
    const TopicId& topic_id = position.partition.topic_id;
    if (it == held_.end() || it->second.topic_id != topic_id) continue;
    if (it->second.stage == Stage::kLookedUp) it->second.stored = position.position;
  }
}

void MemberCore::PositionsFailed(const absl::Status& status, MonotonicTime now) {
  trouble_ = status;
  if (ReasonOf(status) == Reason::kTransactionPending) {
    for (auto& [name, held] : held_) {
      if (!IsPendingIn(status, held.topic_id, name.partition)) continue;
      if (++held.times_pending == 1) return;  // the others are looked up at once
    }
  } else {
    AskAnyBroker();
  }
  ++positions_failures_;
  positions_retry_at_ = now + BackoffAfter(options_.backoff, positions_failures_, random_);
}

// ---- time ----

void MemberCore::GiveUpRequests(MonotonicTime now) {
  const absl::Status late =
      absl::DeadlineExceededError("the group coordinator didn't answer in time");
  if (heartbeat_.request != kNoMemberRequest && heartbeat_.deadline <= now) {
    OnHeartbeat(heartbeat_.request, late, now);
  }
  if (commit_request_ != kNoMemberRequest && commit_deadline_ <= now) {
    OnCommit(commit_request_, late, now);
  }
  if (positions_.request != kNoMemberRequest && positions_.deadline <= now) {
    OnPositions(positions_.request, late, now);
  }
}

MonotonicTime MemberCore::NextWake() const {
  if (phase_ == Phase::kOut) return kNever;
  MonotonicTime wake = std::min({leave_by_, session_end_, commits_.next_wake()});
  wake = std::min(
      wake, heartbeat_.request != kNoMemberRequest ? heartbeat_.deadline : HeartbeatDue(false));
  if (commit_request_ != kNoMemberRequest) wake = std::min(wake, commit_deadline_);
  if (positions_.request != kNoMemberRequest) wake = std::min(wake, positions_.deadline);
  for (const auto& [name, held] : held_) {
    if (held.stage > Stage::kRead) wake = std::min(wake, release_by_);
    if (held.stage == Stage::kLookedUp && positions_.request == kNoMemberRequest) {
      wake = std::min(wake, positions_retry_at_);
    }
    if (held.handled_is_unsaid && options_.commit_interval > Duration(0)) {
      wake = std::min(wake, next_automatic_commit_);
    }
  }
  return wake;
}

}  // namespace catamaran::client::core
