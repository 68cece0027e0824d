// Timestamps as text.
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr int64_t kMsPerSecond = 1000;
constexpr int64_t kSecondsPerDay = 86'400;
constexpr int64_t kRelativeDaysMax = 30;

}  // namespace

std::string FormatRelativeTime(TimestampMs time, TimestampMs now) {
  if (time.value() < 0) return "-";
  bool past = time <= now;
  int64_t seconds = (past ? now - time : time - now) / kMsPerSecond;
  if (seconds > kRelativeDaysMax * kSecondsPerDay) return FormatTimestamp(time).substr(0, 10);
  std::string span = seconds < 60               ? std::to_string(seconds) + "s"
                     : seconds < 3600           ? std::to_string(seconds / 60) + "m"
                     : seconds < kSecondsPerDay ? std::to_string(seconds / 3600) + "h"
                                                : std::to_string(seconds / kSecondsPerDay) + "d";
  return past ? span + " ago" : "in " + span;
}

}  // namespace catamaran::cli
