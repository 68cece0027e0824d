// GroupApi: the messages of Consume, and the values of its session.
#include <utility>
#include <variant>

#include "base/text.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/group/member_calls.h"
#include "broker/front/api/proto_convert.h"
#include "broker/front/api/translated_stream.h"
#include "broker/routing/wire_error.h"
#include "broker/service/consume/consume_session.h"
#include "broker/service/invalid_field.h"

namespace catamaran::broker {
namespace {

using ProtoOffsets = google::protobuf::RepeatedPtrField<v1::PartitionOffset>;

static_assert(static_cast<int>(consume::Gap::Cause::kTombstones) ==
              v1::ConsumeResponse::Gap::CAUSE_TOMBSTONES);

// ---- from the client ----

absl::StatusOr<consume::Positions> ToPositions(const ProtoOffsets& offsets) {
  consume::Positions positions;
  for (const v1::PartitionOffset& offset : offsets) {
    CATAMARAN_ASSIGN_OR_RETURN(StoredOffset valid, ToStoredOffset(offset));
    positions.push_back(
        {PartitionOf(offset),
         {valid.offset, valid.leader_epoch, std::move(valid.metadata), valid.tombstones_from}});
  }
  return positions;
}

absl::StatusOr<consume::Positions> ToCommitted(const char* field, const ProtoOffsets& offsets) {
  if (offsets.size() <= static_cast<int>(kOffsetsPerCommitMax)) return ToPositions(offsets);
  return InvalidField(
      field, Cat("has ", offsets.size(), " entries. The limit is ", kOffsetsPerCommitMax, "."));
}

absl::StatusOr<std::optional<consume::OffsetReset>> ToOffsetReset(v1::OffsetReset reset) {
  if (!v1::OffsetReset_IsValid(reset)) {
    return InvalidField("offset_reset", "isn't a valid value. Use one of the values in the API.");
  }
  if (reset == v1::OFFSET_RESET_UNSPECIFIED) return std::optional<consume::OffsetReset>();
  return reset == v1::OFFSET_RESET_EARLIEST ? consume::OffsetReset::kEarliest
         : reset == v1::OFFSET_RESET_ERROR  ? consume::OffsetReset::kError
                                            : consume::OffsetReset::kLatest;
}

// Leaves out the codecs that this broker doesn't know.
CodecSet ToCodecSet(const google::protobuf::RepeatedField<int>& compressions) {
  CodecSet codecs;
  for (const int compression : compressions) {
    if (compression == v1::COMPRESSION_UNSPECIFIED || !v1::Compression_IsValid(compression))
      continue;
    codecs.set(static_cast<size_t>(*ToCodec(static_cast<v1::Compression>(compression))));
  }
  return codecs;
}

consume::Open ToOpen(const v1::ConsumeRequest::Open& open) {
  return {.group = open.group(),
          .subscription = {.topics = {open.topics().begin(), open.topics().end()},
                           .topic_pattern = open.topic_pattern(),
                           .instance_id = open.instance_id(),
                           .rack = open.rack(),
                           .session_timeout = std::chrono::milliseconds(open.session_timeout_ms())},
          .offset_reset = ToOffsetReset(open.offset_reset()),
          .read_committed = IsReadCommitted(open.isolation_level()),
          .credit = {open.credit().records(), open.credit().bytes()},
          .automatic_acknowledge = open.automatic_acknowledge(),
          .report_gaps = open.report_gaps(),
          .resumable = open.resumable(),
          .resume_token = open.resume_token(),
          .processed = ToCommitted("processed", open.processed()),
          .resume_timeout = std::chrono::milliseconds(open.resume_timeout_ms()),
          .batch_codecs = ToCodecSet(open.batch_codecs())};
}

consume::Pause ToPause(const v1::ConsumeRequest::Pause& message) {
  consume::Pause pause = {.resume = message.resume()};
  for (const v1::TopicPartitions& topic : message.partitions()) {
    pause.partitions.push_back(
        {topic.topic(), {topic.partitions().begin(), topic.partitions().end()}});
  }
  return pause;
}

consume::Request ToConsumeRequest(v1::ConsumeRequest message) {
  switch (message.kind_case()) {
    case v1::ConsumeRequest::kOpen:
      return ToOpen(message.open());
    case v1::ConsumeRequest::kCredit:
      return consume::Credit{message.credit().records(), message.credit().bytes()};
    case v1::ConsumeRequest::kAcknowledge:
      return consume::Acknowledge{message.acknowledge().message_id()};
    case v1::ConsumeRequest::kCommit:
      return consume::Commit{ToCommitted("offsets", message.commit().offsets()),
                             message.commit().commit_id(), message.commit().acknowledged()};
    case v1::ConsumeRequest::kSeek:
      return consume::Seek{ToPositions(message.seek().offsets()), message.seek().generation()};
    case v1::ConsumeRequest::kPause:
      return ToPause(message.pause());
    case v1::ConsumeRequest::kAlive:
      return consume::AliveReply();
    case v1::ConsumeRequest::KIND_NOT_SET:
      break;
  }
  return std::monostate();
}

// ---- to the client ----

template <class Message>
Message* WithPartition(const consume::Partition& partition, Message* out) {
  out->set_topic(partition.name.topic);
  out->set_topic_id(partition.topic_id.uuid.ToBytes());
  out->set_partition(partition.name.partition.value());
  return out;
}

struct ConsumeEventWriter {
  void operator()(const consume::Assignment& assignment) {
    auto* const out = answer.message.mutable_assignment();
    out->set_member_id(assignment.member_id);
    out->set_member_epoch(assignment.member_epoch.value());
    FillTopics(assignment.partitions, out->mutable_partitions());
    FillTopics(assignment.revoked, out->mutable_revoked());
    out->set_resume_token(assignment.resume_token);
    out->set_resumed(assignment.resumed);
  }
  void operator()(consume::Records& records) {
    auto* const out = WithPartition(records.partition, answer.message.mutable_records());
    out->set_message_id(records.message_id);
    out->set_high_watermark(records.high_watermark.value());
    out->set_generation(records.generation);
    answer.records = std::move(records.wire);
    answer.is_batches = records.is_batches;
  }
  void operator()(const consume::Committed& committed) {
    auto* const out = answer.message.mutable_committed();
    out->set_commit_id(committed.commit_id);
    for (const auto& [name, status] : committed.results) {
      v1::PartitionOffsetResult* const result = out->add_results();
      result->set_topic(name.topic);
      result->set_partition(name.partition.value());
      if (!status.ok()) ToProto(status, result->mutable_error());
    }
  }
  void operator()(const consume::Stopped& stopped) {
    auto* const out = WithPartition(stopped.partition, answer.message.mutable_stopped());
    out->set_offset(stopped.offset);
    ToProto(stopped.error, out->mutable_error());
  }
  void operator()(const consume::Gap& gap) {
    auto* const out = WithPartition(gap.partition, answer.message.mutable_gap());
    out->set_message_id(gap.message_id);
    out->set_cause(static_cast<v1::ConsumeResponse::Gap::Cause>(gap.cause));
    out->set_position(gap.position);
    out->set_resumes_at(gap.resumes_at);
    out->set_records(gap.records);
  }
  void operator()(const consume::Alive& alive) {
    answer.message.mutable_alive()->set_interval_ms(static_cast<int32_t>(ToMillis(alive.interval)));
    answer.message.mutable_alive()->set_resume_token(alive.resume_token);
  }
  void operator()(consume::Stopping) { answer.message.mutable_stopping(); }

  ConsumeAnswer answer;
};

ConsumeAnswer ToConsumeAnswer(consume::Event event) {
  ConsumeEventWriter writer;
  std::visit(writer, event);
  return std::move(writer.answer);
}

}  // namespace

std::shared_ptr<StreamSession<v1::ConsumeRequest>> GroupApi::Consume(
    const CallContext& call, std::shared_ptr<StreamWriter<ConsumeAnswer>> writer) {
  return Translated<ConsumeSession>(ToConsumeRequest, ToConsumeAnswer, std::move(writer), context_,
                                    MakeMemberCalls(this, context_->clock), call.caller);
}

}  // namespace catamaran::broker
