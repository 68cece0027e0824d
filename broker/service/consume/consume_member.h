// The membership behind a Consume stream: it drives a MemberCore, resumes the membership of an
// earlier stream, and lets heartbeats depend on the client. README.md has the rules.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/executor.h"
#include "broker/service/consume/member_calls.h"
#include "broker/service/consume/messages.h"
#include "broker/service/consume/resume_token.h"
#include "client/member/member_core.h"

namespace catamaran::broker {

// Runs a task on a stream's executor, and then lets the stream advance. It drops the task if the
// stream has ended. Thread-safe.
using PostToStream = std::function<void(Task)>;

// Used only on the stream's executor. After every event: Advance, then SendRequests.
class ConsumeMember {
 public:
  using Name = client::TopicPartition;
  using Claim = client::core::Claim;
  using Partition = client::core::GroupPartition;
  using Positions = std::vector<client::core::PositionOfPartition>;

  struct Options {
    MemberIdentity identity;
    client::GroupSubscription subscription;
    ResumeToken token;
    bool resumable = false;
    bool was_member = false;  // the token is from an earlier stream
    Positions processed;      // under the token's epoch
  };
  struct Changes {
    bool fenced = false;  // the membership has ended, and the member would join again
    std::vector<Partition> lost;
    std::vector<Partition> revoked;
    std::vector<client::core::MemberCore::Taken> taken;
    std::optional<consume::Assignment> assignment;
    std::vector<consume::Committed> committed;
  };

  ConsumeMember(Options options, std::shared_ptr<const MemberCalls> calls, Clock* clock,
                Random random, PostToStream post);

  Changes Advance();
  void SendRequests();
  MonotonicTime wake_at() const;

  // The client has sent a message. That allows one more heartbeat of a resumable member.
  void OnSignOfLife() { has_sign_of_life_ = true; }
  bool awaits_sign_of_life() const { return heartbeat_.has_value() && !has_sign_of_life_; }

  void MarkHandled(const Name& name, Claim claim, client::GroupPosition position) {
    // The core runs again anyway while it has offsets to commit.
    (had_uncommitted_ ? core_ : ChangeCore()).MarkHandled(name, claim, std::move(position));
  }
  void MarkMoved(const Name& name, Claim claim, client::GroupPosition position) {
    ChangeCore().MarkMoved(name, claim, std::move(position));
  }
  // Commits the offset at which a group without a committed offset starts.
  void MarkStart(const Name& name, Claim claim, Offset offset);
  // Whether that commit is still in progress.
  bool IsStarting(const Name& name) const;
  void Release(const Name& name, Claim claim);
  // Changes::committed has the answer, with `commit_id`.
  void Commit(int64_t commit_id, const Positions& positions, bool with_handled);
  // The number of offsets in unanswered commits. A commit without offsets counts as one.
  size_t open_offsets() const { return open_offsets_; }

  // Releases all partitions and leaves the group. is_done() at `deadline` at the latest.
  void Leave(MonotonicTime deadline);
  // Only commits what was handled. The membership remains, for another stream or until it times
  // out. is_done() when nothing is left to commit.
  void Detach();
  // After Detach(): lets the membership time out after `timeout`, unless another stream has resumed
  // it, or does so in time. If the coordinator doesn't answer, the session timeout still applies.
  void ShortenSession(Duration timeout);
  // Later calls are served although the caller's login has expired.
  void IgnoreExpiry() { identity_.caller.expires = TimestampMs(0); }
  bool is_done() const;
  // Why the group has rejected the member. OK if it hasn't.
  const absl::Status& refusal() const { return refusal_.ok() ? core_.status() : refusal_; }

  bool is_joined() const { return core_.epoch() != client::core::kMemberJoins; }
  std::string token() const { return token_.Serialize(); }
  // Since when the member has lacked an answer of the coordinator, without which it can't continue.
  // kNever: it lacks none.
  MonotonicTime unanswered_since() const { return std::min(heartbeat_due_, assignment_due_); }

 private:
  enum class Aim : uint8_t { kStay, kLeave, kDetach };
  // The commit of Options::processed, which precedes the join.
  struct Resume {
    int attempts = 0;
    MonotonicTime attempt_at;  // the next attempt, which doesn't wait for an overdue answer
  };
  struct OpenCommit {
    int64_t id = 0;  // the client's commit id
    size_t offsets = 0;
  };

  // Every change of the core must go through this accessor.
  client::core::MemberCore& ChangeCore() {
    is_core_changed_ = true;
    return core_;
  }
  bool HasSignOfLife() const { return has_sign_of_life_ || !needs_signs_of_life_; }
  void SendResume();
  void OnResumeAnswer(int attempt, const client::core::CommitAnswer& answer);
  void SendHeartbeat();
  void SendShortSession();
  void SendCommit(const client::core::SendCommit& request);
  void SendFetchPositions(const client::core::SendFetchPositions& request);
  std::optional<consume::Assignment> NextAssignment(const Changes& changes);
  std::vector<Partition> NotResumed() const;
  consume::Committed Report(const client::core::CommitOutcome& outcome);

  Clock* const clock_;
  const PostToStream post_;
  const bool resumable_;
  const bool is_static_;
  const std::shared_ptr<const MemberCalls> calls_;
  MemberIdentity identity_;
  client::GroupSubscription subscription_;
  Random random_;
  client::core::MemberCore core_;
  ResumeToken token_;

  Aim aim_ = Aim::kStay;
  MonotonicTime leave_by_ = kNever;
  absl::Status refusal_;  // before the join
  bool was_joined_ = false;
  bool told_assignment_ = false;
  bool commit_was_fenced_ = false;  // since Detach()
  int short_heartbeats_left_ = 0;   // of ShortenSession()

  std::optional<Resume> resume_;         // Invariant: the core doesn't run while it's set
  Positions processed_;                  // until the first assignment
  std::vector<absl::Status> continued_;  // for each of processed_: whether it was committed
  bool resumed_ = false;

  bool needs_signs_of_life_;
  bool has_sign_of_life_ = false;  // since the last heartbeat
  // Requests of the core that aren't sent yet. A heartbeat can wait long for a sign of life.
  std::optional<client::core::SendHeartbeat> heartbeat_;
  MonotonicTime heartbeat_made_at_;
  std::optional<client::core::SendCommit> commit_;
  std::optional<client::core::SendFetchPositions> fetch_positions_;
  MonotonicTime core_wake_at_ = kNever;
  // A run of the core looks at all partitions, so most events of a busy stream skip it.
  bool is_core_changed_ = true;   // since its last run began
  bool had_uncommitted_ = false;  // after its last run
  MonotonicTime core_rests_until_;

  client::core::MemberRequest last_heartbeat_ = client::core::kNoMemberRequest;
  MonotonicTime heartbeat_due_ = kNever;   // for the first heartbeat since the last success
  MonotonicTime assignment_due_ = kNever;  // from the first request until the first assignment

  std::map<client::core::CommitId, OpenCommit> open_commits_;
  size_t open_offsets_ = 0;  // Invariant: the sum of open_commits_
  std::set<Name> starting_;
};

}  // namespace catamaran::broker
