// One group: its committed offsets, and its members, who are all of one kind. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <variant>

#include "absl/status/status.h"
#include "broker/coordinator/group/classic_group.h"
#include "broker/coordinator/group/consumer_group.h"

namespace catamaran::broker {

struct Group {
  // Null if the group is of the other kind.
  ConsumerGroup* consumers() { return std::get_if<ConsumerGroup>(&kind); }
  const ConsumerGroup* consumers() const { return std::get_if<ConsumerGroup>(&kind); }
  ClassicGroup* classic() { return std::get_if<ClassicGroup>(&kind); }
  const ClassicGroup* classic() const { return std::get_if<ClassicGroup>(&kind); }

  std::string name;
  // That of its present or last members. Changes only while it has none. Invariant: a ClassicGroup
  // here exists().
  std::variant<ConsumerGroup, ClassicGroup> kind;
  MemberEpoch epoch{0};  // the highest that any member of a ConsumerGroup has had
  TimestampMs empty_since = kNoTimestamp;
  int vacant_looks = 0;  // in a row that found neither members nor offsets. Not stored
  TimestampMs last_commit{0};
  std::map<TopicPartitionId, StoredOffset> offsets;
  // Invariant: no inner map is empty.
  std::map<TopicPartitionId, std::map<ProducerId, PendingOffset>> pending;
  // The number of partitions that each topic had when the group began to read it. For these, the
  // members decide where to start. Partitions that are added later get committed offset 0 at once.
  // Not stored: after loading, a coordinator derives it from the committed offsets (see
  // NoteTopics).
  std::map<TopicId, int32_t> begun_with;
  bool write_group = false;
  std::string owner;
  int64_t member_bytes = 0;  // as they count for the owner. Not stored
};

// Null if it has no such member, or is of the other kind.
GroupMember* MemberOf(Group& group, const std::string& id);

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
GroupPhase PhaseOf(const Group& group);

// Nothing is stored for the group.
bool IsGone(const Group& group);

// The approximate memory of its members, and of one that the coordinator assigns partitions to.
int64_t MemberBytes(const Group& group);
int64_t MemberBytes(const Subscription& subscription);
// The approximate memory that a committed offset needs.
int64_t PositionBytes(const StoredOffset& offset);
// The same while it's pending. That is more, so a marker never needs room.
int64_t PendingBytes(const StoredOffset& offset);

// Clients aren't told which tombstones were removed. So an offset that a client supplies gets what
// the committed one knows, unless it goes back.
void KeepTombstonesFrom(const Group& group, const TopicPartitionId& partition,
                        StoredOffset& offset);

// Stops the process if an invariant is violated.
void CheckGroup(const Group& group);

}  // namespace catamaran::broker
