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
// One partition's request ids can take a third of the memory for all tables.
constexpr int64_t kIdsPartOfBudget = 3;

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
  if (is_dropped()) return reply(TooLarge());
  if (writes_.size() >= kTableCallsMax) {
    return reply(MakeError(Reason::kOverloaded,
                           Cat(kTableCallsMax, " writes already wait at partition ", Name(),
                               ". The request was rejected. Retry after a pause."),
                           {{"partition", Name()}, {"limit", Cat(kTableCallsMax)}}));
  }
  if (deadline <= Now()) return reply(WhyNotReady());
  const MonotonicTime begin_by = std::min(deadline, Now() + kTableWaitMax);
  writes_.push_back({std::move(write), begin_by, deadline, std::move(reply)});
  WakeBy(begin_by);
  AdvanceSoon();
}

// The core must show the whole log, or the batch wouldn't get the offset that it expects.
bool LedTable::CanBeginRound() const {
  return shape_.takes_writes && flight_ == nullptr && is_loaded() && knows_end() &&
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
  const int64_t budget = context_->limits.table_bytes_max;
  TableRound round(core_.get(),
                   {.batch_bytes = std::min(RoundBytesMax(topic_->config), kUsualRoundBytesMax),
                    .table_bytes = topic_->config.table_bytes,
                    .broker_room = budget - *broker_bytes_,
                    .ids = budget / kIdsPartOfBudget / RequestIds::kBytesEach},
                   now);
  auto flight = std::make_shared<Flight>();
  for (; !writes_.empty() && round.HasRoomFor(writes_.front().write); writes_.pop_front()) {
    absl::StatusOr<WriteReceipt> decision = round.Decide(writes_.front().write);
    NoteRefusal(decision.status());
    if (decision.ok() && decision->results.front().version < round.base()) {
      writes_.front().reply(std::move(decision));  // a repetition of what is committed
    } else {
      flight->writes.push_back({std::move(writes_.front()), std::move(decision)});
    }
  }
  flight->expiries = round.AddExpiries();
  if (!round.records().empty()) {
    flight_ = std::move(flight);
    return Encode(round);
  }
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

void LedTable::Encode(const TableRound& round) {
  const Codec codec = topic_->config.codec.value_or(Codec::kNone);
  BatchBuilder builder({.codec = codec, .compression_level = topic_->config.compression_level});
  for (const TableRecord& record : round.records()) AddToBatch(record, &builder);
  if (codec == Codec::kNone) return Append(round.base(), builder.Build());
  lifeline_.Compute(
      *context_->pool, [builder = std::move(builder)]() mutable { return builder.Build(); },
      [this, base = round.base()](absl::StatusOr<std::string> batch) {
        Append(base, std::move(batch));
      });
}

void LedTable::Append(Offset base, absl::StatusOr<std::string> batch) {
  if (!batch.ok()) return OnRoundEnded(batch.status());
  ProduceCommand command;
  command.raise_to_sync = !topic_->config.durability_sync;
  command.deadline = Now() + kRoundTime;
  for (const Decided& write : flight_->writes)
    command.deadline = std::max(command.deadline, write.call.deadline);
  command.expected_epoch = epoch_;
  command.expected_offset = base;
  command.is_table_round = true;
  // The replica answers on this shard, also after Close().
  command.reply = [this, alive = lifeline_.token(), context = context_, flight = flight_,
                   began = Now(),
                   bytes = batch->size()](const absl::StatusOr<ProduceOutcome>& outcome) {
    CountAppend(*context->counters, outcome, bytes, context->clock->Now() - began);
    alive.expired() ? AnswerRound(*flight, outcome.status(), *context->counters)
                    : OnRoundEnded(outcome);
  };
  command.batch = *std::move(batch);
  flight_->is_at_replica = true;
  context_->replicas->Produce(*topic_, shape_.partition, std::move(command));
}

// A refusal can depend on an earlier record of its round, so it stands only if the round does.
void LedTable::AnswerRound(Flight& flight, const absl::Status& status, Counters& counters) {
  if (status.ok()) counters.Add(Counter::kTableLeasesExpired, flight.expiries);
  for (auto& [call, decision] : flight.writes) {
    if (call.reply == nullptr) continue;
    Reply<WriteReceipt> reply = std::exchange(call.reply, nullptr);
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

void LedTable::OnRoundEnded(const absl::StatusOr<ProduceOutcome>& outcome) {
  const std::shared_ptr<Flight> flight = std::exchange(flight_, nullptr);
  AdvanceSoon();
  if (outcome.ok()) {
    round_from_ = outcome->appended.last_offset + 1;
    return AnswerRound(*flight, absl::OkStatus(), *context_->counters);
  }
  // Only a new look shows what the log has now.
  look_wanted_ = round_look_ = looks_begun_ + 1;
  if (ReasonOf(outcome.status()) != Reason::kVersionMismatch) {
    if (core_ != nullptr) core_->RestartLifetimes(Now());
    return AnswerRound(*flight, outcome.status(), *context_->counters);
  }
  // A marker or an earlier round has taken the offset. The writes are decided again.
  for (auto it = flight->writes.rbegin(); it != flight->writes.rend(); ++it) {
    if (it->call.reply == nullptr) continue;
    WakeBy(it->call.begin_by);
    writes_.push_front(std::move(it->call));
  }
}

void LedTable::ExpireWrites(MonotonicTime now) {
  if (!is_dropped() && reached_ != TableSample::Limit::kNone) {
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
  for (auto& [call, decision] : flight_->writes) {
    if (call.reply == nullptr) continue;
    if (call.deadline > now) {
      WakeBy(call.deadline);
      continue;
    }
    std::exchange(call.reply, nullptr)(
        !decision.ok()
            ? RoundNotStored()
            : MakeError(Reason::kOutcomeUnknown,
                        Cat("The time was over before the replicas of ", Name(),
                            " had confirmed the write. It might have been stored. Repeat the "
                            "request with the same request_id."),
                        {{"partition", Name()}}));
  }
}

}  // namespace catamaran::broker
