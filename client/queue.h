// QueueConsumer works on a queue: workers share the records of topics, and settle each record on
// its own. Delivery is at least once. QueueAdmin, which this header includes, manages queues.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/consumer.h"
#include "client/queue_admin.h"

namespace catamaran::client {

// The limit of a processing timeout, of a delay and of an extension.
inline constexpr Duration kQueueDurationMax = std::chrono::hours(12);

struct QueueConsumerOptions {
  std::string queue;
  std::vector<std::string> topics = {};  // at most 1,000; empty: the queue's setting share.topics
  // How many records can be locked for this consumer at once, 1 to 10,000. It's also the
  // concurrency of Work.
  int32_t max_unsettled = 1;
  // The broker renews a record's lock for this long. 1 ms to 12 h.
  Duration processing_timeout = std::chrono::minutes(5);
  // The consumer stops after so many records, and locks no further ones. Absent: no limit.
  std::optional<int64_t> records_max = std::nullopt;
  // Gets a sentence when records were deleted before any worker got them, when deliveries are held
  // up, and when a handler throws or its settlement fails. It's called on the consumer's threads,
  // and must not block or call the consumer. Empty: the sentence is printed on standard error.
  std::function<void(const std::string&)> on_warning = nullptr;
};

// A record that is locked for a worker. Its views are valid as long as it or a copy exists.
struct QueueRecord : ConsumedRecord {
  int32_t delivery_count = 0;  // 1 at first; a count can repeat after a broker has failed
  std::string_view receipt;    // names this delivery in QueueService.Settle
  std::shared_ptr<const void> memory;
};

class QueueWorker;

// Thread-safe, and can outlive its consumer. A settlement doesn't wait. Its future is ready when it
// is stored, and after ClientOptions::request_timeout at the latest. The future's errors:
// - kLockLost: the lock had ended, so the record is or was delivered again.
// - kOutcomeUnknown: the settlement might have been stored.
// - kDeadlineExceeded (no broker was reached), kInvalidArgument (also: the consumer is closed), or
//   the error that has ended the consumer.
class QueueDelivery : public QueueRecord {
 public:
  // The record is finished.
  std::future<absl::Status> Accept() const;
  // The attempt has failed. The record is delivered again after `delay` (absent: the queue's
  // backoff), or is dead if this was its last attempt. A reason is cut to 256 bytes.
  std::future<absl::Status> Release(std::optional<Duration> delay = std::nullopt,
                                    std::string_view reason = "") const;
  // The record is dead at once. Its dead letter has the reason.
  std::future<absl::Status> Reject(std::string_view reason) const;
  // The lock lasts at least `duration` from now on (absent: the queue's lock duration).
  std::future<absl::Status> Extend(std::optional<Duration> duration = std::nullopt) const;
  // Work hasn't begun. The record waits again at once, and the attempt doesn't count.
  std::future<absl::Status> Return() const;

  // Whether the lock has ended, or the consumer has, before the delivery was settled. Another
  // worker can get the record, so work on it should stop. Settle it anyway: it counts towards
  // max_unsettled until then.
  bool IsLockLost() const { return WaitForLostLock(Duration(0)); }
  // Waits at most `timeout` for IsLockLost, and returns its result.
  bool WaitForLostLock(Duration timeout) const;

 private:
  friend class QueueWorker;
  QueueDelivery(QueueRecord record, std::shared_ptr<QueueWorker> worker,
                std::shared_ptr<const bool> is_lost)
      : QueueRecord(std::move(record)), worker_(std::move(worker)), is_lost_(std::move(is_lost)) {}

  std::shared_ptr<QueueWorker> worker_;
  std::shared_ptr<const bool> is_lost_;  // guarded by the worker's mutex
};

// OK accepts the record, Rejection(...) rejects it, and any other error or an exception
// releases it with its message. The result is ignored if the handler has settled the delivery
// itself.
using QueueHandler = std::function<absl::Status(const QueueDelivery&)>;
absl::Status Rejection(std::string_view reason);

// Thread-safe. Owns one thread. It moves to another broker when its own fails or hangs, and sends
// unconfirmed settlements there. That broker renews the locks of the deliveries that were taken.
class QueueConsumer {
 public:
  // Connects in the background. Errors: kInvalidArgument.
  static absl::StatusOr<std::unique_ptr<QueueConsumer>> Create(const ClientOptions& client_options,
                                                               const QueueConsumerOptions& options);
  // Like Close, within a second.
  ~QueueConsumer();
  QueueConsumer(const QueueConsumer&) = delete;
  QueueConsumer& operator=(const QueueConsumer&) = delete;

  // The next record. Absent: there was none within `timeout` (which can be kForever), or the
  // consumer has stopped. Errors are permanent: kUnknownQueue, kWrongGroupType, kUnknownTopic, and
  // those of access.
  absl::StatusOr<std::optional<QueueDelivery>> Receive(Duration timeout);

  // Calls `handler` for each record, on max_unsettled threads (at most 1,000). Ends when the
  // consumer stops or fails, or when `should_stop` returns true, which these threads ask around
  // each record and the caller's thread ten times a second. Then it returns the records that no
  // handler has begun, waits for the running handlers, settles their records and closes the
  // consumer. A lost lock or an exception of a handler is only a warning.
  absl::Status Work(const QueueHandler& handler,
                    const std::function<bool()>& should_stop = nullptr);

  // Takes no more records, and makes Receive return. Earlier deliveries can still be settled.
  void Stop();
  // Stops, releases the deliveries that aren't settled, and waits for all confirmations, at most
  // for `timeout`.
  void Close(Duration timeout = std::chrono::seconds(10));

  // Why the consumer, or a partition, gets no records at present. OK if nothing holds them up.
  absl::Status trouble() const;
  // Maximum number of records that were deleted before the queue had finished them, as far as this
  // consumer was told.
  int64_t deleted_records() const;

 private:
  explicit QueueConsumer(std::shared_ptr<QueueWorker> worker) : worker_(std::move(worker)) {}

  const std::shared_ptr<QueueWorker> worker_;
};

}  // namespace catamaran::client
