// A segment's bind file, in which a log without seals stored a proof for each batch
// (docs/formats.md). Appends didn't sync it, so a power failure can have taken its last entries.
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "storage/segment/file_window.h"

namespace catamaran::migrate {

inline constexpr std::string_view kBindSuffix = ".bind";
inline constexpr size_t kBindEntryBytes = 24;

struct BindEntry {
  // It never reached the disk, or was zeroed. It says nothing about its batch.
  bool is_blank() const { return binding == 0 && leader_epoch == LeaderEpoch(0); }
  // Whether it looks like a whole entry of some batch at this offset.
  bool IsFor(Offset offset) const {
    return !is_blank() && base_offset == offset && synced_end >= Offset(0) && synced_end <= offset;
  }
  // Whether its binding is that of this batch, if the batch had this epoch. The binding covers the
  // other fields, and still tells with one wrong bit: another one is as close once in 10^8 times.
  bool Binds(const TopicPartitionId& partition, const BatchHeader& header, LeaderEpoch epoch) const;
  // Whether a write of this batch's entry over zeros has ended before or within the binding.
  bool IsTorn(const TopicPartitionId& partition, const BatchHeader& header) const;

  Offset base_offset{0};
  LeaderEpoch leader_epoch{0};
  uint32_t binding = 0;  // storage::BindingOf()
  Offset synced_end{0};  // everything below it was durable when the batch was written
};

// Blocking. One owner. Errors are those of FileWindow.
class BindFile {
 public:
  // `bytes`: its size, or 0 if it's missing.
  BindFile(FileSystem& fs, std::string path, uint64_t bytes);

  uint64_t count() const { return count_; }
  // A blank one if the file has no such entry, or can't be read there.
  absl::StatusOr<BindEntry> At(uint64_t ordinal);
  absl::StatusOr<BindEntry> Last() { return At(count_ == 0 ? 0 : count_ - 1); }
  // The number of this batch's entry, or else of another batch's at its offset. The search begins
  // at `near`, or where the last one has ended.
  absl::StatusOr<std::optional<uint64_t>> Find(const TopicPartitionId& partition,
                                               const BatchHeader& header, uint64_t near);

 private:
  storage::PooledFile file_;
  storage::FileWindow window_;
  const uint64_t count_;
  uint64_t searched_ = 0;
};

}  // namespace catamaran::migrate
