// ReplicaCore: from a produce to its answer.
#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "base/batch/batch.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/producer_successors.h"
#include "broker/replica/core/replica_core.h"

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

}  // namespace

// ---- admission ----

absl::Status ReplicaCore::CheckHealth() const {
  if (log_->health().ok() || !OthersMayLead(state_)) return log_->health();
  return MakeError(Reason::kLeaderUnknown,
                   absl::StrCat("The disk of the leader of partition ", identity_.directory,
                                " failed, and the partition is failing over. The records were "
                                "rejected. Retry after a short pause."),
                   {{"partition", identity_.directory}});
}

absl::Status ReplicaCore::AdmitProduce(const ProduceCommand& command, const Times& now) const {
  CATAMARAN_RETURN_IF_ERROR(CheckEpoch(command.expected_epoch));
  CATAMARAN_RETURN_IF_ERROR(CheckHealth());
  const auto in_sync = static_cast<int32_t>(state_.in_sync_replicas.size());
  if (command.acks == Acks::kAll && in_sync < config_.min_insync_replicas) {
    return MakeError(Reason::kNotEnoughReplicas,
                     absl::StrCat("Partition ", identity_.directory, " has ", in_sync,
                                  in_sync == 1 ? " in-sync replica" : " in-sync replicas",
                                  ", and min.insync.replicas is ", config_.min_insync_replicas,
                                  ". The records were rejected. Retry when more replicas are in "
                                  "sync, or lower the setting."),
                     {{"partition", identity_.directory},
                      {"in_sync", absl::StrCat(in_sync)},
                      {"min_insync_replicas", absl::StrCat(config_.min_insync_replicas)}});
  }
  if (command.deadline <= now.mono) {
    return MakeError(Reason::kDeadlineExceeded,
                     "The deadline passed before the batch was written. Nothing was stored. Retry "
                     "with a longer timeout.",
                     {{"partition", identity_.directory}});
  }
  if (queue_.size() >= kQueuedProducesMax) {
    return Overloaded("queued batches", kQueuedProducesMax);
  }
  if (queued_bytes_ + command.batch.size() > kQueuedProduceBytesMax) {
    return Overloaded("queued bytes", kQueuedProduceBytesMax);
  }
  if (awaiting_sync_.size() + awaiting_sync_by_all_.size() + awaiting_high_watermark_.size() >=
      kWaitingAcksMax) {
    return Overloaded("batches waiting for acknowledgment", kWaitingAcksMax);
  }
  return absl::OkStatus();
}

void ReplicaCore::Produce(ProduceCommand command, const Times& now) {
  if (DeferOrRefuse(&command)) return;
  if (absl::Status status = AdmitProduce(command, now); !status.ok()) {
    Refuse(&command, status);
    return;
  }
  if (command.acks == Acks::kNone && command.reply != nullptr) {
    ProduceOutcome outcome;
    outcome.appended = {.base_offset = Offset(-1), .last_offset = Offset(-1)};
    outcome.leader_epoch = epoch_;
    outcome.log_start = log_->log_start();
    Answer([reply = std::move(command.reply), outcome]() mutable { reply(outcome); });
    command.reply = nullptr;
  }
  WakeBy(command.deadline);
  queued_bytes_ += command.batch.size();
  queue_.push_back(std::move(command));
  MaybeStage(now);
}

// ---- write ----

absl::Status ReplicaCore::CheckSuccessors(const ProduceCommand& command,
                                          absl::flat_hash_set<ProducerId>* staged) const {
  if (command.successors == nullptr || command.successors->empty()) return absl::OkStatus();
  const auto header = ParseBatchHeader(command.batch);
  if (!header.ok() || !header->has_producer()) return absl::OkStatus();
  const auto successors = command.successors->Of(header->producer_id);
  // No write is in flight now, so the log knows of all but those that are staged with this one.
  const auto writes_here = [&](ProducerId id) {
    return staged->contains(id) || log_->KnowsProducer(id);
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

void ReplicaCore::MaybeStage(const Times& now) {
  // A stage without a job (only duplicates and refusals) leaves room for the next at once.
  while (!write_in_flight_ && !truncating_ && !queue_.empty() && phase_ == ReplicaPhase::kServing) {
    size_t count = 0;
    size_t bytes = 0;
    while (count < queue_.size() &&
           (count == 0 || bytes + queue_[count].batch.size() <= storage::kStageBytesMax)) {
      bytes += queue_[count++].batch.size();
    }
    std::vector<storage::StageRequest> requests;
    std::vector<ProduceCommand*> commands;
    absl::flat_hash_set<ProducerId> staged_producers;
    requests.reserve(count);
    commands.reserve(count);
    for (size_t i = 0; i < count; ++i) {
      if (absl::Status status = CheckSuccessors(queue_[i], &staged_producers); !status.ok()) {
        Refuse(&queue_[i], status);
        continue;
      }
      requests.push_back({std::move(queue_[i].batch)});
      commands.push_back(&queue_[i]);
    }
    storage::StageResult staged = log_->Stage(std::move(requests), epoch_, now.wall);
    CATAMARAN_CHECK(staged.decisions.size() == commands.size(), identity_.directory);

    std::vector<Waiter> waiters;
    waiters.reserve(commands.size());
    for (size_t i = 0; i < commands.size(); ++i) {
      ProduceCommand& command = *commands[i];
      if (!staged.decisions[i].ok()) {
        Refuse(&command, staged.decisions[i].status());
        continue;
      }
      // So flush.messages bounds what is acknowledged and not synced.
      const int64_t unsynced = staged.decisions[i]->last_offset + 1 - log_->synced_end();
      const bool flushes = !config_.sync && unsynced >= config_.flush_records;
      waiters.push_back({command.acks, command.raise_to_sync || flushes, command.deadline,
                         *staged.decisions[i], epoch_, std::move(command.reply)});
    }
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<ptrdiff_t>(count));
    queued_bytes_ -= bytes;
    if (staged.job.has_value()) {
      write_in_flight_ = true;
      writing_ = std::move(waiters);
      Out().write = *std::move(staged.job);
    } else {
      for (Waiter& waiter : waiters) Settle(std::move(waiter));
      ReleaseSynced(now);
      MaybeSync();  // retries of what was never synced here
    }
  }
}

void ReplicaCore::OnWriteDone(storage::WriteJob job, const Times& now) {
  CATAMARAN_CHECK(write_in_flight_, identity_.directory);
  const Offset end_before = log_->end();
  const bool expects_readers = !writing_copies_ || config_.followers_serve_readers;
  const absl::Status status = log_->FinishWrite(std::move(job), expects_readers);
  if (!writing_copies_) produced_records_ += log_->end() - end_before;
  write_in_flight_ = false;
  std::vector<Waiter> written = std::move(writing_);
  writing_.clear();
  for (Waiter& waiter : written) {
    // A retry of a batch that stands since long holds, whatever became of this write.
    if (status.ok() || (waiter.appended.duplicate && waiter.appended.last_offset < log_->end())) {
      Settle(std::move(waiter));
    } else {
      FailProduce(&waiter, status);
    }
  }
  HandleClockStep(now);  // a busy log has no other moment for it
  if (std::exchange(writing_copies_, false)) OnCopiesWritten(status, now);
  if (role_begun_) AdvanceHighWatermark(now);
  BoundUnsynced(now);
  MaybeSync();
  if (absl::Status health = CheckHealth(); !health.ok()) {
    for (ProduceCommand& command : std::exchange(queue_, {})) Refuse(&command, health);
    queued_bytes_ = 0;
  }
  FailWhatNoSyncFollows();
  MaybeStage(now);
  if (leading() && role_begun_) {
    CopyMore(now);
  } else {
    MaybeStageCopies(now);
    MaybeTruncate(now);
    MaybeFollow(now);
    MaybeMoveLogStart();  // which may have waited for the high watermark
    SendPosition();
  }
  MaybeFinishClosing();
}

// What a produce waits for: the leader's own sync, that of all in-sync replicas where it asks for
// more than its topic promises, and the high watermark for acks=all.
void ReplicaCore::Settle(Waiter waiter) {
  if (waiter.reply == nullptr) return;
  const Offset last = waiter.appended.last_offset;
  const bool all = waiter.acks == Acks::kAll;
  const bool own_sync =
      !all && (waiter.raise_to_sync || (config_.sync && waiter.acks == Acks::kLeader));
  // Whatever becomes of its topic. Of a retry the batch may stand since the topic was async.
  const bool all_synced =
      all && (waiter.raise_to_sync || (config_.sync && waiter.appended.duplicate));
  if (own_sync && log_->synced_end() <= last) {
    awaiting_sync_.Insert(std::move(waiter));
  } else if (all_synced &&
             in_sync_.SyncedByEnough(log_->synced_end(), config_.min_insync_replicas) <= last) {
    awaiting_sync_by_all_.Insert(std::move(waiter));
  } else if (all && high_watermark_ <= last) {
    awaiting_high_watermark_.Insert(std::move(waiter));
  } else {
    AnswerProduce(&waiter);
  }
}

void ReplicaCore::AnswerProduce(Waiter* waiter) {
  if (waiter->reply == nullptr) return;
  ProduceOutcome outcome;
  const Offset end = waiter->appended.last_offset + 1;
  if (waiter->raise_to_sync && waiter->acks == Acks::kAll) in_sync_.PromiseSynced(end);
  outcome.appended = waiter->appended;
  // A duplicate was stored under the epoch of its first append, which a restart has ended.
  outcome.leader_epoch = waiter->appended.duplicate
                             ? EpochAt(log_->epochs(), waiter->appended.base_offset)
                             : waiter->epoch;
  outcome.replicas_written = 1 + in_sync_.CountWritten(end);
  outcome.replicas_synced = (log_->synced_end() >= end ? 1 : 0) + in_sync_.CountSynced(end);
  outcome.log_start = log_->log_start();
  Answer([reply = std::move(waiter->reply), outcome]() mutable { reply(outcome); });
  waiter->reply = nullptr;
}

void ReplicaCore::FailProduce(Waiter* waiter, const absl::Status& status) {
  if (waiter->reply == nullptr) return;
  Answer([reply = std::move(waiter->reply), status]() mutable { reply(status); });
  waiter->reply = nullptr;
}

// ---- sync and high watermark ----

// In either role.
void ReplicaCore::BoundUnsynced(const Times& now) {
  const int64_t unsynced = log_->end() - std::max(log_->synced_end(), flush_before_);
  if (config_.sync || unsynced <= 0 || truncating_) {
    flush_at_ = kNever;
    return;
  }
  if (flush_at_ == kNever && config_.flush_after) flush_at_ = now.mono + *config_.flush_after;
  if (unsynced < config_.flush_records && now.mono < flush_at_) return WakeBy(flush_at_);
  flush_before_ = log_->end();
  flush_at_ = kNever;
}

bool ReplicaCore::WantsSync() const {
  if (!log_->needs_sync()) return false;
  if (flush_before_ > log_->synced_end() && !truncating_) return true;
  if (!leading() && phase_ == ReplicaPhase::kServing) {
    return follow_.sync_before > log_->synced_end();
  }
  return config_.sync || !awaiting_sync_.empty() || !awaiting_sync_by_all_.empty();
}

void ReplicaCore::MaybeSync() {
  if (!WantsSync() || syncs_in_flight_ >= kSyncsInFlightMax || !log_->health().ok()) return;
  if (syncs_in_flight_ > 0 && sync_requested_ >= log_->end()) return;
  if (has_output() && output_->sync.has_value()) return;  // taken by this very event already
  storage::SyncTarget target = log_->TakeSync();
  sync_requested_ = std::max(sync_requested_, target.end);
  ++syncs_in_flight_;
  Out().sync = std::move(target);
}

void ReplicaCore::OnSyncDone(const storage::SyncTarget& target, const absl::Status& status,
                             const Times& now) {
  CATAMARAN_CHECK(syncs_in_flight_ > 0, identity_.directory);
  --syncs_in_flight_;
  log_->FinishSync(target, status);
  if (!status.ok()) {
    // It is unknown what is on disk. The log has latched, and waiting requests get that outcome.
    FailWaiting(status);
  } else {
    if (role_begun_) AdvanceHighWatermark(now);
    MaybeSync();
    if (following()) SendPosition();
    FailWhatNoSyncFollows();
  }
  MaybeTruncate(now);
  MaybeFinishClosing();
}

// A log that has latched is synced no more: whoever waits for that is told, unless another replica
// takes over, and those with it.
void ReplicaCore::FailWhatNoSyncFollows() {
  if (OthersMayLead(state_)) return;
  const absl::Status& health = log_->health();
  const bool waits = config_.sync || !awaiting_sync_.empty() || !awaiting_sync_by_all_.empty();
  if (waits && ReasonOf(health) == Reason::kStorageFailed && syncs_in_flight_ == 0) {
    FailWaiting(health);
  }
}

void ReplicaCore::ReleaseSynced(const Times& now) {
  const Offset own = log_->synced_end();
  while (!awaiting_sync_.empty() && awaiting_sync_.front().appended.last_offset < own) {
    Settle(awaiting_sync_.TakeFront());
  }
  if (awaiting_sync_by_all_.empty()) return;
  const Offset all = in_sync_.SyncedByEnough(own, config_.min_insync_replicas);
  while (!awaiting_sync_by_all_.empty() &&
         awaiting_sync_by_all_.front().appended.last_offset < all) {
    Settle(awaiting_sync_by_all_.TakeFront());
  }
  if (!awaiting_sync_by_all_.empty()) CopyMore(now);  // the followers are to sync, too
}

void ReplicaCore::AdvanceHighWatermark(const Times& now) {
  Offset bound = high_watermark_;
  if (leading()) {
    ReleaseSynced(now);
    if (in_sync_.MayCommit(config_.min_insync_replicas)) {
      bound = config_.sync ? in_sync_.SyncedByAll(log_->synced_end())
                           : in_sync_.WrittenByAll(log_->end());
    }
  } else {
    bound = std::min(follow_.high_watermark, log_->end());
  }
  high_watermark_ = std::max(high_watermark_, bound);
  // Followers are told soon, also where nothing else goes there (seed 7200000085).
  for (const Copying& copying : followers_) {
    if (copying.high_watermark < high_watermark_) WakeBy(WhenToTell(copying));
  }
  while (!awaiting_high_watermark_.empty() &&
         awaiting_high_watermark_.front().appended.last_offset < high_watermark_) {
    Waiter waiter = awaiting_high_watermark_.TakeFront();
    AnswerProduce(&waiter);
  }
  WakeReads(now);
}

// ---- failures and deadlines ----

void ReplicaCore::FailWaiting(const absl::Status& status) {
  while (!awaiting_sync_.empty()) {
    Waiter waiter = awaiting_sync_.TakeFront();
    FailProduce(&waiter, status);
  }
  while (!awaiting_sync_by_all_.empty()) {
    Waiter waiter = awaiting_sync_by_all_.TakeFront();
    FailProduce(&waiter, status);
  }
  while (!awaiting_high_watermark_.empty()) {
    Waiter waiter = awaiting_high_watermark_.TakeFront();
    FailProduce(&waiter, status);
  }
}

void ReplicaCore::Expire(Waiter* waiter, const Times& now) {
  if (waiter->reply == nullptr) return;
  if (waiter->deadline > now.mono) {
    WakeBy(waiter->deadline);
    return;
  }
  FailProduce(waiter,
              MakeError(Reason::kOutcomeUnknown,
                        absl::StrCat(
                            "The batch was written to partition ", identity_.directory,
                            ", but not acknowledged in time. It might have been stored. Retry only "
                            "with a producer id and sequence number, or read the partition first."),
                        {{"partition", identity_.directory}}));
}

void ReplicaCore::ExpireQueue(std::vector<ProduceCommand>* queue, const Times& now) {
  auto keep = queue->begin();
  for (ProduceCommand& command : *queue) {
    if (command.deadline > now.mono || command.reply == nullptr) {
      if (command.reply != nullptr) WakeBy(command.deadline);
      if (&command != &*keep) *keep = std::move(command);
      ++keep;
      continue;
    }
    queued_bytes_ -= command.batch.size();
    Refuse(&command, MakeError(Reason::kDeadlineExceeded,
                               "The deadline passed while the batch was waiting to be written. "
                               "Nothing was stored. Retry with a longer timeout.",
                               {{"partition", identity_.directory}}));
  }
  queue->erase(keep, queue->end());
}

}  // namespace catamaran::broker
