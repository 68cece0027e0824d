#include "migrate/sealed_view.h"

#include <algorithm>
#include <cstring>

#include "base/error.h"
#include "base/mutex.h"
#include "base/text.h"

namespace catamaran::migrate {
namespace {

class ReadOnlyFile : public File {
 public:
  absl::Status WriteAt(uint64_t, std::span<const std::string_view>) override { return Refusal(); }
  absl::Status SyncData() override { return Refusal(); }
  absl::Status Truncate(uint64_t) override { return Refusal(); }
  absl::Status Allocate(uint64_t) override { return Refusal(); }
  void StartWriteback(uint64_t, uint64_t) override {}

 private:
  static absl::Status Refusal() { return absl::FailedPreconditionError("The file is read-only."); }
};

class FileInMemory final : public ReadOnlyFile {
 public:
  explicit FileInMemory(std::string_view content) : content_(content) {}

  absl::StatusOr<size_t> ReadAt(uint64_t position, char* into, size_t length) override {
    return content_.copy(into, length, std::min<uint64_t>(position, content_.size()));
  }
  absl::StatusOr<uint64_t> Size() override { return content_.size(); }

 private:
  const std::string_view content_;
};

// Puts the seals into the bytes that it reads. It finds the headers by their lengths, from the
// nearest place that it knows.
class SealedSegment final : public ReadOnlyFile {
 public:
  SealedSegment(std::shared_ptr<File> plain, const storage::LogKey& key, const SegmentPlan& plan)
      : plain_(std::move(plain)), key_(key), plan_(plan) {}

  absl::StatusOr<size_t> ReadAt(uint64_t position, char* into, size_t length) override {
    CATAMARAN_ASSIGN_OR_RETURN(const size_t got, plain_->ReadAt(position, into, length));
    MutexLock lock(&mu_);
    const auto is_before = [&](const BatchRun& run) { return run.end.position <= position; };
    for (auto run = std::partition_point(plan_.runs.begin(), plan_.runs.end(), is_before);
         run != plan_.runs.end() && run->begin.position < position + got; ++run) {
      if (run->gets_seals()) CATAMARAN_RETURN_IF_ERROR(Seal(*run, position, {into, got}));
    }
    return got;
  }
  absl::StatusOr<uint64_t> Size() override { return plain_->Size(); }

 private:
  storage::IndexEntry FindStart(const BatchRun& run, uint64_t position) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    storage::IndexEntry start = run.begin;
    const auto consider = [&](const storage::IndexEntry& place) {
      if (place.position > start.position && place.position <= position) start = place;
    };
    const auto after =
        std::partition_point(plan_.places.begin(), plan_.places.end(),
                             [&](auto& place) { return place.position <= position; });
    if (after != plan_.places.begin()) consider(*std::prev(after));
    consider(last_);
    return start;
  }

  // `bytes` are those from `position` on.
  absl::Status Seal(const BatchRun& run, uint64_t position, std::span<char> bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const uint64_t end = position + bytes.size();
    for (storage::IndexEntry at = FindStart(run, position);
         at.position < std::min(end, run.end.position);) {
      char outside[kBatchHeaderBytes] = {};
      const bool is_inside = at.position >= position && at.position + kBatchHeaderBytes <= end;
      if (!is_inside)
        CATAMARAN_RETURN_IF_ERROR(plain_->ReadAt(at.position, outside, sizeof(outside)).status());
      const absl::StatusOr<BatchHeader> header = ParseBatchHeader(
          {is_inside ? &bytes[at.position - position] : outside, kBatchHeaderBytes});
      if (!header.ok() || header->base_offset != at.offset || header->leader_epoch != run.epoch ||
          at.position + header->size_bytes() > run.end.position) {
        return MakeError(Reason::kStorageFailed,
                         Cat("Segment ", plan_.name.base.value(), " has changed at byte ",
                             at.position, " while it was read."));
      }
      const bool is_first = at.position == run.begin.position;
      const storage::SealedHead head =
          storage::SealBatch(key_, {plan_.name, at.position}, *header,
                             {is_first ? kNoLeaderEpoch : run.epoch, at.offset <= run.synced_end});
      const uint64_t from = std::max(at.position, position);
      const uint64_t to = std::min<uint64_t>(at.position + head.size(), end);
      if (from < to) std::memcpy(&bytes[from - position], &head[from - at.position], to - from);
      last_ = at;
      at = {header->next_offset(), at.position + header->size_bytes()};
    }
    return absl::OkStatus();
  }

  const std::shared_ptr<File> plain_;
  const storage::LogKey key_;
  const SegmentPlan& plan_;
  Mutex mu_;
  storage::IndexEntry last_ ABSL_GUARDED_BY(mu_);  // the batch that the last read has ended in
};

}  // namespace

absl::StatusOr<std::shared_ptr<File>> OpenSealed(FileSystem& fs, const LogPlan& log,
                                                 const SegmentPlan& segment) {
  CATAMARAN_ASSIGN_OR_RETURN(
      std::shared_ptr<File> plain,
      fs.Open(log.PathOf(SegmentFileName(segment.name, storage::kLogSuffix)), OpenMode::kRead));
  return std::make_shared<SealedSegment>(std::move(plain), log.history.key, segment);
}

SealedView::SealedView(std::unique_ptr<FileSystem> fs, LogPlan plan)
    : ReadOnlyFileSystem(std::move(fs)), plan_(std::move(plan)) {
  plan_.frames.emplace(storage::kHistoryFile, plan_.ConvertedHistory());
}

const std::string* SealedView::FindFrame(const std::string& path) const {
  if (ParentDirectory(path) != plan_.directory) return nullptr;
  const auto it = plan_.frames.find(path.substr(plan_.directory.size() + 1));
  return it == plan_.frames.end() ? nullptr : &it->second;
}

absl::StatusOr<std::shared_ptr<File>> SealedView::Open(const std::string& path, OpenMode mode) {
  if (const std::string* frame = FindFrame(path)) return std::make_shared<FileInMemory>(*frame);
  if (ParentDirectory(path) != plan_.directory) return ReadOnlyFileSystem::Open(path, mode);
  const auto name =
      storage::ParseSegmentFileName(path.substr(plan_.directory.size() + 1), storage::kLogSuffix);
  const auto segment = std::partition_point(plan_.segments.begin(), plan_.segments.end(),
                                            [&](auto& each) { return each.name < name; });
  return segment != plan_.segments.end() && segment->name == name
             ? OpenSealed(disk(), plan_, *segment)
             : ReadOnlyFileSystem::Open(path, mode);
}

absl::StatusOr<FileInfo> SealedView::Stat(const std::string& path) {
  const std::string* frame = FindFrame(path);
  if (frame == nullptr) return ReadOnlyFileSystem::Stat(path);
  return FileInfo{path.substr(plan_.directory.size() + 1), /*is_directory=*/false, frame->size()};
}

}  // namespace catamaran::migrate
