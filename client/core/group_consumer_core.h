// A consumer that is a member of a group. It connects MemberCore, which knows the assigned
// partitions, with ConsumerCore, which reads them. The application processes records between two
// calls of Poll, so a revoked partition is released when the next Poll starts. One owner.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/core/consumer_core.h"
#include "client/member/member_core.h"

namespace catamaran::client::core {

struct GroupConsumerCoreOptions {
  ConsumerCoreOptions reading;
  MemberOptions member;
  OffsetReset offset_reset = OffsetReset::kEarliest;
  Duration poll_interval_max = std::chrono::minutes(5);  // kForever: no limit
  // Without a listener, revoked partitions whose records the application isn't processing are
  // released immediately.
  bool has_listener = false;
};

class GroupConsumerCore {
 public:
  struct Output {
    ConsumerCore::Output reading;
    std::vector<SendHeartbeat> heartbeats;
    std::vector<SendCommit> commits;
    std::vector<SendFetchPositions> fetch_positions;
    std::vector<CommitOutcome> committed;
    MonotonicTime wake_at = kNever;
  };
  // A change of the assignment, which the application must get before more records.
  struct Event {
    enum class Kind : uint8_t { kAssigned, kRevoked, kLost };
    Kind kind = Kind::kAssigned;
    std::vector<TopicPartition> partitions;
  };

  GroupConsumerCore(GroupConsumerCoreOptions options, Random random);

  void Subscribe(GroupSubscription subscription, MonotonicTime now);
  Output Advance(MonotonicTime now);

  // ---- the user's thread ---- The application has finished with the records of earlier polls.
  // With automatic commits, they count as processed.
  void BeginPoll(MonotonicTime now);
  // Returns the event to pass to the application now. Call EndEvent afterwards. No partitions:
  // there is no event.
  Event NextEvent();
  bool has_events() const { return !events_.empty(); }
  void EndEvent(const Event& event, MonotonicTime now);
  absl::Status Poll(MonotonicTime now, size_t records_max, std::vector<ConsumedRecord>* records,
                    PolledBatches* batches);
  void EndPoll(MonotonicTime now);
  bool ready() const {
    return !events_.empty() || !errors_.empty() || reading_.ready() || !member_.status().ok();
  }

  CommitId Commit(MonotonicTime now);
  CommitId Commit(const std::vector<std::pair<TopicPartition, GroupPosition>>& positions,
                  MonotonicTime now) {
    return member_.Commit(positions, now);
  }
  absl::StatusOr<std::optional<GroupPosition>> Committed(const TopicPartition& name) const;
  // The id of the partition's topic, if the last Poll returned records of the partition and the
  // member has had it ever since.
  std::optional<TopicId> InHands(const TopicPartition& name) const {
    const auto it = parts_.find(name);
    if (it == parts_.end() || !it->second.in_hands) return std::nullopt;
    return it->second.partition.topic_id;
  }
  absl::Status Seek(const TopicPartition& name, const StartPosition& position, MonotonicTime now);
  absl::Status SetPaused(const TopicPartition& name, bool paused);

  // Releases all partitions and leaves the group. The records of the last Poll never count as
  // processed from then on. Without `tells`, the partitions are released without events.
  void Leave(bool tells, MonotonicTime now, MonotonicTime deadline);
  bool is_out() const { return member_.is_out(); }

  // ---- answers ----
  void OnHeartbeat(MemberRequest request, const absl::StatusOr<HeartbeatAnswer>& answer,
                   MonotonicTime now);
  void OnCommit(MemberRequest request, const CommitAnswer& answer, MonotonicTime now);
  void OnPositions(MemberRequest request, const FetchPositionsAnswer& answer, MonotonicTime now);
  ConsumerCore& reading() { return reading_; }
  const ConsumerCore& reading() const { return reading_; }
  const MemberCore& member() const { return member_; }
  absl::Status trouble() const;
  std::vector<std::string> missing_topics() const {
    return reading_.MissingOf(subscription_.topics);
  }

  void CheckInvariants() const;

 private:
  struct Part {
    GroupPartition partition;
    Claim claim;
    StartPosition start;
    bool told = false;      // the application knows that it is assigned
    bool in_hands = false;  // the last Poll returned records or a gap of it
    bool revoked = false;
    bool paused_by_user = false;
    bool awaits_seek = false;  // no committed offset and no default to start at
    MonotonicTime restart_at = kNever;
  };
  struct Pending {
    Event::Kind kind;
    TopicPartition partition;
  };
  // The member's latest request of one kind. The member ignores answers that it doesn't wait for.
  struct Asked {
    MemberRequest request = kNoMemberRequest;
    std::string address;
  };

  template <class Send>
  void Note(const Send& send, Asked* asked);
  void LeaveFencedBrokers(MonotonicTime now);
  void Take(const MemberCore::Taken& taken, MonotonicTime now);
  void Revoke(const TopicPartition& name, MonotonicTime now);
  void Lose(const TopicPartition& name);
  void Release(const TopicPartition& name, MonotonicTime now);
  void Forget(const TopicPartition& name);
  void RestartReading(MonotonicTime now);
  void ApplyPause(const TopicPartition& name, const Part& part);
  void MarkHandled(const TopicPartition& name, const Part& part);
  void MarkPolled(const std::vector<ConsumedRecord>& records, const std::vector<ReadGap>& gaps);
  // Whether the group's next assignment will resolve this error of reading.
  bool WaitOut(const absl::Status& error, MonotonicTime now);
  // When the member leaves unless the application polls. kNever: it doesn't.
  MonotonicTime IdleAt() const;
  void LeaveIfIdle(MonotonicTime now);
  MonotonicTime NextWake() const;
  void NoteFailure(const absl::Status& status);
  bool automatic() const { return options_.member.commit_interval > Duration(0); }

  const GroupConsumerCoreOptions options_;
  ConsumerCore reading_;
  MemberCore member_;
  GroupSubscription subscription_;
  std::map<TopicPartition, Part> parts_;
  Asked heartbeat_, commit_, positions_;
  std::deque<Pending> events_;
  std::map<TopicPartition, absl::Status> errors_;  // for the next Poll
  bool released_ = false;                          // the member has something to send
  bool polling_ = false;
  MonotonicTime poll_ended_;
  bool left_idle_ = false;  // since Poll wasn't called; joins again at the next Poll
  bool closing_ = false;
  bool asks_user_ = true;  // before it releases partitions that the application is processing
};

}  // namespace catamaran::client::core
