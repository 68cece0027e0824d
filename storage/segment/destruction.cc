#include "storage/segment/destruction.h"

#include <vector>

#include "absl/functional/function_ref.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {
namespace {

thread_local std::optional<Cause> running_destruction;

absl::Status Because(Cause cause, absl::FunctionRef<absl::Status()> destroy) {
  running_destruction = cause;
  absl::Status status = destroy();
  running_destruction.reset();
  return status;
}

}  // namespace

absl::Status Destroy(FileSystem& fs, const std::string& path, Cause cause) {
  return Because(cause, [&] { return IfThere(fs.Remove(path)); });
}

absl::Status Destroy(File& file, uint64_t from, Cause cause) {
  return Because(cause, [&] { return file.Truncate(from); });
}

std::optional<Cause> RunningDestruction() { return running_destruction; }

absl::Status RemoveIndexes(const SegmentFiles& files) {
  for (std::string_view suffix : {kIndexSuffix, kTimeIndexSuffix, kAbortedSuffix}) {
    CATAMARAN_RETURN_IF_ERROR(IfThere(files.fs.Remove(files.PathOf(suffix))));
  }
  return absl::OkStatus();
}

absl::Status DestroySegment(SegmentFiles& files, Cause cause) {
  files.log.MarkRemoved();
  for (std::string_view suffix : kSegmentSuffixes) {
    CATAMARAN_RETURN_IF_ERROR(Destroy(files.fs, files.PathOf(suffix), cause));
  }
  return absl::OkStatus();
}

// From the last segment to the first, so that the remains after a crash have no break.
absl::Status EmptyLogDirectory(FileSystem& fs, const std::string& directory, Cause cause) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> listing, fs.List(directory));
  for (auto it = listing.rbegin(); it != listing.rend(); ++it) {
    if (it->name == kTopicIdFile) continue;
    CATAMARAN_RETURN_IF_ERROR(Destroy(fs, Cat(directory, "/", it->name), cause));
  }
  return absl::OkStatus();
}

absl::Status RemoveEmptiedDirectory(FileSystem& fs, const std::string& directory) {
  CATAMARAN_RETURN_IF_ERROR(IfThere(fs.Remove(Cat(directory, "/", kTopicIdFile))));
  return fs.RemoveDirectory(directory);
}

absl::Status DestroyLogDirectory(FileSystem& fs, const std::string& directory, Cause cause) {
  const absl::Status emptied = EmptyLogDirectory(fs, directory, cause);
  if (absl::IsNotFound(emptied)) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(emptied);
  CATAMARAN_RETURN_IF_ERROR(fs.SyncDirectory(directory));
  CATAMARAN_RETURN_IF_ERROR(RemoveEmptiedDirectory(fs, directory));
  return fs.SyncDirectory(ParentDirectory(directory));
}

}  // namespace catamaran::storage
