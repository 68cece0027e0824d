#include "client/cli/record/offset_expression.h"

#include <algorithm>

#include "base/error.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using Kind = OffsetPoint::Kind;

// Rejects a date and time without a time zone, since the user might mean any.
absl::Status CheckZone(std::string_view time) {
  if (ParseTimestamp(time).has_value() || !ParseTimestamp(Cat(time, "Z")).has_value()) {
    return absl::OkStatus();
  }
  return MakeError(
      Reason::kInvalidArgument,
      Cat("\"", Printable(time), "\" has no time zone: use ", Printable(time),
          "Z for UTC, or add the offset from UTC, such as ", Printable(time), "+01:00."));
}

absl::Status NotUnderstood(std::string_view text, std::string_view forms) {
  CATAMARAN_RETURN_IF_ERROR(CheckZone(text.substr(text.starts_with('@') ? 1 : 0)));
  return MakeError(Reason::kInvalidArgument,
                   Cat("\"", Printable(text), "\" isn't a valid offset: use ", forms, "."));
}

// `text` as typed. If ReadOffsetPoint has accepted it as a time, the part after the "@".
absl::Status CheckTime(std::string_view text, TimeRule rule) {
  const std::string doubt = rule == TimeRule::kPlausible ? DoubtOfTime(text) : "";
  if (doubt.empty()) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   Cat("\"", Printable(text), "\" isn't a plausible time: ", doubt,
                       " --any-time accepts the number as it is."));
}

absl::Status CheckTimeOf(std::string_view point, TimeRule rule) {
  return point.starts_with('@') ? CheckTime(point.substr(1), rule) : absl::OkStatus();
}

// Whether the range ends before it starts, whatever the log contains. If that depends on the log
// ("5:end", "@-1h:1000"), the range might just be empty.
bool EndsBeforeItStarts(const OffsetPoint& from, const OffsetPoint& until) {
  auto from_end = [](const OffsetPoint& point) -> std::optional<int64_t> {
    if (point.kind == Kind::kEnd) return 0;
    if (point.kind == Kind::kLast) return point.value;
    return std::nullopt;
  };
  if (until.kind == Kind::kStart) return from.kind != Kind::kStart;
  if (from_end(from).has_value() && from_end(until).has_value()) {
    return *from_end(until) > *from_end(from);
  }
  bool comparable =
      from.kind == until.kind && (from.kind == Kind::kOffset || from.kind == Kind::kTime);
  return comparable && until.value < from.value;
}

constexpr std::string_view kPointForms =
    "start, end, an offset (1500), -N for the last N of each partition, or @time "
    "(@2026-11-21T13:00:00Z, @1700000000000 in milliseconds, @-1h)";

}  // namespace

absl::StatusOr<TimestampMs> ParseTime(std::string_view text, TimeRule rule) {
  const std::optional<TimestampMs> time = ParseTimestamp(text);
  CATAMARAN_RETURN_IF_ERROR(CheckZone(text));
  if (!time.has_value()) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("\"", Printable(text),
                         "\" isn't a valid time: use a date with its time zone, such as "
                         "2026-11-21T13:00:00Z, or milliseconds since 1970."));
  }
  CATAMARAN_RETURN_IF_ERROR(CheckTime(text, rule));
  return *time;
}

absl::StatusOr<TimestampMs> ParseTimeOrAgo(std::string_view text, TimestampMs now, TimeRule rule) {
  const std::optional<OffsetPoint> point = ReadOffsetPoint(text, now);
  const std::string_view time = text.substr(text.starts_with('@') ? 1 : 0);
  const bool is_date = !time.starts_with('-') && (ParseTimestamp(time) || !CheckZone(time).ok());
  if (is_date) return ParseTime(time, rule);
  if (point.has_value() && point->kind == Kind::kTime) return TimestampMs(point->value);
  return MakeError(
      Reason::kInvalidArgument,
      Cat("\"", Printable(text),
          "\" isn't a valid time: use a date with its time zone, such as 2026-11-21T13:00:00Z, "
          "milliseconds since 1970, or a time ago with a unit (ms, s, m, h or d), such as -1h."));
}

absl::StatusOr<OffsetPoint> ParseOffsetPoint(std::string_view text, TimestampMs now,
                                             TimeRule rule) {
  std::optional<OffsetPoint> point = ReadOffsetPoint(text, now);
  if (!point.has_value()) return NotUnderstood(text, kPointForms);
  CATAMARAN_RETURN_IF_ERROR(CheckTimeOf(text, rule));
  return *point;
}

absl::StatusOr<OffsetRange> ParseOffsetRange(std::string_view text, TimestampMs now,
                                             TimeRule rule) {
  if (std::optional<OffsetPoint> point = ReadOffsetPoint(text, now); point.has_value()) {
    CATAMARAN_RETURN_IF_ERROR(CheckTimeOf(text, rule));
    return OffsetRange{*point, std::nullopt};
  }
  // A time can contain colons, so the separator is the first colon with valid expressions on both
  // sides.
  for (size_t at = text.find(':'); at != text.npos; at = text.find(':', at + 1)) {
    std::string_view left = text.substr(0, at);
    std::string_view right = text.substr(at + 1);
    std::optional<OffsetPoint> from = ReadOffsetPoint(left.empty() ? "start" : left, now);
    if (!from.has_value()) continue;
    std::optional<OffsetPoint> until;
    if (!right.empty()) {
      until = ReadOffsetPoint(right, now);
      if (!until.has_value()) continue;
    }
    CATAMARAN_RETURN_IF_ERROR(CheckTimeOf(left, rule));
    CATAMARAN_RETURN_IF_ERROR(CheckTimeOf(right, rule));
    if (until.has_value() && EndsBeforeItStarts(*from, *until)) {
      return MakeError(
          Reason::kInvalidArgument,
          Cat("The range \"", Printable(text),
              "\" ends before it starts: use START:END. The record at END isn't read."));
    }
    return OffsetRange{*from, until};
  }
  return NotUnderstood(text, Cat(kPointForms, ", or a range of two of them such as start:end"));
}

Offset ResolvePoint(const OffsetPoint& point, const PartitionBounds& bounds,
                    std::optional<Offset> by_time) {
  switch (point.kind) {
    case Kind::kStart:
      return bounds.start;
    case Kind::kEnd:
      return bounds.end;
    case Kind::kOffset:
      return Offset(point.value);
    case Kind::kLast:
      if (point.value >= bounds.end - bounds.start) return bounds.start;
      return bounds.end - point.value;
    case Kind::kTime:
      return by_time.has_value() ? std::clamp(*by_time, bounds.start, bounds.end) : bounds.end;
  }
  return bounds.start;
}

}  // namespace catamaran::cli
