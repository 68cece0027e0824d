// What a partition's directory becomes. Planning reads all plain batches once, and changes no file.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "migrate/segment_plan.h"
#include "storage/log/history_file.h"

namespace catamaran::migrate {

// Whose log the metadata expects in a directory.
struct LogOwner {
  TopicPartitionId partition;
  bool has_replicas = false;  // which sync what they acknowledge
  bool has_mark = false;      // the broker remembers committed records of it
};

// An empty file, while a log is being converted: see LogPlan::has_set_aside.
inline constexpr std::string_view kSetAsideFile = "refused";

struct PlanOptions {
  uint32_t salt = 0;  // of the data directory
  std::optional<LogOwner> owner = {};
  bool restores_history = false;  // of a converted log that has lost it, if it had to be scanned
  // For a person to look at: the owner overrides the files, and the log needs none.
  bool is_inspected = false;
  bool takes_any = false;                               // as in ScanFacts
  std::function<void(uint64_t bytes)> on_scanned = {};  // after each segment. Can be empty
};

struct LogPlan {
  std::string PathOf(std::string_view name) const;
  // Its history once all is done.
  std::string ConvertedHistory() const;

  std::string directory;
  storage::LogHistory history;  // for the time in which plain and sealed files stand side by side
  bool has_history = false;     // on the disk
  std::vector<SegmentPlan> segments;
  std::map<std::string, std::string, std::less<>> frames;  // the small files, sealed, by name
  bool has_set_aside = false;         // an earlier attempt has copied its refused batches
  std::vector<std::string> obsolete;  // files that no version needs then
  // A batch that nothing proves gets a seal, or bind entries have outlived their batches. Only
  // other replicas can tell whether the log is right.
  bool needs_comparison = false;
};

// The log's history, if it's intact. Blocking. Errors are those of FileWindow.
absl::StatusOr<std::optional<storage::LogHistory>> ReadHistory(FileSystem& fs,
                                                               const std::string& directory);

// Blocking. nullopt: it has nothing to convert, or nothing says whose it is. Damage is no error.
absl::StatusOr<std::optional<LogPlan>> PlanLog(FileSystem& fs, const std::string& directory,
                                               const PlanOptions& options);

}  // namespace catamaran::migrate
