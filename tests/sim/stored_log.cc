#include "tests/sim/stored_log.h"

#include <algorithm>
#include <string_view>

#include "base/batch/batch.h"
#include "base/batch/filter.h"
#include "base/crc32c.h"
#include "storage/log/log_state.h"
#include "storage/salt.h"
#include "storage/segment/binding.h"
#include "storage/segment/segment.h"

namespace catamaran::sim {

StoredLog StoredLog::Read(FileSystem& disk, const std::string& directory,
                          const TopicPartitionId& partition) {
  StoredLog log;
  for (const FileInfo& file : disk.List(directory).value_or(std::vector<FileInfo>())) {
    log.files[file.name] =
        ReadWholeFile(disk, directory + "/" + file.name, UINT64_MAX).value_or("");
  }
  log.key = {partition, storage::ReadSalt(disk).value_or(0)};
  return log;
}

std::set<StoredBatch> StoredLog::IntactBatches(const TopicPartitionId& partition,
                                               bool also_unbound) const {
  std::set<StoredBatch> intact;
  for (const auto& [name, bytes] : files) {
    const auto segment = storage::ParseSegmentFileName(name, storage::kLogSuffix);
    if (!segment.has_value()) continue;
    const auto bind = files.find(storage::SegmentFileName(*segment, storage::kBindSuffix));
    const std::string_view bound = bind == files.end() ? std::string_view() : bind->second;
    std::map<uint32_t, storage::BindEntry> entries;
    for (size_t at = 0; at + storage::kBindEntryBytes <= bound.size();
         at += storage::kBindEntryBytes) {
      const storage::BindEntry entry = storage::ReadBindEntry(bound.data() + at);
      entries[entry.binding] = entry;
    }
    for (std::string_view rest = bytes; rest.size() >= kBatchHeaderBytes;) {
      size_t step = 1;
      const char magic = rest[storage::kMagicPosition];
      const bool might_be_one =
          rest[0] == 0 && (magic == kBatchMagic || storage::IsSealedMagic(magic));
      const auto stored = might_be_one ? storage::ParseStoredHeader(
                                             key, {*segment, bytes.size() - rest.size()}, rest)
                                       : std::nullopt;
      if (stored.has_value() && stored->header.size_bytes() <= rest.size()) {
        const BatchHeader& header = stored->header;
        const uint32_t binding = storage::MakeBindEntry(partition, header, Offset(0)).binding;
        const auto entry = entries.find(binding);
        const bool is_bound =
            stored->seal.has_value() ||
            (entry != entries.end() && storage::BindEntryMatches(entry->second, partition, header));
        if ((is_bound || also_unbound) && HasChecksum(header, rest)) {
          intact.insert({header.base_offset, header.next_offset(), binding, IsThinned(header),
                         header.leader_epoch});
          step = header.size_bytes();
        }
      }
      rest.remove_prefix(step);
    }
  }
  return intact;
}

Offset StoredLog::start() const {
  const auto file = files.find(std::string(storage::kLogStartFile));
  std::string frame = file == files.end() ? "" : file->second;
  storage::UnsealFrame(key, &frame);
  return storage::DecodeLogStart(frame).value_or(Offset(0));
}

bool StoredLog::EndsBetweenBatches(const std::string& name) const {
  std::string_view rest = files.contains(name) ? std::string_view(files.at(name)) : "";
  while (const auto stored = storage::ParseStoredHeader(key, {}, rest)) {
    if (stored->header.size_bytes() > rest.size()) return false;
    rest.remove_prefix(stored->header.size_bytes());
  }
  return rest.empty();
}

bool HasChecksum(const BatchHeader& header, std::string_view stored) {
  return Crc32c(stored.substr(0, header.size_bytes()).substr(storage::kSealedHeadBytes)) ==
         header.crc;
}

Offset FirstLacking(const std::set<StoredBatch>& batches, Offset from) {
  for (const StoredBatch& batch : batches) {
    if (batch.base <= from) from = std::max(from, batch.next);
  }
  return from;
}

}  // namespace catamaran::sim
