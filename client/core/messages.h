// The messages that the client cores send and receive, as plain structs without protobuf or gRPC.
// client/rpc converts them to and from the messages of catamaran.v1. The simulation turns them into
// calls of the broker's handlers. Every answer has a status. If the status has no Reason (a broken
// connection or a deadline of the transport), the outcome of a change is unknown (base/error.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "base/clock.h"
#include "base/ids.h"
#include "client/client_options.h"
#include "client/consumer.h"

namespace catamaran::client::core {

// Identifies a request of a core, which never reuses it. The core ignores answers to requests that
// it has abandoned, so drivers can answer late or twice.
struct CorrelationIdTag : IdTag<false> {};
using CorrelationId = StrongId<CorrelationIdTag, int64_t>;
inline constexpr CorrelationId kNoCorrelation{-1};

// ---- metadata ----

struct BrokerInfo {
  BrokerId id = kNoBroker;
  std::string address;  // "host:port"
  bool fenced = false;
};

struct PartitionInfo {
  BrokerId leader = kNoBroker;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

struct TopicInfo {
  std::string name;
  TopicId id;
  std::vector<PartitionInfo> partitions;  // by index
};

struct MetadataRequest {
  std::vector<std::string> topics;
};

struct MetadataAnswer {
  std::string cluster_id;
  std::vector<BrokerInfo> brokers;
  std::vector<TopicInfo> topics;  // the requested topics that exist
  MetadataRevision revision{0};
};

struct SendMetadata {
  CorrelationId correlation;
  std::string address;
  MetadataRequest request;
  Duration timeout{0};  // afterwards the core abandons the request; the driver's deadline
};

// Requests all changes after revision `from`, which is from an answer of this broker or from an
// earlier watch. Replaces the previous watch.
struct SendWatch {
  CorrelationId correlation;
  std::string address;
  MetadataRevision from{0};
};

// The changes of one revision. Apply removals first: a recreated topic is in both lists.
struct WatchUpdate {
  struct RemovedTopic {
    std::string name;
    TopicId id;
  };
  MetadataRevision revision{0};
  std::vector<RemovedTopic> topics_removed;
  std::vector<TopicInfo> topics_updated;
  std::vector<BrokerId> brokers_removed;
  std::vector<BrokerInfo> brokers_updated;
};

// ---- producing ----

struct ProducerIdentity {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  bool is_set() const { return id.value() >= 0; }
  bool operator==(const ProducerIdentity&) const = default;
};

struct SendInitProducerId {
  CorrelationId correlation;
  std::string address;
  std::optional<ProducerIdentity> current;  // absent: a new id
  Duration timeout{0};
};

struct AppendEntry {
  TopicPartitionId partition;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Buffer batch;  // exactly one batch
};

// Requests to one broker must arrive in this order while the connection lasts.
struct SendAppend {
  CorrelationId correlation;
  BrokerId broker = kNoBroker;
  std::string address;
  Acks acks = Acks::kAll;
  Durability durability = Durability::kTopicDefault;
  Duration ack_timeout{0};  // how long the broker may wait for the acknowledgement
  std::vector<AppendEntry> entries;
};

struct AppendResult {
  absl::Status status;
  // When OK:
  Offset base_offset{-1};
  TimestampMs log_append_time = kNoTimestamp;
  bool duplicate = false;
  // When not OK: the pause before a retry that the broker requests.
  Duration retry_delay{0};
};
// One result per entry, in the same order, or an error of the whole request.
using AppendAnswer = absl::StatusOr<std::vector<AppendResult>>;

// ---- consuming ----

struct FetchEntry {
  TopicPartitionId partition;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Offset offset{0};
  LeaderEpoch last_read_epoch = kNoLeaderEpoch;  // of the batch that ends before `offset`
  int64_t bytes_max = 0;
};

struct SendFetch {
  CorrelationId correlation;
  BrokerId broker = kNoBroker;
  std::string address;
  IsolationLevel isolation_level = IsolationLevel::kReadCommitted;
  Duration wait_max{0};
  int32_t bytes_min = 1;
  int64_t bytes_max = 0;
  std::string rack;
  std::vector<FetchEntry> entries;
  Duration timeout{0};
};

struct AbortedTransaction {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset{0};
};

struct FetchResult {
  absl::Status status;
  Duration retry_delay{0};
  Buffer batches;  // whole batches
  Offset next_offset{-1};
  Offset high_watermark{-1};
  Offset last_stable_offset{-1};
  Offset log_start_offset{-1};
  std::vector<AbortedTransaction> aborted;
  BrokerId preferred_replica = kNoBroker;  // nearer to the consumer than the leader
  std::optional<Offset> tombstones_from;   // of a compacted topic: none is missing from here on
};
// One result per entry, in the same order.
using FetchAnswer = absl::StatusOr<std::vector<FetchResult>>;

struct OffsetLookup {
  TopicPartitionId partition;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  StartPosition at;  // never kOffset
};

struct SendListOffsets {
  CorrelationId correlation;
  BrokerId broker = kNoBroker;
  std::string address;
  IsolationLevel isolation_level = IsolationLevel::kReadCommitted;
  std::vector<OffsetLookup> lookups;
  Duration timeout{0};
};

struct OffsetFound {
  absl::Status status;
  Duration retry_delay{0};
  Offset offset{-1};  // -1: no record at or after the time
  TimestampMs timestamp = kNoTimestamp;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};
using ListOffsetsAnswer = absl::StatusOr<std::vector<OffsetFound>>;

}  // namespace catamaran::client::core
