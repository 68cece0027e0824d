// QueueKeeper: the states of partitions, which their leaders load and write.
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "broker/queue/keeper/keeper.h"
#include "broker/queue/page_codec.h"

namespace catamaran::broker {
namespace {

absl::Status StateIsFenced(const std::string& queue, const TopicPartitionId& partition,
                           const char* why) {
  return MakeError(Reason::kFencedEpoch,
                   Cat("Nothing was stored for partition ", partition.partition.value(),
                       " in queue '", queue, "': ", why, ". Retry after a short pause."),
                   {{"group", queue},
                    {"topic_id", partition.topic.uuid.ToString()},
                    {"partition", Cat(partition.partition.value())}});
}

// A leader numbers its sessions upward from a random start. A load that it has given up can arrive
// late, and must not end a later session with all of its locks.
bool IsEarlierSession(uint64_t session, uint64_t current) {
  constexpr uint64_t kSessionsApartMax = 1 << 20;
  return session < current && current - session <= kSessionsApartMax;
}

// A record that can't be parsed would make all groups of this coordinator unavailable.
bool HasSoundPages(const QueueWrite& write) {
  return std::all_of(write.pages.begin(), write.pages.end(), [&](const QueuePage& page) {
    return IsStorable(page) && (page.runs.empty() || page.runs.back().end <= write.end);
  });
}

// What `finished` adds to a start.
FinishedJobs JobsBeyond(Offset start, const FinishedJobs& finished) {
  return finished.below > start ? finished : FinishedJobs();
}

}  // namespace

Duration QueueKeeper::Leases::Grant(BrokerId broker, MonotonicTime now) {
  if (std::exchange(latest, broker) != broker) others_until = std::max(others_until, latest_until);
  latest_until = now + kQueueLeaseAtMost;
  return std::max(Duration(0), others_until - now);
}

absl::StatusOr<StoreQueueAnswer> QueueKeeper::Decide(const StoreQueueCommand& command,
                                                     const Times& now) {
  CATAMARAN_ASSIGN_OR_RETURN(Queue* const queue, Find(command.group));
  StoreQueueAnswer answer;
  // First, since a load would end their session.
  answer.written.reserve(command.writes.size());
  for (const QueueWrite& write : command.writes) {
    answer.written.push_back(ApplyWrite(*queue, command.broker, write, now));
  }
  bool has_grown = false;
  for (const QueueLoad& load : command.loads) {
    const TopicId topic = load.partition.topic;
    has_grown |= !WasRemoved(topic) && MaybeAddTopic(*queue, topic, load.partition_count);
  }
  if (has_grown) WriteQueue(*queue);
  if (!command.loads.empty()) NextStateEpoch(now);
  int64_t loaded_bytes = 0;
  for (const QueueLoad& load : command.loads) {
    answer.loaded.push_back(ApplyLoad(*queue, command.broker, load, &loaded_bytes, now));
  }
  answer.is_over_memory_limit = !CheckMemoryLimit(queue->value.owner).ok();
  return answer;
}

absl::Status QueueKeeper::ApplyWrite(Queue& queue, BrokerId broker, const QueueWrite& write,
                                     const Times& now) {
  const auto found = queue.states.find(write.partition);
  if (found == queue.states.end() || write.session == 0 ||
      write.session != found->second.head.session) {
    return StateIsFenced(queue.name, write.partition, "it was loaded again, reset or removed");
  }
  State& state = found->second;
  QueueHead& head = state.head;
  if (write.number != 0 && write.number <= head.number) {
    return StateIsFenced(queue.name, write.partition, "this write or a later one is stored");
  }
  if (!HasSoundPages(write)) {
    return MakeError(Reason::kInternal,
                     Cat("A leader sent an invalid state for queue '", queue.name,
                         "', which wasn't stored. Please report this as a bug."));
  }
  state.leases.Grant(broker, now.mono);
  if (write.number == 0) return absl::OkStatus();
  if (write.number == kLastWrite) state.leases.latest_until = now.mono;
  if (write.end < head.end) {
    // Before any page changes: below the old `end`, a missing entry would be a finished record.
    head.end = write.end;
    head.finished_jobs = write.finished_jobs;
    WriteHead(queue, write.partition, state);
    Trim(queue, write.partition, state);
  }
  for (const QueuePage& page : write.pages) PutPage(queue, write.partition, state, page);
  head.number = write.number;
  head.end = write.end;
  head.end_epoch = head.leader_epoch;
  head.deleted = write.deleted;
  head.finished_jobs = write.finished_jobs;
  head.dropped_jobs = write.dropped_jobs;
  WriteHead(queue, write.partition, state);
  return absl::OkStatus();
}

absl::Status QueueKeeper::CheckLoad(const Queue& queue, const QueueLoad& load) const {
  const TopicId topic = load.partition.topic;
  if (const auto found = queue.states.find(load.partition); found != queue.states.end()) {
    const QueueHead& head = found->second.head;
    if (load.leader_epoch == head.leader_epoch && IsEarlierSession(load.session, head.session)) {
      return StateIsFenced(queue.name, load.partition, "its leader has loaded it again");
    }
    if (load.awaits_handover && load.leader_epoch > head.leader_epoch && head.session != 0 &&
        head.number != kLastWrite) {
      return MakeError(Reason::kLeaderUnknown, "Its previous leader is handing over its locks.");
    }
    if (load.leader_epoch >= head.leader_epoch) return absl::OkStatus();
    return StateIsFenced(queue.name, load.partition, "a later leader has loaded it");
  }
  if (load.start == kUnknownQueueStart) {
    return MakeError(Reason::kOverloaded,
                     "Its first records are in the bucket, and can't be read. 'catamaran cluster "
                     "health' says why.");
  }
  if (!WasRemoved(topic)) return CheckRoomForStates(queue, !queue.value.topics.contains(topic), 1);
  return MakeError(Reason::kUnknownTopic,
                   Cat("A topic of queue '", queue.name, "' was deleted. Read its other topics."),
                   {{"topic_id", topic.uuid.ToString()}});
}

absl::StatusOr<LoadedQueue> QueueKeeper::ApplyLoad(Queue& queue, BrokerId broker,
                                                   const QueueLoad& load, int64_t* loaded_bytes,
                                                   const Times& now) {
  CATAMARAN_RETURN_IF_ERROR(CheckLoad(queue, load));
  const auto found = queue.states.find(load.partition);
  const bool is_new = found == queue.states.end();
  const int64_t bytes = is_new ? kBytesOfState : BytesOf(found->second);
  if (*loaded_bytes > 0 && *loaded_bytes + bytes > kLoadedBytesMax) {
    return MakeError(Reason::kOverloaded,
                     Cat("Queue '", queue.name, "' is being loaded. Retry after a short pause."));
  }
  *loaded_bytes += bytes;
  State& state = is_new ? AddState(queue, load.partition) : found->second;
  QueueHead& head = state.head;
  if (is_new) {
    // Otherwise records that were written before the queue knew the partition would be skipped.
    const bool came_later =
        load.partition.partition.value() >= queue.value.topics.at(load.partition.topic);
    head = {.state_epoch = state_epoch_,
            .end = came_later ? load.log_start : load.start,
            .end_epoch = load.leader_epoch};
  }
  head.leader_epoch = load.leader_epoch;
  // A load that arrives twice must not let the session's old writes pass again.
  if (std::exchange(head.session, load.session) != load.session) head.number = 0;
  WriteHead(queue, load.partition, state);
  LoadedQueue loaded{head.state_epoch, head.end, head.end_epoch, head.deleted};
  for (const auto& [index, page] : state.pages) loaded.pages.push_back(Decoded(index, page));
  loaded.finished_jobs = head.finished_jobs;
  loaded.dropped_jobs = head.dropped_jobs;
  loaded.owner = queue.value.owner;
  loaded.quiet = state.leases.Grant(broker, now.mono);
  return loaded;
}

// The wall clock makes it differ from those of deleted queues, which the log no longer has.
void QueueKeeper::NextStateEpoch(const Times& now) {
  state_epoch_ = std::max(state_epoch_ + 1, now.wall.value());
}

QueueKeeper::State& QueueKeeper::AddState(Queue& queue, const TopicPartitionId& partition) {
  const auto [it, is_new] = queue.states.try_emplace(partition);
  if (is_new) Grow(queue, kBytesOfState);
  return it->second;
}

// With the new head, the pages are void.
void QueueKeeper::Restart(Queue& queue, const TopicPartitionId& partition, Offset start,
                          const FinishedJobs& finished) {
  State& state = AddState(queue, partition);
  state.head = {.state_epoch = state_epoch_,
                .leader_epoch = state.head.leader_epoch,
                .end = start,
                .finished_jobs = JobsBeyond(start, finished)};
  WriteHead(queue, partition, state);
  RemoveVoidPages(queue, partition, state);
}

void QueueKeeper::RemoveVoidStates(Queue& queue) {
  for (auto it = queue.states.begin(); it != queue.states.end();) {
    auto& [partition, state] = *it;
    const bool has_head = state.head.state_epoch != 0;
    if (has_head && queue.value.topics.contains(partition.topic)) {
      ++it;
      continue;
    }
    if (has_head) records_->push_back({KeyOfQueueHead(queue.name, partition), std::nullopt});
    while (!state.pages.empty()) PutPage(queue, partition, state, {state.pages.begin()->first});
    Grow(queue, -kBytesOfState);
    it = queue.states.erase(it);
  }
}

void QueueKeeper::WriteHead(const Queue& queue, const TopicPartitionId& partition,
                            const State& state) {
  records_->push_back({KeyOfQueueHead(queue.name, partition), EncodeQueueHead(state.head)});
}

// ---- pages ----

void QueueKeeper::PutPage(const Queue& queue, const TopicPartitionId& partition, State& state,
                          const QueuePage& page) {
  const auto stored = state.pages.find(page.index);
  const bool is_stored = stored != state.pages.end();
  std::optional<std::string> value;
  if (!page.runs.empty()) value = EncodeQueuePage(state.head.state_epoch, page);
  if (is_stored ? value == stored->second.value : !value.has_value()) return;
  if (is_stored) Grow(queue, -BytesOf(stored->second));
  if (value.has_value()) {
    Grow(queue, BytesOf(state.pages[page.index] =
                            Page{state.head.state_epoch, page.runs.back().end, *value}));
  } else {
    state.pages.erase(stored);
  }
  records_->push_back({KeyOfQueuePage(queue.name, partition, page.index), std::move(value)});
}

void QueueKeeper::RemoveVoidPages(const Queue& queue, const TopicPartitionId& partition,
                                  State& state) {
  for (auto it = state.pages.begin(); it != state.pages.end();) {
    const auto& [index, page] = *it++;
    if (page.state_epoch != state.head.state_epoch) PutPage(queue, partition, state, {index});
  }
}

void QueueKeeper::Trim(const Queue& queue, const TopicPartitionId& partition, State& state) {
  const Offset end = state.head.end;
  while (!state.pages.empty() && state.pages.rbegin()->second.end > end) {
    QueuePage page = Decoded(state.pages.rbegin()->first, state.pages.rbegin()->second);
    std::erase_if(page.runs, [end](const StoredRun& run) { return run.first >= end; });
    if (!page.runs.empty()) page.runs.back().end = std::min(page.runs.back().end, end);
    PutPage(queue, partition, state, page);
  }
}

QueuePage QueueKeeper::Decoded(int64_t index, const Page& page) {
  absl::StatusOr<QueuePageValue> value = ParseQueuePage(index, page.value);
  CATAMARAN_CHECK(value.ok(), "pages are checked before they are kept");
  return std::move(value->page);
}

bool QueueKeeper::StartsAt(const std::string& name, const TopicPartitionId& partition, Offset start,
                           const FinishedJobs& finished) const {
  if (!Has(name) || !queues_.at(name).states.contains(partition)) return false;
  const State& state = queues_.at(name).states.at(partition);
  return state.head.end == start && state.pages.empty() &&
         state.head.finished_jobs == JobsBeyond(start, finished);
}

QueueKeeper::CopiedStart* QueueKeeper::LastCopy(const std::string& name,
                                                const TopicPartitionId& partition) {
  const bool has_state = Has(name) && queues_.at(name).states.contains(partition);
  return has_state ? &queues_.at(name).states.at(partition).copied : nullptr;
}

}  // namespace catamaran::broker
