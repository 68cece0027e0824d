#include "client/core/options.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/utf8.h"

namespace catamaran::client {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr size_t kClientIdBytesMax = 64;
constexpr size_t kGroupNameBytesMax = 249;

absl::Status Refuse(std::string_view field, std::string_view range) {
  return MakeError(
      Reason::kInvalidArgument,
      absl::StrCat("Option ", std::string(field), " must be ", std::string(range), "."),
      {{"field", std::string(field)}});
}

template <class T>
bool Within(const T& value, const T& low, const T& high) {
  return low <= value && value <= high;
}

bool IsAddress(const std::string& address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos || colon == 0 || colon + 1 == address.size()) return false;
  if (address.find(':') != colon && address[colon - 1] != ']') return false;  // bare IPv6
  if (address.size() - colon - 1 > 5) return false;
  int port = 0;
  for (char c : address.substr(colon + 1)) {
    if (c < '0' || c > '9') return false;
    port = port * 10 + (c - '0');
  }
  return Within(port, 1, 65535) &&
         std::all_of(address.begin(), address.end(), [](char c) { return c > ' ' && c < 127; });
}

absl::Status ValidateSecurity(const TlsOptions& tls, const LoginOptions& login) {
  if (tls.certificate_file.empty() != tls.key_file.empty()) {
    return Refuse("tls.certificate_file", "set together with tls.key_file");
  }
  if (login.user.empty() != login.password.empty()) {
    return Refuse("login.user", "set together with login.password");
  }
  // In HTTP's Basic scheme, the first colon ends the name.
  if (login.user.find(':') != std::string::npos) return Refuse("login.user", "without a colon");
  if (login.token != nullptr && !login.user.empty()) {
    return Refuse("login.token", "unset if login.user is set");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ValidateClientOptions(const ClientOptions& options) {
  if (options.bootstrap.empty()) return Refuse("bootstrap", "at least one host:port");
  for (const std::string& address : options.bootstrap) {
    if (!IsAddress(address)) {
      return MakeError(Reason::kInvalidArgument,
                       absl::StrCat("'", address.substr(0, 256),
                                    "' isn't a valid address. Use HOST:PORT or [IPV6]:PORT."),
                       {{"field", "bootstrap"}});
    }
  }
  const std::string& id = options.client_id;
  if (id.size() > kClientIdBytesMax ||
      !std::all_of(id.begin(), id.end(), [](char c) { return c >= ' ' && c < 127; })) {
    return Refuse("client_id", "at most 64 printable ASCII characters");
  }
  if (!Within<Duration>(options.connect_timeout, milliseconds(100), minutes(5))) {
    return Refuse("connect_timeout", "100 ms to 5 min");
  }
  if (!Within<Duration>(options.request_timeout, milliseconds(100), minutes(5))) {
    return Refuse("request_timeout", "100 ms to 5 min");
  }
  if (!Within<Duration>(options.retry_backoff_min, milliseconds(1), minutes(1)) ||
      !Within<Duration>(options.retry_backoff_max, options.retry_backoff_min, minutes(1))) {
    return Refuse("retry_backoff_min and retry_backoff_max", "1 ms to 1 min, and in order");
  }
  if (!Within<Duration>(options.metadata_age_max, seconds(1), hours(1))) {
    return Refuse("metadata_age_max", "1 s to 1 h");
  }
  if (!Within<Duration>(options.unknown_topic_wait, Duration(0), minutes(5))) {
    return Refuse("unknown_topic_wait", "0 to 5 min");
  }
  if (!Within(options.message_bytes_max, 10 << 20, 256 << 20)) {
    return Refuse("message_bytes_max", "10 MiB to 256 MiB");
  }
  return ValidateSecurity(options.tls, options.login);
}

namespace core {

absl::Status ValidateProducerOptions(const ProducerOptions& options) {
  if (!Within<size_t>(options.batch_bytes, 1 << 10, 16 << 20)) {
    return Refuse("batch_bytes", "1 KiB to 16 MiB");
  }
  if (!Within<Duration>(options.linger, Duration(0), minutes(1))) {
    return Refuse("linger", "0 to 1 min");
  }
  if (!Within(options.in_flight_per_partition_max, 1, kInFlightPerPartitionMax)) {
    return Refuse("in_flight_per_partition_max", "1 to 5");
  }
  if (!Within<size_t>(options.request_bytes_max, 1 << 10, 64 << 20)) {
    return Refuse("request_bytes_max", "1 KiB to 64 MiB");
  }
  if (!Within<size_t>(options.buffer_bytes_max, 1 << 20, size_t{4} << 30)) {
    return Refuse("buffer_bytes_max", "1 MiB to 4 GiB");
  }
  if (!Within<Duration>(options.block_max, Duration(0), hours(24))) {
    return Refuse("block_max", "0 to 24 h");
  }
  if (!Within<Duration>(options.delivery_timeout, milliseconds(100), hours(24))) {
    return Refuse("delivery_timeout", "100 ms to 24 h");
  }
  std::string scratch;
  absl::Status level = CompressTo(options.compression, "x", options.compression_level, &scratch);
  if (!level.ok()) return level;
  return absl::OkStatus();
}

absl::Status ValidateConsumerOptions(const ConsumerOptions& options) {
  if (!Within<Duration>(options.fetch_wait_max, milliseconds(1), seconds(60))) {
    return Refuse("fetch_wait_max", "1 ms to 60 s");
  }
  if (!Within<int32_t>(options.fetch_bytes_min, 0, 64 << 20)) {
    return Refuse("fetch_bytes_min", "0 to 64 MiB");
  }
  if (!Within<int64_t>(options.fetch_bytes_per_partition_max, 1 << 10, 64 << 20)) {
    return Refuse("fetch_bytes_per_partition_max", "1 KiB to 64 MiB");
  }
  if (!Within<int64_t>(options.fetch_bytes_max, 1 << 10, 64 << 20)) {
    return Refuse("fetch_bytes_max", "1 KiB to 64 MiB");
  }
  if (!Within<size_t>(options.prefetch_bytes_max, 64 << 10, 1 << 30)) {
    return Refuse("prefetch_bytes_max", "64 KiB to 1 GiB");
  }
  if (!Within<size_t>(options.decompressed_bytes_max, 1 << 10, 1 << 30)) {
    return Refuse("decompressed_bytes_max", "1 KiB to 1 GiB");
  }
  return absl::OkStatus();
}

absl::Status ValidateSubscription(const GroupSubscription& subscription) {
  if (subscription.topics.empty() && subscription.topic_pattern.empty()) {
    return Refuse("subscription", "at least one topic, or a pattern");
  }
  if (!Within<Duration>(subscription.session_timeout, seconds(1), minutes(30))) {
    return Refuse("session_timeout", "1 s to 30 min");
  }
  if (!Within<Duration>(subscription.rebalance_timeout, seconds(1), hours(1))) {
    return Refuse("rebalance_timeout", "1 s to 1 h");
  }
  return absl::OkStatus();
}

absl::Status ValidateGroupConsumerOptions(const GroupConsumerOptions& options) {
  const bool named = std::all_of(options.group.begin(), options.group.end(), [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '.' ||
           c == '_' || c == '-';
  });
  if (!named || !Within<size_t>(options.group.size(), 1, kGroupNameBytesMax)) {
    return Refuse("group", "1 to 249 letters, digits, '.', '_' and '-'");
  }
  if (!Within<Duration>(options.commit_interval, Duration(0), hours(1))) {
    return Refuse("commit_interval", "0 to 1 h");
  }
  if (!Within<Duration>(options.commit_timeout, milliseconds(100), minutes(5))) {
    return Refuse("commit_timeout", "100 ms to 5 min");
  }
  if (options.poll_interval_max != kForever &&
      !Within<Duration>(options.poll_interval_max, seconds(1), hours(24))) {
    return Refuse("poll_interval_max", "1 s to 24 h, or kForever");
  }
  const absl::Status subscription = ValidateSubscription(options.subscription);
  return subscription.ok() ? ValidateConsumerOptions(options.reading) : subscription;
}

absl::Status ValidateQueueConsumerOptions(const QueueConsumerOptions& options) {
  if (options.queue.empty() || !IsUtf8(options.queue)) return Refuse("queue", "a name in UTF-8");
  if (options.topics.size() > 1'000 ||
      !std::all_of(options.topics.begin(), options.topics.end(), IsUtf8)) {
    return Refuse("topics", "at most 1,000 names in UTF-8");
  }
  if (!Within(options.max_unsettled, 1, 10'000)) return Refuse("max_unsettled", "1 to 10,000");
  if (!Within<Duration>(options.processing_timeout, milliseconds(1), kQueueDurationMax)) {
    return Refuse("processing_timeout", "1 ms to 12 h");
  }
  if (options.records_max.value_or(1) < 1) return Refuse("records_max", "at least 1");
  return absl::OkStatus();
}

MetadataOptions MakeMetadataOptions(const ClientOptions& options) {
  MetadataOptions metadata;
  metadata.bootstrap = options.bootstrap;
  metadata.request_timeout = std::min(options.connect_timeout, options.request_timeout);
  metadata.age_max = options.metadata_age_max;
  metadata.probe_interval = kProbeInterval;
  metadata.unknown_topic_wait = options.unknown_topic_wait;
  metadata.backoff = {options.retry_backoff_min, options.retry_backoff_max};
  return metadata;
}

ProducerCoreOptions MakeProducerCoreOptions(const ClientOptions& client,
                                            const ProducerOptions& options) {
  ProducerCoreOptions core;
  core.producer.acks = options.acks;
  core.producer.durability = options.durability;
  core.producer.idempotent = options.idempotent;
  core.producer.linger = options.linger;
  core.producer.in_flight_per_partition_max = options.in_flight_per_partition_max;
  core.producer.request_bytes_max = options.request_bytes_max;
  core.producer.delivery_timeout = options.delivery_timeout;
  core.metadata = MakeMetadataOptions(client);
  core.request_timeout = client.request_timeout;
  core.backoff = {client.retry_backoff_min, client.retry_backoff_max};
  return core;
}

ConsumerCoreOptions MakeConsumerCoreOptions(const ClientOptions& client,
                                            const ConsumerOptions& options) {
  ConsumerCoreOptions core;
  core.consumer = options;
  // An answer must fit into one message, including everything besides the batches.
  core.consumer.fetch_bytes_max =
      std::min<int64_t>(options.fetch_bytes_max, int64_t{client.message_bytes_max} * 15 / 16);
  core.metadata = MakeMetadataOptions(client);
  core.request_timeout = client.request_timeout;
  core.backoff = {client.retry_backoff_min, client.retry_backoff_max};
  return core;
}

GroupConsumerCoreOptions MakeGroupConsumerCoreOptions(const ClientOptions& client,
                                                      const GroupConsumerOptions& options) {
  GroupConsumerCoreOptions core;
  ConsumerOptions reading = options.reading;
  reading.auto_reset = options.offset_reset;
  reading.on_gap = options.on_gap;
  core.reading = MakeConsumerCoreOptions(client, reading);
  core.reading.in_group = true;
  core.member.commit_interval = options.commit_interval;
  core.member.commit_timeout = options.commit_timeout;
  core.member.backoff = core.reading.backoff;
  core.offset_reset = options.offset_reset;
  core.poll_interval_max = options.poll_interval_max;
  core.has_listener = options.on_assigned || options.on_revoked || options.on_lost;
  return core;
}

RecordAccumulator::Options MakeAccumulatorOptions(const ProducerOptions& options) {
  RecordAccumulator::Options accumulator;
  accumulator.batch_bytes = options.batch_bytes;
  accumulator.buffer_bytes_max = options.buffer_bytes_max;
  accumulator.builder.codec = options.compression;
  accumulator.builder.compression_level = options.compression_level;
  return accumulator;
}

}  // namespace core
}  // namespace catamaran::client
