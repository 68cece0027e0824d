#include "storage/segment/file_window.h"

#include <algorithm>
#include <string>

#include "base/error.h"
#include "storage/segment/seal.h"

namespace catamaran::storage {

absl::StatusOr<std::string_view> FileWindow::At(uint64_t position, size_t length) {
  const uint64_t left = end_ - std::min(position, end_);
  length = std::min<uint64_t>(length, left);
  const uint64_t needed = position + (is_short_ ? 0 : length);
  if (position < position_ || needed > position_ + length_) {
    CATAMARAN_RETURN_IF_ERROR(Load(position, std::min<uint64_t>(std::max(length, bytes_), left)));
  }
  const std::span<char> bytes = AtHand(position);
  return std::string_view(bytes.data(), std::min(bytes.size(), length));
}

std::span<char> FileWindow::AtHand(uint64_t position) const {
  if (position < position_ || position >= position_ + length_) return {};
  return {data_ + (position - position_), data_ + length_};
}

// Less than half of the memory is copied: limits count a slice's bytes, not those that it keeps
// alive.
Buffer FileWindow::Share(uint64_t position, size_t length) const {
  const std::string_view bytes(AtHand(position).data(), length);
  return length < capacity_ / 2 ? Buffer::Copy(bytes) : Buffer::Wrap(bytes, memory_);
}

absl::Status FileWindow::Load(uint64_t position, size_t length) {
  constexpr size_t kCacheLineBytes = 64;
  if (length > capacity_ || memory_.use_count() > 1) {
    memory_ = std::make_shared_for_overwrite<char[]>(length + kCacheLineBytes);
    capacity_ = length;
    // Aligns the checksummed part of the first batch to a cache line. Elsewhere, both the kernel's
    // copy and the checksum are up to a tenth slower.
    const auto address = reinterpret_cast<uintptr_t>(memory_.get()) + kSealedHeadBytes;
    data_ = memory_.get() + (kCacheLineBytes - address % kCacheLineBytes);
  }
  position_ = position;
  length_ = 0;
  is_short_ = false;
  CATAMARAN_RETURN_IF_ERROR(Read(length).status());
  for (int failures = 0; length_ < length && !is_short_;) {  // block by block, up to the bad one
    const uint64_t at = position + length_;
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_read,
                               Read(std::min<uint64_t>(NextBlock(at) - at, length - length_)));
    failures = is_read ? 0 : failures + 1;
    is_short_ |= failures == tries_;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> FileWindow::Read(size_t length) {
  absl::StatusOr<size_t> got = 0;
  if (length > 0) got = file_.ReadAt(position_ + length_, data_ + length_, length);
  if (absl::IsNotFound(got.status()) && !file_.retired()) got = 0;
  if (absl::IsNotFound(got.status()) || ReasonOf(got.status()) == Reason::kLimitExceeded) {
    return got.status();
  }
  read_error_ = got.status();
  if (!got.ok()) return false;
  length_ += *got;
  is_short_ = *got < length;
  return true;
}

absl::StatusOr<bool> HasOnlyZeros(PooledFile& file, uint64_t from) {
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t size, file.Size());
  FileWindow window(file, size);
  for (uint64_t at = from; at < size; at += kScanWindowBytes) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, window.At(at, kScanWindowBytes));
    if (bytes.find_first_not_of('\0') != bytes.npos || !window.read_error().ok()) return false;
  }
  return true;
}

absl::Status OverwriteDamage(PooledFile& file, uint64_t position, std::string_view bytes) {
  const absl::Status written = file.WriteAt(position, bytes);
  if (written.ok() || ReasonOf(written) != Reason::kStorageFailed) return written;
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t size, file.Size());
  const auto is_bad = [&](uint64_t at) {
    FileWindow window(file, size, 1, kReadTriesBeforeChange);
    return window.At(at - at % kDiskBlockBytes, 1).ok() && !window.read_error().ok();
  };
  const uint64_t end = position + bytes.size();
  const uint64_t before = is_bad(position) ? position % kDiskBlockBytes : 0;
  const uint64_t after = is_bad(end - 1) ? std::clamp(size, end, NextBlock(end - 1)) - end : 0;
  if (before + after == 0) return written;
  return file.WriteAt(position - before,
                      std::string(before, '\0').append(bytes).append(after, '\0'));
}

}  // namespace catamaran::storage
