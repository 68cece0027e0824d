// Coordinates the consumer groups of one partition of __consumer_offsets: a core without threads,
// clock or I/O. Its state is the result of replaying that partition, plus the decisions since then.
// The coordinator manages members and decides who can commit. Its OffsetStore changes the offsets,
// and its QueueKeeper decides the commands for queues.
//
//   coordinator.Replay(...);                 every record, from the log start to the log end
//   coordinator.FinishLoading(image, now);
//   coordinator.Heartbeat(command, now); ... any number of commands, also Tick
//   Output output = coordinator.TakeOutput(now);
//     Write output.records, as the partition's leader, to all in-sync replicas.
//     Only then call output.answers, with OK, and continue with the next commands.
//   If the write failed or its outcome is unknown: call the answers with the error, Close() the
//   coordinator, and load a new one.
//
// So every answer, also to a read, depends only on stored records, and proves that this broker
// still led the partition when the command arrived. One owner.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/budget.h"
#include "broker/coordinator/group/commands.h"
#include "broker/coordinator/group/group.h"
#include "broker/coordinator/group/offset_store.h"
#include "broker/coordinator/group/records.h"
#include "metadata/image/group_config.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

struct GroupOptions {
  // A group that has had no members and no commits for this long is deleted with its committed
  // offsets. Negative: never.
  Duration offsets_retention = std::chrono::milliseconds(-1);
  Duration spare_after = std::chrono::hours(24 * 7);  // see kCrowdedPercent
  // Limit for the memory of all committed and pending offsets: about a million without metadata.
  int64_t position_bytes_max = 128 << 20;
  // Limit for the memory of all classic members together.
  int64_t classic_bytes_max = 128 << 20;
  // Limit for the memory of all queues together.
  int64_t queue_bytes_max = 128 << 20;
  std::shared_ptr<BudgetBook> budgets = std::make_shared<BudgetBook>();
};

// Heartbeats that change nothing need no record. But after this time without a record, the
// coordinator writes one to prove that it still leads the partition. Otherwise members could keep
// sending heartbeats to a coordinator that was replaced.
inline constexpr Duration kProofInterval = std::chrono::seconds(3);
// Upper limit of the heartbeat interval.
inline constexpr Duration kHeartbeatIntervalMax = std::chrono::seconds(5);
// The heartbeat interval of a Kafka member that waits for partitions. It's short, since the
// heartbeats of such members are answered at once.
inline constexpr Duration kHeartbeatIntervalWhileMoving = std::chrono::milliseconds(500);
// The heartbeat interval, and the time that a heartbeat can wait for a new assignment, are this
// fraction of the session timeout. A member that waits, pauses and waits again must still be within
// its session.
inline constexpr int kHeartbeatsPerSession = 4;
// How often the coordinator looks for expired groups.
inline constexpr Duration kExpiryInterval = std::chrono::minutes(1);
// A group is removed when this many consecutive checks find it without members and offsets. The
// wall clock doesn't matter, since nothing is lost with such a group.
inline constexpr int kVacantLooksMax = 3;
// No other group expires within this time after it was loaded, or within its retention time if that
// is shorter. This gives groups time to come back after the whole cluster was off or started with a
// wrong clock.
inline constexpr Duration kExpiryAfterLoadMax = std::chrono::hours(12);
// Offsets that never expire would fill every limit with groups of throwaway names. So from this
// part of a limit on, a group can go that has been idle for `spare_after` and has nothing unread.
inline constexpr int64_t kCrowdedPercent = 95;
// The wall clock counts as set when it differs by this much from what the monotonic clock predicts.
inline constexpr int64_t kGroupClockStepMs = 60'000;
// Group::empty_since of a group that became idle while the wall clock wasn't confirmed. The group
// gets a real time once a clock is confirmed. Until then it doesn't expire, not even in an earlier
// version, since this value is far in the future.
inline constexpr TimestampMs kUndated{INT64_MAX / 4};
// The time between ticks: kTickInterval while a group or queue has members or a fetch waits, and
// kIdleTickInterval otherwise.
inline constexpr Duration kTickInterval = std::chrono::milliseconds(100);
inline constexpr Duration kIdleTickInterval = std::chrono::seconds(20);
// If the time between two ticks is longer, the excess doesn't count for timeouts, because no
// heartbeat could arrive in it.
inline constexpr Duration kTickGapMax = std::chrono::seconds(1);

class QueueKeeper;

class GroupCoordinator {
 public:
  struct Output {
    std::vector<GroupLogRecord> records;  // in this order; any prefix is consistent
    GroupAnswers answers;
    int64_t rebalances = 0;             // groups in which members' assignments changed
    std::vector<std::string> removals;  // for the log: which groups lose their offsets, and why
  };

  using Command = GroupCommand;

  explicit GroupCoordinator(GroupOptions options = {});
  ~GroupCoordinator();
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;

  // kCorruptLog: this partition's groups can't be served.
  absl::Status Replay(std::string_view key, std::optional<std::string_view> value);
  void FinishLoading(metadata::ImageRef image, const Times& now);

  // Calls the method below that takes the command.
  void Handle(GroupCommand command, const Times& now);
  // Answers a command that no coordinator has seen.
  static void Reject(GroupCommand command, const absl::Status& status);
  void Heartbeat(HeartbeatCommand command, const Times& now);
  void Commit(CommitCommand command, const Times& now);
  void EndInGroup(EndInGroupCommand command, const Times& now);
  void FetchOffsets(FetchOffsetsCommand command);
  void AlterOffsets(AlterOffsetsCommand command, const Times& now);
  void DeleteOffsets(DeleteOffsetsCommand command);
  void CopyOffsets(CopyOffsetsCommand command, const Times& now);
  void DeleteGroup(DeleteGroupCommand command);
  void Describe(DescribeGroupCommand command, const Times& now);
  void ClassicJoin(ClassicJoinCommand command, const Times& now);
  void ClassicSync(ClassicSyncCommand command, const Times& now);
  void ClassicHeartbeat(ClassicHeartbeatCommand command, const Times& now);
  void ClassicLeave(ClassicLeaveCommand command, const Times& now);

  // Call it when topics, settings or the feature level have changed. Deletes the offsets of
  // `removed` topics.
  void SetTopics(metadata::ImageRef image, const std::vector<TopicId>& removed);
  // Ends sessions, waiting heartbeats and groups that have timed out. Call it again after
  // tick_interval().
  void Tick(const Times& now);
  Duration tick_interval() const;

  // The next output will have at least this many records.
  size_t pending_records() const { return output_.records.size(); }
  Output TakeOutput(const Times& now);
  // A record that changes nothing when it's replayed.
  static GroupLogRecord Mark() { return EncodeGroupRecord({}, std::nullopt); }
  // Answers all waiting requests with `reason`. Makes no calls afterwards.
  void Close(const absl::Status& reason);

  const std::map<std::string, Group>& groups() const { return groups_; }
  // Whether the group is idle, and counts for a limit that is nearly reached. It's as of the last
  // tick. The caller can then delete it with DeleteGroupCommand::for_room, if it has nothing
  // unread.
  bool IsSpare(const Group& group) const;
  // The first `count_max` queues that follow `after` and pass the filter, by name.
  std::vector<QueueOutline> ListQueues(const std::string& after, size_t count_max,
                                       absl::FunctionRef<bool(const std::string&)> is_listed) const;
  // The transactions that have pending offsets. The cost doesn't depend on the number of groups.
  std::vector<PendingTransaction> PendingTransactions() const {
    return offsets_.PendingTransactions();
  }
  void CheckInvariants() const;

 private:
  // The sender of a commit that its group accepts.
  struct Committer {
    Group* group = nullptr;
    const GroupMember* member = nullptr;  // null: a member of a classic group, or none
    MemberEpoch epoch{0};                 // of the commit; 0 without `member`
  };

  template <class QueueCommand>
  void RouteToKeeper(QueueCommand& command, const Times& now);

  void FinishGroup(Group& group, ClassicGroup classic, const Times& now);
  // Decides the group's kind from the records of both kinds, and removes those that are void.
  void ChooseKind(Group& group, ClassicGroup classic, const Times& now);
  Group* Find(const std::string& name);
  absl::StatusOr<Group*> FindOrCreate(const std::string& name, const std::string& owner);
  // Removes a group without offsets from memory. Writes no record.
  void Erase(Group& group);
  // Accounts for the memory of the group's members.
  void CountMembers(Group& group);
  // By how much the memory of the group's classic members can grow.
  int64_t ClassicRoom(const Group& group) const;
  // Returns nullptr and sets `refusal` to kUnknownMember or kFencedMemberEpoch.
  GroupMember* FindMember(Group* group, const std::string& member_id, int32_t epoch,
                          absl::Status* refusal);

  void Join(HeartbeatCommand command, const Times& now);
  void Leave(HeartbeatCommand command, const Times& now);
  absl::StatusOr<GroupMember*> Admit(Group& group, const HeartbeatCommand& command,
                                     const Times& now);
  // Whether the member can join `consumers`, which are the group's members or will become them.
  // `growth`: the memory that this needs beside the member's own.
  absl::Status CheckAdmission(const Group& group, const ConsumerGroup& consumers,
                              const HeartbeatCommand& join, int64_t growth) const;
  void TakeOver(Group& group, const std::string& from, GroupMember& to, const Times& now);
  metadata::GroupConfig ConfigOf(const Group& group) const;
  void Hear(Group& group, GroupMember& member, const Times& now);
  void Wait(Group& group, GroupMember& member, GroupReply<HeartbeatAnswer> reply,
            MonotonicTime until, const Times& now);
  void AnswerHeartbeat(const Group& group, GroupMember& member);
  void RefuseWaiting(GroupMember& member, const absl::Status& status);
  void RemoveMember(Group& group, const std::string& member_id, const absl::Status& reason,
                    const Times& now);
  // Appends the tombstones of a member's subscription and assignment.
  void WriteRemoval(const Group& group, const std::string& member_id);

  // Stores when the group became empty. Call it before the record that removes the last member. If
  // only a part of the records were stored, the group would otherwise seem to have been empty for a
  // long time.
  void WriteEmptySince(Group& group, const Times& now);

  // Runs `change` on group.classic(), accounts for it, and writes its records.
  void ChangeClassic(Group& group, const Times& now,
                     absl::FunctionRef<void(ClassicGroup&, const ClassicGroup::Step&)> change);

  // Classic members of a ConsumerGroup: mixed_members.cc.
  void MixedJoin(Group& group, ClassicJoinCommand command, const Times& now);
  absl::StatusOr<GroupMember*> AdmitClassic(Group& group, ClassicJoinCommand& command,
                                            const Times& now);
  void AwaitOwnGeneration(Group& group, GroupMember& member, GroupReply<ClassicJoinAnswer> reply,
                          const Times& now);
  void AnswerJoins(Group& group);
  // Accepts each generation that the member has had, and renews its session.
  absl::StatusOr<GroupMember*> AuthenticateClassic(Group& group, const ClassicSender& sender,
                                                   const Times& now);
  absl::StatusOr<ClassicSyncAnswer> MixedSync(Group& group, const ClassicSyncCommand& command,
                                              const Times& now);
  absl::Status MixedHeartbeat(Group& group, const ClassicSender& sender, const Times& now);

  // Turns a classic group with members into a ConsumerGroup that will admit `join`. After an error,
  // the group is unchanged.
  absl::Status Upgrade(Group& group, const HeartbeatCommand& join, const Times& now);
  // Turns a ConsumerGroup into a classic group if all its members are classic ones with the same
  // generation.
  void MaybeDowngrade(Group& group, const Times& now);

  absl::StatusOr<Committer> FindCommitter(const CommitCommand& command, const Times& now);
  // Checks that the partition exists, and that the sender can commit for it.
  absl::Status CheckPartition(const Committer& committer, const TopicPartitionId& partition) const;
  absl::Status CommitOffset(const Committer& committer, int64_t sequence,
                            const TopicPartitionId& partition, StoredOffset offset,
                            const Times& now);
  void StoreStarts(Group& group, const Times& now);
  void RemoveGroup(const std::string& name);
  int64_t OffsetsKeptMs() const;
  void PutOffExpiry(MonotonicTime now);
  bool IsIdleSince(const Group& group, TimestampMs time) const;
  void ExpireGroups(const Times& now);
  absl::Status StoreQueueStarts(ResetQueueCommand command, const Times& now);
  bool HasCopy(const CopiedOffset& copy) const;
  absl::Status StoreCopy(const std::string& name, const CopiedOffset& copy, int64_t stamp,
                         const Times& now);
  bool WasMirroredSince(const Group& group, TimestampMs time) const;
  bool IsVacant(const Group& group) const;
  void RemoveVacantGroups();
  // For commands that need an empty group: members whose time is over don't count.
  void RemoveLateMembers(const std::string& name, const Times& now);
  void TickGroup(Group& group, Duration unheard, const Times& now);

  void FenceMembers(Group& group, const Times& now);

  void MarkChanged(const Group& group) { changed_.insert(group.name); }
  void Settle(Group& group, ConsumerGroup& consumers, const Times& now);
  void WriteChanges(Group& group);
  // The time to store in records. Advances steadily even if the machine's clock is set.
  TimestampMs WallTime(const Times& now) const;
  void HandleClockStep(const Times& now);
  // Makes an empty group undated if the wall clock isn't confirmed. Call it after storing offsets.
  void NoteIdle(Group& group, const Times& now);
  void DateIdleGroups(const Times& now);

  template <class Result>
  void Answer(GroupReply<Result> reply, absl::StatusOr<Result> answer) {
    Defer(&output_.answers, std::move(reply), std::move(answer));
  }

  const GroupOptions options_;
  Output output_;  // offsets_ and queues_ append their records here, too
  const LedgerRef own_groups_ =
      options_.budgets->Open(BudgetKind::kGroups, kGroupsPerCoordinatorMax);
  OffsetStore offsets_{options_.position_bytes_max, &output_.records, *options_.budgets};
  const LedgerRef own_member_bytes_ =
      options_.budgets->Open(BudgetKind::kMemberBytes, options_.classic_bytes_max);
  std::unique_ptr<QueueKeeper> queues_;
  metadata::ImageRef image_;
  std::map<std::string, Group> groups_;
  int64_t classic_bytes_ = 0;                             // of all classic members, after loading
  std::set<std::string> live_;                            // groups with members
  std::set<std::string> changed_;                         // to be settled and written
  std::set<TopicId> created_;                             // topics, since the last output
  std::vector<std::pair<std::string, std::string>> due_;  // group and member that get an answer
  // Until FinishLoading: the log can have records of both kinds for one group.
  std::map<std::string, ClassicGroup> replayed_classic_;
  OfferedIds offered_ids_;
  bool needs_proof_ = false;  // an answer requires proof that this is still the coordinator
  MonotonicTime proved_;      // time of the last such proof
  Times loaded_;
  MonotonicTime ticked_;
  // Groups that were idle by this time can make room. kNoTimestamp: none can yet.
  TimestampMs spare_before_ = kNoTimestamp;
  MonotonicTime expiry_at_;
  MonotonicTime vacant_look_at_;
  bool undated_ = true;  // DateIdleGroups() might find groups
};

}  // namespace catamaran::broker
