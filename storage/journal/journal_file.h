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
// Records begin at multiples of this, so that none shares a page with another.
inline constexpr uint64_t kJournalBlockBytes = 4096;

// Only records with this id count in the file of this name.
std::string JournalFileName(uint64_t id);

// Both with the padding.
uint64_t JournalRecordBytes(std::span<const JournalEntry> entries);
std::string EncodeJournalRecord(uint64_t id, std::span<const JournalEntry> entries);

// Blocking. Writes the entries of all journal files to the log files that still exist, syncs those,
// and removes the journal. It can be repeated after any failure. kCorruptLog: a record is damaged.
// All others were replayed, and the journal stays.
absl::Status ReplayJournal(FileSystem& fs);

}  // namespace catamaran::storage
