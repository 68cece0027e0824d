// QueueKeeper: Kafka's clients in a queue, and their assignments (KIP-932). An assignment only says
// where to fetch, so nothing is revoked before it's given to another member.
#include <utility>

#include "base/text.h"
#include "base/utf8.h"
#include "broker/coordinator/group/coordinator.h"
#include "broker/queue/keeper/keeper.h"

namespace catamaran::broker {
namespace {

// A member with fewer partitions would often be idle while other partitions have records.
constexpr int64_t kSharedPartitionsMin = 32;

PartitionSet PartitionsIn(const std::vector<QueueShare>& shares) {
  std::vector<TopicPartitionId> partitions;
  for (const QueueShare& share : shares) {
    for (int32_t i = 0; i < share.count; ++i) {
      partitions.push_back({share.topic, PartitionIndex((share.first + i) % share.of)});
    }
  }
  return AsPartitionSet(std::move(partitions));
}

// Clients choose these texts, and a record can have only UTF-8.
std::string StorableText(const std::string& text) {
  const std::string cut = text.substr(0, kGroupNameBytesMax);
  return IsUtf8(cut) ? cut : Shown(cut);
}

// The member as the heartbeat describes it.
QueueMemberValue MemberAfter(const QueueHeartbeatCommand& command, QueueMemberValue member) {
  if (command.member_epoch == kJoinEpoch) {
    member = {.client_id = StorableText(command.client_id),
              .client_host = StorableText(command.client_host)};
  }
  if (command.rack.has_value()) member.rack = StorableText(*command.rack);
  if (command.topics.has_value()) {
    std::set<std::string> topics;
    for (const std::string& topic : *command.topics) topics.insert(StorableText(topic));
    member.topics.assign(topics.begin(), topics.end());
  }
  return member;
}

absl::Status NoMemberOfQueue(const QueueHeartbeatCommand& command) {
  return MakeError(Reason::kUnknownMember,
                   Cat("Member '", command.member_id, "' isn't in queue '", command.group,
                       "', or was removed from it. Join again: send a heartbeat with epoch 0."),
                   {{"group", command.group}, {"member_id", command.member_id}});
}

absl::Status FencedInQueue(const QueueHeartbeatCommand& command, MemberEpoch epoch) {
  return MakeError(Reason::kFencedMemberEpoch,
                   Cat("Member '", command.member_id, "' has epoch ", epoch.value(), ", not ",
                       command.member_epoch, ". Join again: send a heartbeat with epoch 0."),
                   {{"member_id", command.member_id}, {"member_epoch", Cat(command.member_epoch)}});
}

}  // namespace

QueueShare ShareOf(TopicId topic, int32_t partitions, size_t rank, size_t subscribers) {
  const auto members = static_cast<int64_t>(subscribers);
  // Twice an even share, so that each partition keeps a member when one fails.
  const int64_t count = std::max(kSharedPartitionsMin, 2 * ((partitions + members - 1) / members));
  if (count >= partitions) return {topic, 0, partitions, partitions};
  const int64_t first = static_cast<int64_t>(rank) * partitions / members;
  return {topic, static_cast<int32_t>(first), static_cast<int32_t>(count), partitions};
}

// With its shares, and its entries in Queue::subscribers.
int64_t QueueKeeper::BytesOf(const QueueMemberValue& member) {
  size_t bytes = 400 + member.rack.size() + member.client_id.size() + member.client_host.size();
  for (const std::string& topic : member.topics) bytes += 200 + 2 * topic.size();
  return static_cast<int64_t>(bytes);
}

metadata::QueueConfig QueueKeeper::ConfigOf(const Queue& queue) const {
  return metadata::EffectiveQueueConfig(image_->configs().OfGroup(queue.name).values);
}

absl::StatusOr<QueueHeartbeatAnswer> QueueKeeper::Decide(const QueueHeartbeatCommand& command,
                                                         const Times& now) {
  const auto found = queues_.find(command.group);
  const Queue none{.name = command.group, .value = {.owner = command.owner}};
  const Queue& queue = found == queues_.end() ? none : found->second;
  const auto member = queue.members.find(command.member_id);
  const bool is_member = member != queue.members.end();
  if (command.member_epoch < kJoinEpoch) {
    // An unknown member has already left. The first answer might have been lost.
    if (is_member) RemoveMember(found->second, command.member_id);
    return QueueHeartbeatAnswer();
  }
  const QueueMemberValue* const before = is_member ? &member->second.value : nullptr;
  const MemberEpoch epoch(command.member_epoch);
  if (command.member_epoch != kJoinEpoch) {
    if (!is_member) return NoMemberOfQueue(command);
    if (epoch != before->epoch && epoch != before->previous_epoch) {
      return FencedInQueue(command, before->epoch);
    }
  } else if (!command.topics.has_value()) {
    return MakeError(Reason::kInvalidArgument,
                     "A member that joins (epoch 0) must subscribe to topics.",
                     {{"field", "topics"}});
  }
  QueueMemberValue after = MemberAfter(command, is_member ? *before : QueueMemberValue());
  CATAMARAN_RETURN_IF_ERROR(CheckRoomForMember(queue, before, after));
  if (found != queues_.end()) return Hear(found->second, command, std::move(after), now);
  if (!command.creates) return NoMemberOfQueue(command);
  CATAMARAN_RETURN_IF_ERROR(CheckRoomForQueue(command.owner));
  return Hear(Add(command.group, command.owner), command, std::move(after), now);
}

absl::Status QueueKeeper::CheckRoomForMember(const Queue& queue, const QueueMemberValue* before,
                                             const QueueMemberValue& after) const {
  const auto refuse = [&queue](size_t max, const char* what) {
    return MakeError(Reason::kLimitExceeded,
                     Cat("Queue '", queue.name, "' can have at most ", max, " ", what,
                         ". Stop members, or subscribe to fewer topics."),
                     {{"group", queue.name}, {"max", Cat(max)}});
  };
  if (before == nullptr && queue.members.size() >= kMembersPerGroupMax) {
    return refuse(kMembersPerGroupMax, "members");
  }
  if (after.topics.size() > kTopicsPerQueueMax) return refuse(kTopicsPerQueueMax, "topics");
  const size_t others = queue.subscriptions - (before == nullptr ? 0 : before->topics.size());
  if (others + after.topics.size() > kSubscribedTopicsPerGroupMax) {
    return refuse(kSubscribedTopicsPerGroupMax, "subscribed topics in all members together");
  }
  const int64_t growth = BytesOf(after) - (before == nullptr ? 0 : BytesOf(*before));
  CATAMARAN_RETURN_IF_ERROR(own_member_bytes_->Check(queue.value.owner, growth));
  if (growth <= 0 || member_bytes_ + growth <= kQueueMemberBytesMax) return absl::OkStatus();
  return MakeError(Reason::kLimitExceeded,
                   "This group coordinator has used up its memory for the members of queues. Stop "
                   "members, or subscribe to fewer topics.",
                   {{"max_bytes", Cat(kQueueMemberBytesMax)}});
}

QueueHeartbeatAnswer QueueKeeper::Hear(Queue& queue, const QueueHeartbeatCommand& command,
                                       QueueMemberValue after, const Times& now) {
  const auto [entry, is_new] = queue.members.try_emplace(command.member_id);
  auto& [id, member] = *entry;
  bool is_changed = is_new || member.value != after;
  if (is_changed) {
    if (!is_new) Unsubscribe(queue, id, member.value);
    member.value = std::move(after);
    Subscribe(queue, id, member.value);
    live_.insert(queue.name);
    bool has_grown = !queue.has_record;
    for (const std::string& name : member.value.topics) {
      const metadata::TopicRef topic = image_->FindTopic(name);
      if (topic == nullptr) continue;
      has_grown |= MaybeAddTopic(queue, topic->id, static_cast<int32_t>(topic->partitions.size()));
    }
    if (has_grown) WriteQueue(queue);
  }
  QueueMemberValue& value = member.value;
  std::vector<QueueShare> shares = SharesOf(queue, id, value.topics);
  if (command.member_epoch == kJoinEpoch || shares != value.shares) {
    queue.value.epoch = MemberEpoch(std::max(queue.value.epoch.value(), 0) % INT32_MAX + 1);
    value.previous_epoch = MemberEpoch(command.member_epoch);
    value.epoch = queue.value.epoch;
    value.shares = std::move(shares);
    is_changed = true;
  }
  if (is_changed) records_->push_back({KeyOfQueueMember(queue.name, id), EncodeQueueMember(value)});
  const metadata::QueueConfig config = ConfigOf(queue);
  member.heard = now.mono;
  member.session_end = now.mono + config.session_timeout;
  QueueHeartbeatAnswer answer{value.epoch, config.heartbeat_interval};
  if (value.shares.size() < value.topics.size()) {  // it waits for a topic
    answer.interval = std::min(answer.interval, kHeartbeatIntervalWhileMoving);
  }
  // A client repeats its subscription after an error, when it might have lost its assignment.
  if (command.member_epoch != value.epoch.value() || command.topics.has_value()) {
    answer.assignment = PartitionsIn(value.shares);
  }
  return answer;
}

void QueueKeeper::Subscribe(Queue& queue, std::string_view id, const QueueMemberValue& member) {
  for (const std::string& topic : member.topics) {
    std::vector<std::string_view>& ids = queue.subscribers[topic];
    ids.insert(std::lower_bound(ids.begin(), ids.end(), id), id);
  }
  queue.subscriptions += member.topics.size();
  member_bytes_ += BytesOf(member);
  own_member_bytes_->Add(queue.value.owner, BytesOf(member));
}

void QueueKeeper::Unsubscribe(Queue& queue, std::string_view id, const QueueMemberValue& member) {
  for (const std::string& topic : member.topics) {
    std::vector<std::string_view>& ids = queue.subscribers.at(topic);
    ids.erase(std::lower_bound(ids.begin(), ids.end(), id));
    if (ids.empty()) queue.subscribers.erase(topic);
  }
  queue.subscriptions -= member.topics.size();
  member_bytes_ -= BytesOf(member);
  own_member_bytes_->Add(queue.value.owner, -BytesOf(member));
}

std::vector<QueueShare> QueueKeeper::SharesOf(const Queue& queue, std::string_view id,
                                              const std::vector<std::string>& topics) const {
  std::vector<QueueShare> shares;
  for (const std::string& name : topics) {
    const metadata::TopicRef topic = image_->FindTopic(name);
    if (topic == nullptr || topic->partitions.size() == 0) continue;
    const std::vector<std::string_view>& ids = queue.subscribers.at(name);
    const auto rank = std::lower_bound(ids.begin(), ids.end(), id) - ids.begin();
    shares.push_back(ShareOf(topic->id, static_cast<int32_t>(topic->partitions.size()),
                             static_cast<size_t>(rank), ids.size()));
  }
  return shares;
}

void QueueKeeper::RemoveMember(Queue& queue, const std::string& id) {
  const auto member = queue.members.find(id);
  // The last epoch must remain after its member is gone.
  if (member->second.value.epoch == queue.value.epoch) WriteQueue(queue);
  records_->push_back({KeyOfQueueMember(queue.name, id), std::nullopt});
  Unsubscribe(queue, id, member->second.value);
  queue.members.erase(member);
  if (queue.members.empty()) live_.erase(queue.name);
}

void QueueKeeper::Tick(Duration unheard, const Times& now) {
  // A copy, since the loop removes members.
  for (const std::string& name : std::set<std::string>(live_)) TickQueue(name, unheard, now);
}

void QueueKeeper::TickQueue(const std::string& name, Duration unheard, const Times& now) {
  if (!live_.contains(name)) return;
  Queue& queue = queues_.at(name);
  std::vector<std::string> late;
  for (auto& [id, member] : queue.members) {
    member.session_end = member.session_end + std::min(unheard, now.mono - member.heard);
    if (member.session_end <= now.mono) late.push_back(id);
  }
  for (const std::string& id : late) RemoveMember(queue, id);
}

absl::StatusOr<QueueDescription> QueueKeeper::Decide(const DescribeQueueCommand& command,
                                                     const Times&) {
  CATAMARAN_ASSIGN_OR_RETURN(const Queue* const queue, Find(command.group));
  QueueDescription description{OutlineOf(*queue), queue->value.epoch};
  for (const auto& [id, member] : queue->members) {
    const QueueMemberValue& value = member.value;
    description.members.push_back({id, value.epoch, value.topics, value.rack, value.client_id,
                                   value.client_host, PartitionsIn(value.shares)});
  }
  return description;
}

}  // namespace catamaran::broker
