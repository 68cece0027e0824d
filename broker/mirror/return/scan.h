// Counts the committed records of one read, and packs them into batches for the source. Pure.
#pragma once

#include <deque>

#include "broker/mirror/rules/source_limits.h"
#include "storage/log/log_values.h"

namespace catamaran::broker::mirror {

// The committed records from the promotion up to `next`.
struct RecordTally {
  Offset next{0};
  int64_t records = 0;
  uint32_t digest = 0;
  bool operator==(const RecordTally&) const = default;
};

struct ScanOrder {
  RecordTally from;
  Offset end{0};
  int64_t unpacked = INT64_MAX;  // so many records since the promotion are only counted
  ProducerId producer = kNoProducerId;
  size_t batch_bytes = 0;  // before compression. A single record can exceed it. 0: no batches
  SourceLimits limits;
  RecordDemands demands;  // of the records before `from`
};

struct Scanned {
  RecordTally to;
  std::vector<Offset> offsets;  // of its records
  std::deque<Buffer> batches;
  RecordDemands demands;  // of the order, and of the records that weren't only counted
};

// It leaves the rest of `read` once it has unpacked 4 MiB.
absl::StatusOr<Scanned> ScanCommitted(const storage::ReadResult& read, const ScanOrder& order);

}  // namespace catamaran::broker::mirror
