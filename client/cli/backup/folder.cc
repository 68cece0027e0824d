#include "client/cli/backup/folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/crc32c.h"
#include "client/cli/cluster_file/model.h"
#include "client/cli/console.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

constexpr char kManifestName[] = "manifest.json";
constexpr char kProgressName[] = "progress.json";
constexpr char kClusterFilePrefix[] = "cluster-";
// Has the former manifests, and the cluster's files that only they name. A run of 0.5.0 would
// remove those from the folder itself.
constexpr char kPointsFolder[] = "points";
constexpr char kRecordsFolder[] = "records";
constexpr char kDamagedReason[] = "BACKUP_DAMAGED";
constexpr size_t kTopicInPathMax = 200;

std::string ClusterFileName(int64_t number) { return Cat(kClusterFilePrefix, number, ".yaml"); }
std::string PointName(int64_t number) { return Cat(kPointsFolder, "/", number, ".json"); }
FileSum SumOf(std::string_view text) { return {std::ssize(text), Crc32c(text)}; }
std::string LastError() { return std::generic_category().message(errno); }

std::vector<std::string> NamesIn(const std::string& path) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator it(path, error), end; it != end; it.increment(error))
    names.push_back(it->path().filename());
  return names;
}

// N, if `name` begins with `before`, N and `after`.
std::optional<int64_t> NumberBetween(std::string_view name, std::string_view before,
                                     std::string_view after) {
  const size_t end = name.find(after, before.size());
  if (!name.starts_with(before) || end == name.npos) return std::nullopt;
  return ParseInt64(name.substr(before.size(), end - before.size()));
}

std::optional<int64_t> ClusterFileNumber(std::string_view name) {
  return NumberBetween(name, kClusterFilePrefix, ".yaml");
}

// What WritePrivateFile leaves if it's killed.
bool IsUnfinishedManifest(const std::string& name) {
  return name.size() == sizeof(kManifestName) + 6 &&
         (name.starts_with(Cat(kManifestName, ".")) || name.starts_with(Cat(kProgressName, ".")));
}

absl::Status NoBackupFolder(const std::string& path, std::string_view hint = "") {
  return MakeFailure(absl::StatusCode::kInvalidArgument, "FILE_NOT_READABLE",
                     Cat("The folder \"", path, "\" can't be used: ", LastError(), "."), hint);
}

}  // namespace

Descriptor::~Descriptor() {
  if (fd_ >= 0) close(fd_);
}

absl::Status Damaged(const std::string& path, std::string_view what) {
  return MakeFailure(absl::StatusCode::kDataLoss, kDamagedReason,
                     Cat("The file \"", path, "\" ", what, "."));
}

bool IsDamage(const absl::Status& status) {
  return absl::IsDataLoss(status) && DescribeFailure(status).reason == kDamagedReason;
}

absl::Status NotReadable(const std::string& path) {
  return Damaged(path, errno == ENOENT ? "is missing" : Cat("can't be read: ", LastError()));
}

absl::Status NotWritable(const std::string& path) {
  return MakeFailure(absl::StatusCode::kInternal, "FILE_NOT_WRITABLE",
                     Cat("Writing \"", path, "\" failed: ", LastError(), "."));
}

absl::Status SyncFolder(const std::string& path) {
  const Descriptor folder(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return folder.is_open() && fsync(folder.fd()) == 0 ? absl::OkStatus() : NotWritable(path);
}

absl::Status RemoveFrom(const std::string& folder,
                        absl::FunctionRef<bool(std::string_view)> is_removed) {
  bool has_removed = false;
  for (const std::string& name : NamesIn(folder)) {
    if (!is_removed(name)) continue;
    const std::string path = Cat(folder, "/", name);
    std::error_code error;
    std::filesystem::remove_all(path, error);
    errno = error.value();
    if (error) return NotWritable(path);
    has_removed = true;
  }
  return has_removed ? SyncFolder(folder) : absl::OkStatus();
}

absl::StatusOr<Folder> Folder::Lock(std::string path, int kind) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  Descriptor lock(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock.is_open()) return NoBackupFolder(path);
  if (flock(lock.fd(), kind | LOCK_NB) == 0) return Folder(std::move(path), std::move(lock));
  if (errno != EWOULDBLOCK) return NoBackupFolder(path);
  return MakeError(Reason::kDirectoryInUse, Cat("Another 'catamaran backup' uses the folder \"",
                                                path, "\". Wait until it has ended."));
}

absl::StatusOr<Folder> Folder::OpenToRead(const std::string& path) { return Lock(path, LOCK_SH); }
absl::StatusOr<Folder> Folder::OpenToPrune(const std::string& path) { return Lock(path, LOCK_EX); }

absl::StatusOr<Folder> Folder::OpenForRun(const std::string& path) {
  if (mkdir(path.c_str(), 0700) == 0) {
    // Its parent can be closed to readers.
    SyncFolder(Cat(path, "/..")).IgnoreError();
  } else if (errno != EEXIST) {
    return NoBackupFolder(path, errno == ENOENT ? "Create its parent, or mount its volume." : "");
  }
  CATAMARAN_ASSIGN_OR_RETURN(Folder folder, Lock(path, LOCK_EX));
  std::vector<std::string> names = NamesIn(folder.path_);
  std::erase_if(names, [](const std::string& name) {
    return name == "lost+found" || IsUnfinishedManifest(name);
  });
  if (!names.empty() && !IsIn<std::string>(names, kManifestName) &&
      !IsIn<std::string>(names, kProgressName))
    return MakeFailure(absl::StatusCode::kInvalidArgument, "NOT_A_BACKUP",
                       Cat("The folder \"", folder.path_, "\" isn't empty, and has no ",
                           kManifestName, ". Nothing was changed."),
                       "Pass a new folder.");
  // A volume can belong to root. Each file and folder in it is private all the same.
  if (fchmod(folder.lock_.fd(), 0700) != 0 && errno != EPERM) return NotWritable(folder.path_);
  return folder;
}

std::string Folder::PathOf(const Copy& copy) const {
  return Cat(path_, "/", kRecordsFolder, "/", copy.number, "-",
             copy.topic.substr(0, kTopicInPathMax));
}

absl::StatusOr<std::optional<Manifest>> Folder::Find(std::string_view name) const {
  const std::string path = Cat(path_, "/", name);
  if (access(path.c_str(), F_OK) != 0 && errno == ENOENT) return std::nullopt;
  CATAMARAN_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(path, kManifestBytesMax));
  absl::StatusOr<Manifest> manifest = ReadManifest(text);
  if (manifest.ok()) return *std::move(manifest);
  const std::string what(manifest.status().message());
  if (!absl::IsUnimplemented(manifest.status())) return Damaged(path, what);
  return MakeError(Reason::kUnsupportedVersion,
                   Cat("The file \"", path, "\" ", what, ". Use a later version of catamaran."));
}

absl::StatusOr<std::optional<Manifest>> Folder::FindManifest() const { return Find(kManifestName); }
absl::StatusOr<std::optional<Manifest>> Folder::FindProgress() const { return Find(kProgressName); }

absl::StatusOr<Manifest> Folder::LoadManifest() const {
  CATAMARAN_ASSIGN_OR_RETURN(std::optional<Manifest> manifest, FindManifest());
  if (manifest.has_value()) return *std::move(manifest);
  const absl::Status missing = Damaged(Cat(path_, "/", kManifestName), "is missing");
  if (!IsIn<std::string>(NamesIn(path_), kProgressName)) return missing;
  return WithHint(missing,
                  "No run has finished. 'catamaran backup create' continues the last one.");
}

std::set<int64_t> Folder::ListPoints() const {
  std::set<int64_t> numbers;
  for (const std::string& name : NamesIn(Cat(path_, "/", kPointsFolder))) {
    const std::optional<int64_t> number = NumberBetween(name, "", ".json");
    if (number.has_value() && name.ends_with(".json")) numbers.insert(*number);
  }
  return numbers;
}

std::map<int64_t, std::string> Folder::ListCopies() const {
  std::map<int64_t, std::string> copies;
  for (const std::string& name : NamesIn(Cat(path_, "/", kRecordsFolder))) {
    if (const auto number = NumberBetween(name, "", "-"))
      copies[*number] = name.substr(name.find('-') + 1);
  }
  return copies;
}

absl::StatusOr<Manifest> Folder::LoadPoint(const Manifest& last, int64_t number) const {
  CATAMARAN_ASSIGN_OR_RETURN(std::optional<Manifest> point, Find(PointName(number)));
  const std::string path = Cat(path_, "/", PointName(number));
  if (!point.has_value()) return Damaged(path, "is missing");
  if (point->backup_id != last.backup_id || point->run != number)
    return Damaged(path, "belongs to another place or backup");
  point->is_earlier = true;
  return *std::move(point);
}

std::string Folder::PathOfClusterFile(const Manifest& manifest, int64_t number) const {
  const std::string current = Cat(path_, "/", ClusterFileName(number));
  const std::string earlier = Cat(path_, "/", kPointsFolder, "/", ClusterFileName(number));
  if (!manifest.is_earlier) return current;
  return access(earlier.c_str(), F_OK) != 0 && access(current.c_str(), F_OK) == 0 ? current
                                                                                  : earlier;
}

absl::StatusOr<std::string> Folder::LoadClusterFile(const Manifest& manifest,
                                                    int64_t number) const {
  const std::string path = PathOfClusterFile(manifest, number);
  if (access(path.c_str(), R_OK) != 0) return NotReadable(path);
  absl::StatusOr<std::string> text = ReadSmallFile(path, cluster_file::kFileBytesMax);
  const FileSum* const sum = cluster_file::Lookup(manifest.file_sums, number);
  if (text.ok() && sum != nullptr && SumOf(*text) == *sum) return text;
  return Damaged(path, text.ok() ? "was changed: its checksum is wrong" : "can't be read");
}

absl::Status Folder::AddFolderOf(const Copy& copy) const {
  const std::string records = Cat(path_, "/", kRecordsFolder);
  for (const std::string& each : {records, PathOf(copy)}) {
    if (mkdir(each.c_str(), 0700) != 0 && errno != EEXIST) return NotWritable(each);
  }
  return SyncFolder(records);
}

absl::Status Folder::Store(std::string_view name, std::string_view text) const {
  const std::string path = Cat(path_, "/", name);
  CATAMARAN_RETURN_IF_ERROR(WritePrivateFile(path, text));
  return SyncFolder(path.substr(0, path.rfind('/')));
}

absl::Status Folder::AddClusterFile(std::string_view text, Manifest* manifest) const {
  if (text.size() > cluster_file::kFileBytesMax)
    return MakeError(Reason::kLimitExceeded,
                     Cat("The cluster's file has over ", cluster_file::kFileBytesMax >> 20,
                         " MiB, so no restore could read it."));
  manifest->file_sums[++manifest->cluster_file] = SumOf(text);
  return Store(ClusterFileName(manifest->cluster_file), text);
}

absl::Status Folder::StoreProgress(const Manifest& manifest) const {
  return Store(kProgressName, WriteManifest(manifest));
}

absl::Status Folder::FinishRun(const Manifest& manifest, std::optional<Manifest> previous) const {
  const std::string points = Cat(path_, "/", kPointsFolder);
  const int64_t files_before = previous.has_value() ? previous->cluster_file : 0;
  if (previous.has_value()) {
    if (mkdir(points.c_str(), 0700) == 0) CATAMARAN_RETURN_IF_ERROR(SyncFolder(path_));
    // An old copy keeps this file in the folder itself. `verify` names it if it's damaged.
    if (manifest.file_sums.contains(files_before)) {
      const absl::StatusOr<std::string> text = LoadClusterFile(*previous, files_before);
      if (text.ok())
        CATAMARAN_RETURN_IF_ERROR(
            Store(Cat(kPointsFolder, "/", ClusterFileName(files_before)), *text));
    }
    previous->forgotten.clear();
    previous->fronts.clear();
    CATAMARAN_RETURN_IF_ERROR(Store(PointName(previous->run), WriteManifest(*previous)));
  }
  CATAMARAN_RETURN_IF_ERROR(ReplaceManifest(manifest));
  // The next run repeats what a crash undoes of the rest.
  for (const std::string& name : NamesIn(path_)) {
    const std::string path = Cat(path_, "/", name);
    const std::optional<int64_t> number = ClusterFileNumber(name);
    const bool is_of_point = number <= files_before && name.ends_with(".yaml");
    if (name == kProgressName || IsUnfinishedManifest(name)) unlink(path.c_str());
    if (!number.has_value() || (manifest.file_sums.contains(*number) && name.ends_with(".yaml")))
      continue;
    is_of_point ? rename(path.c_str(), Cat(points, "/", name).c_str()) : unlink(path.c_str());
  }
  return absl::OkStatus();
}

absl::Status Folder::RemoveProgress() const {
  return RemoveFrom(path_, [](std::string_view name) { return name == kProgressName; });
}

absl::Status Folder::ReplaceManifest(const Manifest& manifest) const {
  return Store(kManifestName, WriteManifest(manifest));
}

absl::Status Folder::RemovePointsBefore(int64_t number) const {
  return RemoveFrom(Cat(path_, "/", kPointsFolder), [number](std::string_view name) {
    return NumberBetween(name, "", ".json").value_or(number) < number;
  });
}

absl::Status Folder::RemoveAllBut(const std::set<int64_t>& copies,
                                  const std::set<int64_t>& cluster_files) const {
  for (const std::string& folder : {path_, Cat(path_, "/", kPointsFolder)}) {
    CATAMARAN_RETURN_IF_ERROR(RemoveFrom(folder, [&](std::string_view name) {
      const std::optional<int64_t> number = ClusterFileNumber(name);
      return number.has_value() && !cluster_files.contains(*number);
    }));
  }
  return RemoveFrom(Cat(path_, "/", kRecordsFolder), [&](std::string_view name) {
    const std::optional<int64_t> number = NumberBetween(name, "", "-");
    return number.has_value() && !copies.contains(*number);
  });
}

}  // namespace catamaran::cli::backup
