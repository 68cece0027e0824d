// ConsumeReaders: from partitions to messages of records.
#include <algorithm>
#include <limits>
#include <utility>

#include "base/error.h"
#include "broker/routing/router.h"
#include "broker/service/access.h"
#include "broker/service/consume/consume_readers.h"

namespace catamaran::broker {
namespace {

using consume::Gap;
using consume::OffsetReset;

constexpr Duration kConsumeFetchWait = std::chrono::seconds(10);
// A partition fetches its share of the buffer at a time, within these limits.
constexpr int64_t kFetchedBytesMin = 16 << 10;
constexpr int64_t kFetchedBytesMax = 1 << 20;
constexpr Duration kFetchAgain = std::chrono::milliseconds(200);
// Each acknowledgment returns the credit of one message. If that were used at once, every fetch
// would split a message in two, and they would get smaller without end. So a low credit can gather
// for this long.
constexpr Duration kGatherCreditTime = std::chrono::milliseconds(10);
// For this long, a position past the log end is blamed on a deposed leader that lacks the records.
// After that, the log counts as truncated.
constexpr Duration kDoubtMax = std::chrono::minutes(1);

// A permanent error. The client must be told, so that it can seek past it instead of waiting.
bool IsForGood(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  return !status.ok() && (reason == Reason::kCorruptLog || reason == Reason::kCorruptBatch ||
                          reason == Reason::kRecordTooLarge);
}

}  // namespace

// Fetched records are sent first, to make room for more.
void ConsumeReaders::Pump() {
  outbox_->credit().AdvanceTo(context_->clock->Now());
  std::vector<Name> order = InTurn();
  SendFetched(order);
  FetchMore(std::move(order));
  std::erase_if(active_, [this](const Name& name) { return readers_.at(name).IsAtRest(); });
  shared_.Flush();
}

// The active partitions. The one that was served last comes last.
std::vector<ConsumeReaders::Name> ConsumeReaders::InTurn() const {
  const auto first = active_.upper_bound(last_served_);
  std::vector<Name> order(first, active_.end());
  order.insert(order.end(), active_.begin(), first);
  return order;
}

void ConsumeReaders::SendFetched(const std::vector<Name>& order) {
  const MonotonicTime now = context_->clock->Now();
  const ConsumeCredit& credit = outbox_->credit();
  for (const Name& name : order) {
    Reader& reader = readers_.at(name);
    // After a failure, a group without a committed start would skip to a later end of the log.
    while (reader.fetched.has_value() && !member_->IsStarting(name)) {
      // No later partition goes first, or small batches could keep the credit from a large one.
      const bool fits = reader.fetched->records.Fits(credit.left());
      if (outbox_->is_full() || (!fits && outbox_->has_unacknowledged_records()) ||
          (credit.is_low() && now < gather_until_)) {
        return;
      }
      SendRecords(name, reader);
      gather_until_ = now + kGatherCreditTime;
    }
  }
}

// Partitions whose fetch found no room go first. While there are any, or bytes are held, only as
// many fetches start as there is room for.
void ConsumeReaders::FetchMore(std::vector<Name> order) {
  const auto was_dropped = [this](const Name& name) { return readers_.at(name).was_dropped; };
  const bool is_short =
      std::stable_partition(order.begin(), order.end(), was_dropped) != order.begin();
  const int64_t held = HeldBytes();
  int64_t room = options_.buffer_bytes - held;
  const MonotonicTime now = context_->clock->Now();
  for (const Name& name : order) {
    if (room <= 0 && (held > 0 || is_short)) return;
    Reader& reader = readers_.at(name);
    const bool has_some = reader.fetched.has_value() || reader.fetch != nullptr;
    if (!reader.IsRead() || has_some || reader.again_at > now) continue;
    if (room <= 0) reader.expected_bytes = 0;
    Fetch(name, reader);
    room -= std::max(FetchedBytesMax(), reader.expected_bytes);
  }
}

int64_t ConsumeReaders::FetchedBytesMax() const {
  return std::clamp(options_.buffer_bytes / static_cast<int64_t>(readers_.size()), kFetchedBytesMin,
                    kFetchedBytesMax);
}

// Bytes that are fetched and not sent yet, or reserved.
int64_t ConsumeReaders::HeldBytes() const {
  int64_t held = 0;
  for (const Name& name : active_) {
    const Reader& reader = readers_.at(name);
    if (reader.fetched.has_value()) held += reader.fetched->records.held_bytes();
    if (reader.fetch != nullptr) held += reader.expected_bytes;
  }
  return held;
}

void ConsumeReaders::Fetch(const Name& name, Reader& reader) {
  ConsumeFetch fetch{.topic = name.topic,
                     .topic_id = reader.topic_id,
                     .partition = name.partition,
                     .read_committed = options_.read_committed,
                     .only_leader = reader.is_idle || !reader.hanging.expired(),
                     .passing = {options_.batch_codecs, outbox_->credit().whole()}};
  fetch.ask_leader = [this, post = post_,
                      kind = reader.needs_start ? FetchKind::kBounds
                                                : reader.kind](LeaderQuestion question) {
    post([this, kind, asked = std::move(question)]() mutable {
      shared_.Ask(kind, std::move(asked));
    });
  };
  fetch.offset = Offset(reader.next);
  if (!reader.needs_start) {
    fetch.last_read_epoch = reader.epoch;
    fetch.bytes_max = FetchedBytesMax();
    fetch.wait_max = kConsumeFetchWait;
  } else if (options_.offset_reset != OffsetReset::kEarliest) {
    // The error has the log end, so the consumer doesn't have to be able to read any record.
    fetch.offset = Offset(std::numeric_limits<int64_t>::max());
  }
  reader.asked_epoch = KnownEpoch(name);
  reader.answer_due = std::min(reader.answer_due, context_->clock->Now() + fetch.wait_max);
  reader.fetch = std::make_shared<CallCancellation>();
  reader.fetch_until = context_->clock->Now() + fetch.wait_max + kForwardTime;
  FetchForConsume(
      context_, {.caller = options_.caller, .cancellation = reader.fetch}, std::move(fetch),
      [this, post = post_, name, call = reader.fetch](absl::StatusOr<ConsumeFetched> fetched) {
        post([this, name, call, fetched = std::move(fetched)]() mutable {
          Reader* const asker = FindReader({name, {}});
          if (asker != nullptr && asker->fetch == call) OnFetched(name, *asker, std::move(fetched));
        });
      });
}

void ConsumeReaders::TidyFetches() {
  const MonotonicTime now = context_->clock->Now();
  for (auto& [name, reader] : readers_) {
    if (reader.fetch == nullptr || now < reader.fetch_until) continue;
    if (reader.hanging.expired()) reader.hanging = reader.fetch;
    reader.fetch->Cancel();
    OnFetched(name, reader, SharedFetches::Hangs());
  }
  shared_.Tidy();
}

void ConsumeReaders::OnFetched(const Name& name, Reader& reader,
                               absl::StatusOr<ConsumeFetched> fetched) {
  const MonotonicTime due = std::exchange(reader.answer_due, kNever);
  const bool had_room = std::exchange(reader.expected_bytes, 0) > 0;
  active_.insert(name);
  reader.fetch = nullptr;
  reader.was_dropped = reader.is_idle = false;
  reader.kind =
      fetched.status() == SharedFetches::Hangs() ? FetchKind::kAlone : FetchKind::kWaiting;
  if (ReasonOf(fetched.status()) == Reason::kOffsetOutOfRange) {
    OnOutOfRange(name, reader, fetched.status());
  } else if (absl::IsPermissionDenied(fetched.status())) {
    failure_ = Denial(options_.caller, Operation::kRead, {Resource::kTopic});
  } else if (IsForGood(fetched.status())) {
    Stop(name, reader, fetched.status());
  } else if (!fetched.ok()) {
    // The leader is changing, or the topic is being deleted, which the coordinator will report.
    reader.answer_due = std::min(due, context_->clock->Now());
    reader.again_at = context_->clock->Now() + kFetchAgain;
    if (IsMisrouted(fetched.status())) (void)MayBeDeposed(reader);
  } else if (reader.needs_start) {
    OnBounds(name, reader, *fetched);
  } else {
    ReportRemovedTombstones(name, reader, fetched->tombstones_from);
    Hold(name, reader, *std::move(fetched), had_room);
  }
}

// Another partition's answer ends a shared call, also while this one's log is still opening. Then
// its bounds are 0, like those of an empty log. Only an error tells them apart, so the next fetch
// begins outside of the log.
void ConsumeReaders::OnBounds(const Name& name, Reader& reader, const FetchedBatches& bounds) {
  if (options_.offset_reset == OffsetReset::kEarliest && bounds.high_watermark > Offset(0)) {
    return Restart(name, reader, bounds.log_start.value(), bounds.high_watermark.value());
  }
  if (std::exchange(reader.next, -1) == -1) reader.again_at = context_->clock->Now() + kFetchAgain;
}

void ConsumeReaders::Hold(const Name& name, Reader& reader, ConsumeFetched fetched, bool had_room) {
  const WalkEnd end = fetched.records.end();
  const Offset readable = options_.read_committed ? fetched.last_stable : fetched.high_watermark;
  if (end.offset < readable) reader.kind = FetchKind::kBehind;
  if (fetched.records.empty() && end.offset.value() == reader.next) {
    reader.is_idle = end.offset >= readable;
    if (reader.is_idle) return;
    // The leader might have read a batch in vain. So only as many ask again as there is room for.
    reader.kind = FetchKind::kPassedOver;
    reader.was_dropped = true;
    reader.expected_bytes = last_fetched_bytes_;
    return;
  }
  if (fetched.records.empty()) {
    // Only markers, aborted records or empty batches: there is nothing to send, and no gap.
    reader.next = end.offset.value();
    reader.epoch = end.epoch;
    return CommitAfterSent(name, reader, {end.offset, end.epoch, "", reader.tombstones_from});
  }
  reader.doubted_since.reset();
  last_fetched_bytes_ = fetched.records.held_bytes();
  reader.was_dropped = !had_room && HeldBytes() >= options_.buffer_bytes;
  // A fetch that waits for the end of a transaction must not keep room from other partitions.
  if (reader.was_dropped || end.offset < readable) {
    reader.kind = FetchKind::kBehind;
    reader.expected_bytes = fetched.records.held_bytes();
  }
  if (!reader.was_dropped) reader.fetched = std::move(fetched);
}

// A group without a committed offset starts where its reset policy says. A group with one resumes
// at the first available record.
void ConsumeReaders::OnOutOfRange(const Name& name, Reader& reader, const absl::Status& status) {
  const int64_t start = NumberIn(status, "log_start");
  const int64_t end = NumberIn(status, "log_end");
  const int64_t parted = NumberIn(status, "diverged_at");
  const bool earliest = options_.offset_reset == OffsetReset::kEarliest;
  const int64_t next = reader.next;
  if (reader.needs_start && (earliest ? start : end) >= 0) {
    Restart(name, reader, start, end);
  } else if (reader.needs_start || (end >= 0 && end < next && MayBeDeposed(reader))) {
    reader.again_at = context_->clock->Now() + kFetchAgain;
  } else if (options_.offset_reset == OffsetReset::kError) {
    failure_ = status;
  } else if (parted >= 0) {
    const LeaderEpoch epoch(static_cast<int32_t>(NumberIn(status, "diverged_epoch")));
    Skip(name, reader, Gap::Cause::kLost, {Offset(parted), epoch, ""}, next - parted);
  } else if (start > next) {
    Skip(name, reader, Gap::Cause::kDeleted, {Offset(start), kNoLeaderEpoch, ""}, start - next);
  } else if (end >= 0 && end < next && (start >= 0 || !earliest)) {
    // The truncation point is unknown: it can be anywhere before the log end.
    const int64_t to = earliest ? start : end;
    Skip(name, reader, Gap::Cause::kLost, {Offset(to), kNoLeaderEpoch, ""}, next - to);
  } else {
    reader.again_at = context_->clock->Now() + kFetchAgain;
  }
}

void ConsumeReaders::Skip(const Name& name, Reader& reader, Gap::Cause cause,
                          client::GroupPosition position, int64_t records) {
  if (!position.tombstones_from.has_value()) position.tombstones_from = reader.tombstones_from;
  const int64_t from = std::exchange(reader.next, position.offset.value());
  reader.epoch = position.leader_epoch;
  reader.doubted_since.reset();
  if (reader.next < from) reader.progress = Offset(0);
  // An acknowledgment must not commit an offset past the new one.
  for (ConsumeOutbox::Sent& sent : outbox_->unacknowledged()) {
    if (sent.name != name || sent.claim != reader.claim || sent.turn != reader.turn) continue;
    if (sent.position.offset > position.offset) sent.position = position;
  }
  if (!options_.report_gaps) return CommitAfterSent(name, reader, std::move(position));
  // Commit only after the gap is sent, or a broken connection would leave it unreported.
  outbox_->Send(
      Gap{outbox_->next_id(), {name, reader.topic_id}, cause, from, reader.next, records},
      {.name = name, .claim = reader.claim, .turn = reader.turn, .position = std::move(position)});
}

void ConsumeReaders::CommitAfterSent(const Name& name, const Reader& reader,
                                     client::GroupPosition position) {
  std::deque<ConsumeOutbox::Sent>& waiting = outbox_->unacknowledged();
  const auto last = std::find_if(waiting.rbegin(), waiting.rend(), [&](const auto& sent) {
    return sent.name == name && sent.claim == reader.claim && sent.turn == reader.turn;
  });
  if (last == waiting.rend()) return member_->MarkHandled(name, reader.claim, std::move(position));
  last->position = std::move(position);
}

// Checks whether compaction has removed tombstones that the group hasn't read, since last time.
void ConsumeReaders::ReportRemovedTombstones(const Name& name, Reader& reader,
                                             std::optional<Offset> reported) {
  if (!reported.has_value()) return;
  const Offset from = *reported;
  const Offset before = reader.tombstones_from.value_or(from);
  reader.tombstones_from = std::max(before, from);
  const Offset next(reader.next);
  if (from <= before || next >= from || reader.epoch == kNoLeaderEpoch) return;
  if (!options_.report_gaps) return;
  Skip(name, reader, Gap::Cause::kTombstones, {next, reader.epoch, "", reader.tombstones_from},
       from - next);
}

LeaderEpoch ConsumeReaders::KnownEpoch(const Name& name) const {
  const absl::StatusOr<CatalogTopicRef> topic =
      FindTopic(*context_, options_.caller, Operation::kRead, name.topic);
  const auto index = static_cast<size_t>(name.partition.value());
  if (!topic.ok() || index >= (*topic)->topic->partitions.size()) return kNoLeaderEpoch;
  return (*topic)->topic->partitions[index].leader_epoch;
}

// A deposed leader that doesn't know it yet lacks the records that its successor has accepted,
// which the group might have read.
bool ConsumeReaders::MayBeDeposed(Reader& reader) const {
  if (reader.needs_start || reader.asked_epoch >= reader.epoch) return false;
  const MonotonicTime now = context_->clock->Now();
  // A broker that can't reach the controller can't learn that it was deposed.
  const bool hears = context_->catalog->service()->leadership().leader.has_value();
  if (!hears || !reader.doubted_since.has_value()) reader.doubted_since = now;
  if (now - *reader.doubted_since < kDoubtMax) return true;
  reader.epoch = kNoLeaderEpoch;  // that epoch never existed, or the metadata was restored
  return false;
}

void ConsumeReaders::Restart(const Name& name, Reader& reader, int64_t log_start, int64_t log_end) {
  if (options_.offset_reset == OffsetReset::kError) {
    failure_ = MakeError(
        Reason::kOffsetOutOfRange,
        "The group has no committed offset for a partition, and `offset_reset` is set to fail in "
        "this case. Commit an offset, or set `offset_reset` to earliest or latest.");
    return;
  }
  reader.needs_start = false;
  ++reader.turn;  // late acknowledgements are for records before the restart
  reader.epoch = kNoLeaderEpoch;
  reader.next = options_.offset_reset == OffsetReset::kEarliest ? log_start : log_end;
  // Commit it, so that the partition's next member starts here and not at a later log end.
  member_->MarkStart(name, reader.claim, Offset(reader.next));
}

void ConsumeReaders::Stop(const Name& name, Reader& reader, const absl::Status& status) {
  reader.stopped = true;
  outbox_->Send(consume::Stopped{{name, reader.topic_id}, reader.next, status});
}

// As many records as the credits allow; one record or batch always fits.
void ConsumeReaders::SendRecords(const Name& name, Reader& reader) {
  ReadyRecords::Part part = reader.fetched->records.Take(outbox_->credit().left());
  consume::Records records = {
      outbox_->next_id(), {name, reader.topic_id}, reader.fetched->high_watermark,
      reader.generation,  std::move(part.wire),    part.is_batches};
  if (reader.fetched->records.empty()) reader.fetched.reset();
  reader.next = part.end.offset.value();
  reader.epoch = part.end.epoch;
  ++reader.unacknowledged;
  last_served_ = name;
  outbox_->Send(std::move(records),
                {.name = name,
                 .claim = reader.claim,
                 .turn = reader.turn,
                 .position = {part.end.offset, part.end.epoch, "", reader.tombstones_from},
                 .amount = part.amount});
}

}  // namespace catamaran::broker
