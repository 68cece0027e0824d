#include "broker/coordinator/group/coordinator.h"

#include <algorithm>
#include <type_traits>

#include "absl/algorithm/container.h"
#include "broker/queue/keeper/keeper.h"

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

void GroupCoordinator::FinishLoading(metadata::ImageRef image, const Times& now) {
  table_.image = std::move(image);
  proved_ = ticked_ = now.mono;
  expiry_.Begin(now);
  loader_.Finish(now);
}

// ---- commands ----

// A name belongs to a consumer group or to a queue (QK7 in broker/queue/keeper/README.md).
template <class QueueCommand>
void GroupCoordinator::RouteToKeeper(QueueCommand& command, const Times& now) {
  const QueueKeeper::Needs needs = QueueKeeper::NeedsOf(command);
  const Group* const group = table_.Find(command.group);
  const bool is_free = group == nullptr || (needs.can_create && table_.IsVacant(*group));
  if (group != nullptr && is_free && !needs.only_validates) table_.Remove(command.group);
  if (needs.empty_queue) RemoveLateMembers(command.group, now);
  auto answer =
      is_free ? table_.queues->Decide(command, now) : NameIsOfConsumerGroup(command.group);
  table_.needs_proof |= !answer.ok() || needs.proof;
  Defer(&table_.output.answers, std::move(command.reply), std::move(answer));
}

void GroupCoordinator::Handle(GroupCommand command, const Times& now) {
  struct Dispatch {
    GroupCoordinator& core;
    const Times& now;
    void operator()(HeartbeatCommand& of) const { core.consumers_.Heartbeat(std::move(of), now); }
    void operator()(CommitCommand& of) const { core.commits_.Commit(std::move(of), now); }
    void operator()(EndInGroupCommand& of) const { core.commits_.EndInGroup(std::move(of), now); }
    void operator()(FetchOffsetsCommand& of) const { core.commits_.FetchOffsets(std::move(of)); }
    void operator()(AlterOffsetsCommand& of) const {
      core.RemoveLateMembers(of.group, now);
      core.admin_.AlterOffsets(std::move(of), now);
    }
    void operator()(DeleteGroupCommand& of) const {
      core.RemoveLateMembers(of.group, now);
      core.admin_.DeleteGroup(std::move(of));
    }
    void operator()(DescribeGroupCommand& of) const { core.admin_.Describe(std::move(of), now); }
    void operator()(DeleteOffsetsCommand& of) const { core.admin_.DeleteOffsets(std::move(of)); }
    void operator()(CopyOffsetsCommand& of) const { core.copier_.CopyOffsets(std::move(of), now); }
    void operator()(ClassicJoinCommand& of) const { core.classic_.Join(std::move(of), now); }
    void operator()(ClassicSyncCommand& of) const { core.classic_.Sync(std::move(of), now); }
    void operator()(ClassicHeartbeatCommand& of) const {
      core.classic_.Heartbeat(std::move(of), now);
    }
    void operator()(ClassicLeaveCommand& of) const { core.classic_.Leave(std::move(of), now); }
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
  return table_.queues->List(after, count_max, is_listed);
}

void GroupCoordinator::Reject(GroupCommand command, const absl::Status& status) {
  std::visit([&](auto& of_type) { of_type.reply(status); }, command);
}

// ---- topics ----

void GroupCoordinator::SetTopics(metadata::ImageRef image, const std::vector<TopicId>& removed) {
  for (const auto& [name, topic] : image->topics()) {
    if (table_.image->FindTopic(topic->id) == nullptr) created_.insert(topic->id);
  }
  std::set<std::string> returned;  // the names of undeleted topics
  for (const auto& [directory, topic] : table_.image->trash()) {
    if (const metadata::TopicRef back = image->FindNamedTopic(topic->id))
      returned.insert(back->name);
  }
  if (!returned.empty()) expiry_.PutOff(ticked_);  // their groups need time, as after a load
  table_.image = std::move(image);
  table_.offsets.SetImage(table_.image);
  table_.queues->SetTopics(table_.image, removed);
  for (auto& [name, group] : table_.groups) {
    for (const TopicId& topic : removed) table_.offsets.RemoveTopic(group, topic);
    // Kafka's consumers keep positions by name. One from another topic of that name would skip
    // records, and its commit would replace the offset that has returned.
    if (!returned.empty() && ReadsByName(group, returned, *table_.image))
      sessions_.FenceMembers(group, {.mono = ticked_, .may_age = false});
    ConsumerGroup* const consumers = group.consumers();
    if (consumers == nullptr) continue;
    consumers->matches.clear();
    if (consumers->members.empty()) continue;
    consumers->targets_stale = true;
    table_.MarkChanged(group);
  }
}

// ---- time ----

void GroupCoordinator::Tick(const Times& now) {
  expiry_.HandleClockStep(now);
  const Duration unheard = std::max(Duration(0), now.mono - ticked_ - kTickPauseMax);
  ticked_ = now.mono;
  // A copy, since the loop removes members.
  for (const std::string& name : std::set<std::string>(table_.live)) {
    sessions_.TickGroup(*table_.Find(name), unheard, now);
  }
  table_.queues->Tick(unheard, now);
  expiry_.Tick(now);
}

Duration GroupCoordinator::tick_interval() const {
  const bool is_idle =
      table_.live.empty() && !table_.offsets.has_waiting_fetches() && !table_.queues->has_members();
  return is_idle ? kIdleTickInterval : kTickInterval;
}

void GroupCoordinator::RemoveLateMembers(const std::string& name, const Times& now) {
  // After a longer pause, the next tick gives them more time.
  if (now.mono - ticked_ > kTickPauseMax) return;
  if (table_.live.contains(name)) sessions_.TickGroup(*table_.Find(name), Duration(0), now);
  table_.queues->TickQueue(name, Duration(0), now);
}

// ---- output ----

void GroupCoordinator::Settle(Group& group, ConsumerGroup& consumers, const Times& now) {
  if (consumers.targets_stale) {
    consumers.ComputeTargets(*table_.image);
    NoteTopics(group, *table_.image, created_);
    commits_.StoreStarts(group, now);
  }
  const MemberEpoch next = group.epoch + 1;
  for (auto& [id, member] : consumers.members) {
    if (member.is_kafka && !(member.waiting.has_value() && member.waiting->takes_change)) continue;
    if (!consumers.Reconcile(member, next)) continue;
    if (group.epoch != next) ++table_.output.rebalances;
    group.epoch = next;
    if (member.waiting.has_value()) sessions_.MarkDue(group, id);
  }
  mixed_.AnswerJoins(group);
}

GroupCoordinator::Output GroupCoordinator::TakeOutput(const Times& now) {
  for (const std::string& name : table_.changed) {
    Group* group = table_.Find(name);
    if (group == nullptr) continue;
    if (ConsumerGroup* consumers = group->consumers()) Settle(*group, *consumers, now);
    table_.WriteChanges(*group);
    if (group->consumers() != nullptr) conversion_.MaybeDowngrade(*group, now);
    table_.CountMembers(*group);
  }
  table_.changed.clear();
  created_.clear();
  sessions_.AnswerDue();
  for (auto& [fetch, status] : table_.offsets.TakeFinishedWaits(now.mono)) {
    status.ok() ? commits_.FetchOffsets(std::move(fetch))
                : table_.Answer<PartitionOffsets>(std::move(fetch.reply), status);
  }
  table_.offsets.ForgetOldProducers(now.mono);
  const bool too_long_ago = !table_.output.answers.empty() && now.mono - proved_ >= kProofInterval;
  const bool proves = table_.needs_proof || too_long_ago;
  if (table_.output.records.empty() && proves) {
    table_.output.records.push_back(Mark());
  }
  if (!table_.output.records.empty()) proved_ = now.mono;
  table_.needs_proof = false;
  return std::exchange(table_.output, {});
}

void GroupCoordinator::Close(const absl::Status& reason) {
  sessions_.RefuseAllWaiting(reason, ticked_);
  table_.offsets.Close(reason);
  for (auto& answer : table_.output.answers) answer(reason);
  table_.output = {};
}

}  // namespace catamaran::broker
