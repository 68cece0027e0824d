// One group: its committed offsets and its members. Pure.
#pragma once

#include <set>
#include <string>
#include <variant>

#include "absl/status/status.h"
#include "broker/coordinator/group/classic_group.h"
#include "broker/coordinator/group/consumer_group.h"
#include "broker/coordinator/group/group_offsets.h"

namespace catamaran::broker {

struct Group : GroupOffsets {
  // Null if the group is of the other kind.
  ConsumerGroup* consumers() { return std::get_if<ConsumerGroup>(&kind); }
  const ConsumerGroup* consumers() const { return std::get_if<ConsumerGroup>(&kind); }
  ClassicGroup* classic() { return std::get_if<ClassicGroup>(&kind); }
  const ClassicGroup* classic() const { return std::get_if<ClassicGroup>(&kind); }

  // The kind of the group's present or last members. With members, it changes only in
  // conversion.cc.
  // Invariant: a ClassicGroup here exists().
  std::variant<ConsumerGroup, ClassicGroup> kind;
  MemberEpoch epoch{0};  // the highest that any member of a ConsumerGroup has had
  TimestampMs empty_since = kNoTimestamp;
  int vacant_looks = 0;  // consecutive checks that found no members and offsets. Not stored
  bool write_group = false;
  int64_t member_bytes = 0;   // the members' memory in the owner's budget. Not stored
  int64_t classic_bytes = 0;  // the classic members' memory in the coordinator's limit. Not stored
};

// Returns null if the group has no such member, or is a classic group.
GroupMember* MemberOf(Group& group, const std::string& id);

// Fills Group::begun_with for topics that are new to the group. Call it after ComputeTargets. If
// the group has read a topic before (this coordinator was just loaded), only partitions up to the
// last one with a committed offset are known to be old. `created`: topics that were created while
// the group was waiting for them.
void NoteTopics(Group& group, const metadata::MetadataImage& image,
                const std::set<TopicId>& created);
// Whether the partition was added after the group had begun to read its topic, and has no committed
// offset yet.
bool CameLater(const Group& group, const TopicPartitionId& partition);

absl::Status UnknownGroup(const std::string& name);
absl::Status UnknownMember(const std::string& id);
absl::Status GroupNotEmpty(const Group& group, const char* what_to_do);

// kInvalidArgument if the group has members of a protocol that doesn't mix with `protocol`.
absl::Status CheckProtocol(const Group& group, GroupProtocol protocol);
// Whether a member with this id uses the classic protocol, in a group of any kind.
bool HasClassicMember(const Group& group, const std::string& id);

// The number of the group's members, whatever their protocol.
size_t MemberCount(const Group& group);
GroupSummary SummaryOf(const Group& group);
GroupPhase PhaseOf(const Group& group);

// The topics for which the group has offsets that a mirror has copied.
std::set<TopicId> TopicsWithCopies(const Group& group);

// Whether the group has nothing that must be stored, so that it can be erased from memory.
bool IsGone(const Group& group);

// The approximate memory of a group's members, and of one member of a ConsumerGroup.
int64_t MemberBytes(const Group& group);
int64_t MemberBytes(const ConsumerGroup& consumers);
int64_t MemberBytes(const Subscription& subscription);
// The part of it that classic members have sent.
int64_t ClassicBytes(const Group& group);
int64_t ClassicBytes(const GroupMember& member);

// Stops the process if an invariant is violated.
void CheckGroup(const Group& group);

}  // namespace catamaran::broker
