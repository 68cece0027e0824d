// The options of every client object, and values that producer, consumer and admin share.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "base/ids.h"
#include "client/security_options.h"

namespace catamaran::client {

// When a write is acknowledged.
enum class Acks : uint8_t {
  kNone,    // immediately: without an offset, and without a confirmation that it was stored
  kLeader,  // when the leader has it, on a topic with durability=async; otherwise as kAll
  kAll,     // when all in-sync replicas have it (and have synced it, unless durability=async)
};

// When a replica counts as having a record: as the topic is configured, after the write, or after a
// sync to disk. A producer can raise a topic's async to sync, but can't lower sync.
enum class Durability : uint8_t { kTopicDefault, kAsync, kSync };

enum class IsolationLevel : uint8_t { kReadUncommitted, kReadCommitted };

inline constexpr Duration kConnectTimeoutDefault = std::chrono::seconds(3);
inline constexpr Duration kRequestTimeoutDefault = std::chrono::seconds(30);
// Largest gRPC message that a client accepts: a batch of kBatchBytesLimit, and room for the rest of
// the message.
inline constexpr int kMessageBytesMaxDefault = 144 << 20;

// How to connect to a cluster. The values are validated when a client object is created
// (kInvalidArgument).
struct ClientOptions {
  // "host:port" or "[::1]:port" of at least one broker. The client tries them in turn until one
  // answers, and finds the other brokers automatically.
  std::vector<std::string> bootstrap;
  // Name of this client in the user agent, for the broker's logs. Printable ASCII, at most 64
  // bytes.
  std::string client_id = "catamaran-cpp";
  // Time limit for connecting to a broker. Then the client tries another one. 100 ms to 5 min.
  Duration connect_timeout = kConnectTimeoutDefault;
  // Time limit for one answer. Then the client retries the request if that is safe. 100 ms to 5
  // min.
  Duration request_timeout = kRequestTimeoutDefault;
  // Waits between retries. They double from the minimum to the maximum, and each is shortened by up
  // to 50 % at random. 1 ms to 1 min.
  Duration retry_backoff_min = std::chrono::milliseconds(50);
  Duration retry_backoff_max = std::chrono::seconds(1);
  // Metadata is refreshed at this age, even if nothing has failed. 1 s to 1 h.
  Duration metadata_age_max = std::chrono::minutes(5);
  // How long to wait for an unknown topic to appear before UNKNOWN_TOPIC is reported.
  // 0 to 5 min.
  Duration unknown_topic_wait = std::chrono::seconds(1);
  // Maximum size of a message in bytes, sent or received. 10 MiB to 256 MiB. A consumer reports a
  // batch that doesn't fit into an answer, and can't read its partition any further.
  int message_bytes_max = kMessageBytesMaxDefault;
  TlsOptions tls = {};
  LoginOptions login = {};
};

// Returns OK, or kInvalidArgument with the name of the invalid field.
absl::Status ValidateClientOptions(const ClientOptions& options);

// A partition, identified by the topic's name.
struct TopicPartition {
  std::string topic;
  PartitionIndex partition;

  auto operator<=>(const TopicPartition&) const = default;
  template <typename H>
  friend H AbslHashValue(H state, const TopicPartition& tp) {
    return H::combine(std::move(state), tp.topic, tp.partition);
  }
};

}  // namespace catamaran::client
