#include "storage/recovery/log_directory.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "storage/log/log_state.h"

namespace catamaran::storage {

absl::StatusOr<LogDirectory> LogDirectory::List(FileSystem& fs, LogIdentity identity) {
  LogDirectory directory(fs, std::move(identity));
  const auto listing = fs.List(directory.identity_.directory);
  if (absl::IsNotFound(listing.status())) return directory;
  CATAMARAN_RETURN_IF_ERROR(listing.status());
  for (const FileInfo& info : *listing) {
    if (info.is_directory) continue;
    directory.sizes_[info.name] = info.size;
    if (const auto name = ParseSegmentFileName(info.name, kLogSuffix))
      directory.segments_.push_back(*name);
  }
  std::sort(directory.segments_.begin(), directory.segments_.end());
  return directory;
}

uint64_t LogDirectory::SizeOf(std::string_view name) const {
  const auto it = sizes_.find(name);
  return it == sizes_.end() ? 0 : it->second;
}

absl::StatusOr<std::string> LogDirectory::ReadSmallFile(std::string_view name) const {
  for (int tries = 0; tries < kReadTriesBeforeChange; ++tries) {
    absl::StatusOr<std::string> file = ReadWholeFile(*fs_, PathOf(name), kSmallFileBytesMax);
    if (ReasonOf(file.status()) != Reason::kStorageFailed) return file;
  }
  return "";
}

std::shared_ptr<SegmentFiles> LogDirectory::FilesOf(const SegmentName& segment) const {
  return std::make_shared<SegmentFiles>(*fs_, identity_.directory, segment);
}

SegmentView LogDirectory::ViewOf(std::shared_ptr<SegmentFiles> files, const LogKey& key) const {
  const uint64_t size = SizeOf(files->name);
  return {.files = std::move(files),
          .key = key,
          .end = Offset(INT64_MAX),
          .bytes = size,
          .purpose = SegmentView::Purpose::kRecovery};
}

absl::Status LogDirectory::Refusal(std::string_view what) const {
  return MakeError(Reason::kCorruptLog,
                   Cat("The log in ", identity_.directory, " is damaged: ", what,
                       " Nothing was changed. Copy the replica again from another broker, or "
                       "restore the directory."),
                   {{"directory", identity_.directory}});
}

}  // namespace catamaran::storage
