// The first half of loading a log: it reads the directory, and decides all that the second half
// (recovery.h) does. It changes nothing, so it also works on a ReadOnlyFileSystem, and a log
// that it refuses keeps every byte.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "storage/log/log_state.h"
#include "storage/recovery/log_directory.h"
#include "storage/recovery/ownership.h"
#include "storage/recovery/scan.h"
#include "storage/segment/destruction.h"

namespace catamaran::storage {

struct LoadOptions {
  Offset synced_before{0};     // a break below it is damage, and no torn end
  bool ends_there = false;     // the first break from there on ends the log
  bool between_syncs = false;  // as for PartitionLog::Open
  // This process has seen the syncs of all batches below it succeed, so they aren't written again.
  Offset durable_before{0};
};

// A segment that an interrupted deletion or compaction has left.
struct Leftover {
  SegmentName name;
  Cause cause;
};

// The segments that no checkpoint vouches for.
struct Tail {
  std::vector<SegmentView> segments;  // the first one can be the checkpoint's last
  RecoveryPlan plan;                  // their intact ranges. The offsets between those are unknown
  Offset end{0};                      // of the last intact range, or else of the checkpoint
};

// Invariant: each segment's file is in `checked` or `tail`, a leftover, or a stray. Only a stray
// that is cut off is in the tail, too.
struct LogSurvey {
  LogDirectory directory;
  Ownership ownership = Ownership::kUnused;

  // ---- what the log has ----
  // Up to the recovery point. Its offsets count as intact, but for `checked.suspect`.
  LogState checked = {};
  std::optional<LogHistory> history = {};  // if it's intact, and this partition's
  std::optional<Tail> tail = {};           // none after a clean stop
  // Records might be missing at its end, which only other replicas can tell. Otherwise it's clean.
  bool is_suspect = false;

  // ---- what has to change, besides the tail ----
  bool has_log_start_file = false;  // an intact one, with `checked.log_start`
  bool must_store_log_start = false;
  std::vector<std::string_view> unfit_checkpoints = {};  // damaged, or of other files
  std::vector<std::string> unfinished_files = {};        // of a compaction
  std::vector<Leftover> leftovers = {};
  std::vector<Stray> strays = {};
};

// Blocking. After a clean stop, it reads no batch. See PartitionLog::Open for the errors.
absl::StatusOr<LogSurvey> SurveyLog(FileSystem& fs, const LogIdentity& identity,
                                    const LogConfig& config, const LoadOptions& options = {});

}  // namespace catamaran::storage
