// One consumer group: its members, assignments and committed offsets, and the rules that move
// partitions between members. Pure.
//
//   target the member's partitions after the rebalance. Computed from members and topics, not
//   stored
//   assigned   partitions that the member can use. The member got them with its epoch
//   revoking   partitions that the member must release, and hasn't confirmed yet
// A partition moves from one member's `assigned` to its `revoking`. Only after the member has
// released it can it be assigned to the next member. Meanwhile, all other members continue.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "broker/coordinator/group/classic_group.h"
#include "broker/coordinator/group/commands.h"
#include "broker/coordinator/group/records.h"
#include "broker/coordinator/group/types.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// Holding::since of partitions that the member had before its last join, and no longer knows about.
inline constexpr MemberEpoch kFormerLife{0};

// The length of GroupMember::replaced_ids, which has the latest. A member that was replaced longer
// ago has no running process any more.
inline constexpr size_t kReplacedIdsMax = 8;

struct GroupMember {
  std::string id;
  std::string client_host;
  std::string client_id;
  bool is_kafka = false;  // README.md, "Members of Kafka's consumer protocol"
  Subscription subscription;
  // The member that this one replaced, and the ones replaced by that member. They can't join again.
  std::vector<std::string> replaced_ids;

  MemberEpoch joined{0};  // Invariant: joined <= epoch
  MemberEpoch epoch{0};
  Holdings assigned;
  Holdings revoking;  // Invariant: nothing of `assigned`

  // Not stored.
  PartitionSet target;
  PartitionSet owned;       // from its last heartbeat
  bool said_owned = false;  // since the coordinator was loaded; otherwise `owned` is a guess
  bool is_present = false;  // was heard since then, and hasn't left for now
  MonotonicTime heard;
  MonotonicTime session_end = kNever;
  // When the rebalance timeout ends. Starts when the member is known to have received all
  // revocations. Invariant: kNever if nothing is being revoked.
  MonotonicTime revoke_end = kNever;
  struct Waiting {
    GroupReply<HeartbeatAnswer> reply;
    MonotonicTime until;
    PartitionSet owned;         // as reported in this heartbeat: later ones might overtake it
    bool takes_change = false;  // its answer can give one of Kafka's members a new assignment
  };
  std::optional<Waiting> waiting;  // a heartbeat without an answer yet
  bool write_member = false;       // its subscription has changed since it was stored
  bool write_assignment = false;   // its partitions have changed since they were stored
};

struct Group {
  std::string name;
  MemberEpoch epoch{0};  // the highest that any member has had
  TimestampMs empty_since = kNoTimestamp;
  int vacant_looks = 0;  // in a row that found neither members nor offsets. Not stored
  TimestampMs last_commit{0};
  std::map<std::string, GroupMember> members;
  std::map<std::string, std::string> instances;  // from instance id to member id
  ClassicGroup classic;                          // Invariant: exists only while `members` is empty
  std::map<TopicPartitionId, StoredOffset> offsets;
  // The member that has a partition, assigned or revoking. Never iterated. Invariant: no partition
  // has two.
  absl::flat_hash_map<TopicPartitionId, const GroupMember*> holders;
  // The number of partitions that each topic had when the group began to read it. For these, the
  // members decide where to start. Partitions that are added later get committed offset 0 at once.
  // Not stored: after loading, a coordinator derives it from the committed offsets (see
  // NoteTopics).
  std::map<TopicId, int32_t> begun_with;
  // The topics that match members' patterns. Cleared when topics change.
  std::map<std::string, std::vector<metadata::TopicRef>> matches;
  bool targets_stale = false;
  bool write_group = false;
};

// Changes a member's partitions, and updates Group::holders.
void SetHoldings(Group& group, GroupMember& member, Holdings assigned, Holdings revoking);

// Revokes partitions that aren't in the member's target, and assigns free ones that are. Returns
// true if its assignment has changed. Its epoch is then `next`.
bool Reconcile(Group& group, GroupMember& member, MemberEpoch next);

// The member reported with its current epoch that it has the partitions `owned`; nullopt: its
// heartbeat has no list. Releases revoked partitions that it no longer has. Returns true if there
// were any.
bool ReleaseRevoked(Group& group, GroupMember& member, const std::optional<PartitionSet>& owned);

// The member joins again, with an epoch that fences all its earlier requests.
void BeginLife(Group& group, GroupMember& member);

// kLimitExceeded if the group has no room for the subscription.
absl::Status CheckSubscription(const Group& group, const std::string& member_id,
                               const Subscription& wanted);

// Computes the target assignment of every member for the topics in `image`.
void ComputeTargets(Group& group, const metadata::MetadataImage& image);

// Call it after ComputeTargets. Fills Group::begun_with for topics that are new to the group. If
// the group has read a topic before (this coordinator was just loaded), only partitions up to the
// last one with a committed offset are known to be old. `created`: topics that were created while
// the group was waiting for them.
void NoteTopics(Group& group, const metadata::MetadataImage& image,
                const std::set<TopicId>& created);
// The partition was added after the group had begun to read its topic, and has no committed offset
// yet.
bool CameLater(const Group& group, const TopicPartitionId& partition);

absl::Status UnknownGroup(const std::string& name);
absl::Status UnknownMember(const std::string& id);

// kInvalidArgument if the group has members of another protocol.
absl::Status CheckProtocol(const Group& group, GroupProtocol protocol);

// Of any protocol.
size_t MemberCount(const Group& group);
GroupSummary SummaryOf(const Group& group);
AssignorKind AssignorOf(const Group& group);
GroupPhase PhaseOf(const Group& group);

// Nothing is stored for the group.
bool IsGone(const Group& group);

// The approximate memory that a committed offset needs.
int64_t PositionBytes(const StoredOffset& offset);

// Stops the process if an invariant is violated.
void CheckGroup(const Group& group);

}  // namespace catamaran::broker
