// ConsumeReaders: from partitions to messages of records.
#include <algorithm>
#include <limits>
#include <utility>

#include "base/error.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/consume_readers.h"
#include "broker/service/access.h"

namespace catamaran::broker {
namespace {

constexpr int32_t kFetchWaitMs = 10'000;
// A partition fetches its share of the buffer at a time, but at least this, to make progress.
constexpr int64_t kFetchedBytesMin = 16 << 10;
constexpr Duration kFetchAgain = std::chrono::milliseconds(200);
// For this long, a position past the log end is blamed on a deposed leader that lacks the records.
// After that, the log counts as truncated.
constexpr Duration kDoubtMax = std::chrono::minutes(1);

int64_t BytesOf(const v1::StoredRecord& record) {
  size_t bytes = record.key().size() + record.value().size();
  for (const v1::RecordHeader& header : record.headers()) {
    bytes += header.key().size() + header.value().size();
  }
  return static_cast<int64_t>(bytes);
}

// A permanent error. The client must be told, so that it can seek past it instead of waiting.
bool IsForGood(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  return !status.ok() && (reason == Reason::kCorruptLog || reason == Reason::kCorruptBatch ||
                          reason == Reason::kRecordTooLarge);
}

}  // namespace

// The partition served last comes last. Fetched records are sent first, to make room for more.
void ConsumeReaders::Pump() {
  std::vector<Name> order;
  for (auto it = readers_.upper_bound(last_served_); it != readers_.end(); ++it) {
    order.push_back(it->first);
  }
  for (auto it = readers_.begin(); order.size() < readers_.size(); ++it) order.push_back(it->first);
  for (const Name& name : order) {
    if (outbox_->is_full()) break;
    Reader& reader = readers_.at(name);
    // After a failure, a group without a committed start would skip to a later end of the log.
    if (reader.fetched.has_value() && !member_->IsStarting(name)) SendRecords(name, reader);
  }
  if (outbox_->credit_records() <= 0 || outbox_->credit_bytes() <= 0) return;
  // Partitions whose fetch found no room go first and have room reserved. While there are any, or
  // records wait to be sent, only as many fetches start as there is room for.
  const auto was_late = [this](const Name& name) { return readers_.at(name).late_bytes > 0; };
  const bool is_short =
      std::stable_partition(order.begin(), order.end(), was_late) != order.begin();
  const int64_t held = HeldBytes();
  int64_t room = options_.buffer_bytes - held;
  const MonotonicTime now = context_->clock->Now();
  for (const Name& name : order) {
    if (room <= 0 && (held > 0 || is_short)) return;
    Reader& reader = readers_.at(name);
    const bool has_some = reader.fetched.has_value() || reader.fetch != nullptr;
    if (!reader.IsRead() || has_some || reader.again_at > now) continue;
    Fetch(name, reader);
    room -= std::max(FetchedBytesMax(), reader.late_bytes);
  }
}

int64_t ConsumeReaders::FetchedBytesMax() const {
  return std::max(kFetchedBytesMin, options_.buffer_bytes / static_cast<int64_t>(readers_.size()));
}

// Bytes that are fetched and not sent yet, or reserved.
int64_t ConsumeReaders::HeldBytes() const {
  int64_t held = 0;
  for (const auto& [name, reader] : readers_) {
    if (reader.fetched.has_value()) held += reader.fetched_bytes;
    if (reader.fetch != nullptr) held += reader.late_bytes;
  }
  return held;
}

void ConsumeReaders::Fetch(const Name& name, Reader& reader) {
  v1::FetchRequest request;
  request.set_topic(name.topic);
  request.set_topic_id(reader.topic_id.uuid.ToBytes());
  request.set_partition(name.partition.value());
  request.set_isolation_level(options_.isolation_level);
  // Only the bounds are needed to find the start: a consumer that starts at the end doesn't have to
  // be able to read the first record.
  const bool earliest = options_.offset_reset == v1::OFFSET_RESET_EARLIEST;
  const int64_t anywhere = earliest ? 0 : std::numeric_limits<int64_t>::max();
  request.set_offset(reader.needs_start ? anywhere : reader.next);
  if (reader.epoch.value() >= 0) request.set_last_read_epoch(reader.epoch.value());
  request.set_max_records(reader.needs_start
                              ? 1
                              : static_cast<int32_t>(std::min<int64_t>(outbox_->credit_records(),
                                                                       kFetchRecordsDefault)));
  request.set_max_bytes(std::min(outbox_->credit_bytes(), FetchedBytesMax()));
  request.set_max_wait_ms(reader.needs_start ? 0 : kFetchWaitMs);
  reader.asked_epoch = KnownEpoch(name);
  reader.fetch = std::make_shared<CallCancellation>();
  CallContext call;
  call.caller = options_.caller;
  call.cancellation = reader.fetch;
  reader.answer_due = std::min(
      reader.answer_due, context_->clock->Now() + std::chrono::milliseconds(request.max_wait_ms()));
  fetch_->Fetch(call, std::move(request),
                [this, post = post_, name, fetch = reader.fetch](auto response) {
                  post([this, name, fetch, response = std::move(response)]() mutable {
                    Reader* const asker = FindReader({name, {}});
                    if (asker == nullptr || asker->fetch != fetch) return;
                    OnFetched(name, *asker, std::move(response));
                  });
                });
}

void ConsumeReaders::OnFetched(const Name& name, Reader& reader,
                               absl::StatusOr<v1::FetchResponse> response) {
  const MonotonicTime due = std::exchange(reader.answer_due, kNever);
  reader.fetch = nullptr;
  reader.late_bytes = 0;
  const bool earliest = options_.offset_reset == v1::OFFSET_RESET_EARLIEST;
  if (ReasonOf(response.status()) == Reason::kOffsetOutOfRange) {
    OnOutOfRange(name, reader, response.status());
  } else if (absl::IsPermissionDenied(response.status())) {
    failure_ = Denial(options_.caller, Operation::kRead, {Resource::kTopic});
  } else if (IsForGood(response.status())) {
    Stop(name, reader, response.status());
  } else if (!response.ok()) {
    // The leader is changing, or the topic is being deleted, which the coordinator will report.
    reader.answer_due = std::min(due, context_->clock->Now());
    reader.again_at = context_->clock->Now() + kFetchAgain;
    if (ReasonOf(response.status()) == Reason::kLeaderUnknown) (void)MayBeDeposed(reader);
  } else if (reader.needs_start && !earliest && response->last_stable_offset() < 0) {
    reader.again_at = context_->clock->Now() + kFetchAgain;  // the end offset isn't known yet
  } else if (reader.needs_start) {
    Restart(name, reader, response->log_start_offset(), response->last_stable_offset());
  } else if (response->records().empty()) {
    HeedTombstones(name, reader, *response);
    if (response->has_next_offset_epoch()) {
      reader.epoch = LeaderEpoch(response->next_offset_epoch());
    } else if (response->next_offset() != reader.next) {
      reader.epoch = kNoLeaderEpoch;
    }
    reader.next = response->next_offset();
  } else {
    HeedTombstones(name, reader, *response);
    reader.doubted_since.reset();
    int64_t bytes = 0;
    for (const v1::StoredRecord& record : response->records()) {
      bytes += BytesOf(record) + kStoredRecordOverheadBytes;
    }
    const bool has_room = HeldBytes() < options_.buffer_bytes;
    reader.late_bytes = has_room ? 0 : bytes;
    if (has_room) {  // else it's fetched again later
      reader.fetched = *std::move(response);
      reader.fetched_bytes = bytes;
    }
  }
}

// A group without a committed offset starts where its reset policy says. A group with one resumes
// at the first available record.
void ConsumeReaders::OnOutOfRange(const Name& name, Reader& reader, const absl::Status& status) {
  using Gap = v1::ConsumeResponse::Gap;
  const int64_t start = NumberIn(status, "log_start");
  const int64_t end = NumberIn(status, "log_end");
  const int64_t parted = NumberIn(status, "diverged_at");
  const bool earliest = options_.offset_reset == v1::OFFSET_RESET_EARLIEST;
  const int64_t next = reader.next;
  if (reader.needs_start && (earliest ? start : end) >= 0) {
    Restart(name, reader, start, end);
  } else if (reader.needs_start || (end >= 0 && end < next && MayBeDeposed(reader))) {
    reader.again_at = context_->clock->Now() + kFetchAgain;
  } else if (options_.offset_reset == v1::OFFSET_RESET_ERROR) {
    failure_ = status;
  } else if (parted >= 0) {
    const LeaderEpoch epoch(static_cast<int32_t>(NumberIn(status, "diverged_epoch")));
    Skip(name, reader, Gap::CAUSE_LOST, {Offset(parted), epoch, ""}, next - parted);
  } else if (start > next) {
    Skip(name, reader, Gap::CAUSE_DELETED, {Offset(start), kNoLeaderEpoch, ""}, start - next);
  } else if (end >= 0 && end < next && (start >= 0 || !earliest)) {
    // The truncation point is unknown: it can be anywhere before the log end.
    const int64_t to = earliest ? start : end;
    Skip(name, reader, Gap::CAUSE_LOST, {Offset(to), kNoLeaderEpoch, ""}, next - to);
  } else {
    reader.again_at = context_->clock->Now() + kFetchAgain;
  }
}

void ConsumeReaders::Skip(const Name& name, Reader& reader, v1::ConsumeResponse::Gap::Cause cause,
                          client::GroupPosition position, int64_t records) {
  if (!position.tombstones_from.has_value()) position.tombstones_from = reader.tombstones_from;
  const int64_t from = std::exchange(reader.next, position.offset.value());
  reader.epoch = position.leader_epoch;
  reader.doubted_since.reset();
  if (reader.next < from) reader.progress = Offset(0);
  // Commit the new offset only after the sent records are handled, and no offset past it.
  ConsumeOutbox::Sent* last = nullptr;
  for (ConsumeOutbox::Sent& sent : outbox_->unacknowledged()) {
    if (sent.name != name || sent.claim != reader.claim || sent.turn != reader.turn) continue;
    if (sent.position.offset > position.offset) sent.position = position;
    last = &sent;
  }
  if (!options_.report_gaps) {
    if (last != nullptr) {
      last->position = std::move(position);
    } else {
      member_->MarkHandled(name, reader.claim, std::move(position));
    }
    return;
  }
  v1::ConsumeResponse response;
  v1::ConsumeResponse::Gap* gap = response.mutable_gap();
  gap->set_message_id(outbox_->next_id());
  gap->set_topic(name.topic);
  gap->set_topic_id(reader.topic_id.uuid.ToBytes());
  gap->set_partition(name.partition.value());
  gap->set_cause(cause);
  gap->set_position(from);
  gap->set_resumes_at(reader.next);
  gap->set_records(records);
  // Commit only after the gap is sent, or a broken connection would leave it unreported.
  outbox_->Send(
      std::move(response),
      {.name = name, .claim = reader.claim, .turn = reader.turn, .position = std::move(position)});
}

// Checks whether compaction has removed tombstones that the group hasn't read, since last time.
void ConsumeReaders::HeedTombstones(const Name& name, Reader& reader,
                                    const v1::FetchResponse& response) {
  if (!response.has_tombstones_from()) return;
  const Offset from(response.tombstones_from());
  const Offset before = reader.tombstones_from.value_or(from);
  reader.tombstones_from = std::max(before, from);
  const Offset next(reader.next);
  if (from <= before || next >= from || reader.epoch == kNoLeaderEpoch) return;
  if (!options_.report_gaps) return;
  Skip(name, reader, v1::ConsumeResponse::Gap::CAUSE_TOMBSTONES,
       {next, reader.epoch, "", reader.tombstones_from}, from - next);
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
  if (options_.offset_reset == v1::OFFSET_RESET_ERROR) {
    failure_ = MakeError(
        Reason::kOffsetOutOfRange,
        "The group has no committed offset for a partition, and `offset_reset` is set to fail in "
        "this case. Commit an offset, or set `offset_reset` to earliest or latest.");
    return;
  }
  reader.needs_start = false;
  ++reader.turn;  // late acknowledgements are for records before the restart
  reader.epoch = kNoLeaderEpoch;
  reader.next = options_.offset_reset == v1::OFFSET_RESET_EARLIEST ? log_start : log_end;
  // Commit it, so that the partition's next member starts here and not at a later log end.
  member_->MarkStart(name, reader.claim, Offset(reader.next));
}

void ConsumeReaders::Stop(const Name& name, Reader& reader, const absl::Status& status) {
  reader.stopped = true;
  v1::ConsumeResponse response;
  v1::ConsumeResponse::Stopped* stopped = response.mutable_stopped();
  stopped->set_topic(name.topic);
  stopped->set_topic_id(reader.topic_id.uuid.ToBytes());
  stopped->set_partition(name.partition.value());
  stopped->set_offset(reader.next);
  ToProto(status, stopped->mutable_error());
  outbox_->Send(std::move(response));
}

// As many records as the credits allow; one always fits.
void ConsumeReaders::SendRecords(const Name& name, Reader& reader) {
  v1::FetchResponse& fetched = *reader.fetched;
  int count = 0;
  int64_t bytes = 0;
  while (count < fetched.records_size() && count < outbox_->credit_records()) {
    const int64_t next = BytesOf(fetched.records(count));
    if (bytes + next > outbox_->credit_bytes() && (count > 0 || outbox_->credit_bytes() <= 0))
      break;
    bytes += next;
    ++count;
  }
  if (count == 0) return;
  v1::ConsumeResponse response;
  v1::ConsumeResponse::Records* records = response.mutable_records();
  records->set_message_id(outbox_->next_id());
  records->set_topic(name.topic);
  records->set_topic_id(reader.topic_id.uuid.ToBytes());
  records->set_partition(name.partition.value());
  records->set_high_watermark(fetched.high_watermark());
  records->set_generation(reader.generation);
  const v1::StoredRecord& last = fetched.records(count - 1);
  ConsumeOutbox::Sent sent{.name = name,
                           .claim = reader.claim,
                           .turn = reader.turn,
                           .position = {},
                           .records = count,
                           .bytes = bytes};
  reader.epoch = LeaderEpoch(last.leader_epoch());
  reader.next = last.offset() + 1;
  reader.fetched_bytes -= bytes + count * kStoredRecordOverheadBytes;
  if (count == fetched.records_size()) {
    // The last record might be followed by empty batches of other leaders.
    const bool is_known = reader.next == fetched.next_offset() || fetched.has_next_offset_epoch();
    if (!is_known) reader.epoch = kNoLeaderEpoch;
    if (fetched.has_next_offset_epoch()) reader.epoch = LeaderEpoch(fetched.next_offset_epoch());
    reader.next = fetched.next_offset();
    records->mutable_records()->Swap(fetched.mutable_records());
    reader.fetched.reset();
  } else {
    std::vector<v1::StoredRecord*> taken(static_cast<size_t>(count));
    fetched.mutable_records()->ExtractSubrange(0, count, taken.data());
    for (v1::StoredRecord* record : taken) records->mutable_records()->AddAllocated(record);
  }
  sent.position = {Offset(reader.next), reader.epoch, "", reader.tombstones_from};
  ++reader.unacknowledged;
  last_served_ = name;
  outbox_->Send(std::move(response), std::move(sent));
}

}  // namespace catamaran::broker
