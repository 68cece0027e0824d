#include "storage/segment/bind_reader.h"

#include <algorithm>
#include <bit>

#include "base/error.h"

namespace catamaran::storage {

bool Binds(const BindEntry& entry, const TopicPartitionId& partition, const BatchHeader& header,
           LeaderEpoch epoch) {
  const uint32_t binding = BindingOf(partition, header.base_offset, epoch, header.crc);
  return std::popcount(entry.binding ^ binding) <= 1;
}

bool IsTornEntryOf(const BindEntry& entry, const TopicPartitionId& partition,
                   const BatchHeader& header) {
  const uint64_t difference = entry.binding ^ MakeBindEntry(partition, header, Offset(0)).binding;
  return difference >> (std::countr_zero(entry.binding) / 8 * 8) == 0;
}

absl::StatusOr<BindEntry> BindReader::At(uint64_t ordinal) {
  const uint64_t skipped = ordinal % kEntriesPerRead * kBindEntryBytes;
  CATAMARAN_ASSIGN_OR_RETURN(
      const std::string_view bytes,
      window_.At(ordinal * kBindEntryBytes - skipped, skipped + kBindEntryBytes));
  return bytes.size() < skipped + kBindEntryBytes ? BindEntry() : ReadBindEntry(&bytes[skipped]);
}

absl::StatusOr<uint64_t> BindReader::Count() {
  if (count_.has_value()) return *count_;
  const absl::StatusOr<uint64_t> size = file_.Size();
  CATAMARAN_RETURN_IF_ERROR(IfThere(size.status()));
  return count_.emplace(size.value_or(0) / kBindEntryBytes);
}

absl::StatusOr<std::optional<uint64_t>> BindReader::Find(const TopicPartitionId& partition,
                                                         const BatchHeader& header, uint64_t near) {
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t count, Count());
  uint64_t& ordinal = searched_ = std::min(std::max(searched_, near), count);
  for (; ordinal > 0; --ordinal) {
    CATAMARAN_ASSIGN_OR_RETURN(const BindEntry before, At(ordinal - 1));
    if (before.base_offset < header.base_offset) break;
  }
  std::optional<uint64_t> of_offset;
  for (int beyond = 0; ordinal < count && beyond < 2; ++ordinal) {  // one can be a wrong one
    CATAMARAN_ASSIGN_OR_RETURN(const BindEntry entry, At(ordinal));
    if (Binds(entry, partition, header, header.leader_epoch)) return ordinal;
    if (IsEntryFor(header.base_offset, entry)) of_offset = ordinal;
    beyond = entry.base_offset > header.base_offset ? beyond + 1 : 0;
  }
  return of_offset;
}

}  // namespace catamaran::storage
