#include "storage/segment/segment.h"

#include <cstdio>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/segment/batch_scanner.h"
#include "storage/segment/bind_reader.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::storage {
namespace {

constexpr size_t kOffsetDigits = 20;

absl::StatusOr<SparseIndex> ReadIndexFiles(const SegmentFiles& files, uint64_t segment_bytes) {
  CATAMARAN_ASSIGN_OR_RETURN(
      const std::string offsets,
      ReadWholeFile(files.fs, files.PathOf(kIndexSuffix), kFramedFileBytesMax));
  CATAMARAN_ASSIGN_OR_RETURN(
      const std::string times,
      ReadWholeFile(files.fs, files.PathOf(kTimeIndexSuffix), kFramedFileBytesMax));
  CATAMARAN_ASSIGN_OR_RETURN(auto offsets_body, DecodeFrame(FileKind::kOffsetIndex, offsets));
  CATAMARAN_ASSIGN_OR_RETURN(auto times_body, DecodeFrame(FileKind::kTimeIndex, times));
  return SparseIndex::Decode(offsets_body, times_body, files.name.base, segment_bytes);
}

// Reads the whole segment, but uses only its headers, unless one is damaged.
absl::StatusOr<SparseIndex> RebuildIndex(SegmentFiles& files, uint64_t segment_bytes,
                                         int64_t interval) {
  SparseIndex index;
  BatchScanner scanner(files.log, 0, segment_bytes, BatchScanner::Check::kHeader);
  TimestampMs max_timestamp = kNoTimestamp;
  Offset next = files.name.base;
  IndexEntry last{next};  // its header might be the wrong one
  for (uint64_t ordinal = 0;; ++ordinal) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto step, scanner.Next());
    if (step == BatchScanner::Step::kEnd) return index;
    const BatchHeader& header = scanner.header();
    if (step == BatchScanner::Step::kBatch && header.base_offset == next) {
      last = {next, scanner.position(), ordinal, max_timestamp};
      index.MaybeAdd(last, interval);
      max_timestamp = std::max(max_timestamp, header.max_timestamp);
      next = std::max(header.next_offset(), next + 1);
      continue;
    }
    CATAMARAN_ASSIGN_OR_RETURN(const std::optional<IndexEntry> found,
                               FindBatchAfter(files, last, segment_bytes));
    if (!found.has_value()) return index;
    max_timestamp = TimestampMs(INT64_MAX);  // a repair can bring back any time
    index.MaybeAdd({found->offset, found->position, found->ordinal, max_timestamp}, 1);
    scanner.Seek(found->position);
    next = found->offset;
    ordinal = found->ordinal - 1;
  }
}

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
  return size == 0 ? absl::OkStatus() : file->Truncate(0);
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
                           const SegmentName& segment)
    : fs(file_system),
      directory(dir),
      name(segment),
      log(file_system, Cat(dir, "/", SegmentFileName(segment, kLogSuffix))),
      bind(file_system, Cat(dir, "/", SegmentFileName(segment, kBindSuffix))),
      index(IndexPool()),
      aborted(IndexPool()) {}

std::string SegmentFiles::PathOf(std::string_view suffix) const {
  return Cat(directory, "/", SegmentFileName(name, suffix));
}

absl::StatusOr<std::shared_ptr<const SparseIndex>> LoadSegmentIndex(SegmentFiles& files,
                                                                    uint64_t segment_bytes,
                                                                    int64_t interval) {
  if (auto cached = files.index.Get<const SparseIndex>()) return cached;
  absl::StatusOr<SparseIndex> index = ReadIndexFiles(files, segment_bytes);
  if (!index.ok()) {
    index = RebuildIndex(files, segment_bytes, interval);
    CATAMARAN_RETURN_IF_ERROR(index.status());
    // Only saves the next rebuild, so the read doesn't fail if the disk is full. If the segment was
    // removed meanwhile, nothing is written.
    if (!files.log.retired()) WriteSegmentIndex(files, *index).IgnoreError();
  }
  auto shared = std::make_shared<SparseIndex>(*std::move(index));
  files.index.Put(shared, shared->memory_bytes() + sizeof(SparseIndex));
  return shared;
}

absl::Status DamagedSegment(const SegmentFiles& files, uint64_t position, std::string_view what) {
  return MakeError(
      Reason::kCorruptLog,
      Cat("The log in ", files.directory, " is damaged at byte ", position, " of segment ",
          files.name.base.value(), ": ", what,
          " 'catamaran cluster health' says what to do, unless another replica repairs it."),
      {{"directory", files.directory}});
}

absl::Status WriteSegmentIndex(const SegmentFiles& files, const SparseIndex& index) {
  CATAMARAN_RETURN_IF_ERROR(
      WriteFileAtomically(files.fs, files.PathOf(kIndexSuffix),
                          EncodeFrame(FileKind::kOffsetIndex, index.EncodeOffsets())));
  return WriteFileAtomically(files.fs, files.PathOf(kTimeIndexSuffix),
                             EncodeFrame(FileKind::kTimeIndex, index.EncodeTimes()));
}

}  // namespace catamaran::storage
