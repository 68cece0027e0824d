#include "client/cli/backup/table_leap.h"

#include <algorithm>

namespace catamaran::cli::backup {
namespace {

// The usual leap is worth 1,000 s, so it covers clocks that differ by less.
constexpr int64_t kClockMarginMs = 60'000;

}  // namespace

std::string TableSettingOf(const Source& source) {
  const std::string* const value = cluster_file::Lookup(source.saved().settings, "table");
  return value == nullptr ? "off" : *value;
}

TableLeap PlanTableLeap(const Manifest& manifest, const Copy& copy, TimestampMs now) {
  constexpr int64_t kAgeMsMax = kTableLeapEndMax.value() / kTableOffsetsPerMs + 1;
  TableLeap leap;
  // The partitions of another copy can have other keys, so all get the highest offset.
  Offset reached(0);
  const auto pass = [&](const Copy& other) {
    if (other.saved_at > now + kClockMarginMs) leap.doubt = TableLeap::Doubt::kClockIsBehind;
    const int64_t age_ms = now - std::clamp(other.saved_at, now - kAgeMsMax, now);
    for (const SavedPartition& each : other.partitions)
      reached =
          std::max(reached, std::min(each.end, kTableLeapEndMax) + age_ms * kTableOffsetsPerMs);
  };
  pass(copy);
  for (const Copy& other : manifest.copies) {
    if (other.topic == copy.topic) pass(other);
  }
  if (reached >= kTableLeapEndMax) leap.doubt = TableLeap::Doubt::kTooOld;
  for (const SavedPartition& each : copy.partitions)
    leap.ends.push_back(std::max(each.end, std::min(reached, kTableLeapEndMax)));
  return leap;
}

}  // namespace catamaran::cli::backup
