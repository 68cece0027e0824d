// Distinguishes a torn tail of RocksDB's write-ahead log from damage in its middle. RocksDB can't:
// with kAbsoluteConsistency, a power failure during a write counts as corruption; with
// kPointInTimeRecovery, damage anywhere silently drops the acknowledged writes after it. Here every
// write is synced before the next one starts. So an invalid record is an unsynced tail only if
// nothing follows it.
//
// The format is RocksDB's (its wiki, "Write Ahead Log File Format"): blocks of 32 KiB of fragments
// crc:u32 length:u16 type:u8 payload, little-endian; a record begins with its first sequence:u64
// and count:u32, and records have contiguous sequences over all files. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace catamaran::raft {

struct WalFile {
  uint64_t number = 0;
  std::string bytes;
};

struct WalVerdict {
  bool corrupt = false;
  std::string what;             // if corrupt: file, position and reason
  bool torn = false;            // an unsynced tail was found in one of the files
  uint64_t first_sequence = 0;  // of the first valid record; 0: there is none
  uint64_t last_sequence = 0;   // of the last valid record; 0: there is none
};

// 0 if `record` is too short to have one.
uint64_t FirstSequenceOf(std::string_view record);

// `files`: by rising number, without those that RocksDB no longer needs.
WalVerdict CheckWal(const std::vector<WalFile>& files);

}  // namespace catamaran::raft
