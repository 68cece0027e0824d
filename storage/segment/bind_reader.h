// Reads a segment's bind file, which has the proofs of its plain batches (binding.h).
#pragma once

#include <optional>

#include "absl/status/statusor.h"
#include "storage/segment/binding.h"
#include "storage/segment/file_window.h"

namespace catamaran::storage {

// Whether the entry's binding is that of this batch, if it had this epoch. The binding covers the
// entry's other fields, and still tells with one wrong bit: another one is as close once in 10^8
// times.
bool Binds(const BindEntry& entry, const TopicPartitionId& partition, const BatchHeader& header,
           LeaderEpoch epoch);
// Whether a write of this batch's entry over zeros has ended before or within its binding.
bool IsTornEntryOf(const BindEntry& entry, const TopicPartitionId& partition,
                   const BatchHeader& header);
// Such an entry never reached the disk, or was zeroed. It says nothing about its batch.
inline bool IsBlank(const BindEntry& entry) {
  return entry.binding == 0 && entry.leader_epoch == LeaderEpoch(0);
}
// Whether it looks like a whole entry of some batch at this offset.
inline bool IsEntryFor(Offset offset, const BindEntry& entry) {
  return !IsBlank(entry) && entry.base_offset == offset && entry.synced_end >= Offset(0) &&
         entry.synced_end <= offset;
}

// Whether it's the whole entry of a different batch at this one's offset.
inline bool IsEntryOfAnother(const BindEntry& entry, const TopicPartitionId& partition,
                             const BatchHeader& header) {
  return IsEntryFor(header.base_offset, entry) && !IsTornEntryOf(entry, partition, header) &&
         !Binds(entry, partition, header, header.leader_epoch);
}

// Blocking. One owner; the file must outlive it. Errors are those of FileWindow.
class BindReader {
 public:
  explicit BindReader(PooledFile& file)
      : file_(file),
        window_(file, UINT64_MAX, kEntriesPerRead * kBindEntryBytes, kReadTriesBeforeChange) {}

  // A blank one if the file has no such entry, or can't be read there.
  absl::StatusOr<BindEntry> At(uint64_t ordinal);
  absl::StatusOr<uint64_t> Count();
  // The number of this batch's entry, or else of another batch's at its offset. The search begins
  // at `near`, or where the last one has ended.
  absl::StatusOr<std::optional<uint64_t>> Find(const TopicPartitionId& partition,
                                               const BatchHeader& header, uint64_t near);

 private:
  static constexpr uint64_t kEntriesPerRead = 512;  // whole blocks

  PooledFile& file_;
  FileWindow window_;
  std::optional<uint64_t> count_;
  uint64_t searched_ = 0;
};

}  // namespace catamaran::storage
