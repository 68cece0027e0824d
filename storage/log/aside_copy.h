// Copies the end of a log aside (storage/aside.h), before it's cut.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "storage/log/history_file.h"
#include "storage/log/log_config.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// Call it first. Otherwise each try of a large copy would fill the disk for all other logs.
absl::Status CheckRoomForCopy(FileSystem& fs, uint64_t bytes);

// Into a new file, at the same positions, and syncs it. A bad sector becomes zeros. Blocking.
absl::Status CopyBytes(FileSystem& fs, PooledFile& from, const std::string& path, uint64_t at,
                       uint64_t end);

struct AsideCopy {
  // Blocking. A failure leaves no copy.
  absl::Status Write(FileSystem& fs, const LogIdentity& of) const;

  std::vector<std::shared_ptr<SegmentFiles>> segments = {};
  Offset start{0};
  LogHistory history = {};
  bool is_rival = false;       // see MarkAsRival()
  uint64_t skipped_bytes = 0;  // of the first segment. They read as zeros, and take no space
  std::map<SegmentName, uint64_t> ends = {};  // of segments whose later bytes are left out
};

}  // namespace catamaran::storage
