// Appends record batches to partitions that this broker leads.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/replica/core/commands.h"
#include "broker/service/access.h"
#include "broker/service/service_context.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker {

// When an append is acknowledged.
struct AckPolicy {
  Acks acks = Acks::kAll;
  bool raise_to_sync = false;  // waits for the sync on a topic whose durability is async
  MonotonicTime deadline = kNever;
  size_t batches = 1;  // in the request; set by the function that has all of them
  // False: no client gets the outcome, so `acks` counts as it is. Otherwise a `sync` topic
  // acknowledges only what its in-sync replicas have, and takes kLeader for kAll.
  bool is_answered = true;
};

// The protocol whose validation rules apply to a batch.
enum class Dialect : uint8_t {
  kOurs,
  // A wrong max timestamp is corrected, since some clients send -1 or round it. A producer id of
  // another cluster is accepted, since clients keep theirs. An error lists all invalid records.
  kKafka,
};

struct AppendRequest {
  struct Batch {
    PartitionAddress partition;
    std::string bytes;  // one record batch (docs/formats.md)
    // Only Transactions sets this field. Without it, a transactional batch is rejected.
    std::optional<storage::TransactionTerms> transaction = std::nullopt;
    std::optional<Offset> expected_offset = std::nullopt;  // as in StageRequest
  };
  std::vector<Batch> batches;
  AckPolicy policy;
  size_t batches_max = kPartitionsPerRequestMax;
  // If the batches together are larger, they are validated on the pool.
  size_t checked_here_bytes_max = SIZE_MAX;
  Dialect dialect = Dialect::kOurs;
};
// One for each batch, in order.
using AppendAnswer = std::vector<absl::StatusOr<ProduceOutcome>>;

// Validates the batches, compresses them as their topics say, and passes them to their replicas.
// `dispatched` is called once that is done, on this thread, or on the pool's if validation can take
// long or a schema might be new: what is appended later follows these batches. `reply` follows
// once, when every batch has its answer; with acks=none immediately. kInvalidArgument for the whole
// request: no or too many batches, or two for one partition, which only brokers send.
void Append(const ServiceContext& context, const CallContext& call, AppendRequest request,
            Task dispatched, Reply<AppendAnswer> reply);

// Appends one batch that ValidateBatch accepted. The latency metric counts from `arrived`.
void AppendValid(const ServiceContext& context, const Caller& caller,
                 const FoundPartition& partition, std::string batch, const AckPolicy& policy,
                 MonotonicTime arrived, ProduceReply reply);

// Validates a batch, for all fronts. Also returns kUnknownProducer for a producer id that was never
// issued, kLeaderUnknown while that isn't sure, and kNotSupported (for Kafka:
// kInvalidTransactionState) for a transactional batch that isn't `in_transaction`, since nothing
// would ever end it.
absl::Status ValidateBatch(std::string_view batch, const metadata::TopicConfig& config,
                           const ServiceContext& context, Dialect dialect = Dialect::kOurs,
                           bool in_transaction = false, RecordRule* rule = nullptr);

// A new batch of the topic is refused if it would grow beyond this.
size_t DecompressedBytesMax(const metadata::TopicConfig& config, const ServiceContext& context);

// ProducerIds::Issue, for a caller that can write to the cluster.
void IssueProducerId(const ServiceContext& context, const Caller& caller,
                     const std::optional<ProducerIdentity>& current, Reply<ProducerIdentity> reply);

// Counts the outcome of one batch. `bytes` is the batch's size.
void CountAppend(Counters& counters, const absl::StatusOr<ProduceOutcome>& outcome, size_t bytes,
                 Duration took);

}  // namespace catamaran::broker
