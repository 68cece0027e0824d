// A disk that tells a checker before stored batches leave it (storage/segment/destruction.h). The
// product gets this view. A test that harms files takes the disk itself.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/file_system.h"

namespace catamaran::sim {

// Owned by the simulated broker, and outlives its open files. Thread-safe if the checker is.
class WatchedDisk final : public FileSystem {
 public:
  // The bytes of this segment or torn end from the position `from` on are about to go.
  using Checker = std::function<void(const std::string& path, uint64_t from)>;
  WatchedDisk(FileSystem* disk, Checker checker) : disk_(*disk), checker_(std::move(checker)) {}

  absl::StatusOr<std::shared_ptr<File>> Open(const std::string& path, OpenMode mode) override {
    CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, disk_.Open(path, mode));
    if (!HasBatches(path)) return file;
    return std::make_shared<WatchedFile>(*this, path, std::move(file));
  }
  absl::Status Rename(const std::string& from, const std::string& to) override {
    Tell(to, 0);
    if (!HasBatches(to)) Tell(from, 0);
    return disk_.Rename(from, to);
  }
  absl::Status Remove(const std::string& path) override {
    Tell(path, 0);
    return disk_.Remove(path);
  }
  absl::Status MakeDirectory(const std::string& path) override { return disk_.MakeDirectory(path); }
  absl::Status RemoveDirectory(const std::string& path) override {
    return disk_.RemoveDirectory(path);
  }
  absl::StatusOr<std::vector<FileInfo>> List(const std::string& directory) override {
    return disk_.List(directory);
  }
  absl::StatusOr<FileInfo> Stat(const std::string& path) override { return disk_.Stat(path); }
  absl::Status SyncDirectory(const std::string& directory) override {
    return disk_.SyncDirectory(directory);
  }
  absl::Status SyncAll() override { return disk_.SyncAll(); }
  absl::StatusOr<FreeSpace> GetFreeSpace() override { return disk_.GetFreeSpace(); }
  absl::StatusOr<std::unique_ptr<DirectoryLock>> Lock(const std::string& path) override {
    return disk_.Lock(path);
  }

 private:
  class WatchedFile final : public File {
   public:
    WatchedFile(WatchedDisk& disk, std::string path, std::shared_ptr<File> file)
        : disk_(disk), path_(std::move(path)), file_(std::move(file)) {}

    absl::Status Truncate(uint64_t size) override {
      if (file_->Size().value_or(0) > size) disk_.Tell(path_, size);
      return file_->Truncate(size);
    }
    absl::Status WriteAt(uint64_t position, std::span<const std::string_view> parts) override {
      return file_->WriteAt(position, parts);
    }
    absl::StatusOr<size_t> ReadAt(uint64_t position, char* into, size_t length) override {
      return file_->ReadAt(position, into, length);
    }
    absl::Status SyncData() override { return file_->SyncData(); }
    absl::Status Allocate(uint64_t size) override { return file_->Allocate(size); }
    absl::StatusOr<uint64_t> Size() override { return file_->Size(); }
    void StartWriteback(uint64_t position, uint64_t length) override {
      file_->StartWriteback(position, length);
    }

   private:
    WatchedDisk& disk_;
    const std::string path_;
    const std::shared_ptr<File> file_;
  };

  static bool HasBatches(const std::string& path) {
    return path.ends_with(".log") || path.ends_with(".torn");
  }
  void Tell(const std::string& path, uint64_t from) {
    if (HasBatches(path) && disk_.Stat(path).value_or(FileInfo()).size > from) checker_(path, from);
  }

  FileSystem& disk_;
  const Checker checker_;
};

}  // namespace catamaran::sim
