// A view of a directory that can't change it, and needs no permission to. A file that is opened for
// writing, as each PooledFile is, can only be read. Thread-safe.
#pragma once

#include <memory>
#include <utility>

#include "base/file_system.h"

namespace catamaran::storage {

class ReadOnlyFileSystem : public FileSystem {
 public:
  explicit ReadOnlyFileSystem(std::unique_ptr<FileSystem> fs) : fs_(std::move(fs)) {}

  absl::StatusOr<std::shared_ptr<File>> Open(const std::string& path, OpenMode) override {
    return fs_->Open(path, OpenMode::kRead);
  }
  absl::StatusOr<std::vector<FileInfo>> List(const std::string& directory) override {
    return fs_->List(directory);
  }
  absl::StatusOr<FileInfo> Stat(const std::string& path) override { return fs_->Stat(path); }
  absl::StatusOr<FreeSpace> GetFreeSpace() override { return fs_->GetFreeSpace(); }

  absl::Status Rename(const std::string&, const std::string&) override { return Refusal(); }
  absl::Status Remove(const std::string&) override { return Refusal(); }
  absl::Status MakeDirectory(const std::string&) override { return Refusal(); }
  absl::Status RemoveDirectory(const std::string&) override { return Refusal(); }
  absl::Status SyncDirectory(const std::string&) override { return Refusal(); }
  absl::Status SyncAll() override { return Refusal(); }
  absl::StatusOr<std::unique_ptr<DirectoryLock>> Lock(const std::string&) override {
    return Refusal();
  }

 protected:
  FileSystem& disk() const { return *fs_; }

 private:
  static absl::Status Refusal() {
    return absl::FailedPreconditionError("The files are read-only.");
  }

  const std::unique_ptr<FileSystem> fs_;
};

}  // namespace catamaran::storage
