// The files of one replica as a disk has them, read without the product's recovery.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/file_system.h"
#include "base/ids.h"
#include "storage/segment/seal.h"

namespace catamaran::sim {

struct StoredBatch {
  Offset base{0};
  Offset next{0};
  uint32_t binding = 0;  // of its epoch and its checksum, too
  bool lacks_records = false;
  LeaderEpoch epoch{0};
  auto operator<=>(const StoredBatch&) const = default;
};

struct StoredLog {
  static StoredLog Read(FileSystem& disk, const std::string& directory,
                        const TopicPartitionId& partition = {});

  // Also behind damage. `only`: of that file.
  std::set<StoredBatch> IntactBatches(std::string_view only = "") const;
  bool HasOverlap() const;  // a segment has batches at or behind the base offset of a later one
  Offset start() const;     // as `log-start` says
  // Whether the file is missing, or has no part of a batch at its end.
  bool EndsBetweenBatches(const std::string& name) const;

  std::map<std::string, std::string> files;  // by name
  storage::LogKey key;                       // with the disk's salt
};

// Whether `bytes` begin with the whole batch, which has a seal and matches its checksum.
bool IsIntact(const storage::StoredHeader& stored, std::string_view bytes);

// The first offset from `from` on that none of the batches has.
Offset FirstLacking(const std::set<StoredBatch>& batches, Offset from);

}  // namespace catamaran::sim
