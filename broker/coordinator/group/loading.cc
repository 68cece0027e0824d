#include "broker/coordinator/group/loading.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "broker/queue/keeper/keeper.h"

namespace catamaran::broker {
namespace {

// While a log is replayed, every group is a ConsumerGroup, and its classic records are kept apart.
// A member without an id has no record of its own: it comes later, or was removed.

using ClassicGroups = std::map<std::string, ClassicGroup>;

void ReplayTombstone(const GroupRecordKey& key, Group& group, ClassicGroups& classic) {
  if (key.type == GroupRecordType::kGroup) {
    group.empty_since = kNoTimestamp;
    group.owner.clear();
  } else if (key.type == GroupRecordType::kClassicGroup) {
    classic[key.group].Replay(std::nullopt);
  } else if (key.type == GroupRecordType::kClassicMember) {
    classic[key.group].Replay(key.member, std::nullopt);
  } else if (GroupMember* found = MemberOf(group, key.member)) {
    GroupMember& member = *found;
    if (key.type == GroupRecordType::kMember) {
      member.id.clear();
    } else {
      member.joined = member.epoch = MemberEpoch(0);
      member.assigned.clear();
      member.revoking.clear();
    }
  }
}

struct ReplayValue {
  const GroupRecordKey& key;
  Group& group;
  ClassicGroups& classic;

  void operator()(const StoredOffset&) const { CATAMARAN_CHECK(false, "OffsetStore replays it"); }
  void operator()(const PendingOffset&) const { CATAMARAN_CHECK(false, "OffsetStore replays it"); }
  void operator()(const EndedValue&) const { CATAMARAN_CHECK(false, "OffsetStore replays it"); }
  void operator()(const GroupValue& value) const {
    group.epoch = std::max(group.epoch, value.epoch);
    group.empty_since = value.empty_since;
    group.owner = value.owner;
  }
  void operator()(MemberValue& value) const {
    GroupMember& member = group.consumers()->members[key.member];
    member.id = key.member;
    member.subscription = std::move(value.subscription);
    member.client_host = std::move(value.client_host);
    member.replaced_ids = std::move(value.replaced_ids);
    member.is_kafka = value.is_kafka;
    member.is_present = value.is_present;
    member.client_id = std::move(value.client_id);
  }
  void operator()(ClassicGroupValue& value) const { classic[key.group].Replay(std::move(value)); }
  void operator()(ClassicMemberValue& value) const {
    classic[key.group].Replay(key.member, std::move(value));
  }
  void operator()(AssignmentValue& value) const {
    group.epoch = std::max(group.epoch, value.epoch);
    GroupMember& member = group.consumers()->members[key.member];
    member.joined = value.joined;
    member.epoch = value.epoch;
    member.assigned = std::move(value.assigned);
    member.revoking = std::move(value.revoking);
  }
};

// If two members have the same partition, the one that got it later keeps it: the record of the
// other's revocation wasn't written yet. Returns true if a partition was removed from a member.
bool DropGivenUp(const absl::flat_hash_map<TopicPartitionId, MemberEpoch>& latest,
                 Holdings& holdings) {
  const auto given_up = std::remove_if(
      holdings.begin(), holdings.end(),
      [&](const Holding& holding) { return holding.since < latest.at(holding.partition); });
  const bool any = given_up != holdings.end();
  holdings.erase(given_up, holdings.end());
  return any;
}

}  // namespace

// Records of a group can be in any order, since compaction keeps the last one of each key. A
// tombstone can remain without the record that it deletes (KAFKA-17306).
absl::Status GroupLoader::Replay(std::string_view key, std::optional<std::string_view> value) {
  if (IsQueueRecord(key)) return table_.queues->Replay(key, value);
  CATAMARAN_ASSIGN_OR_RETURN(std::optional<ParsedGroupRecord> record, ParseGroupRecord(key, value));
  if (!record.has_value() || record->key.type == GroupRecordType::kMark) return absl::OkStatus();
  Group* group = table_.Find(record->key.group);
  const bool has_value = record->value.has_value();
  if (group == nullptr && has_value && record->key.type != GroupRecordType::kEndedTransaction) {
    group = &table_.groups[record->key.group];
    group->name = record->key.group;
  }
  if (table_.offsets.Replay(group, *record) || group == nullptr) return absl::OkStatus();
  if (has_value) {
    std::visit(ReplayValue{record->key, *group, replayed_classic_}, *record->value);
  } else {
    ReplayTombstone(record->key, *group, replayed_classic_);
  }
  return absl::OkStatus();
}

void GroupLoader::Finish(const Times& now) {
  table_.offsets.FinishLoading(table_.image, now.mono);
  table_.queues->FinishLoading(table_.image, now);
  for (auto it = table_.groups.begin(); it != table_.groups.end();) {
    Group& group = (it++)->second;
    table_.own_groups->Add(group.owner, 1);
    table_.offsets.LoadGroup(group, now.mono);
    auto classic = replayed_classic_.extract(group.name);
    FinishGroup(group, classic.empty() ? ClassicGroup() : std::move(classic.mapped()), now);
    IsGone(group) ? table_.Erase(group) : table_.CountMembers(group);
  }
}

void GroupLoader::FinishGroup(Group& group, ClassicGroup classic, const Times& now) {
  ConsumerGroup& consumers = *group.consumers();
  absl::flat_hash_map<TopicPartitionId, MemberEpoch> latest;
  for (auto it = consumers.members.begin(); it != consumers.members.end();) {
    if (it->second.id.empty()) {
      if (it->second.epoch != MemberEpoch(0))
        table_.WriteRemoval(group, it->first);  // its assignment
      it = consumers.members.erase(it);
      continue;
    }
    for (const Holdings* holdings : {&it->second.assigned, &it->second.revoking}) {
      for (const Holding& holding : *holdings) {
        MemberEpoch& since = latest[holding.partition];
        since = std::max(since, holding.since);
      }
    }
    ++it;
  }
  for (auto& [id, member] : consumers.members) {
    // Removed from the member first: it isn't registered as an owner yet, and must not release
    // partitions that other members have now.
    Holdings assigned = std::exchange(member.assigned, {});
    Holdings revoking = std::exchange(member.revoking, {});
    const bool dropped = DropGivenUp(latest, assigned);
    member.write_assignment = DropGivenUp(latest, revoking) || dropped;
    const bool write = member.write_assignment;
    consumers.SetHoldings(member, std::move(assigned), std::move(revoking));
    member.write_assignment = write;
    if (!member.subscription.instance_id.empty()) {
      consumers.instances[member.subscription.instance_id] = id;
    }
    member.target = member.owned = PartitionsOf(member.assigned);
    // Each member gets a full session timeout, plus the time for which it might have been in
    // contact with a replaced coordinator.
    member.heard = now.mono;
    member.session_end = now.mono + member.subscription.session_timeout + kProofInterval;
  }
  ChooseKind(group, std::move(classic), now);
  if (MemberCount(group) > 0) table_.live.insert(group.name);
}

// A classic member of a ConsumerGroup has records of both kinds. So has each member of a group
// whose upgrade or downgrade was stored in part. The record of the classic group decides (M4).
void GroupLoader::ChooseKind(Group& group, ClassicGroup classic, const Times& now) {
  ConsumerGroup& consumers = *group.consumers();
  // Other members beside that record were admitted by a version that doesn't know it.
  const auto is_classic = [&](const auto& entry) {
    return classic.members().contains(entry.first);
  };
  if (classic.is_stored() &&
      std::all_of(consumers.members.begin(), consumers.members.end(), is_classic)) {
    for (const auto& [id, member] : consumers.members) table_.WriteRemoval(group, id);
    classic.FinishLoading(now.mono, kProofInterval);
    group.kind = std::move(classic);
    return;
  }
  for (auto& [id, from] : classic.Dissolve(group.name, &table_.output.records, {})) {
    if (GroupMember* const member = MemberOf(group, id)) {
      member->is_kafka = true;
      member->classic = ClassicPart{.profile = std::move(from.profile)};
    } else {
      table_.output.records.push_back(
          EncodeGroupRecord({GroupRecordType::kClassicMember, group.name, id, {}}, std::nullopt));
    }
  }
  if (consumers.members.empty()) return;
  consumers.targets_stale = true;
  table_.MarkChanged(group);
}

}  // namespace catamaran::broker
