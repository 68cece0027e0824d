// Says what a partition's directory has, without opening its log. Both functions are blocking and
// change no file. Their memory grows with the number of segments, epochs and damaged ranges, but
// not with that of the batches.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/compaction/transaction_outcomes.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

inline constexpr char kRivalFile[] = "rival";  // see MarkAsRival()

struct InspectionHints {
  std::optional<TopicId> topic;  // both override what the files say
  std::optional<PartitionIndex> partition;
  std::optional<uint32_t> salt;  // of the data directory
  int32_t torn_end = 0;          // above 0: that one (torn_ends.h) takes the place of the segments
};

struct InspectedFile {
  std::string name;
  std::string text;
  bool is_damaged = false;
};

// Consecutive bytes of a segment: batches of one epoch, or damage.
struct InspectedRange {
  enum class State : uint8_t {
    kIntact,
    kRefuted,  // whole batches, which aren't this log's
    kDamaged,
  };
  State state = State::kDamaged;
  std::string text;
  SegmentView segment;  // without files if it's missing
  IndexEntry begin;
  IndexEntry end;  // of damage: its offset is that of `begin` if nothing says more
};

struct LogInspection {
  TopicPartitionId partition;  // nil: unknown
  Offset start{0};
  bool is_rival = false;
  std::vector<InspectedFile> files;
  std::vector<InspectedRange> ranges;  // in the order of the files
};

// Damage is no error. kNotFound of absl: the directory has no log.
absl::StatusOr<LogInspection> InspectLog(FileSystem& fs, const std::string& directory,
                                         const InspectionHints& hints);

// Visits the batches that have offsets in [from, to). Those outside transactions count as
// committed. A transaction is open if damage precedes its marker, since that might hide another.
using InspectedBatchVisitor = std::function<absl::Status(const ProvenBatch&, TransactionOutcome)>;
absl::Status VisitInspectedBatches(std::span<const InspectedRange> ranges, Offset from, Offset to,
                                   const InspectedBatchVisitor& visit);

}  // namespace catamaran::storage
