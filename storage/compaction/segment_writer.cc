#include "storage/compaction/segment_writer.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_state.h"
#include "storage/segment/binding.h"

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

SegmentWriter::SegmentWriter(FileSystem& fs, const std::string& directory,
                             const TopicPartitionId& partition, const SegmentName& name,
                             int64_t index_interval_bytes, std::shared_ptr<SegmentFiles> source)
    : fs_(fs),
      partition_(partition),
      index_interval_bytes_(index_interval_bytes),
      source_(std::move(source)) {
  segment_.base = segment_.end = name.base;
  segment_.files = std::make_shared<SegmentFiles>(fs, directory, name);
}

absl::Status SegmentWriter::Add(std::string_view batch, const BatchHeader& header, bool same) {
  const bool skip = log_ == nullptr && source_ != nullptr && same;
  if (!skip) {
    if (log_ == nullptr) CATAMARAN_RETURN_IF_ERROR(Begin());
    log_pending_.append(batch);
    // The entry claims no more synced data than the batch's own offset implies.
    AppendBindEntry(MakeBindEntry(partition_, header, header.base_offset), &bind_pending_);
  }
  ApplyBatch(header, segment_.appended, index_interval_bytes_, &segment_, &epochs_);
  aborted_.Add(batch, header);
  return log_pending_.size() < kWriteBytes ? absl::OkStatus() : Flush();
}

absl::Status SegmentWriter::Begin() {
  CATAMARAN_ASSIGN_OR_RETURN(
      log_, OpenEmpty(fs_, Cat(segment_.files->PathOf(kLogSuffix), kUnfinishedSuffix)));
  CATAMARAN_ASSIGN_OR_RETURN(
      bind_, OpenEmpty(fs_, Cat(segment_.files->PathOf(kBindSuffix), kUnfinishedSuffix)));
  if (segment_.batches == 0) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(
      CopyFromSource(source_->log, segment_.bytes, &log_pending_, *log_, &log_written_));
  return CopyFromSource(source_->bind, segment_.batches * kBindEntryBytes, &bind_pending_, *bind_,
                        &bind_written_);
}

absl::Status SegmentWriter::CopyFromSource(File& from, uint64_t bytes, std::string* pending,
                                           File& to, uint64_t* written) {
  while (*written < bytes) {
    pending->resize(static_cast<size_t>(std::min<uint64_t>(bytes - *written, kWriteBytes)));
    CATAMARAN_ASSIGN_OR_RETURN(const size_t got,
                               from.ReadAt(*written, pending->data(), pending->size()));
    if (got != pending->size()) {
      return DamagedSegment(*source_, *written + got, "the file ends too early.");
    }
    CATAMARAN_RETURN_IF_ERROR(to.WriteAt(*written, *pending));
    *written += got;
  }
  pending->clear();
  return absl::OkStatus();
}

absl::Status SegmentWriter::Flush() {
  if (log_ == nullptr) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(log_->WriteAt(log_written_, log_pending_));
  // Starts write-back in small parts, so that the sync at the end is short and doesn't delay
  // others.
  log_->StartWriteback(log_written_, log_pending_.size());
  log_written_ += log_pending_.size();
  log_pending_.clear();
  CATAMARAN_RETURN_IF_ERROR(bind_->WriteAt(bind_written_, bind_pending_));
  bind_written_ += bind_pending_.size();
  bind_pending_.clear();
  return absl::OkStatus();
}

absl::Status SegmentWriter::Finish() {
  segment_.aborted = aborted_.index();
  segment_.aborted_count = segment_.aborted.size();
  if (log_ == nullptr) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(Flush());
  CATAMARAN_RETURN_IF_ERROR(log_->SyncData());
  return bind_->SyncData();
}

void RemoveUnfinished(const SegmentFiles& files) {
  for (std::string_view suffix : {kLogSuffix, kBindSuffix}) {
    files.fs.Remove(Cat(files.PathOf(suffix), kUnfinishedSuffix)).IgnoreError();
  }
}

}  // namespace catamaran::storage
