#include "storage/aside.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/aside_log.h"
#include "storage/committed_marks.h"
#include "storage/former_directory.h"
#include "storage/log/inspection.h"
#include "storage/log/log_impl.h"
#include "storage/log/partition_log.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::storage {
namespace {

// How often one name can be set aside before an operator has to look.
constexpr int kAsidePlacesMax = 1'000;

absl::Status NoPlaceAside() {
  return MakeError(
      Reason::kLimitExceeded,
      "The data directory has too many directories that were set aside. Read them, and "
      "remove those that aren't needed.");
}

absl::StatusOr<bool> Exists(FileSystem& fs, const std::string& path) {
  const absl::Status status = fs.Stat(path).status();
  if (status.ok() || absl::IsNotFound(status)) return status.ok();
  return status;
}

// Leaves a checkpoint, so that the next look reads no records.
absl::Status Outline(FileSystem& fs, AsideLog* kept) {
  const absl::StatusOr<FileInfo> rival = fs.Stat(Cat(kept->directory, "/", kRivalFile));
  if (!rival.ok() && !absl::IsNotFound(rival.status())) return rival.status();
  if (rival.ok()) {
    kept->is_rejected = rival->size > 0;
    return MakeError(Reason::kCorruptLog,
                     "It has batches that are damaged, or contradict the partition's log. "
                     "'catamarand inspect-log' reads them.");
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::unique_ptr<PartitionLog> log,
                             OpenAsideLog(fs, {kept->directory, kept->partition}));
  kept->start = log->log_start();
  kept->end = log->end();
  kept->epochs = log->epochs();
  log->Close().Run();
  return absl::OkStatus();
}

// Whether `copy` has no bytes that `original` lacks. A sector of zeros was never copied.
absl::StatusOr<bool> IsPartOf(FileSystem& fs, const std::string& copy,
                              const std::string& original) {
  constexpr size_t kSectorBytes = 512;
  PooledFile part(fs, copy), whole(fs, original);
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t size, part.Size());
  FileWindow parts(part, size), wholes(whole, whole.Size().value_or(0));
  for (uint64_t at = 0; at < size; at += kSectorBytes) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view own, parts.At(at, kSectorBytes));
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view other, wholes.At(at, own.size()));
    if (own != other && own.find_first_not_of('\0') != own.npos) return false;
  }
  return true;
}

// Whether `place` has something that must stay. The remains of an interrupted copy of the log
// `name` needn't, unless that log has lost some of their bytes since.
absl::StatusOr<bool> IsTaken(FileSystem& fs, const std::string& place, const std::string& name) {
  const auto files = fs.List(place);
  if (absl::IsNotFound(files.status())) return false;
  CATAMARAN_RETURN_IF_ERROR(files.status());
  return name == kMetadataDirectory || absl::c_any_of(*files, [&](const FileInfo& file) {
           if (!file.name.ends_with(kLogSuffix)) return file.name == kTopicIdFile;
           return !IsPartOf(fs, Cat(place, "/", file.name), Cat(name, "/", file.name))
                       .value_or(false);
         });
}

LeaderEpoch EpochOf(const std::vector<EpochStart>& epochs, Offset offset) {
  const auto after = std::upper_bound(
      epochs.begin(), epochs.end(), offset,
      [](Offset wanted, const EpochStart& epoch) { return wanted < epoch.start_offset; });
  return after == epochs.begin() ? kNoLeaderEpoch : std::prev(after)->epoch;
}

}  // namespace

absl::StatusOr<Aside> ListAside(FileSystem& fs) {
  Aside aside;
  const auto places = fs.List(kAsideDirectory);
  if (absl::IsNotFound(places.status())) return aside;
  CATAMARAN_RETURN_IF_ERROR(places.status());
  for (const FileInfo& place : *places) {
    if (!place.is_directory) continue;
    const std::string parent = Cat(kAsideDirectory, "/", place.name);
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> entries, fs.List(parent));
    for (const FileInfo& entry : entries) {
      if (!entry.is_directory) continue;
      aside.has_metadata |= entry.name == kMetadataDirectory;
      AsideLog kept;
      kept.name = entry.name;
      kept.directory = Cat(parent, "/", entry.name);
      const auto partition = ReadLogDirectoryIdentity(fs, kept.directory);
      if (partition.ok() && !partition->has_value()) continue;
      if (partition.ok()) kept.partition = **partition;
      kept.damage = partition.ok() ? Outline(fs, &kept) : partition.status();
      if (!kept.damage.ok() || kept.start < kept.end) aside.logs.push_back(std::move(kept));
    }
  }
  return aside;
}

absl::StatusOr<std::string> MakePlaceAside(FileSystem& fs, const std::string& name) {
  for (int n = 0; n < kAsidePlacesMax; ++n) {
    const std::string parent = Cat(kAsideDirectory, "/", n);
    const std::string place = Cat(parent, "/", name);
    CATAMARAN_ASSIGN_OR_RETURN(const bool taken, IsTaken(fs, place, name));
    if (taken) continue;
    for (const std::string& directory : {std::string(kAsideDirectory), parent}) {
      CATAMARAN_RETURN_IF_ERROR(fs.MakeDirectory(directory));
      CATAMARAN_RETURN_IF_ERROR(fs.SyncDirectory(ParentDirectory(directory)));
    }
    return place;
  }
  return NoPlaceAside();
}

absl::Status MarkAsRival(FileSystem& fs, const std::string& directory, Rivalry rivalry) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto file,
                             fs.Open(Cat(directory, "/", kRivalFile), OpenMode::kCreate));
  if (rivalry == Rivalry::kOwnLog) {
    CATAMARAN_RETURN_IF_ERROR(file->WriteAt(0, "rejected\n"));
    CATAMARAN_RETURN_IF_ERROR(file->SyncData());
  }
  return fs.SyncDirectory(directory);
}

absl::Status MoveLogAside(FileSystem& fs, const std::string& name) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string place, MakePlaceAside(fs, name));
  CATAMARAN_RETURN_IF_ERROR(DestroyLogDirectory(fs, place, Cause::kUnfinished));
  CATAMARAN_RETURN_IF_ERROR(fs.Rename(name, place));
  CATAMARAN_RETURN_IF_ERROR(fs.SyncDirectory(ParentDirectory(place)));
  return fs.SyncDirectory("");
}

absl::Status MoveAllAside(FileSystem& fs) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> entries, fs.List(""));
  for (const FileInfo& entry : entries) {
    if (!entry.is_directory) continue;
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_log, Exists(fs, Cat(entry.name, "/", kTopicIdFile)));
    if (!is_log && entry.name != kMetadataDirectory) continue;
    CATAMARAN_RETURN_IF_ERROR(MoveLogAside(fs, entry.name));
  }
  CATAMARAN_RETURN_IF_ERROR(RemoveIfThere(fs, kCommittedMarksFile));  // they were of those logs
  return fs.SyncDirectory("");
}

absl::StatusOr<std::string> ConfirmAside(FileSystem& fs) {
  CATAMARAN_RETURN_IF_ERROR(fs.Stat(kAsideDirectory).status());
  for (int n = 0; n < kAsidePlacesMax; ++n) {
    const std::string name = Cat(kAsideDirectory, ".confirmed.", n);
    CATAMARAN_ASSIGN_OR_RETURN(const bool taken, Exists(fs, name));
    if (taken) continue;
    CATAMARAN_RETURN_IF_ERROR(fs.Rename(kAsideDirectory, name));
    CATAMARAN_RETURN_IF_ERROR(fs.SyncDirectory(""));
    return name;
  }
  return NoPlaceAside();
}

Offset FirstMissing(const AsideLog& kept, const PartitionLog& log) {
  const Offset from = std::max(kept.start, log.log_start());
  Offset missing = std::max(from, log.end());
  const auto compare_at = [&](Offset at) {
    if (at < from || EpochOf(kept.epochs, at) == EpochOf(log.epochs(), at)) return;
    missing = std::min(missing, at);
  };
  compare_at(from);
  for (const EpochStart& epoch : kept.epochs) compare_at(epoch.start_offset);
  for (const EpochStart& epoch : log.epochs()) compare_at(epoch.start_offset);
  return std::min(missing, kept.end);
}

}  // namespace catamaran::storage
