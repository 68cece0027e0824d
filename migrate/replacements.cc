#include "migrate/replacements.h"

#include <algorithm>
#include <memory>

#include "base/error.h"
#include "base/text.h"
#include "storage/segment/file_window.h"

namespace catamaran::migrate {
namespace {

std::string TemporaryOf(const std::string& path) { return Cat(path, storage::kUnfinishedSuffix); }

}  // namespace

Replacements::~Replacements() {
  for (const std::string& path : paths_) fs_.Remove(TemporaryOf(path)).IgnoreError();
}

absl::StatusOr<std::shared_ptr<File>> Replacements::Begin(const std::string& path, uint64_t bytes) {
  bytes = storage::NextBlock(bytes);
  if (bytes_ + bytes > kUncommittedBytesMax) CATAMARAN_RETURN_IF_ERROR(Commit());
  bytes_ += bytes;
  const std::string temporary = TemporaryOf(paths_.emplace_back(path));
  absl::StatusOr<std::shared_ptr<File>> file = fs_.Open(temporary, OpenMode::kCreateNew);
  if (!absl::IsAlreadyExists(file.status())) return file;
  CATAMARAN_RETURN_IF_ERROR(fs_.Remove(temporary));  // a crash has left it
  return fs_.Open(temporary, OpenMode::kCreateNew);
}

absl::Status Replacements::End(File& file) {
  return fs_.SyncAllIsReliable() ? absl::OkStatus() : file.SyncData();
}

absl::Status Replacements::Add(const std::string& path, std::string_view content) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, Begin(path, content.size()));
  CATAMARAN_RETURN_IF_ERROR(file->WriteAt(0, content));
  return End(*file);
}

absl::Status Replacements::Add(const std::string& path, File& from, uint64_t begin, uint64_t end,
                               const std::function<void(uint64_t)>& on_copied) {
  const uint64_t bytes = end - begin;
  CATAMARAN_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, Begin(path, bytes));
  const size_t piece_bytes = std::min<uint64_t>(bytes, storage::kScanWindowBytes);
  const auto piece = std::make_unique_for_overwrite<char[]>(piece_bytes);
  for (uint64_t at = 0; at < bytes;) {
    const size_t wanted = std::min<uint64_t>(piece_bytes, bytes - at);
    CATAMARAN_ASSIGN_OR_RETURN(const size_t got, from.ReadAt(begin + at, piece.get(), wanted));
    if (got < wanted) return MakeError(Reason::kStorageFailed, Cat(path, " has become shorter."));
    CATAMARAN_RETURN_IF_ERROR(file->WriteAt(at, std::string_view(piece.get(), got)));
    // The disk works meanwhile, and the quorum's syncs don't wait for a whole segment.
    if (got == storage::kScanWindowBytes) file->StartWriteback(at, got);
    at += got;
    on_copied(got);
  }
  return End(*file);
}

absl::Status Replacements::Commit() {
  if (paths_.empty()) return absl::OkStatus();
  const bool shares_syncs = fs_.SyncAllIsReliable();
  if (shares_syncs) CATAMARAN_RETURN_IF_ERROR(fs_.SyncAll());
  for (; !paths_.empty(); paths_.pop_back()) {
    const std::string& path = paths_.back();
    CATAMARAN_RETURN_IF_ERROR(fs_.Rename(TemporaryOf(path), path));
    if (!shares_syncs) CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(ParentDirectory(path)));
  }
  bytes_ = 0;
  return shares_syncs ? fs_.SyncAll() : absl::OkStatus();
}

}  // namespace catamaran::migrate
