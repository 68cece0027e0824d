#include "storage/log/torn_ends.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "storage/log/aside_copy.h"
#include "storage/segment/file_window.h"

namespace catamaran::storage {
namespace {

constexpr std::string_view kTornEnding = ".torn";

absl::StatusOr<int32_t> UnusedTornNumber(const SegmentFiles& files) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<TornFile> all,
                             ListTornFiles(files.fs, files.directory));
  int32_t highest = 0;
  for (const TornFile& each : all) highest = std::max(highest, each.number);
  return highest + 1;
}

}  // namespace

std::string TornSuffix(int32_t number) { return Cat(kLogSuffix, ".", number, kTornEnding); }

std::optional<TornFile> ParseTornFileName(std::string_view name) {
  if (!name.ends_with(kTornEnding)) return std::nullopt;
  const std::string_view stem = name.substr(0, name.size() - kTornEnding.size());
  const int32_t number = ParseNumber<int32_t>(stem.substr(stem.rfind('.') + 1)).value_or(0);
  const std::optional<SegmentName> segment = ParseSegmentFileName(name, TornSuffix(number));
  if (number < 1 || number == INT32_MAX || !segment.has_value()) return std::nullopt;
  return TornFile{*segment, number};
}

absl::StatusOr<std::vector<TornFile>> ListTornFiles(FileSystem& fs, const std::string& directory) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> listing, fs.List(directory));
  std::vector<TornFile> all;
  for (const FileInfo& file : listing) {
    if (const auto torn = ParseTornFileName(file.name)) all.push_back(*torn);
  }
  return all;
}

absl::Status TornEnd::TakeSegment(SegmentFiles& files) {
  if (keeping_ == Keeping::kInPlace) return absl::OkStatus();
  if (keeping_ == Keeping::kNever) return DestroySegment(files, Cause::kTorn);
  CATAMARAN_ASSIGN_OR_RETURN(const bool is_blank, HasOnlyZeros(files.log, 0));
  if (is_blank) return DestroySegment(files, Cause::kNoBatch);
  CATAMARAN_ASSIGN_OR_RETURN(const int32_t number, NumberFor(files));
  CATAMARAN_RETURN_IF_ERROR(RemoveIndexes(files));
  files.log.MarkRemoved();
  const absl::Status renamed = files.fs.Rename(files.log.path(), files.PathOf(TornSuffix(number)));
  if (MayDropAfter(renamed)) return DestroySegment(files, Cause::kTorn);
  CATAMARAN_RETURN_IF_ERROR(renamed);
  number_ = number;
  return Destroy(files.fs, files.PathOf(kOriginalSuffix), Cause::kKeptAside);
}

absl::Status TornEnd::TakeRest(SegmentFiles& files, uint64_t from) {
  if (keeping_ == Keeping::kInPlace) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const Cause cause, Keep(files, from));
  return Destroy(files.log, from, cause);
}

absl::StatusOr<int32_t> TornEnd::NumberFor(const SegmentFiles& files) const {
  return number_ > 0 ? number_ : UnusedTornNumber(files);
}

// Returns why the bytes can leave the segment now.
absl::StatusOr<Cause> TornEnd::Keep(SegmentFiles& files, uint64_t from) {
  if (keeping_ == Keeping::kNever) return Cause::kTorn;
  CATAMARAN_ASSIGN_OR_RETURN(const bool is_blank, HasOnlyZeros(files.log, from));
  if (is_blank) return Cause::kNoBatch;
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t size, files.log.Size());
  CATAMARAN_ASSIGN_OR_RETURN(const int32_t number, NumberFor(files));
  const std::string path = files.PathOf(TornSuffix(number));
  absl::Status copied = CheckRoomForCopy(files.fs, size - from);
  if (copied.ok()) copied = CopyBytes(files.fs, files.log, path, from, size);
  if (copied.ok()) {
    number_ = number;
    CATAMARAN_RETURN_IF_ERROR(files.fs.SyncDirectory(files.directory));
    return Cause::kKeptAside;
  }
  Destroy(files.fs, path, Cause::kUnfinished).IgnoreError();  // it might fill the disk
  if (MayDropAfter(copied)) return Cause::kTorn;
  return copied;
}

bool TornEnd::MayDropAfter(const absl::Status& error) const {
  return keeping_ == Keeping::kIfRoom && ReasonOf(error) == Reason::kStorageFull;
}

absl::Status DestroyTornEnds(FileSystem& fs, const std::string& directory, Cause cause,
                             absl::FunctionRef<bool(const TornFile&)> goes) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<TornFile> all, ListTornFiles(fs, directory));
  for (const TornFile& each : all) {
    if (!goes(each)) continue;
    const std::string name = SegmentFileName(each.segment, TornSuffix(each.number));
    CATAMARAN_RETURN_IF_ERROR(Destroy(fs, Cat(directory, "/", name), cause));
  }
  return absl::OkStatus();
}

absl::Status CreateSegment(SegmentFiles& files) {
  const absl::Status created = files.log.Create();
  if (!absl::IsAlreadyExists(created)) return created;
  CATAMARAN_RETURN_IF_ERROR(TornEnd(TornEnd::Keeping::kAlways).TakeSegment(files));
  return files.log.Create();
}

}  // namespace catamaran::storage
