// The sequence number of the store's last durable write (docs/formats.md, "Raft store"). It's
// synced after that write and before the acknowledgment. So a store that ends below the mark has
// lost writes, and an invalid write above the mark was never acknowledged. The file is outside of
// the store's directory, so that it also exposes an older copy of that directory.
#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/crc32c.h"
#include "raft/store/rocks_latched_files.h"
#include "raft/store/rocks_log_store.h"

namespace catamaran::raft {

// With its slash. Empty for the working directory.
inline std::string ParentOf(const std::string& path) { return path.substr(0, path.rfind('/') + 1); }

// Owner: one store. Calls block.
class SyncedMark {
 public:
  explicit SyncedMark(const RocksStoreOptions& options)
      : path_(absl::StrCat(ParentOf(options.path), ".",
                           options.path.substr(ParentOf(options.path).size()), ".synced")),
        prefix_(options.identity.replica.directory.uuid.ToString() + ":") {}
  const std::string& path() const { return path_; }

  // 0 if the file is missing, damaged or of an earlier directory id.
  uint64_t Read(rocksdb::FileSystem& files) const {
    std::string text;
    uint64_t sequence = 0;
    const bool read = rocksdb::ReadFileToString(&files, path_, &text).ok() &&
                      text.starts_with(prefix_) &&
                      absl::SimpleAtoi(text.substr(prefix_.size(), kDigits), &sequence);
    return read && text.starts_with(TextOf(sequence)) ? sequence : 0;
  }
  rocksdb::IOStatus Open(rocksdb::FileSystem& files) {
    std::unique_ptr<rocksdb::FSWritableFile> created;
    const rocksdb::IOStatus status = files.ReopenWritableFile(path_, {}, &created, nullptr);
    return status.ok() ? files.NewRandomRWFile(path_, {}, &file_, nullptr) : status;
  }
  rocksdb::IOStatus Write(SyncLatch& latch, uint64_t sequence) {
    const rocksdb::IOStatus written = file_->Write(0, TextOf(sequence), {}, nullptr);
    // The store's write can't be rejected any more, and the older mark is still true.
    if (!written.ok()) return IsFull(written) ? rocksdb::IOStatus::OK() : written;
    return latch.Run([&] { return file_->Sync({}, nullptr); });
  }

 private:
  static constexpr size_t kDigits = 20;

  std::string TextOf(uint64_t sequence) const {
    const std::string word = absl::StrCat(prefix_, absl::Dec(sequence, absl::kZeroPad20));
    return absl::StrCat(word, " ", absl::Hex(Crc32c(word), absl::kZeroPad8), "\n");
  }

  std::string path_;
  std::string prefix_;
  std::unique_ptr<rocksdb::FSRandomRWFile> file_;
};

}  // namespace catamaran::raft
