#include "storage/log/recovery_scan.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/error.h"
#include "storage/log/damaged_place.h"
#include "storage/log/generation.h"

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
    const BatchHeader& header = cursor_.header();
    const SealNotes notes = cursor_.notes();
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

// What a file has from some place on, if no other file ends it.
struct Contents {
  std::vector<Stretch> batches;
  IndexEntry reached;
  bool is_readable = true;
};

absl::StatusOr<Contents> ContentsOf(SegmentView segment, const IndexEntry& from) {
  const EpochHistory none;
  LogScan scan;
  segment.end = Offset(INT64_MAX);
  CATAMARAN_ASSIGN_OR_RETURN(const IndexEntry reached,
                             SegmentScan(segment, from, none, scan).Run());
  std::erase_if(scan.stretches, [](const Stretch& each) { return !each.has_batches(); });
  return Contents{std::move(scan.stretches), reached, scan.read_error.ok()};
}

// What the next file is to a segment that has its first offset.
enum class NextFile : uint8_t {
  kItsEnd,
  kCopy,      // the segment has each of its batches, and reaches as far as its damage
  kReplaced,  // where they first differ, the history speaks for the segment
};

// `other` is in the first of the `later` files. If they have an epoch that neither the history nor
// `own` reaches, these two might be the older ones.
absl::StatusOr<bool> HasReplaced(const BatchHeader& own, const BatchHeader& other,
                                 std::span<const SegmentView> later, const LogHistory& history) {
  if (!IsBackedBy(history, own)) return false;
  if (own.leader_epoch <= other.leader_epoch && IsBackedBy(history, other)) return false;
  const LeaderEpoch known = std::max(history.latest_epoch, own.leader_epoch);
  for (const SegmentView& file : later) {
    CATAMARAN_ASSIGN_OR_RETURN(const Contents contents, ContentsOf(file, file.Begin()));
    for (const Stretch& each : contents.batches) {
      if (each.epoch > known) return false;
    }
  }
  return true;
}

// Goes through the batches of the first of the `later` files. Those of `segment` end at the
// position `end`.
absl::StatusOr<NextFile> CompareBatches(SegmentView segment, uint64_t end,
                                        std::span<const SegmentView> later,
                                        const LogHistory& history) {
  using Step = SegmentCursor::Step;
  SegmentView next = later.front();
  segment.end = next.end = Offset(INT64_MAX);
  SegmentCursor own(segment, segment.Begin());
  CATAMARAN_ASSIGN_OR_RETURN(Step found, own.SeekTo(next.files->name.base));
  const bool reaches_as_far = own.place().position + next.bytes <= end;
  for (SegmentCursor other(next, next.Begin());;) {
    CATAMARAN_ASSIGN_OR_RETURN(const Step step, other.Next());
    if (!other.read_error().ok()) return NextFile::kItsEnd;
    if (step == Step::kEnd) return reaches_as_far ? NextFile::kCopy : NextFile::kItsEnd;
    if (step == Step::kDamage) continue;
    const Offset offset = other.place().offset;
    while (found == Step::kDamage || (found == Step::kBatch && own.next_place().offset <= offset)) {
      CATAMARAN_ASSIGN_OR_RETURN(found, own.Next());
    }
    if (found == Step::kEnd || own.place().offset > offset) return NextFile::kItsEnd;
    if (own.bytes() == other.bytes()) continue;
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_replaced,
                               HasReplaced(own.header(), other.header(), later, history));
    return is_replaced ? NextFile::kReplaced : NextFile::kItsEnd;
  }
}

// Whether the first of the `later` files must not end `segment`, whose scan has stopped at `from`.
// The batches of the file that yields become surplus.
absl::StatusOr<bool> IsStray(std::span<const SegmentView> later, const SegmentView& segment,
                             const IndexEntry& from, const LogHistory& history,
                             std::vector<Surplus>& surplus) {
  const SegmentView& next = later.front();
  CATAMARAN_ASSIGN_OR_RETURN(Contents rest, ContentsOf(segment, from));
  if (rest.reached.offset <= next.files->name.base) return false;
  CATAMARAN_ASSIGN_OR_RETURN(Contents in_next, ContentsOf(next, next.Begin()));
  const bool are_readable = rest.is_readable && in_next.is_readable;
  if (are_readable && in_next.reached.position == 0) return true;  // it has no batch of this log
  NextFile is = NextFile::kItsEnd;
  if (are_readable && !in_next.batches.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(is, CompareBatches(segment, rest.reached.position, later, history));
  }
  if (is == NextFile::kItsEnd) {
    if (!rest.batches.empty()) surplus.push_back({segment.files, std::move(rest.batches)});
    return false;
  }
  surplus.push_back({next.files, std::move(in_next.batches),
                     is == NextFile::kCopy ? Surplus::Kind::kCopy : Surplus::Kind::kReplaced});
  return true;
}

// `merged` begins within a segment that compaction has written up to `end`. It reaches further only
// if one of the two is an older or a damaged file.
absl::Status PassMerged(const SegmentView& merged, Offset end, LogScan& scan) {
  CATAMARAN_ASSIGN_OR_RETURN(Contents contents, ContentsOf(merged, merged.Begin()));
  std::erase_if(contents.batches, [end](const Stretch& each) { return each.end.offset <= end; });
  if (!contents.batches.empty())
    scan.surplus.push_back({merged.files, std::move(contents.batches)});
  return absl::OkStatus();
}

}  // namespace

bool EndsSealed(const SegmentView& segment) {
  // The last batch can be torn.
  const uint64_t near_end = segment.bytes - std::min<uint64_t>(segment.bytes, 2 * kScanWindowBytes);
  for (SegmentCursor cursor(segment, {segment.files->name.base, near_end});;) {
    const auto step = cursor.Next().value_or(SegmentCursor::Step::kEnd);
    if (step != SegmentCursor::Step::kDamage) return step == SegmentCursor::Step::kBatch;
  }
}

bool IsBackedBy(const LogHistory& history, const BatchHeader& batch) {
  return history.epochs.At(batch.last_offset()) == batch.leader_epoch ||
         (history.latest_epoch != kNoLeaderEpoch && batch.leader_epoch > history.latest_epoch);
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
    segment.end = is_bounded ? segments[i].files->name.base : Offset(INT64_MAX);
    const size_t earlier = scan.stretches.size();
    CATAMARAN_ASSIGN_OR_RETURN(const IndexEntry reached,
                               SegmentScan(segment, begin, history.epochs, scan).Run());
    if (is_bounded && (reached.position < segment.bytes || reached.offset > segment.end)) {
      CATAMARAN_ASSIGN_OR_RETURN(
          const bool is_stray,
          IsStray(std::span(segments).subspan(i), segment, reached, history, scan.surplus));
      if (is_stray) {  // once more, without it
        segments.erase(segments.begin() + static_cast<ptrdiff_t>(i));
        segments[--i] = std::move(segment);
        scan.segments.pop_back();
        scan.stretches.resize(earlier);
        continue;
      }
    }
    for (; i < segments.size() && segments[i].files->name.base < reached.offset; ++i) {
      if (is_bounded) return DamagedSegment(*segment.files, 0, "another segment begins within it.");
      CATAMARAN_RETURN_IF_ERROR(PassMerged(segments[i], reached.offset, scan));
    }
    const bool lacks_end =
        i < segments.size() ? segments[i].files->name.base > reached.offset : segment.bytes == 0;
    if (lacks_end && reached.position >= segment.bytes) {
      scan.stretches.push_back({Stretch::Kind::kTorn, name.base, reached});
    }
  }
  return scan;
}

}  // namespace catamaran::storage
