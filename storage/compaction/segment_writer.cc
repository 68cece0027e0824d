#include "storage/compaction/segment_writer.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_state.h"
#include "storage/segment/destruction.h"

namespace catamaran::storage {
namespace {

constexpr size_t kWriteBytes = 1u << 20;

absl::StatusOr<std::shared_ptr<File>> OpenEmpty(FileSystem& fs, const std::string& path) {
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, fs.Open(path, OpenMode::kCreate));
  // An abandoned run might have left the file.
  CATAMARAN_RETURN_IF_ERROR(file->Truncate(0));
  return file;
}

}  // namespace

SegmentWriter::SegmentWriter(FileSystem& fs, const std::string& directory, const LogKey& key,
                             const SegmentName& name, int64_t index_interval_bytes,
                             std::optional<SegmentView> source)
    : fs_(fs),
      index_interval_bytes_(index_interval_bytes),
      source_(std::move(source)),
      pending_{key, {name}, {.follows_synced = true}} {
  segment_.base = segment_.end = name.base;
  segment_.files = std::make_shared<SegmentFiles>(fs, directory, name);
}

absl::Status SegmentWriter::Add(std::string_view batch, const BatchHeader& header, bool same) {
  const bool skip = log_ == nullptr && source_.has_value() && same;
  if (!skip) {
    if (log_ == nullptr) CATAMARAN_RETURN_IF_ERROR(Begin());
    pending_.Add(batch, header);
  }
  ApplyBatch(header, segment_.appended, index_interval_bytes_, &segment_, &epochs_);
  aborted_.Add(batch, header);
  return pending_.log.size() < kWriteBytes ? absl::OkStatus() : Flush();
}

absl::Status SegmentWriter::Begin() {
  CATAMARAN_ASSIGN_OR_RETURN(
      log_, OpenEmpty(fs_, Cat(segment_.files->PathOf(kLogSuffix), kUnfinishedSuffix)));
  if (segment_.batches == 0) return absl::OkStatus();
  // The unchanged batches so far.
  for (SegmentCursor cursor(*source_, source_->Begin()); pending_.next.position < segment_.bytes;) {
    CATAMARAN_ASSIGN_OR_RETURN(const SegmentCursor::Step step, cursor.Next());
    if (step != SegmentCursor::Step::kBatch)
      return DamagedSegment(*source_->files, cursor.place().position, "it can't be read again.");
    pending_.Add(cursor.batch().bytes(), cursor.batch().header());
    if (pending_.log.size() >= kWriteBytes) CATAMARAN_RETURN_IF_ERROR(Flush());
  }
  return absl::OkStatus();
}

absl::Status SegmentWriter::Flush() {
  if (log_ == nullptr) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(log_->WriteAt(log_written_, pending_.log));
  // Starts write-back in small parts, so that the sync at the end is short and doesn't delay
  // others.
  log_->StartWriteback(log_written_, pending_.log.size());
  log_written_ += pending_.log.size();
  pending_.log.clear();
  return absl::OkStatus();
}

absl::Status SegmentWriter::Finish() {
  segment_.aborted = aborted_.index();
  segment_.aborted_count = segment_.aborted.size();
  if (log_ == nullptr) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(Flush());
  return log_->SyncData();
}

void RemoveUnfinished(const SegmentFiles& files) {
  Destroy(files.fs, Cat(files.log.path(), kUnfinishedSuffix), Cause::kUnfinished).IgnoreError();
}

}  // namespace catamaran::storage
