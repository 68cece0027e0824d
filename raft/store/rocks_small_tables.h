// Keeps the number of a store's tables in proportion to their size.
//
// Each opening writes the latest entries to a table of their own. Its keys overlap no other
// table's, so RocksDB only moves it to the next level, and never merges it.
#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <string>
#include <vector>

namespace catamaran::raft {

inline constexpr uint64_t kSmallTableBytes = uint64_t{256} << 10;
inline constexpr size_t kSmallTablesMax = 16;

// Merges the small tables at the end of each level, if there are more than kSmallTablesMax. It
// takes no more than that at a time, so it needs less than 5 MiB for each step. Blocking.
inline rocksdb::Status MergeSmallTables(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  rocksdb::ColumnFamilyMetaData tables;
  db.GetColumnFamilyMetaData(family, &tables);
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kNoCompression;
  for (const rocksdb::LevelMetaData& level : tables.levels) {
    if (level.level == 0) continue;  // RocksDB limits its tables
    std::vector<std::string> small;
    for (auto it = level.files.rbegin(); it != level.files.rend(); ++it) {
      if (it->size >= kSmallTableBytes || it->being_compacted) break;
      small.push_back(it->relative_filename);
    }
    while (small.size() > kSmallTablesMax) {
      const std::vector<std::string> oldest(small.end() - kSmallTablesMax, small.end());
      small.resize(small.size() - kSmallTablesMax);
      const rocksdb::Status merged = db.CompactFiles(options, family, oldest, level.level);
      // RocksDB's own compaction has taken one of them meanwhile. The next opening tries again.
      if (merged.IsAborted() || merged.IsInvalidArgument()) break;
      if (!merged.ok()) return merged;
    }
  }
  return rocksdb::Status::OK();
}

}  // namespace catamaran::raft
