// ReplicaShard: handles directories that belong to no replica of this broker. If the topic was
// deleted, or the replica moved to another broker, while this broker was down, the directory is
// removed. All others are kept.
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/replica/driver/replica_shard.h"
#include "storage/segment/segment.h"

namespace catamaran::broker {
namespace {

// Maximum number of directories that are moved aside before an operator has to check them.
constexpr int kStrayDirectoriesMax = 10'000;

// The partition in a directory's name. For other names, 0.
std::pair<std::string_view, PartitionIndex> NamedAfter(std::string_view directory) {
  const size_t dash = directory.rfind('-');
  if (dash != std::string_view::npos) {
    if (const auto index = ParseNumber<int32_t>(directory.substr(dash + 1))) {
      return {directory.substr(0, dash), PartitionIndex(*index)};
    }
  }
  return {directory, PartitionIndex(0)};
}

// Whether the directory has a partition's name but no log: the disk failed while it was created, or
// it was almost deleted.
bool IsBare(FileSystem& fs, const std::string& directory) {
  const auto files = fs.List(directory);
  return NamedAfter(directory).first != directory && files.ok() &&
         std::all_of(files->begin(), files->end(),
                     [](const FileInfo& file) { return file.name.ends_with(".tmp"); });
}

// Whether the directory has a partition's name, and this broker has no partition of that name.
bool IsNotAssigned(FileSystem& fs, const std::string& directory,
                   const metadata::MetadataImage& image, BrokerId self) {
  const auto [name, partition] = NamedAfter(directory);
  if (name == directory) return false;
  const metadata::TopicRef topic = image.FindTopicByDirectory(name);
  const auto* state = topic == nullptr ? nullptr : image.FindPartition({topic->id, partition});
  if (state != nullptr) return !metadata::Holds(state->replicas, self);
  const auto files = fs.List(directory);
  return files.ok() && std::any_of(files->begin(), files->end(), [](const FileInfo& file) {
           return storage::ParseSegmentFileName(file.name, storage::kLogSuffix).has_value();
         });
}

}  // namespace

bool IsNoLongerAssigned(const TopicPartitionId& partition, const metadata::MetadataImage& image,
                        BrokerId self) {
  if (image.FindTopic(partition.topic) == nullptr) return image.WasRemoved(partition.topic);
  const metadata::PartitionState* state = image.FindPartition(partition);
  return state != nullptr && !metadata::Holds(state->replicas, self);
}

absl::Status MoveAside(FileSystem& fs, const std::string& directory) {
  for (int i = 0; i < kStrayDirectoriesMax; ++i) {
    std::string aside = absl::StrCat("stray.", i);
    if (!absl::IsNotFound(fs.Stat(aside).status())) continue;
    const absl::Status renamed = fs.Rename(directory, aside);
    if (absl::IsFailedPrecondition(renamed)) continue;  // another directory has just got this name
    CATAMARAN_RETURN_IF_ERROR(renamed);
    return fs.SyncDirectory(ParentDirectory(directory));
  }
  return MakeError(Reason::kLimitExceeded,
                   "The data directory has too many stray.<n> directories. Check them and remove "
                   "those that aren't needed.");
}

void ReplicaShard::SweepDirectories(const metadata::ImageRef& image) {
  for (const std::string& directory : *directories_) {
    const auto [topic, partition] = NamedAfter(directory);
    if (!slot_.Owns(ShardKey(topic, partition)) || by_directory_.contains(directory)) continue;
    Sweep(directory, image);
  }
}

// If a replica with this directory is opened in the meantime, it waits, as for one that is closing.
void ReplicaShard::Sweep(const std::string& directory, const metadata::ImageRef& image) {
  if (!closing_.try_emplace(directory, Closing{nullptr, nullptr}).second) return;
  auto removed = std::make_shared<std::optional<absl::Status>>();
  auto is_stray = std::make_shared<bool>(false);
  closing_[directory].sweep = disk_->Submit(
      storage::DiskScheduler::Sweep(),
      [removed, is_stray, directory, image, fs = seams_.fs, self = catalog_->self()] {
        const auto held = storage::ReadLogDirectoryIdentity(*fs, directory);
        if (!held.ok() && ReasonOf(held.status()) != Reason::kCorruptLog) return;
        const bool is_known = held.ok() && held->has_value();
        if (is_known ? IsNoLongerAssigned(**held, *image, self) : IsBare(*fs, directory)) {
          *removed = storage::DestroyLogDirectory(
              *fs, directory, is_known ? storage::Cause::kUnassigned : storage::Cause::kUnfinished);
        } else if (!is_known && IsNotAssigned(*fs, directory, *image, self)) {
          *is_stray = MoveAside(*fs, directory).ok();  // otherwise at the next start
        }
      },
      executor_,
      [weak = weak_from_this(), removed, is_stray, directory] {
        const auto self = weak.lock();
        if (self == nullptr) return;
        if (*is_stray) {
          self->Warn(absl::StrCat(directory,
                                  " was renamed to stray.<n>: its topic-id file is lost, "
                                  "and this broker has no partition of that name"));
        }
        if (removed->has_value()) {
          self->Warn(absl::StrCat(directory,
                                  (*removed)->ok()
                                      ? " was deleted: while this broker was down, its topic was "
                                        "deleted or the replica moved to another broker"
                                      : " isn't needed, but can't be deleted: ",
                                  std::string((*removed)->message())));
        }
        self->EndClosing(directory);
        self->MaybeFinishStopping();
      });
}

}  // namespace catamaran::broker
