#include "client/group_consumer.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/thread_executor.h"
#include "client/core/group_consumer_core.h"
#include "client/core/options.h"
#include "client/driver/wake_timer.h"
#include "client/rpc/credentials.h"
#include "client/rpc/rpc_client.h"

namespace catamaran::client {
namespace {

constexpr Duration kCloseTimeoutMin = std::chrono::milliseconds(100);
constexpr Duration kDestructorTimeout = std::chrono::seconds(1);

// One failure fails the whole call. An unknown outcome takes precedence over a rejection.
absl::Status StatusOf(const std::vector<PositionResult>& results) {
  absl::Status status;
  for (const PositionResult& result : results) {
    if (result.status.ok()) continue;
    if (status.ok() || OutcomeOf(result.status) == Outcome::kUnknown) status = result.status;
  }
  return status;
}

}  // namespace

// Like Consumer::Impl: mu_ guards the core, and the executor transfers requests and answers.
class GroupConsumer::Impl {
 public:
  Impl(const ClientOptions& client, const GroupConsumerOptions& options, Random random)
      : options_(options),
        name_{options.group, random.NextUuid().ToString()},
        core_(core::MakeGroupConsumerCoreOptions(client, options), random.Fork()),
        executor_owner_(MakeThreadExecutor("group-consumer", clock_)),
        executor_(executor_owner_.get()),
        rpc_(std::make_unique<rpc::RpcClient>(client, clock_, executor_)) {
    Subscribe(options.subscription);
  }
  ~Impl();

  void Subscribe(const GroupSubscription& subscription) {
    MutexLock lock(&mu_);
    if (closed_) return;
    core_.Subscribe(subscription, clock_.Now());
    PumpSoon();
  }
  absl::Status Poll(Duration timeout, size_t records_max, std::vector<ConsumedRecord>* records,
                    core::PolledBatches* batches);
  void Wakeup() {
    MutexLock lock(&mu_);
    wakeup_ = true;
    changed_.SignalAll();
  }
  // Runs `change(core, now)` and handles its effects.
  template <class Change>
  absl::Status Apply(Change change) {
    MutexLock lock(&mu_);
    absl::Status status = change(core_, clock_.Now());
    PumpSoon();
    return status;
  }
  template <class Read>
  auto Ask(Read read) const {
    MutexLock lock(&mu_);
    return read(core_);
  }
  // `commit(core, now)` returns the commit's id.
  template <class StartCommit>
  void CommitAsync(StartCommit commit, CommitCallback callback);
  template <class StartCommit>
  absl::Status CommitAndWait(StartCommit commit);
  void Close(Duration timeout, bool tells);
  const std::string& group() const { return options_.group; }
  const std::string& member_id() const { return name_.member_id; }

 private:
  void PumpSoon() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (std::exchange(pump_posted_, true)) return;
    executor_->Post([this] { Pump(); });
  }
  absl::Status PollLoop(Duration timeout, size_t records_max, std::vector<ConsumedRecord>* records,
                        core::PolledBatches* batches);
  // Calls the listeners until there are no more events.
  void TellEvents();

  // Runs on the executor.
  void Pump();
  void Send(const core::GroupConsumerCore::Output& output);
  void SendReads(const core::ConsumerCore::Output& output);
  std::string AddressOf(BrokerId broker) const {
    return Ask(
        [&](const core::GroupConsumerCore& core) { return core.reading().AddressOf(broker); });
  }
  void Finish(core::CommitOutcome outcome);
  // Passes an answer to `event(core, answer, now)`.
  template <class Answer, class Event>
  auto Deliver(Event event) {
    return [this, event](absl::StatusOr<Answer> answer) {
      {
        MutexLock lock(&mu_);
        event(core_, std::move(answer), clock_.Now());
      }
      Pump();
    };
  }

  const GroupConsumerOptions options_;
  const rpc::RpcClient::MemberName name_;
  Clock& clock_ = SystemClock();

  mutable Mutex mu_;
  CondVar changed_;
  core::GroupConsumerCore core_ ABSL_GUARDED_BY(mu_);
  bool pump_posted_ ABSL_GUARDED_BY(mu_) = false;
  bool wakeup_ ABSL_GUARDED_BY(mu_) = false;
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
  std::map<core::CommitId, CommitCallback> commits_ ABSL_GUARDED_BY(mu_);

  // Used only on the executor's thread.
  WakeTimer timer_;

  std::unique_ptr<Executor> executor_owner_;
  // Not accessed through the owner: a task that runs while the executor is being destroyed still
  // needs it.
  Executor* const executor_;
  std::unique_ptr<rpc::RpcClient> rpc_;
};

GroupConsumer::Impl::~Impl() {
  Close(kDestructorTimeout, /*tells=*/false);
  rpc_->Stop();
  executor_owner_.reset();
  std::map<core::CommitId, CommitCallback> rest;
  {
    MutexLock lock(&mu_);
    rest = std::move(commits_);
  }
  for (auto& [id, callback] : rest) {
    if (callback) {
      callback({{{},
                 MakeError(Reason::kOutcomeUnknown,
                           "The consumer was closed. The offsets might have been committed.")}});
    }
  }
}

// ---- the user's thread ----

absl::Status GroupConsumer::Impl::Poll(Duration timeout, size_t records_max,
                                       std::vector<ConsumedRecord>* records,
                                       core::PolledBatches* batches) {
  {
    MutexLock lock(&mu_);
    if (closed_) return absl::OkStatus();
    core_.BeginPoll(clock_.Now());
    PumpSoon();
  }
  const absl::Status status = PollLoop(timeout, records_max, records, batches);
  {
    MutexLock lock(&mu_);
    core_.EndPoll(clock_.Now());
    PumpSoon();
  }
  if (!options_.on_gap) return status;  // which is the error for a gap
  for (const ReadGap& gap : batches->gaps) options_.on_gap(gap);
  return status;
}

absl::Status GroupConsumer::Impl::PollLoop(Duration timeout, size_t records_max,
                                           std::vector<ConsumedRecord>* records,
                                           core::PolledBatches* batches) {
  const MonotonicTime start = clock_.Now();
  for (;;) {
    TellEvents();
    MutexLock lock(&mu_);
    if (core_.has_events()) continue;  // report assignments before their records
    const bool full = !core_.reading().wants_more();
    const MonotonicTime now = clock_.Now();
    absl::Status status = core_.Poll(now, records_max, records, batches);
    // There is buffer space again, or there was only an empty batch: fetching can continue.
    if (full || records->empty()) PumpSoon();
    if (!status.ok() || !records->empty()) return status;
    if (closed_ || std::exchange(wakeup_, false)) return absl::OkStatus();
    if (core_.ready()) {
      if (batches->gaps.empty() || core_.has_events()) continue;
      return absl::OkStatus();  // an error follows
    }
    if (timeout == kForever) {
      changed_.Wait(&mu_);
      continue;
    }
    const Duration rest = timeout - (now - start);
    if (rest <= Duration(0)) return absl::OkStatus();
    changed_.WaitFor(&mu_, rest);
  }
}

void GroupConsumer::Impl::TellEvents() {
  using Event = core::GroupConsumerCore::Event;
  for (;;) {
    Event event;
    {
      MutexLock lock(&mu_);
      event = core_.NextEvent();
    }
    if (event.partitions.empty()) return;
    const GroupConsumerOptions::Listener& listener =
        event.kind == Event::Kind::kAssigned  ? options_.on_assigned
        : event.kind == Event::Kind::kRevoked ? options_.on_revoked
                                              : options_.on_lost;
    if (listener) listener(event.partitions);
    MutexLock lock(&mu_);
    core_.EndEvent(event, clock_.Now());
    PumpSoon();
  }
}

void GroupConsumer::Impl::Close(Duration timeout, bool tells) {
  const MonotonicTime deadline = clock_.Now() + std::max(timeout, kCloseTimeoutMin);
  {
    MutexLock lock(&mu_);
    if (std::exchange(closed_, true)) return;
    core_.Leave(tells, clock_.Now(), deadline);
    PumpSoon();
    changed_.SignalAll();
  }
  for (;;) {
    if (tells) TellEvents();
    MutexLock lock(&mu_);
    const Duration rest = deadline - clock_.Now();
    if (core_.has_events() && tells) continue;
    if (core_.is_out() || rest <= Duration(0)) return;
    changed_.WaitFor(&mu_, rest);
  }
}

template <class StartCommit>
void GroupConsumer::Impl::CommitAsync(StartCommit commit, CommitCallback callback) {
  MutexLock lock(&mu_);
  commits_.emplace(commit(core_, clock_.Now()), std::move(callback));
  PumpSoon();
}

template <class StartCommit>
absl::Status GroupConsumer::Impl::CommitAndWait(StartCommit commit) {
  // A member that the group has rejected has no partitions, so an empty commit would succeed.
  CATAMARAN_RETURN_IF_ERROR(
      Ask([](const core::GroupConsumerCore& core) { return core.member().status(); }));
  std::optional<absl::Status> status;
  CommitAsync(std::move(commit), [this, &status](const std::vector<PositionResult>& results) {
    MutexLock lock(&mu_);
    status = StatusOf(results);
    changed_.SignalAll();
  });
  MutexLock lock(&mu_);
  while (!status.has_value()) changed_.Wait(&mu_);
  return *status;
}

// ---- the executor ----

void GroupConsumer::Impl::Pump() {
  core::GroupConsumerCore::Output output;
  {
    MutexLock lock(&mu_);
    pump_posted_ = false;
    output = core_.Advance(clock_.Now());
    if (core_.ready() || closed_) changed_.SignalAll();
  }
  Send(output);
  SendReads(output.reading);
  for (core::CommitOutcome& outcome : output.committed) Finish(std::move(outcome));
  timer_.Set(executor_, output.wake_at, [this] { Pump(); });
}

void GroupConsumer::Impl::Send(const core::GroupConsumerCore::Output& output) {
  using Core = core::GroupConsumerCore;
  for (const core::SendHeartbeat& send : output.heartbeats) {
    using Answer = core::HeartbeatAnswer;
    rpc_->GroupHeartbeat(
        AddressOf(send.coordinator), name_, send,
        Deliver<Answer>([request = send.request](Core& core, auto answer, MonotonicTime now) {
          core.OnHeartbeat(request, answer, now);
        }));
  }
  for (const core::SendCommit& send : output.commits) {
    using Answer = std::vector<absl::Status>;
    rpc_->CommitOffsets(
        AddressOf(send.coordinator), name_, send,
        Deliver<Answer>([request = send.request](Core& core, auto answer, MonotonicTime now) {
          core.OnCommit(request, answer, now);
        }));
  }
  for (const core::SendFetchPositions& send : output.fetch_positions) {
    using Answer = std::vector<core::PositionOfPartition>;
    rpc_->FetchOffsets(
        AddressOf(send.coordinator), name_, send,
        Deliver<Answer>([request = send.request](Core& core, auto answer, MonotonicTime now) {
          core.OnPositions(request, answer, now);
        }));
  }
}

void GroupConsumer::Impl::SendReads(const core::ConsumerCore::Output& output) {
  using Core = core::GroupConsumerCore;
  for (const core::SendMetadata& send : output.metadata) {
    rpc_->GetMetadata(send, Deliver<core::MetadataAnswer>(
                                [c = send.correlation](Core& core, auto answer, MonotonicTime now) {
                                  core.reading().OnMetadata(c, std::move(answer), now);
                                }));
  }
  for (const core::SendWatch& send : output.watches) {
    rpc_->Watch(send, Deliver<core::WatchUpdate>(
                          [c = send.correlation](Core& core, auto update, MonotonicTime now) {
                            core.reading().OnWatch(c, std::move(update), now);
                          }));
  }
  for (const core::SendListOffsets& send : output.list_offsets) {
    rpc_->ListOffsets(send, Deliver<std::vector<core::OffsetFound>>(
                                [c = send.correlation](Core& core, auto answer, MonotonicTime now) {
                                  core.reading().OnListOffsets(c, std::move(answer), now);
                                }));
  }
  for (const core::SendFetch& send : output.fetches) {
    rpc_->FetchBatches(send,
                       Deliver<std::vector<core::FetchResult>>(
                           [c = send.correlation](Core& core, auto answer, MonotonicTime now) {
                             core.reading().OnFetch(c, std::move(answer), now);
                           }));
  }
}

void GroupConsumer::Impl::Finish(core::CommitOutcome outcome) {
  CommitCallback callback;
  {
    MutexLock lock(&mu_);
    auto it = commits_.find(outcome.id);
    if (it == commits_.end()) return;  // an automatic one: it is repeated
    callback = std::move(it->second);
    commits_.erase(it);
  }
  if (callback) callback(outcome.results);
}

// ---- public interface ----

absl::StatusOr<std::unique_ptr<GroupConsumer>> GroupConsumer::Create(
    const ClientOptions& client_options, const GroupConsumerOptions& options) {
  CATAMARAN_RETURN_IF_ERROR(rpc::CheckOptions(client_options));
  CATAMARAN_RETURN_IF_ERROR(core::ValidateGroupConsumerOptions(options));
  return std::unique_ptr<GroupConsumer>(new GroupConsumer(
      std::make_unique<Impl>(client_options, options, Random(RandomSeedFromSystem()))));
}

GroupConsumer::GroupConsumer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
GroupConsumer::~GroupConsumer() = default;

absl::Status GroupConsumer::Subscribe(GroupSubscription subscription) {
  CATAMARAN_RETURN_IF_ERROR(core::ValidateSubscription(subscription));
  impl_->Subscribe(subscription);
  return absl::OkStatus();
}

absl::StatusOr<PolledRecords> GroupConsumer::Poll(Duration timeout, int32_t max_records) {
  if (max_records < 1 || max_records > kPollRecordsMax) {
    return MakeError(Reason::kInvalidArgument,
                     "The maximum number of records for Poll must be 1 to 1,000,000.");
  }
  PolledRecords polled;
  polled.batches_ = std::make_unique<core::PolledBatches>();
  CATAMARAN_RETURN_IF_ERROR(impl_->Poll(timeout, static_cast<size_t>(max_records), &polled.records_,
                                        polled.batches_.get()));
  return polled;
}

void GroupConsumer::Wakeup() { impl_->Wakeup(); }

absl::Status GroupConsumer::Commit() {
  return impl_->CommitAndWait(
      [](core::GroupConsumerCore& core, MonotonicTime now) { return core.Commit(now); });
}

absl::Status GroupConsumer::Commit(const Positions& positions) {
  return impl_->CommitAndWait([&positions](core::GroupConsumerCore& core, MonotonicTime now) {
    return core.Commit(positions, now);
  });
}

void GroupConsumer::CommitAsync(CommitCallback callback) {
  impl_->CommitAsync(
      [](core::GroupConsumerCore& core, MonotonicTime now) { return core.Commit(now); },
      std::move(callback));
}

void GroupConsumer::CommitAsync(const Positions& positions, CommitCallback callback) {
  impl_->CommitAsync([&positions](core::GroupConsumerCore& core,
                                  MonotonicTime now) { return core.Commit(positions, now); },
                     std::move(callback));
}

absl::StatusOr<std::optional<GroupPosition>> GroupConsumer::Committed(
    const TopicPartition& partition) const {
  return impl_->Ask([&](const core::GroupConsumerCore& core) { return core.Committed(partition); });
}

absl::StatusOr<TransactionProgress> GroupConsumer::ProgressAfter(
    std::span<const ConsumedRecord> records) const {
  TransactionProgress progress{impl_->group(), {}, member_id()};
  for (const ConsumedRecord& record : records) {  // those of one partition are consecutive
    std::vector<ProcessedRecords>& all = progress.partitions;
    if (all.empty() || all.back().partition.partition != record.partition ||
        all.back().partition.topic != record.topic) {
      all.push_back({{std::string(record.topic), record.partition}, {}, record.offset});
    }
    all.back().next.offset = record.offset + 1;
    all.back().next.leader_epoch = record.leader_epoch;
  }
  // Under one lock, so that the member has had these partitions from the Poll up to this epoch.
  return impl_->Ask(
      [&](const core::GroupConsumerCore& core) -> absl::StatusOr<TransactionProgress> {
        progress.member_epoch = core.member().epoch().value();
        for (ProcessedRecords& processed : progress.partitions) {
          const TopicPartition& name = processed.partition;
          const std::optional<TopicId> topic_id = core.InHands(name);
          if (!topic_id.has_value()) {
            return MakeError(
                Reason::kFencedMemberEpoch,
                absl::StrCat("This member has lost ", name.topic, "-", name.partition.value(),
                             " since it read the records. The group reads them again."),
                {{"topic", name.topic}, {"partition", absl::StrCat(name.partition.value())}});
          }
          processed.topic_id = *topic_id;
          processed.next.tombstones_from = core.reading().Progress(name)->tombstones_from;
        }
        return std::move(progress);
      });
}

absl::Status GroupConsumer::Seek(const TopicPartition& partition, StartPosition position) {
  return impl_->Apply([&](core::GroupConsumerCore& core, MonotonicTime now) {
    return core.Seek(partition, position, now);
  });
}

absl::Status GroupConsumer::Pause(const TopicPartition& partition) {
  return impl_->Apply([&](core::GroupConsumerCore& core, MonotonicTime) {
    return core.SetPaused(partition, true);
  });
}

absl::Status GroupConsumer::Resume(const TopicPartition& partition) {
  return impl_->Apply([&](core::GroupConsumerCore& core, MonotonicTime) {
    return core.SetPaused(partition, false);
  });
}

absl::StatusOr<PartitionProgress> GroupConsumer::Progress(const TopicPartition& partition) const {
  return impl_->Ask(
      [&](const core::GroupConsumerCore& core) { return core.reading().Progress(partition); });
}

std::vector<PartitionProgress> GroupConsumer::ProgressOfAll() const {
  return impl_->Ask(
      [](const core::GroupConsumerCore& core) { return core.reading().ProgressOfAll(); });
}

void GroupConsumer::Close(Duration timeout) { impl_->Close(timeout, /*tells=*/true); }

std::vector<std::string> GroupConsumer::missing_topics() const {
  return impl_->Ask([](const core::GroupConsumerCore& core) { return core.missing_topics(); });
}

const std::string& GroupConsumer::member_id() const { return impl_->member_id(); }

absl::Status GroupConsumer::trouble() const {
  return impl_->Ask([](const core::GroupConsumerCore& core) { return core.trouble(); });
}

}  // namespace catamaran::client
