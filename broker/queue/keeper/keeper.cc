// QueueKeeper: whole queues, and their topics.
#include "broker/queue/keeper/keeper.h"

#include <utility>

#include "base/check.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

absl::Status QueuesAreCrowded(int64_t bytes_max) {
  return MakeError(Reason::kLimitExceeded,
                   "This group coordinator has used up its memory for queues. Let workers finish "
                   "the records that wait for a retry, or reset or delete unused queues.",
                   {{"max_bytes", Cat(bytes_max)}});
}

absl::Status QueueIsFull(const std::string& name, size_t max, const char* what) {
  return MakeError(Reason::kLimitExceeded,
                   Cat("Queue '", name, "' can read at most ", max, " ", what,
                       ". Use another queue for further topics."),
                   {{"group", name}, {"max", Cat(max)}});
}

}  // namespace

absl::Status NameIsOfQueue(Reason reason, const std::string& name) {
  return MakeError(reason,
                   Cat("'", name, "' is a queue (a share group), not a consumer group. Use the ",
                       "commands and clients for queues, or another name."),
                   {{"group", name}, {"group_type", "queue"}});
}

absl::Status NameIsOfConsumerGroup(const std::string& name) {
  return MakeError(Reason::kWrongGroupType,
                   Cat("'", name, "' is a consumer group, not a queue (a share group). Use ",
                       "another name, or delete that group first."),
                   {{"group", name}});
}

absl::Status UnknownQueue(const std::string& name) {
  return MakeError(Reason::kUnknownQueue,
                   Cat("There is no queue '", name,
                       "'. Check the name, or create the queue with 'catamaran queue create'."),
                   {{"queue", name}});
}

absl::StatusOr<QueueKeeper::Queue*> QueueKeeper::Find(const std::string& name) {
  if (const auto it = queues_.find(name); it != queues_.end()) return &it->second;
  return UnknownQueue(name);
}

absl::StatusOr<QueueKeeper::Queue*> QueueKeeper::FindEmpty(const std::string& name) {
  CATAMARAN_ASSIGN_OR_RETURN(Queue* const queue, Find(name));
  const size_t members = queue->members.size();
  if (members == 0) return queue;
  return MakeError(Reason::kGroupNotEmpty,
                   Cat("Queue '", name, "' has ", members, members == 1 ? " member" : " members",
                       ". Stop all of Kafka's clients in it first."),
                   {{"group", name}, {"members", Cat(members)}});
}

// ---- limits ----

int64_t QueueKeeper::BytesOf(const State& state) {
  int64_t bytes = kBytesOfState;
  for (const auto& [index, page] : state.pages) bytes += BytesOf(page);
  return bytes;
}

int64_t QueueKeeper::BytesOf(const Queue& queue) {
  int64_t bytes = kBytesOfQueue + kBytesOfTopic * static_cast<int64_t>(queue.value.topics.size());
  for (const auto& [partition, state] : queue.states) bytes += BytesOf(state);
  return bytes;
}

absl::Status QueueKeeper::CheckMemoryLimit(const std::string& owner) const {
  return bytes_ > bytes_max_ ? QueuesAreCrowded(bytes_max_) : own_bytes_->Check(owner, 1);
}

void QueueKeeper::Grow(const Queue& queue, int64_t bytes) {
  bytes_ += bytes;
  own_bytes_->Add(queue.value.owner, bytes);
}

absl::Status QueueKeeper::CheckRoomForQueue(const std::string& owner) const {
  CATAMARAN_RETURN_IF_ERROR(own_queues_->Check(owner, 1));
  CATAMARAN_RETURN_IF_ERROR(CheckMemoryLimit(owner));
  if (queues_.size() < kQueuesPerCoordinatorMax) return absl::OkStatus();
  return MakeError(Reason::kLimitExceeded,
                   Cat("This group coordinator has ", queues_.size(),
                       " queues, which is its limit. Delete unused queues."),
                   {{"max", Cat(kQueuesPerCoordinatorMax)}});
}

absl::Status QueueKeeper::CheckRoomForStates(const Queue& queue, size_t topics,
                                             size_t states) const {
  if (topics + states > 0) CATAMARAN_RETURN_IF_ERROR(CheckMemoryLimit(queue.value.owner));
  if (queue.value.topics.size() + topics > kTopicsPerQueueMax) {
    return QueueIsFull(queue.name, kTopicsPerQueueMax, "topics");
  }
  if (queue.states.size() + states > kPartitionsPerQueueMax) {
    return QueueIsFull(queue.name, kPartitionsPerQueueMax, "partitions");
  }
  return absl::OkStatus();
}

// ---- queues ----

QueueKeeper::Queue& QueueKeeper::Add(const std::string& name, const std::string& owner) {
  Queue& queue = queues_[name];
  queue.name = name;
  queue.value.owner = owner;
  own_queues_->Add(owner, 1);
  Grow(queue, kBytesOfQueue);
  return queue;
}

void QueueKeeper::WriteQueue(Queue& queue) {
  queue.has_record = true;
  records_->push_back({KeyOfQueue(queue.name), EncodeQueue(queue.value)});
}

// Without the queue's own record, the others are void.
void QueueKeeper::Remove(Queue& queue) {
  if (queue.has_record) records_->push_back({KeyOfQueue(queue.name), std::nullopt});
  for (const auto& [id, member] : queue.members) {
    records_->push_back({KeyOfQueueMember(queue.name, id), std::nullopt});
  }
  own_queues_->Add(queue.value.owner, -1);
  Grow(queue, -kBytesOfQueue - kBytesOfTopic * std::ssize(queue.value.topics));
  queue.value.topics.clear();
  RemoveVoidStates(queue);
  queues_.erase(queues_.find(queue.name));
}

absl::StatusOr<bool> QueueKeeper::Decide(const CreateQueueCommand& command, const Times&) {
  if (Has(command.group)) {
    return MakeError(Reason::kQueueExists,
                     Cat("Queue '", command.group, "' already exists. Use it, or another name."),
                     {{"group", command.group}});
  }
  CATAMARAN_RETURN_IF_ERROR(CheckRoomForQueue(command.owner));
  if (!command.validate_only) WriteQueue(Add(command.group, command.owner));
  return true;
}

absl::StatusOr<QueueOutline> QueueKeeper::Decide(const DeleteQueueCommand& command, const Times&) {
  CATAMARAN_ASSIGN_OR_RETURN(Queue* const queue, FindEmpty(command.group));
  QueueOutline outline = OutlineOf(*queue);
  if (!command.validate_only) Remove(*queue);
  return outline;
}

// The topics that the queue begins to read with a reset, and their numbers of partitions.
absl::StatusOr<std::map<TopicId, int32_t>> QueueKeeper::NewTopicsOf(
    const Queue& queue, const ResetQueueCommand& command) const {
  const std::set<TopicId> forgotten(command.forgotten.begin(), command.forgotten.end());
  std::map<TopicId, int32_t> topics;
  std::set<TopicPartitionId> states;
  for (const auto& [partition, start] : command.starts) {
    if (!queue.states.contains(partition)) states.insert(partition);
    if (queue.value.topics.contains(partition.topic) && !forgotten.contains(partition.topic)) {
      continue;
    }
    // The image can lag.
    const metadata::TopicRef known = image_->FindTopic(partition.topic);
    const auto count = static_cast<int32_t>(known == nullptr ? 0 : known->partitions.size());
    int32_t& partitions = topics[partition.topic];
    partitions = std::max({partitions, count, partition.partition.value() + 1});
  }
  CATAMARAN_RETURN_IF_ERROR(CheckRoomForStates(queue, topics.size(), states.size()));
  std::erase_if(topics, [this](const auto& topic) { return WasRemoved(topic.first); });
  return topics;
}

absl::StatusOr<QueueOutline> QueueKeeper::Decide(const ResetQueueCommand& command,
                                                 const Times& now) {
  const bool is_new = command.creates && !Has(command.group);
  Queue planned{.name = command.group, .value = {.owner = command.owner}};
  Queue* queue = &planned;
  if (is_new) {
    CATAMARAN_RETURN_IF_ERROR(CheckRoomForQueue(command.owner));
  } else {
    CATAMARAN_ASSIGN_OR_RETURN(queue, FindEmpty(command.group));
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto topics, NewTopicsOf(*queue, command));
  if (command.validate_only) return OutlineOf(*queue);
  if (is_new) queue = &Add(command.group, command.owner);
  ForgetTopics(*queue, command.forgotten);
  for (const auto& [topic, partitions] : topics) AddTopic(*queue, topic, partitions);
  if (is_new || !topics.empty()) WriteQueue(*queue);
  NextStateEpoch(now);
  for (const auto& [partition, start] : command.starts) {
    if (!queue->value.topics.contains(partition.topic)) continue;
    const auto finished = command.finished.find(partition);
    Restart(*queue, partition, start,
            finished == command.finished.end() ? FinishedJobs() : finished->second);
  }
  return OutlineOf(*queue);
}

QueueOutline QueueKeeper::OutlineOf(const Queue& queue) {
  QueueOutline outline{queue.name, static_cast<int32_t>(queue.members.size())};
  outline.owner = queue.value.owner;
  for (const auto& [topic, partitions] : queue.value.topics) outline.topics.push_back(topic);
  for (const auto& [partition, state] : queue.states) {
    outline.state_epochs.emplace_hint(outline.state_epochs.end(), partition,
                                      state.head.state_epoch);
  }
  return outline;
}

std::vector<QueueOutline> QueueKeeper::List(
    const std::string& after, size_t count_max,
    absl::FunctionRef<bool(const std::string&)> is_listed) const {
  std::vector<QueueOutline> listed;
  for (auto it = queues_.upper_bound(after); it != queues_.end() && listed.size() < count_max;
       ++it) {
    if (is_listed(it->first)) listed.push_back(OutlineOf(it->second));
  }
  return listed;
}

// ---- topics ----

void QueueKeeper::AddTopic(Queue& queue, TopicId topic, int32_t partitions) {
  if (queue.value.topics.emplace(topic, partitions).second) Grow(queue, kBytesOfTopic);
}

bool QueueKeeper::MaybeAddTopic(Queue& queue, TopicId topic, int32_t partitions) {
  if (queue.value.topics.contains(topic) || !CheckRoomForStates(queue, 1, 0).ok()) return false;
  AddTopic(queue, topic, partitions);
  return true;
}

// Once the queue's record lacks a topic, its states are void.
void QueueKeeper::ForgetTopics(Queue& queue, const std::vector<TopicId>& topics) {
  int64_t forgotten = 0;
  for (const TopicId& topic : topics) forgotten += queue.value.topics.erase(topic) > 0;
  if (forgotten == 0) return;
  Grow(queue, -forgotten * kBytesOfTopic);
  WriteQueue(queue);
  RemoveVoidStates(queue);
}

// A leader can know a topic before this broker does. So a missing topic isn't a deleted one.
bool QueueKeeper::WasRemoved(TopicId topic) const {
  return image_->FindTopic(topic) == nullptr && image_->WasRemoved(topic);
}

void QueueKeeper::FollowImage(Queue& queue, const std::vector<TopicId>& removed) {
  std::vector<TopicId> gone;
  for (const auto& [topic, partitions] : queue.value.topics) {
    const bool is_listed = std::find(removed.begin(), removed.end(), topic) != removed.end();
    if (is_listed || WasRemoved(topic)) gone.push_back(topic);
  }
  ForgetTopics(queue, gone);
  // A member that subscribes adds the topics that exist. So these are newer than their subscribers,
  // and all their partitions count as added later.
  bool has_grown = false;
  for (const auto& [name, members] : queue.subscribers) {
    const metadata::TopicRef topic = image_->FindTopic(name);
    if (topic != nullptr) has_grown |= MaybeAddTopic(queue, topic->id, 0);
  }
  if (has_grown) WriteQueue(queue);
}

void QueueKeeper::SetTopics(metadata::ImageRef image, const std::vector<TopicId>& removed) {
  image_ = std::move(image);
  for (auto& [name, queue] : queues_) FollowImage(queue, removed);
}

void QueueKeeper::CheckInvariants() const {
  int64_t bytes = 0;
  int64_t member_bytes = 0;
  for (const auto& [name, queue] : queues_) {
    CATAMARAN_CHECK(queue.has_record && live_.contains(name) != queue.members.empty(), name);
    bytes += BytesOf(queue);
    for (const auto& [partition, state] : queue.states) {
      CATAMARAN_CHECK(queue.value.topics.contains(partition.topic), name);
      CATAMARAN_CHECK(state.head.state_epoch > 0 && state.head.state_epoch <= state_epoch_, name);
      for (const auto& [index, page] : state.pages) {
        CATAMARAN_CHECK(page.state_epoch == state.head.state_epoch, name);
        CATAMARAN_CHECK(page.end <= state.head.end, name);
      }
    }
    std::map<std::string, std::vector<std::string_view>> subscribers;
    size_t subscriptions = 0;
    for (const auto& [id, member] : queue.members) {
      member_bytes += BytesOf(member.value);
      subscriptions += member.value.topics.size();
      for (const std::string& topic : member.value.topics) subscribers[topic].push_back(id);
    }
    CATAMARAN_CHECK(subscribers == queue.subscribers && subscriptions == queue.subscriptions, name);
  }
  CATAMARAN_CHECK(bytes == bytes_ && member_bytes == member_bytes_, "the memory of queues");
}

}  // namespace catamaran::broker
