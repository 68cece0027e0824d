// Parses where to read: "start", "end", "1500", "-10", "@2026-11-21T13:00:00Z", "@-1h", and ranges
// such as "start:end", "100:200", "@-1h:end" and "500:". Only a time that is a plain number needs
// "@".
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/ids.h"
#include "base/offset_point.h"

namespace catamaran::cli {

struct OffsetRange {
  OffsetPoint from;
  // Exclusive; absent: follow permanently. A time leaves out records of that time and later ones,
  // wherever they are.
  std::optional<OffsetPoint> until;
  bool operator==(const OffsetRange&) const = default;
};

// Whether a number is accepted as milliseconds since 1970 even if that isn't plausible.
enum class TimeRule : uint8_t { kPlausible, kAny };

// "@-1h" is relative to `now`. InvalidArgument: an invalid text (the message has the valid forms),
// a range that ends before it starts in every log ("5:2", "end:start", "-2:-5"), or a time that
// `rule` doesn't allow (DoubtOfTime in base/offset_point.h).
absl::StatusOr<OffsetPoint> ParseOffsetPoint(std::string_view text, TimestampMs now,
                                             TimeRule rule = TimeRule::kPlausible);
absl::StatusOr<OffsetRange> ParseOffsetRange(std::string_view text, TimestampMs now,
                                             TimeRule rule = TimeRule::kPlausible);
// A time alone, without "@".
absl::StatusOr<TimestampMs> ParseTime(std::string_view text, TimeRule rule = TimeRule::kPlausible);

// The same with or without "@", or a time before `now` such as "-1h".
absl::StatusOr<TimestampMs> ParseTimeOrAgo(std::string_view text, TimestampMs now, TimeRule rule);

// What a point means in one partition.
struct PartitionBounds {
  Offset start{0};
  Offset end{0};
};
// `by_time` is the offset that the partition's leader found for a kTime point, absent when no
// record is at or after the time. The result is within the bounds, except for an offset that was
// named.
Offset ResolvePoint(const OffsetPoint& point, const PartitionBounds& bounds,
                    std::optional<Offset> by_time);

}  // namespace catamaran::cli
