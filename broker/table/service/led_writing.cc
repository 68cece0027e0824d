// LedTable: appends the writes and expiries of a `write` table, in rounds.
#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "broker/service/append.h"
#include "broker/table/service/led_table.h"

namespace catamaran::broker {
namespace {

// How long a round waits for its replicas, unless one of its requests waits longer.
constexpr Duration kRoundTime = std::chrono::seconds(30);
// Health names a table for so long after it has refused growth.
constexpr Duration kRefusalShownFor = std::chrono::minutes(5);
// The shard decides and encodes a round in one task.
constexpr size_t kUsualRoundBytesMax = 1 << 20;

absl::Status RoundNotStored() {
  return MakeError(Reason::kLeaderUnknown,
                   "The table's leader couldn't confirm what it had decided. The request was "
                   "rejected. Retry after a short pause.");
}

}  // namespace

size_t RoundBytesMax(const metadata::TopicConfig& config) {
  auto bytes = static_cast<size_t>(config.max_message_bytes);
  if (config.codec.value_or(Codec::kNone) != Codec::kNone) bytes -= bytes / 16;  // it can grow
  return bytes - std::min(bytes, kBatchHeaderBytes);
}

void LedTable::Write(TableWrite write, MonotonicTime deadline, Reply<WriteReceipt> reply) {
  if (!shape_.takes_writes) return reply(RoundNotStored());  // the setting has just changed
  if (writes_.size() >= kTableCallsMax) {
    return reply(MakeError(Reason::kOverloaded,
                           Cat(kTableCallsMax, " writes already wait at partition ", Name(),
                               ". The request was rejected. Retry after a pause."),
                           {{"partition", Name()}, {"limit", Cat(kTableCallsMax)}}));
  }
  const MonotonicTime begin_by = std::min(deadline, Now() + kTableWaitMax);
  writes_.push_back({std::move(write), begin_by, deadline, std::move(reply)});
  WakeBy(begin_by);
  AdvanceSoon();
}

// The core must show the whole log, or the batch wouldn't get the offset that it expects.
bool LedTable::CanBeginRound() const {
  return shape_.takes_writes && flight_ == nullptr && is_loaded() &&
         last_good_look_ >= round_look_ &&
         core_->position() >= std::max(round_from_, core_->bounds().end);
}

void LedTable::MaybeBeginRound() {
  if (core_ != nullptr && core_->ids().size() > 0)  // a second late, so that many go together
    WakeBy(core_->ids().next_forgetting() + std::chrono::seconds(1));
  if (!CanBeginRound()) return;
  const Times now = {Now(), context_->clock->WallNow()};
  if (writes_.empty() && core_->keys().next_deadline() > now.mono)
    return WakeBy(core_->keys().next_deadline());
  TableRound round(core_.get(),
                   {.batch_bytes = std::min(RoundBytesMax(topic_->config), kUsualRoundBytesMax),
                    .table_bytes = topic_->config.table_bytes,
                    .broker_room = context_->limits.table_bytes_max - *broker_bytes_},
                   now);
  auto flight = std::make_shared<Flight>();
  for (; !writes_.empty() && round.HasRoomFor(writes_.front().write); writes_.pop_front()) {
    QueuedWrite& queued = writes_.front();
    flight->writes.push_back(
        {round.Decide(std::move(queued.write)), queued.deadline, std::move(queued.reply)});
    NoteRefusal(flight->writes.back().decision.status());
  }
  flight->expiries = round.AddExpiries();
  if (!round.records().empty()) return Append(round, std::move(flight));
  if (!flight->writes.empty()) {
    AwaitCurrent(/*needs_proof=*/true,
                 [flight, counters = context_->counters](const absl::Status& status) {
                   AnswerRound(*flight, status, *counters);
                 });
  }
  AdvanceSoon();
}

void LedTable::NoteRefusal(const absl::Status& refusal) {
  if (refusal.ok() || ReasonOf(refusal) == Reason::kVersionMismatch) return;
  context_->counters->Add(Counter::kTableRefusals);
  if (ReasonOf(refusal) != Reason::kLimitExceeded) return;
  reached_ =
      NumberIn(refusal, "limit") >= 0 ? TableSample::Limit::kTable : TableSample::Limit::kBroker;
  reached_until_ = Now() + kRefusalShownFor;
  WakeBy(reached_until_);
  Publish();
}

void LedTable::Append(const TableRound& round, std::shared_ptr<Flight> flight) {
  const metadata::TopicConfig& config = topic_->config;
  BatchBuilder builder({.codec = config.codec.value_or(Codec::kNone),
                        .compression_level = config.compression_level});
  for (const TableRecord& record : round.records()) AddToBatch(record, &builder);
  absl::StatusOr<std::string> batch = builder.Build();
  ProduceCommand command;
  command.raise_to_sync = !config.durability_sync;
  command.deadline = Now() + kRoundTime;
  for (const Decided& write : flight->writes)
    command.deadline = std::max(command.deadline, write.deadline);
  command.expected_epoch = epoch_;
  command.expected_offset = round.base();
  command.is_table_round = true;
  // The replica answers on this shard, also after Close().
  command.reply = [context = context_, flight, began = Now(),
                   bytes = batch.ok() ? batch->size() : 0,
                   ended = lifeline_.Once([this](std::optional<Offset> end) {
                     OnRoundEnded(end);
                   })](const absl::StatusOr<ProduceOutcome>& outcome) mutable {
    CountAppend(*context->counters, outcome, bytes, context->clock->Now() - began);
    ended(outcome.ok() ? std::optional(outcome->appended.last_offset + 1) : std::nullopt);
    AnswerRound(*flight, outcome.status(), *context->counters);
  };
  flight_ = std::move(flight);
  if (!batch.ok()) return command.reply(batch.status());
  command.batch = *std::move(batch);
  context_->replicas->Produce(*topic_, shape_.partition, std::move(command));
}

// A refusal can depend on an earlier record of its round, so it stands only if the round does.
void LedTable::AnswerRound(Flight& flight, const absl::Status& status, Counters& counters) {
  if (status.ok()) counters.Add(Counter::kTableLeasesExpired, flight.expiries);
  for (auto& [decision, deadline, pending] : flight.writes) {
    if (pending == nullptr) continue;
    Reply<WriteReceipt> reply = std::exchange(pending, nullptr);
    if (status.ok()) {
      if (decision.ok() && !decision->duplicate) counters.Add(Counter::kTableWrites);
      if (!decision.ok() && ReasonOf(decision.status()) == Reason::kVersionMismatch)
        counters.Add(Counter::kTableConflicts);
      reply(std::move(decision));
    } else if (ReasonOf(status) == Reason::kVersionMismatch ||  // of the offset, not of a key
               (!decision.ok() && OutcomeOf(status) == Outcome::kUnknown)) {
      reply(RoundNotStored());
    } else {
      reply(status);
    }
  }
}

void LedTable::OnRoundEnded(std::optional<Offset> end) {
  flight_ = nullptr;
  if (end.has_value()) {
    round_from_ = *end;
  } else {
    // Only a new look shows whether the batch is in the log.
    look_wanted_ = round_look_ = looks_begun_ + 1;
    if (core_ != nullptr) core_->RestartLifetimes(Now());
  }
  Advance();
}

void LedTable::ExpireWrites(MonotonicTime now) {
  if (shape_.takes_writes && reached_ != TableSample::Limit::kNone) {
    if (reached_until_ <= now) reached_ = TableSample::Limit::kNone;
    if (reached_until_ > now) WakeBy(reached_until_);
  }
  for (QueuedWrite& queued : std::exchange(writes_, {})) {
    if (queued.begin_by > now) {
      WakeBy(queued.begin_by);
      writes_.push_back(std::move(queued));
      continue;
    }
    // It might be a renewal. A caller's own short timeout must not keep other leases alive.
    if (core_ != nullptr && queued.begin_by < queued.deadline) core_->RestartLifetimes(now);
    queued.reply(WhyNotReady());
  }
  if (flight_ == nullptr) return;
  for (Decided& write : flight_->writes) {
    if (write.reply == nullptr) continue;
    if (write.deadline > now) {
      WakeBy(write.deadline);
      continue;
    }
    std::exchange(write.reply, nullptr)(
        !write.decision.ok()
            ? RoundNotStored()
            : MakeError(Reason::kOutcomeUnknown,
                        Cat("The time was over before the replicas of ", Name(),
                            " had confirmed the write. It might have been stored. Repeat the "
                            "request with the same request_id."),
                        {{"partition", Name()}}));
  }
}

}  // namespace catamaran::broker
