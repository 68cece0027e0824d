#include "broker/queue/leader/led_queue.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/join.h"
#include "base/periodic.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

// The limit for all waiting requests together, each counted once for each of its partitions.
constexpr size_t kWaitingPlacesMax = 1'000'000;
// A command takes no further partition once it has so many loads and writes, or runs.
constexpr size_t kPartitionsPerStoreMax = 1'000;
constexpr size_t kRunsPerStoreMax = 10'000;
// The coordinator often moves at the same time as the partitions.
constexpr Duration kLastWritePause = std::chrono::milliseconds(50);
// A longer wait ends early if a partition is delayed, since only its answer reports that.
constexpr Duration kDelayLookInterval = std::chrono::seconds(30);

size_t RunsOf(const QueueWrite& write) {
  size_t runs = 0;
  for (const QueuePage& page : write.pages) runs += 1 + page.runs.size();
  return runs;
}

bool HasLocks(const QueueWrite& write) {
  return absl::c_any_of(write.pages, [](const QueuePage& page) {
    return absl::c_any_of(page.runs, [](const StoredRun& run) { return run.holder != Holder(0); });
  });
}

}  // namespace

const QueueConfigRef& LedQueue::ConfigIn(const metadata::MetadataImage& image) {
  if (std::exchange(configs_, image.shared_configs()) == image.shared_configs()) return config_;
  metadata::QueueConfig config = metadata::EffectiveQueueConfig(configs_->OfGroup(name_).values);
  if (config_ == nullptr || !(*config_ == config)) {
    config_ = std::make_shared<const metadata::QueueConfig>(std::move(config));
  }
  return config_;
}

absl::StatusOr<LedQueue::PartitionRef> LedQueue::FindOrStart(const TopicPartitionId& id) {
  if (const auto it = partitions_.find(id); it != partitions_.end()) {
    if (PartitionRef known = it->second; known->FollowMetadata()) return known;
  }
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::TopicRef topic, home_->seams->FindLed(id));
  return partitions_[id] = std::make_shared<LedPartition>(home_, this, *topic, id.partition);
}

void LedQueue::OnClosed(const TopicPartitionId& partition) {
  partitions_.erase(partition);
  due_.erase(partition);
  if (partitions_.empty()) home_->executor->Post(on_empty_);
}

void LedQueue::Close(const absl::Status& reason) {
  for (const auto& [id, partition] : std::exchange(partitions_, {})) partition->Close(reason);
}

void LedQueue::HandOver(const absl::Status& reason) {
  for (const auto& [id, partition] : std::exchange(partitions_, {})) partition->HandOver(reason);
}

void LedQueue::FollowMetadata() {
  for (auto it = partitions_.begin(); it != partitions_.end();) {
    PartitionRef((it++)->second)->FollowMetadata();  // it can remove itself
  }
}

// ---- requests ----

void LedQueue::Acquire(std::shared_ptr<PendingAcquire> pending) {
  const AcquireRequest& request = pending->request;
  pending->allowance = {request.records_max, request.form == AcquireRequest::Form::kWholeBatches,
                        request.form == AcquireRequest::Form::kRecords};
  pending->answer.lock_duration = ConfigIn(*home_->seams->image())->lock_duration;
  const size_t count = request.partitions.size();
  if (waiting_->requests >= kQueueWaitersMax || waiting_->places + count > kWaitingPlacesMax) {
    return std::exchange(pending->reply, nullptr)(MakeError(
        Reason::kOverloaded, Cat(waiting_->requests,
                                 " workers wait for records of this queue on one broker. That is "
                                 "the limit for its number of partitions. Use fewer workers.")));
  }
  const size_t first = count > 1 ? home_->random.Below(count) : 0;  // so that none starves
  std::vector<PartitionRef> asked;
  for (size_t i = 0; i < count && !pending->is_full(); ++i) {
    const TopicPartitionId& id = request.partitions[(first + i) % count];
    absl::StatusOr<PartitionRef> partition = FindOrStart(id);
    if (partition.ok()) (*partition)->Offer(*pending);
    if (partition.ok() && !partitions_.contains(id)) {  // it has just closed
      partition = MakeError(Reason::kLeaderUnknown, "The partition's leader is changing. Retry.");
    }
    if (partition.ok()) {
      asked.push_back(*std::move(partition));
    } else {
      pending->answer.partitions.push_back({.partition = id, .status = partition.status()});
    }
  }
  if (pending->has_something()) return pending->Answer(*home_->executor);
  ++waiting_->requests;
  waiting_->places += count;
  pending->reply = [waiting = waiting_, count, reply = std::move(pending->reply)](
                       absl::StatusOr<AcquireAnswer> answer) mutable {
    --waiting->requests;
    waiting->places -= count;
    reply(std::move(answer));
  };
  pending->deadline = home_->clock->Now() + request.wait;
  EndWaitAt(pending->deadline, pending);
  for (const PartitionRef& partition : asked) {
    if (pending->is_open()) partition->Await(pending);
  }
}

void LedQueue::EndWaitAt(MonotonicTime when, const std::shared_ptr<PendingAcquire>& pending) {
  const MonotonicTime now = home_->clock->Now();
  if (when > now + kDelayLookInterval) when = NextPeriod(now, kDelayLookInterval);
  pending->timer = home_->executor->PostAt(
      when, [self = shared_from_this(), pending] { self->OnWaitEnded(pending); });
}

void LedQueue::OnWaitEnded(const std::shared_ptr<PendingAcquire>& pending) {
  pending->timer = kNoTimer;
  const MonotonicTime now = home_->clock->Now();
  if (now < pending->deadline) {
    const auto is_delayed = [this](const TopicPartitionId& id) {
      const auto it = partitions_.find(id);
      return it != partitions_.end() && !it->second->DelayCause().ok();
    };
    if (absl::c_none_of(pending->request.partitions, is_delayed)) {
      return EndWaitAt(pending->deadline, pending);
    }
    pending->deadline = now;
  }
  const MonotonicTime last = pending->deadline + pending->request.patience;
  absl::Status delay;
  for (const TopicPartitionId& id : pending->request.partitions) {
    const auto it = partitions_.find(id);
    if (it == partitions_.end()) continue;
    if (it->second->is_busy() && now < last) {
      const Duration pause = (now - pending->deadline) / 4 + std::chrono::milliseconds(1);
      return EndWaitAt(std::min(last, now + pause), pending);
    }
    if (delay.ok()) delay = it->second->DelayCause();
  }
  pending->answer.delay = std::move(delay);
  pending->Answer(*home_->executor);
}

void LedQueue::Settle(SettleRequest request, QueueReply<std::vector<absl::Status>> reply) {
  using Outcomes = std::vector<absl::Status>;
  std::map<TopicPartitionId, std::vector<size_t>> by_partition;
  for (size_t i = 0; i < request.ranges.size(); ++i) {
    by_partition[request.ranges[i].partition].push_back(i);
  }
  const auto join =
      Join<Outcomes>::Of(by_partition.size(), Outcomes(request.ranges.size()), std::move(reply));
  for (const auto& [id, indexes] : by_partition) {
    PendingSettle pending = {.is_repeatable = request.is_repeatable};
    for (const size_t index : indexes) pending.ranges.push_back(std::move(request.ranges[index]));
    pending.reply = [join, places = indexes](const Outcomes& outcomes) {
      join->Add([&](Outcomes& all) {
        for (size_t i = 0; i < places.size(); ++i) all[places[i]] = outcomes[i];
      });
    };
    if (const absl::StatusOr<PartitionRef> partition = FindOrStart(id); partition.ok()) {
      (*partition)->Settle(std::move(pending));
    } else {
      pending.reply(Outcomes(indexes.size(), partition.status()));
    }
  }
}

void LedQueue::Leave(Holder holder, Verdict verdict) {
  // A copy, since a partition can close.
  for (const auto& [id, partition] : std::map(partitions_)) partition->Leave(holder, verdict);
}

void LedQueue::Inspect(QueueInspection inspection, QueueReply<QueueReport> reply) {
  if (inspection.state_epoch == kRemovedState) {
    if (const auto it = partitions_.find(inspection.partition); it != partitions_.end()) {
      PartitionRef(it->second)
          ->Close(MakeError(Reason::kLeaderUnknown, "The queue's state was removed. Retry."));
    }
    return reply(QueueReport());
  }
  const absl::StatusOr<PartitionRef> partition = FindOrStart(inspection.partition);
  if (!partition.ok()) return reply(partition.status());
  (*partition)->Inspect({std::move(inspection), std::move(reply)});
}

// ---- the coordinator ----

void LedQueue::OnDue(const TopicPartitionId& partition) {
  due_.insert(partition);
  StoreSoon();
}

// Stores in a separate task, so that all changes of one request share a write.
void LedQueue::StoreSoon() {
  if (due_.empty() || std::exchange(is_storing_, true)) return;
  Task store = [self = shared_from_this()] { self->Store(); };
  if (pause_.until() <= home_->clock->Now()) return home_->executor->Post(std::move(store));
  home_->executor->PostAt(pause_.until(), std::move(store));
}

void LedQueue::Store() {
  StoreQueueCommand command = {.group = name_, .broker = home_->self};
  std::vector<PartitionRef> loading;
  std::vector<PartitionRef> writing;
  for (size_t runs = 0; !due_.empty() && runs < kRunsPerStoreMax &&
                        loading.size() + writing.size() < kPartitionsPerStoreMax;) {
    const auto next = due_.upper_bound(stored_last_);  // they take turns
    stored_last_ = due_.extract(next == due_.end() ? due_.begin() : next).value();
    const auto it = partitions_.find(stored_last_);
    if (it == partitions_.end()) continue;
    it->second->AddTo(&command);
    if (command.loads.size() > loading.size()) loading.push_back(it->second);
    if (command.writes.size() == writing.size()) continue;
    writing.push_back(it->second);
    runs += RunsOf(command.writes.back());
  }
  is_storing_ = !loading.empty() || !writing.empty();
  if (!is_storing_) return;
  command.reply = [self = shared_from_this(), loading, writing,
                   sent_at = home_->clock->Now()](absl::StatusOr<StoreQueueAnswer> answer) mutable {
    Executor* const executor = self->home_->executor;
    // All references move, so that the last one goes on the executor.
    executor->Post([queue = std::move(self), loaded = std::move(loading),
                    written = std::move(writing), sent_at, stored = std::move(answer)]() mutable {
      queue->OnStored(loaded, written, sent_at, std::move(stored));
    });
  };
  home_->seams->AskCoordinator(std::move(command));
}

void LedQueue::OnStored(const std::vector<PartitionRef>& loading,
                        const std::vector<PartitionRef>& writing, MonotonicTime sent_at,
                        absl::StatusOr<StoreQueueAnswer> answer) {
  if (partitions_.empty()) {  // the broker might have stopped
    is_storing_ = false;
    return;
  }
  const MonotonicTime now = home_->clock->Now();
  const bool is_over_memory_limit = answer.ok() && answer->is_over_memory_limit;
  answer.ok() ? pause_.OnSuccess() : pause_.OnFailure(now);
  if (!writing.empty()) home_->counters->Observe(Histogram::kQueueStore, now - sent_at);
  for (size_t i = 0; i < loading.size(); ++i) {
    loading[i]->OnLoaded(answer.ok() ? std::move(answer->loaded[i]) : answer.status(), sent_at,
                         is_over_memory_limit);
  }
  bool has_refusal = false;
  for (size_t i = 0; i < writing.size(); ++i) {
    has_refusal |= answer.ok() && !answer->written[i].ok();
    writing[i]->OnWritten(answer.ok() ? answer->written[i] : answer.status(), sent_at,
                          is_over_memory_limit);
  }
  if (has_refusal) pause_.OnFailure(now);
  is_storing_ = false;
  StoreSoon();
}

// ---- handing over ----

void LedQueue::OnHandOver(QueueWrite write) {
  home_->handovers += HasLocks(write);
  last_writes_.push_back(std::move(write));
  if (last_writes_.size() > 1) return;
  home_->executor->Post([self = shared_from_this()] { self->StoreLastWrites(); });
}

// A last write replaces any write in flight, so it needn't wait for one.
void LedQueue::StoreLastWrites() {
  const MonotonicTime until = home_->clock->Now() + kLockHandoverTime;
  std::vector<QueueWrite> writes;
  size_t runs = 0;
  for (QueueWrite& write : std::exchange(last_writes_, {})) {
    if (runs >= kRunsPerStoreMax || writes.size() >= kPartitionsPerStoreMax) {
      StoreLast(std::exchange(writes, {}), until);
      runs = 0;
    }
    runs += RunsOf(write);
    writes.push_back(std::move(write));
  }
  StoreLast(std::move(writes), until);
}

void LedQueue::StoreLast(std::vector<QueueWrite> writes, MonotonicTime until) {
  if (home_->has_ended) return;
  StoreQueueCommand command = {.group = name_, .broker = home_->self, .writes = writes};
  command.reply = [self = shared_from_this(), sent = std::move(writes),
                   until](const absl::StatusOr<StoreQueueAnswer>& answer) mutable {
    const MonotonicTime now = self->home_->clock->Now();
    const bool is_over =
        answer.ok() || ReasonOf(answer.status()) == Reason::kUnknownQueue || now >= until;
    Executor* const executor = self->home_->executor;
    executor->Post(
        [queue = std::move(self), again = std::move(sent), until, now, is_over]() mutable {
          QueueHome& home = *queue->home_;
          if (is_over || home.has_ended) {
            home.handovers -= static_cast<int>(absl::c_count_if(again, HasLocks));
            return;
          }
          home.executor->PostAt(now + kLastWritePause,
                                [queue, rest = std::move(again), until]() mutable {
                                  queue->StoreLast(std::move(rest), until);
                                });
        });
  };
  home_->seams->AskCoordinator(std::move(command));
}

}  // namespace catamaran::broker
