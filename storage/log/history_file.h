// The file `history` of a log: whose log it is, its salt, and where each leader epoch began
// (docs/formats.md). One leader writes each epoch. So a history that has a batch's epoch names all
// batches before that one, also those that are lost.
//
// An epoch is written before its first batch. A new one is appended to the file, and becomes
// durable together with that batch, so a failover costs no sync. Any other change replaces the
// file, and is synced first. So a power failure can only leave a history that lacks its latest
// epochs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/log/epoch_history.h"
#include "storage/segment/seal.h"

namespace catamaran::storage {

// Then the file is replaced, without the epochs of deleted records.
inline constexpr int kAppendedEpochsMax = 200;

// Where the next epoch is appended.
struct HistoryEnd {
  uint64_t position = 0;
  uint32_t crc = 0;  // the last one. The next one covers it, so no entry fits another file
  int appended = 0;
};

struct LogHistory {
  // Otherwise the log can have batches and files without seals, and only migrate/ reads it.
  bool is_converted() const { return plain_start < Offset(0) || key.sealed_from == Offset(0); }

  LogKey key;
  // The latest epoch that the log ever had, also if it was truncated. A batch of a later one shows
  // that the file is outdated.
  LeaderEpoch latest_epoch = kNoLeaderEpoch;
  EpochHistory epochs = {};
  Offset plain_start{-1};  // of a log that isn't converted: its start when it began to seal
};

// Both return the bytes to write, and move `end` behind them.
std::string EncodeHistory(const LogHistory& history, HistoryEnd* end);
std::string EncodeHistoryEntry(const EpochStart& epoch, HistoryEnd* end);
// With the appended epochs up to the first invalid one. kCorruptLog: not even its frame is valid.
absl::StatusOr<LogHistory> DecodeHistory(std::string_view file, HistoryEnd* end);

}  // namespace catamaran::storage
