#include "storage/segment/aborted_file.h"

#include <utility>

#include "base/error.h"
#include "storage/segment/checkpoint_file.h"
#include "storage/segment/segment_walk.h"

namespace catamaran::storage {
namespace {

absl::StatusOr<AbortedIndex> ReadAbortedFile(const Segment& segment) {
  CATAMARAN_ASSIGN_OR_RETURN(
      const std::string file,
      ReadWholeFile(segment.files->fs, segment.files->PathOf(kAbortedSuffix), kFramedFileBytesMax));
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view body,
                             DecodeFrame(FileKind::kAbortedIndex, file));
  ByteReader reader(body);
  const Offset base(reader.ReadBigEndian<int64_t>());
  const auto bytes = reader.ReadBigEndian<uint64_t>();
  if (base != segment.base || bytes != segment.bytes) reader.Fail();
  return AbortedIndex::DecodeFrom(&reader);
}

absl::StatusOr<AbortedIndex> RebuildAbortedIndex(const Segment& segment,
                                                 const TopicPartitionId& partition) {
  AbortedIndexBuilder builder;
  SegmentWalk walk(segment, partition);
  while (true) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool more, walk.Next());
    if (!more) return builder.index();
    builder.Add(walk.bytes(), walk.header());
  }
}

}  // namespace

std::string EncodeAbortedFile(const Segment& segment) {
  std::string body;
  AppendBigEndian<int64_t>(&body, segment.base.value());
  AppendBigEndian<uint64_t>(&body, segment.bytes);
  segment.aborted.EncodeTo(&body);
  return EncodeFrame(FileKind::kAbortedIndex, body);
}

absl::Status WriteAbortedFileIfThereIsRoom(const SegmentFiles& files, std::string_view content) {
  const std::string path = files.PathOf(kAbortedSuffix);
  const absl::Status written = WriteFileAtomically(files.fs, path, content);
  if (ReasonOf(written) != Reason::kStorageFull) return written;
  // Otherwise the file of a former segment with this name could be taken for this one's.
  const absl::Status removed = files.fs.Remove(path);
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

absl::StatusOr<std::shared_ptr<const AbortedIndex>> LoadAbortedIndex(
    const std::shared_ptr<SegmentFiles>& files, uint64_t segment_bytes,
    const TopicPartitionId& partition) {
  if (auto cached = files->aborted.Get<const AbortedIndex>()) return cached;
  Segment segment;
  segment.base = files->name.base;
  segment.bytes = segment_bytes;
  segment.files = files;
  absl::StatusOr<AbortedIndex> index = ReadAbortedFile(segment);
  if (!index.ok()) {
    CATAMARAN_ASSIGN_OR_RETURN(segment.aborted, RebuildAbortedIndex(segment, partition));
    // Only saves the next rebuild.
    if (!files->log.retired()) {
      WriteAbortedFileIfThereIsRoom(*files, EncodeAbortedFile(segment)).IgnoreError();
    }
    index = std::move(segment.aborted);
  }
  auto shared = std::make_shared<AbortedIndex>(*std::move(index));
  files->aborted.Put(shared, shared->memory_bytes() + sizeof(AbortedIndex));
  return shared;
}

}  // namespace catamaran::storage
