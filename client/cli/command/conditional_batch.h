// What `produce --expect-offset` sends: all records as one batch, stored there or nowhere.
#pragma once

#include <memory>
#include <vector>

#include "client/admin.h"
#include "client/cli/record/deliveries.h"
#include "client/producer.h"

namespace catamaran::v1 {
class ProduceRequest;
}  // namespace catamaran::v1

namespace catamaran::cli {

// A member of the command, on its thread. It holds the records in memory until Store, at most the
// bytes of one request. The library's Producer can't do this: it splits and joins batches.
class ConditionalBatch {
 public:
  struct Target {
    const client::TopicDescription& topic;
    std::optional<int32_t> partition;  // absent: the topic's only one
    Offset offset;
  };

  // Of `options`, only acks, durability and compression apply. `admin` must outlive the result.
  static absl::StatusOr<std::unique_ptr<ConditionalBatch>> Open(
      client::Admin* admin, const Target& target, const client::ProducerOptions& options);
  ~ConditionalBatch();

  // Copies the record, which begins in `line` of the input (0: it has none).
  absl::Status Add(const client::ProducerRecord& record, int64_t line);
  // Call it once. Sends the batch with a producer id, again and again while that can help, until
  // `timeout` or Ctrl-C. Adds the records to `deliveries` only if they were stored.
  absl::Status Store(Duration timeout, Deliveries* deliveries);

 private:
  struct Stored {
    Offset base_offset{-1};
    TimestampMs append_time = kNoTimestamp;
  };

  ConditionalBatch(client::Admin* admin, int64_t bytes_max);
  absl::StatusOr<Stored> SendOnce();
  absl::StatusOr<Stored> SendUntil(MonotonicTime deadline);
  absl::Status Explain(const absl::Status& refusal) const;
  std::string PartitionName() const;

  client::Admin* const admin_;
  const int64_t bytes_max_;
  const std::unique_ptr<v1::ProduceRequest> request_;
  std::vector<int64_t> lines_;  // one for each record of request_
  int64_t bytes_ = 0;           // of these records. Invariant: at most bytes_max_
};

}  // namespace catamaran::cli
