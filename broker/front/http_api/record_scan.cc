#include "broker/front/http_api/record_scan.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/record_lines.h"
#include "broker/service/record_walk.h"
#include "schema/json_text.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kScanReadBytesMax = 1 << 20;
constexpr int64_t kScanBytesPerRecord = 4 << 10;  // a guess, for reads of few records
// Of the records of one read, once they are decompressed.
constexpr int64_t kScanWalkBytesMax = 4 << 20;
// Then a read that decodes, or searches by pattern, lets other reads have their turn.
constexpr Duration kScanTurnTime = std::chrono::milliseconds(50);
constexpr Duration kProgressInterval = std::chrono::milliseconds(200);

int64_t OffsetOfPoint(const QueryPoint& point, size_t index, const ScanBounds& bounds,
                      int64_t found) {
  switch (point.kind) {
    case QueryPoint::Kind::kStart:
      return bounds.log_start;
    case QueryPoint::Kind::kEnd:
      return bounds.log_end;
    case QueryPoint::Kind::kLast:
    case QueryPoint::Kind::kTime:
      return found < 0 ? bounds.log_end
                       : std::min(std::max(found, bounds.log_start), bounds.log_end);
    case QueryPoint::Kind::kOffset:
      return point.values[0];
    case QueryPoint::Kind::kOffsets:
      return index < point.values.size() ? point.values[index] : bounds.log_start;
  }
  return bounds.log_start;
}

int64_t DividedUp(int64_t amount, int64_t parts) { return amount / parts + (amount % parts != 0); }

}  // namespace

absl::Status RecordScan::Begin(const std::vector<ScanBounds>& all) {
  const auto is_short = [&all](const QueryPoint& point) {
    return point.kind == QueryPoint::Kind::kOffsets && point.values.size() < all.size();
  };
  // A read of a whole topic can continue after the topic has got more partitions.
  if (std::max(query_.from.values.size(), query_.until.values.size()) > all.size() ||
      is_short(query_.until) || (is_short(query_.from) && !query_.partitions.empty())) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("`from` or `until` doesn't have as many offsets as the ", all.size(),
                         " partitions that are read. Give one offset for each, in their order."));
  }
  std::string ranges;
  for (const ScanBounds& bounds : all) {
    const auto [partition, start, end, at_from, at_until, written_end] = bounds;
    const size_t index = cursors_.size();
    const int64_t from = OffsetOfPoint(query_.from, index, bounds, at_from);
    const int64_t last = std::max(end, written_end);
    if (!has_events() && (from < start || from > last)) {
      return MakeError(
          Reason::kOffsetOutOfRange,
          Cat("Offset ", from, " isn't in ", topic_, "-", partition, ", which starts at ", start,
              " and ends at ", end, ". Use from=start, or choose a `partition`."),
          {{"log_start", Cat(start)}, {"log_end", Cat(end)}});
    }
    Cursor& cursor = cursors_.emplace_back(Cursor{partition, std::min(from, last)});
    const int64_t until = OffsetOfPoint(query_.until, index, bounds, at_until);
    cursor.until = std::min(until, end);
    const bool is_open_ended = query_.until.kind == QueryPoint::Kind::kEnd || ends_at_time();
    if (end < written_end && (is_open_ended || until > end))
      holds_.push_back({index, partition, end});
    SkipTo(start, &cursor);
    cursor.until = std::max(cursor.until, cursor.next);
    absl::StrAppend(&ranges, index == 0 ? "" : ",", "{\"partition\":", partition,
                    ",\"from\":", cursor.next,
                    ",\"until\":", query_.follow ? "null" : Cat(cursor.until),
                    ",\"log_start\":", start, ",\"log_end\":", end, "}");
  }
  if (has_events()) {
    output_ = Cat("event: start\ndata: {\"partitions\":[", ranges, "]}\nid: ", Positions(), "\n\n");
  }
  KeepNewest();
  progress_at_ = clock_->Now();
  return absl::OkStatus();
}

std::vector<RecordScan::Read> RecordScan::NextReads(size_t count_max) {
  const auto is_open = [](const Cursor& cursor) { return cursor.next < cursor.until; };
  const int64_t open = std::count_if(cursors_.begin(), cursors_.end(), is_open);
  const bool takes_all = query_.filter.empty() && !ends_at_time();
  std::vector<Read> reads;
  for (size_t i = 0; i < cursors_.size() && reads.size() < count_max; ++i) {
    const size_t index = turn_++ % cursors_.size();
    const Cursor& cursor = cursors_[index];
    if (!is_open(cursor)) continue;
    const int64_t share = takes_all ? DividedUp(query_.limit, open) : query_.limit;
    const int64_t records = std::min(
        {cursor.until - cursor.next, takes_all ? share : kNoQueryLimit, kScanReadBytesMax});
    reads.push_back({index, PartitionIndex(cursor.partition), Offset(cursor.next), cursor.epoch,
                     std::min(records * kScanBytesPerRecord, kScanReadBytesMax), share});
  }
  return reads;
}

absl::Status RecordScan::Scan(const Read& read, const storage::ReadResult& batches,
                              size_t decompressed_bytes_max, const Decode& decode) {
  Cursor& cursor = cursors_[read.cursor];
  const int64_t matched_max = matched_ + std::min(read.matches_max, query_.limit - matched_);
  const MonotonicTime turn_ends = clock_->Now() + kScanTurnTime;
  const size_t written = output_.size();
  std::optional<int64_t> stop;  // the first offset that is left for a later read
  bool is_late = false;
  const auto visit = [&](const Record& record, LeaderEpoch epoch) {
    if (stop.has_value()) return;
    if (record.offset.value() >= cursor.until || matched_ == matched_max || is_late) {
      stop = record.offset.value();
      return;
    }
    cursor.next = record.offset.value() + 1;
    cursor.epoch = kNoLeaderEpoch;
    ++scanned_records_;
    scanned_bytes_ += PayloadBytesOf(record);
    const DecodedRecord decoded = query_.decode && decode ? decode(record) : DecodedRecord();
    if (Accepts(record, decoded)) Write(record, decoded, read.partition, epoch);
    const bool is_slow = query_.filter.pattern != nullptr || decoded.needed_schema;
    is_late = is_slow && clock_->Now() > turn_ends;
  };
  const RecordLimits limits = {read.offset, INT32_MAX, kScanWalkBytesMax, decompressed_bytes_max};
  CATAMARAN_ASSIGN_OR_RETURN(const WalkEnd end, WalkRecords(batches, limits, visit));
  const int64_t reached = stop.value_or(end.offset.value());
  if (reached <= read.offset.value()) {
    return MakeError(Reason::kLeaderUnknown,
                     Cat("The leader of ", topic_, "-", cursor.partition,
                         " has no records at offset ", cursor.next, " yet. Retry after a pause."));
  }
  cursor.next = std::min(reached, cursor.until);
  cursor.epoch = cursor.next == end.offset.value() ? end.epoch : kNoLeaderEpoch;
  has_news_ = true;
  if (has_events() && output_.size() > written) {
    output_.insert(output_.size() - 1, Cat("id: ", Positions(), "\n"));  // of the last record
  }
  return absl::OkStatus();
}

bool RecordScan::SkipsDeleted(const Read& read, const absl::Status& error) {
  const int64_t log_start = NumberIn(error, "log_start");
  if (!has_events() || log_start <= read.offset.value()) return false;
  Cursor& cursor = cursors_[read.cursor];
  SkipTo(std::min(log_start, cursor.until), &cursor);
  return true;
}

void RecordScan::OnEnds(const std::vector<int64_t>& ends) {
  while (cursors_.size() < ends.size()) cursors_.push_back({static_cast<int32_t>(cursors_.size())});
  for (size_t i = 0; i < ends.size(); ++i) cursors_[i].until = std::max(ends[i], cursors_[i].next);
  const auto has_ended = [&ends](const ScanHold& hold) { return ends[hold.cursor] > hold.offset; };
  if (std::erase_if(holds_, has_ended) > 0) has_news_ = true;
  KeepNewest();
}

void RecordScan::KeepNewest() {
  const int64_t arrived = Remaining();
  if (arrived <= query_.newest) return;
  const int64_t thinning = DividedUp(arrived, query_.newest);
  for (Cursor& cursor : cursors_) {
    SkipTo(cursor.until - DividedUp(cursor.until - cursor.next, thinning), &cursor);
  }
}

void RecordScan::SkipTo(int64_t offset, Cursor* cursor) {
  if (offset <= cursor->next) return;
  skipped_ += offset - std::exchange(cursor->next, offset);
  cursor->epoch = kNoLeaderEpoch;
  has_news_ = true;
}

int64_t RecordScan::Remaining() const {
  int64_t remaining = 0;
  for (const Cursor& cursor : cursors_) remaining += cursor.until - cursor.next;
  return remaining;
}

std::string_view RecordScan::end_reason() const {
  if (!query_.follow && Remaining() == 0) return "end";
  if (matched_ == query_.limit) return "limit";
  return scanned_bytes_ >= query_.scan_bytes ? "scan_bytes" : "";
}

// ---- the answer ----

bool RecordScan::Accepts(const Record& record, const DecodedRecord& decoded) const {
  if (ends_at_time() && record.timestamp.value() >= query_.until.values[0]) return false;
  ShownRecord shown = {record.key, record.value, record.headers, JsonIn(decoded.key) != nullptr};
  if (const std::string* json = JsonIn(decoded.key)) shown.key = *json;
  if (const std::string* json = JsonIn(decoded.value)) shown.value = *json;
  return query_.filter.AcceptsShown(shown);
}

void RecordScan::Write(const Record& record, const DecodedRecord& decoded, PartitionIndex partition,
                       LeaderEpoch epoch) {
  using enum RecordQuery::Format;
  ++matched_;
  if (query_.format == kValue || query_.format == kRaw) {
    const std::string* const json = query_.format == kValue ? JsonIn(decoded.value) : nullptr;
    output_.append(json != nullptr ? std::string_view(*json) : record.value.value_or(""));
    output_.append(query_.format == kValue ? "\n" : "");
    return;
  }
  if (has_events()) output_ += "data: ";
  AppendRecordLine(&output_, {topic_, partition, epoch}, record, static_cast<size_t>(query_.cut),
                   decoded);
  output_ += has_events() ? "\n\n" : "\n";
}

std::string RecordScan::Positions() const {
  std::string positions;
  for (const Cursor& cursor : cursors_) {
    absl::StrAppend(&positions, positions.empty() ? "" : ",", cursor.next);
  }
  return positions;
}

void RecordScan::WriteProgress(std::string_view end_reason) {
  const std::string positions = Positions();
  std::string held;
  for (const ScanHold& hold : holds_) {
    absl::StrAppend(&held, held.empty() ? "" : ",", "{\"partition\":", hold.partition,
                    ",\"offset\":", hold.offset);
    if (!hold.transactional_id.empty()) {
      AppendJsonString(&held.append(",\"transactional_id\":"), hold.transactional_id);
    }
    held += "}";
  }
  output_ += Cat("event: ", end_reason.empty() ? "progress" : "end", "\ndata: {",
                 end_reason.empty() ? "" : Cat("\"reason\":\"", end_reason, "\","),
                 "\"scanned_records\":", scanned_records_, ",\"scanned_bytes\":", scanned_bytes_,
                 ",\"matched\":", matched_, ",\"skipped\":", skipped_,
                 ",\"remaining\":", Remaining(), held.empty() ? "" : Cat(",\"held\":[", held, "]"),
                 ",\"next\":\"", positions, "\"}\nid: ", positions, "\n\n");
  has_news_ = false;
}

std::string RecordScan::TakeOutput() {
  if (has_events()) {
    const Duration silent = clock_->Now() - progress_at_;
    const size_t written = output_.size();
    if (!end_reason().empty() || (has_news_ && silent >= kProgressInterval)) {
      WriteProgress(end_reason());
    } else if (silent >= kEventsIdleMax) {
      output_ += ":\n\n";
    }
    if (output_.size() > written) progress_at_ = clock_->Now();
  }
  return std::exchange(output_, {});
}

std::string RecordScan::TakeOutput(const absl::Status& error) {
  if (has_events()) output_ += Cat("event: error\ndata: ", JsonOf(error), "\n\n");
  if (query_.format == RecordQuery::Format::kJson)
    output_ += Cat("{\"error\":", JsonOf(error), "}\n");
  return std::exchange(output_, {});
}

}  // namespace catamaran::broker
