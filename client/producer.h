// Producer writes records to topics. It sends them in batches to the partitions' leaders, in order
// and without duplicates (it is idempotent by default).
#pragma once

#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/ids.h"
#include "client/client_options.h"

namespace catamaran::client {

// A record to store. The views only have to be valid until Send returns.
struct ProducerRecord {
  std::string_view topic;
  // Absent: chosen by key (murmur2, as in Kafka). Records without a key go to one partition until
  // its batch is complete, then to another one at random.
  std::optional<PartitionIndex> partition;
  std::optional<std::string_view> key;    // absent means null, which isn't the same as empty
  std::optional<std::string_view> value;  // absent means null: a tombstone on a compacted topic
  std::span<const RecordHeader> headers;
  TimestampMs timestamp = kNoTimestamp;  // kNoTimestamp: the time of Send
};

// Where a record was stored.
struct Delivery {
  PartitionIndex partition;
  Offset offset{-1};  // -1 with Acks::kNone
  TimestampMs timestamp = kNoTimestamp;
};

// Called exactly once for each accepted record, on the producer's own thread, in order within each
// partition. It must not block. Inside it, Send works like TrySend, and Flush and Close return an
// error. After an error, OutcomeOf(status) says whether the record might have been stored
// (Outcome::kUnknown) or wasn't stored (kRejected).
using DeliveryCallback = absl::AnyInvocable<void(const absl::StatusOr<Delivery>&)>;

// The result of a record. If the program takes an error with get(), Flush and Close don't report it
// again. They do if the future is dropped, or was converted to a plain std::future.
class DeliveryFuture : public std::future<absl::StatusOr<Delivery>> {
 public:
  absl::StatusOr<Delivery> get();

 private:
  friend class Producer;
  struct State;
  std::shared_ptr<State> state_;
};

// The result of one batch, for applications that want one call per batch instead of one per record.
struct BatchDelivery {
  std::string_view topic;
  PartitionIndex partition;
  absl::Status status;
  Offset base_offset{-1};    // of the first record, if OK
  int32_t record_count = 0;  // the records have consecutive offsets
  size_t batch_bytes = 0;    // as sent, compressed; 0 if it was never encoded
  Duration latency{0};       // since the first of its records was accepted
};
using BatchCallback = absl::AnyInvocable<void(const BatchDelivery&)>;

inline constexpr int kInFlightPerPartitionMax =
    5;  // limit of the state that a broker keeps per producer

inline constexpr size_t kBufferBytesDefault = 32u << 20;

struct ProducerOptions {
  Acks acks = Acks::kAll;
  Durability durability = Durability::kTopicDefault;
  // Whether retries never duplicate or reorder records. Always off with Acks::kNone. If it is off,
  // a batch with an unknown outcome isn't retried.
  bool idempotent = true;
  Codec compression = Codec::kNone;
  std::optional<int> compression_level;  // absent: the codec's default
  // A batch is sent when it has this many bytes before compression, 1 KiB to 16 MiB. A larger
  // record gets its own batch.
  size_t batch_bytes = 256u << 10;
  // How long a batch that isn't full waits for more records while other batches of the partition
  // are being sent. If none is being sent, it doesn't wait. 0 to 1 min.
  Duration linger = std::chrono::milliseconds(5);
  // Maximum number of batches of one partition that are sent without waiting for an answer, 1 to
  // kInFlightPerPartitionMax. Always 1 without `idempotent`, to keep their order.
  int in_flight_per_partition_max = kInFlightPerPartitionMax;
  // Maximum size of one request, 1 KiB to 64 MiB. It always has at least one batch.
  size_t request_bytes_max = 4u << 20;
  // Maximum bytes of all records that are accepted but not delivered yet, 1 MiB to 4 GiB. From the
  // default on, one larger record can come on top of that.
  size_t buffer_bytes_max = kBufferBytesDefault;
  // How long Send waits while the buffer is full. Then it rejects the record (kOverloaded).
  Duration block_max = std::chrono::seconds(60);
  // Time limit from Send to the acknowledgment. Afterwards, the record fails: with kOutcomeUnknown
  // if it might have been stored, otherwise with the cause (kStorageFull, kNotEnoughReplicas,
  // kLeaderUnknown, kOverloaded ...) or with kDeadlineExceeded. 100 ms to 24 h.
  Duration delivery_timeout = std::chrono::seconds(120);
  // Called once per batch, after the callbacks of its records, with the same rules. Can be empty.
  // Flush and Close still report the failures that it has seen.
  BatchCallback on_batch;
};

struct ProducerStats {
  uint64_t records_accepted = 0;
  uint64_t records_delivered = 0;
  uint64_t records_failed = 0;  // including unknown outcomes
  uint64_t records_unknown = 0;
  uint64_t batches_sent = 0;  // including retries
  uint64_t batches_retried = 0;
  uint64_t batch_bytes_sent = 0;
  size_t buffered_bytes = 0;  // now
};

// Thread-safe. Owns one thread, which serves the network and runs the callbacks. While the buffer
// has at most 32 KiB, Send and TrySend might encode a batch and write it to the socket on the
// caller's thread. That write never waits for the network.
class Producer {
 public:
  // Connects in the background. If no broker can be reached, the deliveries fail. Errors:
  // kInvalidArgument.
  static absl::StatusOr<std::unique_ptr<Producer>> Create(const ClientOptions& client_options,
                                                          ProducerOptions options);
  // Calls Close, so it can wait for delivery_timeout, and writes that call's error to standard
  // error. Call Close yourself to handle the error, or to wait less.
  ~Producer();
  Producer(const Producer&) = delete;
  Producer& operator=(const Producer&) = delete;

  // Accepts the record. Waits up to block_max while the buffer is full. OK means that the record
  // was accepted, not that it was stored. The callback reports that, or else on_batch, Flush() and
  // stats(). After an error, the record wasn't accepted and the callback isn't called: kOverloaded,
  // kRecordTooLarge, kInvalidTopicName, kInvalidArgument, kCancelled after Close.
  absl::Status Send(const ProducerRecord& record);
  absl::Status Send(const ProducerRecord& record, DeliveryCallback callback);
  // Like Send, but without waiting: returns kOverloaded immediately if the buffer is full.
  absl::Status TrySend(const ProducerRecord& record);
  absl::Status TrySend(const ProducerRecord& record, DeliveryCallback callback);
  // Like Send. The future also has the errors that Send would return.
  DeliveryFuture SendFuture(const ProducerRecord& record);

  // Sends all waiting records, and waits until every record that was accepted before this call is
  // delivered or has failed. Fails if records have failed whose errors the program hasn't got from
  // a callback, a future or an earlier Flush: with the first of these errors, and their number as
  // "failed_records" in its metadata. kDeadlineExceeded without that number: some records weren't
  // acknowledged within `timeout`, and failures wait for the next call.
  absl::Status Flush(Duration timeout = kForever);
  // Rejects new records, flushes for at most `timeout`, and then lets the remaining records fail
  // with kCancelled or kOutcomeUnknown. Reports failures like Flush. A second call does nothing.
  absl::Status Close(Duration timeout = kForever);

  ProducerStats stats() const;

 private:
  class Impl;
  explicit Producer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace catamaran::client
