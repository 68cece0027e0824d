#include "storage/committed_marks.h"

#include <string>
#include <string_view>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"

namespace catamaran::storage {
namespace {

constexpr size_t kMarkBodyBytes = 40;
constexpr size_t kMarkBytes = kMarkBodyBytes + sizeof(uint32_t);
// The file is written again when it has this much more than four times its marks.
constexpr uint64_t kMarksSlackBytes = 1 << 20;
constexpr uint64_t kMarksFileBytesMax = 1 << 30;

void AppendMark(const TopicPartitionId& partition, const CommittedMark& mark, std::string* out) {
  out->append(partition.topic.uuid.ToBytes());
  AppendBigEndian<int32_t>(out, partition.partition.value());
  AppendBigEndian<int32_t>(out, mark.end.epoch.value());
  AppendBigEndian<int64_t>(out, mark.end.end.value());
  AppendBigEndian<int64_t>(out, mark.log_start.value());
  AppendBigEndian<uint32_t>(out,
                            Crc32c(std::string_view(*out).substr(out->size() - kMarkBodyBytes)));
}

}  // namespace

void CommittedMarks::Load(FileSystem& fs) {
  MutexLock writing(&writing_);
  const absl::StatusOr<std::string> file =
      ReadWholeFile(fs, kCommittedMarksFile, kMarksFileBytesMax);
  must_rewrite_ = !file.ok() && !absl::IsNotFound(file.status());
  if (!file.ok()) return;
  size_ = file->size() / kMarkBytes * kMarkBytes;
  MutexLock lock(&mu_);
  for (size_t at = 0; at < size_; at += kMarkBytes) {
    const std::string_view body = std::string_view(*file).substr(at, kMarkBodyBytes);
    if (LoadBigEndian<uint32_t>(file->data() + at + kMarkBodyBytes) != Crc32c(body)) continue;
    const TopicPartitionId partition{TopicId{*Uuid::FromBytes(body.substr(0, 16))},
                                     PartitionIndex(LoadBigEndian<int32_t>(body.data() + 16))};
    marks_[partition] = {{LeaderEpoch(LoadBigEndian<int32_t>(body.data() + 20)),
                          Offset(LoadBigEndian<int64_t>(body.data() + 24))},
                         Offset(LoadBigEndian<int64_t>(body.data() + 32))};
  }
}

CommittedMark CommittedMarks::Find(const TopicPartitionId& partition) const {
  MutexLock lock(&mu_);
  const auto it = marks_.find(partition);
  return it == marks_.end() ? CommittedMark() : it->second;
}

absl::Status CommittedMarks::Save(FileSystem& fs, const Changes& changes,
                                  absl::FunctionRef<bool(const TopicPartitionId&)> is_needed) {
  MutexLock writing(&writing_);
  std::string bytes;
  {
    MutexLock lock(&mu_);
    for (const auto& [partition, mark] : changes) marks_[partition] = mark;
    // The first time, that makes its name durable.
    must_rewrite_ |= size_ == 0 || size_ > 4 * marks_.size() * kMarkBytes + kMarksSlackBytes;
    if (must_rewrite_) {
      std::erase_if(marks_, [is_needed](const auto& each) { return !is_needed(each.first); });
      for (const auto& [partition, mark] : marks_) AppendMark(partition, mark, &bytes);
    }
  }
  if (std::exchange(must_rewrite_, true)) {
    CATAMARAN_RETURN_IF_ERROR(WriteFileAtomically(fs, kCommittedMarksFile, bytes));
    size_ = 0;
  } else {
    for (const auto& [partition, mark] : changes) AppendMark(partition, mark, &bytes);
    CATAMARAN_ASSIGN_OR_RETURN(const auto file, fs.Open(kCommittedMarksFile, OpenMode::kReadWrite));
    CATAMARAN_RETURN_IF_ERROR(file->WriteAt(size_, bytes));
    is_synced_ = false;
  }
  size_ += bytes.size();
  must_rewrite_ = false;
  return absl::OkStatus();
}

absl::Status CommittedMarks::Sync(FileSystem& fs) {
  MutexLock writing(&writing_);
  if (std::exchange(is_synced_, true)) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const auto file, fs.Open(kCommittedMarksFile, OpenMode::kReadWrite));
  return file->SyncData();
}

}  // namespace catamaran::storage
