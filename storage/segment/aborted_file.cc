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

absl::StatusOr<AbortedIndex> RebuildAbortedIndex(const SegmentView& view) {
  AbortedIndexBuilder builder;
  for (SegmentCursor cursor(view, view.Begin());;) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool more, cursor.NextIntact());
    if (!more) break;
    builder.Add(cursor.bytes(), cursor.header());
  }
  Segment segment;
  segment.base = view.files->name.base;
  segment.bytes = view.bytes;
  segment.aborted = builder.index();
  // Only saves the next rebuild.
  if (!view.files->log.retired()) {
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

absl::StatusOr<std::shared_ptr<const AbortedIndex>> LoadAbortedIndex(const SegmentView& segment) {
  CacheSlot& cache = segment.files->aborted;
  if (auto cached = cache.Get<const AbortedIndex>()) return cached;
  absl::StatusOr<AbortedIndex> index = ReadAbortedFile(segment);
  if (!index.ok()) index = RebuildAbortedIndex(segment);
  CATAMARAN_RETURN_IF_ERROR(index.status());
  auto shared = std::make_shared<AbortedIndex>(*std::move(index));
  cache.Put(shared, shared->memory_bytes() + sizeof(AbortedIndex));
  return shared;
}

}  // namespace catamaran::storage
