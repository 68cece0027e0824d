// The folder of a backup: its lock, its manifests and the cluster's files.
#pragma once

#include <optional>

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

// It holds the folder's lock for as long as it lives: a run alone, and readers together. Its const
// methods are thread-safe.
class Folder {
 public:
  // Creates it if its parent exists. It must be empty or a backup, and only its owner can read it
  // afterwards.
  static absl::StatusOr<Folder> OpenForRun(const std::string& path);
  static absl::StatusOr<Folder> OpenToRead(const std::string& path);

  const std::string& path() const { return path_; }
  std::string PathOf(const Copy& copy) const;

  // Of the last finished run, and of a later one. Absent: there is no such file.
  absl::StatusOr<std::optional<Manifest>> FindManifest() const;
  absl::StatusOr<std::optional<Manifest>> FindProgress() const;
  // Fails if no run has finished.
  absl::StatusOr<Manifest> LoadManifest() const;
  absl::StatusOr<std::string> LoadClusterFile(const Manifest& manifest, int64_t number) const;

  // All of these sync what they write.
  absl::Status AddFolderOf(const Copy& copy) const;
  // It becomes the latest one of `manifest`.
  absl::Status AddClusterFile(std::string_view text, Manifest* manifest) const;
  absl::Status StoreProgress(const Manifest& manifest) const;
  // Finishes a run, and removes the cluster's files that `manifest` doesn't name.
  absl::Status StoreManifest(const Manifest& manifest) const;

 private:
  Folder(std::string path, Descriptor lock) : path_(std::move(path)), lock_(std::move(lock)) {}

  static absl::StatusOr<Folder> Lock(std::string path, int kind);
  absl::StatusOr<std::optional<Manifest>> Find(std::string_view name) const;
  absl::Status Store(std::string_view name, std::string_view text) const;

  std::string path_;
  Descriptor lock_;
};

}  // namespace catamaran::cli::backup
