#include "client/cli/backup/table_gap.h"

#include <algorithm>

namespace catamaran::cli::backup {
namespace {

// The usual gap is worth 1,000 s, so it covers clocks that differ by less.
constexpr int64_t kClockMarginMs = 60'000;

}  // namespace

std::string TableSettingOf(const Source& source) {
  const std::string* const value = cluster_file::Lookup(source.saved().settings, "table");
  return value == nullptr ? "off" : *value;
}

TableGap PlanTableGap(const Manifest& manifest, const Copy& copy, TimestampMs now) {
  constexpr int64_t kAgeMsMax = kTableGapEndMax.value() / kTableOffsetsPerMs + 1;
  TableGap gap;
  // The partitions of another copy can have other keys, so all get the highest offset.
  Offset reached(0);
  for (const Copy& other : manifest.copies) {
    if (other.topic != copy.topic) continue;
    if (other.saved_at > now + kClockMarginMs) gap.doubt = TableGap::Doubt::kClockIsBehind;
    const int64_t age_ms = now - std::clamp(other.saved_at, now - kAgeMsMax, now);
    for (const SavedPartition& each : other.partitions)
      reached =
          std::max(reached, std::min(each.end, kTableGapEndMax) + age_ms * kTableOffsetsPerMs);
  }
  if (reached >= kTableGapEndMax) gap.doubt = TableGap::Doubt::kTooOld;
  for (const SavedPartition& each : copy.partitions)
    gap.ends.push_back(std::max(each.end, std::min(reached, kTableGapEndMax)));
  return gap;
}

}  // namespace catamaran::cli::backup
