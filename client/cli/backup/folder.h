// The folder of a backup: its lock, its manifests and the cluster's files.
#pragma once

#include <optional>
#include <set>

#include "absl/functional/function_ref.h"
#include "client/cli/backup/manifest.h"

namespace catamaran::cli::backup {

// Owns a file descriptor.
class Descriptor {
 public:
  explicit Descriptor(int fd = -1) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~Descriptor();

  int fd() const { return fd_; }
  bool is_open() const { return fd_ >= 0; }

 private:
  int fd_;
};

// BACKUP_DAMAGED. `what` continues "The file PATH ".
absl::Status Damaged(const std::string& path, std::string_view what);
bool IsDamage(const absl::Status& status);
// Both take their cause from errno. The first is BACKUP_DAMAGED, the second FILE_NOT_WRITABLE.
absl::Status NotReadable(const std::string& path);
absl::Status NotWritable(const std::string& path);
absl::Status SyncFolder(const std::string& path);
// Removes the entries of a folder that `is_removed` chooses by their names, and syncs that.
absl::Status RemoveFrom(const std::string& folder,
                        absl::FunctionRef<bool(std::string_view)> is_removed);

// It holds the folder's lock for as long as it lives: a run or a pruning alone, and readers
// together. Its const methods are thread-safe.
class Folder {
 public:
  // Creates it if its parent exists. It must be empty or a backup, and only the caller can read
  // what is in it afterwards.
  static absl::StatusOr<Folder> OpenForRun(const std::string& path);
  static absl::StatusOr<Folder> OpenToPrune(const std::string& path);
  static absl::StatusOr<Folder> OpenToRead(const std::string& path);

  const std::string& path() const { return path_; }
  std::string PathOf(const Copy& copy) const;

  // Of the last finished run, and of a later one. Absent: there is no such file.
  absl::StatusOr<std::optional<Manifest>> FindManifest() const;
  absl::StatusOr<std::optional<Manifest>> FindProgress() const;
  // Fails if no run has finished.
  absl::StatusOr<Manifest> LoadManifest() const;
  std::string PathOfClusterFile(const Manifest& manifest, int64_t number) const;
  absl::StatusOr<std::string> LoadClusterFile(const Manifest& manifest, int64_t number) const;
  // The former manifests, as they are stored. points.h reads them as the backup is now.
  std::set<int64_t> ListPoints() const;
  std::map<int64_t, std::string> ListCopies() const;  // their topics, as their folders name them
  absl::StatusOr<Manifest> LoadPoint(const Manifest& last, int64_t number) const;

  // All of these sync what they write.
  absl::Status AddFolderOf(const Copy& copy) const;
  // It becomes the latest one of `manifest`.
  absl::Status AddClusterFile(std::string_view text, Manifest* manifest) const;
  absl::Status StoreProgress(const Manifest& manifest) const;
  // `previous` becomes an earlier point.
  absl::Status FinishRun(const Manifest& manifest, std::optional<Manifest> previous) const;

  // The steps of a pruning.
  absl::Status RemoveProgress() const;
  absl::Status ReplaceManifest(const Manifest& manifest) const;
  absl::Status RemovePointsBefore(int64_t number) const;
  absl::Status RemoveAllBut(const std::set<int64_t>& copies,
                            const std::set<int64_t>& cluster_files) const;

 private:
  Folder(std::string path, Descriptor lock) : path_(std::move(path)), lock_(std::move(lock)) {}

  static absl::StatusOr<Folder> Lock(std::string path, int kind);
  absl::StatusOr<std::optional<Manifest>> Find(std::string_view name) const;
  absl::Status Store(std::string_view name, std::string_view text) const;

  std::string path_;
  Descriptor lock_;
};

}  // namespace catamaran::cli::backup
