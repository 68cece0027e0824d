#include "migrate/bind_file.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/error.h"
#include "base/varint.h"
#include "storage/segment/binding.h"

namespace catamaran::migrate {
namespace {

constexpr uint64_t kEntriesPerRead = 512;  // whole blocks

}  // namespace

bool BindEntry::Binds(const TopicPartitionId& partition, const BatchHeader& header,
                      LeaderEpoch epoch) const {
  const uint32_t own = storage::BindingOf(partition, header.base_offset, epoch, header.crc);
  return std::popcount(binding ^ own) <= 1;
}

bool BindEntry::IsTorn(const TopicPartitionId& partition, const BatchHeader& header) const {
  const uint64_t difference =
      binding ^ storage::BindingOf(partition, header.base_offset, header.leader_epoch, header.crc);
  return difference >> (std::countr_zero(binding) / 8 * 8) == 0;
}

BindFile::BindFile(FileSystem& fs, std::string path, uint64_t bytes)
    : file_(fs, std::move(path)),
      window_(file_, bytes, kEntriesPerRead * kBindEntryBytes, storage::kReadTriesBeforeChange),
      count_(bytes / kBindEntryBytes) {}

absl::StatusOr<BindEntry> BindFile::At(uint64_t ordinal) {
  if (ordinal >= count_) return BindEntry();
  const uint64_t skipped = ordinal % kEntriesPerRead * kBindEntryBytes;
  CATAMARAN_ASSIGN_OR_RETURN(
      const std::string_view bytes,
      window_.At(ordinal * kBindEntryBytes - skipped, skipped + kBindEntryBytes));
  if (bytes.size() < skipped + kBindEntryBytes) return BindEntry();
  const char* const at = &bytes[skipped];
  return BindEntry{Offset(LoadBigEndian<int64_t>(at)), LeaderEpoch(LoadBigEndian<int32_t>(at + 8)),
                   LoadBigEndian<uint32_t>(at + 12), Offset(LoadBigEndian<int64_t>(at + 16))};
}

absl::StatusOr<std::optional<uint64_t>> BindFile::Find(const TopicPartitionId& partition,
                                                       const BatchHeader& header, uint64_t near) {
  uint64_t& ordinal = searched_ = std::min(std::max(searched_, near), count_);
  for (; ordinal > 0; --ordinal) {
    CATAMARAN_ASSIGN_OR_RETURN(const BindEntry before, At(ordinal - 1));
    if (before.base_offset < header.base_offset) break;
  }
  std::optional<uint64_t> of_offset;
  for (int beyond = 0; ordinal < count_ && beyond < 2; ++ordinal) {  // one can be a wrong one
    CATAMARAN_ASSIGN_OR_RETURN(const BindEntry entry, At(ordinal));
    if (entry.Binds(partition, header, header.leader_epoch)) return ordinal;
    if (entry.IsFor(header.base_offset)) of_offset = ordinal;
    beyond = entry.base_offset > header.base_offset ? beyond + 1 : 0;
  }
  return of_offset;
}

}  // namespace catamaran::migrate
