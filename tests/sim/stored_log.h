// The files of one replica as a disk has them, read without the product's recovery.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/file_system.h"
#include "base/ids.h"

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
  static StoredLog Read(FileSystem& disk, const std::string& directory);

  // The batches that match their checksum and have their bind entry, also behind damage.
  std::set<StoredBatch> IntactBatches(const TopicPartitionId& partition,
                                      bool also_unbound = false) const;
  Offset start() const;  // as `log-start` says

  std::map<std::string, std::string> files;  // by name
};

// The first offset from `from` on that none of the batches has.
Offset FirstLacking(const std::set<StoredBatch>& batches, Offset from);

}  // namespace catamaran::sim
