#include "storage/log/aside_copy.h"

#include <algorithm>
#include <string>

#include "base/error.h"
#include "storage/aside.h"
#include "storage/log/log_impl.h"

namespace catamaran::storage {
namespace {

uint64_t EndOf(const AsideCopy& copy, const SegmentFiles& files) {
  const auto end = copy.ends.find(files.name);
  return end == copy.ends.end() ? UINT64_MAX : end->second;
}

// A missing file is damage, and stays so in the copy. The identity is written last: without it, the
// copy counts as incomplete.
absl::Status WriteCopy(FileSystem& fs, const AsideCopy& copy, const LogIdentity& place) {
  CATAMARAN_RETURN_IF_ERROR(DestroyLogDirectory(fs, place.directory, Cause::kUnfinished));
  CATAMARAN_RETURN_IF_ERROR(fs.MakeDirectory(place.directory));
  for (const auto& files : copy.segments) {
    const SegmentFiles to(fs, place.directory, files->name);
    const uint64_t skipped = files == copy.segments.front() ? copy.skipped_bytes : 0;
    CATAMARAN_RETURN_IF_ERROR(
        IfThere(CopyBytes(fs, files->log, to.log.path(), skipped, EndOf(copy, *files))));
  }
  HistoryEnd end;
  CATAMARAN_RETURN_IF_ERROR(
      WriteFileAtomically(fs, PathIn(place, kHistoryFile), EncodeHistory(copy.history, &end)));
  CATAMARAN_RETURN_IF_ERROR(WriteLogStart(fs, place, copy.history.key, copy.start));
  if (copy.is_rival) CATAMARAN_RETURN_IF_ERROR(MarkAsRival(fs, place.directory, Rivalry::kOwnLog));
  return MakeLogDirectory(fs, place.directory, place.partition);
}

}  // namespace

absl::Status CopyBytes(FileSystem& fs, PooledFile& from, const std::string& path, uint64_t at,
                       uint64_t end) {
  CATAMARAN_ASSIGN_OR_RETURN(uint64_t size, from.Size());
  size = std::min(size, end);
  CATAMARAN_ASSIGN_OR_RETURN(const std::shared_ptr<File> to, fs.Open(path, OpenMode::kCreateNew));
  FileWindow window(from, size, kScanWindowBytes, kReadTriesBeforeChange);
  while (at < size) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view piece, window.At(at, kScanWindowBytes));
    if (!piece.empty()) CATAMARAN_RETURN_IF_ERROR(to->WriteAt(at, piece));
    at = piece.empty() ? NextBlock(at) : at + piece.size();
  }
  return to->SyncData();
}

absl::Status CheckRoomForCopy(FileSystem& fs, uint64_t bytes) {
  constexpr uint64_t kSpareBytesMax = 64 << 20;
  CATAMARAN_ASSIGN_OR_RETURN(const FreeSpace space, fs.GetFreeSpace());
  if (space.free_bytes >= bytes + std::min(bytes, kSpareBytesMax)) return absl::OkStatus();
  return MakeError(Reason::kStorageFull, "The disk has no room for the records to set aside.");
}

absl::Status AsideCopy::Write(FileSystem& fs, const LogIdentity& of) const {
  uint64_t bytes = 0;
  for (const auto& files : segments) {
    bytes += std::min(files->log.Size().value_or(0), EndOf(*this, *files));
  }
  CATAMARAN_RETURN_IF_ERROR(CheckRoomForCopy(fs, bytes - std::min(bytes, skipped_bytes)));
  CATAMARAN_ASSIGN_OR_RETURN(const std::string place, MakePlaceAside(fs, of.directory));
  const absl::Status copied = WriteCopy(fs, *this, {place, of.partition});
  if (!copied.ok())
    DestroyLogDirectory(fs, place, Cause::kUnfinished).IgnoreError();  // it might fill the disk
  return copied;
}

}  // namespace catamaran::storage
