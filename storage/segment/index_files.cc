#include "storage/segment/index_files.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::storage {
namespace {

absl::StatusOr<SparseIndex> ReadIndexFiles(const SegmentView& segment) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string offsets, ReadIndexFrame(segment, kIndexSuffix));
  CATAMARAN_ASSIGN_OR_RETURN(const std::string times, ReadIndexFrame(segment, kTimeIndexSuffix));
  CATAMARAN_ASSIGN_OR_RETURN(auto offsets_body, DecodeFrame(FileKind::kOffsetIndex, offsets));
  CATAMARAN_ASSIGN_OR_RETURN(auto times_body, DecodeFrame(FileKind::kTimeIndex, times));
  return SparseIndex::Decode(offsets_body, times_body, segment.files->name.base, segment.bytes);
}

absl::StatusOr<SparseIndex> RebuildIndex(const SegmentView& segment) {
  using Step = SegmentCursor::Step;
  SparseIndex index;
  SegmentCursor cursor(segment, segment.Begin());
  TimestampMs max_timestamp = kNoTimestamp;
  bool might_pass = false;
  for (Step last = Step::kBatch; last != Step::kEnd;) {
    CATAMARAN_ASSIGN_OR_RETURN(const Step step, cursor.Next());
    if (step == Step::kBatch) {
      IndexEntry entry = cursor.place();
      entry.max_timestamp_before = max_timestamp;
      index.MaybeAdd(entry, last == Step::kDamage ? 1 : segment.index_interval);
      max_timestamp = std::max(max_timestamp, cursor.batch().header().max_timestamp);
    } else {
      max_timestamp = TimestampMs(INT64_MAX);  // a repair can bring back any time
    }
    might_pass |= !cursor.read_error().ok();
    last = step;
  }
  // Only saves the next rebuild. If the segment was removed meanwhile, nothing is written.
  if (!might_pass && !segment.files->log.retired()) WriteSegmentIndex(segment, index).IgnoreError();
  return index;
}

}  // namespace

absl::StatusOr<std::string> ReadIndexFrame(const SegmentView& segment, std::string_view suffix) {
  const SegmentFiles& files = *segment.files;
  CATAMARAN_ASSIGN_OR_RETURN(std::string frame,
                             ReadWholeFile(files.fs, files.PathOf(suffix), kFramedFileBytesMax));
  return UnsealFrame(segment.key, std::move(frame), {files.name, segment.bytes});
}

absl::Status WriteIndexFrame(const SegmentView& segment, std::string_view suffix,
                             std::string frame) {
  const SegmentFiles& files = *segment.files;
  const std::string path = files.PathOf(suffix);
  const absl::Status written = WriteFileAtomically(
      files.fs, path, SealFrame(segment.key, std::move(frame), {files.name, segment.bytes}));
  // Otherwise the index of a former segment with this name could be taken for this one's.
  return ReasonOf(written) == Reason::kStorageFull ? IfThere(files.fs.Remove(path)) : written;
}

absl::StatusOr<std::shared_ptr<const SparseIndex>> LoadSegmentIndex(const SegmentView& segment) {
  CacheSlot& cache = segment.files->index;
  if (auto cached = cache.Get<const SparseIndex>()) return cached;
  absl::StatusOr<SparseIndex> index = ReadIndexFiles(segment);
  if (!index.ok()) index = RebuildIndex(segment);
  CATAMARAN_RETURN_IF_ERROR(index.status());
  auto shared = std::make_shared<SparseIndex>(*std::move(index));
  cache.Put(shared, shared->memory_bytes() + sizeof(SparseIndex));
  return shared;
}

absl::Status WriteSegmentIndex(const SegmentView& segment, const SparseIndex& index) {
  CATAMARAN_RETURN_IF_ERROR(WriteIndexFrame(
      segment, kIndexSuffix, EncodeFrame(FileKind::kOffsetIndex, index.EncodeOffsets())));
  return WriteIndexFrame(segment, kTimeIndexSuffix,
                         EncodeFrame(FileKind::kTimeIndex, index.EncodeTimes()));
}

}  // namespace catamaran::storage
