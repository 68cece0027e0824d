#include "storage/recovery/scan.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/error.h"
#include "storage/log/generation.h"
#include "storage/recovery/damaged_place.h"

namespace catamaran::storage {
namespace {

// Adds the stretches of one segment to a scan.
class SegmentScan {
 public:
  SegmentScan(const SegmentView& segment, const IndexEntry& from, const EpochHistory& history,
              LogScan& scan)
      : cursor_(segment, from),
        base_(segment.files->name.base),
        history_(history),
        scan_(scan),
        first_(scan.stretches.size()),
        reached_(from) {}

  // Returns where its last batch ends.
  absl::StatusOr<IndexEntry> Run() {
    for (Step step = Step::kBatch; step != Step::kEnd;) {
      CATAMARAN_ASSIGN_OR_RETURN(step, cursor_.Next());
      if (step == Step::kDamage) {
        CATAMARAN_ASSIGN_OR_RETURN(step, PassDamage());
      }
      if (step == Step::kBatch) AddBatch();
    }
    return reached_;
  }

 private:
  using Kind = Stretch::Kind;
  using Step = SegmentCursor::Step;

  std::span<Stretch> found() { return std::span(scan_.stretches).subspan(first_); }

  void AddBatch() {
    const BatchHeader& header = cursor_.batch().header();
    const SealNotes notes = cursor_.batch().notes();
    const LeaderEpoch epoch = header.leader_epoch;
    const bool continues = !found().empty() && found().back().has_batches() &&
                           found().back().epoch == epoch &&
                           (notes.epoch_before == epoch || notes.epoch_before == kNoLeaderEpoch) &&
                           history_.At(header.base_offset - 1) == history_.At(header.last_offset());
    if (!continues) {
      scan_.stretches.push_back({.kind = Kind::kProven,
                                 .segment = base_,
                                 .begin = cursor_.place(),
                                 .epoch = epoch,
                                 .epoch_before = notes.epoch_before});
    }
    Stretch& stretch = found().back();
    ++stretch.batches;
    stretch.last = cursor_.place();
    stretch.end = reached_ = cursor_.next_place();
    if (notes.follows_synced) stretch.synced_end = header.base_offset;
  }

  absl::StatusOr<Step> PassDamage() {
    DamagedPlace place(cursor_.view(), cursor_.place());
    CATAMARAN_ASSIGN_OR_RETURN(const Step step, place.FindNextBatch(cursor_));
    CATAMARAN_ASSIGN_OR_RETURN(const Stretch damage, place.Describe(cursor_.place().position));
    scan_.stretches.push_back(damage);
    scan_.read_error.Update(place.read_error());
    return step;
  }

  SegmentCursor cursor_;
  const Offset base_;
  const EpochHistory& history_;
  LogScan& scan_;
  const size_t first_;  // of this segment's stretches
  IndexEntry reached_;
};

// ---- files that have the same offsets ----

// What a file has from some place on, whatever other files there are.
struct Contents {
  std::vector<Stretch> batches;
  Offset end{0};  // of the last one, or else the file's base offset
  bool is_readable = true;
};

absl::StatusOr<Contents> ContentsOf(SegmentView segment, const IndexEntry& from) {
  const EpochHistory none;
  LogScan scan;
  segment.end = Offset(INT64_MAX);
  CATAMARAN_RETURN_IF_ERROR(SegmentScan(segment, from, none, scan).Run().status());
  std::erase_if(scan.stretches, [](const Stretch& each) { return !each.has_batches(); });
  const Offset end = scan.stretches.empty() ? segment.base() : scan.stretches.back().end.offset;
  return Contents{std::move(scan.stretches), end, scan.read_error.ok()};
}

// A search from here finds one of the last batches, unless they are large or damaged.
IndexEntry NearEnd(const SegmentView& segment) {
  return {segment.base(), segment.bytes - std::min<uint64_t>(segment.bytes, 2 * kScanWindowBytes)};
}

// Whether `own`, which ascends, has all offsets of `other`: in the same epoch, or in a later one
// that the history names or can't know of.
bool Covers(const std::vector<Stretch>& own, const Stretch& other, const LogHistory& history) {
  Offset reached = other.begin.offset;
  for (const Stretch& each : own) {
    const bool is_backed =
        history.epochs.At(each.end.offset - 1) == each.epoch ||
        (history.latest_epoch != kNoLeaderEpoch && each.epoch > history.latest_epoch);
    const bool counts = each.epoch == other.epoch || (each.epoch > other.epoch && is_backed);
    if (counts && each.begin.offset <= reached) reached = std::max(reached, each.end.offset);
  }
  return reached >= other.end.offset;
}

// The scan of `segment` has stopped at `from`, since `next` begins there. If it has later offsets,
// one of the two is a stray: `next` if it adds nothing, and otherwise `segment`.
absl::StatusOr<std::optional<Stray>> FindStray(const SegmentView& segment, const IndexEntry& from,
                                               const SegmentView& next, const LogHistory& history) {
  CATAMARAN_ASSIGN_OR_RETURN(const Contents rest, ContentsOf(segment, from));
  if (rest.end <= next.base()) return std::nullopt;
  CATAMARAN_ASSIGN_OR_RETURN(const Contents other, ContentsOf(next, next.Begin()));
  // The same offsets of a compacted segment can be other records.
  const bool are_alike = segment.files->name.generation == 0 && next.files->name.generation == 0;
  const auto is_covered = [&](const Stretch& each) {
    return are_alike && Covers(rest.batches, each, history);
  };
  if (other.is_readable && std::all_of(other.batches.begin(), other.batches.end(), is_covered))
    return Stray{next.files, other.end};
  return Stray{segment.files, rest.end, rest.batches.front().begin.position};
}

}  // namespace

bool EndsSealed(const SegmentView& segment) {
  for (SegmentCursor cursor(segment, NearEnd(segment));;) {
    const auto step = cursor.Next().value_or(SegmentCursor::Step::kEnd);
    if (step != SegmentCursor::Step::kDamage) return step == SegmentCursor::Step::kBatch;
  }
}

absl::StatusOr<Offset> EndOfBatches(const SegmentView& segment) {
  CATAMARAN_ASSIGN_OR_RETURN(Contents contents, ContentsOf(segment, NearEnd(segment)));
  if (contents.batches.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(contents, ContentsOf(segment, segment.Begin()));
  }
  return contents.end;
}

absl::StatusOr<LogScan> ScanLog(std::vector<SegmentView> segments, const IndexEntry& from,
                                const LogHistory& history) {
  LogScan scan;
  for (size_t i = 0; i < segments.size();) {
    const IndexEntry begin = i == 0 ? from : segments[i].Begin();
    SegmentView& segment = scan.segments.emplace_back(std::move(segments[i++]));
    const SegmentName& name = segment.files->name;
    // A segment ends where the next one begins, whatever its file has. Only compaction merges them.
    const bool is_bounded = i < segments.size() && IsAppended(name);
    segment.end = is_bounded ? segments[i].base() : Offset(INT64_MAX);
    const size_t earlier = scan.stretches.size();
    CATAMARAN_ASSIGN_OR_RETURN(const IndexEntry reached,
                               SegmentScan(segment, begin, history.epochs, scan).Run());
    std::optional<Stray> stray;
    if (is_bounded && reached.position < segment.bytes) {
      CATAMARAN_ASSIGN_OR_RETURN(stray, FindStray(segment, reached, segments[i], history));
    }
    if (stray.has_value()) scan.strays.push_back(*stray);
    if (stray.has_value() && !stray->cut_at.has_value()) {  // once more, without the next file
      segments.erase(segments.begin() + static_cast<ptrdiff_t>(i));
      segments[--i] = std::move(segment);
      scan.segments.pop_back();
      scan.stretches.resize(earlier);
      continue;
    }
    // Compaction has merged the files within its offsets, unless one reaches beyond them.
    for (; i < segments.size() && segments[i].base() < reached.offset; ++i) {
      CATAMARAN_ASSIGN_OR_RETURN(const Offset end, EndOfBatches(segments[i]));
      if (end > reached.offset) {
        scan.strays.push_back({segments[i].files, end});
      } else {
        scan.merged.push_back(segments[i].files->name);
      }
    }
    const bool lacks_end =
        i < segments.size() ? segments[i].base() > reached.offset : segment.bytes == 0;
    if (lacks_end && reached.position >= segment.bytes) {
      scan.stretches.push_back({Stretch::Kind::kTorn, name.base, reached});
    }
  }
  return scan;
}

}  // namespace catamaran::storage
