// Requests to a group coordinator, and its responses: plain values, independent of gRPC and
// threads. Names, sizes and patterns were validated when the request was received.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/coordinator/group/types.h"
#include "broker/queue/keeper/commands.h"

namespace catamaran::broker {

template <class Answer>
using GroupReply = absl::AnyInvocable<void(absl::StatusOr<Answer>)>;

// Answers that wait until the records of their decisions are stored.
using GroupAnswers = std::vector<absl::AnyInvocable<void(const absl::Status& stored)>>;

// `result` is an Answer or an error.
template <class Answer, class Result>
void Defer(GroupAnswers* answers, GroupReply<Answer> reply, Result result) {
  answers->push_back(
      [reply = std::move(reply), result = std::move(result)](const absl::Status& stored) mutable {
        stored.ok() ? reply(std::move(result)) : reply(stored);
      });
}

// Special values of HeartbeatCommand::member_epoch. Otherwise it's the member's own epoch.
inline constexpr int32_t kJoinEpoch = 0;
inline constexpr int32_t kLeaveEpoch = -1;
inline constexpr int32_t kLeaveForNowEpoch = -2;  // a static member that will return

struct HeartbeatAnswer {
  MemberEpoch epoch{0};  // 0 after the member left
  Duration interval{0};  // until the next heartbeat is due
  // The partitions that the member can use. Absent: they are the ones that the member reported.
  std::optional<PartitionSet> assignment;
};

// Whether a member is allowed to know about a topic. Empty: about all.
using TopicFilter = std::function<bool(std::string_view topic)>;

// Errors: kUnknownMember, kFencedMemberEpoch: the member has no partitions any more, and can join
// again. kInvalidArgument: another member runs with the same instance id, or the members use
// a protocol that doesn't mix with this one. kLimitExceeded.
struct HeartbeatCommand {
  std::string group;
  std::string member_id;
  int32_t member_epoch = kJoinEpoch;
  std::optional<Subscription> subscription;  // absent: unchanged
  std::optional<PartitionSet> owned;         // absent: unchanged
  Duration max_wait{0};
  std::string client_host;
  GroupReply<HeartbeatAnswer> reply;

  GroupProtocol protocol = GroupProtocol::kGrpc;
  std::string client_id;
  // Kafka's members send only the fields of `subscription` that have changed.
  struct Unchanged {
    bool topics = false;
    bool topic_pattern = false;
    bool rack = false;
    bool assignor = false;
    bool rebalance_timeout = false;
  };
  Unchanged unchanged;
  std::string instance_id = {};   // that one of Kafka's members names, also without `subscription`
  TopicFilter may_describe = {};  // limits what its pattern matches
  std::string owner = {};         // of the group, if it's new (base/budget.h)
};

using PartitionOffsets = std::vector<std::pair<TopicPartitionId, StoredOffset>>;

// Makes a commit a part of a transaction: its offsets are pending until EndInGroupCommand.
struct CommitTransaction {
  ProducerPair producer;
  TransactionNumber number{0};
  // Set for Kafka's protocol: when the request's connection was accepted. See OldConnection().
  std::optional<MonotonicTime> connected_at = std::nullopt;
  // Set for Transact: for each offset, the first offset that was processed, or -1. If this list
  // isn't empty, one offset that can't be stored fails the whole command.
  std::vector<Offset> first_offsets = {};
};

// Replies with one outcome per offset, in the order given: kFencedMemberEpoch if the partition
// isn't assigned to the member. Errors of the whole request: kUnknownMember, kFencedMemberEpoch,
// kGroupNotEmpty (sender isn't a member). A negative offset removes the committed one.
struct CommitCommand {
  std::string group;
  std::string member_id;     // empty: the sender isn't a member
  int32_t member_epoch = 0;  // of a classic member: its generation
  int64_t sequence = 0;
  PartitionOffsets offsets;  // committed_at, member_epoch and sequence are filled in
  GroupReply<std::vector<absl::Status>> reply;
  std::string instance_id;  // of a classic member
  // A transaction adds the errors kTransactionPending (it has ended in this group, or another
  // transaction has processed the same records) and kVersionMismatch (a committed offset is past a
  // first offset).
  std::optional<CommitTransaction> transaction = std::nullopt;
  std::string owner = {};
};

// Commits or drops the pending offsets of one transaction. The command can be repeated or late.
struct EndInGroupCommand {
  std::string group;
  ProducerId producer = kNoProducerId;
  TransactionNumber number{0};
  bool commits = false;
  GroupReply<bool> reply;  // whether the transaction had pending offsets
};

// A transaction that has pending offsets in a group.
struct PendingTransaction {
  std::string group;
  ProducerPair producer;
  TransactionNumber number{0};
};

struct FetchOffsetsCommand {
  std::string group;
  std::optional<PartitionSet> partitions;  // absent: all with committed offsets, in order
  std::optional<TopicPartitionId> after;   // only partitions after this one
  size_t count_max = SIZE_MAX;             // at most this many
  GroupReply<PartitionOffsets> reply;      // only partitions with committed offsets
  enum class IfPending : uint8_t {
    kIgnore,
    kMark,  // a partition with a pending offset is listed with kUnstableOffset
    kWait,  // for the transactions that are pending now; kTransactionPending if that takes long
  };
  IfPending if_pending = IfPending::kIgnore;
};
inline constexpr Offset kUnstableOffset{-2};

// Error without `fence_members`: kGroupNotEmpty.
struct AlterOffsetsCommand {
  std::string group;
  PartitionOffsets offsets;
  PartitionSet removals;
  bool fence_members = false;
  bool validate_only = false;
  GroupReply<bool> reply;
  std::string owner = {};
};

// Replies with the partitions whose offsets stay, because members subscribe to their topics.
// Errors: kUnknownGroup, kGroupNotEmpty (the members' topics are unknown).
struct DeleteOffsetsCommand {
  std::string group;
  PartitionSet partitions;
  GroupReply<PartitionSet> reply;
};

// Errors: kUnknownGroup, kGroupNotEmpty.
struct DeleteGroupCommand {
  std::string group;
  bool validate_only = false;
  GroupReply<bool> reply;
  // Deletes it only if GroupCoordinator::IsSpare() still holds, and otherwise answers false.
  bool for_room = false;
};

struct CopiedOffset {
  std::string group;
  TopicPartitionId partition;
  Offset offset{0};
  std::string metadata;
  bool is_queue = false;       // then it's the first unfinished record
  FinishedJobs finished = {};  // of a queue
};

// What a mirror brings to one coordinator. It replaces no offset that a client has committed here.
struct OffsetCopies {
  PartitionIndex coordinator{0};
  int64_t stamp = 1;                  // higher for offsets that were read later
  std::vector<CopiedOffset> offsets;  // by group
  bool is_last = false;               // unchanged ones get the stamp, too
  // For each group that has copied offsets in the topic, but no offset in the partition.
  std::vector<CopiedOffset> starts;
  std::vector<TopicId> listed;  // with `is_last`, they lose the copies with an older stamp
  bool only_compares = false;   // nothing is stored, and each group with other offsets is `kept`
};
struct CopiedGroups {
  std::vector<std::string> listed;    // with copied offsets in these topics
  std::vector<std::string> kept;      // with other offsets that a client has committed
  std::vector<std::string> problems;  // about offsets that aren't stored
  // The rest is about the listed topics, and only answers a request that `only_compares`.
  // The offsets that clients have committed here, and one entry for each queue and topic.
  std::vector<CopiedOffset> own;
  std::vector<CopiedOffset> before_adoption;  // the same, but older than the topic's adoption
  TimestampMs last_copied_at = kNoTimestamp;  // when a mirror last changed an offset
};
struct CopyOffsetsCommand {
  OffsetCopies copies;
  GroupReply<CopiedGroups> reply;
};

struct GroupSummary {
  std::string name;
  GroupPhase phase = GroupPhase::kEmpty;
  int32_t member_count = 0;
  // The phase is absent if the coordinator assigns the partitions. A group that never had members
  // counts as classic, as in Kafka.
  std::optional<ClassicPhase> classic_phase;
  std::string protocol_type;  // empty if it never had members
  std::string owner = {};
};

struct MemberDescription {
  std::string id;
  std::string client_host;
  Subscription subscription;
  MemberEpoch epoch{0};
  PartitionSet owned;
  PartitionSet target;
  Duration heard_ago{0};
  std::string client_id;
  // These two are set only in a stable classic group.
  std::string classic_metadata;
  std::string classic_assignment;
  bool is_classic = false;  // it uses Kafka's classic protocol, in a group of any kind
};
struct GroupDescription {
  GroupSummary summary;
  MemberEpoch epoch{0};
  std::string assignor;
  std::vector<MemberDescription> members;  // by id
  PartitionOffsets offsets;                // by partition
};

// Error: kUnknownGroup.
struct DescribeGroupCommand {
  std::string group;
  GroupReply<GroupDescription> reply;
};

// ---- Kafka's classic protocol. Errors: kUnknownMember, kLimitExceeded, and refusal.h. ----

struct ClassicJoinAnswer {
  struct Member {
    std::string id;
    std::string instance_id;
    std::string metadata;
  };
  std::string member_id;
  bool must_confirm_id = false;  // the client isn't a member until it joins with this id
  int32_t generation = -1;
  std::string protocol;
  std::string leader;
  bool skip_assignment = false;
  std::vector<Member> members;  // only for the leader
};

// In a classic group, it waits until the next generation begins.
struct ClassicJoinCommand {
  std::string group;
  std::string member_id;             // empty: the client has no id yet
  std::string fresh_id;              // an unused id for a client without one
  bool confirms_id = false;          // the client understands must_confirm_id
  bool can_skip_assignment = false;  // and skip_assignment
  std::string protocol_type;
  ClassicProfile profile;
  GroupReply<ClassicJoinAnswer> reply;
  std::string owner = {};
  TopicFilter may_describe = {};  // limits what the coordinator assigns to it in a mixed group
};

struct ClassicSender {
  std::string member_id;
  std::string instance_id;
  int32_t generation = -1;
};

struct ClassicSyncAnswer {
  std::string protocol_type;
  std::string protocol;
  std::string assignment;
};

// In a classic group, it waits until the leader has sent the assignments.
struct ClassicSyncCommand {
  std::string group;
  ClassicSender sender;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::map<std::string, std::string> assignments;  // the leader's, by member id
  GroupReply<ClassicSyncAnswer> reply;
};

struct ClassicHeartbeatCommand {
  std::string group;
  ClassicSender sender;
  GroupReply<bool> reply;
};

// Replies with one outcome per member. Either of a member's ids is enough.
struct ClassicLeaveCommand {
  std::string group;
  std::vector<ClassicSender> members;
  GroupReply<std::vector<absl::Status>> reply;
};

using GroupCommand =
    std::variant<HeartbeatCommand, CommitCommand, FetchOffsetsCommand, AlterOffsetsCommand,
                 DeleteOffsetsCommand, DeleteGroupCommand, DescribeGroupCommand, ClassicJoinCommand,
                 ClassicSyncCommand, ClassicHeartbeatCommand, ClassicLeaveCommand,
                 EndInGroupCommand, QueueHeartbeatCommand, CreateQueueCommand, DescribeQueueCommand,
                 ResetQueueCommand, DeleteQueueCommand, StoreQueueCommand, CopyOffsetsCommand>;

}  // namespace catamaran::broker
