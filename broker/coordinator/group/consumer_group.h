// The members of a group whose coordinator assigns the partitions: those of the gRPC API, or
// those of Kafka's consumer protocol with any classic ones beside them. Has the rules that move
// partitions between members. Pure.
//
//   target     the member's partitions after the rebalance: computed, and not stored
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
#include "broker/coordinator/group/commands.h"
#include "broker/coordinator/group/types.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// Holding::since of partitions that the member had before its last join, and no longer knows about.
inline constexpr MemberEpoch kFormerLife{0};

// The length of GroupMember::replaced_ids, which has the latest. A member that was replaced longer
// ago has no running process any more.
inline constexpr size_t kReplacedIdsMax = 8;

// What only a member of Kafka's classic protocol has (README.md, "Mixed groups"). Its generation is
// its member epoch.
struct ClassicPart {
  ClassicProfile profile;  // from its last join

  // Not stored.
  GroupReply<ClassicJoinAnswer> joining;  // a join that is answered with the next output
  bool owes_sync = false;
  MemberEpoch confirmed{0};         // the last generation that it's known to have synced
  MonotonicTime deadline = kNever;  // for the join or sync that it owes
  bool write_profile = false;       // `profile` has changed since it was stored
};

struct GroupMember {
  std::string id;
  std::string client_host;
  std::string client_id;
  bool is_kafka = false;               // README.md, "Members of Kafka's consumer protocol"
  bool is_present = false;             // a static Kafka member that hasn't left temporarily
  std::optional<ClassicPart> classic;  // Invariant: only with is_kafka
  Subscription subscription;
  // The member that this one replaced, and the ones replaced by that member. They can't join again.
  std::vector<std::string> replaced_ids;

  MemberEpoch joined{0};  // Invariant: joined <= epoch
  MemberEpoch epoch{0};
  Holdings assigned;
  Holdings revoking;  // Invariant: nothing of `assigned`

  // Not stored.
  PartitionSet target;
  TopicFilter may_describe;     // from its last heartbeat
  std::vector<TopicId> hidden;  // topics that match the pattern, but that may_describe hides
  PartitionSet owned;           // from its last heartbeat
  bool said_owned = false;      // since the coordinator was loaded; otherwise `owned` is a guess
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

struct ConsumerGroup {
  // Adds a classic member without a subscription and partitions. It takes its instance id.
  GroupMember& AddClassic(const std::string& id, const ClassicProfile& profile);
  // Changes a member's partitions, and updates `holders`.
  void SetHoldings(GroupMember& member, Holdings assigned, Holdings revoking);
  // Revokes partitions that aren't in the member's target, and assigns free ones that are. Returns
  // true if its assignment has changed. Its epoch is then `next`.
  bool Reconcile(GroupMember& member, MemberEpoch next);
  // Whether the member has partitions to release, or can get some. For Kafka's members.
  bool CanAdvance(const GroupMember& member) const;
  // The member reported with its current epoch that it has the partitions `owned`; nullopt: its
  // heartbeat has no list. Releases revoked partitions that it no longer has. Returns true if there
  // were any.
  bool ReleaseRevoked(GroupMember& member, const std::optional<PartitionSet>& owned);
  // The member joins again. The epoch `next` fences all its earlier requests.
  void BeginLife(GroupMember& member, MemberEpoch next);
  // Sets the member's topic filter from a heartbeat. Returns true if the targets are now stale.
  bool SetTopicFilter(GroupMember& member, TopicFilter may_describe);
  // Computes the target assignment of every member for the topics in `image`.
  void ComputeTargets(const metadata::MetadataImage& image);

  // Returns kLimitExceeded if the group has no room for the subscription. `group` is its name.
  // The topics of the other classic members don't count, since kClassicGroupBytesMax limits them.
  absl::Status CheckSubscription(const std::string& group, const std::string& member_id,
                                 const Subscription& wanted) const;
  // The choice of most members. Classic members vote only if the group has no others.
  AssignorKind Assignor() const;
  bool HasOnlyClassic() const;

  // ClassicGroup has these methods, too, so that std::visit can call them on Group::kind.
  size_t size() const { return members.size(); }
  bool IsStable() const;
  std::optional<std::set<std::string>> Topics() const;
  std::vector<MemberDescription> Describe(const metadata::MetadataImage& image,
                                          MonotonicTime now) const;
  void CheckInvariants() const;

  std::map<std::string, GroupMember> members;
  std::map<std::string, std::string> instances;  // from instance id to member id
  // The member that has a partition, assigned or revoking. Never iterated. Invariant: no partition
  // has two.
  absl::flat_hash_map<TopicPartitionId, const GroupMember*> holders;
  // The topics that match members' patterns. Cleared when topics change.
  std::map<std::string, std::vector<metadata::TopicRef>> matches;
  bool targets_stale = false;
};

}  // namespace catamaran::broker
