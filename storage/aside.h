// Data that this broker knew to be committed, and that the cluster lacks. It's kept where nothing
// deletes it, until an operator has looked at it:
//
// clang-format off
//   aside/<n>/<topic>-<partition>/   a log like any other
//   aside/<n>/metadata/              the quorum's store
//   aside.confirmed.<n>/             an `aside` that an operator has confirmed
// clang-format on
//
// All functions are blocking, and take the data directory as `fs`.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/file_system.h"
#include "storage/log/log_values.h"

namespace catamaran::storage {

class PartitionLog;

inline constexpr char kAsideDirectory[] = "aside";

struct AsideLog {
  std::string directory;  // "aside/0/orders-3"
  std::string name;       // "orders-3"
  TopicPartitionId partition;
  absl::Status damage;       // why it can't be opened. Its offsets are unknown then
  bool is_rejected = false;  // see Rivalry::kOwnLog
  Offset start{0};
  Offset end{0};
  std::vector<EpochStart> epochs;
};
struct Aside {
  bool has_metadata = false;
  std::vector<AsideLog> logs;  // without empty ones
  bool empty() const { return !has_metadata && logs.empty(); }
};
absl::StatusOr<Aside> ListAside(FileSystem& fs);

// The path for one more log with this name. Its parent exists. The path might have the remains of
// an interrupted copy, which has no topic-id file, and no bytes that the log lacks.
absl::StatusOr<std::string> MakePlaceAside(FileSystem& fs, const std::string& name);

// The log contradicts its partition's in a way that epochs don't show. Once it's set aside, it's
// never opened, and never removed because the partition seems to have its records.
enum class Rivalry : uint8_t {
  kLeader,  // it has other committed batches than the leader, whose batches can be the wrong ones
  kOwnLog,  // a start has rejected these bytes, and has left it to the other replicas to fill in
};
absl::Status MarkAsRival(FileSystem& fs, const std::string& directory,
                         Rivalry rivalry = Rivalry::kLeader);
absl::Status MoveLogAside(FileSystem& fs, const std::string& name);

// Moves the quorum's store and all logs. Repeat it after a failure.
absl::Status MoveAllAside(FileSystem& fs);

// Renames `aside`, and returns its new name. kNotFound of absl: there is none.
absl::StatusOr<std::string> ConfirmAside(FileSystem& fs);

// The first offset from which `kept` has records that `log` neither has nor has deleted. kept.end:
// there are none.
Offset FirstMissing(const AsideLog& kept, const PartitionLog& log);

}  // namespace catamaran::storage
