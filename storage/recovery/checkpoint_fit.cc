#include "storage/recovery/checkpoint_fit.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "storage/log/generation.h"

namespace catamaran::storage {
namespace {

bool WasCompactedSince(const LogDirectory& directory, const LogCheckpoint& checkpoint) {
  int32_t listed = 0;
  for (const CheckpointSegment& row : checkpoint.segments) {
    if (!IsAppended(row.name())) listed = std::max(listed, row.generation);
  }
  return absl::c_any_of(directory.segments(), [listed](const SegmentName& name) {
    return !IsAppended(name) && name.generation > listed;
  });
}

// Whether the checkpoint's last batch might have been replaced. The history tells, or else the
// batch itself. If neither is left, nothing vouches for the checkpoint.
absl::StatusOr<bool> EndsOtherwise(const LogDirectory& directory, const LogCheckpoint& checkpoint,
                                   const CheckpointContext& log) {
  const LeaderEpoch epoch = checkpoint.epochs.last_epoch();
  const CheckpointSegment& last = checkpoint.segments.back();
  if (log.history != nullptr && epoch <= log.history->latest_epoch) {
    return log.history->epochs.At(checkpoint.end - 1) != epoch;
  }
  const SegmentView segment = directory.ViewOf(last.name(), log.key);
  SegmentCursor cursor(segment, checkpoint.last_index.FloorOffset(last.end, segment.Begin()));
  CATAMARAN_ASSIGN_OR_RETURN(const SegmentCursor::Step step, cursor.SeekTo(last.end - 1));
  return step != SegmentCursor::Step::kBatch || cursor.batch().header().leader_epoch != epoch;
}

}  // namespace

bool EndsAsCheckpoint(const LogDirectory& directory, const LogCheckpoint& checkpoint) {
  if (directory.segments().empty()) return checkpoint.segments.empty();
  if (checkpoint.segments.empty()) return false;
  const CheckpointSegment& last = checkpoint.segments.back();
  return directory.segments().back() == last.name() && directory.SizeOf(last.name()) == last.bytes;
}

absl::StatusOr<CheckpointFit> FitOf(const LogDirectory& directory, const LogCheckpoint& checkpoint,
                                    const CheckpointContext& log) {
  if (checkpoint.segments.empty()) return CheckpointFit::kFits;
  const bool was_compacted_since = WasCompactedSince(directory, checkpoint);
  const CheckpointSegment& last = checkpoint.segments.back();
  if (checkpoint.end <= log.log_start) {
    const bool is_older = directory.Has(SegmentFileName(last.name(), kLogSuffix)) &&
                          directory.SizeOf(last.name()) < last.bytes;
    return was_compacted_since || is_older ? CheckpointFit::kOfOtherFiles : CheckpointFit::kFits;
  }
  for (const CheckpointSegment& row : checkpoint.segments) {
    if (row.end <= log.log_start) continue;
    const uint64_t size = directory.SizeOf(row.name());
    if (&row == &last && size < row.bytes) return CheckpointFit::kEndIsGone;
    if ((size < row.bytes && was_compacted_since) || (size > row.bytes && &row != &last)) {
      return CheckpointFit::kOfOtherFiles;
    }
  }
  if (log.is_untouched || last.batches == 0) return CheckpointFit::kFits;
  CATAMARAN_ASSIGN_OR_RETURN(const bool differs, EndsOtherwise(directory, checkpoint, log));
  return differs ? CheckpointFit::kOfOtherFiles : CheckpointFit::kFits;
}

}  // namespace catamaran::storage
