#include "broker/replica/core/produces.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/batch/batch.h"
#include "base/batch/marker.h"
#include "base/error.h"
#include "broker/replica/core/producer_successors.h"
#include "broker/replica/core/replica_limits.h"

namespace catamaran::broker {
namespace {

// The epoch under which `offset` was appended; kNoLeaderEpoch when the history doesn't reach back
// so far.
LeaderEpoch EpochAt(const std::vector<storage::EpochStart>& epochs, Offset offset) {
  LeaderEpoch epoch = kNoLeaderEpoch;
  for (const storage::EpochStart& start : epochs) {
    if (start.start_offset <= offset) epoch = start.epoch;
  }
  return epoch;
}

// Toward kQueuedProduceBytesMax.
size_t QueuedBytesOf(const ProduceCommand& command) {
  return std::min<size_t>(command.batch.size(), kUsualBatchBytesMax);
}

// Whether the command is refused because it would bring something to `count`. Parses the batch only
// past the limit.
bool Exceeds(const ProduceCommand& command, size_t count, size_t limit, size_t extra_for_markers) {
  return count > limit && (count > limit + extra_for_markers || !ParseMarker(command.batch));
}

// What a producer hears of a failed write or sync. A sync's error is the file system's own.
absl::Status ErrorOfLog(const ReplicaState& replica, const absl::Status& failure) {
  const bool is_raw = absl::IsNotFound(failure) && !GetErrorDetail(failure).has_value();
  const absl::Status& status =
      is_raw && !replica.log->health().ok() ? replica.log->health() : failure;
  const bool fails_over = OthersMayLead(replica.partition) || replica.is_replicated();
  if (ReasonOf(status) != Reason::kCorruptLog || !fails_over) return status;
  return MakeError(Reason::kOutcomeUnknown,
                   absl::StrCat("The leader of partition ", replica.name(),
                                " has lost a file, and the partition is failing over. The records "
                                "might have been stored."),
                   {{"partition", replica.name()}});
}

}  // namespace

// ---- the queue ----

absl::Status ProduceQueue::CheckRoom(const ReplicaState& replica,
                                     const ProduceCommand& command) const {
  if (Exceeds(command, commands.size() + 1, kQueuedProducesMax, kExtraMarkersMax)) {
    return replica.Overloaded("queued batches", kQueuedProducesMax);
  }
  if (Exceeds(command, bytes + QueuedBytesOf(command), kQueuedProduceBytesMax,
              kExtraMarkerBytesMax)) {
    return replica.Overloaded("queued bytes", kQueuedProduceBytesMax);
  }
  return absl::OkStatus();
}

void ProduceQueue::Push(ReplicaState& replica, ProduceCommand&& command) {
  replica.WakeBy(command.deadline);
  bytes += QueuedBytesOf(command);
  commands.push_back(std::move(command));
}

void ProduceQueue::Expire(ReplicaState& replica) {
  std::erase_if(commands, [&](ProduceCommand& command) {
    if (command.reply == nullptr) return false;
    if (command.deadline > replica.now.mono) {
      replica.WakeBy(command.deadline);
      return false;
    }
    bytes -= QueuedBytesOf(command);
    replica.Refuse(command,
                   MakeError(Reason::kDeadlineExceeded,
                             "The deadline passed while the batch was waiting to be written. "
                             "Nothing was stored. Retry with a longer timeout.",
                             {{"partition", replica.name()}}));
    return true;
  });
}

void ProduceQueue::RefuseAll(ReplicaState& replica, const absl::Status& status) {
  for (ProduceCommand& command : std::exchange(commands, {})) replica.Refuse(command, status);
  bytes = 0;
}

void ProduceQueue::CheckInvariants(const ReplicaState& replica) const {
  size_t sum = 0;
  for (const ProduceCommand& command : commands) sum += QueuedBytesOf(command);
  CATAMARAN_CHECK(sum == bytes && bytes <= kQueuedProduceBytesMax + kExtraMarkerBytesMax,
                  replica.name());
}

// ---- admission ----

absl::Status Produces::CheckHealth() const {
  if (log_.health().ok() || !OthersMayLead(replica_.partition)) return log_.health();
  return MakeError(Reason::kLeaderUnknown,
                   absl::StrCat("The disk of the leader of partition ", replica_.name(),
                                " failed, and the partition is failing over. The records were "
                                "rejected. Retry after a short pause."),
                   {{"partition", replica_.name()}});
}

absl::Status Produces::Admit(const ProduceCommand& command) const {
  CATAMARAN_RETURN_IF_ERROR(replica_.CheckEpoch(command.expected_epoch));
  CATAMARAN_RETURN_IF_ERROR(CheckWriter(command));
  CATAMARAN_RETURN_IF_ERROR(CheckHealth());
  const auto in_sync = static_cast<int32_t>(replica_.partition.in_sync_replicas.size());
  if (command.acks == Acks::kAll && in_sync < replica_.config.min_insync_replicas) {
    return MakeError(
        Reason::kNotEnoughReplicas,
        absl::StrCat("Partition ", replica_.name(), " has ", in_sync,
                     in_sync == 1 ? " in-sync replica" : " in-sync replicas",
                     ", and min.insync.replicas is ", replica_.config.min_insync_replicas,
                     ". The records were rejected. Retry when more replicas are in "
                     "sync, or lower the setting."),
        {{"partition", replica_.name()},
         {"in_sync", absl::StrCat(in_sync)},
         {"min_insync_replicas", absl::StrCat(replica_.config.min_insync_replicas)}});
  }
  if (command.deadline <= replica_.now.mono) {
    return MakeError(Reason::kDeadlineExceeded,
                     "The deadline passed before the batch was written. Nothing was stored. Retry "
                     "with a longer timeout.",
                     {{"partition", replica_.name()}});
  }
  CATAMARAN_RETURN_IF_ERROR(queue_.CheckRoom(replica_, command));
  const size_t awaiting =
      awaiting_sync_.size() + awaiting_sync_by_all_.size() + awaiting_high_watermark_.size();
  if (Exceeds(command, awaiting + 1, kWaitingAcksMax, kExtraMarkersMax)) {
    return replica_.Overloaded("batches waiting for acknowledgment", kWaitingAcksMax);
  }
  return absl::OkStatus();
}

void Produces::Add(ProduceCommand&& command) {
  if (absl::Status status = Admit(command); !status.ok()) {
    replica_.Refuse(command, status);
    return;
  }
  if (command.acks == Acks::kNone && command.reply != nullptr) {
    ProduceOutcome outcome;
    outcome.appended = {.base_offset = Offset(-1), .last_offset = Offset(-1)};
    outcome.leader_epoch = replica_.epoch();
    outcome.log_start = replica_.StartFor(log_.log_start());
    replica_.Answer([reply = std::move(command.reply), outcome]() mutable { reply(outcome); });
    command.reply = nullptr;
  }
  queue_.Push(replica_, std::move(command));
}

void Produces::ReleaseSynced() {
  if (!awaiting_sync_.empty()) Release(awaiting_sync_, log_.synced_end());
  if (!awaiting_sync_by_all_.empty()) {
    Release(awaiting_sync_by_all_,
            in_sync_.SyncedByEnough(log_.synced_end(), replica_.config.min_insync_replicas));
  }
}

void Produces::Advance() {
  while (!awaiting_high_watermark_.empty() &&
         awaiting_high_watermark_.front().appended.last_offset < replica_.high_watermark) {
    PendingAck waiter = awaiting_high_watermark_.TakeFront();
    Acknowledge(waiter);
  }
  if (!log_.health().ok()) FailWhatTheLogCannotTake();
  // A stage without a job (only duplicates and refusals) leaves room for the next at once.
  while (!replica_.writing() && !queue_.commands.empty() && !Waits()) Stage();
}

// ---- write ----

// A small write costs nearly as much as a large one, here and on each follower. The busier the
// brokers are, the longer a commit takes, and the more batches share the next write.
bool Produces::Gathers() const {
  const auto waits = [](const ProduceCommand& command) {
    return command.can_wait && command.acks == Acks::kAll;
  };
  return replica_.high_watermark < log_.end() && queue_.bytes < kGatheredBytesMax &&
         std::all_of(queue_.commands.begin(), queue_.commands.end(), waits);
}

absl::Status Produces::CheckSuccessors(const ProduceCommand& command,
                                       absl::flat_hash_set<ProducerId>* staged) const {
  if (command.successors == nullptr || command.successors->empty()) return absl::OkStatus();
  const auto header = ParseBatchHeader(command.batch);
  if (!header.ok() || !header->has_producer() || header->is_control()) return absl::OkStatus();
  const auto successors = command.successors->Of(command.owner, header->producer_id);
  // No write is in flight now, so the log knows of all but those that are staged with this one.
  const auto writes_here = [&](ProducerId id) {
    return staged->contains(id) || log_.producers().KnowsProducer(id);
  };
  if (successors.has_value() && std::none_of(successors->begin(), successors->end(), writes_here)) {
    staged->insert(header->producer_id);
    return absl::OkStatus();
  }
  return MakeError(
      Reason::kProducerFenced,
      absl::StrCat("Producer ", header->producer_id.value(),
                   " was replaced with a new id (InitProducerId with `current`) before this batch "
                   "arrived. The batch was rejected. Use the new id."),
      {{"producer_id", absl::StrCat(header->producer_id.value())},
       {"received_epoch", absl::StrCat(header->producer_epoch.value())}});
}

void Produces::Stage() {
  const auto is_copy = [](const ProduceCommand& command) { return command.mirrored.has_value(); };
  if (replica_.partition.is_fed() &&
      std::any_of(queue_.commands.begin(), queue_.commands.end(), is_copy))
    return StageMirrored();
  std::vector<ProduceCommand>& queue = queue_.commands;
  size_t count = 0;
  size_t bytes = 0;
  while (count < queue.size() &&
         (count == 0 || bytes + queue[count].batch.size() <= storage::kStageBytesMax)) {
    queue_.bytes -= QueuedBytesOf(queue[count]);
    bytes += queue[count++].batch.size();
  }
  std::vector<storage::StageRequest> requests;
  std::vector<ProduceCommand*> commands;
  absl::flat_hash_set<ProducerId> staged_producers;
  requests.reserve(count);
  commands.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    absl::Status status = CheckWriter(queue[i]);
    if (status.ok()) status = CheckSuccessors(queue[i], &staged_producers);
    if (status.ok()) status = charges_.Admit(queue[i]);
    if (!status.ok()) {
      replica_.Refuse(queue[i], status);
      continue;
    }
    requests.push_back({std::move(queue[i].batch), queue[i].transaction, queue[i].expected_offset});
    commands.push_back(&queue[i]);
  }
  storage::StageResult staged =
      log_.Stage(std::move(requests), replica_.epoch(), replica_.now.wall);
  CATAMARAN_CHECK(staged.decisions.size() == commands.size(), replica_.name());

  std::vector<PendingAck> waiters;
  waiters.reserve(commands.size());
  for (size_t i = 0; i < commands.size(); ++i) {
    ProduceCommand& command = *commands[i];
    if (!staged.decisions[i].ok()) {
      replica_.Refuse(command, staged.decisions[i].status());
      continue;
    }
    // So flush.messages bounds what is acknowledged and not synced.
    const int64_t unsynced = staged.decisions[i]->last_offset + 1 - log_.synced_end();
    const bool flushes = !replica_.config.sync && unsynced >= replica_.config.flush_records;
    waiters.push_back({command.acks, command.raise_to_sync || flushes, command.deadline,
                       *staged.decisions[i], replica_.epoch(), std::move(command.reply)});
  }
  queue.erase(queue.begin(), queue.begin() + static_cast<ptrdiff_t>(count));
  if (staged.job.has_value()) {
    writing_ = std::move(waiters);
    replica_.StartWrite(WriteKind::kProduces, *std::move(staged.job));
  } else {
    charges_.ReleaseRejected();
    for (PendingAck& waiter : waiters) Settle(std::move(waiter));
  }
}

void Produces::OnWriteDone(const absl::Status& status) {
  charges_.ReleaseRejected();
  for (PendingAck& waiter : std::exchange(writing_, {})) {
    // A retry of a batch that stands since long holds, whatever became of this write.
    if (status.ok() || (waiter.appended.duplicate && waiter.appended.last_offset < log_.end())) {
      Settle(std::move(waiter));
    } else {
      replica_.Refuse(waiter, ErrorOfLog(replica_, status));
    }
  }
}

// ---- acknowledgement ----

// What a produce waits for: the leader's own sync, that of all in-sync replicas where it asks for
// more than its topic promises, and the high watermark for acks=all.
void Produces::Settle(PendingAck waiter) {
  if (waiter.reply == nullptr) return;
  const Offset last = waiter.appended.last_offset;
  const bool all = waiter.acks == Acks::kAll;
  const bool own_sync =
      !all && (waiter.raise_to_sync || (replica_.config.sync && waiter.acks == Acks::kLeader));
  // Whatever becomes of its topic. Of a retry the batch may stand since the topic was async.
  const bool all_synced =
      all && (waiter.raise_to_sync || (replica_.config.sync && waiter.appended.duplicate));
  if (own_sync && log_.synced_end() <= last) {
    awaiting_sync_.Insert(std::move(waiter));
  } else if (all_synced && in_sync_.SyncedByEnough(log_.synced_end(),
                                                   replica_.config.min_insync_replicas) <= last) {
    awaiting_sync_by_all_.Insert(std::move(waiter));
  } else if (all && replica_.high_watermark <= last) {
    awaiting_high_watermark_.Insert(std::move(waiter));
  } else {
    Acknowledge(waiter);
  }
}

// Passes the produces below `bound` on to what they wait for next.
void Produces::Release(PendingAcks& awaiting, Offset bound) {
  while (!awaiting.empty() && awaiting.front().appended.last_offset < bound) {
    Settle(awaiting.TakeFront());
  }
}

void Produces::Acknowledge(PendingAck& waiter) {
  if (waiter.reply == nullptr) return;
  ProduceOutcome outcome;
  const Offset end = waiter.appended.last_offset + 1;
  if (waiter.raise_to_sync && waiter.acks == Acks::kAll) in_sync_.PromiseSynced(end);
  outcome.appended = waiter.appended;
  // A duplicate was stored under the epoch of its first append, which a restart has ended.
  outcome.leader_epoch = waiter.appended.duplicate
                             ? EpochAt(log_.epochs(), waiter.appended.base_offset)
                             : waiter.epoch;
  outcome.replicas_written = 1 + in_sync_.CountWritten(end);
  outcome.replicas_synced = (log_.synced_end() >= end ? 1 : 0) + in_sync_.CountSynced(end);
  outcome.log_start = replica_.StartFor(log_.log_start());
  replica_.Answer([reply = std::move(waiter.reply), outcome]() mutable { reply(outcome); });
}

// ---- failures and deadlines ----

// A log that has latched is written and synced no more. Produces that wait for a sync get its
// error, unless the partition can fail over, which answers them.
void Produces::FailWhatTheLogCannotTake() {
  if (!replica_.writing() && !queue_.commands.empty()) RefuseQueued(CheckHealth());
  if (OthersMayLead(replica_.partition) || replica_.syncs_in_flight > 0) return;
  if (wants_own_sync() && ReasonOf(log_.health()) == Reason::kStorageFailed) {
    FailAwaiting(log_.health());
  }
}

void Produces::FailAwaiting(const absl::Status& status) {
  for (PendingAcks* awaiting :
       {&awaiting_sync_, &awaiting_sync_by_all_, &awaiting_high_watermark_}) {
    for (PendingAck& waiter : std::exchange(*awaiting, {})) {
      replica_.Refuse(waiter, ErrorOfLog(replica_, status));
    }
  }
}

void Produces::FailStaged(const absl::Status& status) {
  for (PendingAck& waiter : writing_) replica_.Refuse(waiter, status);
  FailAwaiting(status);
}

void Produces::OnTick() {
  queue_.Expire(replica_);
  charges_.OnTick();
  for (PendingAck& waiter : writing_) Expire(waiter);
  for (PendingAck& waiter : awaiting_sync_) Expire(waiter);
  for (PendingAck& waiter : awaiting_sync_by_all_) Expire(waiter);
  for (PendingAck& waiter : awaiting_high_watermark_) Expire(waiter);
}

void Produces::Expire(PendingAck& waiter) {
  if (waiter.reply == nullptr) return;
  if (waiter.deadline > replica_.now.mono) {
    replica_.WakeBy(waiter.deadline);
    return;
  }
  replica_.Refuse(
      waiter, MakeError(Reason::kOutcomeUnknown,
                        absl::StrCat(
                            "The batch was written to partition ", replica_.name(),
                            ", but not acknowledged in time. It might have been stored. Retry only "
                            "with a producer id and sequence number, or read the partition first."),
                        {{"partition", replica_.name()}}));
}

void Produces::CheckInvariants() const {
  queue_.CheckInvariants(replica_);
  CATAMARAN_CHECK(replica_.writing() || writing_.empty(), replica_.name());
  CATAMARAN_CHECK(replica_.writing() || queue_.commands.empty() || Waits(), replica_.name());
  const auto by_offset = [](const PendingAck& a, const PendingAck& b) {
    return a.appended.last_offset < b.appended.last_offset;
  };
  for (const PendingAcks* awaiting :
       {&awaiting_sync_, &awaiting_sync_by_all_, &awaiting_high_watermark_}) {
    CATAMARAN_CHECK(std::is_sorted(awaiting->begin(), awaiting->end(), by_offset), replica_.name());
  }
}

}  // namespace catamaran::broker
