#include "client/cli/command/conditional_batch.h"

#include <algorithm>

#include "base/utf8.h"
#include "catamaran/v1/cluster_service.pb.h"
#include "catamaran/v1/producer_service.pb.h"
#include "client/cli/command/command.h"
#include "client/cli/record/input_notes.h"
#include "client/rpc/convert.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::cli {
namespace {

// So a broker that waits for a failed leader answers in time for another attempt.
constexpr Duration kConditionalAttemptMax = std::chrono::seconds(10);
constexpr char kAllInputIsOneBatch[] =
    "With --expect-offset, all input is one batch. Nothing was stored. Send less at a time.";

v1::Compression CompressionOf(Codec codec) {
  switch (codec) {
    case Codec::kGzip:
      return v1::COMPRESSION_GZIP;
    case Codec::kSnappy:
      return v1::COMPRESSION_SNAPPY;
    case Codec::kLz4:
      return v1::COMPRESSION_LZ4;
    case Codec::kZstd:
      return v1::COMPRESSION_ZSTD;
    case Codec::kNone:
      break;
  }
  return v1::COMPRESSION_NONE;
}

}  // namespace

ConditionalBatch::ConditionalBatch(client::Admin* admin, int64_t bytes_max)
    : admin_(admin), bytes_max_(bytes_max), request_(std::make_unique<v1::ProduceRequest>()) {}

ConditionalBatch::~ConditionalBatch() = default;

absl::StatusOr<std::unique_ptr<ConditionalBatch>> ConditionalBatch::Open(
    client::Admin* admin, const Target& target, const client::ProducerOptions& options) {
  const client::TopicDescription& topic = target.topic;
  if (!target.partition.has_value() && topic.partitions.size() != 1) {
    return WrongUsage(Cat("--expect-offset needs --partition, since topic ", topic.name, " has ",
                          Plural(std::ssize(topic.partitions), "partition"), "."));
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto cluster,
                             admin->Call<v1::GetClusterInfoResponse>(v1::GetClusterInfoRequest()));
  std::unique_ptr<ConditionalBatch> batch(
      new ConditionalBatch(admin, cluster.limits().request_bytes_max()));
  v1::ProduceRequest& request = *batch->request_;
  request.set_topic(topic.name);
  request.set_topic_id(topic.topic_id.uuid.ToBytes());
  request.set_partition(target.partition.value_or(0));
  request.set_expected_offset(target.offset.value());
  request.set_acks(client::rpc::ToProto(options.acks));
  request.set_durability(client::rpc::ToProto(options.durability));
  request.set_compression(CompressionOf(options.compression));
  return batch;
}

absl::Status ConditionalBatch::Add(const client::ProducerRecord& record, int64_t line) {
  const int64_t number = std::ssize(lines_) + 1;
  if (record.partition.has_value() && record.partition->value() != request_->partition()) {
    return WrongUsage(Cat(NameInput(number, line), " is for partition ", record.partition->value(),
                          ", which the topic doesn't have. --partition replaces that number."));
  }
  v1::Record added;
  if (record.key.has_value()) added.set_key(std::string(*record.key));
  if (record.value.has_value()) added.set_value(std::string(*record.value));
  for (const RecordHeader& header : record.headers) {
    if (!IsUtf8(header.key)) {
      return NameRecord(MakeError(Reason::kInvalidRecord, "A header's name isn't valid UTF-8."),
                        number, line);
    }
    v1::RecordHeader* const out = added.add_headers();
    out->set_key(std::string(header.key));
    if (header.value.has_value()) out->set_value(std::string(*header.value));
  }
  const bool has_time = record.timestamp != kNoTimestamp;
  added.set_timestamp_ms((has_time ? record.timestamp : SystemClock().WallNow()).value());
  const auto bytes = static_cast<int64_t>(added.ByteSizeLong());
  if (bytes > bytes_max_ - bytes_) {
    return WithHint(MakeError(Reason::kRequestTooLarge, Cat("The input has more than ", bytes_max_,
                                                            " bytes, the limit of a request.")),
                    kAllInputIsOneBatch);
  }
  bytes_ += bytes;
  *request_->add_records() = std::move(added);
  lines_.push_back(line);
  return absl::OkStatus();
}

absl::Status ConditionalBatch::Store(Duration timeout, Deliveries* deliveries) {
  if (lines_.empty()) {
    return WrongUsage("The input has no records. --expect-offset needs at least one.");
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto identity,
                             admin_->Call<v1::InitProducerIdResponse>(v1::InitProducerIdRequest()));
  *request_->mutable_producer() = identity.producer();
  const auto attempt =
      std::chrono::ceil<std::chrono::milliseconds>(std::min(timeout, kConditionalAttemptMax));
  request_->set_timeout_ms(static_cast<int32_t>(attempt.count()));
  CATAMARAN_ASSIGN_OR_RETURN(const Stored stored, SendUntil(SystemClock().Now() + timeout));
  for (int i = 0; i < request_->records_size(); ++i) {
    const TimestampMs time = stored.append_time != kNoTimestamp
                                 ? stored.append_time
                                 : TimestampMs(request_->records(i).timestamp_ms());
    deliveries->Add(
        i + 1, lines_[static_cast<size_t>(i)],
        client::Delivery{PartitionIndex(request_->partition()), stored.base_offset + i, time});
  }
  return absl::OkStatus();
}

absl::StatusOr<ConditionalBatch::Stored> ConditionalBatch::SendOnce() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::ProduceResponse>(*request_));
  if (response.results_size() != 1 ||
      response.results(0).has_receipt() == response.results(0).has_error()) {
    return MakeError(Reason::kOutcomeUnknown, "The broker's answer is malformed.");
  }
  const auto& result = response.results(0);
  if (result.has_error()) return client::rpc::FromProtoError(result.error());
  const v1::Receipt& receipt = result.receipt();
  return Stored{Offset(receipt.base_offset()), TimestampMs(receipt.log_append_time_ms())};
}

// Only a receipt ends a doubt. Even a conflict doesn't: it might be that of a former leader.
absl::StatusOr<ConditionalBatch::Stored> ConditionalBatch::SendUntil(MonotonicTime deadline) {
  for (bool in_doubt = false;;) {
    absl::StatusOr<Stored> stored = SendOnce();
    if (stored.ok()) return stored;
    const absl::Status& error = stored.status();
    const bool is_unknown = OutcomeOf(error) == catamaran::Outcome::kUnknown;
    in_doubt |= is_unknown;
    if (is_unknown || IsRetriable(ReasonOf(error))) {
      WaitInterruptible(kLookAgainAfter);
      if (!Interrupted() && SystemClock().Now() < deadline) continue;
    }
    if (!in_doubt) return Explain(error);
    return WithHint(
        MakeError(Reason::kOutcomeUnknown,
                  Cat("The records might have been stored in ", PartitionName(), " from offset ",
                      request_->expected_offset(), ". The last attempt failed with ",
                      DescribeFailure(error).reason, ".")),
        Cat("catamaran consume ", request_->topic(), " --partition ", request_->partition(),
            " --offset ", request_->expected_offset(),
            ":end shows them if they were. With the same offset, the command can't store them "
            "twice."));
  }
}

absl::Status ConditionalBatch::Explain(const absl::Status& refusal) const {
  const Reason reason = ReasonOf(refusal);
  const int64_t expected = request_->expected_offset();
  if (const int64_t end = NumberIn(refusal, "log_end");
      reason == Reason::kVersionMismatch && end >= 0) {
    const absl::Status conflict = MakeError(reason,
                                            Cat("The next offset of ", PartitionName(), " is ", end,
                                                ", not ", expected, ". Nothing was stored."),
                                            GetErrorDetail(refusal)->metadata);
    if (end < expected) return WithHint(conflict, "Check the topic and the partition.");
    return WithHint(
        conflict, Cat("catamaran consume ", request_->topic(), " --partition ",
                      request_->partition(), " --offset ", expected, ":end shows what was added."));
  }
  if (const int64_t index = NumberIn(refusal, "record_index");
      index >= 0 && index < std::ssize(lines_)) {
    return NameRecord(refusal, index + 1, lines_[static_cast<size_t>(index)]);
  }
  const bool is_too_large = reason == Reason::kRecordTooLarge || reason == Reason::kRequestTooLarge;
  return is_too_large && lines_.size() > 1 ? WithHint(refusal, kAllInputIsOneBatch) : refusal;
}

std::string ConditionalBatch::PartitionName() const {
  return Cat(request_->topic(), "-", request_->partition());
}

}  // namespace catamaran::cli
