#include "broker/coordinator/group/coordinator.h"

#include <algorithm>
#include <chrono>
#include <type_traits>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/duration_text.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/queue/keeper/keeper.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {
namespace {

// Whether Kafka's members of `group` read a topic that has or had one of these names.
bool ReadsByName(const Group& group, const std::set<std::string>& names,
                 const metadata::MetadataImage& image) {
  if (const ClassicGroup* const classic = group.classic()) {
    const std::set<std::string> topics = classic->Topics().value_or(std::set<std::string>());
    return absl::c_any_of(topics, [&](const std::string& one) { return names.contains(one); });
  }
  const auto is_named = [&](const auto& offset) {
    const metadata::TopicRef topic = image.FindTopic(offset.first.topic);
    return topic != nullptr && names.contains(topic->name);
  };
  return absl::c_any_of(group.consumers()->members,
                        [](const auto& member) { return member.second.is_kafka; }) &&
         absl::c_any_of(group.offsets, is_named);
}

}  // namespace

GroupCoordinator::GroupCoordinator(GroupOptions options) : options_(options) {
  queues_ =
      std::make_unique<QueueKeeper>(options.queue_bytes_max, &output_.records, *options.budgets);
}

GroupCoordinator::~GroupCoordinator() = default;

Group* GroupCoordinator::Find(const std::string& name) {
  const auto it = groups_.find(name);
  return it == groups_.end() ? nullptr : &it->second;
}

absl::StatusOr<Group*> GroupCoordinator::FindOrCreate(const std::string& name,
                                                      const std::string& owner) {
  if (Group* group = Find(name)) return group;
  if (queues_->Has(name)) {
    needs_proof_ = true;
    return NameIsOfQueue(Reason::kWrongGroupType, name);
  }
  CATAMARAN_RETURN_IF_ERROR(own_groups_->Check(owner, 1));
  if (groups_.size() >= kGroupsPerCoordinatorMax) {
    const auto vacant = std::find_if(groups_.begin(), groups_.end(),
                                     [this](const auto& entry) { return IsVacant(entry.second); });
    if (vacant != groups_.end()) RemoveGroup(std::string(vacant->first));
  }
  if (groups_.size() >= kGroupsPerCoordinatorMax) {
    return MakeError(Reason::kLimitExceeded,
                     absl::StrCat("This group coordinator has ", groups_.size(),
                                  " groups, which is its limit. Delete unused groups."),
                     {{"max", absl::StrCat(kGroupsPerCoordinatorMax)}});
  }
  Group& group = groups_[name];
  group.name = name;
  group.owner = owner;
  own_groups_->Add(owner, 1);
  group.write_group = !owner.empty();
  if (group.write_group) MarkChanged(group);
  return &group;
}

void GroupCoordinator::Erase(Group& group) {
  own_groups_->Add(group.owner, -1);
  own_member_bytes_->Add(group.owner, -group.member_bytes);
  classic_bytes_ -= group.classic_bytes;
  groups_.erase(groups_.find(group.name));
}

void GroupCoordinator::CountMembers(Group& group) {
  classic_bytes_ -= std::exchange(group.classic_bytes, ClassicBytes(group));
  classic_bytes_ += group.classic_bytes;
  if (group.owner.empty()) return;
  const int64_t before = std::exchange(group.member_bytes, MemberBytes(group));
  own_member_bytes_->Add(group.owner, group.member_bytes - before);
}

// A name belongs to a consumer group or to a queue (QK7 in broker/queue/keeper/README.md).
template <class QueueCommand>
void GroupCoordinator::RouteToKeeper(QueueCommand& command, const Times& now) {
  const QueueKeeper::Needs needs = QueueKeeper::NeedsOf(command);
  const Group* const group = Find(command.group);
  const bool is_free = group == nullptr || (needs.can_create && IsVacant(*group));
  if (group != nullptr && is_free && !needs.only_validates) RemoveGroup(command.group);
  if (needs.empty_queue) RemoveLateMembers(command.group, now);
  auto answer = is_free ? queues_->Decide(command, now) : NameIsOfConsumerGroup(command.group);
  needs_proof_ |= !answer.ok() || needs.proof;
  Defer(&output_.answers, std::move(command.reply), std::move(answer));
}

void GroupCoordinator::Handle(GroupCommand command, const Times& now) {
  struct Dispatch {
    GroupCoordinator& core;
    const Times& now;
    void operator()(HeartbeatCommand& of) const { core.Heartbeat(std::move(of), now); }
    void operator()(CommitCommand& of) const { core.Commit(std::move(of), now); }
    void operator()(EndInGroupCommand& of) const { core.EndInGroup(std::move(of), now); }
    void operator()(FetchOffsetsCommand& of) const { core.FetchOffsets(std::move(of)); }
    void operator()(AlterOffsetsCommand& of) const {
      core.RemoveLateMembers(of.group, now);
      core.AlterOffsets(std::move(of), now);
    }
    void operator()(DeleteGroupCommand& of) const {
      core.RemoveLateMembers(of.group, now);
      core.DeleteGroup(std::move(of));
    }
    void operator()(DescribeGroupCommand& of) const { core.Describe(std::move(of), now); }
    void operator()(DeleteOffsetsCommand& of) const { core.DeleteOffsets(std::move(of)); }
    void operator()(CopyOffsetsCommand& of) const { core.CopyOffsets(std::move(of), now); }
    void operator()(ClassicJoinCommand& of) const { core.ClassicJoin(std::move(of), now); }
    void operator()(ClassicSyncCommand& of) const { core.ClassicSync(std::move(of), now); }
    void operator()(ClassicHeartbeatCommand& of) const {
      core.ClassicHeartbeat(std::move(of), now);
    }
    void operator()(ClassicLeaveCommand& of) const { core.ClassicLeave(std::move(of), now); }
  };
  const auto handle = [&](auto& of) {
    if constexpr (std::is_invocable_v<Dispatch, decltype(of)>) {
      Dispatch{*this, now}(of);
    } else {
      RouteToKeeper(of, now);
    }
  };
  std::visit(handle, command);
}

std::vector<QueueOutline> GroupCoordinator::ListQueues(
    const std::string& after, size_t count_max,
    absl::FunctionRef<bool(const std::string&)> is_listed) const {
  return queues_->List(after, count_max, is_listed);
}

void GroupCoordinator::Reject(GroupCommand command, const absl::Status& status) {
  std::visit([&](auto& of_type) { of_type.reply(status); }, command);
}

// The clock was set. The difference doesn't count for the age of groups without members.
void GroupCoordinator::HandleClockStep(const Times& now) {
  const int64_t step = now.wall - WallTime(now);
  if (std::abs(step) < kGroupClockStepMs) return;
  loaded_ = now;
  for (auto& [name, group] : groups_) {
    const TimestampMs last = std::max(group.last_commit, group.empty_since);
    group.last_commit = std::min(group.last_commit, now.wall);
    if (MemberCount(group) > 0) continue;  // set when the last one leaves
    if (group.empty_since == kUndated) continue;
    group.empty_since = std::min(last + std::max<int64_t>(step, 0), now.wall);
    group.write_group = true;
    MarkChanged(group);
  }
}

void GroupCoordinator::NoteIdle(Group& group, const Times& now) {
  if (now.may_age || MemberCount(group) > 0 || group.empty_since == kUndated) return;
  group.empty_since = kUndated;
  group.write_group = true;
  undated_ = true;
  MarkChanged(group);
}

// Times that are missing, or from a clock that was ahead, are set to the current time.
void GroupCoordinator::DateIdleGroups(const Times& now) {
  if (!now.may_age || !std::exchange(undated_, false)) return;
  const TimestampMs wall = WallTime(now);
  for (auto& [name, group] : groups_) {
    if (std::max(group.last_commit, group.empty_since) <= wall + kGroupClockStepMs) continue;
    group.last_commit = std::min(group.last_commit, wall);
    if (MemberCount(group) > 0) continue;
    group.empty_since = wall;
    group.write_group = true;
    MarkChanged(group);
  }
}

TimestampMs GroupCoordinator::WallTime(const Times& now) const {
  return loaded_.wall +
         std::chrono::duration_cast<std::chrono::milliseconds>(now.mono - loaded_.mono).count();
}

// ---- topics ----

void GroupCoordinator::SetTopics(metadata::ImageRef image, const std::vector<TopicId>& removed) {
  for (const auto& [name, topic] : image->topics()) {
    if (image_->FindTopic(topic->id) == nullptr) created_.insert(topic->id);
  }
  std::set<std::string> returned;  // the names of undeleted topics
  for (const auto& [directory, topic] : image_->trash()) {
    if (const metadata::TopicRef back = image->FindNamedTopic(topic->id))
      returned.insert(back->name);
  }
  if (!returned.empty()) PutOffExpiry(ticked_);  // their groups need time, as after a load
  image_ = std::move(image);
  offsets_.SetImage(image_);
  queues_->SetTopics(image_, removed);
  for (auto& [name, group] : groups_) {
    for (const TopicId& topic : removed) offsets_.RemoveTopic(group, topic);
    // Kafka's consumers keep positions by name. One from another topic of that name would skip
    // records, and its commit would replace the offset that has returned.
    if (!returned.empty() && ReadsByName(group, returned, *image_))
      FenceMembers(group, {.mono = ticked_, .may_age = false});
    ConsumerGroup* const consumers = group.consumers();
    if (consumers == nullptr) continue;
    consumers->matches.clear();
    if (consumers->members.empty()) continue;
    consumers->targets_stale = true;
    MarkChanged(group);
  }
}

// ---- time ----

void GroupCoordinator::Tick(const Times& now) {
  HandleClockStep(now);
  const Duration unheard = std::max(Duration(0), now.mono - ticked_ - kTickGapMax);
  ticked_ = now.mono;
  // A copy, since the loop removes members.
  for (const std::string& name : std::set<std::string>(live_)) {
    TickGroup(*Find(name), unheard, now);
  }
  queues_->Tick(unheard, now);
  DateIdleGroups(now);
  if (now.mono >= vacant_look_at_) {
    vacant_look_at_ = now.mono + kExpiryInterval;
    RemoveVacantGroups();
  }
  if (now.mono < expiry_at_ || !now.may_age) return;
  expiry_at_ = now.mono + kExpiryInterval;
  ExpireGroups(now);
}

Duration GroupCoordinator::tick_interval() const {
  const bool is_idle = live_.empty() && !offsets_.has_waiting_fetches() && !queues_->has_members();
  return is_idle ? kIdleTickInterval : kTickInterval;
}

void GroupCoordinator::TickGroup(Group& group, Duration unheard, const Times& now) {
  if (group.classic() != nullptr) {
    return ChangeClassic(group, now,
                         [&](auto& classic, const auto& step) { classic.Tick(unheard, step); });
  }
  std::vector<std::string> out;
  for (auto& [id, member] : group.consumers()->members) {
    const Duration gap = std::min(unheard, now.mono - member.heard);
    member.session_end = member.session_end + gap;
    if (member.revoke_end != kNever) member.revoke_end = member.revoke_end + gap;
    MonotonicTime end = std::min(member.session_end, member.revoke_end);
    if (member.classic.has_value() && member.classic->deadline != kNever) {
      member.classic->deadline = member.classic->deadline + gap;
      end = std::min(end, member.classic->deadline);
    }
    if (end <= now.mono) {
      out.push_back(id);
    } else if (member.waiting.has_value() && member.waiting->until <= now.mono) {
      due_.emplace_back(group.name, id);
    }
  }
  for (const std::string& id : out) {
    RemoveMember(group, id,
                 MakeError(Reason::kUnknownMember,
                           absl::StrCat("Member '", id, "' was removed from group '", group.name,
                                        "': it sent no heartbeat within its session timeout, or "
                                        "didn't release revoked partitions in time. Join again."),
                           {{"group", group.name}, {"member_id", id}}),
                 now);
  }
}

void GroupCoordinator::RemoveLateMembers(const std::string& name, const Times& now) {
  // After a longer gap, the next tick gives them more time.
  if (now.mono - ticked_ > kTickGapMax) return;
  if (live_.contains(name)) TickGroup(*Find(name), Duration(0), now);
  queues_->TickQueue(name, Duration(0), now);
}

bool GroupCoordinator::IsVacant(const Group& group) const {
  return MemberCount(group) == 0 && group.offsets.empty() && group.pending.empty() &&
         !live_.contains(group.name);
}

void GroupCoordinator::RemoveVacantGroups() {
  std::vector<std::string> over;
  for (auto& [name, group] : groups_) {
    group.vacant_looks = IsVacant(group) ? group.vacant_looks + 1 : 0;
    if (group.vacant_looks >= kVacantLooksMax) over.push_back(name);
  }
  for (const std::string& name : over) RemoveGroup(name);
}

int64_t GroupCoordinator::OffsetsKeptMs() const {
  return metadata::OffsetsRetentionMs(image_->configs(),
                                      options_.offsets_retention / std::chrono::milliseconds(1));
}

void GroupCoordinator::PutOffExpiry(MonotonicTime now) {
  const int64_t kept_ms = OffsetsKeptMs();
  spare_before_ = kNoTimestamp;
  expiry_at_ =
      now + std::clamp<Duration>(
                kept_ms < 0 ? options_.spare_after : Duration(std::chrono::milliseconds(kept_ms)),
                kExpiryInterval, kExpiryAfterLoadMax);
}

bool GroupCoordinator::IsIdleSince(const Group& group, TimestampMs time) const {
  // Never while the group has members, even if they haven't committed for a long time
  // (KAFKA-13636).
  if (MemberCount(group) > 0 || !group.pending.empty()) return false;
  if (std::max(group.last_commit, group.empty_since) > time) return false;
  const auto is_in_trash = [this](const auto& offset) {  // E1: the topic might return
    const metadata::TopicRef topic = image_->FindTopic(offset.first.topic);
    return topic != nullptr && topic->deletion;
  };
  return absl::c_none_of(group.offsets, is_in_trash) && !WasMirroredSince(group, time);
}

bool GroupCoordinator::IsSpare(const Group& group) const {
  const auto is_near = [](int64_t used, int64_t limit) {
    return used * 100 >= limit * kCrowdedPercent;
  };
  const auto is_near_budget = [&](const Ledger& ledger) {
    return !group.owner.empty() && is_near(ledger.Used(group.owner), ledger.budget());
  };
  const bool is_crowded = is_near(std::ssize(groups_), kGroupsPerCoordinatorMax) ||
                          is_near(offsets_.bytes(), options_.position_bytes_max) ||
                          is_near_budget(*own_groups_) || is_near_budget(offsets_.own_bytes());
  return is_crowded && spare_before_ != kNoTimestamp && IsIdleSince(group, spare_before_);
}

void GroupCoordinator::ExpireGroups(const Times& now) {
  spare_before_ = WallTime(now) - options_.spare_after / std::chrono::milliseconds(1);
  const int64_t kept_ms = OffsetsKeptMs();
  if (kept_ms < 0) return;
  std::vector<std::string> expired;
  for (const auto& [name, group] : groups_) {
    if (!IsIdleSince(group, WallTime(now) - kept_ms)) continue;
    expired.push_back(name);
    if (group.offsets.empty()) continue;
    output_.removals.push_back(
        Cat("Deleted group '", Shown(name), "' with its committed offsets: it was idle for ",
            InWords(std::chrono::milliseconds(kept_ms)), " (groups.offsets_retention_ms)."));
  }
  for (const std::string& name : expired) RemoveGroup(name);
}

// ---- output ----

void GroupCoordinator::Settle(Group& group, ConsumerGroup& consumers, const Times& now) {
  if (consumers.targets_stale) {
    consumers.ComputeTargets(*image_);
    NoteTopics(group, *image_, created_);
    StoreStarts(group, now);
  }
  const MemberEpoch next = group.epoch + 1;
  for (auto& [id, member] : consumers.members) {
    if (member.is_kafka && !(member.waiting.has_value() && member.waiting->takes_change)) continue;
    if (!consumers.Reconcile(member, next)) continue;
    if (group.epoch != next) ++output_.rebalances;
    group.epoch = next;
    if (member.waiting.has_value()) due_.emplace_back(group.name, id);
  }
  AnswerJoins(group);
}

void GroupCoordinator::WriteChanges(Group& group) {
  const auto write = [&](GroupRecordType type, const std::string& member, GroupRecordValue value) {
    output_.records.push_back(EncodeGroupRecord({type, group.name, member, {}}, std::move(value)));
  };
  if (std::exchange(group.write_group, false)) {
    write(GroupRecordType::kGroup, "", GroupValue{group.epoch, group.empty_since, group.owner});
  }
  if (group.consumers() == nullptr) return;
  const auto write_assignment = [&](GroupMember& member) {
    if (!std::exchange(member.write_assignment, false)) return;
    write(GroupRecordType::kAssignment, member.id,
          AssignmentValue{member.joined, member.epoch, member.assigned, member.revoking});
  };
  for (auto& [id, member] : group.consumers()->members) {
    if (member.classic.has_value()) {
      // The partitions that a join reports must never count for the generation before it (M2), and
      // a member without its profile would be loaded as one of the consumer protocol.
      write_assignment(member);
      if (std::exchange(member.classic->write_profile, false)) {
        write(GroupRecordType::kClassicMember, id, ClassicMemberValue{member.classic->profile, ""});
      }
    }
    if (std::exchange(member.write_member, false)) {
      write(GroupRecordType::kMember, id,
            MemberValue{member.subscription, member.client_host, member.replaced_ids,
                        member.is_kafka, member.client_id, member.is_present});
    }
    write_assignment(member);
  }
}

GroupCoordinator::Output GroupCoordinator::TakeOutput(const Times& now) {
  for (const std::string& name : changed_) {
    Group* group = Find(name);
    if (group == nullptr) continue;
    if (ConsumerGroup* consumers = group->consumers()) Settle(*group, *consumers, now);
    WriteChanges(*group);
    if (group->consumers() != nullptr) MaybeDowngrade(*group, now);
    CountMembers(*group);
  }
  changed_.clear();
  created_.clear();
  for (const auto& [name, id] : due_) {
    Group* group = Find(name);
    if (group == nullptr) continue;
    if (GroupMember* member = MemberOf(*group, id)) AnswerHeartbeat(*group, *member);
  }
  due_.clear();
  for (auto& [fetch, status] : offsets_.TakeFinishedWaits(now.mono)) {
    status.ok() ? FetchOffsets(std::move(fetch))
                : Answer<PartitionOffsets>(std::move(fetch.reply), status);
  }
  offsets_.ForgetOldProducers(now.mono);
  const bool too_long_ago = !output_.answers.empty() && now.mono - proved_ >= kProofInterval;
  const bool proves = needs_proof_ || too_long_ago;
  if (output_.records.empty() && proves) {
    output_.records.push_back(Mark());
  }
  if (!output_.records.empty()) proved_ = now.mono;
  needs_proof_ = false;
  return std::exchange(output_, {});
}

void GroupCoordinator::Close(const absl::Status& reason) {
  for (const std::string& name : live_) {
    Group& group = *Find(name);
    if (ClassicGroup* classic = group.classic()) {
      classic->RefuseAllWaiting(reason, {.now = ticked_, .answers = &output_.answers});
      continue;
    }
    for (auto& [id, member] : group.consumers()->members) RefuseWaiting(member, reason);
  }
  offsets_.Close(reason);
  for (auto& answer : output_.answers) answer(reason);
  output_ = {};
}

void GroupCoordinator::CheckInvariants() const {
  std::vector<const GroupOffsets*> offsets;
  int64_t classic_bytes = 0;
  for (const auto& [name, group] : groups_) {
    CheckGroup(group);
    classic_bytes += ClassicBytes(group);
    offsets.push_back(&group);
  }
  offsets_.CheckInvariants(offsets);
  CATAMARAN_CHECK(classic_bytes == classic_bytes_, "the memory of classic members");
  std::map<std::string, int64_t> owned;
  for (const auto& [name, group] : groups_) owned[group.owner] += !group.owner.empty();
  std::vector<BudgetUse> counted;
  own_groups_->AppendUses(&counted);
  for (const BudgetUse& use : counted) CATAMARAN_CHECK(owned[use.owner] == use.used, use.owner);
  queues_->CheckInvariants();
}

}  // namespace catamaran::broker
