#include "client/cli/command/sending.h"

#include "absl/strings/str_replace.h"
#include "client/cli/record/record_reader.h"

namespace catamaran::cli {

void SendingCommand::DefinePartition(Flags& flags, const std::string& about) {
  flags.Number("-p,--partition", &partition_, 0, INT32_MAX, about, "partition number");
}

void SendingCommand::DefineSending(Flags& flags) {
  using client::Acks;
  using client::Durability;
  flags.Choice("--acks", &options_.acks,
               {{"all", Acks::kAll}, {"leader", Acks::kLeader}, {"none", Acks::kNone}},
               "Replicas that must have a record before it is acknowledged: all in-sync replicas, "
               "only the leader, or none. leader counts as all unless the topic has "
               "durability=async. Default: all");
  flags.Choice("--durability", &options_.durability,
               {{"topic", Durability::kTopicDefault},
                {"sync", Durability::kSync},
                {"async", Durability::kAsync}},
               "When a record counts as stored: after a sync to disk (sync), after a write "
               "(async), or as the topic is configured (topic). Default: topic");
  flags.Choice("--compression", &options_.compression,
               {{"none", Codec::kNone},
                {"gzip", Codec::kGzip},
                {"snappy", Codec::kSnappy},
                {"lz4", Codec::kLz4},
                {"zstd", Codec::kZstd}},
               "Compression of batches. Default: none");
  flags.Period("--linger", &options_.linger,
               "How long a batch waits for more records. Default: 5ms");
  flags.Number("--batch-bytes", &options_.batch_bytes, 1 << 10, 16 << 20,
               "Send a batch when it reaches this size. Default: 256k", "size: use 1k to 16m",
               "BYTES");
}

absl::Status SendingCommand::OpenTopic() {
  CATAMARAN_RETURN_IF_ERROR(Connect());
  absl::StatusOr<client::TopicDescription> found = admin_->DescribeTopic(topic_);
  // The right to write includes that to describe, and is the one to ask for.
  if (ReasonOf(found.status()) == Reason::kPermissionDenied) {
    found = MakeError(
        Reason::kPermissionDenied,
        absl::StrReplaceAll(found.status().message(), {{"to describe topic", "to write to topic"}}),
        {{"operation", "write"}, {"resource", "topic"}});
  }
  CATAMARAN_ASSIGN_OR_RETURN(described_, std::move(found));
  if (!partition_.has_value()) return absl::OkStatus();
  return SelectPartitions(described_, {*partition_}).status();
}

absl::Status SendingCommand::OpenProducer() {
  CATAMARAN_RETURN_IF_ERROR(OpenTopic());
  admin_.reset();
  options_.delivery_timeout = global_.timeout;
  options_.block_max = global_.timeout;
  options_.request_bytes_max = std::max(options_.request_bytes_max, options_.batch_bytes);
  options_.buffer_bytes_max = kBatchBytesLimit;  // room for eight full batches
  CATAMARAN_ASSIGN_OR_RETURN(
      producer_, client::Producer::Create(MakeClientOptions(global_), std::move(options_)));
  return absl::OkStatus();
}

}  // namespace catamaran::cli
