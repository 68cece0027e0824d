#include "storage/log/retention.h"

#include <algorithm>

namespace catamaran::storage {
namespace {

struct Dated {
  TimestampMs from{0};
  bool from_arrival = false;
};

// The time that counts as the age of a segment's youngest record. The time of the append might come
// from a clock that wasn't set yet after the machine started, so it alone never makes data old.
Dated DateOf(const RecordDates& dates, bool spares_old_arrivals, TimestampMs now) {
  const auto [own, appended] = dates;
  const bool is_usable = own >= TimestampMs(0) && own <= now;
  if (!is_usable || (spares_old_arrivals && appended > own)) return {appended, true};
  return {own, false};
}

Dated DateOf(const Segment& segment, const RetentionRules& rules) {
  return DateOf({segment.max_timestamp, segment.appended}, rules.config.spares_old_arrivals,
                rules.now);
}

bool MayAge(const RetentionRules& rules) {
  return rules.may_age && rules.config.delete_old_segments && rules.config.retention_ms >= 0;
}

bool IsTooOld(const RetentionRules& rules, Dated dated, Segment* segment) {
  const int64_t age = rules.now - dated.from;
  if (!MayAge(rules) || age <= rules.config.AgeLimitMs(rules.now)) return false;
  segment->deletion.reason = DeletionReason::kAge;
  segment->deletion.limit = rules.config.retention_ms;
  segment->deletion.actual = age;
  segment->deletion.counted_from = dated.from;
  segment->deletion.from_arrival = dated.from_arrival;
  return true;
}

bool IsTooMuch(const RetentionRules& rules, int64_t rest, Segment* segment) {
  const int64_t limit = rules.config.retention_bytes;
  if (!rules.config.delete_old_segments || limit < 0 || rest < limit) return false;
  segment->deletion.reason = DeletionReason::kSize;
  segment->deletion.limit = limit;
  segment->deletion.actual = rest;
  return true;
}

// Whether even the youngest data of the log is too old, including the active segment. For the
// active segment, the time of its last append counts: a producer that copies old records with their
// timestamps must not lose them while it writes.
bool IsLastTooOld(const RetentionRules& rules, Segment* last) {
  if (last->end > rules.last_stable) return false;
  const Dated dated = DateOf(*last, rules);
  return IsTooOld(rules, last->appended > dated.from ? Dated{last->appended, true} : dated, last);
}

}  // namespace

bool RecordDates::is_dated(TimestampMs now) const { return appended <= now + kStampAheadMaxMs; }

bool RecordDates::AreTooOld(int64_t retention_ms, TimestampMs now) const {
  return now - DateOf(*this, /*spares_old_arrivals=*/true, now).from > retention_ms;
}

ExpiredPart FindExpired(const RetentionRules& rules, std::vector<Segment>* segments,
                        Offset log_start) {
  int64_t total = 0;
  for (const Segment& segment : *segments) total += static_cast<int64_t>(segment.bytes);
  ExpiredPart expired;
  while (expired.segments + 1 < segments->size()) {
    Segment& segment = (*segments)[expired.segments];
    // Segments that aren't sealed in the checkpoint yet are kept: recovery begins there.
    if (segment.end > rules.last_stable || !segment.finished) return expired;
    total -= static_cast<int64_t>(segment.bytes);
    const bool goes = segment.end <= log_start ||
                      IsTooOld(rules, DateOf(segment, rules), &segment) ||
                      IsTooMuch(rules, total, &segment);
    if (!goes) return expired;
    ++expired.segments;
  }
  if (segments->empty() || segments->back().end == log_start) return expired;
  expired.all = IsLastTooOld(rules, &segments->back());
  return expired;
}

bool DateByConfirmedClock(TimestampMs now, LogState* state) {
  const auto date = [now](TimestampMs* stamp) {
    const bool ahead = *stamp > now + kStampAheadMaxMs;
    if (ahead) *stamp = now;
    return ahead;
  };
  for (auto& [id, producer] : state->producers) date(&producer.last_seen);
  bool moved = state->cleaned.DateMarks(date);
  for (Segment& segment : state->segments) {
    for (TimestampMs* stamp : {&segment.created, &segment.appended}) {
      moved = date(stamp) || moved;
    }
  }
  return moved;
}

}  // namespace catamaran::storage
