// A file of the journal: its name, its records, and their replay.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "absl/status/status.h"
#include "base/file_system.h"
#include "storage/journal/journal_entry.h"

namespace catamaran::storage {

inline constexpr uint64_t kJournalFileBytesMax = 32 << 20;
// With entries of many logs.
inline constexpr uint64_t kWideJournalFileBytesMax = 256 << 20;
// Records begin at multiples of this, so that none shares a page with another.
inline constexpr uint64_t kJournalBlockBytes = 4096;

// Of a file that this start of the directory writes. Only records with this id count in it.
std::string JournalFileName(uint64_t start, uint64_t id);

// Both with the padding.
uint64_t JournalRecordBytes(std::span<const JournalEntry> entries);
std::string EncodeJournalRecord(uint64_t id, std::span<const JournalEntry> entries);

// Blocking. Writes the entries of all journal files to the log files that still exist, syncs those,
// and removes the journal. After a failure the journal stays, and it can be repeated. A damaged
// record (kCorruptLog) or a log file that fails doesn't keep the others from being replayed.
// kDirectoryMismatch: the journal is from after the directory's `last_start`; nothing was written.
absl::Status ReplayJournal(FileSystem& fs, uint64_t last_start);

}  // namespace catamaran::storage
