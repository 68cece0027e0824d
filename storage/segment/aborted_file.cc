#include "storage/segment/aborted_file.h"

#include <utility>

#include "base/error.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::storage {
namespace {

absl::StatusOr<AbortedIndex> ReadAbortedFile(const SegmentView& segment) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string file, ReadIndexFrame(segment, kAbortedSuffix));
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view body,
                             DecodeFrame(FileKind::kAbortedIndex, file));
  ByteReader reader(body);
  const Offset base(reader.ReadBigEndian<int64_t>());
  const auto bytes = reader.ReadBigEndian<uint64_t>();
  if (base != segment.files->name.base || bytes != segment.bytes) reader.Fail();
  return AbortedIndex::DecodeFrom(&reader);
}

absl::StatusOr<AbortedIndex> RebuildAbortedIndex(const SegmentView& view, Offset log_start) {
  AbortedIndexBuilder builder;
  bool is_whole = true;
  for (SegmentCursor cursor(view, view.Begin());;) {
    using Step = SegmentCursor::Step;
    CATAMARAN_ASSIGN_OR_RETURN(Step step, cursor.Next());
    if (step == Step::kDamage && cursor.place().offset < log_start) {  // nobody repairs that
      CATAMARAN_ASSIGN_OR_RETURN(step, cursor.Next());
      if (cursor.place().offset > log_start) return cursor.DamageError();
      is_whole = false;
    }
    if (step == Step::kDamage) return cursor.DamageError();
    if (step == Step::kEnd) break;
    builder.Add(cursor.batch().bytes(), cursor.batch().header());
  }
  Segment segment;
  segment.base = view.files->name.base;
  segment.bytes = view.bytes;
  segment.aborted = builder.index();
  // Only saves the next rebuild.
  if (is_whole && !view.files->log.retired()) {
    WriteIndexFrame(view, kAbortedSuffix, EncodeAbortedFile(segment)).IgnoreError();
  }
  return std::move(segment.aborted);
}

}  // namespace

std::string EncodeAbortedFile(const Segment& segment) {
  std::string body;
  AppendBigEndian<int64_t>(&body, segment.base.value());
  AppendBigEndian<uint64_t>(&body, segment.bytes);
  segment.aborted.EncodeTo(&body);
  return EncodeFrame(FileKind::kAbortedIndex, body);
}

absl::StatusOr<std::shared_ptr<const AbortedIndex>> LoadAbortedIndex(const SegmentView& segment,
                                                                     Offset log_start) {
  CacheSlot& cache = segment.files->aborted;
  if (auto cached = cache.Get<const AbortedIndex>()) return cached;
  absl::StatusOr<AbortedIndex> index = ReadAbortedFile(segment);
  if (!index.ok()) index = RebuildAbortedIndex(segment, log_start);
  CATAMARAN_RETURN_IF_ERROR(index.status());
  auto shared = std::make_shared<AbortedIndex>(*std::move(index));
  cache.Put(shared, shared->memory_bytes() + sizeof(AbortedIndex));
  return shared;
}

}  // namespace catamaran::storage
