#include "storage/compaction/clean_history.h"

#include <algorithm>

#include "base/error.h"

namespace catamaran::storage {
namespace {

constexpr size_t kEncodedMarkBytes = 16;

absl::Status MalformedHistory() {
  return MakeError(Reason::kCorruptLog, "The checkpoint's data about compaction is malformed.");
}

}  // namespace

Offset CleanHistory::CleanFor(int64_t age_ms, TimestampMs now) const {
  Offset clean{0};
  for (const Mark& mark : marks_) {
    if (now - mark.since < age_ms) break;
    clean = mark.end;
  }
  return clean;
}

void CleanHistory::MarkClean(Offset end, TimestampMs now) {
  if (end <= clean_end()) return;
  // The wall clock might have been set back.
  marks_.push_back({end, marks_.empty() ? now : std::max(now, marks_.back().since)});
  if (marks_.size() <= kCleanMarksMax) return;
  // Offsets that a dropped mark covered count as clean since the next mark. So drop the mark that
  // leaves the shortest time between its neighbors, relative to their age. Never drop the oldest.
  size_t dropped = 1;
  double least = 0;
  for (size_t i = 1; i + 1 < marks_.size(); ++i) {
    const auto left = static_cast<double>(marks_[i + 1].since - marks_[i - 1].since);
    const double cost = left / static_cast<double>(marks_.back().since - marks_[i - 1].since + 1);
    if (i == 1 || cost < least) {
      dropped = i;
      least = cost;
    }
  }
  marks_.erase(marks_.begin() + static_cast<ptrdiff_t>(dropped));
}

void CleanHistory::TrimBack(Offset end) {
  tombstones_complete_from_ = std::min(tombstones_complete_from_, end);
  while (!marks_.empty() && marks_.back().end > end) {
    const bool covers = marks_.size() < 2 || marks_[marks_.size() - 2].end < end;
    if (covers && end > Offset(0)) {
      marks_.back().end = end;
      return;
    }
    marks_.pop_back();
  }
}

void CleanHistory::EncodeTo(std::string* out) const {
  const auto undated = std::find_if(marks_.begin(), marks_.end(),
                                    [](const Mark& mark) { return mark.since >= kUndated; });
  AppendBigEndian<int64_t>(out, tombstones_complete_from_.value());
  AppendBigEndian<uint32_t>(out, static_cast<uint32_t>(undated - marks_.begin()));
  for (auto mark = marks_.begin(); mark != undated; ++mark) {
    AppendBigEndian<int64_t>(out, mark->end.value());
    AppendBigEndian<int64_t>(out, mark->since.value());
  }
}

absl::StatusOr<CleanHistory> CleanHistory::DecodeFrom(ByteReader* reader) {
  CleanHistory history;
  history.tombstones_complete_from_ = Offset(reader->ReadBigEndian<int64_t>());
  const auto count = reader->ReadBigEndian<uint32_t>();
  if (!reader->ok() || history.tombstones_complete_from_ < Offset(0) || count > kCleanMarksMax ||
      count > reader->remaining() / kEncodedMarkBytes) {
    return MalformedHistory();
  }
  for (uint32_t i = 0; i < count; ++i) {
    const Mark mark{Offset(reader->ReadBigEndian<int64_t>()),
                    TimestampMs(reader->ReadBigEndian<int64_t>())};
    if (mark.end <= history.clean_end() ||
        (!history.marks_.empty() && mark.since < history.marks_.back().since)) {
      return MalformedHistory();
    }
    history.marks_.push_back(mark);
  }
  return history;
}

}  // namespace catamaran::storage
