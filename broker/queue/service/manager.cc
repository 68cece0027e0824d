#include "broker/queue/service/manager.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/clocks/clock_watch.h"
#include "broker/coordinator/group_coordinators.h"
#include "broker/queue/leader/led_queue.h"
#include "broker/queue/service/author.h"
#include "broker/queue/service/peer_calls.h"
#include "broker/queue/service/settlements.h"
#include "broker/replica/driver/read_window.h"
#include "broker/security/budgets.h"
#include "broker/service/append.h"
#include "broker/service/produce/leader_append.h"

namespace catamaran::broker {
namespace {

// How long a coordinator tries to append, and a dead letter waits for its replicas.
constexpr Duration kQueueWriteTimeMax = std::chrono::seconds(10);
constexpr Duration kHandoverLookInterval = std::chrono::milliseconds(5);
// A list of queues doesn't wait long for a broker that hangs.
constexpr Duration kListWorkersTime = std::chrono::seconds(1);
// Of all shards together.
constexpr int64_t kQueueWindowBytesMax = 256 << 20;

absl::StatusOr<CatalogTopicRef> FindSource(const ServiceContext& context,
                                           const TopicPartitionId& partition) {
  return FindTopic(context, BrokerItself(), Operation::kRead, partition.topic);
}

absl::StatusOr<CatalogTopicRef> FindDeadLetterTopic(const ServiceContext& context,
                                                    const std::string& name) {
  const absl::StatusOr<CatalogTopicRef> topic =
      FindTopic(context, BrokerItself(), Operation::kWrite, name);
  const auto unfit = [&name](Reason reason, const char* what) {
    return MakeError(reason, Cat("The topic for dead letters, '", name, "', ", what));
  };
  if (ReasonOf(topic.status()) == Reason::kUnknownTopic) {
    return unfit(Reason::kUnknownTopic,
                 "doesn't exist. Create it with errors.deadletterqueue.group.enable=true.");
  }
  CATAMARAN_RETURN_IF_ERROR(topic.status());
  const metadata::TopicConfig& config = (*topic)->config;
  if (config.table == metadata::TableMode::kWrite) {
    return unfit(Reason::kInvalidConfig, "has table=write. Name another topic.");
  }
  if (!config.takes_dead_letters) {
    return unfit(Reason::kInvalidConfig, "needs errors.deadletterqueue.group.enable=true.");
  }
  if (config.compact || config.checks_schemas()) {
    return unfit(Reason::kInvalidConfig,
                 "would lose or refuse some. Switch off its compaction and its checks of schemas.");
  }
  return topic;
}

void StoreDeadLetters(const ServiceContext& context, const DeadLetters& letters,
                      absl::AnyInvocable<void(absl::Status)> reply) {
  if (absl::Status allowed = AuthorizeDeadLetters(context, letters); !allowed.ok()) {
    return reply(std::move(allowed));
  }
  const absl::StatusOr<CatalogTopicRef> topic = FindDeadLetterTopic(context, letters.to);
  if (!topic.ok()) return reply(topic.status());
  const metadata::TopicConfig& config = (*topic)->config;
  auto bytes_max = static_cast<size_t>(config.max_message_bytes);
  if (config.codec.value_or(Codec::kNone) != Codec::kNone) bytes_max -= bytes_max / 16;  // can grow
  absl::StatusOr<std::vector<std::string>> batches =
      EncodeDeadLetters(letters, bytes_max, context.clock->WallNow());
  if (!batches.ok()) return reply(batches.status());
  for (const std::string& batch : *batches) {
    if (absl::Status valid = ValidateBatch(batch, config, context); !valid.ok())
      return reply(valid);
  }
  const auto count = static_cast<int32_t>((*topic)->topic->partitions.size());
  const PartitionIndex partition(letters.partition.value() % count);
  const auto join = Join<absl::Status>::Of(batches->size(), absl::OkStatus(), std::move(reply));
  std::vector<OutgoingBatch> outgoing;
  for (std::string& batch : *batches) {
    outgoing.push_back({partition, std::move(batch), [join](const auto& outcome) {
                          join->Add([&](absl::Status& all) { all.Update(outcome.status()); });
                        }});
  }
  AppendAtLeaders(context, {.caller = BrokerItself()}, *topic,
                  {.raise_to_sync = true, .deadline = context.clock->Now() + kQueueWriteTimeMax},
                  std::move(outgoing));
}

}  // namespace

QueueManager::QueueManager(const ServiceContext* context, const std::vector<Executor*>& shards,
                           std::shared_ptr<GroupCoordinators> coordinators, Random random)
    : context_(context), coordinators_(std::move(coordinators)), random_(random.Fork()) {
  const Budgets* const budgets = context->security.budgets;
  const auto schedule_room = std::make_shared<ScheduleRoom>(
      budgets != nullptr ? *budgets->book : *std::make_shared<BudgetBook>());
  for (Executor* const executor : shards) {
    shards_.push_back({std::make_shared<QueueHome>(
        QueueHome{.self = context->self,
                  .executor = executor,
                  .clock = context->clock,
                  .pool = context->pool,
                  .counters = context->counters,
                  .seams = this,
                  .random = random.Fork(),
                  .decompressed_bytes_max = context->limits.stored_decompressed_bytes_max(),
                  .window_bytes_max = kQueueWindowBytesMax / std::ssize(shards),
                  .schedule_room = schedule_room})});
  }
}

void QueueManager::Start() {
  for (Shard& shard : shards_) {
    context_->metadata->Subscribe(
        shard.home->executor, [weak = weak_from_this(), &shard](
                                  const metadata::ImageRef& current,
                                  const std::shared_ptr<const metadata::MetadataDelta>& delta) {
          const auto self = weak.lock();
          if (self == nullptr || shard.is_stopped ||
              (delta->topics_updated.empty() && delta->configs == nullptr))
            return;
          if (!delta->topics_updated.empty())
            shard.home->recent_leaders.Add(shard.home->clock->Now(), current);
          for (const auto& [name, queue] : shard.queues) queue->FollowMetadata();
        });
  }
}

void QueueManager::Stop(Task done) {
  const auto join =
      Join<bool>::Of(shards_.size(), true, [done = std::move(done)](bool) mutable { done(); });
  for (Shard& shard : shards_) {
    shard.home->executor->Post([self = shared_from_this(), &shard, join] {
      shard.is_stopped = true;
      for (const auto& [name, queue] : std::exchange(shard.queues, {})) {
        queue->HandOver(CoordinatorStops());
      }
      // After the tasks that send the last writes.
      shard.home->executor->Post([self, &shard, join] {
        self->AwaitHandovers(shard, shard.home->clock->Now() + kLockHandoverTime,
                             [join] { join->Add([](bool&) {}); });
      });
    });
  }
}

void QueueManager::AwaitHandovers(Shard& shard, MonotonicTime until, Task done) {
  QueueHome& home = *shard.home;
  const MonotonicTime now = home.clock->Now();
  home.has_ended = home.handovers == 0 || now >= until;
  if (home.has_ended) return done();
  home.executor->PostAt(now + kHandoverLookInterval, [self = shared_from_this(), &shard, until,
                                                      then = std::move(done)]() mutable {
    self->AwaitHandovers(shard, until, std::move(then));
  });
}

Holder QueueManager::NewHolder() {
  MutexLock lock(&mu_);
  return Holder(random_.Next() | 1);
}

QueueManager::Shard& QueueManager::ShardOf(const std::string& queue) {
  const PartitionIndex index = PartitionForKey(queue, static_cast<int32_t>(shards_.size()));
  return shards_[static_cast<size_t>(index.value())];
}

void QueueManager::WithQueue(std::string name, absl::AnyInvocable<void(LedQueue*)> work) {
  Shard& shard = ShardOf(name);
  shard.home->executor->Post([self = shared_from_this(), &shard, queue_name = std::move(name),
                              run = std::move(work)]() mutable {
    if (shard.is_stopped) return run(nullptr);
    std::shared_ptr<LedQueue>& known = shard.queues[queue_name];
    if (known == nullptr) {
      known = std::make_shared<LedQueue>(shard.home, queue_name,
                                         [weak = std::weak_ptr(self), queue_name] {
                                           if (const auto manager = weak.lock())
                                             manager->RemoveIfEmpty(queue_name);
                                         });
    }
    const std::shared_ptr<LedQueue> queue = known;
    run(queue.get());
    if (queue->partition_count() == 0) shard.queues.erase(queue_name);
  });
}

void QueueManager::RemoveIfEmpty(const std::string& name) {
  auto& queues = ShardOf(name).queues;
  const auto it = queues.find(name);
  if (it != queues.end() && it->second->partition_count() == 0) queues.erase(it);
}

void QueueManager::CheckInvariants() const {
  for (const Shard& shard : shards_) {
    for (const auto& [name, queue] : shard.queues) queue->CheckInvariants();
  }
}

// ---- the calls between brokers ----

void QueueManager::Store(BrokerId broker, StoreQueueCommand command,
                         Reply<StoreQueueAnswer> reply) {
  if (router().IsRemote(broker)) {
    const auto fits = [loads = command.loads.size(),
                       writes = command.writes.size()](const auto& to) {
      return to.loaded.size() == loads && to.written.size() == writes;
    };
    kStoreQueueCall.Send(router(), broker, std::move(command), kQueueWriteTimeMax, fits,
                         std::move(reply));
    return;
  }
  std::string group = command.group;
  command.reply = std::move(reply);
  coordinators_->Submit(std::move(group), std::move(command));
}

// A call that is cancelled or broken can have locked records that no worker will see.
void QueueManager::AcquireRemotely(BrokerId leader, AcquireRequest request,
                                   const std::shared_ptr<CallCancellation>& cancellation,
                                   Reply<AcquireAnswer> reply) {
  auto returning = [this, request,
                    reply = std::move(reply)](absl::StatusOr<AcquireAnswer> answer) mutable {
    if (!answer.ok() && request.records_max > 0 &&
        OutcomeOf(answer.status()) == Outcome::kUnknown && !context_->activity->stopping) {
      Settlements all;
      for (const TopicPartitionId& id : request.partitions) {
        all.push_back(SettledRange{id, Offset(0), kEndOfOffsets, request.holder, Verdict::kReturn});
      }
      SettleAtLeaders(context_, BrokerItself(), request.queue, std::move(all), Outcomes::kIgnored,
                      [](const auto&) {});
    }
    reply(std::move(answer));
  };
  const Duration wait = request.wait + request.patience;
  Router::CancelCall cancel = kAcquireRecordsCall.Send(router(), leader, std::move(request), wait,
                                                       kAnyAnswer, std::move(returning));
  if (cancellation != nullptr) cancellation->OnCancel(std::move(cancel));
}

void QueueManager::Acquire(BrokerId broker, AcquireRequest request,
                           std::shared_ptr<CallCancellation> cancellation,
                           Reply<AcquireAnswer> reply) {
  if (router().IsRemote(broker)) {
    return AcquireRemotely(broker, std::move(request), cancellation, std::move(reply));
  }
  const auto pending =
      std::make_shared<PendingAcquire>(PendingAcquire{std::move(request), std::move(reply)});
  const std::string name = pending->request.queue;
  WithQueue(name, [pending](LedQueue* queue) {
    if (queue == nullptr) return std::exchange(pending->reply, nullptr)(CoordinatorStops());
    queue->Acquire(pending);
  });
  if (cancellation == nullptr) return;
  cancellation->OnCancel([executor = ShardOf(name).home->executor, weak = std::weak_ptr(pending)] {
    if (weak.expired()) return;
    executor->Post([executor, weak] {
      if (const auto cancelled = weak.lock()) cancelled->Answer(*executor);
    });
  });
}

void QueueManager::Settle(BrokerId broker, SettleRequest request,
                          Reply<std::vector<absl::Status>> reply) {
  if (router().IsRemote(broker)) {
    const auto fits = HasEntries(request.ranges.size());
    kSettleRecordsCall.Send(router(), broker, std::move(request), kSettleTimeMax, fits,
                            std::move(reply));
    return;
  }
  std::string name = request.queue;
  WithQueue(std::move(name),
            [asked = std::move(request), answer = std::move(reply)](LedQueue* queue) mutable {
              if (queue == nullptr) return answer(CoordinatorStops());
              queue->Settle(std::move(asked), std::move(answer));
            });
}

void QueueManager::Leave(std::string queue, Holder holder, Verdict verdict) {
  WithQueue(std::move(queue), [holder, verdict](LedQueue* led) {
    if (led != nullptr) led->Leave(holder, verdict);
  });
}

void QueueManager::Inspect(BrokerId broker, std::vector<QueueInspection> inspections,
                           Reply<QueueReports> reply) {
  if (router().IsRemote(broker)) {
    const auto fits = HasEntries(inspections.size());
    kInspectQueuesCall.Send(router(), broker, std::move(inspections), kInspectTimeMax, fits,
                            std::move(reply));
    return;
  }
  const auto join = Join<QueueReports>::Of(inspections.size(), QueueReports(inspections.size()),
                                           std::move(reply));
  for (size_t i = 0; i < inspections.size(); ++i) {
    std::string name = inspections[i].queue;
    WithQueue(std::move(name), [join, i, asked = std::move(inspections[i])](LedQueue* queue) {
      const auto add = [join, i](absl::StatusOr<QueueReport> report) {
        join->Add([&](QueueReports& all) { all[i] = std::move(report); });
      };
      queue == nullptr ? add(CoordinatorStops()) : queue->Inspect(asked, add);
    });
  }
}

void QueueManager::ListWorkers(BrokerId broker, WorkersQuestion question,
                               Reply<std::vector<QueueWorkers>> reply) {
  if (!router().IsRemote(broker)) return reply(workers_.Answer(question, context_->clock->Now()));
  const auto fits = HasEntries(question.queues.size());
  kListQueueWorkersCall.Send(router(), broker, std::move(question), kListWorkersTime, fits,
                             std::move(reply));
}

// ---- QueueSeams ----

void QueueManager::Refresh(absl::AnyInvocable<void(bool current)> done) {
  context_->metadata->Refresh(std::move(done));
}

absl::StatusOr<metadata::TopicRef> QueueManager::FindLed(const TopicPartitionId& partition) {
  CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic, FindSource(*context_, partition));
  CATAMARAN_RETURN_IF_ERROR(context_->catalog->CheckLeader(*topic, partition.partition));
  return topic->topic;
}

int64_t QueueManager::RetentionOf(const TopicPartitionId& partition) {
  const absl::StatusOr<CatalogTopicRef> topic = FindSource(*context_, partition);
  return topic.ok() && (*topic)->config.delete_old_segments ? (*topic)->config.retention_ms : -1;
}

bool QueueManager::TrustsClock(const Times& now) const {
  return context_->clock_watch == nullptr || context_->clock_watch->IsTrusted(now.mono, now.wall);
}

void QueueManager::Read(const TopicPartitionId& partition, ReadCommand command) {
  const absl::StatusOr<CatalogTopicRef> topic = FindSource(*context_, partition);
  if (!topic.ok()) return command.reply(topic.status(), {});
  // Windows have a limit of their own, and must not stop the reads of others.
  command.reply = [reply = std::move(command.reply)](absl::Status status,
                                                     ReadOutcome outcome) mutable {
    outcome.data.batches_runs = ReadWindow::TakeRuns(&outcome.data);
    reply(std::move(status), std::move(outcome));
  };
  context_->replicas->Read(**topic, partition.partition, std::move(command));
}

void QueueManager::ListOffset(const TopicPartitionId& partition, OffsetCommand command) {
  const absl::StatusOr<CatalogTopicRef> topic = FindSource(*context_, partition);
  if (!topic.ok()) return command.reply(topic.status());
  context_->replicas->ListOffset(**topic, partition.partition, std::move(command));
}

void QueueManager::AskCoordinator(StoreQueueCommand command) {
  const absl::StatusOr<GroupCoordinators::Place> place = coordinators_->Find(command.group);
  if (place.ok()) {
    Reply<StoreQueueAnswer> reply = std::exchange(command.reply, nullptr);
    return Store(place->leader, std::move(command), std::move(reply));
  }
  if (ReasonOf(place.status()) != Reason::kUnknownTopic) return command.reply(place.status());
  // A load has just refreshed the metadata, so no group or queue was ever used.
  command.reply(MakeError(Reason::kUnknownQueue,
                          Cat("Queue '", Shown(command.group), "' doesn't exist. Create it first."),
                          {{"queue", Shown(command.group)}}));
}

void QueueManager::WriteDeadLetters(DeadLetters letters,
                                    absl::AnyInvocable<void(absl::Status)> reply) {
  const auto is_large = [](const DeadLetter& letter) {
    return letter.record.value.has_value() &&
           std::ssize(*letter.record.value) > kUsualBatchBytesMax;
  };
  if (std::none_of(letters.letters.begin(), letters.letters.end(), is_large))
    return StoreDeadLetters(*context_, letters, std::move(reply));
  context_->RunOnPool(
      [context = context_, large = std::move(letters), done = std::move(reply)]() mutable {
        StoreDeadLetters(*context, large, std::move(done));
      });
}

}  // namespace catamaran::broker
