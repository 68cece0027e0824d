// A file system for RocksDB that allows no sync after the first failed one, notices a lack of
// space, and records the newest write-ahead log.
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/mutex.h"

namespace catamaran::raft {

// RocksDB has no code for an exceeded disk quota, only the system's text.
inline bool IsFull(const rocksdb::Status& status) {
  return status.subcode() == rocksdb::Status::SubCode::kNoSpace ||
         (status.IsIOError() && status.ToString().ends_with(std::strerror(EDQUOT)));
}

// Rejects all syncs after the first failed one: a second sync would succeed without having written
// the data that the first one lost (S4 in docs/invariants.md). Also remembers a write that found no
// space, since RocksDB reports the consequences as other errors.
class SyncLatch {
 public:
  rocksdb::IOStatus Run(const std::function<rocksdb::IOStatus()>& sync) {
    {
      MutexLock lock(&mu_);
      if (failed_) return rocksdb::IOStatus::IOError("a sync has failed before", first_);
    }
    rocksdb::IOStatus status = sync();
    if (!status.ok()) {
      MutexLock lock(&mu_);
      if (!failed_) first_ = status.ToString();
      failed_ = true;
    }
    return status;
  }
  bool failed() {
    MutexLock lock(&mu_);
    return failed_;
  }
  rocksdb::IOStatus Observe(rocksdb::IOStatus written) {
    if (IsFull(written)) lacked_space_ = true;
    return written;
  }
  bool lacked_space() const { return lacked_space_; }
  void ForgetLackOfSpace() { lacked_space_ = false; }

 private:
  std::atomic<bool> lacked_space_{false};
  Mutex mu_;
  bool failed_ ABSL_GUARDED_BY(mu_) = false;
  std::string first_ ABSL_GUARDED_BY(mu_);
};

class LatchedFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  LatchedFile(std::unique_ptr<rocksdb::FSWritableFile> file, std::shared_ptr<SyncLatch> latch)
      : FSWritableFileOwnerWrapper(std::move(file)), latch_(std::move(latch)) {}
  using FSWritableFileOwnerWrapper::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& bytes, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* dbg) override {
    return latch_->Observe(FSWritableFileOwnerWrapper::Append(bytes, options, dbg));
  }
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options, rocksdb::IODebugContext* dbg) override {
    return latch_->Run([&] { return FSWritableFileOwnerWrapper::Sync(options, dbg); });
  }
  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* dbg) override {
    return latch_->Run([&] { return FSWritableFileOwnerWrapper::Fsync(options, dbg); });
  }

 private:
  const std::shared_ptr<SyncLatch> latch_;
};

// RocksDB notices if one of its write-ahead logs is missing, except the newest: without that one it
// silently uses an older state. So the newest log's number is written to a file in the same
// directory, once the log's name is durable. Best effort: after a crash the file might name the
// previous log.
class NewestLog {
 public:
  static constexpr std::string_view kFileName = "/NEWEST_LOG";

  void OnCreated(const std::string& path) {
    constexpr std::string_view kLog = ".log";
    if (!std::string_view(path).ends_with(kLog)) return;
    MutexLock lock(&mu_);
    directory_ = path.substr(0, path.rfind('/'));
    created_ = path.substr(directory_.size() + 1);
    created_.resize(created_.size() - kLog.size());
  }
  void OnDirectorySynced(rocksdb::FileSystem* files) {
    MutexLock lock(&mu_);
    if (created_ == noted_) return;
    noted_ = created_;  // even if writing the file fails: the next log is another chance
    const std::string name = directory_ + std::string(kFileName);
    if (rocksdb::WriteStringToFile(files, noted_, name + ".new", /*should_sync=*/true).ok()) {
      files->RenameFile(name + ".new", name, rocksdb::IOOptions(), nullptr).PermitUncheckedError();
    }
  }

 private:
  Mutex mu_;
  std::string directory_ ABSL_GUARDED_BY(mu_);
  std::string created_ ABSL_GUARDED_BY(mu_);  // its number
  std::string noted_ ABSL_GUARDED_BY(mu_);
};

class LatchedDirectory final : public rocksdb::FSDirectoryWrapper {
 public:
  // Calls `synced` when names in the directory have become durable.
  LatchedDirectory(std::unique_ptr<rocksdb::FSDirectory> directory,
                   std::shared_ptr<SyncLatch> latch, std::function<void()> synced)
      : FSDirectoryWrapper(std::move(directory)),
        latch_(std::move(latch)),
        synced_(std::move(synced)) {}
  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* dbg) override {
    return Told(latch_->Run([&] { return FSDirectoryWrapper::Fsync(options, dbg); }));
  }
  rocksdb::IOStatus FsyncWithDirOptions(const rocksdb::IOOptions& options,
                                        rocksdb::IODebugContext* dbg,
                                        const rocksdb::DirFsyncOptions& directory) override {
    return Told(latch_->Run(
        [&] { return FSDirectoryWrapper::FsyncWithDirOptions(options, dbg, directory); }));
  }

 private:
  rocksdb::IOStatus Told(rocksdb::IOStatus status) {
    if (status.ok()) synced_();
    return status;
  }

  const std::shared_ptr<SyncLatch> latch_;
  const std::function<void()> synced_;
};

class LatchedFiles final : public rocksdb::FileSystemWrapper {
 public:
  LatchedFiles(const std::shared_ptr<rocksdb::FileSystem>& files, std::shared_ptr<SyncLatch> latch)
      : FileSystemWrapper(files), latch_(std::move(latch)) {}
  const char* Name() const override { return "CatamaranLatchedFiles"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* dbg) override {
    rocksdb::IOStatus status = target()->NewWritableFile(name, options, file, dbg);
    if (!status.ok()) return latch_->Observe(status);
    newest_log_.OnCreated(name);
    *file = std::make_unique<LatchedFile>(std::move(*file), latch_);
    return status;
  }
  rocksdb::IOStatus NewDirectory(const std::string& name, const rocksdb::IOOptions& options,
                                 std::unique_ptr<rocksdb::FSDirectory>* directory,
                                 rocksdb::IODebugContext* dbg) override {
    rocksdb::IOStatus status = target()->NewDirectory(name, options, directory, dbg);
    if (status.ok()) {
      *directory = std::make_unique<LatchedDirectory>(
          std::move(*directory), latch_, [this] { newest_log_.OnDirectorySynced(this); });
    }
    return status;
  }

  // CURRENT names a manifest that was just created. RocksDB syncs the directory only after the
  // rename, and there's no guarantee that the older of two names becomes durable first.
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* dbg) override {
    const size_t slash = to.rfind('/');
    if (slash != std::string::npos && to.substr(slash) == "/CURRENT") {
      std::unique_ptr<rocksdb::FSDirectory> directory;
      rocksdb::IOStatus status = NewDirectory(to.substr(0, slash), options, &directory, dbg);
      if (status.ok()) status = directory->Fsync(options, dbg);
      if (!status.ok()) return status;
    }
    return latch_->Observe(target()->RenameFile(from, to, options, dbg));
  }

 private:
  const std::shared_ptr<SyncLatch> latch_;
  NewestLog newest_log_;
};

}  // namespace catamaran::raft
