// A member's side of the group protocol (KIP-848), without threads, clock or network. It says which
// partitions to read and commits the offsets of processed records, but doesn't read records itself.
// The C++ client and the broker's Consume stream both use this core.
//
// clang-format off
//   core.Subscribe(subscription, now);
//   after every event:  Output out = core.Advance(now); execute it in the order of its fields;
//                       call Advance again at out.wake_at or at the next event
// clang-format on
//
// The states of a partition:
//
// clang-format off
//   looked up   assigned by the coordinator; its committed offset is being fetched
//   read        reported as `taken`; the driver reads it and calls MarkHandled
//   finishing   reported as `revoked`; the driver returns no more of its records, and calls Release
//               when the returned ones are processed or no longer matter
//   released    the last offsets are being committed; then the coordinator can assign it to others
//   gone
// clang-format on
//
// If the member is fenced or its session times out, its partitions go to `gone` immediately and are
// reported as `lost`.
//
// The session timeout counts from when the last answered heartbeat was sent. That is never later
// than on the coordinator, so this member stops before another one starts. A process that was
// paused notices this in its next Advance, so call Advance before you return records. One owner.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "base/random.h"
#include "client/member/backoff.h"
#include "client/member/commit_queue.h"
#include "client/member/member_messages.h"

namespace catamaran::client::core {

inline constexpr Duration kCommitIntervalDefault = std::chrono::seconds(5);
inline constexpr Duration kCommitTimeoutDefault = std::chrono::seconds(30);

struct MemberOptions {
  // Interval of automatic commits of the offsets passed to MarkHandled. They are also committed
  // before a partition is released. 0: only Commit commits offsets.
  Duration commit_interval = kCommitIntervalDefault;
  // Time limit for a commit, including retries.
  Duration commit_timeout = kCommitTimeoutDefault;
  BackoffOptions backoff;
  // Another core has used this member id, so the coordinator must be told when this one leaves.
  bool was_member = false;
};

// Identifies one assignment of a partition. Calls for an earlier assignment are ignored.
struct ClaimTag : IdTag<false> {};
using Claim = StrongId<ClaimTag, int64_t>;

class MemberCore {
 public:
  struct Taken {
    GroupPartition partition;
    Claim claim;
    // Absent: there is no committed offset, so the reset policy decides.
    std::optional<GroupPosition> position;
  };
  struct Output {
    // 1. Another member might already have these: stop reading immediately. Their offsets can't be
    //    committed anymore.
    std::vector<GroupPartition> lost;
    // 2. Revoked: return no more of their records, and call Release.
    std::vector<GroupPartition> revoked;
    // 3. Start to read these.
    std::vector<Taken> taken;
    // 4. Outcomes of Commit; of automatic commits only those that failed, as kAutomaticCommit.
    std::vector<CommitOutcome> committed;
    // 5. Send these.
    std::optional<SendHeartbeat> heartbeat;
    std::optional<SendCommit> commit;
    std::optional<SendFetchPositions> fetch_positions;
    MonotonicTime wake_at = kNever;
  };

  MemberCore(MemberOptions options, Random random);
  MemberCore(const MemberCore&) = delete;
  MemberCore& operator=(const MemberCore&) = delete;

  // Joins the group, or changes the member's subscription.
  void Subscribe(GroupSubscription subscription, MonotonicTime now);
  // Releases all partitions (reported as `revoked`), then leaves the group. Partitions that aren't
  // released at `deadline` are lost. With `keep_place`, a static member's partitions stay assigned
  // to it until it returns.
  void Leave(bool keep_place, MonotonicTime now, MonotonicTime deadline);
  // Neither a member nor about to be one.
  bool is_out() const { return phase_ == Phase::kOut; }
  // Why the group rejected the member. It doesn't retry until Subscribe is called. OK otherwise.
  const absl::Status& status() const { return status_; }
  // The temporary problem that the member is retrying, for a person. OK: none.
  const absl::Status& trouble() const { return trouble_; }

  Output Advance(MonotonicTime now);
  // Like Advance, but returns only Output::lost. For moments at which nothing can be sent.
  std::vector<GroupPartition> TakeLost(MonotonicTime now);

  // All records below the position have been processed.
  void MarkHandled(const TopicPartition& name, Claim claim, GroupPosition position);
  // Reading continues at the position. It's committed even if it was marked before, since an
  // explicit commit might have replaced it.
  void MarkMoved(const TopicPartition& name, Claim claim, GroupPosition position);
  // A revoked partition's reader has finished.
  void Release(const TopicPartition& name, Claim claim, MonotonicTime now);

  // Commits the offsets passed to MarkHandled, or these. An Output has the outcome.
  CommitId Commit(MonotonicTime now);
  // Makes the next Advance commit all marked offsets, without waiting for commit_interval.
  void CommitSoon() { next_automatic_commit_ = MonotonicTime(); }
  CommitId Commit(const std::vector<std::pair<TopicPartition, GroupPosition>>& positions,
                  MonotonicTime now);
  // A position with a topic id is refused for another topic of that name. With `with_handled`, the
  // outcome also covers all other offsets that are marked or being committed. A partition that was
  // released with at least the given offset is no error then.
  CommitId Commit(const std::vector<PositionOfPartition>& positions, bool with_handled,
                  MonotonicTime now);
  // Whether an offset is marked or being committed.
  bool has_uncommitted() const;

  void OnHeartbeat(MemberRequest request, const absl::StatusOr<HeartbeatAnswer>& answer,
                   MonotonicTime now);
  void OnCommit(MemberRequest request, const CommitAnswer& answer, MonotonicTime now);
  void OnPositions(MemberRequest request, const FetchPositionsAnswer& answer, MonotonicTime now);

  MemberEpoch epoch() const { return epoch_; }
  // Whether the coordinator has confirmed that the member has all of its assigned partitions.
  bool is_settled() const;
  // Whether an assigned partition still waits for its committed offset, and not for a transaction.
  bool is_looking_up() const;
  // The latest committed offset of an assigned partition, as far as known.
  std::optional<GroupPosition> StoredPosition(const TopicPartition& name) const;
  // The partitions that can be read now, as far as the member knows.
  std::vector<GroupPartition> Reading() const;

  void CheckInvariants() const;

 private:
  enum class Phase : uint8_t {
    kOut,  // -> kIn by Subscribe
    kIn,   // joins (epoch 0) or is a member; -> kLeaving by Leave; -> kOut when refused for good
    kLeaving,  // gives up its partitions and says so; -> kOut when that is done or in vain
  };
  enum class Stage : uint8_t { kLookedUp, kRead, kFinishing, kReleased };
  struct Held {
    TopicId topic_id;
    Claim claim;
    Stage stage = Stage::kLookedUp;
    bool position_known = false;      // before kRead: it can be reported
    bool revoke_reported = false;     // from kFinishing on
    bool handled_is_unsaid = false;   // to the commit queue
    bool replaced_is_unsaid = false;  // as it was when an explicit commit took its place
    int64_t times_pending = 0;        // how often a transaction has held up its look-up
    std::optional<GroupPosition> handled;
    std::optional<GroupPosition> stored;
  };
  using Partitions = std::vector<GroupPartition>;
  // The latest heartbeat in flight. Answers to older ones are ignored.
  struct Heartbeat {
    MemberRequest request = kNoMemberRequest;  // kNoMemberRequest: none
    MemberEpoch epoch;
    MonotonicTime sent_at;
    MonotonicTime deadline = kNever;
    Duration wait_max{0};
    bool has_news = false;
    bool has_subscription = false;
    std::optional<Partitions> owned;
  };
  struct PositionsRequest {
    MemberRequest request = kNoMemberRequest;
    MonotonicTime deadline = kNever;
    std::map<TopicPartition, Claim> asked;
  };

  // ---- partitions (member_core.cc) ----
  Partitions Owned() const;
  bool IsTarget(const TopicPartition& name, const Held& held) const;
  void Reconcile();
  void Expire(MonotonicTime now);
  // All partitions are lost, and the member joins again with epoch 0.
  void LoseAll(const absl::Status& why);
  void GoOut(const absl::Status& status);
  Held* FindRead(const TopicPartition& name, Claim claim);
  void DropReleased(MonotonicTime now);
  bool WasReleasedAt(const PositionOfPartition& asked) const;
  void CommitAutomatically(MonotonicTime now);
  void OnOutcome(const CommitOutcome& outcome);

  // ---- requests (member_heartbeat.cc) ----
  std::optional<SendHeartbeat> TakeHeartbeat(MonotonicTime now);
  MonotonicTime HeartbeatDue(bool news) const;
  bool IsGoodbye() const { return phase_ == Phase::kLeaving && held_.empty(); }
  std::optional<SendCommit> TakeCommit(MonotonicTime now);
  std::optional<SendFetchPositions> TakeFetchPositions(MonotonicTime now);
  void PositionsFailed(const absl::Status& status, MonotonicTime now);
  void GiveUpRequests(MonotonicTime now);
  void AcceptHeartbeat(const Heartbeat& asked, const HeartbeatAnswer& answer, MonotonicTime now);
  void HeartbeatFailed(const Heartbeat& asked, const absl::Status& status, MonotonicTime now);
  void AskAnyBroker() { coordinator_ = kNoBroker; }
  MemberRequest NewRequest() { return last_request_ = MemberRequest(last_request_.value() + 1); }
  Duration AnswerTimeout(int failures = 0) const;
  MonotonicTime NextWake() const;

  const MemberOptions options_;
  Random random_;
  Phase phase_ = Phase::kOut;
  absl::Status status_;
  absl::Status trouble_;
  GroupSubscription subscription_;

  // Invariant: there are no partitions while epoch_ is 0.
  MemberEpoch epoch_ = kMemberJoins;
  std::map<TopicPartition, Held> held_;
  std::map<TopicPartition, TopicId> target_;  // the latest assignment from the coordinator
  // When the coordinator fences this member if it hasn't released its revoked partitions. The time
  // counts from the first revoked partition until the coordinator knows that none is left. kNever:
  // there is none.
  MonotonicTime release_by_ = kNever;
  // The earliest time at which the coordinator can have decided on target_: when the previously
  // answered heartbeat was sent.
  MonotonicTime target_not_before_;
  MonotonicTime heard_;                 // when the last answered heartbeat was sent
  MonotonicTime session_end_ = kNever;  // kNever while epoch_ is 0
  Claim last_claim_{0};
  std::vector<GroupPartition> lost_;  // for the next Output
  // The last offsets of partitions that were released in this membership. It's emptied when it has
  // kPositionsPerCommitMax entries.
  std::map<TopicPartition, PositionOfPartition> released_;

  BrokerId coordinator_ = kNoBroker;       // kNoBroker: unknown, so ask any broker
  BrokerId last_coordinator_ = kNoBroker;  // the last broker that answered
  Heartbeat heartbeat_;
  MonotonicTime heartbeat_due_;
  MonotonicTime heartbeat_retry_at_;
  int heartbeat_failures_ = 0;
  Duration interval_{0};
  // Send one immediately: after a rejected commit, the epoch might have changed.
  bool heartbeat_wanted_ = false;
  bool subscription_told_ = false;
  std::optional<Partitions> owned_told_;  // the last list that the coordinator has received
  bool may_be_member_ = false;            // the coordinator might know it

  bool leave_keeps_place_ = false;
  MonotonicTime leave_by_ = kNever;

  CommitQueue commits_;
  CommitId last_commit_{0};
  MemberRequest commit_request_ = kNoMemberRequest;
  MemberEpoch commit_epoch_;
  MonotonicTime commit_deadline_ = kNever;
  MonotonicTime next_automatic_commit_;

  PositionsRequest positions_;
  MonotonicTime positions_retry_at_;
  int positions_failures_ = 0;

  MemberRequest last_request_{0};
};

}  // namespace catamaran::client::core
