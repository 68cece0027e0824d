#include "storage/segment/segment.h"

#include <cstdio>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::storage {
namespace {

constexpr size_t kOffsetDigits = 20;

std::optional<int64_t> ParseDigits(std::string_view digits) {
  int64_t value = 0;
  if (digits.find_first_not_of("0123456789") != std::string_view::npos ||
      !absl::SimpleAtoi(ToAbsl(digits), &value)) {
    return std::nullopt;
  }
  return value;
}

}  // namespace

std::string SegmentFileName(const SegmentName& name, std::string_view suffix) {
  char digits[kOffsetDigits + 1];
  std::snprintf(digits, sizeof(digits), "%020lld", static_cast<long long>(name.base.value()));
  return name.generation == 0 ? Cat(digits, suffix) : Cat(digits, ".", name.generation, suffix);
}

std::optional<SegmentName> ParseSegmentFileName(std::string_view name, std::string_view suffix) {
  if (name.size() < kOffsetDigits + suffix.size() || !name.ends_with(suffix)) return std::nullopt;
  SegmentName parsed;
  const auto base = ParseDigits(name.substr(0, kOffsetDigits));
  if (!base.has_value()) return std::nullopt;
  parsed.base = Offset(*base);
  std::string_view rest = name.substr(kOffsetDigits);
  rest.remove_suffix(suffix.size());
  if (!rest.empty()) {
    const auto generation = rest[0] == '.' ? ParseDigits(rest.substr(1)) : std::nullopt;
    if (!generation.has_value() || *generation < 1 || *generation > INT32_MAX) return std::nullopt;
    parsed.generation = static_cast<int32_t>(*generation);
  }
  // Accepts only the canonical form of a name.
  return SegmentFileName(parsed, suffix) == name ? std::optional(parsed) : std::nullopt;
}

PooledFile::PooledFile(FileSystem& fs, std::string path)
    : fs_(fs), path_(std::move(path)), slot_(FileHandlePool()) {}

absl::StatusOr<std::shared_ptr<File>> PooledFile::Acquire(OpenMode mode) {
  if (auto file = slot_.Get<File>()) return file;
  {
    MutexLock lock(&mu_);
    if (kept_ != nullptr) return kept_;
  }
  absl::StatusOr<std::shared_ptr<File>> opened = fs_.Open(path_, mode);
  if (absl::IsNotFound(opened.status())) {  // it might have been pinned and removed just now
    MutexLock lock(&mu_);
    if (kept_ != nullptr) return kept_;
  }
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, std::move(opened));
  slot_.Put(file, 1);
  return file;
}

absl::Status PooledFile::Create() {
  slot_.Clear();
  retired_ = false;
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, Acquire(OpenMode::kCreate));
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  return size == 0 ? absl::OkStatus() : absl::AlreadyExistsError(path_);
}

absl::Status PooledFile::WriteAt(uint64_t position, std::span<const std::string_view> parts) {
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, Acquire(OpenMode::kReadWrite));
  absl::Status written = file->WriteAt(position, parts);
  NoteWritten(file);
  return written;
}

void PooledFile::NoteWritten(const std::shared_ptr<File>& by) {
  MutexLock lock(&mu_);
  if (written_by_.lock() != by) closed_at_ = written_at_;
  written_at_ = fs_.Mark();
  written_by_ = by;
}

bool PooledFile::TakeWasClosed(const std::shared_ptr<File>& now) {
  MutexLock lock(&mu_);
  if (written_by_.lock() != now) closed_at_ = written_at_;
  const bool was_closed = closed_at_.has_value() && !fs_.HasSyncedAllSince(*closed_at_);
  written_at_ = closed_at_ = std::nullopt;
  return was_closed;
}

absl::StatusOr<size_t> PooledFile::ReadAt(uint64_t position, char* into, size_t length) {
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, Acquire(OpenMode::kReadWrite));
  return file->ReadAt(position, into, length);
}

absl::Status PooledFile::SyncData() {
  absl::StatusOr<std::shared_ptr<File>> file = Acquire(OpenMode::kReadWrite);
  if (absl::IsNotFound(file.status()) && retired_) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(file.status());
  MutexLock lock(&sync_mu_);
  const bool was_closed = TakeWasClosed(*file);
  if (sync_failure_.ok()) sync_failure_ = (*file)->SyncData();
  if (sync_failure_.ok() && was_closed && fs_.SyncAllIsReliable()) sync_failure_ = fs_.SyncAll();
  return sync_failure_;
}

void PooledFile::MarkRemoved() {
  retired_ = true;
  CloseWhenIdle();
}

absl::Status PooledFile::Pin() {
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, Acquire(OpenMode::kReadWrite));
  MutexLock lock(&mu_);
  kept_ = std::move(file);
  return absl::OkStatus();
}

void PooledFile::Unpin() {
  MutexLock lock(&mu_);
  kept_ = nullptr;
}

absl::Status PooledFile::Truncate(uint64_t size) {
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, Acquire(OpenMode::kReadWrite));
  return file->Truncate(size);
}

absl::Status PooledFile::Allocate(uint64_t size) {
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, Acquire(OpenMode::kReadWrite));
  return file->Allocate(size);
}

absl::StatusOr<uint64_t> PooledFile::Size() {
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, Acquire(OpenMode::kReadWrite));
  return file->Size();
}

void PooledFile::StartWriteback(uint64_t position, uint64_t length) {
  if (auto file = Acquire(OpenMode::kReadWrite); file.ok()) {
    (*file)->StartWriteback(position, length);
  }
}

void PooledFile::Uncache(uint64_t end) {
  if (auto file = Acquire(OpenMode::kReadWrite); file.ok()) (*file)->Uncache(end);
}

SegmentFiles::SegmentFiles(FileSystem& file_system, const std::string& dir,
                           const SegmentName& segment, std::string_view log_suffix)
    : fs(file_system),
      directory(dir),
      name(segment),
      log(file_system, Cat(dir, "/", SegmentFileName(segment, log_suffix))),
      index(IndexPool()),
      aborted(IndexPool()) {}

std::string SegmentFiles::PathOf(std::string_view suffix) const {
  return Cat(directory, "/", SegmentFileName(name, suffix));
}

absl::Status DamagedSegment(const SegmentFiles& files, uint64_t position, std::string_view what) {
  return MakeError(
      Reason::kCorruptLog,
      Cat("The log in ", files.directory, " is damaged at byte ", position, " of segment ",
          files.name.base.value(), ": ", what,
          " 'catamaran cluster health' says what to do, unless another replica repairs it."),
      {{"directory", files.directory}});
}

}  // namespace catamaran::storage
