#include "broker/front/api/data_convert.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/routing/wire_error.h"

namespace catamaran::broker {
namespace {

absl::Status UnknownEnumValue(const char* field, int value) {
  return MakeError(Reason::kInvalidArgument,
                   absl::StrCat("`", field, "` is ", value,
                                ", which isn't a valid value. Use one of the values in the API."),
                   {{"field", field}, {"value", absl::StrCat(value)}});
}

}  // namespace

PartitionAddress ToAddress(const v1::PartitionRef& ref) {
  PartitionAddress address;
  address.topic = ParseTopicId(ref.topic_id());
  address.partition = PartitionIndex(ref.partition());
  if (ref.has_leader_epoch() && ref.leader_epoch() >= 0) {
    address.leader_epoch = LeaderEpoch(ref.leader_epoch());
  }
  return address;
}

absl::StatusOr<AckPolicy> MakeAckPolicy(const CallContext& call, MonotonicTime now, int acks,
                                        int durability, int32_t timeout_ms) {
  AckPolicy policy;
  switch (acks) {
    case v1::ACKS_UNSPECIFIED:
    case v1::ACKS_ALL:
      policy.acks = Acks::kAll;
      break;
    case v1::ACKS_LEADER:
      policy.acks = Acks::kLeader;
      break;
    case v1::ACKS_NONE:
      policy.acks = Acks::kNone;
      break;
    default:
      return UnknownEnumValue("acks", acks);
  }
  // DURABILITY_ASYNC asks for no more than the topic gives: it never lowers sync to async.
  if (durability < v1::DURABILITY_UNSPECIFIED || durability > v1::DURABILITY_SYNC) {
    return UnknownEnumValue("durability", durability);
  }
  policy.raise_to_sync = durability == v1::DURABILITY_SYNC;
  if (timeout_ms < 0 || timeout_ms > kProduceTimeoutMsMax) {
    return MakeError(
        Reason::kInvalidArgument,
        absl::StrCat("`timeout_ms` is ", timeout_ms, ". Use 1 to ", kProduceTimeoutMsMax,
                     ", or 0 for the default of ", kProduceTimeoutMsDefault, "."),
        {{"field", "timeout_ms"}, {"limit", absl::StrCat(kProduceTimeoutMsMax)}});
  }
  auto timeout = std::chrono::milliseconds(timeout_ms == 0 ? kProduceTimeoutMsDefault : timeout_ms);
  policy.deadline = std::min(call.deadline, now + timeout);
  return policy;
}

absl::StatusOr<Codec> ToCodec(int compression) {
  if (compression == v1::COMPRESSION_UNSPECIFIED) return Codec::kNone;
  int codec = compression - 1;  // the numbers are the format's plus one (common.proto)
  if (codec < 0 || codec >= kCodecs) {
    return MakeError(
        Reason::kUnsupportedCompression,
        absl::StrCat("`compression` is ", compression,
                     ", which isn't a valid value. Use none, gzip, snappy, lz4 or zstd."),
        {{"field", "compression"}, {"value", absl::StrCat(compression)}});
  }
  return static_cast<Codec>(codec);
}

absl::StatusOr<bool> IsReadCommitted(int isolation_level) {
  switch (isolation_level) {
    case v1::ISOLATION_LEVEL_UNSPECIFIED:
    case v1::ISOLATION_LEVEL_READ_COMMITTED:
      return true;
    case v1::ISOLATION_LEVEL_READ_UNCOMMITTED:
      return false;
    default:
      return UnknownEnumValue("isolation_level", isolation_level);
  }
}

void ToProto(const ProduceOutcome& outcome, v1::Receipt* receipt) {
  receipt->set_base_offset(outcome.appended.base_offset.value());
  receipt->set_last_offset(outcome.appended.last_offset.value());
  receipt->set_leader_epoch(outcome.leader_epoch.value());
  receipt->set_replicas_written(outcome.replicas_written);
  receipt->set_replicas_synced(outcome.replicas_synced);
  receipt->set_duplicate(outcome.appended.duplicate);
  receipt->set_log_append_time_ms(outcome.appended.append_time.value());
  receipt->set_offset_checked(outcome.offset_checked);
}

void ToProto(const absl::Status& status, const ReadOutcome& outcome, v1::PartitionData* data) {
  if (!status.ok()) ToProto(status, data->mutable_error());
  std::string* batches = data->mutable_batches();
  batches->reserve(batches->size() + outcome.data.bytes);
  for (const Buffer& run : outcome.data.batches_runs) {
    batches->append(run.data(), run.size());
  }
  for (const storage::AbortedTransaction& aborted : outcome.data.aborted) {
    v1::AbortedTransaction* listed = data->add_aborted_transactions();
    listed->set_producer_id(aborted.producer.value());
    listed->set_first_offset(aborted.first_offset.value());
  }
  data->set_next_offset(outcome.data.next_offset.value());
  data->set_high_watermark(outcome.view.high_watermark.value());
  data->set_last_stable_offset(outcome.view.last_stable.value());
  data->set_log_start_offset(outcome.view.log_start.value());
  data->set_leader_epoch(outcome.view.leader_epoch.value());
  if (outcome.view.tombstones_from.has_value()) {
    data->set_tombstones_from(outcome.view.tombstones_from->value());
  }
}

}  // namespace catamaran::broker
