// LedTable: reads the log into the core, and drops a table that takes too much memory.
#include <algorithm>

#include "base/backoff.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/service/record_walk.h"
#include "broker/table/service/led_table.h"

namespace catamaran::broker {
namespace {

// The shard applies the records of one look in one task, which must be short.
constexpr size_t kLookBytes = 512 << 10;
constexpr int32_t kLookRecordsMax = 10'000;
constexpr int64_t kLookDecodedBytesMax = 8 << 20;

constexpr Duration kLookPauseFirst = std::chrono::milliseconds(5);
constexpr Duration kLookPauseMax = std::chrono::milliseconds(100);
constexpr Duration kDamagedLookPause = std::chrono::seconds(1);
// Before a dropped table is loaded again, since it or the others might have become smaller.
constexpr Duration kDroppedPauseFirst = std::chrono::seconds(10);
constexpr Duration kDroppedPauseMax = std::chrono::minutes(10);

LogBounds BoundsOf(const PartitionView& view) {
  return {view.log_start, view.tombstones_from.value_or(Offset(0)), view.last_stable, view.log_end};
}

// Whether some offsets from `next` up to the end of `data` have no record.
bool LacksRecords(const storage::ReadResult& data, Offset next) {
  for (const Buffer& run : data.batches_runs) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      const absl::StatusOr<BatchHeader> header = ParseBatchHeader(rest);
      if (!header.ok() || header->base_offset > next ||
          header->record_count <= header->last_offset_delta)
        return true;
      next = header->next_offset();
      rest.remove_prefix(header->size_bytes());
    }
  }
  return data.next_offset > next;
}

}  // namespace

// While the watch is armed, the replica's bounds are those that the last look has told.
bool LedTable::knows_end() const {
  return core_ != nullptr && !is_looking_ && last_good_look_ == looks_begun_ && watch_->is_armed();
}

void LedTable::MaybeLook() {
  if (is_looking_ || (knows_end() && look_wanted_ <= looks_begun_ &&
                      core_->position() >= core_->bounds().stable_end))
    return;
  if (Now() < next_look_at_) return WakeBy(next_look_at_);
  is_looking_ = true;
  ++looks_begun_;
  if (core_ == nullptr) {
    OffsetCommand command;
    command.wants_end = true;
    command.expected_epoch = epoch_;
    command.reply =
        lifeline_.Once([this](absl::StatusOr<OffsetAnswer> answer) { OnFirstBounds(answer); });
    return context_->replicas->ListOffset(*topic_, shape_.partition, std::move(command));
  }
  ReadCommand command;
  command.offset = core_->position();
  command.bytes_max = kLookBytes;
  command.expected_epoch = epoch_;
  command.last_read_epoch = last_read_epoch_;
  command.is_urgent = !is_dropped();
  command.watch = watch_;
  command.reply = lifeline_.Once(
      [this](absl::Status status, ReadOutcome outcome) { OnRead(status, std::move(outcome)); });
  context_->replicas->Read(*topic_, shape_.partition, std::move(command));
}

void LedTable::OnFirstBounds(const absl::StatusOr<OffsetAnswer>& answer) {
  if (!answer.ok()) return OnLookFailed(answer.status());
  is_looking_ = false;
  core_ = std::make_unique<TableCore>(shape_, BoundsOf(answer->view));
  Advance();
}

void LedTable::OnRead(const absl::Status& status, ReadOutcome outcome) {
  if (core_ == nullptr) return OnLookFailed(WhyNotReady());  // it was dropped meanwhile
  if (ReasonOf(status) == Reason::kOffsetOutOfRange) {       // the log has left the core behind
    DropCore();
    return OnLookFailed(WhyNotReady());
  }
  if (!status.ok()) return OnLookFailed(status);
  if (!outcome.view.end_known) return OnLookFailed(WhyNotReady());
  const bool is_slow = NeedsPool(outcome.data.batches_runs);
  auto decode = [outcome = std::move(outcome), from = core_->position(),
                 reads_headers = shape_.takes_writes,
                 limit = context_->limits.stored_decompressed_bytes_max()] {
    return Decode(outcome, from, reads_headers, limit);
  };
  if (!is_slow) return OnDecoded(decode());
  lifeline_.Compute(*context_->pool, std::move(decode),
                    [this](absl::StatusOr<Decoded> decoded) { OnDecoded(std::move(decoded)); });
}

absl::StatusOr<LedTable::Decoded> LedTable::Decode(const ReadOutcome& outcome, Offset from,
                                                   bool reads_headers,
                                                   size_t decompressed_bytes_max) {
  Decoded decoded;
  LogStretch& stretch = decoded.stretch;
  const auto add = [&](const Record& record, LeaderEpoch) {
    // A topic can have records without a key from before it was compacted.
    if (record.key.has_value()) stretch.records.push_back(ToTableRecord(record, reads_headers));
  };
  // A record with too many headers isn't from a round, so they mean nothing here.
  const RecordLimits limits = {
      from, kLookRecordsMax, kLookDecodedBytesMax, decompressed_bytes_max,
      reads_headers ? WalkedHeaders::kUnlessTooMany : WalkedHeaders::kNone};
  CATAMARAN_ASSIGN_OR_RETURN(const WalkEnd end, WalkRecords(outcome.data, limits, add));
  stretch.next = end.offset;
  stretch.lacks_records = LacksRecords(outcome.data, from);
  stretch.bounds = BoundsOf(outcome.view);
  decoded.epoch = end.epoch;
  decoded.unstable_producer = outcome.view.unstable_producer;
  return decoded;
}

void LedTable::OnDecoded(absl::StatusOr<Decoded> decoded) {
  if (core_ == nullptr) return OnLookFailed(WhyNotReady());
  if (!decoded.ok()) return OnLookFailed(decoded.status());
  std::vector<std::string> awaited;
  for (const TableRecord& record : decoded->stretch.records) {
    if (parked_.empty()) break;
    const auto first = parked_.lower_bound({record.key, 0});
    if (first != parked_.end() && first->first.first == record.key) awaited.push_back(record.key);
  }
  const bool has_moved = decoded->stretch.next != core_->position();
  const TableCore::Learned learned = core_->Learn(std::move(decoded->stretch), Now());
  is_looking_ = false;
  if (learned == TableCore::Learned::kOutdated) {
    DropCore();
    return Advance();
  }
  last_good_look_ = looks_begun_;
  failed_looks_ = 0;
  look_failure_ = absl::OkStatus();
  if (has_moved) last_read_epoch_ = decoded->epoch;
  unstable_producer_ = decoded->unstable_producer;
  if (learned == TableCore::Learned::kLostKeys) UnparkAll();
  for (const std::string& key : awaited) {
    for (auto it = parked_.lower_bound({key, 0}); it != parked_.end() && it->first.first == key;)
      Unpark(it++, /*needs_proof=*/false);
  }
  const bool has_grown = core_->bytes() > counted_bytes_;
  Publish();
  DropIfTooLarge(has_grown);
  Advance();
}

// If this broker no longer leads, the metadata will say so, and Tables closes this object.
void LedTable::OnLookFailed(const absl::Status& status) {
  is_looking_ = false;
  look_failure_ = status;
  const Duration pause =
      IsRetriable(ReasonOf(status))
          ? std::min(DoublingPause(kLookPauseFirst, failed_looks_++), kLookPauseMax)
          : kDamagedLookPause;
  next_look_at_ = std::max(next_look_at_, Now() + pause);
  Advance();
}

// Rounds keep a `write` table within both limits, and it loads even if they have shrunk since. Only
// producers can have made it far larger, before it got its setting. A `read` table that doesn't
// grow keeps its place, even if a `write` table's load passes the budget.
TableSample::Limit LedTable::PassedLimit(bool has_grown) const {
  using enum TableSample::Limit;
  const int64_t own = topic_->config.table_bytes;
  const int64_t budget = context_->limits.table_bytes_max;
  if (shape_.takes_writes)
    return core_->keys().counts().bytes / 2 > std::max(own, budget) ? kTable : kNone;
  if (core_->bytes() > own) return kTable;
  return has_grown && *broker_bytes_ > budget ? kBroker : kNone;
}

void LedTable::DropIfTooLarge(bool has_grown) {
  if (core_ == nullptr) return;
  const TableSample::Limit passed = PassedLimit(has_grown);
  if (passed == TableSample::Limit::kNone) {
    if (!is_loaded() || !is_dropped()) return;
    reached_ = passed;
    drops_ = 0;
    return Publish();
  }
  reached_ = passed;
  next_look_at_ = Now() + std::min(DoublingPause(kDroppedPauseFirst, drops_++), kDroppedPauseMax);
  WakeBy(next_look_at_);
  FailLookUps(TooLarge());
  for (QueuedWrite& queued : std::exchange(writes_, {})) queued.reply(TooLarge());
  DropCore();
}

absl::Status LedTable::TooLarge() const {
  const bool is_own = reached_ == TableSample::Limit::kTable;
  const int64_t limit = is_own ? topic_->config.table_bytes : context_->limits.table_bytes_max;
  const char* const setting = is_own ? "table.bytes" : "limits.table_bytes";
  return MakeError(
      Reason::kLimitExceeded,
      Cat("The keys of partition ", Name(), " don't fit into ",
          is_own ? "the topic's " : "what other tables leave of its broker's ", setting,
          ", which is ", limit, ". So they can't be looked up",
          shape_.takes_writes ? " or written. Consumers" : ". Producers and consumers",
          " still work. Raise that setting. Deleted keys count until compaction has removed their "
          "values, which max.compaction.lag.ms hastens."),
      {{"partition", Name()}, {"config", setting}, {"limit", Cat(limit)}});
}

void LedTable::DropCore() {
  // Freeing many keys takes too long for a shard.
  if (core_ != nullptr && !context_->activity->stopping)
    context_->RunOnPool([core = std::move(core_)]() mutable { core.reset(); });
  core_ = nullptr;
  last_read_epoch_ = kNoLeaderEpoch;
  round_from_ = Offset(0);
  UnparkAll();
  Publish();
}

}  // namespace catamaran::broker
