#include "tests/sim/stored_log.h"

#include <algorithm>
#include <string_view>

#include "base/batch/batch.h"
#include "base/batch/filter.h"
#include "base/crc32c.h"
#include "storage/log/generation.h"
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

std::set<StoredBatch> StoredLog::IntactBatches(std::string_view only) const {
  std::set<StoredBatch> intact;
  for (const auto& [name, bytes] : files) {
    const auto segment = storage::ParseSegmentFileName(name, storage::kLogSuffix);
    if (!segment.has_value() || (!only.empty() && name != only)) continue;
    for (std::string_view rest = bytes; rest.size() >= kBatchHeaderBytes;) {
      size_t step = 1;
      const bool might_be_one =
          rest[0] == 0 && storage::IsSealedMagic(rest[storage::kMagicPosition]);
      const auto stored = might_be_one ? storage::ParseStoredHeader(
                                             key, {*segment, bytes.size() - rest.size()}, rest)
                                       : std::nullopt;
      if (stored.has_value() && IsIntact(*stored, rest)) {
        const BatchHeader& header = stored->header;
        const uint32_t binding =
            storage::BindingOf(key.partition, header.base_offset, header.leader_epoch, header.crc);
        intact.insert({header.base_offset, header.next_offset(), binding, IsThinned(header),
                       header.leader_epoch});
        step = header.size_bytes();
      }
      rest.remove_prefix(step);
    }
  }
  return intact;
}

bool StoredLog::HasOverlap() const {
  Offset reached(0);
  for (const auto& [name, bytes] : files) {
    const auto segment = storage::ParseSegmentFileName(name, storage::kLogSuffix);
    if (!segment.has_value() || !storage::IsAppended(*segment)) continue;
    if (segment->base < reached) return true;
    for (const StoredBatch& batch : IntactBatches(name)) reached = std::max(reached, batch.next);
  }
  return false;
}

Offset StoredLog::start() const {
  const auto file = files.find(std::string(storage::kLogStartFile));
  if (file == files.end()) return Offset(0);
  return storage::DecodeLogStart(storage::UnsealFrame(key, file->second)).value_or(Offset(0));
}

bool StoredLog::EndsBetweenBatches(const std::string& name) const {
  std::string_view rest = files.contains(name) ? std::string_view(files.at(name)) : "";
  while (const auto stored = storage::ParseStoredHeader(key, {}, rest)) {
    if (stored->header.size_bytes() > rest.size()) return false;
    rest.remove_prefix(stored->header.size_bytes());
  }
  return rest.empty();
}

bool IsIntact(const storage::StoredHeader& stored, std::string_view bytes) {
  const size_t size = stored.header.size_bytes();
  return stored.seal.has_value() && size <= bytes.size() &&
         Crc32c(bytes.substr(0, size).substr(storage::kSealedHeadBytes)) == stored.header.crc;
}

Offset FirstLacking(const std::set<StoredBatch>& batches, Offset from) {
  for (const StoredBatch& batch : batches) {
    if (batch.base <= from) from = std::max(from, batch.next);
  }
  return from;
}

}  // namespace catamaran::sim
