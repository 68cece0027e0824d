#include "broker/replica/driver/replica_shard.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/batch/marker.h"
#include "base/check.h"
#include "base/error.h"
#include "base/periodic.h"
#include "broker/clocks/clock_watch.h"
#include "metadata/image/transactions_topic.h"
#include "storage/segment/cache_pool.h"

namespace catamaran::broker {
namespace {

absl::Status ShuttingDown() {
  return MakeError(Reason::kShuttingDown,
                   "This broker is shutting down. The request was rejected. Retry after a short "
                   "pause: another broker then leads the partition, or this one is back.");
}

absl::Status StorageFull() {
  return MakeError(Reason::kStorageFull,
                   "The broker's free disk space is down to storage.free_bytes_reserve. The "
                   "records were rejected. Enlarge the disk. 'catamaran cluster health' names "
                   "other ways to make room. Writes then work again automatically.");
}

bool HasPartition(const absl::StatusOr<CatalogTopicRef>& topic, PartitionIndex index) {
  return topic.ok() && static_cast<size_t>(index.value()) < (*topic)->topic->partitions.size();
}

}  // namespace

ReplicaShard::ReplicaShard(Executor* executor, ShardSlot slot, const ShardCommons& commons)
    : executor_(executor),
      seams_(commons.seams),
      catalog_(commons.catalog),
      slot_(slot),
      space_(commons.space),
      losses_(commons.losses),
      disk_(commons.disk),
      throttle_(commons.throttle),
      tail_cache_(commons.tail_cache_bytes == 0
                      ? nullptr
                      : std::make_shared<storage::CachePool>(commons.tail_cache_bytes)),
      replica_lag_max_(commons.replica_lag_max),
      reads_(this, commons.old_reads, commons.read_bytes_max),
      marks_(this, commons.marks) {}

Times ReplicaShard::Now() const {
  Times now = {.mono = seams_.clock->Now(), .wall = seams_.clock->WallNow()};
  now.may_age = seams_.clocks == nullptr || seams_.clocks->MayAge(now.mono, now.wall);
  return now;
}

void ReplicaShard::Warn(const std::string& text) const {
  if (seams_.warn) seams_.warn(text);
}

// ---- requests ----

// A marker that ends a transaction always passes: retention can't free space beyond an open one.
// Clients can cause any number of other markers, and of the decisions that markers wait for.
// Readers can work off a backlog only while their offsets and queues are stored, but must leave
// room for transactions. Followers decide in the same way.
bool ReplicaShard::TakeReserve(TopicPartitionId partition, std::string_view batch) {
  const auto size = static_cast<int64_t>(batch.size());
  const absl::StatusOr<CatalogTopicRef> topic = catalog_->FindById(partition.topic);
  if (topic.ok() && (*topic)->topic->internal) {
    const bool of_transactions = (*topic)->topic->name == metadata::kTransactionsTopic;
    return space_->TakeWithReserve(size, of_transactions ? 2 : 4);
  }
  const std::optional<Marker> marker = ParseMarker(batch);
  if (!marker.has_value()) return false;
  if (space_->TakeWithReserve(size, 2)) return true;
  const auto it = replicas_.find(partition);
  const storage::PartitionLog* log = it != replicas_.end() ? it->second->core.log() : nullptr;
  return log != nullptr && log->producers().HasOpenTransaction(marker->producer.id);
}

void ReplicaShard::Produce(TopicPartitionId partition, ProduceCommand command) {
  executor_->Post([self = shared_from_this(), partition, command = std::move(command)]() mutable {
    self->ProduceHere(partition, std::move(command));
  });
}

void ReplicaShard::Produce(std::vector<std::pair<TopicPartitionId, ProduceCommand>> commands) {
  executor_->Post([self = shared_from_this(), commands = std::move(commands)]() mutable {
    for (auto& [partition, command] : commands) self->ProduceHere(partition, std::move(command));
  });
}

void ReplicaShard::ProduceHere(TopicPartitionId partition, ProduceCommand command) {
  const bool fits = space_->Take(static_cast<int64_t>(command.batch.size())) ||
                    TakeReserve(partition, command.batch);
  absl::StatusOr<ReplicaRef> replica = fits ? FindOrCreate(partition) : StorageFull();
  // Without its marker, the topic would come back with half a transaction.
  if (replica.ok() && (*replica)->core.config().is_deleted && !command.mirrored &&
      !ParseMarker(command.batch)) {
    replica = UnlessDeleted(*replica);
  }
  if (!replica.ok()) {
    if (command.reply != nullptr) command.reply(replica.status());
    return;
  }
  (*replica)->core.Produce(std::move(command), Now());
  Drain(*replica);
}

void ReplicaShard::Read(TopicPartitionId partition, ReadCommand command) {
  executor_->Post([self = shared_from_this(), partition, command = std::move(command)]() mutable {
    self->ReadHere(partition, std::move(command));
  });
}

void ReplicaShard::Read(std::vector<std::pair<TopicPartitionId, ReadCommand>> reads, Task started) {
  executor_->Post([self = shared_from_this(), reads = std::move(reads),
                   started = std::move(started)]() mutable {
    for (auto& [partition, command] : reads) self->ReadHere(partition, std::move(command));
    started();
  });
}

void ReplicaShard::ReadHere(TopicPartitionId partition, ReadCommand command) {
  absl::StatusOr<ReplicaRef> replica = FindOrCreate(partition);
  if (replica.ok() && (*replica)->core.config().is_deleted && !command.reads_deleted)
    replica = UnlessDeleted(*replica);
  if (!replica.ok()) {
    ReadOutcome outcome;
    outcome.data.next_offset = command.offset;
    command.reply(replica.status(), std::move(outcome));
    return;
  }
  (*replica)->core.Read(std::move(command), Now());
  Drain(*replica);
}

void ReplicaShard::CancelReads(TopicPartitionId partition, uint64_t token) {
  executor_->Post([self = shared_from_this(), partition, token]() {
    auto it = self->replicas_.find(partition);
    if (it == self->replicas_.end()) return;
    ReplicaRef replica = it->second;
    self->reads_.Cancel(replica, token);
    replica->core.CancelReads(token);
    if (replica->cold_requests > 0) self->seams_.tier->CancelReads(token);
    self->Drain(replica);
  });
}

void ReplicaShard::ListOffset(TopicPartitionId partition, OffsetCommand command) {
  executor_->Post([self = shared_from_this(), partition, command = std::move(command)]() mutable {
    absl::StatusOr<ReplicaRef> replica = self->FindOrCreate(partition);
    if (!replica.ok()) {
      command.reply(replica.status());
      return;
    }
    (*replica)->core.ListOffset(std::move(command));
    self->Drain(*replica);
  });
}

void ReplicaShard::DeleteRecords(TopicPartitionId partition, DeleteRecordsCommand command) {
  executor_->Post([self = shared_from_this(), partition, command = std::move(command)]() mutable {
    absl::StatusOr<ReplicaRef> replica = self->FindOrCreate(partition);
    if (!replica.ok()) {
      command.reply(replica.status());
      return;
    }
    self->LogOutcome(*replica, &command);
    (*replica)->core.DeleteRecords(std::move(command), self->Now());
    self->Drain(*replica);
  });
}

void ReplicaShard::ListOpenTransactions(
    absl::AnyInvocable<void(std::vector<LedTransaction>)> reply) {
  executor_->Post([self = shared_from_this(), reply = std::move(reply)]() mutable {
    std::vector<LedTransaction> led;
    std::erase_if(self->with_transactions_, [&](const TopicPartitionId& partition) {
      const auto it = self->replicas_.find(partition);
      if (it == self->replicas_.end()) return true;
      const ReplicaCore& core = it->second->core;
      if (core.log() == nullptr || !core.log()->producers().has_open_transactions()) return true;
      // A mirror's transactions have their coordinators at the source.
      if (!core.leading() || core.config().follows_mirror) return false;
      for (const storage::OpenTransaction& open : core.log()->producers().OpenTransactions()) {
        led.push_back({partition, core.view().leader_epoch, open});
      }
      return false;
    });
    reply(std::move(led));
  });
}

absl::StatusOr<ReplicaShard::ReplicaRef> ReplicaShard::FindOrCreate(TopicPartitionId partition) {
  if (const auto it = by_id_.find(partition); it != by_id_.end()) {
    ReplicaRef replica = it->second;
    // The caller might have newer metadata than this shard.
    if (!replica->core.leading()) Refresh(replica);
    return replica;
  }
  if (stopping_) return ShuttingDown();
  CATAMARAN_ASSIGN_OR_RETURN(CatalogTopicRef topic, catalog_->FindById(partition.topic));
  // The caller didn't know the topic's name yet.
  if (!slot_.Owns(ShardKey(topic->topic->directory(), partition.partition))) {
    return MakeError(Reason::kLeaderUnknown,
                     "The topic was just created, and this broker isn't ready to serve it. Retry "
                     "after a short pause.");
  }
  CATAMARAN_RETURN_IF_ERROR(catalog_->CheckLeader(*topic, partition.partition));
  CloseFormer(*topic, partition);
  return Create(*topic, partition.partition);
}

// A stream can have looked its topic up before the deletion. And a request can come from after an
// undelete that this shard hasn't received yet.
absl::StatusOr<ReplicaShard::ReplicaRef> ReplicaShard::UnlessDeleted(ReplicaRef replica) {
  CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                             catalog_->FindById(replica->core.identity().partition.topic));
  if (topic->topic->deletion) return TopicWasDeleted(*topic->topic);
  Refresh(replica);
  return replica;
}

// Closes the log of an older topic with the same directory. This shard might not have
// received the older topic's deletion yet.
void ReplicaShard::CloseFormer(const CatalogTopic& topic, TopicPartitionId partition) {
  const auto it = by_directory_.find(PartitionDirectory(*topic.topic, partition.partition));
  if (it == by_directory_.end()) return;
  const TopicId former = it->second->core.identity().partition.topic;
  CloseReplica(it->second, /*remove=*/catalog_->service()->image()->WasRemoved(former),
               MakeError(Reason::kUnknownTopic,
                         absl::StrCat("Topic '", topic.topic->name,
                                      "' was deleted and recreated. Refresh the metadata."),
                         {{"topic", topic.topic->name}}));
}

ReplicaShard::ReplicaRef ReplicaShard::Create(const CatalogTopic& topic, PartitionIndex partition) {
  const metadata::PartitionState& state =
      topic.topic->partitions[static_cast<size_t>(partition.value())];
  TopicPartitionId id{topic.topic->id, partition};
  // Maximum number of sessions of a core. More would overlap with the numbers of the next one.
  constexpr uint64_t kSessionsPerCore = uint64_t{1} << 32;
  auto replica = std::make_shared<Replica>(
      catalog_->self(), storage::LogIdentity{PartitionDirectory(*topic.topic, partition), id},
      ConfigOf(topic, partition), kSessionsPerCore * ++cores_made_);
  replica->key = ShardKey(topic.topic->directory(), partition);
  replica->is_internal = topic.topic->internal;
  bool inserted = replicas_.emplace(id, replica).second;
  CATAMARAN_CHECK(inserted, replica->core.identity().directory);
  by_directory_[replica->core.identity().directory] = replica;
  by_id_.emplace(id, replica);
  maintenance_.Add(replica);
  replica->core.DelayCompaction(compaction_from_);
  replica->core.Remember(marks_.Find(id));
  replica->core.SetPartition(state, catalog_->AddressOf(state.leader), Now());
  return replica;
}

ReplicaConfig ReplicaShard::ConfigOf(const CatalogTopic& topic, PartitionIndex partition) const {
  const metadata::PartitionState& state =
      topic.topic->partitions[static_cast<size_t>(partition.value())];
  ReplicaConfig config = ToReplicaConfig(topic, state);
  if (!topic.topic->other_directory.empty())
    config.name = PartitionName(topic.topic->name, partition);
  config.replica_lag_max = replica_lag_max_;
  config.was_async = topic.topic->was_async;
  config.throttle = throttle_;
  config.arrivals = arrivals_;
  if (seams_.tier != nullptr) seams_.tier->Complete(&config.tier);
  const metadata::ImageRef image = seams_.metadata->image();
  config.log.keeps_behind_breaks = !topic.topic->was_async && state.replicas.size() > 1;
  config.log.uses_journal = config.sync;
  // From this level on, a replica that catches up learns when its records arrived.
  constexpr int32_t kFeatureLevelOfDatedCopies = 25;
  config.dates_copies = image->feature_level() >= kFeatureLevelOfDatedCopies;
  // From this level on, a start keeps the bytes that it cuts off a log's end.
  constexpr int32_t kFeatureLevelOfTornEnds = 25;
  config.log.keeps_torn_ends = image->feature_level() >= kFeatureLevelOfTornEnds;
  config.log.salt = seams_.salt;
  config.log.recovery_budget = seams_.recovery_budget;
  config.log.tail_cache = tail_cache_;
  config.followers_serve_readers =
      std::any_of(state.replicas.begin(), state.replicas.end(), [&image](BrokerId id) {
        const auto broker = image->brokers().find(id);
        return broker != image->brokers().end() && !broker->second.rack.empty();
      });
  return config;
}

void ReplicaShard::Refresh(const ReplicaRef& replica) {
  const TopicPartitionId& id = replica->core.identity().partition;
  const absl::StatusOr<CatalogTopicRef> topic = catalog_->FindById(id.topic);
  if (HasPartition(topic, id.partition)) Update(replica, **topic);
}

void ReplicaShard::Update(const ReplicaRef& replica, const CatalogTopic& topic) {
  const PartitionIndex index = replica->core.identity().partition.partition;
  const metadata::PartitionState& state =
      topic.topic->partitions[static_cast<size_t>(index.value())];
  const ReplicaConfig config = ConfigOf(topic, index);
  const ReplicaConfig& before = replica->core.config();
  if (config.is_deleted && !before.is_deleted)
    replica->core.RejectParkedReads(TopicWasDeleted(*topic.topic));
  MaybeLogTierStart(*replica, state, config);
  // Apply weaker settings only after the new state. Otherwise, a replaced leader could use them to
  // acknowledge its writes.
  const bool is_milder =
      (before.sync && !config.sync) || config.min_insync_replicas < before.min_insync_replicas;
  if (!is_milder) replica->core.SetConfig(config, Now());
  replica->core.SetPartition(state, catalog_->AddressOf(state.leader), Now());
  if (is_milder) replica->core.SetConfig(config, Now());
  Drain(replica);
}

// ---- metadata ----

void ReplicaShard::Start(std::shared_ptr<const std::vector<std::string>> directories,
                         absl::AnyInvocable<void()> ready) {
  executor_->Post([self = shared_from_this(), directories = std::move(directories),
                   ready = std::move(ready)]() mutable {
    self->directories_ = std::move(directories);
    self->ready_ = std::move(ready);
    self->seams_.metadata->Subscribe(
        self->executor_, [weak = self->weak_from_this()](
                             const metadata::ImageRef& image,
                             const std::shared_ptr<const metadata::MetadataDelta>& delta) {
          if (auto shard = weak.lock()) shard->ApplyDelta(image, *delta);
        });
    self->ScheduleMaintenance(1);
  });
}

// Deletes a damaged log and copies it again: the in-sync replicas have all of its records
// (protocol-aware recovery, S3 in docs/invariants.md).
void ReplicaShard::Rebuild(const ReplicaRef& replica) {
  const TopicPartitionId id = replica->core.identity().partition;
  const absl::StatusOr<CatalogTopicRef> topic = catalog_->FindById(id.topic);
  if (!HasPartition(topic, id.partition)) return;
  Update(replica, **topic);
  if (!replica->core.needs_rebuild()) return;  // it might be the leader by now
  const bool is_kept = replica->core.might_be_last_copy();
  Warn(absl::StrCat("the damaged log of ", replica->core.identity().directory, " is ",
                    is_kept ? "set aside" : "deleted",
                    " and copied again from the partition's leader"));
  seams_.counters->Add(Counter::kLogRebuilds);
  replica->given_up = true;
  CloseReplica(replica, /*remove=*/false, catalog_->CheckLeader(**topic, id.partition));
  const ReplicaRef fresh = Create(**topic, id.partition);
  fresh->discard_local_log = true;
  fresh->sets_aside = is_kept;
  fresh->is_rival = replica->core.is_rival();
  fresh->core.Open();
  Drain(fresh);
}

void ReplicaShard::CountOpenedAtStart(const ReplicaRef& replica) {
  if (!replica->opening_at_start || replica->core.phase() == ReplicaPhase::kOpening) return;
  replica->opening_at_start = false;
  --opening_at_start_;
  if (opening_at_start_ == 0 && started_ && ready_ != nullptr) std::exchange(ready_, nullptr)();
}

// By value, since this erases the map's reference.
void ReplicaShard::CloseReplica(ReplicaRef replica, bool remove, const absl::Status& reason) {
  const storage::LogIdentity& identity = replica->core.identity();
  closing_.try_emplace(identity.directory, Closing{replica, nullptr});
  replicas_.erase(identity.partition);
  by_directory_.erase(identity.directory);
  by_id_.erase(identity.partition);
  maintenance_.Remove(*replica);
  replica->core.Close(remove, reason);
  // An older log of this directory is still closing. This replica was waiting for that, and is
  // never opened.
  Closing& closing = closing_.at(identity.directory);
  if (closing.next == replica) {
    closing.next = nullptr;
    replica->core.OnOpened(reason, Now());
  }
  reads_.Refuse(replica, reason);
  Drain(replica);
}

void ReplicaShard::OnClosed(const ReplicaRef& replica) {
  closed_uncleanly_ |= replica->core.closed_uncleanly();
  const std::string& directory = replica->core.identity().directory;
  ReplicaRef next;
  if (auto it = closing_.find(directory); it != closing_.end() && it->second.owner == replica) {
    next = closing_.extract(it).mapped().next;
  }
  // Remove the directory here if the log was never opened or failed to delete itself. The next
  // replica with this directory waits for that.
  const bool is_left = replica->core.log() == nullptr || replica->failed;
  // The replica that should have replaced a damaged one has moved away while it waited.
  const bool is_orphan = replica->given_up && next == nullptr;
  if (((replica->core.removed() && is_left) || is_orphan) && !stopping_) {
    Sweep(directory, catalog_->service()->image());
  }
  if (next != nullptr) StartOpen(next);
  MaybeFinishStopping();
}

void ReplicaShard::EndClosing(const std::string& directory) {
  const ReplicaRef next = closing_.extract(directory).mapped().next;
  if (next != nullptr) StartOpen(next);
}

// ---- time ----

// A core's deadline only gets later by its Tick, so an earlier entry can stay.
void ReplicaShard::Arm(const ReplicaRef& replica) {
  const MonotonicTime deadline = replica->core.next_deadline();
  if (deadline >= replica->wake_at) return;
  if (replica->wake_at != kNever) deadlines_.erase(replica->deadline);
  replica->wake_at = deadline;
  replica->deadline = deadlines_.emplace(deadline, replica);
  ArmTimer(deadline);
}

void ReplicaShard::ArmTimer(MonotonicTime when) {
  if (timer_at_ <= when) return;
  when = std::max(when, seams_.clock->Now() + kDeadlineResolution);
  if (timer_at_ <= when) return;
  if (timer_ != kNoTimer) executor_->Cancel(timer_);
  timer_at_ = when;
  timer_ = executor_->PostAt(when, [self = shared_from_this()]() { self->OnDeadlines(); });
}

void ReplicaShard::OnDeadlines() {
  timer_at_ = kNever;
  timer_ = kNoTimer;
  Times now = Now();
  std::vector<ReplicaRef> due;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now.mono) {
    due.push_back(std::move(deadlines_.extract(deadlines_.begin()).mapped()));
    due.back()->wake_at = kNever;
  }
  if (!deadlines_.empty()) ArmTimer(deadlines_.begin()->first);
  for (const ReplicaRef& replica : due) {
    replica->core.Tick(now);
    Drain(replica);
  }
  reads_.StartDue();
}

void ReplicaShard::ScheduleMaintenance(int steps) {
  const MonotonicTime next = NextPeriod(seams_.clock->Now(), kMaintenanceStep);
  executor_->PostAt(next + (steps - 1) * kMaintenanceStep, [weak = weak_from_this()]() {
    if (auto self = weak.lock()) self->OnMaintenanceStep();
  });
}

void ReplicaShard::OnMaintenanceStep() {
  if (stopping_) return;
  const Times now = Now();
  const auto step = maintenance_.TakeStep();
  for (const ReplicaRef& replica : step.due) Maintain(replica, now);
  if (step.ends_round) compaction_lag_ms_ = std::exchange(compaction_lag_next_ms_, 0);
  ScheduleMaintenance(step.steps);
}

void ReplicaShard::Maintain(const ReplicaRef& replica, const Times& now) {
  if (replica->core.needs_rebuild()) return Rebuild(replica);
  const bool was_idle = replica->core.is_idle();
  replica->core.Maintain(now);
  Drain(replica);
  CountSizes(*replica);
  // A log with damage might lack what it seems to have.
  if (was_idle && !replica->core.suspects_damage()) {
    const ReplicaConfig& config = replica->core.config();
    const bool had_second_copy = replica->core.is_replicated() && config.log.keeps_behind_breaks &&
                                 config.min_insync_replicas > 1;
    losses_->Compare(*replica->core.log(), had_second_copy);
  }
  // Records that wait for compaction count for its lag in every round.
  if (was_idle && replica->core.is_idle() && replica->dirty_bytes == 0) maintenance_.Rest(*replica);
}

// ---- stop ----

void ReplicaShard::Stop(absl::AnyInvocable<void(bool clean)> done) {
  executor_->Post([self = shared_from_this(), done = std::move(done)]() mutable {
    self->stopping_ = true;
    self->stopped_ = std::move(done);
    self->ready_ = nullptr;
    self->marks_.CancelTimer();  // MaybeFinishStopping() saves the last ones
    std::vector<ReplicaRef> all;
    for (const auto& [id, replica] : self->replicas_) all.push_back(replica);
    for (const ReplicaRef& replica : all) {
      self->CloseReplica(replica, /*remove=*/false, ShuttingDown());
    }
    self->disk_->DropRoutine(self->executor_);
    self->MaybeFinishStopping();
  });
}

void ReplicaShard::MaybeFinishStopping() {
  if (!stopping_ || !closing_.empty() || stopped_ == nullptr) return;
  if (marks_.Finish()) std::exchange(stopped_, nullptr)(!closed_uncleanly_);
}

void ReplicaShard::ForEachReplica(const std::function<void(const ReplicaCore&)>& visit) const {
  for (const auto& [id, replica] : replicas_) visit(replica->core);
}

void ReplicaShard::ForEachClosing(const std::function<void(const ReplicaCore&)>& visit) const {
  for (const auto& [directory, closing] : closing_)
    if (closing.owner != nullptr) visit(closing.owner->core);
}

void ReplicaShard::CheckInvariants() const {
  CATAMARAN_CHECK(by_directory_.size() == replicas_.size(), "a directory has one replica");
  CATAMARAN_CHECK(by_id_.size() == replicas_.size(), "the two maps of replicas differ");
  for (const auto& [id, replica] : replicas_) {
    replica->core.CheckInvariants();
    CATAMARAN_CHECK(id == replica->core.identity().partition, replica->core.identity().directory);
  }
}

}  // namespace catamaran::broker
