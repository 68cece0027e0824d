// Bytes that were appended to a log file, on their way to the journal.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/buffer.h"
#include "base/file_system.h"

namespace catamaran::storage {

// The bytes of a sealed batch that Kafka's checksum doesn't cover (segment/seal.h).
using SealedHead = std::array<char, 21>;

struct JournalEntry {
  std::shared_ptr<const std::string> path;
  uint64_t position = 0;
  Buffer bytes;
  std::shared_ptr<File> file = nullptr;  // that has written them
  std::optional<SealedHead> head = {};   // what the file has in place of the first `bytes`
};

// Of one log in one round. From about here on, a second write costs more than a file's sync.
inline constexpr size_t kJournaledBytesPerLogMax = 32 << 10;

}  // namespace catamaran::storage
