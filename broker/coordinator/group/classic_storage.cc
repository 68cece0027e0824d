// ClassicGroup: to records and from records.
#include <utility>

#include "base/check.h"
#include "broker/coordinator/group/classic_errors.h"
#include "broker/coordinator/group/classic_group.h"

namespace catamaran::broker {

void ClassicGroup::Replay(std::optional<ClassicGroupValue> value) { stored_ = std::move(value); }

void ClassicGroup::Replay(const std::string& id, std::optional<ClassicMemberValue> value) {
  if (value.has_value()) {
    members_[id] = Member{*std::move(value)};
  } else {
    members_.erase(id);
  }
}

void ClassicGroup::FinishLoading(MonotonicTime now, Duration grace) {
  const ClassicGroupValue value = stored_.value_or(ClassicGroupValue());
  generation_ = value.generation;
  protocol_type_ = value.protocol_type;
  if (members_.empty()) return;
  protocol_ = value.protocol;
  leader_ = value.leader;
  phase_ =
      value.stable && members_.contains(leader_) ? ClassicPhase::kStable : ClassicPhase::kJoining;
  deadline_ = now + grace + RebalanceTimeout();
  for (auto& [id, member] : members_) {
    if (!member.profile.instance_id.empty()) instances_[member.profile.instance_id] = id;
    bytes_ += BytesOf(member);
    member.heard = now;
    member.session_end = now + grace + member.profile.session_timeout;
  }
}

// Any prefix might be all that is stored. So members change only while the stored group isn't
// stable, and a static member's old id goes before its new one comes.
void ClassicGroup::TakeRecords(const std::string& group, std::vector<GroupLogRecord>* records) {
  if (!exists() && unstored_.empty()) return;
  const auto write_group = [&](bool stable) {
    ClassicGroupValue value{generation_, protocol_type_, protocol_, leader_, stable};
    if (stored_ == value) return;
    records->push_back(EncodeGroupRecord({GroupRecordType::kClassicGroup, group, "", {}}, value));
    stored_ = std::move(value);
  };
  const auto write_member = [&](const std::string& id,
                                const std::optional<GroupRecordValue>& value) {
    records->push_back(EncodeGroupRecord({GroupRecordType::kClassicMember, group, id, {}}, value));
  };
  const bool is_stable = phase_ == ClassicPhase::kStable;
  if (!unstored_.empty()) write_group(false);
  for (const std::string& id : unstored_) {
    if (!members_.contains(id)) write_member(id, std::nullopt);
  }
  for (const std::string& id : std::exchange(unstored_, {})) {
    if (members_.contains(id)) write_member(id, ClassicMemberValue(members_.at(id)));
  }
  write_group(is_stable);
}

void ClassicGroup::Erase(const std::string& group, std::vector<GroupLogRecord>* records) {
  CATAMARAN_CHECK(members_.empty(), "only a group without members is erased");
  if (!exists()) return;
  records->push_back(
      EncodeGroupRecord({GroupRecordType::kClassicGroup, group, "", {}}, std::nullopt));
  *this = ClassicGroup();
}

std::map<std::string, ClassicGroup::Member> ClassicGroup::Dissolve(
    const std::string& group, std::vector<GroupLogRecord>* records, const Step& step) {
  if (phase_ == ClassicPhase::kSyncing) RefuseAllWaiting(classic_errors::Rebalancing(), step);
  std::map<std::string, Member> members = std::exchange(members_, {});
  Erase(group, records);
  return members;
}

}  // namespace catamaran::broker
