#include "client/cli/backup/folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <set>

#include "base/crc32c.h"
#include "client/cli/cluster_file/model.h"
#include "client/cli/console.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

constexpr char kManifestName[] = "manifest.json";
constexpr char kProgressName[] = "progress.json";
constexpr char kClusterFilePrefix[] = "cluster-";
constexpr char kDamagedReason[] = "BACKUP_DAMAGED";
constexpr size_t kTopicInPathMax = 200;

std::string ClusterFileName(int64_t number) { return Cat(kClusterFilePrefix, number, ".yaml"); }
FileSum SumOf(std::string_view text) { return {std::ssize(text), Crc32c(text)}; }
std::string LastError() { return std::generic_category().message(errno); }

std::vector<std::string> NamesIn(const std::string& path) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator it(path, error), end; it != end; it.increment(error))
    names.push_back(it->path().filename());
  return names;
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
  if (fchmod(folder.lock_.fd(), 0700) != 0) return NotWritable(folder.path_);
  return folder;
}

std::string Folder::PathOf(const Copy& copy) const {
  return Cat(path_, "/records/", copy.number, "-", copy.topic.substr(0, kTopicInPathMax));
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

absl::StatusOr<std::string> Folder::LoadClusterFile(const Manifest& manifest,
                                                    int64_t number) const {
  const std::string path = Cat(path_, "/", ClusterFileName(number));
  if (access(path.c_str(), R_OK) != 0) return NotReadable(path);
  absl::StatusOr<std::string> text = ReadSmallFile(path, cluster_file::kFileBytesMax);
  const FileSum* const sum = cluster_file::Lookup(manifest.file_sums, number);
  if (text.ok() && sum != nullptr && SumOf(*text) == *sum) return text;
  return Damaged(path, text.ok() ? "was changed: its checksum is wrong" : "can't be read");
}

absl::Status Folder::AddFolderOf(const Copy& copy) const {
  const std::string records = Cat(path_, "/records");
  for (const std::string& each : {records, PathOf(copy)}) {
    if (mkdir(each.c_str(), 0700) != 0 && errno != EEXIST) return NotWritable(each);
  }
  return SyncFolder(records);
}

absl::Status Folder::Store(std::string_view name, std::string_view text) const {
  CATAMARAN_RETURN_IF_ERROR(WritePrivateFile(Cat(path_, "/", name), text));
  return SyncFolder(path_);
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

absl::Status Folder::StoreManifest(const Manifest& manifest) const {
  CATAMARAN_RETURN_IF_ERROR(Store(kManifestName, WriteManifest(manifest)));
  std::set<std::string> kept;
  for (const auto& [number, sum] : manifest.file_sums) kept.insert(ClusterFileName(number));
  for (const std::string& name : NamesIn(path_)) {
    std::string_view rest = name;
    const bool is_cluster_file =
        rest.starts_with(kClusterFilePrefix) &&
        rest.find(".yaml") ==
            rest.find_first_not_of("0123456789", sizeof(kClusterFilePrefix) - 1) &&
        rest.find(".yaml") != std::string_view::npos;
    if (name == kProgressName || IsUnfinishedManifest(name) ||
        (is_cluster_file && !kept.contains(name)))
      unlink(Cat(path_, "/", name).c_str());
  }
  return absl::OkStatus();
}

}  // namespace catamaran::cli::backup
