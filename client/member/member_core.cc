// MemberCore: the member's partitions, and which of their records were handled. Requests:
// member_heartbeat.cc.
#include "client/member/member_core.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace catamaran::client::core {
namespace {

// The part of the time for leaving that is used to release partitions. The rest is for the last
// heartbeat.
constexpr int kReleaseTimeQuarters = 3;

absl::Status NotHeld(const TopicPartition& name) {
  return MakeError(
      Reason::kFencedMemberEpoch,
      absl::StrCat(name.topic, "-", name.partition.value(),
                   " is no longer assigned to this member, so its offset can't be committed. The "
                   "member that has the partition now resumes at the last committed offset."),
      {{"topic", name.topic}, {"partition", absl::StrCat(name.partition.value())}});
}

// A nil id stands for any topic with the name.
bool IsOfTopic(const GroupPartition& partition, TopicId topic_id) {
  return partition.topic_id.uuid.is_nil() || partition.topic_id == topic_id;
}

}  // namespace

MemberCore::MemberCore(MemberOptions options, Random random)
    : options_(options),
      random_(random),
      may_be_member_(options.was_member),
      commits_(options.backoff) {}

void MemberCore::Subscribe(GroupSubscription subscription, MonotonicTime now) {
  if (phase_ == Phase::kOut) heartbeat_due_ = heartbeat_retry_at_ = now;
  phase_ = Phase::kIn;
  leave_by_ = kNever;
  status_ = absl::OkStatus();
  subscription_ = std::move(subscription);
  subscription_told_ = false;
  heartbeat_.has_subscription = false;
}

void MemberCore::Leave(bool keep_place, MonotonicTime now, MonotonicTime deadline) {
  if (phase_ == Phase::kOut) return;
  phase_ = Phase::kLeaving;
  leave_keeps_place_ = keep_place;
  leave_by_ = deadline;
  const MonotonicTime release_by = now + (deadline - now) / 4 * kReleaseTimeQuarters;
  target_.clear();
  Reconcile();
  release_by_ = std::min(release_by_, release_by);
}

std::vector<GroupPartition> MemberCore::TakeLost(MonotonicTime now) {
  Expire(now);
  return std::exchange(lost_, {});
}

MemberCore::Output MemberCore::Advance(MonotonicTime now) {
  Expire(now);
  GiveUpRequests(now);
  commits_.GiveUp(now);
  DropReleased(now);
  Reconcile();
  CommitAutomatically(now);

  Output output;
  output.lost = std::exchange(lost_, {});
  for (auto& [name, held] : held_) {
    if (held.stage == Stage::kFinishing && !std::exchange(held.revoke_reported, true)) {
      output.revoked.push_back({name, held.topic_id});
    }
    if (held.stage == Stage::kLookedUp && held.position_known) {
      held.stage = Stage::kRead;
      output.taken.push_back({{name, held.topic_id}, held.claim, held.stored});
    }
  }
  output.heartbeat = TakeHeartbeat(now);
  output.commit = TakeCommit(now);
  output.fetch_positions = TakeFetchPositions(now);
  for (CommitOutcome& outcome : commits_.TakeOutcomes()) {
    const bool failed = std::any_of(outcome.results.begin(), outcome.results.end(),
                                    [](const PositionResult& r) { return !r.status.ok(); });
    OnOutcome(outcome);
    if (outcome.id == kAutomaticCommit && !failed) continue;
    output.committed.push_back(std::move(outcome));
  }
  output.wake_at = NextWake();
  return output;
}

// ---- partitions ----

MemberCore::Partitions MemberCore::Owned() const {
  Partitions owned;
  for (const auto& [name, held] : held_) owned.push_back({name, held.topic_id});
  return owned;
}

bool MemberCore::IsTarget(const TopicPartition& name, const Held& held) const {
  auto it = target_.find(name);
  return it != target_.end() && it->second == held.topic_id;
}

void MemberCore::Reconcile() {
  for (auto it = held_.begin(); it != held_.end();) {
    Held& held = it->second;
    if (IsTarget(it->first, held)) {
      ++it;
    } else if (held.stage == Stage::kLookedUp) {
      it = held_.erase(it);
    } else {
      if (held.stage == Stage::kRead) held.stage = Stage::kFinishing;
      release_by_ = std::min(release_by_, target_not_before_ + subscription_.rebalance_timeout);
      ++it;
    }
  }
  if (phase_ != Phase::kIn) return;
  for (const auto& [name, topic_id] : target_) {
    auto [it, added] = held_.try_emplace(name);
    if (!added) continue;  // also while it is being released: it is added again afterwards
    it->second.topic_id = topic_id;
    it->second.claim = last_claim_ = Claim(last_claim_.value() + 1);
  }
}

void MemberCore::Expire(MonotonicTime now) {
  if (phase_ == Phase::kOut) return;
  if (now >= leave_by_) {
    GoOut(absl::OkStatus());
    return;
  }
  if (now >= session_end_) {
    LoseAll(MakeError(Reason::kFencedMemberEpoch,
                      "The member's session timed out, because it had no contact with the group "
                      "coordinator. It joins again automatically."));
    return;
  }
  const bool overdue =
      now >= release_by_ && std::any_of(held_.begin(), held_.end(), [](const auto& item) {
        return item.second.stage == Stage::kFinishing;
      });
  if (!overdue) return;
  LoseAll(
      MakeError(Reason::kFencedMemberEpoch,
                "The member didn't release revoked partitions within rebalance_timeout, or before "
                "it was removed. Process fewer records at a time, or raise rebalance_timeout."));
}

void MemberCore::LoseAll(const absl::Status& why) {
  for (const auto& [name, held] : held_) {
    commits_.Drop(name, why);
    if (held.stage == Stage::kRead || held.stage == Stage::kFinishing) {
      lost_.push_back({name, held.topic_id});
    }
  }
  held_.clear();
  released_.clear();
  target_.clear();
  commits_.ForgetRequest();
  commit_request_ = kNoMemberRequest;
  positions_ = PositionsRequest();
  trouble_ = why;
  epoch_ = kMemberJoins;
  session_end_ = release_by_ = kNever;
  heartbeat_ = Heartbeat();
  heartbeat_due_ = MonotonicTime();
  subscription_told_ = false;
  owned_told_.reset();
}

void MemberCore::GoOut(const absl::Status& status) {
  LoseAll(status.ok() ? MakeError(Reason::kFencedMemberEpoch, "The member has left its group.")
                      : status);
  phase_ = Phase::kOut;
  status_ = status;
  trouble_ = absl::OkStatus();
  leave_by_ = kNever;
  may_be_member_ = false;
}

void MemberCore::DropReleased(MonotonicTime now) {
  for (auto it = held_.begin(); it != held_.end();) {
    const auto& [name, held] = *it;
    if (held.stage == Stage::kReleased && release_by_ <= now) {
      commits_.Drop(
          name, MakeError(Reason::kDeadlineExceeded,
                          "The offset couldn't be committed before the partition was revoked."));
    }
    const bool gone = held.stage == Stage::kReleased && !commits_.Has(name);
    if (gone && held.stored.has_value()) {
      if (released_.size() >= kPositionsPerCommitMax) released_.clear();
      released_[name] = {{name, held.topic_id}, *held.stored};
    }
    it = gone ? held_.erase(it) : std::next(it);
  }
}

void MemberCore::Release(const TopicPartition& name, Claim claim, MonotonicTime now) {
  auto it = held_.find(name);
  if (it == held_.end() || it->second.claim != claim) return;
  Held& held = it->second;
  if (held.stage != Stage::kFinishing) return;
  held.stage = Stage::kReleased;
  if (options_.commit_interval == Duration(0)) return;
  if (!std::exchange(held.handled_is_unsaid, false)) return;
  commits_.Add(kAutomaticCommit, {{{name, held.topic_id}, *held.handled}}, {},
               std::min(now + options_.commit_timeout, release_by_));
}

std::vector<GroupPartition> MemberCore::Reading() const {
  Partitions reading;
  for (const auto& [name, held] : held_) {
    if (held.stage == Stage::kRead) reading.push_back({name, held.topic_id});
  }
  return reading;
}

bool MemberCore::is_settled() const {
  return phase_ == Phase::kIn && epoch_ != kMemberJoins && held_.size() == target_.size() &&
         owned_told_ == Owned() && std::all_of(held_.begin(), held_.end(), [](const auto& item) {
           return item.second.stage == Stage::kRead;
         });
}

bool MemberCore::is_looking_up() const {
  return std::any_of(held_.begin(), held_.end(), [](const auto& item) {
    return item.second.stage == Stage::kLookedUp && item.second.times_pending == 0;
  });
}

// ---- offsets ----

MemberCore::Held* MemberCore::FindRead(const TopicPartition& name, Claim claim) {
  auto it = held_.find(name);
  if (it == held_.end() || it->second.claim != claim) return nullptr;
  Held& held = it->second;
  return held.stage == Stage::kRead || held.stage == Stage::kFinishing ? &held : nullptr;
}

void MemberCore::MarkHandled(const TopicPartition& name, Claim claim, GroupPosition position) {
  const Held* const held = FindRead(name, claim);
  if (held == nullptr || held->handled == position) return;
  // Its start offset is already committed.
  if (!held->handled.has_value() && held->stored.has_value() &&
      held->stored->offset == position.offset) {
    return;
  }
  MarkMoved(name, claim, std::move(position));
}

void MemberCore::MarkMoved(const TopicPartition& name, Claim claim, GroupPosition position) {
  Held* const held = FindRead(name, claim);
  if (held == nullptr) return;
  held->handled = std::move(position);
  held->handled_is_unsaid = true;
}

std::optional<GroupPosition> MemberCore::StoredPosition(const TopicPartition& name) const {
  auto it = held_.find(name);
  return it == held_.end() ? std::nullopt : it->second.stored;
}

CommitId MemberCore::Commit(MonotonicTime now) {
  std::vector<std::pair<TopicPartition, GroupPosition>> positions;
  for (auto& [name, held] : held_) {
    if (held.stage == Stage::kReleased) continue;  // already being committed
    // Includes offsets that an automatic commit is sending now: this commit waits for its result.
    if (!held.handled.has_value() || held.handled == held.stored) continue;
    held.replaced_is_unsaid = true;
    positions.emplace_back(name, *held.handled);
  }
  return Commit(positions, now);
}

CommitId MemberCore::Commit(const std::vector<std::pair<TopicPartition, GroupPosition>>& positions,
                            MonotonicTime now) {
  std::vector<PositionOfPartition> of_any_topic;
  for (const auto& [name, position] : positions) of_any_topic.push_back({{name, {}}, position});
  return Commit(of_any_topic, /*with_handled=*/false, now);
}

CommitId MemberCore::Commit(const std::vector<PositionOfPartition>& positions, bool with_handled,
                            MonotonicTime now) {
  std::vector<PositionOfPartition> to_send;
  std::vector<PositionResult> known;
  for (const PositionOfPartition& asked : positions) {
    const TopicPartition& name = asked.partition.name;
    auto it = held_.find(name);
    const bool held = it != held_.end() && IsOfTopic(asked.partition, it->second.topic_id) &&
                      (it->second.stage == Stage::kRead || it->second.stage == Stage::kFinishing);
    if (held) {
      // The user's offset is newer than one that was marked as handled before.
      it->second.replaced_is_unsaid |= std::exchange(it->second.handled_is_unsaid, false);
      to_send.push_back({{name, it->second.topic_id}, asked.position});
    } else if (!with_handled || !WasReleasedAt(asked)) {
      known.push_back({name, NotHeld(name)});
    } else if (!commits_.Has(name)) {
      known.push_back({name, absl::OkStatus()});
    }
  }
  for (auto& [name, held] : held_) {
    if (!with_handled || !std::exchange(held.handled_is_unsaid, false)) continue;
    held.replaced_is_unsaid = true;
    to_send.push_back({{name, held.topic_id}, *held.handled});
  }
  last_commit_ = CommitId(last_commit_.value() + 1);
  commits_.Add(last_commit_, to_send, std::move(known), now + options_.commit_timeout);
  for (const auto& [name, held] : held_) {
    if (with_handled && commits_.Has(name)) commits_.AlsoAwait(name);
  }
  return last_commit_;
}

// Whether the commit at the partition's release covers the position, or will if it succeeds.
bool MemberCore::WasReleasedAt(const PositionOfPartition& asked) const {
  const TopicPartition& name = asked.partition.name;
  const auto covers = [&](TopicId topic_id, const std::optional<GroupPosition>& last) {
    return IsOfTopic(asked.partition, topic_id) && last.has_value() &&
           asked.position.offset <= last->offset;
  };
  if (auto it = held_.find(name); it != held_.end() && it->second.stage == Stage::kReleased) {
    const Held& held = it->second;
    return covers(held.topic_id, commits_.Has(name) ? commits_.Newest(name) : held.stored);
  }
  const auto it = released_.find(name);
  return it != released_.end() && covers(it->second.partition.topic_id, it->second.position);
}

bool MemberCore::has_uncommitted() const {
  return std::any_of(held_.begin(), held_.end(), [this](const auto& item) {
    return item.second.handled_is_unsaid || commits_.Has(item.first);
  });
}

void MemberCore::CommitAutomatically(MonotonicTime now) {
  if (options_.commit_interval == Duration(0) || now < next_automatic_commit_) return;
  std::vector<PositionOfPartition> positions;
  for (auto& [name, held] : held_) {
    if (!std::exchange(held.handled_is_unsaid, false)) continue;
    positions.push_back({{name, held.topic_id}, *held.handled});
  }
  if (positions.empty()) return;
  next_automatic_commit_ = now + options_.commit_interval;
  commits_.Add(kAutomaticCommit, positions, {}, now + options_.commit_timeout);
}

// If an explicit commit fails, the offset that it replaced counts again, unless a newer one is
// being committed.
void MemberCore::OnOutcome(const CommitOutcome& outcome) {
  const bool automatic = outcome.id == kAutomaticCommit;
  for (const auto& [name, status] : outcome.results) {
    auto it = held_.find(name);
    if (it == held_.end()) continue;
    Held& held = it->second;
    if (status.ok()) {
      if (!automatic) held.replaced_is_unsaid = false;
    } else if (!commits_.Has(name)) {
      const bool again = automatic || std::exchange(held.replaced_is_unsaid, false);
      held.handled_is_unsaid |= again && held.handled.has_value();
    }
  }
}

void MemberCore::CheckInvariants() const {
  commits_.CheckInvariants();
  CATAMARAN_CHECK(epoch_ != kMemberJoins || held_.empty(), "holds partitions without an epoch");
  CATAMARAN_CHECK(phase_ != Phase::kOut || held_.empty(), "holds partitions though it has left");
  CATAMARAN_CHECK((epoch_ == kMemberJoins) == (session_end_ == kNever), "a session without end");
  for (const auto& [name, held] : held_) {
    CATAMARAN_CHECK(release_by_ != kNever || held.stage < Stage::kFinishing || IsTarget(name, held),
                    name.topic);
    CATAMARAN_CHECK(!held.handled_is_unsaid || held.handled.has_value(), name.topic);
  }
}

}  // namespace catamaran::client::core
