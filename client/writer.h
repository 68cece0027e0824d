// Writer stores records and commits offsets, all or nothing. Process uses it to read, process and
// write records exactly once. docs/develop/transactions.md has the guarantees.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/ids.h"
#include "client/client_options.h"
#include "client/group_consumer.h"
#include "client/transaction.h"

namespace catamaran::client {

class Admin;

// A record of a transaction. Unlike a ProducerRecord, it owns its bytes.
struct WriterRecord {
  std::string topic;
  // Absent: chosen by key. A transaction's records without a key go to one partition of the topic.
  std::optional<PartitionIndex> partition = {};
  std::optional<std::string> key = {};    // absent means null, which isn't the same as empty
  std::optional<std::string> value = {};  // absent means null: a tombstone on a compacted topic
  std::vector<std::pair<std::string, std::optional<std::string>>> headers = {};
  TimestampMs timestamp = kNoTimestamp;  // kNoTimestamp: the time of arrival at the broker
};

// Where a transaction's records of one partition are. Records of others can be between them.
struct WrittenRecords {
  TopicPartition partition;
  Offset first_offset{-1};
  Offset last_offset{-1};

  bool operator==(const WrittenRecords&) const = default;
};

// A named series of transactions. One call at a time. Owns one thread. Each call tries all brokers
// until ClientOptions::request_timeout.
class Writer {
 public:
  // Reads the sequence number and the state of the last transaction with this name. The name has 1
  // to 249 bytes of UTF-8. The brokers compress the records. kInvalidArgument, kPermissionDenied.
  static absl::StatusOr<std::unique_ptr<Writer>> Open(const ClientOptions& options,
                                                      std::string name,
                                                      Codec compression = Codec::kNone);
  ~Writer();
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  // Stores the records, commits the offsets of `progress` and replaces the state (at most 4,096
  // bytes), all or nothing. Returns the offsets, sorted by partition. After an error, nothing has
  // changed, except for:
  // - kOutcomeUnknown: the transaction might be committed. The writer then accepts only the same
  //   arguments again. Or open it again, and continue from state().
  // - kVersionMismatch with the metadata "last_sequence": another instance has used the name. All
  //   later calls fail, too.
  absl::StatusOr<std::vector<WrittenRecords>> Transact(
      const std::vector<WriterRecord>& records,
      const std::optional<TransactionProgress>& progress = std::nullopt,
      std::optional<std::string_view> state = std::nullopt);

  // Of the last committed transaction that this object knows. 0 and empty: there is none.
  int64_t sequence() const { return sequence_; }
  const std::string& state() const { return state_; }

 private:
  Writer(std::unique_ptr<Admin> admin, std::string name, Codec compression);

  const std::unique_ptr<Admin> admin_;  // for its calls to any broker
  const std::string name_;
  const Codec compression_;
  int64_t sequence_ = 0;
  std::string state_;
  std::string in_doubt_;   // the request with an unknown outcome; empty: there is none
  absl::Status replaced_;  // not OK after another instance has used the name
};

struct ProcessOptions : GroupConsumerOptions {
  // The writer's name, which no other process must use. Empty: the group, a dot and a random part.
  std::string writer;
  Codec compression = Codec::kNone;
  // The handler gets at most so many records at once, and no more bytes of keys, values and headers
  // unless one record is larger. Its result must fit into one request to the broker.
  int32_t records_max = 1'000;
  size_t bytes_max = 1u << 20;
  // Process asks this between transactions, and ten times a second while there are no records.
  // Empty: only an error ends it.
  std::function<bool()> should_stop;
  // Gets a sentence for each new start. Empty: it's printed on standard error.
  std::function<void(const std::string&)> on_warning;
};

// Returns the records to write, which can be none.
using ProcessHandler =
    std::function<absl::StatusOr<std::vector<WriterRecord>>(std::span<const ConsumedRecord>)>;

// Reads as a member of a group, and stores the handler's results together with the group's offsets.
// The handler can get a record twice, but its result is stored once. After a lost partition or a
// failure of brokers, Process starts again at the committed offsets. Returns OK when it was asked
// to stop. Any other error, any error of the handler, and a gap without on_gap end it. All
// callbacks run on the caller's thread.
absl::Status Process(const ClientOptions& client_options, const ProcessOptions& options,
                     const ProcessHandler& handler);

}  // namespace catamaran::client
