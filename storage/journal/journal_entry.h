// Bytes that were appended to a log file, on their way to the journal.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/buffer.h"
#include "base/file_system.h"

namespace catamaran::storage {

struct JournalEntry {
  std::shared_ptr<const std::string> path;
  uint64_t position = 0;
  Buffer bytes;
  std::shared_ptr<File> file = nullptr;  // that has written them
  bool widens = false;                   // LogConfig::widens_journal
};

// Of one log in one round. From about here on, a second write costs more than a file's sync.
inline constexpr size_t kJournaledBytesPerLogMax = 32 << 10;

}  // namespace catamaran::storage
