// Decides who can commit offsets, also in a transaction, and answers fetches of them. The table's
// OffsetStore makes the changes. A part of a GroupCoordinator, without a state of its own.
//
// Invariant: each answer that returns or accepts offsets waits for proof that this is still the
// coordinator.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "broker/coordinator/group/expiry.h"
#include "broker/coordinator/group/group_table.h"
#include "broker/coordinator/group/member_sessions.h"
#include "broker/coordinator/group/mixed_members.h"

namespace catamaran::broker {

class OffsetCommits {
 public:
  OffsetCommits(GroupTable& table, GroupExpiry& expiry, MemberSessions& sessions,
                MixedMembers& mixed)
      : table_(table), expiry_(expiry), sessions_(sessions), mixed_(mixed) {}

  void Commit(CommitCommand command, const Times& now);
  void EndInGroup(EndInGroupCommand command, const Times& now);
  void FetchOffsets(FetchOffsetsCommand command);
  // Call it when the group has new targets.
  void StoreStarts(Group& group, const Times& now);

 private:
  // The sender of a commit that its group accepts.
  struct Committer {
    Group* group = nullptr;
    const GroupMember* member = nullptr;  // null: a member of a classic group, or none
    MemberEpoch epoch{0};                 // of the commit; 0 without `member`
  };

  absl::StatusOr<Committer> FindCommitter(const CommitCommand& command, const Times& now);
  // Checks that the partition exists, and that the sender can commit for it.
  absl::Status CheckPartition(const Committer& committer, const TopicPartitionId& partition) const;
  absl::Status CommitOffset(const Committer& committer, int64_t sequence,
                            const TopicPartitionId& partition, StoredOffset offset,
                            const Times& now);

  GroupTable& table_;
  GroupExpiry& expiry_;
  MemberSessions& sessions_;
  MixedMembers& mixed_;
};

}  // namespace catamaran::broker
