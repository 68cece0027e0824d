// Makes small appends to many files durable by one write (README.md). It's also the file system of
// the logs, so that no file changes in a way that replay would undo.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/file_system.h"
#include "base/mutex.h"
#include "base/random.h"
#include "storage/journal/journal_file.h"

namespace catamaran::storage {

struct JournalOptions {
  uint64_t start = 0;                          // DirectoryIdentity::start_counter
  uint64_t file_bytes = kJournalFileBytesMax;  // at most that
  // A retirement syncs each file that has entries. So with many of them, a file gets more room.
  uint64_t bytes_per_source = 128 << 10;
  uint64_t wide_file_bytes = kWideJournalFileBytesMax;  // at most that
  // For metrics. Thread-safe; can be empty.
  std::function<void(uint64_t bytes)> on_appended;
  std::function<void()> on_retired;
};

// Thread-safe, and blocking.
class Journal final : public FileSystem {
 public:
  // `fs` must outlive it, and have no journal files (ReplayJournal()).
  Journal(FileSystem& fs, Random random, JournalOptions options = {})
      : fs_(fs), options_(std::move(options)), random_(random) {}

  // Makes the entries durable, which must have been written to their files. False: it can't now, so
  // sync those. An error is final. One call at a time, and only if SyncAllIsReliable().
  absl::StatusOr<bool> Append(std::span<const JournalEntry> entries);
  // The work that appends have made due: a little of the segments' write-back, and of a full
  // file's retirement. After a failure, the next append fails.
  bool has_chores() const;
  absl::Status DoChores();
  // At once, by a sync of the whole file system.
  absl::Status RetireFullFiles();
  // For a clean stop, after the last Append(): retires all entries, and removes the files.
  absl::Status Clear();

  absl::StatusOr<std::shared_ptr<File>> Open(const std::string& path, OpenMode mode) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Remove(const std::string& path) override { return fs_.Remove(path); }
  absl::Status MakeDirectory(const std::string& path) override { return fs_.MakeDirectory(path); }
  absl::Status RemoveDirectory(const std::string& path) override {
    return fs_.RemoveDirectory(path);
  }
  absl::StatusOr<std::vector<FileInfo>> List(const std::string& directory) override {
    return fs_.List(directory);
  }
  absl::StatusOr<FileInfo> Stat(const std::string& path) override { return fs_.Stat(path); }
  absl::Status SyncDirectory(const std::string& directory) override {
    return fs_.SyncDirectory(directory);
  }
  absl::Status SyncAll() override;
  bool SyncAllIsReliable() const override { return fs_.SyncAllIsReliable(); }
  uint64_t Mark() const override { return syncs_of_all_; }
  bool HasSyncedAllSince(uint64_t mark) const override;
  absl::StatusOr<FreeSpace> GetFreeSpace() override { return fs_.GetFreeSpace(); }
  absl::StatusOr<std::unique_ptr<DirectoryLock>> Lock(const std::string& path) override {
    return fs_.Lock(path);
  }

 private:
  class GuardedFile;

  // A file that has entries.
  struct Source {
    std::string path;
    std::weak_ptr<File> file;
  };
  struct LastEntry {
    uint64_t end = 0;
    std::weak_ptr<File> file;
  };
  // A part of a source that has become complete.
  struct Piece {
    std::weak_ptr<File> file;
    uint64_t position = 0;
  };
  // One of the two files. Append() owns it until it's full, and then Retire().
  struct Half {
    uint64_t id = 0;
    std::shared_ptr<File> file;  // null: there is none
    uint64_t size = 0;           // of the file
    uint64_t end = 0;            // of its records
    bool full = false;
    // By path. Their directories are there, too.
    absl::flat_hash_map<std::string, LastEntry> last_entries;
    std::vector<Source> sources;
    size_t sources_synced = 0;  // since it's full
    std::vector<Piece> pieces;  // whose write-back hasn't begun

    void Note(const JournalEntry& entry);
  };
  // Where a record goes.
  struct Place {
    Half* half = nullptr;  // null: nowhere
    uint64_t id = 0;
    std::shared_ptr<File> file;  // null: it must be created first
    uint64_t position = 0;
    uint64_t bytes = 0;  // to write: the record, and zeros if the file grows
  };
  // What is due to retire a full file.
  enum class Step : uint8_t { kNone, kSyncSource, kSyncAll };

  uint64_t Room() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Place Reserve(std::span<const JournalEntry> entries);
  absl::StatusOr<bool> CreateFile(Half& half);
  Step NextStep() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // False: none was due.
  absl::StatusOr<bool> TakeStep();
  // False from these two: it takes a sync of the whole file system.
  absl::StatusOr<bool> Seal(const Half& half);
  absl::StatusOr<bool> SyncSource(const Source& source);
  // Retires the entries of this file or directory that end after `size`.
  absl::Status Release(const std::string& path, uint64_t size = 0);
  absl::Status RetireFull(bool keeps_files) ABSL_EXCLUSIVE_LOCKS_REQUIRED(retiring_);
  absl::Status Retire(Half& half, bool keeps_file);
  uint64_t NewId();
  // Keeps the first failure, and returns it.
  absl::Status Latch(const absl::Status& status);

  FileSystem& fs_;
  const JournalOptions options_;
  std::atomic<uint64_t> syncs_of_all_{0};  // that have begun
  Mutex retiring_;                         // taken before mu_
  mutable Mutex mu_;                       // never held while the disk works
  Random random_ ABSL_GUARDED_BY(mu_);
  std::array<Half, 2> halves_ ABSL_GUARDED_BY(mu_);
  size_t current_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t last_good_sync_of_all_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::storage
