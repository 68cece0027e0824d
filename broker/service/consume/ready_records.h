// What one fetch has brought for a Consume stream, until the credit lets it go: records, followed
// by stored batches that pass through unchanged.
#pragma once

#include <bitset>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/service/consume/consume_credit.h"
#include "broker/service/consume/encoded_records.h"

namespace catamaran::broker {

// The codecs that a client decodes, by the three bits that they have in a batch.
using CodecSet = std::bitset<8>;

// The batches that can pass through. The default: none.
struct PassingRule {
  CodecSet codecs;
  ConsumeAmount batch_max;  // the stream's whole credit
};

// A value. Its batches share the memory of the read, and don't count in the shard's window.
//
// Invariants:
// 1. The parts have the read's records from `limits.from` up to end(), each once and in order.
// 2. A batch passes only if all its records are for the client, and it has at least one.
class ReadyRecords {
 public:
  struct Part {
    std::vector<Buffer> wire;  // of ConsumeResponse.Records.records, or the batches
    bool is_batches = false;
    ConsumeAmount amount;
    WalkEnd end;  // for the last part, end()
  };

  // Takes the batches at the read's end that can pass. `data` keeps those before them, for Decode.
  static absl::StatusOr<ReadyRecords> TakePassing(storage::ReadResult* data, Offset from,
                                                  const PassingRule& rule);
  // Adds the records of `data` in front. If the limits leave out some, the batches are dropped.
  absl::Status Decode(const storage::ReadResult& data, const RecordLimits& limits);

  bool empty() const { return records_.empty() && batches_.empty(); }
  // The bytes that stay in memory until the last part is taken.
  int64_t held_bytes() const { return records_.held_bytes() + batch_bytes_; }
  const WalkEnd& end() const { return end_; }

  // Whether Take can stay within `credit`, apart from a single record. It must not be empty().
  bool Fits(ConsumeAmount credit) const;
  // Removes what fits into `credit`, but at least one record or batch. It must not be empty().
  Part Take(ConsumeAmount credit);

 private:
  struct Batch {
    size_t run = 0;    // in runs_
    size_t begin = 0;  // in that run
    ConsumeAmount amount;
    WalkEnd end;
  };
  Part TakeBatches(ConsumeAmount credit);

  EncodedRecords records_;
  std::vector<Buffer> runs_;
  std::deque<Batch> batches_;
  int64_t batch_bytes_ = 0;  // of runs_
  WalkEnd end_;
};

}  // namespace catamaran::broker
