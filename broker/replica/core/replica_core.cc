#include "broker/replica/core/replica_core.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/not_leading.h"

namespace catamaran::broker {

std::string_view ReplicaPhaseName(ReplicaPhase phase) {
  switch (phase) {
    case ReplicaPhase::kUnopened:
      return "unopened";
    case ReplicaPhase::kOpening:
      return "opening";
    case ReplicaPhase::kServing:
      return "serving";
    case ReplicaPhase::kFailed:
      return "failed";
    case ReplicaPhase::kClosing:
      return "closing";
    case ReplicaPhase::kClosed:
      return "closed";
  }
  return "?";
}

namespace {

// Rows: from; columns: to, in the order of ReplicaPhase.
constexpr bool kTransitions[6][6] = {
    /* unopened */ {false, true, false, false, false, true},
    /* opening  */ {true, false, true, true, true, true},
    /* serving  */ {false, false, false, false, true, false},
    /* failed   */ {true, false, false, false, false, true},
    /* closing  */ {false, false, false, false, false, true},
    /* closed   */ {false, false, false, false, false, false},
};

}  // namespace

ReplicaCore::ReplicaCore(BrokerId self, storage::LogIdentity identity, ReplicaConfig config,
                         uint64_t first_session)
    : self_(self),
      identity_(std::move(identity)),
      config_(config),
      in_sync_(self),
      last_session_(first_session) {}

void ReplicaCore::Become(ReplicaPhase phase) {
  CATAMARAN_CHECK(kTransitions[static_cast<int>(phase_)][static_cast<int>(phase)],
                  absl::StrCat(identity_.directory, ": ", std::string(ReplicaPhaseName(phase_)),
                               " to ", std::string(ReplicaPhaseName(phase))));
  phase_ = phase;
}

void ReplicaCore::Answer(absl::AnyInvocable<void()> call) {
  Out().answers.push_back(std::move(call));
}

ReplicaCore::Output& ReplicaCore::Out() {
  if (output_ == nullptr) output_ = std::make_unique<Output>();
  return *output_;
}

absl::Status ReplicaCore::NotLeading() const {
  return NotLeadingError(self_, identity_.directory, state_, leader_address_);
}

void ReplicaCore::WakeBy(MonotonicTime deadline) {
  next_deadline_ = std::min(next_deadline_, deadline);
}

PartitionView ReplicaCore::view() const {
  PartitionView view;
  view.leader_epoch = epoch_;
  if (log_ == nullptr) return view;
  view.log_start = std::max(log_->log_start(), inherited_start_);
  view.high_watermark = high_watermark_;
  // The first open transaction's first offset, once there are transactions.
  view.last_stable = high_watermark_;
  view.log_end = log_->end();
  view.end_known = !leading() || high_watermark_ >= leadership_start_;
  if (leading() && config_.log.compact) view.tombstones_from = log_->tombstones_complete_from();
  return view;
}

absl::Status ReplicaCore::CheckEpoch(std::optional<LeaderEpoch> expected) const {
  if (!expected.has_value() || expected->value() < 0 || *expected == epoch_) {
    return absl::OkStatus();
  }
  ErrorMetadata metadata = {{"partition", identity_.directory},
                            {"leader_epoch", absl::StrCat(epoch_.value())},
                            {"request_epoch", absl::StrCat(expected->value())}};
  if (*expected < epoch_) {
    return MakeError(
        Reason::kFencedEpoch,
        absl::StrCat("Partition ", identity_.directory, " has a new leader: the leader epoch is ",
                     epoch_.value(), ", not ", expected->value(),
                     ". The request was rejected. Refresh the metadata and send it again."),
        std::move(metadata));
  }
  return MakeError(
      Reason::kLeaderUnknown,
      absl::StrCat("This broker doesn't know leader epoch ", expected->value(), " of partition ",
                   identity_.directory, " yet, only ", epoch_.value(),
                   ". The request was rejected. Retry after a short pause."),
      std::move(metadata));
}

absl::Status ReplicaCore::AboutToLead() const {
  return MakeError(
      Reason::kLeaderUnknown,
      absl::StrCat("This broker is becoming the leader of partition ", identity_.directory,
                   ". The request was rejected. Retry after a short pause."),
      {{"partition", identity_.directory}});
}

absl::Status ReplicaCore::Overloaded(std::string_view what, size_t limit) const {
  return MakeError(Reason::kOverloaded,
                   absl::StrCat("Partition ", identity_.directory, " is overloaded: too many ",
                                std::string(what), " (limit ", limit,
                                "). The request was rejected. Retry after a short pause."),
                   {{"partition", identity_.directory},
                    {"limit", absl::StrCat(limit)},
                    {"retry_delay_ms", absl::StrCat(kOverloadedRetryMs)}});
}

// ---- opening ----

void ReplicaCore::Open() {
  if (phase_ != ReplicaPhase::kUnopened) return;
  Become(ReplicaPhase::kOpening);
  might_lose_tail_ = true;
  Out().open = true;
}

void ReplicaCore::OnOpened(absl::StatusOr<std::unique_ptr<storage::PartitionLog>> log,
                           const Times& now, std::optional<Times> as_of) {
  CATAMARAN_CHECK(phase_ == ReplicaPhase::kOpening, identity_.directory);
  looked_at_clock_ = as_of.value_or(now);
  if (!log.ok()) {
    FailOpening(log.status());
    return;
  }
  log_ = *std::move(log);
  sync_requested_ = log_->synced_end();
  if (!refusal_.ok()) {  // closed while it opened
    Become(ReplicaPhase::kClosing);
    MaybeFinishClosing();
    return;
  }
  // Whatever was readable before a crash must be readable after it, so recovery has synced it all.
  CATAMARAN_CHECK(!log_->needs_sync(), identity_.directory);
  StartServing(now);
}

void ReplicaCore::FailOpening(const absl::Status& status) {
  Reason reason = ReasonOf(status);
  // A full disk or a lack of file descriptors is temporary: the next request tries again.
  bool passing = reason == Reason::kStorageFull || reason == Reason::kLimitExceeded;
  if (reason == Reason::kStorageFailed) ++failed_openings_;
  if (!refusal_.ok()) {
    Become(ReplicaPhase::kClosed);
    Out().closed = true;
  } else if (passing) {
    log_ = nullptr;
    Become(ReplicaPhase::kUnopened);
  } else {
    refusal_ = status;
    Become(ReplicaPhase::kFailed);
  }
  if (reason != Reason::kLimitExceeded) return RefuseWaiting(refusal_.ok() ? status : WhyRefused());
  RefuseWaiting(MakeError(Reason::kOverloaded,
                          absl::StrCat("The log of partition ", identity_.directory,
                                       " can't be opened: ", status.message()),
                          {{"partition", identity_.directory}}));
}

void ReplicaCore::RefuseWaiting(const absl::Status& status) {
  std::unique_ptr<Waiting> waiting = std::move(waiting_);
  if (waiting == nullptr) return;
  queued_bytes_ = 0;
  for (ProduceCommand& command : waiting->produces) Refuse(&command, status);
  for (ReadCommand& command : waiting->reads) Refuse(&command, status);
  for (OffsetCommand& command : waiting->offsets) Refuse(&command, status);
  for (DeleteRecordsCommand& command : waiting->deletions) Refuse(&command, status);
}

void ReplicaCore::StartServing(const Times& now) {
  failed_openings_ = 0;
  rebuild_first_asked_ = rebuild_asked_ = 0;  // it could be read after all
  rebuild_granted_ = false;
  Become(ReplicaPhase::kServing);
  log_->SetConfig(config_.log);  // it may have changed meanwhile
  log_->SetAging(now.may_age);
  high_watermark_ = log_->known_high_watermark();
  BeginRole(now);
  std::unique_ptr<Waiting> waiting = std::move(waiting_);
  if (waiting == nullptr) return;
  queued_bytes_ = 0;
  for (ProduceCommand& command : waiting->produces) Produce(std::move(command), now);
  for (ReadCommand& command : waiting->reads) Read(std::move(command), now);
  for (OffsetCommand& command : waiting->offsets) ListOffset(std::move(command));
  for (DeleteRecordsCommand& command : waiting->deletions) DeleteRecords(std::move(command), now);
}

template <class Command>
bool ReplicaCore::DeferOrRefuse(Command* command) {
  const bool serving = phase_ == ReplicaPhase::kServing;
  if (serving && leading() && role_begun_) return false;
  if (!refusal_.ok() || !leading() || serving) {
    Refuse(command, !refusal_.ok() ? WhyRefused() : leading() ? AboutToLead() : NotLeading());
    return true;
  }
  if (waiting_ == nullptr) waiting_ = std::make_unique<Waiting>();
  if (waiting_->size() >= kWaitingForOpenMax) {
    Refuse(command, Overloaded("requests while its log is being opened", kWaitingForOpenMax));
    return true;
  }
  Keep(std::move(*command));
  Open();
  return true;
}
template bool ReplicaCore::DeferOrRefuse(ProduceCommand*);
template bool ReplicaCore::DeferOrRefuse(ReadCommand*);
template bool ReplicaCore::DeferOrRefuse(OffsetCommand*);
template bool ReplicaCore::DeferOrRefuse(DeleteRecordsCommand*);

void ReplicaCore::Keep(ProduceCommand command) {
  if (queued_bytes_ + command.batch.size() > kQueuedProduceBytesMax) {
    Refuse(&command, Overloaded("queued bytes", kQueuedProduceBytesMax));
    return;
  }
  queued_bytes_ += command.batch.size();
  WakeBy(command.deadline);
  waiting_->produces.push_back(std::move(command));
}
void ReplicaCore::Keep(ReadCommand command) { waiting_->reads.push_back(std::move(command)); }
void ReplicaCore::Keep(OffsetCommand command) { waiting_->offsets.push_back(std::move(command)); }
void ReplicaCore::Keep(DeleteRecordsCommand command) {
  waiting_->deletions.push_back(std::move(command));
}

void ReplicaCore::Refuse(ProduceCommand* command, const absl::Status& status) {
  if (command->reply == nullptr) return;
  Answer([reply = std::move(command->reply), status]() mutable { reply(status); });
}
void ReplicaCore::Refuse(ReadCommand* command, const absl::Status& status) {
  AnswerRead(command, status, {});
}
void ReplicaCore::Refuse(OffsetCommand* command, const absl::Status& status) {
  Answer([reply = std::move(command->reply), status]() mutable { reply(status); });
}
void ReplicaCore::Refuse(DeleteRecordsCommand* command, const absl::Status& status) {
  Answer([reply = std::move(command->reply), status]() mutable { reply(status); });
}

// ---- settings and time ----

void ReplicaCore::SetConfig(const ReplicaConfig& config, const Times& now) {
  // What was acknowledged so far was promised as synced.
  if (config_.sync && !config.sync) in_sync_.PromiseSynced(high_watermark_);
  config_ = config;
  if (log_ == nullptr || phase_ != ReplicaPhase::kServing) return;
  log_->SetConfig(config.log);
  if (!role_begun_) return;
  AdvanceHighWatermark(now);  // async now: what is written may be read
  flush_at_ = kNever;
  BoundUnsynced(now);
  MaybeSync();  // sync now: what is written must be synced
  CopyMore(now);
  MaybePropose(now);  // a lower minimum: others needn't be eligible
}

// ---- roles ----

void ReplicaCore::SetPartition(const metadata::PartitionState& state, std::string leader_address,
                               const Times& now) {
  CATAMARAN_CHECK(state.leader_epoch >= epoch_, "leader epochs rise");
  const bool is_replica = metadata::Holds(state.replicas, self_);
  // A replica that was removed and added again also starts a new role.
  const bool new_epoch =
      state.leader_epoch != epoch_ || state.leader != state_.leader || is_replica != is_replica_;
  if (new_epoch && role_begun_) {
    EndRole(state.leader == self_
                ? MakeError(Reason::kLeaderUnknown, "The partition's leader changed. Retry.")
                : NotLeadingError(self_, identity_.directory, state, leader_address));
  }
  if (new_epoch) {
    rebuild_first_asked_ = rebuild_asked_ = 0;
    rebuild_granted_ = false;
  }
  if (state.move != state_.move) {
    verified_for_move_ = false;
    verify_again_ = MonotonicTime();
    if (scrub_ != nullptr) scrub_->for_move = false;
  }
  state_ = state;
  epoch_ = state.leader_epoch;
  leader_address_ = std::move(leader_address);
  is_replica_ = is_replica;
  if (phase_ != ReplicaPhase::kServing) {
    if (!leading()) RefuseWaiting(NotLeading());
    return;
  }
  if (!role_begun_) {
    if (!truncating_) BeginRole(now);  // otherwise after the truncation
  } else if (leading()) {
    in_sync_.Commit(state_, log_->end(), now.mono);
    EndOldCopying();
    AdvanceHighWatermark(now);
    MaybeMoveLogStart();
    AnswerDeletions();
    MaybePropose(now);
  } else if (!MayServeReaders()) {
    RejectWaitingReads();
  }
}

void ReplicaCore::BeginRole(const Times& now) {
  if (state_.leader == kNoBroker && !is_replica_) return;  // nothing is known yet
  role_begun_ = true;
  if (leading()) {
    log_->TrustProducers();
    in_sync_.Commit(state_, log_->end(), now.mono);
    in_sync_.PromiseSynced(log_->synced_end());  // earlier leaders might have promised it
    // Records that it started to delete as a follower count as deleted.
    inherited_start_ = deleting_to_;
    wanted_log_start_ = std::max(log_->log_start(), inherited_start_);
    leadership_start_ = log_->end();
    AdvanceHighWatermark(now);
    MaybePropose(now);
    MaybeSync();  // records that it copied while the topic was async
  } else {
    MaybeFollow(now);
  }
}

// The outcome of staged batches is unknown: the next leader might keep or truncate them.
void ReplicaCore::EndRole(const absl::Status& reason) {
  role_begun_ = false;
  inherited_start_ = Offset(0);
  follow_ = Following();
  while (!followers_.empty()) EndCopying(followers_.back().to);
  began_anew_.clear();
  for (ProduceCommand& command : std::exchange(queue_, {})) Refuse(&command, reason);
  queued_bytes_ = 0;
  for (ReadCommand& read : std::exchange(parked_, {})) AnswerRead(&read, reason, {});
  GiveUpDeletions();
  const absl::Status unknown = MakeError(
      Reason::kOutcomeUnknown,
      absl::StrCat(
          "The leader of partition ", identity_.directory,
          " changed before the batch was acknowledged. The batch might have been stored. Retry "
          "only with a producer id and sequence number, or read the partition first."),
      {{"partition", identity_.directory}});
  for (Waiter& waiter : writing_) FailProduce(&waiter, unknown);
  FailWaiting(unknown);
}

void ReplicaCore::Tick(const Times& now) {
  if (now.mono < next_deadline_) return;
  next_deadline_ = kNever;
  if (waiting_ != nullptr) ExpireQueue(&waiting_->produces, now);
  ExpireQueue(&queue_, now);
  for (Waiter& waiter : writing_) Expire(&waiter, now);
  for (Waiter& waiter : awaiting_sync_) Expire(&waiter, now);
  for (Waiter& waiter : awaiting_sync_by_all_) Expire(&waiter, now);
  for (Waiter& waiter : awaiting_high_watermark_) Expire(&waiter, now);
  auto expired =
      std::stable_partition(parked_.begin(), parked_.end(),
                            [&](const ReadCommand& read) { return read.deadline > now.mono; });
  std::vector<ReadCommand> over(std::make_move_iterator(expired),
                                std::make_move_iterator(parked_.end()));
  parked_.erase(expired, parked_.end());
  for (ReadCommand& read : over) AnswerRead(&read, absl::OkStatus(), {});
  for (const ReadCommand& read : parked_) WakeBy(read.deadline);
  ExpireDeletions(now);
  if (phase_ != ReplicaPhase::kServing) return;
  if (flush_at_ != kNever) {
    BoundUnsynced(now);
    MaybeSync();
  }
  if (scrub_ != nullptr && scrub_->damage.has_value()) ScrubOn(now);
  if (leading()) {
    CopyMore(now);
    MaybePropose(now);
  } else {
    MaybeFollow(now);
  }
  if (log_->compacting()) MaybeCompact(now);
}

// ---- closing ----

void ReplicaCore::Close(bool remove, const absl::Status& reason) {
  CATAMARAN_CHECK(!reason.ok(), "requests after the close need an answer");
  remove_ = remove_ || remove;
  if (phase_ == ReplicaPhase::kClosing || phase_ == ReplicaPhase::kClosed) return;
  refusal_ = reason;
  RefuseWaiting(reason);
  for (ProduceCommand& command : queue_) Refuse(&command, reason);
  queue_.clear();
  queued_bytes_ = 0;
  for (ReadCommand& read : std::exchange(parked_, {})) AnswerRead(&read, reason, {});
  GiveUpDeletions();
  while (!followers_.empty()) EndCopying(followers_.back().to);
  follow_ = Following();
  scrub_ = nullptr;
  if (phase_ == ReplicaPhase::kOpening) return;  // OnOpened continues the close
  if (phase_ != ReplicaPhase::kServing) {
    Become(ReplicaPhase::kClosed);
    Out().closed = true;
    return;
  }
  Become(ReplicaPhase::kClosing);
  MaybeFinishClosing();
}

void ReplicaCore::MaybeFinishClosing() {
  if (phase_ != ReplicaPhase::kClosing || closing_job_in_flight_) return;
  if (write_in_flight_ || syncs_in_flight_ > 0 || maintenance_in_flight_) return;
  if (log_->health().ok() && WantsSync()) {
    MaybeSync();
    return;
  }
  // Appended batches that wait for followers stay in the log, and might still be committed.
  FailWaiting(
      remove_ ? refusal_
              : MakeError(Reason::kOutcomeUnknown,
                          absl::StrCat(
                              "The broker stopped before all in-sync replicas of partition ",
                              identity_.directory,
                              " had the batch. The batch might have been stored. Retry only with a "
                              "producer id and sequence number, or read the partition first."),
                          {{"partition", identity_.directory}}));
  // A recreated topic has its files at the same paths. A late read would find those files, and
  // report the log as damaged or leave its index among them.
  if (reads_in_flight_ > 0) return;
  closing_job_in_flight_ = true;
  log_->SetHighWatermark(high_watermark_);
  TakeMaintenanceJob(remove_ ? log_->Delete() : log_->Close(/*may_learn_producers=*/true));
}

void ReplicaCore::CheckInvariants() const {
  const std::string& name = identity_.directory;
  CATAMARAN_CHECK(write_in_flight_ || (queue_.empty() && writing_.empty()), name);
  CATAMARAN_CHECK(reads_in_flight_ == 0 || (log_ != nullptr && !closing_job_in_flight_ &&
                                            phase_ != ReplicaPhase::kClosed),
                  name);
  CATAMARAN_CHECK(syncs_in_flight_ >= 0 && syncs_in_flight_ <= kSyncsInFlightMax, name);
  size_t bytes = 0;
  for (const ProduceCommand& command : queue_) bytes += command.batch.size();
  if (waiting_ != nullptr) {
    for (const ProduceCommand& command : waiting_->produces) bytes += command.batch.size();
  }
  CATAMARAN_CHECK(bytes == queued_bytes_ && bytes <= kQueuedProduceBytesMax, name);
  CATAMARAN_CHECK(phase_ != ReplicaPhase::kServing || (log_ != nullptr && waiting_ == nullptr),
                  name);
  for (const PendingAcks* room :
       {&awaiting_sync_, &awaiting_sync_by_all_, &awaiting_high_watermark_}) {
    CATAMARAN_CHECK(std::is_sorted(room->begin(), room->end(),
                                   [](const Waiter& a, const Waiter& b) {
                                     return a.appended.last_offset < b.appended.last_offset;
                                   }),
                    name);
  }
  if (log_ == nullptr || phase_ != ReplicaPhase::kServing) return;
  log_->CheckInvariants();
  CATAMARAN_CHECK(log_->write_in_flight() == (write_in_flight_ || truncating_), name);
  if (truncating_) return;
  CATAMARAN_CHECK(log_->log_start() <= high_watermark_ && high_watermark_ <= log_->end(), name);
  for (const ReadCommand& read : parked_) {
    CATAMARAN_CHECK(read.offset >= ReadLimit(read.read_committed), name);
  }
  CATAMARAN_CHECK(leading() || (queue_.empty() && followers_.empty()), name);
  CATAMARAN_CHECK(leading() || following() || parked_.empty(), name);
  for (const Copying& copying : followers_) {
    int64_t sent = 0;
    for (const Copying::Sent& each : copying.sent) sent += each.bytes;
    CATAMARAN_CHECK(sent == copying.in_flight && copying.next <= log_->end(), name);
  }
}

}  // namespace catamaran::broker
