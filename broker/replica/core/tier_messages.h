// What a replica tells and asks broker/tier, which uses the bucket for it.
#pragma once

#include <optional>

#include "broker/replica/core/commands.h"
#include "metadata/image/tier.h"
#include "storage/log/log_part.h"

namespace catamaran::broker {

// A leader's log at one moment.
struct LedLog {
  TopicPartitionId partition;
  LeaderEpoch epoch{0};
  Times now;
  TierConfig config;
  metadata::TierRef state;  // null: there is none yet, and the other fields aren't set

  Offset local_start{0};
  Offset stable{0};  // the records below it are committed, decided and synced
  std::vector<storage::EpochStart> epochs;
  int64_t local_bytes = 0;
  std::optional<Offset> begins_at;  // no replica has deleted more without the tier
  bool joins = true;                // the log has, or had, the tier's last record

  storage::LogPart pending;  // from the tier's end on
  Duration lag{0};           // how long this leader has known of its first stable record
  bool is_upload_due = false;
  std::optional<storage::DamagedRange> unreadable;

  // The first offset to keep, by a request, by retention.* on the disk, and by local.retention.*.
  Offset deleted{0};
  Offset expired{0};
  Offset expired_locally{0};
  int64_t retention_ms = -1;
  int64_t retention_bytes = -1;
};

// For batches from the command's offset, which the tier has, and below `limit`.
struct ColdRead {
  metadata::TierRef state;
  Offset limit{0};
  ReadCommand command;
};

// Searches the tier below `limit` for the command's time. Without one, it finds the first batch
// after the epoch `end_of`, and the epoch before that batch.
struct ColdLookup {
  metadata::TierRef state;
  Offset limit{0};
  OffsetCommand command;
};
using LookupResult = absl::StatusOr<std::optional<storage::OffsetAndTimestamp>>;

// kOffsetOutOfRange: the records from `parting` to `offset` aren't those that the reader has read.
absl::Status DivergedError(const storage::EpochStart& parting, Offset offset);

// Thread-safe. Each request comes back once, on any thread, and isn't answered by the tier. Its
// errors are kCorruptLog, DivergedError() and retriable ones.
class TierSink {
 public:
  using ReadDone = absl::AnyInvocable<void(ColdRead, absl::StatusOr<storage::ReadResult>)>;
  using LookupDone = absl::AnyInvocable<void(ColdLookup, LookupResult)>;

  virtual ~TierSink() = default;
  virtual void Complete(TierConfig* config) const = 0;  // with the broker's settings
  virtual void Report(LedLog log) = 0;
  // Takes the bytes of its result from the command's budget.
  virtual void Read(TopicPartitionId partition, ColdRead read, ReadDone done) = 0;
  virtual void CancelReads(uint64_t token) = 0;
  virtual void Lookup(TopicPartitionId partition, ColdLookup lookup, LookupDone done) = 0;
};

}  // namespace catamaran::broker
