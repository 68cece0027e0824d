#include "broker/mirror/return/answers.h"

#include "base/batch/batch.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker::mirror {
namespace {

absl::Status WriteError(const kafka::Api& api, kafka::ErrorCode code) {
  using enum kafka::ErrorCode;
  constexpr auto kRecordListTooLarge = static_cast<kafka::ErrorCode>(18);
  switch (code == kRecordListTooLarge ? kMessageTooLarge : code) {
    case kMessageTooLarge:
      return absl::OutOfRangeError(
          "A record is too large for the source. Raise the topic's max.message.bytes there, and "
          "keep its segment.bytes above that.");
    case kInvalidTimestamp:
      return absl::FailedPreconditionError(
          "The source refuses a record's timestamp. Raise the topic's "
          "message.timestamp.before.max.ms and message.timestamp.after.max.ms there, or before "
          "Kafka 3.6 its message.timestamp.difference.max.ms.");
    case kUnknownProducerId:
      return absl::FailedPreconditionError(
          "The source has forgotten the return's producer, since the records are old. Copy the "
          "topic with another tool, and raise transactional.id.expiration.ms there for the "
          "others.");
    case kInvalidRecord:
      return absl::FailedPreconditionError(
          "The source refuses a record. Check whether its topic demands keys or schemas.");
    case kTopicAuthorizationFailed:
    case kGroupAuthorizationFailed:
    case kClusterAuthorizationFailed:
      return absl::PermissionDeniedError(
          Cat("The source denies ", api.name,
              ". The mirror's user needs Write on the topics, Read on the groups, and before Kafka "
              "2.8 IdempotentWrite on the cluster."));
    case kUnknownMemberId:
    case kNonEmptyGroup:
      return absl::FailedPreconditionError("It has members at the source. Stop them.");
    case kOffsetMetadataTooLarge:
      return absl::FailedPreconditionError("Raise the source's offset.metadata.max.bytes.");
    default:
      return SourceError(api, code);
  }
}

absl::Status PartialAnswer() {
  return absl::UnavailableError("The source's answer is incomplete.");
}

absl::Status CheckEachOffset(const kafka::Api& api, const auto& topics, size_t count) {
  size_t stored = 0;
  for (const auto& topic : topics) {
    for (const auto& one : topic.partitions)
      CATAMARAN_RETURN_IF_ERROR(WriteError(api, one.error_code));
    stored += topic.partitions.size();
  }
  return stored == count ? absl::OkStatus() : PartialAnswer();
}

}  // namespace

absl::Status ForeignRecords(Offset from) {
  return absl::FailedPreconditionError(
      Cat("The source has records at or after offset ", from.value(),
          " that aren't known to be the return's, so the topic can't be returned. Some of ours can "
          "be among them. Copy the rest with "
          "another tool, and name only the other topics."));
}

absl::StatusOr<SourceLimits> LimitsIn(const kafka::DescribeConfigsResponse& response) {
  if (response.results.size() != 1) return PartialAnswer();
  CATAMARAN_RETURN_IF_ERROR(
      SourceError(kafka::DescribeConfigsRequest::kApi, response.results[0].error_code));
  metadata::ConfigValues settings;
  for (const auto& setting : response.results[0].configs) {
    if (setting.value.has_value()) settings[setting.name] = *setting.value;
  }
  return SourceLimits::Of(settings);
}

absl::Status CheckProduced(const kafka::ProduceResponse& response, Offset expected) {
  if (response.responses.size() != 1 || response.responses[0].partition_responses.size() != 1)
    return PartialAnswer();
  const auto& answer = response.responses[0].partition_responses[0];
  CATAMARAN_RETURN_IF_ERROR(WriteError(kafka::ProduceRequest::kApi, answer.error_code));
  return Offset(answer.base_offset) == expected ? absl::OkStatus() : ForeignRecords(expected);
}

absl::Status CheckOwnEnd(const kafka::FetchResponse& response, ProducerId producer, Offset first,
                         Offset end) {
  CATAMARAN_RETURN_IF_ERROR(SourceError(kafka::FetchRequest::kApi, response.error_code));
  if (response.responses.size() != 1 || response.responses[0].partitions.size() != 1)
    return PartialAnswer();
  const auto& answer = response.responses[0].partitions[0];
  CATAMARAN_RETURN_IF_ERROR(SourceError(kafka::FetchRequest::kApi, answer.error_code));
  if (!answer.records || answer.records->parts.empty()) return PartialAnswer();
  const std::string_view bytes = answer.records->parts.front().view();
  const auto last = ParseBatchHeader(bytes);
  if (!last.ok() || last->size_bytes() > bytes.size() ||
      !BatchCrcMatches(bytes.substr(0, last->size_bytes())))
    return PartialAnswer();
  const bool is_own = last->producer_id == producer && last->base_offset >= first &&
                      last->base_offset < end && last->next_offset() == end &&
                      last->base_sequence == SequenceAfter(last->base_offset - first);
  return is_own ? absl::OkStatus() : ForeignRecords(first);
}

absl::Status CheckProducer(const kafka::InitProducerIdResponse& response) {
  CATAMARAN_RETURN_IF_ERROR(WriteError(kafka::InitProducerIdRequest::kApi, response.error_code));
  return response.producer_id >= 0 && response.producer_epoch == 0 ? absl::OkStatus()
                                                                   : PartialAnswer();
}

absl::Status CheckCommitted(const kafka::OffsetCommitResponse& response, size_t count) {
  return CheckEachOffset(kafka::OffsetCommitRequest::kApi, response.topics, count);
}

absl::Status CheckCommitted(const kafka::AlterShareGroupOffsetsResponse& response, size_t count) {
  const kafka::Api& api = kafka::AlterShareGroupOffsetsRequest::kApi;
  CATAMARAN_RETURN_IF_ERROR(WriteError(api, response.error_code));
  return CheckEachOffset(api, response.responses, count);
}

}  // namespace catamaran::broker::mirror
