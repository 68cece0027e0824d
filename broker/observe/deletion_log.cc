#include "broker/observe/deletion_log.h"

#include <atomic>
#include <cstdio>
#include <ctime>
#include <span>

#include "base/clock.h"
#include "base/text.h"
#include "broker/replica/driver/node_seams.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {
namespace {

struct Unit {
  int64_t size;
  const char* name;
};
constexpr Unit kTimes[] = {
    {86'400'000, "days"}, {3'600'000, "hours"}, {60'000, "minutes"}, {1'000, "seconds"}};
constexpr Unit kSizes[] = {{1 << 30, "GiB"}, {1 << 20, "MiB"}, {1 << 10, "KiB"}, {1, "bytes"}};

// Uses the largest unit of which there are at least two, or else the smallest unit.
std::string InUnits(int64_t value, std::span<const Unit> units) {
  Unit unit = units.back();
  for (const Unit& larger : units) {
    if (value / 2 < larger.size) continue;
    unit = larger;
    break;
  }
  if (value == unit.size) {
    const std::string_view plural = unit.name;
    return Cat("1 ", plural.substr(0, plural.size() - 1));
  }
  char text[64];
  const double count = static_cast<double>(value) / static_cast<double>(unit.size);
  std::snprintf(text, sizeof text, value % unit.size == 0 ? "%.0f %s" : "%.1f %s", count,
                unit.name);
  return text;
}
std::string AgeText(int64_t ms) { return InUnits(ms, kTimes); }
std::string BytesText(int64_t bytes) { return InUnits(bytes, kSizes); }

std::string DateText(TimestampMs when) {
  const auto seconds = static_cast<std::time_t>(when.value() / 1'000);
  std::tm parts{};
  char text[32];
  gmtime_r(&seconds, &parts);
  return std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0 ? "" : text;
}

bool IsFirstOfMinute() {
  static std::atomic<MonotonicTime> quiet_until{MonotonicTime()};  // the log is the process's, too
  const MonotonicTime now = SystemClock().Now();
  MonotonicTime until = quiet_until.load();
  return now >= until && quiet_until.compare_exchange_strong(until, now + std::chrono::minutes(1));
}

}  // namespace

DeletionReasonText ExplainDeletion(const storage::DeletedSegment& segment, bool leads) {
  switch (segment.reason) {
    case storage::DeletionReason::kAge:
      return {"retention.ms",
              Cat("retention.ms is ", AgeText(segment.limit),
                  segment.from_arrival ? ", and the last of them was stored at "
                                       : ", and the newest of them has the timestamp ",
                  DateText(segment.counted_from), ", ", AgeText(segment.actual), " ago")};
    case storage::DeletionReason::kSize:
      return {"retention.bytes",
              Cat("retention.bytes is ", BytesText(segment.limit), ", and the partition has ",
                  BytesText(segment.actual), " without them")};
    case storage::DeletionReason::kInBucket:
      return {"local.retention", "only from this disk, since the bucket has them"};
    case storage::DeletionReason::kTierStart:
      return {"tier",
              "retention or delete-records has moved the start of the tiered partition past them"};
    case storage::DeletionReason::kLogStart:
      break;
  }
  if (leads) return {"delete-records", "the log start offset was moved past them"};
  return {"leader", "the partition's leader deleted them"};
}

void LogDeletion(const std::string& partition, const storage::DeletedSegment& segment, bool leads) {
  const DeletionReasonText reason = ExplainDeletion(segment, leads);
  const std::string first = Cat(segment.first.value());
  const std::string last = Cat(segment.last.value());
  // Each line is much smaller than the deleted segment, so the log output can't fill the disk. But
  // Kafka Streams deletes the few records that it has processed, several times a second.
  const bool is_asked = segment.reason == storage::DeletionReason::kLogStart;
  const bool is_routine = is_asked && (!leads || !IsFirstOfMinute());
  LogEach(is_routine ? LogLevel::kDebug : LogLevel::kInfo, "segment_deleted",
          Cat("Deleted the records of ", partition, " from offset ", first, " to ", last, ": ",
              reason.text,
              is_asked && !is_routine ? ". Further such lines within a minute have the level debug."
                                      : "."),
          {{"partition", partition},
           {"first_offset", first},
           {"last_offset", last},
           {"reason", reason.key}});
}

void LogMoveOfStart(const StartMove& move) {
  const std::string from = Cat(move.from.value());
  const std::string to = Cat(move.to.value());
  LogEach(move.is_routine ? LogLevel::kDebug : LogLevel::kInfo, "log_start_moved",
          Cat("Moved the start of ", move.partition, " from offset ", from, " to ", to, ": ",
              move.cause, "."),
          {{"partition", move.partition}, {"from_offset", from}, {"to_offset", to}});
}

}  // namespace catamaran::broker
