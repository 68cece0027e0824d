// Reads and repairs a file that can have bad sectors, be too short, or be missing. Blocking.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

inline constexpr size_t kScanWindowBytes = 1u << 20;
// The kernel reads and writes no less, so a bad sector takes this much with it.
inline constexpr uint64_t kDiskBlockBytes = 4096;
// A read error can pass. Whoever changes a file because of one tries the block so often.
inline constexpr int kReadTriesBeforeChange = 6;

inline uint64_t NextBlock(uint64_t position) {
  return position - position % kDiskBlockBytes + kDiskBlockBytes;
}

// A piece of the file in memory, which moves as it's asked for other bytes. A read error costs only
// the blocks that have it. One owner; the file must outlive it.
class FileWindow {
 public:
  // It reads `bytes` at a time, and nothing from `end` on.
  FileWindow(PooledFile& file, uint64_t end, size_t bytes = kScanWindowBytes, int tries = 1)
      : file_(file), end_(end), bytes_(bytes), tries_(tries) {}

  // The `length` bytes at `position`, or those before the end or a bad block. They are valid until
  // the window moves. Errors say nothing about the disk: there is no file descriptor left, or the
  // log has removed the file (NotFound).
  absl::StatusOr<std::string_view> At(uint64_t position, size_t length);
  // All bytes from `position` on that are in memory. The caller can change them.
  std::span<char> AtHand(uint64_t position) const;
  // Bytes that are in memory, to keep.
  Buffer Share(uint64_t position, size_t length) const;
  // After At() has given too few bytes: the error of the next block. OK: the file ends there.
  const absl::Status& read_error() const { return read_error_; }

 private:
  absl::Status Load(uint64_t position, size_t length);
  // Adds to the window. False: the disk has failed.
  absl::StatusOr<bool> Read(size_t length);

  PooledFile& file_;
  const uint64_t end_;
  const size_t bytes_;
  const int tries_;

  std::shared_ptr<char[]> memory_;
  size_t capacity_ = 0;
  char* data_ = nullptr;  // in `memory_`: the file's bytes [position_, + length_)
  uint64_t position_ = 0;
  size_t length_ = 0;
  bool is_short_ = false;  // the next byte can't be read
  absl::Status read_error_;
};

// Whether the file has nothing else from `from` on. A bad sector might have.
absl::StatusOr<bool> HasOnlyZeros(PooledFile& file, uint64_t from);

// Writes over damage. A disk replaces a bad sector only if all of its block is written, so the
// unreadable rest of the first and the last block becomes zeros.
absl::Status OverwriteDamage(PooledFile& file, uint64_t position, std::string_view bytes);

}  // namespace catamaran::storage
